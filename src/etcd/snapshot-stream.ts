/** The stream of `Maintenance.Snapshot` as a client reads it. */
import type { Client, Metadata } from '@grpc/grpc-js';
import { isServiceError, toEtcdError } from './call-errors.ts';
import { EtcdError } from './errors.ts';
import type { SnapshotResponse } from './gen/rpc.ts';
import { askForOwnForm, hashBytes, metadataKey, SealedState, type SnapshotMetadata } from './maintenance-stream.ts';
import { methods } from './methods.ts';
import { status } from './status.ts';

/**
 * A snapshot stream with its SHA-256 at the end: in the engine's own form from Raftsman's members, a database file from
 * an etcd.
 */
export interface SnapshotStream {
  /** The endpoint that sends it. */
  readonly endpoint: string;
  /** Absent when the server is etcd. */
  readonly metadata: SnapshotMetadata | undefined;
  /** Bytes of the whole stream. */
  readonly sizeBytes: number;
  /** Fails with `ETCD_SNAPSHOT_TRUNCATED` or `ETCD_SNAPSHOT_CORRUPT` at the end when bytes are missing or wrong. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** SHA-256 of all `chunks`. Throws before they have been read to their end. */
  sha256(): Uint8Array;
  /** Ends the stream early. Idempotent. */
  close(): void;
}

/** Resolves when the stream has begun. `deadlineMs` limits only that. */
export async function openSnapshot(
  endpoint: string,
  client: Client,
  deadlineMs: number,
  { signal, metadata }: { readonly signal: AbortSignal | undefined; readonly metadata: Metadata },
): Promise<SnapshotStream> {
  const { path, requestSerialize, responseDeserialize } = methods.snapshot;
  const asked = askForOwnForm(metadata);
  const call = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, {}, asked);
  const cancel = (): void => call.cancel();
  signal?.addEventListener('abort', cancel);
  // A large state may take longer than the deadline.
  let late = false;
  const timer = setTimeout(() => {
    late = true;
    call.cancel();
  }, deadlineMs);
  const close = (): void => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', cancel);
    call.cancel();
  };
  try {
    let head: Metadata | undefined;
    call.on('metadata', (received: Metadata) => {
      head = received;
    });
    const messages = call[Symbol.asyncIterator]() as AsyncIterator<SnapshotResponse>;
    const first = await messages.next();
    clearTimeout(timer);
    if (first.done) {
      throw new EtcdError('ETCD_SNAPSHOT_TRUNCATED', status.DATA_LOSS, `${endpoint}: the snapshot stream is empty`);
    }
    const sizeBytes = first.value.blob.length + first.value.remainingBytes + hashBytes;
    const [described] = head?.get(metadataKey) ?? [];
    const state = new SealedState(sizeBytes);
    async function* blobs(): AsyncGenerator<Uint8Array> {
      try {
        for (let message = first; !message.done; message = await messages.next()) yield message.value.blob;
      } catch (error) {
        throw isServiceError(error) ? toEtcdError(error, endpoint) : error;
      } finally {
        close();
      }
    }
    let isWhole = false;
    async function* chunks(): AsyncGenerator<Uint8Array> {
      yield* state.open(blobs());
      isWhole = true;
      yield state.seal;
    }
    return {
      endpoint,
      metadata: described === undefined ? undefined : (JSON.parse(described.toString()) as SnapshotMetadata),
      sizeBytes,
      chunks: chunks(),
      sha256() {
        if (!isWhole) throw new Error('the snapshot has not been read to its end');
        return state.sha256();
      },
      close,
    };
  } catch (error) {
    close();
    if (late && isServiceError(error)) error.code = status.DEADLINE_EXCEEDED;
    throw error;
  }
}
