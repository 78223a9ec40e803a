/**
 * The operator's clock. Timers count only the time in which the machine runs, so schedules also need the wall clock.
 */
import { schedule } from 'node-cron';
import { type Clock, systemClock } from '../../base/clock.ts';
import { MINUTE_MS } from '../../base/time-units.ts';

export interface WallClock extends Clock {
  /** Calls `tick` each minute, until the returned function is called. A clock that is never set needs none. */
  everyMinute?(tick: () => void): () => void;
}

/** How long before each minute the clock is checked. */
const CHECK_AHEAD_MS = 100;
const MAX_DRIFT_MS = 1_000;

/**
 * A clock that was set gets a new task. node-cron would walk through each minute that it has missed, which blocks the
 * process after a jump of years. After a jump back, it would wait for the old time.
 */
function everyMinute(tick: () => void): () => void {
  const readOffset = () => systemClock.now() - systemClock.monotonic();
  const start = () => {
    const options = { timezone: 'UTC', unref: true, missedExecutionTolerance: MINUTE_MS, suppressMissedWarning: true };
    return { task: schedule('* * * * *', tick, options), offset: readOffset() };
  };
  const planCheck = () => systemClock.after(MINUTE_MS - ((systemClock.now() + CHECK_AHEAD_MS) % MINUTE_MS), check);
  function check(): void {
    cancelCheck = planCheck();
    if (Math.abs(readOffset() - running.offset) <= MAX_DRIFT_MS) return;
    running.task.destroy();
    running = start();
    tick();
  }
  let running = start();
  let cancelCheck = planCheck();
  return () => {
    cancelCheck();
    running.task.destroy();
  };
}

export const wallClock: WallClock = { ...systemClock, everyMinute };

/**
 * The same clock with the API server's time. Kubernetes, Jobs and the plugin use that too, so a time means the same to
 * all of them.
 */
export const withServerTime = (clock: WallClock, client: { readonly aheadMs: number }): WallClock => ({
  ...clock,
  now: () => clock.now() - client.aheadMs,
  monotonic: () => clock.monotonic(),
  after: (milliseconds, wake) => clock.after(milliseconds, wake),
});
