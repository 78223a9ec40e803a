/**
 * The first step of a verification, if the policy archives changes: a Job builds the snapshot's state from the snapshot
 * before it and the changes. The result is a condition of its own, since the snapshot is as good as before. The
 * verification of the archive follows whatever the result.
 */
import { fillChangesDefaults } from '../../../api/changes.ts';
import { findCondition, type Observation, setCondition } from '../../../api/conditions.ts';
import { isProduct } from '../../../api/external.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { CHANGES_VERIFIED } from '../../../api/verification.ts';
import { isArchiveResult } from '../../../archives/contract/job-outcome.ts';
import type { Rebuilt } from '../../../archives/contract/job-result.ts';
import type { Live } from '../../../kube/objects.ts';
import { PROVING } from '../../resources/dependencies.ts';
import { currentJob, remedy } from '../../resources/jobs/job-state.ts';
import { verificationName } from '../../resources/names.ts';
import { counted } from '../../resources/words/units.ts';
import { warning } from '../../runtime/event-words.ts';
import { explainWait, planCondition } from './verification-conditions.ts';
import { planBlocked } from './verification-failure.ts';
import { ownRestore, rebuildingJob } from './verification-jobs.ts';
import { isBeingVerified, type Running } from './verification-status.ts';
import type { VerificationAction, VerificationObserved, VerificationPlan } from './verification-types.ts';
import { VERIFICATION_RECHECK_MS } from './verify-by-reading.ts';

type Finding = Pick<Observation, 'status' | 'reason' | 'message'>;

const COMPARING = 'the archived changes that lead to this snapshot are being verified';

/** Undefined if this step is done, or not needed. */
export function planChangesVerification(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan | undefined {
  const { snapshot, policy } = observed;
  const hasBegunWithout = running.changes === undefined && (running.tried !== undefined || ownRestore(observed));
  if (running.changes === 'Done' || hasBegunWithout || isProduct(snapshot.status?.engine)) return undefined;
  if (policy?.spec.changes === undefined && running.changes === undefined) return undefined;
  const [job, state] = currentJob(observed, [verificationName(snapshot.metadata.name)], now);
  if (!job || !state) return planStart(observed, store, running, now);
  const { name, uid, deletionTimestamp } = job.metadata;
  const again = { actions: [{ kind: 'deleteJob', name, uid }] } as const;
  if (deletionTimestamp !== undefined) return { actions: [] };
  // This is the Job of an earlier verification.
  if (running.changes === undefined) return again;
  switch (state.kind) {
    case 'starting':
      return {
        actions: [
          ...planCondition(observed, running, PROVING, state.obstacle ?? COMPARING, now),
          ...remedy(job, state, rebuildingJob(observed, store)),
        ],
      };
    case 'running':
      return { actions: planCondition(observed, running, PROVING, COMPARING, now) };
    case 'ending':
      return { actions: [], requeueAfterMs: VERIFICATION_RECHECK_MS };
    case 'lost':
      return again;
    case 'succeeded': {
      const rebuilt = isArchiveResult(state.result) ? state.result.rebuilt : undefined;
      const finding = rebuilt ? judge(rebuilt) : keepAlarm(observed, 'the Job gave no result');
      return planEnd(observed, running, finding, now);
    }
    case 'failed':
      return planEnd(observed, running, keepAlarm(observed, `${state.message} (${state.code})`), now);
  }
}

function planStart(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan {
  const { snapshot, policy, refused } = observed;
  // The snapshot's last changes reach the store within this time.
  const delayMs = 2000 * fillChangesDefaults(policy?.spec.changes ?? {}).everySeconds;
  const waitMs = Date.parse(snapshot.status?.completionTime ?? '') + delayMs - now.getTime();
  if (waitMs > 0 && waitMs <= delayMs) {
    const text = 'waiting until the changes up to this snapshot are archived';
    return { actions: planCondition(observed, running, 'Waiting', text, now), requeueAfterMs: waitMs };
  }
  const wait = explainWait(observed, store, running, now);
  if (wait) return wait;
  const begun: Running = { ...running, changes: 'Running' };
  const refusal = `the Job that verifies changes cannot be created, and the operator tries again: ${refused}`;
  const reporting =
    refused === undefined
      ? planCondition(observed, begun, PROVING, COMPARING, now)
      : planBlocked(observed, begun, 'ProofRefused', refusal, now).actions;
  return { actions: [...reporting, { kind: 'createJob', job: rebuildingJob(observed, store) }] };
}

/** The verification of the archive takes this step's Job for that of an earlier verification, and deletes it. */
function planEnd({ snapshot }: VerificationObserved, running: Running, finding: Finding, now: Date): VerificationPlan {
  const next = isBeingVerified(snapshot, { ...running, changes: 'Done' }, PROVING, 'the archive is verified next', now);
  const observation = { ...finding, type: CHANGES_VERIFIED, observedGeneration: snapshot.metadata.generation };
  const conditions = [...setCondition(next.conditions, observation, now)];
  const actions: VerificationAction[] = [{ kind: 'status', status: { ...next, conditions } }];
  if (finding.status === 'False')
    actions.push({ kind: 'event', event: warning(finding.reason, 'Prove', finding.message) });
  return { actions };
}

function judge({ verdict, base, count = 0, detail }: Rebuilt): Finding {
  const built = `archive "${base}" with the changes after it`;
  const advice = 'Do not restore moments between the two snapshots';
  switch (verdict) {
    case 'Equal':
      return {
        status: 'True',
        reason: 'ChangesEqual',
        message: `archive "${base}" and ${counted(count, 'archived change')} give this snapshot's revision, keys and hash`,
      };
    case 'Different':
      return {
        status: 'False',
        reason: 'ChangesDiffer',
        message: `${built} does not give the data of this snapshot: ${detail}. ${advice}`,
      };
    case 'Damaged':
      return { status: 'False', reason: 'ChangesDamaged', message: `${built} cannot be restored: ${detail}` };
    case 'Missing':
      return {
        status: 'Unknown',
        reason: 'ChangesMissing',
        message: `${built} does not reach this snapshot: ${detail}`,
      };
    case 'NoBase':
      return notCompared('the archived changes do not reach back to an earlier snapshot of the same history');
    case 'NoChanges':
      return notCompared("the store has no changes of this snapshot's cluster");
  }
}

const notCompared = (message: string): Finding => ({ status: 'Unknown', reason: 'ChangesNotCompared', message });

/** A Job that fails says nothing about the changes, so an earlier bad result stays. */
function keepAlarm({ snapshot }: VerificationObserved, why: string): Finding {
  const earlier = findCondition(snapshot.status?.conditions, CHANGES_VERIFIED);
  if (earlier?.status !== 'False') return notCompared(`the changes could not be verified: ${why}`);
  return { status: 'False', reason: earlier.reason, message: earlier.message };
}
