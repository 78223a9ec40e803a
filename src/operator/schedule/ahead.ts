/** Clocks of two machines differ. By more than this, one of them was wrong. */
const AHEAD_MS = 3_600_000;

/** Whether this time was written by a clock that was ahead, and was set back since. */
export function isAhead(time: Date, now: Date): boolean {
  return time.getTime() - now.getTime() > AHEAD_MS;
}
