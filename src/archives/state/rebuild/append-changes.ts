/**
 * Makes the state of a later revision out of the state of a snapshot and the changes behind it. The events of a watch
 * are the very records that a member stores, so they are appended to the file, and no member has to run. Users and
 * roles are not among them: they stay as the snapshot has them.
 */
import type { FileHandle } from 'node:fs/promises';
import type { EngineType } from '../../../api/engine.ts';
import type { ChangeEntry, Leases } from '../../changes/change-entries.ts';
import { RecordView } from '../../format/etcd/record-view.ts';
import { momentMissing, unknownLeaseSeconds } from '../../format/moment.ts';
import { ArchiveError } from '../../format/types.ts';
import type { OnChange } from '../state-history.ts';
import { openEmbeddedEnd } from './embedded-end.ts';
import { openEtcdEnd } from './etcd-end.ts';
import type { KeptRecords } from './kept-records.ts';
import { LeasedKeys } from './leased-keys.ts';
import type { StateEnd } from './state-end.ts';

export interface Appended {
  /** The state's revision now. */
  readonly revision: number;
  /** Of changes. With none, the file is as it was. */
  readonly count: number;
}

const openEnd = { Embedded: openEmbeddedEnd, Etcd: openEtcdEnd } satisfies Record<EngineType, unknown>;
/** Bytes of records that wait in memory. */
const flushBytes = 1024 * 1024;

interface OpenedForChanges {
  readonly end: StateEnd;
  readonly leased: LeasedKeys;
}

/** Walks the records of a state once, and shows them to `onChange` too. `engine`: whose form the file has. */
export async function openForChanges(
  file: FileHandle,
  engine: EngineType,
  onChange?: OnChange,
  signal?: AbortSignal,
): Promise<OpenedForChanges> {
  const leased = new LeasedKeys();
  const note: OnChange = (buffer, record, revision, isDeletion, readValue) => {
    leased.note(buffer, record);
    onChange?.(buffer, record, revision, isDeletion, readValue);
  };
  return { end: await openEnd[engine](file, note, signal), leased };
}

/**
 * Changes the file in place; after a failure it is useless. Changes of either engine fit both forms. The file
 * loses the SHA-256 that follows a snapshot, since that would take another pass over it: `sealDatabase` adds it.
 *
 * `changes`: whole revisions, beginning with the one after the state's, in pieces of any size. A piece is not used once
 * the next was asked for. Throws `ARCHIVE_MOMENT_MISSING` if a change is missing. `leases` is read after the last
 * piece.
 *
 * A watch does not tell when a lease ends, only that its keys are deleted. A lease that came back without its keys
 * would let a client believe that it still holds a lock. So the new state has exactly the leases that have keys.
 */
export async function appendChanges(
  { end, leased }: OpenedForChanges,
  changes: AsyncIterable<Iterable<ChangeEntry>> | Iterable<Iterable<ChangeEntry>>,
  leases: Leases,
  signal?: AbortSignal,
  isKept: KeptRecords['inChanges'] = () => true,
): Promise<Appended> {
  const fields = new RecordView();
  let { revision } = end;
  // The state's own last revision is whole.
  let nextSub = Number.NaN;
  let count = 0;
  let addedKeys = 0;
  let waitingBytes = 0;
  for await (const piece of changes) {
    signal?.throwIfAborted();
    for (const change of piece) {
      const isNext = change.sub === 0 ? change.revision === revision + 1 : change.revision === revision;
      if (!isNext || (change.sub !== 0 && change.sub !== nextSub)) throw outOfOrderError(change, revision);
      readFields(change, fields);
      leased.note(change.record, fields);
      revision = change.revision;
      nextSub = change.sub + 1;
      addedKeys += change.isDeletion ? -1 : Number(fields.version === 1);
      if (!isKept(count++)) continue;
      end.add(change, fields);
      waitingBytes += change.record.length;
      if (waitingBytes < flushBytes) continue;
      await end.flush();
      waitingBytes = 0;
    }
  }
  const grant = (id: string) => ({ id, ttl: leases.get(BigInt(id)) || end.leases.get(id) || unknownLeaseSeconds });
  if (count > 0) await end.close(revision, leased.listLeases().map(grant), addedKeys);
  return { revision, count };
}

/**
 * The same for a choice of changes, in their order. The state's leases and its number of keys stay as they were.
 * Resolves to their count.
 */
export async function appendSome(
  { end }: OpenedForChanges,
  changes: AsyncIterable<Iterable<ChangeEntry>>,
): Promise<number> {
  const fields = new RecordView();
  let [revision, count] = [end.revision, 0];
  for await (const piece of changes) {
    for (const change of piece) {
      readFields(change, fields);
      end.add(change, fields);
      [revision, count] = [change.revision, count + 1];
    }
    await end.flush();
  }
  await end.close(
    revision,
    Array.from(end.leases, ([id, ttl]) => ({ id, ttl })),
    0,
  );
  return count;
}

function outOfOrderError({ revision, sub }: ChangeEntry, reached: number): ArchiveError {
  if (revision > reached + 1)
    return momentMissing(
      `the archived changes have a gap: revision ${revision} follows revision ${reached}. The nearest moment before the gap is revision ${reached}`,
    );
  return momentMissing(
    `the archived changes are not whole: change ${sub + 1} of revision ${revision} is out of order after revision ${reached}`,
  );
}

function readFields({ revision, isDeletion, record }: ChangeEntry, fields: RecordView): void {
  const invalid = (what: string, cause?: unknown) =>
    new ArchiveError('ARCHIVE_CHANGES_INVALID', `an archived change of revision ${revision} ${what}`, { cause });
  try {
    fields.read(record, 0, record.length);
  } catch (error) {
    throw invalid('cannot be read', error);
  }
  const { modRevision, createRevision, version, lease } = fields;
  // In a member's own database, the record of a deletion has only the key.
  if (modRevision !== revision && !(isDeletion && modRevision === 0))
    throw invalid(`has the record of revision ${modRevision}`);
  const isPossible = isDeletion
    ? version === 0 && lease === 0
    : version > 0 && createRevision > 0 && createRevision <= revision;
  if (!isPossible) throw invalid('has an impossible record');
}
