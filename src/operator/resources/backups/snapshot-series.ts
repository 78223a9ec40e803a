/** The pauses between extra snapshots with one cause. They double while the cause keeps coming back. */
import { timestamp } from '../../../api/timestamp.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';

const MIN_PAUSE_MS = MINUTE_MS;
export const MAX_PAUSE_MS = 60 * MINUTE_MS;
/** A series has ended if no snapshot was needed for this long after its pause. */
const CALM_MS = 30 * MINUTE_MS;

interface Series {
  readonly firstTime: string;
  readonly lastTime: string;
}

export const msSince = (time: string | undefined, now: Date): number =>
  time ? Math.abs(now.getTime() - Date.parse(time)) : Number.POSITIVE_INFINITY;

export function continueSeries(series: Series | undefined, waitsMs: readonly number[], now: Date) {
  // As long as the series has lasted, so that the pauses double.
  const lastedMs = series ? Date.parse(series.lastTime) - Date.parse(series.firstTime) : 0;
  const pauseMs = Math.min(MAX_PAUSE_MS, Math.max(MIN_PAUSE_MS, lastedMs));
  const sinceMs = msSince(series?.lastTime, now);
  const continues = series !== undefined && sinceMs < pauseMs + CALM_MS;
  return {
    notBefore: new Date(now.getTime() + Math.max(0, pauseMs - sinceMs, ...waitsMs)),
    next: { firstTime: continues ? series.firstTime : timestamp(now), lastTime: timestamp(now) },
  };
}
