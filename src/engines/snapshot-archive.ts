import type { ArchiveProgress, ArchiveWriting, Packing } from '../archives/format/types.ts';
import { writeArchive } from '../archives/format/write.ts';
import { EngineError, type EngineErrorCode } from '../base/engine-error.ts';
import type { Fingerprint } from '../base/fingerprint.ts';
import { joinTimes, type RevisionTimes } from '../base/revision-times.ts';
import { allowTimeFor } from '../base/time-for-data.ts';
import { type Endpoint, type Engine, knowsLeader, type OpenSnapshot, type OpenSnapshotOptions } from './engine.ts';

/** How many times a snapshot is tried: its revision may be compacted before its fingerprint was taken. */
const attempts = 3;
const fingerprintMs = 600_000;

export interface SnapshotArchiveOptions extends Packing {
  /** The cluster's name, for people. Empty when it is unknown. */
  readonly cluster: string;
  /** Default: when the member was asked. After a long wait for members, an earlier time would hide later writes. */
  readonly now?: Date;
  /** When earlier revisions were reached. */
  readonly times?: RevisionTimes;
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: ArchiveProgress) => void;
  readonly onSpooled?: (bytes: number, totalBytes: number) => void;
  /** Gets the share of the keys that is hashed, and the size of the state. */
  readonly onHashing?: (share: number, stateBytes: number) => void;
}

export interface SnapshotArchive extends ArchiveWriting {
  /** Bytes of the state: an upper estimate of the archive's size, near enough. */
  readonly stateBytes: number;
  /** Ends the member's stream. Idempotent, and needed when `chunks` has not been read to its end. */
  close(): void;
}

/** How long a member may take to tell its revision, in milliseconds. */
const lookMs = 2_000;
/**
 * How many revisions a member may be behind the others. They are asked at the same time, and clients write meanwhile.
 */
const nearRevisions = 1_000;

/** Errors that are no member's fault: the next member would give the same one. */
const anybodys: readonly EngineErrorCode[] = ['ENGINE_ENDPOINT_INVALID', 'ENGINE_MISTAKEN', 'ENGINE_UNKNOWN'];

export interface AnyMemberOptions {
  readonly signal?: AbortSignal;
  /** Gets the error of a member before the next one is asked. */
  readonly onNext?: (error: EngineError) => void;
}

/**
 * Passes one member's archive to `keep`, which must undo its work when `chunks` fail: then the next member is asked.
 */
export function archiveOfAny<T>(
  engine: Engine,
  endpoints: readonly Endpoint[],
  options: SnapshotArchiveOptions & AnyMemberOptions,
  keep: (archive: SnapshotArchive, from: Endpoint) => Promise<T>,
): Promise<T> {
  return ofAnyMember(engine, endpoints, options, async (endpoint) => {
    const archive = await snapshotArchive(engine, [endpoint], options);
    try {
      return await keep(archive, endpoint);
    } finally {
      archive.close();
    }
  });
}

/**
 * Asks one member. When it cannot be reached, goes away, refuses or sends damaged data, the next one is asked. Members
 * that are behind are asked last.
 */
export async function ofAnyMember<T>(
  engine: Engine,
  endpoints: readonly Endpoint[],
  options: AnyMemberOptions,
  ask: (endpoint: Endpoint) => Promise<T>,
): Promise<T> {
  const failures: EngineError[] = [];
  for (const endpoint of await currentFirst(engine, endpoints, options.signal)) {
    try {
      return await ask(endpoint);
    } catch (error) {
      const fatal = !(error instanceof EngineError) || anybodys.includes(error.code);
      if (fatal || options.signal?.aborted === true) throw error;
      const { code, message, reason } = error;
      const located = message.includes(endpoint.url) ? message : `${endpoint.url}: ${message}`;
      const failure = new EngineError(code, located, { cause: error, reason });
      failures.push(failure);
      if (failures.length < endpoints.length) options.onNext?.(failure);
    }
  }
  throw none(failures);
}

/**
 * Puts members that are behind last: a member that is cut off from the others sends a snapshot without an error, but of
 * old data. A member that does not answer keeps its place. The reason shows when it is asked for a snapshot.
 */
