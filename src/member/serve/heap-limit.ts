/** How much of V8's heap the state may take. Small values fill the heap long before they fill the quota. */
import { totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';

const MIB = 2 ** 20;
/** V8's limit includes its space for young objects, which grows with the machine's memory up to this size. */
const MAX_YOUNG_BYTES = 96 * MIB;
const YOUNG_SHARE_OF_MEMORY = 3 / 64;
/** For the code, the calls and the newest entries of the log. */
const RESERVE_BYTES = 32 * MIB;
/** A member holds its state twice while a snapshot replaces it, and V8 needs some room to collect garbage. */
const STATE_SHARE = 0.45;
/** A member must be able to take some writes, however small its heap is. */
const MIN_BYTES = 4 * MIB;

/** `memoryBytes`: the memory of the container, or of the machine. */
export function limitStateHeap(heapLimitBytes: number, memoryBytes: number): number {
  const youngBytes = Math.min(MAX_YOUNG_BYTES, memoryBytes * YOUNG_SHARE_OF_MEMORY);
  return Math.max(MIN_BYTES, Math.floor((heapLimitBytes - youngBytes - RESERVE_BYTES) * STATE_SHARE));
}

export const limitOwnStateHeap = (): number =>
  limitStateHeap(getHeapStatistics().heap_size_limit, Math.min(totalmem(), process.constrainedMemory() || totalmem()));
