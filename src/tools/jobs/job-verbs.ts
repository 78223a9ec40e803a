import { access, type FileHandle, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { type Expectation, expectArchive, isTaken } from '../../archives/format/check.ts';
import { openNameless, partialSuffix, writeAside, writeKnown } from '../../archives/format/file.ts';
import { entriesIn } from '../../archives/format/products/contents.ts';
import type { RevisionTimes } from '../../archives/format/revision-times.ts';
import {
  ArchiveError,
  type ArchiveMeta,
  type ArchiveProgress,
  type ArchiveSummary,
  type Contents,
  type Keys,
  type Packing,
  type TakenFacts,
} from '../../archives/format/types.ts';
import type { ArchiveResult, DeleteResult, Phase } from '../../archives/job-result.ts';
import { changeFor, isChanged, type StateChange } from '../../archives/state/convert-state.ts';
import { beginningOf, verifyFound } from '../../archives/state/verify-found.ts';
import { contentsOf } from '../../archives/stores/namespace-contents.ts';
import { packed } from '../../archives/stores/packed-archives.ts';
import { type Store, type StoredObject, StoreError } from '../../archives/stores/store.ts';
import { writeAll } from '../../base/durable-files.ts';
import type { EngineError } from '../../base/engine-error.ts';
import type { Log } from '../../base/log.ts';
import type { Endpoint, Engine } from '../../engines/engine.ts';
import { archiveOfAny } from '../../engines/snapshot-archive.ts';
import { onlyNamed } from './archives-by-name.ts';
import { extractState } from './extract-state.ts';
import { HeldState } from './held-state.ts';
import type { Tracker } from './job-report.ts';

/** What each verb works with. */
export interface Work {
  readonly store: Store;
  readonly key: string;
  /** For archives that are encrypted. */
  readonly keys?: Keys;
  readonly tracker: Tracker;
  readonly signal: AbortSignal;
  /** Until when a written archive is locked. */
  readonly lockUntil?: Date;
}

export async function save(
  work: Work & {
    readonly packing?: Packing;
    readonly engine: Engine;
    readonly endpoints: readonly Endpoint[];
    readonly cluster: string;
    readonly now: Date;
    /** When earlier revisions were reached. */
    readonly times?: RevisionTimes;
    readonly log: Log;
    /** Used instead of the store's own `put`. */
    readonly put?: Store['put'] | undefined;
  },
): Promise<ArchiveResult> {
  const { store, key, tracker, signal, lockUntil, log, put: putInto = store.put.bind(store) } = work;
  // Comes before the request to a member: if the store does not exist, that costs the member nothing.
  await store.check({ signal, first: true, within: key.slice(0, key.indexOf('/') + 1) });
  // Bytes that are spooled before they are saved count twice.
  let spooled = 0;
  const options = {
    ...work.packing,
    cluster: work.cluster,
    now: work.now,
    times: work.times,
    signal,
    onSpooled: (bytes: number, total: number) => {
      spooled = total;
      tracker.at('Saving', bytes, 2 * total);
    },
    onProgress: ({ stateBytes, stateTotal = 0 }: ArchiveProgress) =>
      tracker.at('Saving', spooled + stateBytes, spooled + stateTotal),
    onNext: (error: EngineError) => {
      spooled = 0;
      log.warn('a member gave no snapshot: the next one is asked', { error });
    },
  };
  return archiveOfAny(work.engine, work.endpoints, options, async (archive) => {
    tracker.at('Saving', spooled, spooled + archive.stateBytes);
    const put = await putInto(key, archive.chunks, { signal, sizeHint: archive.stateBytes, lockUntil });
    const summary = archive.summary();
    tracker.at('Checking', archive.stateBytes, archive.stateBytes);
    await expectStored(work, put, summary.sizeBytes);
    return { ...resultOf(key, summary), lockedUntil: lockUntil?.toISOString() };
  });
}

/** Makes sure that the store has all that was written. */
export async function expectStored(
  { store, key, signal }: Pick<Work, 'store' | 'key' | 'signal'>,
  put: StoredObject,
  sizeBytes: number,
): Promise<void> {
  const found = await store.head(key, { signal }).catch((error: unknown) => {
    // If the credentials may write but not read, the store's answer to the write counts.
    if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return put;
    throw error;
  });
  if (found?.sizeBytes === sizeBytes && put.sizeBytes === sizeBytes) return;
  throw new StoreError(
    'STORE_FAILED',
    `the store has ${found?.sizeBytes ?? 'no'} bytes under "${key}", where ${sizeBytes} were written`,
  );
}

/**
 * The archive that an earlier pod of the same Job has written whole before its node died. To save again would overwrite it
 * with later data, and with those of an empty cluster if the old one was lost meanwhile. Undefined if there is none, or none
 * that is good.
 */
export async function savedBefore(work: Work & { readonly expected: Expectation }): Promise<ArchiveResult | undefined> {
  try {
    const found = await verify(work);
    // That pod may have ended before the store told it that it locks nothing.
    if (work.lockUntil) await work.store.confirmLock(work.key, { signal: work.signal });
    return found;
  } catch (error) {
    const cause = error instanceof ArchiveError && error.code === 'ARCHIVE_READ_FAILED' ? error.cause : error;
    const isNone = cause instanceof StoreError && ['STORE_KEY_MISSING', 'STORE_ACCESS_DENIED'].includes(cause.code);
    // Without its encryption key, it is unknown whether the archive is good.
    const isShut = cause instanceof ArchiveError && cause.code.startsWith('ARCHIVE_KEY_');
    if (isNone || (cause instanceof ArchiveError && !isShut)) return undefined;
    throw error;
  }
}

export async function verify(
  work: Omit<Work, 'store'> & {
    readonly store: Pick<Store, 'get'>;
    readonly expected: Expectation;
    readonly phase?: Phase;
    /** Reads more from the state, which is in a file. Called once the archive has been found good. */
    readonly examine?: (state: FileHandle, meta: ArchiveMeta) => Promise<Partial<ArchiveResult>>;
  },
): Promise<ArchiveResult> {
  const { store, key, tracker, signal, examine, phase = 'Verifying' } = work;
  const { sizeBytes, chunks } = await store.get(key, { signal });
  tracker.at(phase, 0, sizeBytes);
  const held = new HeldState(tmpdir(), { isKept: examine !== undefined });
  // For snapshots of other programs: they stay in this file, and are not read again for `held`. An archive needs no file.
  const spool = await openNameless(tmpdir()).catch(() => undefined);
  try {
    let change: StateChange | undefined;
    const summary = await verifyFound(chunks, {
      signal,
      keys: work.keys,
      spool: (engine) => (isChanged(engine, work.expected.engine) ? undefined : spool),
      onMeta: (meta) => {
        held.onMeta(meta);
        change = changeFor(work.expected.engine, meta);
      },
      onState: async (chunk) => {
        await held.onState(chunk);
        await change?.write(chunk);
      },
      onProgress: ({ bytes }) => tracker.at(phase, bytes, sizeBytes),
    });
    const found = resultOf(key, summary);
    try {
      expectArchive(summary, work.expected);
    } catch (error) {
      throw tellingWhatIsThere(error, found);
    }
    const state = held.file ?? spool;
    const more = examine && state ? await examine(state, summary.meta) : {};
    const result = { ...found, ...(await held.facts(signal)), ...more };
    // The size of the data as members will store them.
    return change === undefined ? result : { ...result, stateBytes: await change.end() };
  } finally {
    await spool?.close();
    await held.close();
  }
}

/** If it is another archive than requested, adds what that one holds, so that users see the difference. */
function tellingWhatIsThere(error: unknown, { sizeBytes, revision, keys, hash }: ArchiveResult): unknown {
  if (!(error instanceof ArchiveError) || error.code !== 'ARCHIVE_CHANGED' || revision === undefined) return error;
  const holds = `it has ${sizeBytes} bytes with revision ${revision}, ${keys} keys and hash ${hash}`;
  return new ArchiveError('ARCHIVE_CHANGED', `${error.message}; ${holds}`);
}

/** The one archive that was taken for an object of this name, verified. The key is empty if there is none. */
export async function find(
  work: Omit<Work, 'key'> & { readonly prefix: string; readonly expected: Expectation },
): Promise<ArchiveResult | DeleteResult> {
  const key = await onlyNamed(work.store, work.prefix, work.signal);
  if (key === undefined) return { key: '' };
  const found = await verify({ ...work, key });
  const { engine } = work.expected;
  // A restore would use this archive, but the cluster has not written it.
  if (engine === undefined || found.engine === engine) return found;
  throw new ArchiveError('ARCHIVE_FOREIGN', `${key} is whole, but of the engine ${found.engine}, not ${engine}`);
}

/** Whether the store exists, accepts the credentials and takes archives. `notes`: what will not work. `contents`: what it holds. */
export async function check(
  work: Omit<Work, 'key'> & { readonly prefix: string; readonly before?: Date | undefined; readonly log: Log },
): Promise<DeleteResult> {
  const { store, prefix, tracker, signal, before, log } = work;
  tracker.at('Checking', 0);
  const notes = await store.check({ signal, within: prefix, first: true, write: true, thorough: true });
  const contents = prefix.endsWith('/')
    ? await contentsOf(store, prefix.slice(0, -1), { before, signal }).catch((error: unknown) => {
        log.warn('the store can be used, but its archives cannot be counted', { error });
      })
    : undefined;
  return { key: '', ...(notes.length === 0 ? {} : { notes }), ...(contents ? { contents: packed(contents) } : {}) };
}

/** Writes the archive, or only its state, to `output`. The file is there whole and verified, or not at all. */
export async function fetch(
  work: Work & {
    readonly output: string;
    readonly expected: Expectation;
    readonly extract?: boolean;
    /** There is nothing to do. */
    readonly isNeedless?: boolean;
    readonly unlessExists?: string;
    /** A path that is deleted first. */
    readonly clear?: string;
  },
): Promise<ArchiveResult | DeleteResult> {
  const { store, key, keys, tracker, signal, output, extract = false, isNeedless = false, unlessExists, clear } = work;
  if (isNeedless || (unlessExists !== undefined && (await exists(unlessExists)))) return { key };
  await removePartials(output);
  if (clear !== undefined) await rm(clear, { recursive: true, force: true });
  const taken = async (file: FileHandle): Promise<ArchiveSummary> => {
    if (extract) return extractState(work, file, dirname(output));
    const { sizeBytes, chunks } = await store.get(key, { signal });
    const onProgress = ({ bytes }: ArchiveProgress) => tracker.at('Fetching', bytes, sizeBytes);
    onProgress({ bytes: 0, stateBytes: 0 });
    const { checksum } = work.expected;
    const { form, whole } = await beginningOf(chunks);
    // The file is for a member. It has no encryption keys, and reads snapshots of other programs only in their plain form.
    const verified =
      checksum === undefined || form !== undefined
        ? await verifyFound(whole, {
            ...{ signal, onProgress, keys, folder: dirname(output), digest: checksum === undefined },
            onPlain: (chunk) => writeAll(file, chunk),
            spool: () => file,
          })
        : await writeKnown(whole, file, checksum, { signal, onProgress, keys });
    expectArchive(verified, work.expected);
    return verified;
  };
  // No need to wait for the disk: a member verifies the archive again, and this runs again if it finds no data.
  return resultOf(key, await writeAside(output, taken, { sync: extract }));
}

export async function remove({ store, key, tracker, signal }: Work): Promise<DeleteResult> {
  tracker.at('Deleting', 0);
  await store.delete(key, { signal });
  return { key };
}

export function resultOf(key: string, { meta, sizeBytes, checksum, found, contents }: ArchiveSummary): ArchiveResult {
  const facts = meta.raftsman;
  return {
    key,
    index: exact(meta.index, 'Index'),
    term: exact(meta.term, 'Term'),
    sizeBytes,
    checksum,
    stateBytes: meta.size,
    ...(facts !== undefined && isTaken(facts) ? told(facts) : {}),
    ...(found === undefined ? {} : { sealed: found.sealed }),
    ...(contents && shown(contents)),
  };
}

function shown({ product, kinds, version, clusterId, seal }: Contents): Partial<ArchiveResult> {
  return {
    engine: product,
    ...(kinds && { kinds: [...kinds], keys: entriesIn(kinds) }),
    ...(version && { engineVersion: version }),
    ...(clusterId && { clusterId }),
    ...(seal && { seal }),
  };
}

/** The facts that the archive states. A time that cannot be read is left out, since the API server would refuse the whole status. */
function told({ createdAt, ...facts }: TakenFacts): Partial<ArchiveResult> {
  const said = Object.fromEntries(Object.entries(facts).filter(([, fact]) => fact !== ''));
  // Keys are counted while they are hashed: without a hash there is no count.
  if (facts.hash === '') delete said['keys'];
  return Number.isNaN(Date.parse(createdAt)) ? said : { ...said, createdAt: new Date(createdAt).toISOString() };
}

/** A status in Kubernetes cannot hold larger numbers. */
function exact(value: bigint, name: string): number {
  if (value <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(value);
  throw new ArchiveError('ARCHIVE_META_INVALID', `meta.json: ${name} is ${value}, above 2^53 − 1`);
}

async function exists(path: string): Promise<boolean> {
  return access(path).then(
    () => true,
    () => false,
  );
}

/** Removes what an earlier run has left that was killed. No other process writes there. */
async function removePartials(output: string): Promise<void> {
  const folder = dirname(output);
  for (const name of await readdir(folder)) {
    if (name.startsWith(`${basename(output)}.`) && name.endsWith(partialSuffix))
      await rm(join(folder, name), { force: true });
  }
}