async function currentFirst(
  engine: Engine,
  endpoints: readonly Endpoint[],
  signal: AbortSignal | undefined,
): Promise<readonly Endpoint[]> {
  if (endpoints.length < 2) return endpoints;
  const answers = endpoints.map(async (endpoint) => {
    const status = await engine.status(endpoint, { signal, timeoutMs: lookMs }).catch(() => undefined);
    return { endpoint, status };
  });
  const members = await Promise.all(answers);
  const newest = Math.max(...members.map(({ status }) => status?.revision ?? 0));
  const lack = ({ status }: (typeof members)[number]) => {
    if (status === undefined) return 0;
    const revisions = newest - status.revision;
    return knowsLeader(status) && revisions <= nearRevisions ? 0 : 1 + revisions;
  };
  return members.sort((a, b) => lack(a) - lack(b)).map(({ endpoint }) => endpoint);
}

/**
 * One error for all members. A refusal says more than the error of a member that could not be reached, so its code is
 * used.
 */
function none(failures: readonly EngineError[]): EngineError {
  const [first] = failures;
  if (first === undefined) return new EngineError('ENGINE_ENDPOINT_INVALID', 'no endpoint given');
  if (failures.length === 1) return first;
  const cause = failures.find(({ code }) => code !== 'ENGINE_UNAVAILABLE') ?? first;
  return new EngineError(
    cause.code,
    `none of ${failures.length} members gave a snapshot: ${failures.map(({ message }) => message).join('; ')}`,
    { cause, reason: cause.reason },
  );
}

/**
 * One member's state as an archive, made directly from its stream. The archive holds the member's own fingerprint at
 * the snapshot's revision, so that a restore can be compared with it.
 */
export async function snapshotArchive(
  engine: Engine,
  endpoints: readonly Endpoint[],
  options: SnapshotArchiveOptions,
): Promise<SnapshotArchive> {
  const { cluster, times = [], signal, onProgress, onSpooled, compression, key } = options;
  const { snapshot, fingerprint, leasedKeys } = await open(engine, endpoints, { signal, onSpooled }, options.onHashing);
  const { facts, begunAt, sizeBytes } = snapshot;
  const { now = new Date(begunAt) } = options;
  const meta = {
    version: 1,
    id: `${facts.term}-${facts.index}-${now.getTime()}`,
    index: BigInt(facts.index),
    term: BigInt(facts.term),
    configuration: { servers: facts.configuration },
    configurationIndex: BigInt(facts.configurationIndex),
    size: sizeBytes,
    raftsman: {
      engine: engine.type,
      engineVersion: facts.engineVersion,
      clusterId: facts.clusterId,
      cluster,
      ...fingerprint,
      createdAt: now.toISOString(),
      ...facts.held,
      ...(leasedKeys > 0 && { leasedKeys }),
    },
    times: joinTimes(
      [...times.filter((record) => record.time < begunAt), { time: begunAt, revision: facts.revision }],
      facts.revision,
    ),
  };
  const writing = writeArchive(meta, snapshot.chunks, {
    modifiedAt: now,
    signal,
    onProgress,
    compression,
    key,
    stateHash: () => snapshot.sha256(),
  });
  return { ...writing, stateBytes: sizeBytes, close: () => snapshot.close() };
}

async function open(
  engine: Engine,
  endpoints: readonly Endpoint[],
  options: OpenSnapshotOptions,
  onHashing: SnapshotArchiveOptions['onHashing'],
): Promise<{ snapshot: OpenSnapshot; fingerprint: Fingerprint; leasedKeys: number }> {
  for (let attempt = 1; ; attempt++) {
    const snapshot = await engine.openSnapshot(endpoints, options);
    try {
      const onHashed = (share: number) => onHashing?.(share, snapshot.sizeBytes);
      onHashed(0);
      const limits = { timeoutMs: fingerprintMs + allowTimeFor(snapshot.sizeBytes), signal: options.signal, onHashed };
      let leasedKeys = 0;
      const onLeased = (keys: number) => {
        leasedKeys = keys;
      };
      const fingerprint = await snapshot.fingerprint({ ...limits, onLeased });
      return { snapshot, fingerprint, leasedKeys };
    } catch (error) {
      snapshot.close();
      const compacted = error instanceof EngineError && error.code === 'ENGINE_REVISION_UNAVAILABLE';
      if (!compacted || attempt === attempts) throw error;
    }
  }
}
