import { afterEach, expect, jest, test } from '@jest/globals';
import { watchBulkTraffic } from '../../src/base/bulk-traffic.ts';

const MIB = 1 << 20;
afterEach(() => void jest.useRealTimers());

test.each([
  ['large messages give the heap 64 MiB of room until they end', 32, MIB, 100, [200, 0]],
  ['a tiny heap grows no more than V8 would allow', 4, MIB, 100, [300, 0]],
  ['a large heap is left to V8', 500, MIB, 100, [0, 0]],
  ['a few large messages change nothing', 32, MIB, 7, []],
  ['many short messages change nothing', 32, 8_192, 10_000, []],
])('%s', (_, heapMebibytes, bytes, messages, expected) => {
  jest.useFakeTimers();
  const percents: number[] = [];
  const count = watchBulkTraffic({ usedBytes: () => heapMebibytes * MIB, setGrowth: (one) => percents.push(one) });
  for (let burst = 0; burst < 2; burst++) {
    for (let n = 0; n < messages; n++) count(bytes);
    jest.advanceTimersByTime(4_000);
    expect(percents.splice(0)).toEqual(expected);
    expect(jest.getTimerCount()).toBe(0);
  }
});
