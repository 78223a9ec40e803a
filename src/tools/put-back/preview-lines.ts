/** What both command lines show of a put-back. */
import { explainPutBackReason, type LeftOutReason } from '../../api/put-back-reasons.ts';
import type { WrittenCounts } from '../../archives/contract/job-result.ts';
import { explainUnknownQuota } from '../../operator/resources/words/unknown-quota.ts';
import type { NameList, Topic } from './name-list.ts';
import type { PreviewCounts } from './preview-counts.ts';
import type { Named } from './put-back-way.ts';

/** The term is empty in a row that continues the one before. */
export type Row = readonly [term: string, text: string];

/** A namespace has about this many kinds. */
const MAX_NAMES = 15;

/** The kinds of keys in a plan. */
const keyTerms: ReadonlyMap<string, string> = new Map([
  ['Created', 'comes back'],
  ['Overwritten', 'overwritten'],
  ['Deleted', 'deleted'],
]);

/**
 * Nearly each undelete leaves out such objects, and the user has nothing to do about them. So the preview only counts
 * them.
 */
const routine: readonly string[] = ['Generated', 'DescribesPresent'] satisfies LeftOutReason[];

const isKey = ({ kind }: { readonly kind?: string | undefined }) => kind === 'Key' || keyTerms.has(kind ?? '');

/** `names`: a row with at most `maxNames` of them follows each count. */
export function describePreview(counts: Partial<PreviewCounts>, names: NameList = {}, maxNames = MAX_NAMES): Row[] {
  const { isAtomic, comesBack = [], leftOut = [], warnings = [], unknownQuota } = counts;
  const nameRows = (topic: Topic, count: number, isMeant: (object: Named & { reason?: string }) => boolean) =>
    describeNames(names[topic]?.filter(isMeant), count, maxNames);
  const describeKeys = (): Row[] => [
    ...[...keyTerms].flatMap(([kind, term]): Row[] => {
      const count = sum(comesBack.filter((object) => object.kind === kind));
      if (count === 0) return [];
      return [
        [term, formatKinds([{ kind, count }])],
        ...nameRows('comes back', count, (object) => object.kind === kind),
      ];
    }),
    ['atomic', isAtomic ? 'yes, one transaction' : 'no, clients can see a part while it is written'],
  ];
  const describeLeftOut = (reason: string): Row[] => {
    const kinds = leftOut.filter((object) => object.reason === reason);
    return [
      ['left out', `${formatKinds(kinds)}. ${explainPutBackReason(reason)}`],
      ...(routine.includes(reason) ? [] : nameRows('left out', sum(kinds), (object) => object.reason === reason)),
    ];
  };
  const coming: Row[] =
    comesBack.length === 0
      ? [['comes back', 'nothing']]
      : comesBack.every(isKey)
        ? describeKeys()
        : [['comes back', formatKinds(comesBack)], ...nameRows('comes back', sum(comesBack), () => true)];
  return [
    ...coming,
    ...[...new Set(leftOut.map(({ reason }) => reason))].flatMap(describeLeftOut),
    ...warnings.flatMap(({ reason, count }): Row[] => [
      ['warning', `${formatCount(count, 'object')}. ${explainPutBackReason(reason)}`],
      ...nameRows('warning', count, (object) => object.reason === reason),
    ]),
    ...(unknownQuota ? [['warning', `${explainUnknownQuota(unknownQuota)}.`] as const] : []),
  ];
}

export function describeWritten(
  { count, alreadyThere, keptNewer, goneAgain, changedByOthers }: Omit<WrittenCounts, 'lastRevision'>,
  names: NameList = {},
  maxNames = MAX_NAMES,
): Row[] {
  const describe = (topic: Topic, howMany: number, meaning: string): Row[] =>
    howMany === 0 ? [] : [[topic, `${howMany}. ${meaning}`], ...describeNames(names[topic], howMany, maxNames)];
  return [
    ['written', alreadyThere === 0 ? `${count}` : `${count}, and ${alreadyThere} already there`],
    ...describe('kept', keptNewer, 'Not written: the cluster has changed since the plan, and the newer write stays.'),
    ...describe('gone again', goneAgain, 'Deleted again within seconds. Pause the client or tool that deletes them.'),
    ...describe('changed by others', changedByOthers, 'Clients or controllers have written these since.'),
  ];
}

/** The names that only one of two plans writes. */
export function describeChangedNames(
  { 'comes back': before = [] }: NameList,
  { 'comes back': after = [] }: NameList,
): Row[] {
  const describe = (term: string, these: readonly Named[], others: readonly Named[]) => {
    const known = new Set(others.map((object) => JSON.stringify(object)));
    const own = these.filter((object) => !known.has(JSON.stringify(object)));
    return describeNames(own, own.length, MAX_NAMES).map(([, text]): Row => [term, text]);
  };
  return [...describe('now also', after, before), ...describe('no longer', before, after)];
}

/** Two columns, without a line break at the end. */
export function formatRows(rows: readonly Row[]): string {
  const width = Math.max(...rows.map(([term]) => term.length));
  return rows.map(([term, text]) => `  ${term.padEnd(width)}  ${text}`).join('\n');
}

const sum = (counted: readonly { readonly count: number }[]) => counted.reduce((all, { count }) => all + count, 0);

const formatCount = (count: number, noun: string) => `${count} ${noun}${count === 1 ? '' : 's'}`;

function formatKinds(kinds: readonly { readonly kind?: string | undefined; readonly count: number }[]): string {
  const total = sum(kinds);
  if (kinds.every(isKey)) return formatCount(total, 'key');
  return `${formatCount(total, 'object')}: ${kinds.map(({ kind = 'Other', count }) => `${kind} ${count}`).join(', ')}`;
}

function describeNames(all: readonly Named[] = [], count: number, maxNames: number): Row[] {
  const shown = chooseNames(all, maxNames);
  if (shown.length === 0) return [];
  const groups = [...new Set(shown.map(({ namespace = '' }) => namespace))].sort().map((namespace) => {
    const named = shown.filter((object) => (object.namespace ?? '') === namespace);
    return (namespace && `in ${quote(namespace)}: `) + named.map(formatName).join(', ');
  });
  return [['', groups.join('; ') + (count > shown.length ? ` and ${count - shown.length} more` : '')]];
}

/** Takes the kinds in turn, so that many ConfigMaps do not hide the one StatefulSet. */
function chooseNames(all: readonly Named[], maxNames: number): Named[] {
  const kinds = [...new Set(all.map(({ kind }) => kind))].slice(0, maxNames);
  const ranked = kinds.flatMap((kind) =>
    all
      .filter((object) => object.kind === kind)
      .slice(0, maxNames)
      .map((object, rank) => ({ object, rank })),
  );
  const chosen = new Set(ranked.toSorted((a, b) => a.rank - b.rank).slice(0, maxNames));
  return ranked.filter((each) => chosen.has(each)).map(({ object }) => object);
}

const formatName = (named: Named): string =>
  quote(isKey(named) ? named.name : `${named.kind.toLowerCase()}/${named.name}`);

/** A key can hold any bytes, also those that a terminal takes for commands. */
function quote(text: string): string {
  if (/^[^\p{C}\s",]+$/u.test(text)) return text;
  return JSON.stringify(text).replace(/\p{C}/gu, (character) => `\\u{${character.codePointAt(0)!.toString(16)}}`);
}
