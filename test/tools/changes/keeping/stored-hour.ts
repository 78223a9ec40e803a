import { createLog } from '../../../../src/base/log.ts';
import { HOUR_MS, MINUTE_MS } from '../../../../src/base/time-units.ts';
import type { KeptStore } from '../../../../src/tools/changes/keeping/kept-store.ts';
import { StoreKeeper } from '../../../../src/tools/changes/keeping/store-keeper.ts';
import { prefix } from './names.ts';
import { TestClock, TestStore } from './stores.ts';

const { signal } = new AbortController();

/** A store with one hour of changes that is over. */
export async function storeHour(packing = {}) {
  const clock = new TestClock();
  const home = new TestStore(clock);
  home.packing = packing;
  const keys: string[] = [];
  for (const [first, last] of [
    [2, 1],
    [2, 4],
    [5, 6],
    [7, 6],
    [7, 9],
  ] as const) {
    clock.time += 10 * MINUTE_MS;
    keys.push((await home.write(first, last)).key);
  }
  clock.time += 20 * MINUTE_MS;
  const lines: string[] = [];
  const log = createLog({ write: (line) => lines.push(line) });
  /** Returns a round of a new pod. */
  const pod = (
    more: Partial<KeptStore> = {},
    { maxBytes, skewMs = 0 }: { maxBytes?: number; skewMs?: number } = {},
  ) => {
    const kept = { store: home.store, keepDays: 7, packing: async () => home.packing, ...more };
    const keeper = new StoreKeeper(kept, { prefix, log, maxBytes, now: () => clock.time + skewMs });
    return async () => keeper.tidy((await keeper.list(signal)).objects, await keeper.bases.list(signal), signal);
  };
  const twice = async (round: () => Promise<unknown>) => {
    await round();
    clock.time += HOUR_MS;
    await round();
  };
  return { clock, home, keys, lines, pod, twice };
}
