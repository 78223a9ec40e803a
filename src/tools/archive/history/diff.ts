/**
 * `raftsman archive diff`: the keys, or the objects of Kubernetes, that were added, changed and deleted between two
 * moments.
 */

import type { KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import type { StoredObject } from '../../../archives/kubernetes/stored-object.ts';
import { type ListedKey, mapKeysAt } from '../../../archives/state/records-at.ts';
import { toTextField } from '../change-lines.ts';
import { UsageError } from '../flag-table.ts';
import type { DiffCommand } from '../history-flags.ts';
import type { Terminal } from '../terminal.ts';
import { compareMoments, type Difference } from './compare-moments.ts';
import { toNameFilter } from './key-filter.ts';
import { diffLines } from './line-diff.ts';
import { type Looking, type View, withLooking } from './looking.ts';
import { printData, printTable } from './output.ts';
import {
  compareObjectNames,
  describeLack,
  formatKey,
  formatObjectCells,
  formatObjectName,
  formatState,
  nameObject,
  type ObjectName,
} from './shown-value.ts';
import { type ComparedValue, formatBothValues } from './value-lines.ts';

export const diff = (command: DiffCommand, io: Terminal, signal: AbortSignal): Promise<void> =>
  withLooking(
    { ...command, onlyKeys: toNameFilter(command.selection), isQuestion: true },
    io,
    signal,
    async (looking) => {
      const from = await looking.open(command.since);
      const to = await looking.open(command.until);
      const since = from.past.revision;
      const until = to.past.revision;
      if (command.until !== undefined && since > until)
        throw new UsageError(`--since is revision ${since}, which is after revision ${until} of --until: swap them`);
      const toSide = ({ past, selected }: View) => ({ ...past, history: past.decrypted, isWanted: selected.isWanted });
      const differences = await compareMoments(toSide(from), toSide(to), signal);
      const { output } = command;
      if (differences.length === 0 && output !== 'json')
        return looking.note(`no such ${to.selected.of} differ between revision ${since} and revision ${until}`);
      if (output === 'yaml') return printLines(looking, from, to, differences);
      const rows = await describeDifferences(looking, from, to, differences);
      if (output === 'json') return printData(io, { since, until, changes: rows.map(toChangeData) }, output);
      const names = rows[0]!.object ? ['NAMESPACE', 'KIND', 'NAME'] : ['KEY'];
      printTable(io, ['WHAT', ...names, 'OLD REVISION', 'NEW REVISION', 'NOTE'], rows.map(formatCells));
    },
  );

interface Row extends Difference {
  readonly object?: ObjectName | undefined;
  readonly note?: string | undefined;
}

/** What `take` makes of these keys' values. They are those of this moment. */
function mapValues<T>(
  { past }: View,
  keys: readonly (ListedKey | undefined)[],
  { decode, signal }: Looking,
  take: (stored: StoredObject, key: string, value: Buffer) => T,
): Promise<Map<string, T>> {
  const revisions = new Map(keys.flatMap((key) => (key ? [[key.key, key.modRevision]] : [])));
  const takeLast = ({ key, modRevision }: ListedKey, readValue: () => Buffer) => {
    if (revisions.get(key) !== modRevision) return undefined;
    const value = Buffer.from(readValue());
    // Without a resourceVersion, which always differs.
    return take(decode({ key, value }), key, value);
  };
  return mapKeysAt(past.history, past.revision, (key) => revisions.has(key), takeLast, signal);
}

async function describeDifferences(
  looking: Looking,
  from: View,
  to: View,
  differences: readonly Difference[],
): Promise<readonly Row[]> {
  const noteAgain = ({ before, after }: Difference) =>
    before && after && after.createRevision > from.past.revision ? 'deleted, and created again' : '';
  if (from.selected.of === 'keys' || to.selected.of === 'keys')
    return differences.map((difference) => ({ ...difference, note: noteAgain(difference) }));
  const describe = (view: View, kubernetes: Parameters<typeof nameObject>[0], keys: (ListedKey | undefined)[]) =>
    mapValues(view, keys, looking, (stored, key) => ({
      object: nameObject(kubernetes, key, stored),
      state: formatState(stored),
    }));
  const deleted = await describe(
    from,
    from.selected.kubernetes,
    differences.map(({ before, after }) => (after ? undefined : before)),
  );
  const present = await describe(
    to,
    to.selected.kubernetes,
    differences.map(({ after }) => after),
  );
  return differences
    .map((difference) => {
      const { object, state } = present.get(difference.key) ?? deleted.get(difference.key)!;
      return { ...difference, object, note: [noteAgain(difference), state].filter(Boolean).join('; ') };
    })
    .sort((a, b) => compareObjectNames(a.object, b.object));
}

const formatCells = ({ what, key, object, before, after, note = '' }: Row): string[] => [
  what,
  ...(object ? formatObjectCells(object) : [formatKey(key)]),
  ...[before, after].map((side) => String(side?.modRevision ?? '-')),
  note,
];

const toChangeData = ({ what, key, object, before, after }: Row) => ({
  what,
  ...toTextField('key', Buffer.from(key, 'latin1')),
  ...object,
  oldRevision: before?.modRevision,
  newRevision: after?.modRevision,
});

async function printLines(looking: Looking, from: View, to: View, differences: readonly Difference[]): Promise<void> {
  const read = (view: View, side: 'before' | 'after') =>
    mapValues(
      view,
      differences.map((difference) => difference[side]),
      looking,
      (stored, _key, value): ComparedValue => ({ stored, plain: stored.kind === 'other' ? value : undefined }),
    );
  const earlier = await read(from, 'before');
  const later = await read(to, 'after');
  for (const { what, key } of differences) {
    const before = earlier.get(key);
    const after = later.get(key);
    const { stored } = (after ?? before)!;
    const { selected } = after ? to : from;
    const name =
      selected.of === 'keys' ? formatKey(key) : formatObjectName(nameObject(selected.kubernetes, key, stored));
    const lack = describeLack(stored) ?? (before && describeLack(before.stored));
    if (lack !== undefined) looking.note(`${name} ${lack}`);
    const lines = diffLines(...formatBothValues(before, after, withoutManagedFields));
    const head = [
      `--- ${name}${what === 'added' ? ' did not exist' : ''} at revision ${from.past.revision}`,
      `+++ ${name}${what === 'deleted' ? ' did not exist' : ''} at revision ${to.past.revision}`,
    ];
    const body =
      lines.length === 0 && what === 'changed'
        ? ['The stored bytes differ, but not the lines that can be shown']
        : lines;
    looking.io.stdout(`${[...head, ...body].join('\n')}\n`);
  }
}

/** kubectl diff leaves these out too: they repeat each change. */
function withoutManagedFields({
  metadata: { managedFields: _, ...metadata },
  ...object
}: KubernetesObject): KubernetesObject {
  return { ...object, metadata };
}
