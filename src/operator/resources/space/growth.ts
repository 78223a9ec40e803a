/** Predicts when a cluster is full, from the sizes that its members report anyway. A new operator starts over. */
import { timestamp } from '../../../api/timestamp.ts';
import type { MemberSpace } from './space.ts';

/** kube-apiserver compacts this often. The peaks of such periods show the trend without that rise and fall. */
const PERIOD_MS = 300_000;
/** They span an hour. */
const MAX_PEAKS = 13;
/** Growth is steady if no third of the time has more than this many times the growth of another. */
const MAX_UNEVENNESS = 3;
/** An hour says little about later times. */
const MAX_AHEAD_MS = 7 * 86_400_000;
/** Once this share of the quota was freed, the earlier sizes no longer count. */
const MAX_FREED_SHARE = 0.1;

export interface Forecast {
  readonly fullTime: string;
  /** When to note the size again, in milliseconds since 1970. No answer changes once the growth has ended. */
  readonly endsAt: number;
}

export class Growth {
  /** The most bytes in use in each period. The last period has not ended. */
  #peaks: number[] = [];
  #period = 0;

  /** Counts the bytes in use, because etcd fills the free space in its file before the file grows. */
  note(space: MemberSpace | undefined, now: number): Forecast | undefined {
    if (space === undefined) return undefined;
    const { inUseBytes, quotaBytes } = space;
    const period = Math.floor(now / PERIOD_MS);
    const passed = period - this.#period;
    const peak = this.#peaks.at(-1) ?? 0;
    this.#period = period;
    if (passed < 0 || passed > 1 || peak - inUseBytes > quotaBytes * MAX_FREED_SHARE) this.#peaks = [inUseBytes];
    else if (passed === 1) this.#peaks = [...this.#peaks.slice(-MAX_PEAKS), inUseBytes];
    else this.#peaks.splice(-1, 1, Math.max(peak, inUseBytes));

    const ended = this.#peaks.slice(0, -1);
    const rate = findSteadyRate(ended);
    if (rate === undefined) return undefined;
    const fullAt = (period + (quotaBytes - ended.at(-1)!) / rate) * PERIOD_MS;
    if (fullAt <= now || fullAt - now > MAX_AHEAD_MS) return undefined;
    return { fullTime: timestamp(new Date(fullAt)), endsAt: (period + 1) * PERIOD_MS };
  }
}

/** In bytes a period. */
function findSteadyRate(peaks: readonly number[]): number | undefined {
  const third = Math.floor((peaks.length - 1) / 3);
  const before = (periods: number) => peaks.at(-1 - periods)!;
  if (third < 1 || before(0) <= before(1)) return undefined;
  const rises = [0, 1, 2].map((at) => before(at * third) - before((at + 1) * third));
  const least = Math.min(...rises);
  if (least <= 0 || Math.max(...rises) > least * MAX_UNEVENNESS) return undefined;
  return (before(0) - before(3 * third)) / (3 * third);
}
