import pMap from 'p-map';

/**
 * Like `pMap`, which begins nothing new after a failure. But it rejects only when the calls under way have ended, so
 * that the caller may close what they use.
 */
export async function runSideBySide<T, R>(
  items: Iterable<T> | AsyncIterable<T>,
  work: (item: T) => Promise<R>,
  concurrency = 16,
): Promise<R[]> {
  const calls: Promise<R>[] = [];
  const begin = (item: T) => {
    const call = work(item);
    calls.push(call);
    return call;
  };
  return pMap(items, begin, { concurrency }).finally(() => Promise.allSettled(calls));
}
