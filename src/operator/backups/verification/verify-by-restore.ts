/**
 * Proves an archive by a restore: a RaftRestore starts a cluster of one member from it and compares the data. The
 * restore is then deleted, whatever its result, and the cluster with it.
 */
import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { Live } from '../../../kube/objects.ts';
import { findBlock } from '../../resources/conditions/progress-reasons.ts';
import { weighRun } from '../../resources/conditions/run-reasons.ts';
import { PROVING } from '../../resources/dependencies.ts';
import { VERIFIED_SNAPSHOT } from '../../resources/labels.ts';
import { readySince } from '../../resources/stores/store-readiness.ts';
import { counted } from '../../resources/words/units.ts';
import { MAX_RETRY_MS, retryDelay } from '../../runtime/retry.ts';
import { explainWait, isBad, isGood, lacksKeys, planCondition } from './verification-conditions.ts';
import { planBlocked, withFailure } from './verification-failure.ts';
import { buildTestRestore, notingJob, ownRestore, withoutJobs, withoutRestore } from './verification-jobs.ts';
import { listDifferences, verdictOf } from './verification-outcome.ts';
import type { Running } from './verification-status.ts';
import type { VerificationObserved, VerificationPlan } from './verification-types.ts';

const DEFAULT_MINUTES = 60;
/** No watch of this controller reports that leftovers are gone. */
const LEFTOVERS_RECHECK_MS = 5000;
/** An operator that runs notices a timeout within this time. */
const NOTICED_MS = 120_000;

