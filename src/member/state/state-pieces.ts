/**
 * Reads a state in pieces, with their checksums. A large one is read and summed up in a thread of its own, so that two
 * processors share the work: the member's own thread makes the keys.
 */
import { on } from 'node:events';
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { setFlagsFromString } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { piecesOf as piecesOfFile, readBytes } from '../../archives/format/file.ts';
import { readArchive } from '../../archives/format/verify.ts';
import { crc32c } from '../../base/crc/crc32c.ts';
import { Crc64 } from '../../base/crc/crc64.ts';
import { hashBytes, SealedState } from '../../etcd/maintenance-stream.ts';
import type { Piece } from '../mvcc/restore.ts';
import type { UncheckedSnapshot } from '../storage/storage-types.ts';

/** Valid until the next one is asked for. New memory for each would cost more than its checksums. */
export interface StatePiece extends Piece {
  readonly crc64: bigint;
}

/** A file that holds a state of `size` bytes. */
export interface StateSource {
  readonly path: string;
  readonly size: number;
  /** The first two are verified while they are read: an archive, and a stream as a member sends it. */
  readonly form: 'archive' | 'stream' | 'snapshot';
  /** An archive's SHA-256 was checked before, and is not computed again. */
  readonly isVerified?: boolean | undefined;
}

/**
 * From this size on, a thread is worth the tenths of a second that it takes to start while other members start as well.
 * A snapshot is only summed up, and the others are unpacked, too.
 */
const worthThread = { snapshot: 128 * 1024 * 1024, stream: 32 * 1024 * 1024, archive: 32 * 1024 * 1024 } as const;

/** The thread's file is beside this one, or beside the bundle that holds this one. */
const thread = new URL(import.meta.url.endsWith('.ts') ? './state-thread.ts' : './state-thread.mjs', import.meta.url);

/** Throws at the end if the archive is not valid. */
export const piecesOf = (source: StateSource): AsyncGenerator<StatePiece> =>
  source.size < worthThread[source.form] ? piecesHere(source) : piecesFromThread(source);

/** Throws at the end, as `read` does, unless the snapshot is whole. */
export async function* piecesOfStored({ path, meta, expect }: UncheckedSnapshot): AsyncGenerator<StatePiece> {
  const crc = new Crc64();
  let size = 0;
  for await (const piece of piecesOf({ path, size: meta.size, form: 'snapshot' })) {
    crc.append(piece.crc64, piece.bytes.length);
    size += piece.bytes.length;
    yield piece;
  }
  expect(size, crc.digest());
}

export function piecesHere({ path, size, form, isVerified }: StateSource): AsyncGenerator<StatePiece> {
  if (form === 'snapshot') return inPieces(readPlainFile(path));
  const bytes = createReadStream(path, { highWaterMark: readBytes });
  if (form === 'archive' && isVerified)
    return inPieces(firstBytes(readArchive(bytes, { digest: false, checksum: false }), size - hashBytes));
  const sealed = new SealedState(size);
  if (form === 'stream') return inPieces(sealed.open(bytes));
  return inPieces(sealed.open(readArchive(bytes, { stateHash: () => sealed.sha256(), checksum: false })));
}

export async function* piecesFromThread(source: StateSource): AsyncGenerator<StatePiece> {
  const worker = new Worker(thread, { workerData: source });
  let hasBegun = false;
  countMemoryApart(false);
  try {
    const messages = on(worker, 'message', { close: ['exit'] }) as AsyncIterable<[StatePiece | undefined]>;
    for await (const [piece] of messages) {
      if (piece === undefined) return;
      hasBegun = true;
      yield piece;
      const memory = piece.bytes.buffer as ArrayBuffer;
      worker.postMessage(memory, [memory]);
    }
    throw new Error(`the thread that read ${source.path} has ended`);
  } catch (error) {
    if (hasBegun) throw error;
  } finally {
    countMemoryApart(true);
    await worker.terminate();
  }
  // If no thread can be started, the state is read here. Otherwise it would pass for damaged.
  yield* piecesHere(source);
}

/**
 * Whether V8 counts memory outside its heap separately. The pieces are there. If it does, it walks its heap for every
 * few dozen megabytes of them.
 */
function countMemoryApart(isApart: boolean): void {
  setFlagsFromString(`--${isApart ? 'no-' : ''}external-memory-accounted-in-global-limit`);
}

async function* inPieces(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<StatePiece> {
  for await (const chunk of chunks) {
    // Not a Buffer, whose `slice` makes no copy.
    const bytes = new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
    yield { bytes, crc32c: crc32c(0, bytes), crc64: new Crc64().update(bytes).sum };
  }
}

/** Reads the other bytes too, since an archive's last checks come at its end. */
async function* firstBytes(chunks: AsyncIterable<Uint8Array>, count: number): AsyncGenerator<Uint8Array> {
  let left = count;
  for await (const chunk of chunks) {
    if (left > 0) yield chunk.subarray(0, left);
    left -= chunk.length;
  }
}

async function* readPlainFile(path: string): AsyncGenerator<Uint8Array> {
  await using file = await open(path);
  yield* piecesOfFile(file);
}
