/**
 * Keeps large messages from causing one garbage collection after the other. They make few objects, so V8 plans for a
 * heap that hardly grows. But it counts their buffers as growth, and then walks all keys for every 8 MiB. So the heap
 * may grow more while they last. V8 still collects after 64 MiB of new buffers, which bounds the memory.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';

const LARGE_BYTES = 262_144;
/** This many bytes of large messages within a period are bulk traffic. */
const BULK_BYTES = 8 << 20;
const PERIOD_MS = 2_000;
const BULK_BUFFER_BYTES = 64 << 20;
/**
 * A large heap would get less room than V8 gives it under writes, so it is left alone. V8 itself never allows more than
 * the upper bound.
 */
const MIN_PERCENT = 50;
const MAX_PERCENT = 300;

export interface Heap {
  usedBytes(): number;
  /** 0: V8 decides. */
  setGrowth(percent: number): void;
}

/** Returns a function to call with the size of each message. */
export function watchBulkTraffic(heap: Heap): (bytes: number) => void {
  let counted = 0;
  let isBulk = false;
  let period: NodeJS.Timeout | undefined;
  const endPeriod = (): void => {
    if (counted < BULK_BYTES) {
      if (isBulk) heap.setGrowth(0);
      clearInterval(period);
      [period, isBulk] = [undefined, false];
    }
    counted = 0;
  };
  return (bytes) => {
    if (bytes < LARGE_BYTES || counted >= BULK_BYTES) return;
    period ??= setInterval(endPeriod, PERIOD_MS).unref();
    counted += bytes;
    if (counted < BULK_BYTES) return;
    isBulk = true;
    const percent = Math.round((100 * BULK_BUFFER_BYTES) / heap.usedBytes());
    heap.setGrowth(percent < MIN_PERCENT ? 0 : Math.min(percent, MAX_PERCENT));
  };
}

export const countMessage = watchBulkTraffic({
  usedBytes: () => getHeapStatistics().used_heap_size,
  setGrowth: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
});
