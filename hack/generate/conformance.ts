/**
 * Compares the statements with the tests, and writes test/architecture/conformance.md from the statements.
 *
 *   node hack/generate/conformance.ts [--check]
 *   node hack/generate/conformance.ts --tests [ID …]
 *
 * `--check` writes nothing, and exits with 1 if the document is out of date. `--tests` prints the statements, or those
 * named, each with the files that implement it and the tests that prove it. These change too often for a document.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative, resolve, sep } from 'node:path';
import {
  differences,
  disagreements,
  places,
  type Source,
  type StatementId,
  sources,
  statements,
} from '../../test/architecture/statements.ts';
import { titlesIn } from '../../test/architecture/titles.ts';
import { allTestFiles } from '../../test/runner/suites.ts';

const root = resolve(import.meta.dirname, '../..');
export const divergencePages = ['src/member/raft/README.md', 'docs/internals/divergence.md'];
const document = join(root, 'test/architecture/conformance.md');

export const ids = Object.keys(statements) as readonly StatementId[];

export const isKnown = (id: string): id is StatementId => Object.hasOwn(statements, id);

/** All texts in the form of a statement's ID, known or not. */
export function idsIn(text: string): readonly string[] {
  return [...new Set(text.match(/\b(?:(?:HR|ES|RA|GR|NS|RS)-\d+|D\d{1,2})\b/g) ?? [])];
}

export interface Proof {
  /** Relative to the root of the repository. */
  readonly file: string;
  readonly title: string;
  readonly ids: readonly string[];
}

const fromRoot = (path: string): string => relative(root, path).split(sep).join('/');

function filesBelow(folder: string, ending: string): readonly string[] {
  return readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith(ending))
    .map((entry) => fromRoot(join(entry.parentPath, entry.name)))
    .sort();
}

const textOf = (file: string): string => readFileSync(join(root, file), 'utf8');

/** All tests whose titles name an ID, and all stories whose first line does. */
export function proofs(): readonly Proof[] {
  const tests = allTestFiles().flatMap((file) =>
    titlesIn(textOf(file)).map(({ within, title }) => ({ file, title: [...within, title].join(' › ') })),
  );
  const stories = filesBelow('test/member/raft/testdata', '.txt').map((file) => ({
    file,
    title: textOf(file).split('\n', 1)[0]!.replace(/^# */, ''),
  }));
  return [...tests, ...stories]
    .map((proof) => ({ ...proof, ids: idsIn(proof.title) }))
    .filter((proof) => proof.ids.length > 0);
}

/** The files below src that name each statement, and those in `places`. */
export function placesOf(): ReadonlyMap<StatementId, readonly string[]> {
  const found = new Map<StatementId, Set<string>>(
    ids.map((id) => [id, new Set((places[id] ?? []).map((path) => `src/${path}`))]),
  );
  for (const file of filesBelow('src', '.ts')) {
    const comments = textOf(file).match(/\/\*[\s\S]*?\*\/|\/\/.*$/gm) ?? [];
    for (const id of idsIn(comments.join('\n'))) if (isKnown(id)) found.get(id)!.add(file);
  }
  return new Map([...found].map(([id, files]) => [id, [...files].sort()]));
}

const sourceOf = (id: string): Source => id.replace(/-?\d+$/, '') as Source;

/** The content that test/architecture/conformance.md must have. */
export function report(): string {
  const cell = (text: string) => text.replaceAll('|', '\\|').replaceAll('<', '&lt;');
  const row = (...cells: readonly string[]) => `| ${cells.map(cell).join(' | ')} |`;
  const discussed = divergencePages.map((page) => ({ page, named: new Set(idsIn(textOf(page))) }));
  const disputed = new Set(disagreements.flatMap(([, said]) => idsIn(said)));
  const difference = (id: StatementId) =>
    [
      differences[id],
      disputed.has(id) ? '[Sources disagree](#where-the-sources-disagree).' : undefined,
      ...discussed.filter(({ named }) => named.has(id)).map(({ page }) => `[Discussed](../../${page}).`),
    ]
      .filter((part) => part !== undefined)
      .join(' ');
  const sections = (Object.keys(sources) as Source[]).flatMap((source) => [
    `## ${source}: ${sources[source]}`,
    '',
    '| id | statement | what the engine does otherwise |',
    '|---|---|---|',
    ...ids.filter((id) => sourceOf(id) === source).map((id) => row(id, statements[id], difference(id))),
    '',
  ]);
  return [
    '# Conformance',
    '',
    `The embedded engine is held to these ${ids.length} statements. Most are what five other programs do with Raft's snapshots and logs; the`,
    "rest comes from Raft's thesis and from what trusted systems promise. The letters of an id stand for the source, which the headings",
    'name. Where the engine does something else than a source on purpose, the last column says so, and the tests prove what the engine',
    "does. It also differs [from Raft's thesis](../../src/member/raft/README.md), and [from etcd as it is today](../../docs/internals/divergence.md).",
    '',
    'Every statement has a test that bears its id in the title:',
    '',
    "    make test-unit ARGS='-t HR-12'                                       # runs those that start no cluster",
    '    node_modules/.bin/node hack/generate/conformance.ts --tests HR-12       # lists them, and the files that keep the statement',
    '    node_modules/.bin/node hack/generate/conformance.ts --tests             # the same for all statements',
    '',
    '`make test-all` ends with how many statements were proven by tests that passed, and fails when one was not.',
    '',
    '`make generate` writes this page from `test/architecture/statements.ts`.',
    '',
    ...sections,
    '## Where the sources disagree',
    '',
    '| question | the sources | the engine |',
    '|---|---|---|',
    ...disagreements.map((cells) => row(...cells)),
    '',
  ].join('\n');
}

/** Each statement with the files that implement it and the tests that prove it. */
export function evidence(wanted: readonly StatementId[], all: readonly Proof[] = proofs()): string {
  const lives = placesOf();
  return wanted
    .map((id) => {
      const proven = all.filter((proof) => proof.ids.includes(id)).map(({ file, title }) => `  ${file}: ${title}`);
      return [`${id} ${statements[id]}`, ...lives.get(id)!.map((file) => `  ${file}`), ...proven, ''].join('\n');
    })
    .join('\n');
}

function printEvidence(named: readonly string[]): void {
  const unknown = named.filter((id) => !isKnown(id));
  if (unknown.length > 0) {
    console.error(`no such statement: ${unknown.join(' ')} (test/architecture/conformance.md has all ids)`);
    process.exitCode = 2;
    return;
  }
  process.stdout.write(evidence(named.length > 0 ? named.filter(isKnown) : ids));
}

function writeReport(check: boolean): void {
  const current = report();
  let committed = '';
  try {
    committed = readFileSync(document, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  if (committed === current) return;
  if (check) {
    console.error(
      'test/architecture/conformance.md is not what test/architecture/statements.ts says: run `make generate` and commit the result.',
    );
    process.exitCode = 1;
  } else {
    writeFileSync(document, current);
    console.log(`wrote: ${relative(process.cwd(), document)}`);
  }
}

if (import.meta.main) {
  const [mode, ...named] = process.argv.slice(2);
  if (mode === '--tests') printEvidence(named);
  else writeReport(mode === '--check');
}
