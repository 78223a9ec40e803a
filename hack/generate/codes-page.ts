/**
 * docs/troubleshoot/codes.md: every reason of a condition and every error code.
 *
 * Reasons and codes are plain strings that reach a status in many ways. So this takes every string in the source that
 * has the form of one, and asks that it is either explained, or listed as something else.
 */
import { formatCode, formatPage, formatTable } from './markdown.ts';

/** Texts of TypeScript files, by their path from the repository's root. */
export type Sources = ReadonlyMap<string, string>;
/** Explanations in Markdown, by the word that they explain. */
type Meanings = Readonly<Record<string, string>>;

export interface Vocabulary {
  /** By where they appear. A reason can appear in several places, with a meaning for each. */
  readonly reasons: Readonly<Record<string, Meanings>>;
  readonly families: readonly { readonly heading: string; readonly appears: string; readonly codes: Meanings }[];
  /** Strings that only look like a reason or a code. One that ends with `*` is a prefix. */
  readonly others: readonly string[];
}

/** Other folders of the operator only read conditions. */
const WRITES_CONDITIONS = /^src\/operator\/(?!web-ui\/|health\/|screens\/|start\/|schedule\/)/;
const REASON = /'([A-Z][a-z]+(?:[A-Z][a-z0-9]*)*)'/g;
const CODE = /'([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)'/g;
/** A row of the catalogue in src/etcd/errors.ts. */
const ETCD_ERROR = /^ +(ETCD_\w+): \[\s*status\.\w+,\s*'(.*)',?\s*\]/gm;

/** The first file for each word that has the form of a reason or a code. */
function findWords(sources: Sources): Map<string, string> {
  const found = new Map<string, string>();
  for (const [file, text] of sources)
    for (const form of WRITES_CONDITIONS.test(file) ? [CODE, REASON] : [CODE])
      for (const [, word] of text.matchAll(form)) if (!found.has(word!)) found.set(word!, file);
  return found;
}

/** Throws if the source has a word that the vocabulary lacks, or the other way round. */
export function formatCodesPage(sources: Sources, { reasons, families, others }: Vocabulary): string {
  const found = findWords(sources);
  const etcdErrors = [...sources.values()].flatMap((text) => [...text.matchAll(ETCD_ERROR)]);
  const explained = [...Object.values(reasons), ...families.map(({ codes }) => codes)].flatMap(Object.keys);
  const known = new Set([...explained, ...etcdErrors.map(([, code]) => code), ...others]);
  const prefixes = others.filter((word) => word.endsWith('*')).map((word) => word.slice(0, -1));
  const problems = [
    ...[...found]
      .filter(([word]) => !known.has(word) && !prefixes.some((prefix) => word.startsWith(prefix)))
      .map(
        ([word, file]) =>
          `${file} has '${word}': explain it in hack/generate/reasons.ts or error-codes.ts. If it is neither a condition's reason nor an error code, add it to other-words.ts`,
      ),
    ...[...new Set([...explained, ...others])]
      .filter((word) => !found.has(word) && !word.endsWith('*'))
      .map((word) => `the source has no '${word}': remove it from the tables in hack/generate`),
  ];
  if (problems.length > 0) throw new Error(problems.join('\n'));

  const sorted = (rows: string[][]) => rows.sort(([a], [b]) => (a! < b! ? -1 : Number(a! > b!)));
  const reasonRows = Object.entries(reasons).flatMap(([where, meanings]) =>
    Object.entries(meanings).map(([reason, meaning]) => [formatCode(reason), where, meaning]),
  );
  return formatPage('the source, and reasons.ts and error-codes.ts in hack/generate', [
    '# Reasons and error codes',
    `Search this page for the word that you see. Read its message too: it names the object, and often has the command that helps.
Without such a word, [begin with the symptom](README.md).`,
    '## Reasons of conditions',
    `\`kubectl describe\` shows the [conditions](../run/status.md) of an object. \`Reconciling\`, \`Stalled\` and \`Failed\` repeat the reason of another condition.
A policy is a RaftSnapshotPolicy or a RaftCompactionPolicy. An external cluster is a RaftCluster with \`spec.external\`.`,
    formatTable(['reason', 'where', 'meaning, and what to do'], sorted(reasonRows)),
    '## Error codes',
    ...families.flatMap(({ heading, appears, codes }) => [
      `### ${heading}`,
      appears,
      formatTable(
        ['code', 'meaning, and what to do'],
        sorted(Object.entries(codes).map(([code, meaning]) => [formatCode(code), meaning])),
      ),
    ]),
    '### Errors that clients get',
    'A client gets the message, from members of either engine. The code appears only in the logs of Raftsman.',
    formatTable(
      ['code', 'message'],
      sorted(etcdErrors.map(([, code, message]) => [formatCode(code), formatCode(message)])),
    ),
  ]);
}
