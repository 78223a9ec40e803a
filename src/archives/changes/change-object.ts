/**
 * Writes and reads an object of changes. It is an archive whose state is records, so it has an archive's checksums,
 * compression and encryption. Its metadata name the engine `Changes`, which no release can restore.
 */

import type { RevisionTimes } from '../../base/revision-times.ts';
import { changesEngine, isTaken } from '../format/check.ts';
import { JsonFields } from '../format/json.ts';
import {
  ArchiveError,
  type ArchiveMeta,
  type ArchiveSummary,
  type ArchiveWriting,
  type Keys,
  type Packing,
} from '../format/types.ts';
import { verifyArchive } from '../format/verify.ts';
import { writeArchive } from '../format/write.ts';
import {
  type ChangeEntry,
  EntryReader,
  EntryWriter,
  encodeLeasesAndTimes,
  invalidChangesError,
  type Leases,
} from './change-entries.ts';
import { type ChangeName, isMarker, parseFolder } from './change-keys.ts';
import { Spool } from './spool.ts';

export type { ChangeEntry, Leases };

/** Increase it when a reader of this version would misunderstand an object. */
const changesVersion = 1;

/** What an object says about itself. Its key says the same. */
export interface ChangesHead extends Pick<ChangeName, 'first' | 'last' | 'safeUntil'> {
  readonly clusterId: string;
  /** The engine of the cluster: `Etcd` or `Embedded`. */
  readonly engine: string;
  /** What one follower leaves for the next, as JSON. No restore needs it. */
  readonly notes?: unknown;
}

export interface ChangeBatch extends ChangesHead {
  /** All changes of the revisions from `first` to `last`, in their order. None for a marker. */
  readonly changes: readonly ChangeEntry[];
  /** Of the leases that these changes name, as far as they are known. */
  readonly leases: Leases;
  /**
   * When revisions were received. Before the first revision after a quiet time, also the last time at which the
   * revision before it was still the newest: only that tells a quiet cluster from a pod that was away.
   */
  readonly times: RevisionTimes;
}

/** Throws `ARCHIVE_CHANGES_INVALID` if a revision is missing. */
export function writeChanges(batch: ChangeBatch, packing: Packing = {}): ArchiveWriting {
  const writer = new EntryWriter(batch.first - 1);
  const records = writer.encode(batch.changes);
  const rest = encodeLeasesAndTimes(batch.leases, batch.times);
  async function* state() {
    yield records;
    yield rest;
  }
  return packEntries(batch, writer, { sizeBytes: records.length + rest.length, pieces: state }, packing);
}

/** Puts an archive around the entries that `writer` has encoded. */
export function packEntries(
  { clusterId, engine, first, last, safeUntil, notes }: ChangesHead,
  writer: EntryWriter,
  state: Pick<Spool, 'sizeBytes' | 'pieces'>,
  packing: Packing,
): ArchiveWriting {
  if (writer.last !== last) throw invalidChangesError(`its changes end at revision ${writer.last}, not ${last}`);
  const modifiedAt = new Date(safeUntil);
  const meta: ArchiveMeta = {
    version: 1,
    id: `changes-${first}-${last}`,
    index: 0n,
    term: 0n,
    configuration: { servers: [] },
    configurationIndex: 0n,
    size: state.sizeBytes,
    raftsman: {
      engine: changesEngine,
      engineVersion: '',
      clusterId,
      cluster: '',
      revision: last,
      keys: 0,
      hash: '',
      createdAt: '',
      changes: {
        version: changesVersion,
        engine,
        first,
        count: writer.count,
        safeUntil: modifiedAt.toISOString(),
        notes,
      },
    },
  };
  return writeArchive(meta, state.pieces(), { ...packing, modifiedAt });
}

/** An object that was verified whole. */
export interface OpenedChanges extends Omit<ChangeBatch, 'changes'> {
  /** How many changes it has. */
  readonly count: number;
  readonly summary: ArchiveSummary;
  /** Some changes at a time, which the caller may keep. A revision may go on in the next ones. Can be called again. */
  changes(): AsyncGenerator<readonly ChangeEntry[], void, undefined>;
  close(): Promise<void>;
}

export interface ReadChangesOptions {
  /** For objects that are encrypted. */
  readonly keys?: Keys | undefined;
  readonly signal?: AbortSignal | undefined;
  /** What its key says, which it must say as well. */
  readonly name?: Pick<ChangeName, 'folder' | 'first' | 'last'> | undefined;
  /** For the temporary file of a large object. Default: the system's folder for them. */
  readonly spoolFolder?: string | undefined;
}

/**
 * Throws an ArchiveError unless all of the object is good: `ARCHIVE_VERSION_UNSUPPORTED` if a later release has written
 * it.
 */
