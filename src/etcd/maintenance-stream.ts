/**
 * The byte stream of `Maintenance.Snapshot`: the state, zeros up to a multiple of 512 bytes, then the SHA-256 of both.
 * `etcdctl snapshot save` writes this stream to its file. It sees by the size modulo 512 that the hash is there.
 *
 * The state has one of two forms. etcd's clients expect the database file of an etcd. Archives hold the engine's own
 * form, which has everything that a restore needs. A client asks for it in the metadata of the call.
 */
import { createHash } from 'node:crypto';
import type { Metadata } from '@grpc/grpc-js';
import { EtcdError } from './errors.ts';
import type { Caller } from './routes.ts';
import { status } from './status.ts';

/**
 * Describes a snapshot in the engine's own form. Sent before its bytes, as JSON in the initial gRPC metadata
 * `raftsman-snapshot`.
 */
export interface SnapshotMetadata {
  /** Log index and term of the last entry in the snapshot. */
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  /** The oldest revision in its history. */
  readonly compactedRevision: number;
  /** The Raft configuration in the snapshot, and the index of the entry that made it. */
  readonly configuration: readonly SnapshotMember[];
  readonly configurationIndex: number;
  /** Lowercase hex. */
  readonly clusterId: string;
  /** Raftsman's release. */
  readonly engineVersion: string;
  /**
   * Absent where there are no users. `enabled`: every client must be a user. `root`: names of the users with all
   * rights.
   */
  readonly users?: { readonly enabled: boolean; readonly root: readonly string[] } | undefined;
}

export interface SnapshotMember {
  /** Lowercase hex. */
  readonly id: string;
  /** First peer URL. */
  readonly address: string;
  readonly suffrage: 'voter' | 'nonvoter';
}

export const metadataKey = 'raftsman-snapshot';

export function askForOwnForm(metadata: Metadata): Metadata {
  metadata.set(metadataKey, 'wanted');
  return metadata;
}

export const wantsOwnForm = ({ metadata }: Pick<Caller, 'metadata'>): boolean => metadata?.(metadataKey) !== undefined;

export const hashBytes = 32;
const blockBytes = 512;

/** Bytes of a state with its padding, without the hash. */
export function paddedSize(stateBytes: number): number {
  return Math.ceil(stateBytes / blockBytes) * blockBytes;
}

/** Whether a file of this size ends with the hash, by etcd's rule. */
export const isSealed = (sizeBytes: number): boolean => sizeBytes % blockBytes === hashBytes;

/**
 * A state to send. The sender reads `slices` to its end or closes the iterator early, and either way the snapshot is
 * then released. Each slice may reuse the memory of the one before it, which has been sent by then.
 */
export interface StateToSend {
  /** Only for the engine's own form. */
  readonly metadata?: SnapshotMetadata;
  /** Only for an etcd file: the version of etcd whose file format it has. */
  readonly version?: string;
  /** Bytes in `slices`, without padding and hash. */
  readonly sizeBytes: number;
  readonly slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array>;
}

export interface StreamPart {
  readonly blob: Uint8Array;
  /** Bytes of the padded state after this part. As in etcd, the hash is not counted. */
  readonly remaining: number;
}

/** The whole stream for a state of `stateBytes` bytes. Fails when `slices` has fewer or more. */
export async function* maintenanceStream(
  slices: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  stateBytes: number,
): AsyncGenerator<StreamPart> {
  const hash = createHash('sha256');
  const total = paddedSize(stateBytes);
  let sent = 0;
  for await (const blob of slices) {
    sent += blob.length;
    if (sent > stateBytes) break;
    hash.update(blob);
    yield { blob, remaining: total - sent };
  }
  if (sent !== stateBytes) {
    throw new EtcdError('ETCD_SNAPSHOT_CORRUPT', status.INTERNAL, `state has ${sent} bytes, announced ${stateBytes}`);
  }
  if (total > sent) {
    const padding = new Uint8Array(total - sent);
    hash.update(padding);
    yield { blob: padding, remaining: 0 };
  }
  yield { blob: hash.digest(), remaining: 0 };
}

const truncated = (bytes: number, what: string): EtcdError =>
  new EtcdError(
    'ETCD_SNAPSHOT_TRUNCATED',
    status.DATA_LOSS,
    `snapshot ends after ${bytes} bytes: ${what}; take or fetch it again`,
  );

const corrupt = (what: string): EtcdError =>
  new EtcdError('ETCD_SNAPSHOT_CORRUPT', status.DATA_LOSS, `snapshot ${what}; take or fetch it again`);

/**
 * Reads such a stream and checks its hash: from a member, a file of `etcdctl snapshot save`, or an archive's state.bin.
 */
export class SealedState {
  readonly #size: number;
  readonly #hash = createHash('sha256');
  /** The hash at the stream's end. */
  readonly seal = Buffer.alloc(hashBytes);

  /** `size`: bytes of the whole stream. */
  constructor(size: number) {
    this.#size = size;
  }

  /**
   * Yields the padded state, without the hash. The bytes are not verified before the end, where it fails with
   * `ETCD_SNAPSHOT_TRUNCATED` or `ETCD_SNAPSHOT_CORRUPT`. The reader may transfer a chunk's memory to another thread.
   */
  async *open(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const stateBytes = this.#size - hashBytes;
    if (stateBytes < blockBytes || stateBytes % blockBytes !== 0)
      throw truncated(this.#size, `a whole one is a multiple of ${blockBytes} and ${hashBytes} bytes of hash`);
    let at = 0;
    for await (const chunk of chunks) {
      if (at + chunk.length > this.#size) throw corrupt(`is longer than the ${this.#size} bytes that were announced`);
      const ofState = Math.max(0, Math.min(chunk.length, stateBytes - at));
      const state = ofState === chunk.length ? chunk : chunk.subarray(0, ofState);
      this.#hash.update(state);
      this.seal.set(chunk.subarray(ofState), Math.max(0, at - stateBytes));
      at += chunk.length;
      if (ofState > 0) yield state;
    }
    if (at !== this.#size) throw truncated(at, `${this.#size} were announced`);
    if (!this.#hash.copy().digest().equals(this.seal)) throw corrupt(`of ${at} bytes lacks its SHA-256`);
  }

  /** SHA-256 of the whole stream, the hash at its end included. To be called when all chunks were read. */
  sha256(): Uint8Array {
    return this.#hash.copy().update(this.seal).digest();
  }
}
