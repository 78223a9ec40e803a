/**
 * The one back-off for what keeps failing: the next wait is as long as it has failed already, from seconds to a few
 * tries a day. Both ends of that time are recorded in objects, so that a new operator goes on where the last one was.
 */
import { isAhead } from '../schedule/index.ts';

const FIRST_MS = 15_000;
/** For tries that cost pods, and load on other people's servers. */
export const MAX_RETRY_MS = 6 * 3_600_000;
/** For tries that cost one request. A person who has just fixed the cause is waiting for the next one. */
export const MAX_REFUSED_MS = 600_000;

/** How long to wait after a try, if it had been failing for `failingMs` by then. */
export function retryDelay(failingMs: number, maxMs: number = MAX_RETRY_MS): number {
  return Math.min(maxMs, Math.max(FIRST_MS, failingMs));
}

/**
 * When a failed Job is created again. `since`: when it was first wanted. `readySince`: since when the store that it
 * needs is ready. If the store became ready after the last try, the next try is due at once. So it is if the last Job's
 * date is in the future, because a clock has been set back.
 */
export function nextTry(
  since: string,
  { metadata }: { readonly metadata: { readonly creationTimestamp: string } },
  readySince: string | undefined,
  now: Date,
): Date {
  const tried = Date.parse(metadata.creationTimestamp);
  if (isAhead(new Date(tried), now) && !isAhead(new Date(since), now)) return now;
  if (readySince !== undefined && Date.parse(readySince) > tried) return new Date(Date.parse(readySince));
  return new Date(tried + retryDelay(tried - Date.parse(since)));
}

/** As `requeueAfterMs`: the next step follows at once, in a reconcile of its own. */
export const REQUEUE_NOW = 1;
