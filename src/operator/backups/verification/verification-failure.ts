/**
 * Why a verification has had no result so far, and whether that needs a person. The record outlives each try, since the
 * condition `Verified` says `Proving` again during the next one.
 */
import { upTo } from '../../../api/conditions.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { MAX_CAUSE } from '../../../api/verification.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { planCondition } from './verification-conditions.ts';
import type { Running } from './verification-status.ts';
import type { VerificationObserved, VerificationPlan } from './verification-types.ts';

/** One accident, such as the drain of a node, can end several tries within this time. */
const ACCIDENT_MS = 10 * MINUTE_MS;
/** A cause that lasts is recorded again after this time, so that it counts against tests that have passed meanwhile. */
const RENEW_MS = 60 * MINUTE_MS;

interface FailedTry {
  readonly message: string;
  /** The same at every look at one try. */
  readonly time: string;
  /** The next try would end in the same way. */
  readonly isCertain: boolean;
}

export function withFailure(running: Running, { message, time, isCertain }: FailedTry): Running {
  const { since = time, needsYou: wasReported } = running.failure ?? {};
  const needsYou = wasReported || isCertain || Date.parse(time) - Date.parse(since) >= ACCIDENT_MS;
  return { ...running, failure: { message: upTo(MAX_CAUSE, message), since, time, ...(needsYou && { needsYou }) } };
}

/** Deleting a cluster and its disk may take long, and needs no person meanwhile. */
const patienceMs = { ProofRefused: ACCIDENT_MS, Waiting: 60 * MINUTE_MS } as const;

/** No try can begin, so none would ever fail. */
export function planBlocked(
  observed: VerificationObserved,
  running: Running,
  reason: keyof typeof patienceMs,
  message: string,
  now: Date,
): VerificationPlan {
  const { since, tried = since, next = tried, failure } = running;
  const leftMs = Date.parse(next) + patienceMs[reason] - now.getTime();
  if (leftMs > 0) return { actions: planCondition(observed, running, reason, message, now), requeueAfterMs: leftMs };
  const isRecent = failure?.needsYou && now.getTime() - Date.parse(failure.time) < RENEW_MS;
  const failed = withFailure(running, { message, time: isRecent ? failure.time : timestamp(now), isCertain: true });
  return { actions: planCondition(observed, failed, reason, message, now), requeueAfterMs: RENEW_MS };
}
