/**
 * Reads many short pieces of a file in one trip to another thread. Node's own threads take one read for each trip,
 * which costs ten times as much as a read from the page cache. The thread exists only while there is much work, and no
 * call waits for its start.
 */
import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import type { GatherTask } from './gather-thread.ts';

export interface FilePiece {
  readonly position: number;
  readonly length: number;
}

/** Gets the bytes of the piece with this index. They are valid only during the call. */
export type TakePiece = (bytes: Uint8Array, index: number) => void;

/** The event loop checks this much in about a millisecond. */
const TRIP_BYTES = 2 << 20;
const IDLE_MS = 10_000;
/**
 * A thread's start costs as much as some hundred pieces without it. An occasional list stays well below this many in
 * `IDLE_MS`.
 */
const WORTH_A_THREAD = 2_048;

/** The thread's file is beside this one, or beside the bundle that holds this one. */
const source = new URL(import.meta.url.endsWith('.ts') ? './gather-thread.ts' : './gather-thread.mjs', import.meta.url);

interface Thread {
  readonly worker: Worker;
  readonly memory: Uint8Array;
  isReady: boolean;
}

let thread: Thread | undefined;
let idle: NodeJS.Timeout | undefined;
let failedAt = Number.NEGATIVE_INFINITY;
/** Calls share the thread's memory, so each waits for the one before. */
let lastCall: Promise<unknown> = Promise.resolve();

/** The pieces that callers have read by themselves since a time. */
let missed = { since: Number.NEGATIVE_INFINITY, pieces: 0 };

function startThread(): void {
  const shared = new SharedArrayBuffer(TRIP_BYTES);
  const worker = new Worker(source, { workerData: shared, resourceLimits: { maxYoungGenerationSizeMb: 1 } });
  const started: Thread = { worker, memory: new Uint8Array(shared), isReady: false };
  thread = started;
  worker.on('error', () => thread === started && onFailure());
  worker.once('message', () => {
    started.isReady = true;
    idle = setTimeout(endThread, IDLE_MS).unref();
  });
  worker.unref();
}

/** Only the caller's own read distinguishes damage from a thread that could not run. */
function onFailure(): void {
  failedAt = performance.now();
  endThread();
}

function noteMissed(pieces: number): void {
  const now = performance.now();
  if (now > missed.since + IDLE_MS) missed = { since: now, pieces: 0 };
  missed.pieces += pieces;
  if (thread !== undefined || missed.pieces < WORTH_A_THREAD || now < failedAt + IDLE_MS) return;
  try {
    startThread();
  } catch {
    onFailure();
  }
}

function endThread(): void {
  clearTimeout(idle);
  void thread?.worker.terminate();
  thread = undefined;
}

/** Resolves to the number of pieces that were read. */
async function makeTrip({ worker }: Thread, task: GatherTask): Promise<number> {
  clearTimeout(idle);
  try {
    worker.ref();
    worker.postMessage(task);
    const [count] = await once(worker, 'message');
    worker.unref();
    idle = setTimeout(endThread, IDLE_MS).unref();
    return count;
  } catch {
    onFailure();
    return 0;
  }
}

/** The places of as many pieces as fit into one trip. */
function planTrip(pieces: readonly FilePiece[]): Float64Array {
  const places: number[] = [];
  let bytes = 0;
  for (const { position, length } of pieces) {
    bytes += length;
    if (bytes > TRIP_BYTES) break;
    places.push(position, length);
  }
  return new Float64Array(places);
}

/** See `OpenFile.gather`. */
export function gather(fd: number, pieces: readonly FilePiece[], take: TakePiece): Promise<number> {
  const call = lastCall.then(async () => {
    let done = 0;
    while (done < pieces.length) {
      const ready = thread?.isReady ? thread : undefined;
      if (ready === undefined) {
        noteMissed(pieces.length - done);
        break;
      }
      const places = planTrip(pieces.slice(done));
      const count = await makeTrip(ready, { fd, places });
      for (let n = 0, at = 0; n < count; n++) {
        const end = at + pieces[done]!.length;
        take(ready.memory.subarray(at, end), done++);
        at = end;
      }
      if (count === 0 || 2 * count < places.length) break;
    }
    return done;
  });
  lastCall = call.catch(() => {});
  return call;
}