export function planRestoreTest(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan {
  const restore = ownRestore(observed);
  if (!restore) return planStart(observed, store, running, now);
  if (restore.metadata.deletionTimestamp !== undefined) return { actions: [] };
  // This is the restore of an earlier try.
  if (running.tried === undefined || running.next !== undefined) return { actions: withoutRestore(observed) };
  const minutes = observed.policy?.spec.verification?.timeoutMinutes ?? DEFAULT_MINUTES;
  const leftMs = beganAt(restore, running.tried, now) + minutes * 60_000 - now.getTime();
  const complete = findCondition(restore.status?.conditions, 'Complete');
  const message = translateFieldPaths(observed, complete?.message ?? 'the restore begins');
  if (isTrue(restore.status?.conditions, 'Complete')) {
    const plan = judgeRestored(observed, store, restore, now);
    if (plan) return plan;
  } else if (restore.status?.completionTime !== undefined) return planFailure(observed, restore, running, message, now);
  if (leftMs <= 0) {
    const why = `it was not finished within ${counted(minutes, 'minute')}: ${observed.counts?.error ?? message}`;
    return triesAgain(observed, running, { why, isCertain: wouldTimeOutAgain(observed, -leftMs) }, now);
  }
  const text = `a cluster is being started from the archive: ${message}`;
  return { actions: planCondition(observed, running, PROVING, text, now), requeueAfterMs: leftMs };
}

/**
 * A test also runs out of time if its member was evicted, or if no operator ran. `lateMs`: how long ago its time ended.
 */
function wouldTimeOutAgain({ restore, target }: VerificationObserved, lateMs: number): boolean {
  const { members = [], conditions, quorumLoss } = target?.status ?? {};
  const complete = findCondition(restore?.status?.conditions, 'Complete');
  const isBlocked =
    members.some(({ obstacle }) => obstacle !== undefined) ||
    findBlock(conditions) !== undefined ||
    (complete !== undefined && weighRun(complete.reason).limit === 'none');
  return isBlocked || (quorumLoss === undefined && lateMs <= NOTICED_MS);
}

/**
 * When the restore began, by the operator's clock, which may differ from the API server's. The creation time counts if
 * it is later, since Kubernetes may have refused the restore for a while. It also counts if the operator's clock was
 * set back since.
 */
function beganAt({ metadata }: Live<RaftRestore>, tried: string, now: Date): number {
  const made = Date.parse(metadata.creationTimestamp);
  const wanted = Date.parse(tried);
  return wanted > now.getTime() ? made : Math.max(made, wanted);
}

/**
 * Messages of the restore name fields of its own spec. Here they name the fields of the policy and of the cluster
 * instead.
 */
function translateFieldPaths({ snapshot }: VerificationObserved, message: string): string {
  return message
    .replaceAll('spec.target.newCluster.spec.storage.', 'spec.verification.storage.')
    .replace(
      /\bspec\.target\.newCluster\.(?:spec\.)*(engine\.\w+)/g,
      `spec.$1 of RaftCluster "${snapshot.spec.clusterName}"`,
    );
}

function planStart(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  running: Running,
  now: Date,
): VerificationPlan {
  const { target, refused, leftovers = [] } = observed;
  const { next, ...order } = running;
  if (next !== undefined && (readySince(store) ?? '') <= (running.tried ?? '')) {
    const waitMs = Date.parse(next) - now.getTime();
    // No wait is longer than this, unless the clock was set back.
    if (waitMs > 0 && waitMs <= MAX_RETRY_MS) return { actions: [], requeueAfterMs: waitMs };
  }
  const wait = explainWait(observed, store, running, now);
  if (wait) return wait;
  const earlier = withoutJobs(observed);
  if (earlier.length > 0) return { actions: earlier };
  // The cluster of an earlier try is still being deleted.
  if (target?.metadata.labels?.[VERIFIED_SNAPSHOT] !== undefined) {
    const { name, namespace, ownerReferences, deletionTimestamp } = target.metadata;
    // One that has come back from a backup has no owner, and the operator has no right to delete RaftClusters.
    const cure =
      ownerReferences?.length || deletionTimestamp ? '' : `. Run: kubectl delete raftcluster ${name} -n ${namespace}`;
    const text = `waiting until RaftCluster "${name}" of an earlier try is deleted${cure}`;
    return planBlocked(observed, running, 'Waiting', text, now);
  }
  if (!target && leftovers.length > 0) {
    const command = `kubectl delete -n ${observed.snapshot.metadata.namespace} ${leftovers.join(' ')}`;
    const text = `waiting until objects with the name of the test's cluster are deleted. If they stay, and none of your clusters needs them, run: ${command}`;
    return { ...planBlocked(observed, running, 'Waiting', text, now), requeueAfterMs: LEFTOVERS_RECHECK_MS };
  }
  const begun = { ...order, tried: refused === undefined ? timestamp(now) : (running.tried ?? timestamp(now)) };
  const refusal = `the RaftRestore for it cannot be created, and the operator tries again: ${refused}`;
  const reporting =
    refused === undefined
      ? planCondition(observed, begun, PROVING, 'a cluster is being started from the archive', now)
      : planBlocked(observed, begun, 'ProofRefused', refusal, now).actions;
  return { actions: [...reporting, { kind: 'createRestore', restore: buildTestRestore(observed) }] };
}

/** The data are restored and compared. Undefined while the expected keys are being counted. */
function judgeRestored(
  observed: VerificationObserved,
  store: Live<RaftSnapshotStore>,
  { status }: Live<RaftRestore>,
  now: Date,
): VerificationPlan | undefined {
  const { snapshot, policy, counts } = observed;
  const where = `archive "${snapshot.status?.key}" in RaftSnapshotStore "${snapshot.spec.storeName}"`;
  const different = listDifferences(snapshot.status ?? {}, status?.archive ?? {});
  if (different.length > 0) {
    const message = `${where} is not the one that was written: ${different.join('; ')}`;
    return addCleanup(observed, isBad(observed, 'ArchiveChanged', message, now));
  }
  const expected = policy?.spec.verification?.expect ?? [];
  if (expected.length > 0 && counts?.value === undefined) return undefined;
  const lacking = lacksKeys(observed, where, counts?.value ?? [], now);
  if (lacking) return addCleanup(observed, lacking);
  const { revision = 0, keys = 0, hash = '' } = status?.archive ?? {};
  const message = `a cluster was started from ${where}, and held its ${counted(keys, 'key')} of revision ${revision}, hash ${hash}`;
  const good = isGood(observed, 'Restored', message, now);
  const noting = { kind: 'createJob', job: notingJob(observed, store, timestamp(now)) } as const;
  // The Job comes first, since it would not be created after the verdict is written. But if Kubernetes refuses the Job,
  // the verdict does not wait for it.
  const actions = observed.refused === undefined ? [noting, ...good.actions] : [...good.actions, noting];
  return addCleanup(observed, { ...good, actions });
}

function planFailure(
  observed: VerificationObserved,
  { status }: Live<RaftRestore>,
  running: Running,
  message: string,
  now: Date,
): VerificationPlan {
  const code = status?.failureCode ?? '';
  const verdict = code === 'DATA_DIFFER' ? 'DataDiffer' : verdictOf(code);
  const isCertain = findCondition(status?.conditions, 'Complete')?.reason === 'Rejected';
  return verdict
    ? addCleanup(observed, isBad(observed, verdict, `the archive cannot be restored: ${message}`, now))
    : triesAgain(observed, running, { why: message, isCertain }, now);
}

/** The failure says nothing about the archive. The cluster is deleted until the next try. */
function triesAgain(
  observed: VerificationObserved,
  running: Running,
  { why, isCertain }: { readonly why: string; readonly isCertain: boolean },
  now: Date,
): VerificationPlan {
  const waitMs = retryDelay(now.getTime() - Date.parse(running.since));
  const next = timestamp(new Date(now.getTime() + waitMs));
  const message = `no cluster could be started from the archive. This does not mean that the archive is bad: the operator tries again at ${next}. Cause: ${why}`;
  // The operator creates the next RaftRestore itself.
  const cause = why.replace(/[.;:] (to try again, )?create another RaftRestore$/, '');
  const failed = withFailure(running, { message: cause, time: timestamp(now), isCertain });
  const actions = planCondition(observed, { ...failed, next }, 'NotRestored', message, now);
  return addCleanup(observed, { actions, requeueAfterMs: waitMs });
}

function addCleanup(observed: VerificationObserved, plan: VerificationPlan): VerificationPlan {
  return { ...plan, actions: [...plan.actions, ...withoutRestore(observed)] };
}
