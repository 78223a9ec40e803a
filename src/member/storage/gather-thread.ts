/** Reads many short pieces of a file for one message. `gather.ts` starts it. */
import { readSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';

/** The answer is the number of pieces that are in the shared memory now, one after the other. */
export interface GatherTask {
  readonly fd: number;
  /** The position and the length of each piece. */
  readonly places: Float64Array;
}

/** A read from the page cache takes microseconds. */
const SLOW_READ_MS = 0.1;
/** A few slow ones among `count` reads only mean that another thread had the processor. */
const needsDisk = (slowReads: number, count: number): boolean => slowReads > 3 + count / 16;

const memory = new Uint8Array(workerData as SharedArrayBuffer);

/** Ends early if the disk is needed, which works faster on several reads at once. */
function readPieces({ fd, places }: GatherTask): number {
  let count = 0;
  let at = 0;
  let slowReads = 0;
  let before = performance.now();
  for (; 2 * count < places.length && !needsDisk(slowReads, count); count++) {
    const length = places[2 * count + 1]!;
    if (readSync(fd, memory, at, length, places[2 * count]!) < length) break;
    at += length;
    const now = performance.now();
    if (now - before > SLOW_READ_MS) slowReads++;
    before = now;
  }
  return count;
}

parentPort!.on('message', (task: GatherTask) => parentPort!.postMessage(readPieces(task)));
// Says that it is ready.
parentPort!.postMessage(0);
