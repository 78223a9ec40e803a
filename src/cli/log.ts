/** `raftsman archive log`: lists the changes in an archive, or in a running cluster, since the last compaction. */
import { type RevisionTimes, reachedAt } from '../archive/revision-times.ts';
import { type DigestedRecord, inTurns } from '../engines/digest/digest-file.ts';
import { type Deletion, describeUnreadable, KeyDeletions } from '../engines/key-deletions.ts';
import type { OnChange, StateHistory } from '../engines/state-history.ts';
import type { Bound, LogCommand } from './archive-flags.ts';
import { ChangeTable, changeJson, keyText, type ListedChange } from './change-lines.ts';
import { type LogSource, openLogSource } from './log-source.ts';
import type { Terminal } from './terminal.ts';

/** How many characters are written at once. */
const blockLength = 64 * 1024;

export async function log(command: LogCommand, io: Terminal, signal: AbortSignal): Promise<void> {
  const source = await openLogSource(command, io, signal);
  try {
    const { history, times } = source;
    const { oldest, newest } = history;
    const span = spanOf(command, history, times);
    if (span.isShort)
      io.stderr(`raftsman archive: changes until revision ${oldest} are compacted: an older archive may have them\n`);
    const listed = listedBy(command, span);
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

    let block = command.json ? `{"oldestRevision":${oldest},"newestRevision":${newest},"changes":[` : '';
    const table = new ChangeTable(longestKey, newest);
    const timeOf = timing(times);
    let last: number | undefined;
    const key = Buffer.from(lastKey, 'latin1');
    const deletions = new KeyDeletions(key, oldest);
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
      if (command.json) block += `${last === undefined ? '' : ','}\n${changeJson(change)}`;
      else block += last === undefined ? table.head + table.line(change) : table.line(change);
      last = revision;
      if (block.length < blockLength) return;
      io.stdout(block);
      block = '';
    });
    if (command.json) block += '\n]}\n';
    else if (last === undefined) block += `no such change from revision ${span.from} to ${span.to}\n`;
    else block += adviseWayBack(source, keyText(key), last, deletions.all);
    io.stdout(block);
  } finally {
    await source.close();
  }
}

/** The last lines. If the last change, at revision `last`, is a step of a deletion by Kubernetes, the way leads before its first step. */
function adviseWayBack(
  { history, wayBack }: LogSource,
  key: string,
  last: number,
  deletions: readonly Deletion[],
): string {
  const deletion = deletions.find(({ began, ended = last }) => began <= last && last <= ended);
  const { began = last, unreadable } = deletion ?? {};
  if (began <= history.oldest)
    return `Kubernetes had begun to delete ${key} by revision ${began}. What was there before is compacted: an older archive may have it\n`;
  if (began < last)
    return `Kubernetes began to delete ${key} at revision ${began}. To restore what was there before: ${wayBack(began - 1)}\n`;
  const doubt = unreadable === undefined ? '' : `Note: ${describeUnreadable(key, unreadable)}\n`;
  return `${doubt}To restore what was there before the last change: ${wayBack(last - 1)}\n`;
}

interface Span {
  readonly from: number;
  readonly to: number;
  /** Begins later than asked for: what was before is compacted. */
  readonly isShort: boolean;
}

/** A time that lies between two known ones takes the changes between these as well. */
function spanOf({ since, until }: LogCommand, { oldest, newest }: StateHistory, times: RevisionTimes): Span {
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

function listedBy({ prefix, what }: LogCommand, { from, to }: Span): IsListed {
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
function timing(times: RevisionTimes): (revision: number) => ListedChange['time'] {
  let at = 0;
  return (revision) => {
    while (at < times.length && times[at]!.revision < revision) at++;
    const found = times[at];
    return found && { by: found.time, after: times[at - 1]?.time };
  };
}