export async function readChanges(
  chunks: AsyncIterable<Uint8Array>,
  { keys, signal, name, spoolFolder }: ReadChangesOptions = {},
): Promise<OpenedChanges> {
  const spool = new Spool(spoolFolder);
  try {
    const summary = await verifyArchive(chunks, { keys, signal, onState: (chunk) => spool.add(chunk) });
    const head = readNamedHead(summary.meta, name);
    const whole = new EntryReader(head.first - 1);
    for await (const piece of spool.pieces()) whole.read(piece);
    expectAll(whole, head);
    return {
      ...head,
      leases: whole.leases,
      times: whole.times,
      summary,
      async *changes() {
        const reader = new EntryReader(head.first - 1);
        for await (const piece of spool.pieces()) {
          const changes = reader.read(piece);
          if (changes.length > 0) yield changes;
        }
      },
      close: () => spool.close(),
    };
  } catch (error) {
    await spool.close();
    throw error;
  }
}

/** What a question about some keys holds of one object. */
const MAX_KEPT_BYTES = 32 << 20;

/**
 * The same in one reading and without a file, but `changes` gives only some. Undefined if these are too many for the
 * memory.
 */
export async function readSomeChanges(
  chunks: AsyncIterable<Uint8Array>,
  { keys, signal, name }: ReadChangesOptions & { readonly name: Pick<ChangeName, 'folder' | 'first' | 'last'> },
  isKept: (change: ChangeEntry) => boolean,
): Promise<OpenedChanges | undefined> {
  const whole = new EntryReader(name.first - 1);
  const kept: ChangeEntry[] = [];
  let keptBytes = 0;
  const onState = (chunk: Uint8Array) => {
    for (const change of whole.read(Buffer.from(chunk)).filter(isKept)) {
      keptBytes += change.record.length;
      // A copy, or it would hold its whole chunk.
      if (keptBytes <= MAX_KEPT_BYTES) kept.push({ ...change, record: Buffer.from(change.record) });
    }
  };
  const summary = await verifyArchive(chunks, { keys, signal, onMeta: (meta) => readNamedHead(meta, name), onState });
  const head = readNamedHead(summary.meta, name);
  expectAll(whole, head);
  if (keptBytes > MAX_KEPT_BYTES) return undefined;
  async function* changes() {
    if (kept.length > 0) yield kept;
  }
  return { ...head, leases: whole.leases, times: whole.times, summary, changes, close: async () => {} };
}

function readNamedHead(meta: ArchiveMeta, name: ReadChangesOptions['name']): ReturnType<typeof readHead> {
  const head = readHead(meta);
  const { first, last, clusterId } = head;
  if (name && (name.first !== first || name.last !== last || parseFolder(name.folder)?.clusterId !== clusterId))
    throw invalidChangesError(
      `it has revisions ${first} to ${last} of the cluster ${clusterId}, and its key says otherwise`,
    );
  return head;
}

function expectAll(whole: EntryReader, { last, count }: ReturnType<typeof readHead>): void {
  whole.end();
  if (whole.last !== last || whole.count !== count)
    throw invalidChangesError(
      `it has ${whole.count} changes up to revision ${whole.last}, and meta.json says ${count} up to revision ${last}`,
    );
}

/** The object's times, with the sample that its key stands for. */
export function listTimes(opened: OpenedChanges): RevisionTimes {
  const { times, last, safeUntil } = opened;
  const newest = times.at(-1);
  const isReached = newest === undefined ? isMarker(opened) : newest.revision === last && newest.time < safeUntil;
  return isReached && safeUntil > 0 ? [...times, { time: safeUntil, revision: last }] : times;
}

/** For people. */
export function describeChangeObject(meta: ArchiveMeta): string {
  const { first, last, count, safeUntil } = readHead(meta);
  const changes =
    count === 0
      ? `no change after revision ${last}`
      : `${count} ${count === 1 ? 'change' : 'changes'} of revisions ${first} to ${last}`;
  return `${changes}${safeUntil > 0 ? `, safe until ${new Date(safeUntil).toISOString()}` : ''}`;
}

/** Throws `ARCHIVE_VERSION_UNSUPPORTED` if a later release has written the object. */
export function readHead({ raftsman: facts }: ArchiveMeta): ChangesHead & { readonly count: number } {
  if (facts === undefined || !isTaken(facts) || facts.engine !== changesEngine)
    throw new ArchiveError('ARCHIVE_FOREIGN', 'the archive is whole, but it holds a state, and no changes');
  const fields = new JsonFields(facts.changes, 'Raftsman.changes of meta.json', invalidChangesError);
  const version = fields.safe('version');
  if (version !== changesVersion)
    throw new ArchiveError(
      'ARCHIVE_VERSION_UNSUPPORTED',
      `these changes have version ${version} of their format, and this Raftsman reads version ${changesVersion}: use the release that wrote them, or a later one`,
    );
  const first = fields.safe('first');
  const safeUntil = Date.parse(fields.string('safeUntil'));
  if (first < 1 || !(safeUntil >= 0)) throw invalidChangesError('meta.json has no first revision, or no safe time');
  const { clusterId, revision: last } = facts;
  const { notes } = facts.changes as Pick<ChangesHead, 'notes'>;
  return { clusterId, engine: fields.string('engine'), first, last, safeUntil, count: fields.safe('count'), notes };
}
