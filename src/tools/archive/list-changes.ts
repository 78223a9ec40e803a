/** Selects the changes in a history, and says how to undo the last one: for `raftsman archive log` and the plugin's `changes`. */
import { type RevisionTimes, reachedAt } from '../../archives/format/revision-times.ts';
import { type Deletion, describeUnreadable, KeyDeletions } from '../../archives/moments/key-deletions.ts';
import { type DigestedRecord, inTurns } from '../../archives/state/digest/digest-file.ts';
import type { OnChange, StateHistory } from '../../archives/state/state-history.ts';
import type { Bound, LogCommand } from './archive-flags.ts';
import { type ChangeLayout, keyText, type ListedChange } from './change-lines.ts';

export type WantedChanges = Pick<LogCommand, 'prefix' | 'since' | 'until' | 'what'>;

export interface Listing {
  readonly history: StateHistory;
  readonly times: RevisionTimes;
  /** `longestKey`: in bytes, of the changes that are listed. */
  chooseLayout(longestKey: number): ChangeLayout;
  write(text: string): void;
  readonly signal: AbortSignal;
}

/** How to undo the last change that was listed. */
export interface WayBack {
  /** Why it may not bring back all. */
  readonly doubt?: string;
  /** With a revision, the command that restores it has to follow. */
  readonly words: string;
  readonly revision?: number;
}

/** How many characters are written at once. */
const blockLength = 64 * 1024;

/** Resolves to undefined if there is no such change. */
export async function listChanges(
  wanted: WantedChanges,
  { history, times, chooseLayout, write, signal }: Listing,
): Promise<WayBack | undefined> {
  const listed = makeFilter(wanted, spanOf(wanted, history, times));
  const read = (onChange: OnChange) => inTurns(history.changes(onChange), signal);
  // Looks at all changes twice: the record of a deletion does not tell the version of the key, and the widths of the columns depend on all.
  const deleted = new Map<string, number | undefined>();
  let longestKey = 0;
  let lastKey = '';
  await read((buffer, record, revision, isDeletion) => {
    if (!listed(buffer, record, revision, isDeletion)) return;
    lastKey = buffer.toString('latin1', record.keyAt, record.keyEnd);
    longestKey = Math.max(longestKey, record.keyEnd - record.keyAt);
    if (isDeletion) deleted.set(lastKey, undefined);
  });

  const layout = chooseLayout(longestKey);
  let block = '';
  const timeOf = makeTimeLookup(times);
  let last: number | undefined;
  const key = Buffer.from(lastKey, 'latin1');
  const deletions = new KeyDeletions(key, history.oldest);
  await read((buffer, record, revision, isDeletion, readValue) => {
    deletions.note(buffer, record, revision, isDeletion, readValue);
    const isListed = listed(buffer, record, revision, isDeletion);
    const name = deleted.size === 0 ? '' : buffer.toString('latin1', record.keyAt, record.keyEnd);
    const before = deleted.get(name);
    if (deleted.has(name)) deleted.set(name, isDeletion ? undefined : record.version);
    if (!isListed) return;
    const change: ListedChange = {
      revision,
      what: isDeletion ? 'delete' : 'put',
      key: buffer.subarray(record.keyAt, record.keyEnd),
      version: isDeletion ? before : record.version,
      bytes: record.valueEnd - record.valueAt,
      lease: BigInt(record.lease) === 0n ? undefined : BigInt.asUintN(64, BigInt(record.lease)).toString(16),
      time: timeOf(revision),
    };
    block += (last === undefined ? layout.head : (layout.between ?? '')) + layout.line(change);
    last = revision;
    if (block.length < blockLength) return;
    write(block);
    block = '';
  });
  block += (last === undefined ? layout.empty : layout.end) ?? '';
  if (block !== '') write(block);
  return last === undefined ? undefined : adviseWayBack(history, keyText(key), last, deletions.all);
}

/** If the last change, at revision `last`, is a step of a deletion by Kubernetes, the way leads before its first step. */
function adviseWayBack({ oldest }: StateHistory, key: string, last: number, deletions: readonly Deletion[]): WayBack {
  const deletion = deletions.find(({ began, ended = last }) => began <= last && last <= ended);
  const { began = last, unreadable } = deletion ?? {};
  if (began <= oldest)
    return {
      words: `Kubernetes had begun to delete ${key} by revision ${began}. What was there before is compacted: an older archive may have it`,
    };
  if (began < last)
    return {
      words: `Kubernetes began to delete ${key} at revision ${began}. To restore what was there before:`,
      revision: began - 1,
    };
  const doubt = unreadable && `Note: ${describeUnreadable(key, unreadable)}`;
  return { doubt, words: 'To restore what was there before the last change:', revision: last - 1 };
}

interface Span {
  readonly from: number;
  readonly to: number;
  /** Begins later than asked for: what was before is compacted. */
  readonly isShort: boolean;
}

/** A time that lies between two known ones takes the changes between these as well. */
export function spanOf({ since, until }: WantedChanges, { oldest, newest }: StateHistory, times: RevisionTimes): Span {
  const first = (bound: Bound) =>
    'revision' in bound ? bound.revision : (reachedAt(times, bound.time)?.revision ?? 0) + 1;
  const last = (bound: Bound) =>
    'revision' in bound ? bound.revision : (times.find(({ time }) => time >= bound.time)?.revision ?? newest);
  const wanted = since === undefined ? undefined : first(since);
  return {
    // Of the changes until the last compaction, only some are left.
    from: Math.max(oldest + 1, wanted ?? 0),
    to: until === undefined ? newest : last(until),
    isShort: oldest > 1 && wanted !== undefined && wanted <= oldest,
  };
}

type IsListed = (buffer: Buffer, record: DigestedRecord, revision: number, isDeletion: boolean) => boolean;

function makeFilter({ prefix, what }: WantedChanges, { from, to }: Span): IsListed {
  const beginning = Buffer.from(prefix);
  const [puts, deletions] = [what.includes('put'), what.includes('delete')];
  return (buffer, { keyAt, keyEnd }, revision, isDeletion) =>
    revision >= from &&
    revision <= to &&
    (isDeletion ? deletions : puts) &&
    keyEnd - keyAt >= beginning.length &&
    buffer.compare(beginning, 0, beginning.length, keyAt, keyAt + beginning.length) === 0;
}

/** For revisions that rise. */
function makeTimeLookup(times: RevisionTimes): (revision: number) => ListedChange['time'] {
  let at = 0;
  return (revision) => {
    while (at < times.length && times[at]!.revision < revision) at++;
    const found = times[at];
    return found && { by: found.time, after: times[at - 1]?.time };
  };
}
