/** The conditions and events of a verification, while it runs and when it ends. */
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { Live } from '../../../kube/objects.ts';
import { PROVING } from '../../resources/dependencies.ts';
import { expiries } from '../../resources/jobs/job-state.ts';
import { storeFor } from '../../resources/stores/store-readiness.ts';
import { note, warning } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { missingKeys } from './verification-outcome.ts';
import { isBeingVerified, provenBad, provenGood, type Running, VERIFIED } from './verification-status.ts';
import type { VerificationAction, VerificationObserved, VerificationPlan } from './verification-types.ts';

/** Reasons of a verification that continues by itself. With any other, a user may have to do something. */
const goesOn = new Set([PROVING, 'Waiting']);

/** A waiting verification is woken when a slot is free (`Places`). It also looks by itself now and then. */
const TURN_MS = 60_000;

export function planCondition(
  { snapshot }: VerificationObserved,
  running: Running,
  reason: string,
  message: string,
  now: Date,
): VerificationAction[] {
  const status = isBeingVerified(snapshot, running, reason, message, now);
  const actions: VerificationAction[] = same(status, snapshot.status) ? [] : [{ kind: 'status', status }];
  const before = findCondition(snapshot.status?.conditions, VERIFIED);
  if (!goesOn.has(reason) && before?.reason !== reason)
    actions.push({ kind: 'event', event: warning(reason, 'Prove', message) });
  return actions;
}

export function isGood(
  { snapshot, jobs }: VerificationObserved,
  reason: string,
  message: string,
  now: Date,
): VerificationPlan {
  return {
    actions: [
      { kind: 'status', status: provenGood(snapshot, reason, message, now) },
      { kind: 'event', event: note('ArchiveProven', 'Prove', message) },
      ...expiries(jobs, now),
    ],
  };
}

/** The archive does not hold what it should. */
export function isBad(
  { snapshot, jobs }: VerificationObserved,
  reason: string,
  message: string,
  now: Date,
): VerificationPlan {
  return {
    actions: [
      { kind: 'status', status: provenBad(snapshot, reason, message, now) },
      { kind: 'event', event: warning('ProofFailed', 'Prove', message) },
      ...expiries(jobs, now),
    ],
  };
}

/** Undefined if the archive holds all that its policy expects. `where`: the archive, in words. */
export function lacksKeys(
  observed: VerificationObserved,
  where: string,
  counts: readonly number[],
  now: Date,
): VerificationPlan | undefined {
  const missing = missingKeys(observed.policy?.spec.verification?.expect ?? [], counts);
  if (missing.length === 0) return undefined;
  const message = `${where} is whole, but does not hold what spec.verification.expect asks for: ${missing.join('; ')}`;
  return isBad(observed, 'KeysMissing', message, now);
}

/** Why the verification cannot begin yet: its store is not ready, or too many other verifications are running. */
export function explainWait(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan | undefined {
  const found = storeFor('read', store, store.metadata);
  if (found.reason) {
    const message = `${found.message}. The archive is verified once it is`;
    return { actions: planCondition(observed, running, found.reason, message, now) };
  }
  if (!observed.full) return undefined;
  const message = 'other archives are being verified: this one follows after them';
  return { actions: planCondition(observed, running, 'Waiting', message, now), requeueAfterMs: TURN_MS };
}
