/** What the condition ChangesArchived says of a cluster whose changes are to be archived. */
import { CHANGES_ARCHIVED } from '../../api/changes.ts';
import { findCondition } from '../../api/conditions.ts';
import type { ClusterReport } from '../../archives/contract/follow-report.ts';
import { describeLead } from '../../base/clock-difference.ts';
import { progressPort } from '../../engines/member-containers.ts';
import type { Manifest } from '../../kube/objects.ts';
import { withCure } from '../resources/jobs/job-state.ts';
import { isOverQuota } from '../resources/scheduling/next-try.ts';
import { storeFor } from '../resources/stores/store-readiness.ts';
import { inShort } from '../runtime/event-words.ts';
import type { ChangesObserved } from './changes-types.ts';
import { readClusterNames, readCopyStoreNames } from './follow-job.ts';
import type { Follower } from './followers.ts';
import { type ChangesVerdict, explainOnePod, type WantedArchiving } from './wanted-changes.ts';

/** An election, a new pod or a store's hiccup takes less. It is added to the promise of twice `everySeconds`. */
const PATIENCE_SECONDS = 30;

export interface Situation {
  readonly observed: ChangesObserved;
  readonly wanted: WantedArchiving;
  /** The Job that there should be. */
  readonly job: Manifest | undefined;
  /** All Jobs. The one that there should be comes first. */
  readonly followers: readonly Follower[];
  /** The Job whose report on the cluster counts. */
  readonly follower: Follower | undefined;
  readonly atRiskSeconds: number;
}

const no = (reason: string, message: string): ChangesVerdict => ({ status: 'False', reason, message });

export function judgeCluster(situation: Situation): ChangesVerdict {
  const { wanted, follower, atRiskSeconds } = situation;
  if (wanted.obstacle) return wanted.obstacle;
  const report = follower?.reports.get(wanted.name);
  const isLate = atRiskSeconds > 2 * wanted.everySeconds + PATIENCE_SECONDS;
  if (report?.state === 'NeedsSnapshot') return no('NeedsSnapshot', describeNeed(report));
  // A new pod stores changes before it knows whether they have a snapshot to build on.
  const isRestorable = report?.safeUntil !== undefined && report.anyMomentSince !== undefined;
  if (follower && report?.state === 'Following' && isRestorable && !isLate)
    return judgeArchiving(situation, follower, report);
  const obstacle = report === undefined ? findJobObstacle(situation) : undefined;
  const { metadata, status } = wanted.policies[0]!;
  const before = findCondition(status?.conditions, CHANGES_ARCHIVED);
  // A short trouble changes nothing. An earlier spec may have named another store or cluster.
  if (!isLate && before?.status === 'True' && before.observedGeneration === metadata.generation)
    return { status: 'True', reason: before.reason, message: before.message };
  if (obstacle) return obstacle;
  if (isLate) return report ? describeDelay(situation, report) : describeSilence(situation);
  return { status: 'Unknown', reason: 'Starting', message: 'the Job that archives changes is starting' };
}

function describeNeed({ anyMomentSince }: ClusterReport): string {
  const what =
    anyMomentSince === undefined ? 'the changes have no snapshot to build on yet' : 'some changes are missing';
  return `${what}. The policy takes a snapshot: all later moments can be restored once it is complete`;
}

function judgeArchiving(
  situation: Situation,
  { job }: Follower,
  { copies = [], clockAheadSeconds, datesAheadSeconds, undated, wantsSnapshotFor, foreignFolder }: ClusterReport,
): ChangesVerdict {
  const { observed, wanted } = situation;
  const names = wanted.policies.map(({ metadata }) => metadata.name);
  const shared =
    names.length > 1
      ? `. The policies ${names.join(', ')} share them: the shortest everySeconds and the longest keepDays count`
      : '';
  const clock =
    clockAheadSeconds === undefined
      ? ''
      : ". The clock of the pod's node differs from the store's by 30 s or more, so moments by time may be wrong: set that clock";
  const users =
    wantsSnapshotFor === 'Users' ? '. Users or roles have changed: a restore has them after the next snapshot' : '';
  const times = undated ? '. Moments in status.changes.undated can be restored only by revision' : '';
  const usual = `changes are archived in RaftSnapshotStore "${observed.storeName}" every ${wanted.everySeconds} s${shared}${clock}${users}${times}`;
  const outdated = situation.job?.metadata.name === job.metadata.name ? undefined : findJobObstacle(situation);
  if (outdated?.reason === 'JobNotStarting') {
    // After any other refusal, no Job would take its place.
    const room = isOverQuota(outdated.message)
      ? `. If there is room for only one pod, delete Job "${job.metadata.name}"`
      : '';
    const message = `Job "${job.metadata.name}" archives changes with earlier settings, because ${outdated.message}${room}`;
    return { status: 'True', reason: 'JobOutdated', message };
  }
  if (datesAheadSeconds !== undefined) {
    const message = `changes are archived with times that are ${describeLead(datesAheadSeconds)} the API server's, so restore them by revision. Set the clock of the node of Job "${job.metadata.name}", or let its pod reach the API server`;
    return { status: 'True', reason: 'ClockDiffers', message };
  }
  if (foreignFolder !== undefined) {
    const message = `${usual}. Another cluster of the same name writes to ${inShort(foreignFolder)}, so restores may take its data, and earlier histories do not expire: give the store of each Kubernetes cluster its own prefix`;
    return { status: 'True', reason: 'PrefixShared', message };
  }
  const stores = readCopyStoreNames(job);
  const [trouble] = wanted.copies.flatMap(({ storeName }) => {
    const code = copies.find(({ store }) => stores[store - 1] === storeName)?.code;
    if (code !== undefined) return [`RaftSnapshotStore "${storeName}" fails with ${inShort(code)}`];
    const onePod = explainOnePod(observed.stores.get(storeName));
    if (onePod) return [`${onePod}. Name a store with another claim`];
    const found = storeFor('write', observed.stores.get(storeName), { namespace: observed.namespace, name: storeName });
    return found.reason && !stores.includes(storeName) ? [found.message] : [];
  });
  if (trouble)
    return { status: 'True', reason: 'NotCopied', message: `${usual}. They are not copied: spec.copies: ${trouble}` };
  return { status: 'True', reason: 'Archiving', message: usual };
}

/** Why the Job that there should be does not run for this cluster, if the operator knows. */
function findJobObstacle({ observed, wanted, job, followers }: Situation): ChangesVerdict | undefined {
  const { namespace, storeName, stores, refused } = observed;
  if (job === undefined) {
    if (
      followers.some(
        ({ job: followed, stage }) => stage === 'silent' && readClusterNames(followed).includes(wanted.name),
      )
    )
      return undefined;
    const found = storeFor('write', stores.get(storeName), { namespace, name: storeName });
    return found.reason && no(found.reason, `spec.storeName: ${found.message}`);
  }
  const clusters = readClusterNames(job);
  if (!clusters.includes(wanted.name)) {
    const message = `RaftSnapshotStore "${storeName}" takes the changes of ${clusters.length} older clusters, and its Job has no room for more: use another store in spec.storeName`;
    return no('TooManyClusters', message);
  }
  const { name } = job.metadata;
  const current = followers.find((follower) => follower.job.metadata.name === name);
  const why = current ? current.obstacle : refused;
  return why === undefined
    ? undefined
    : no('JobNotStarting', `Job "${name}" does not start: ${withCure(why, storeName)}`);
}

function describeSilence({ observed, followers, job }: Situation): ChangesVerdict {
  const silent = followers.find(({ stage }) => stage === 'silent');
  if (silent === undefined) {
    const name = job?.metadata.name;
    return no(
      'JobNotStarting',
      `Job "${name}" has no running pod. See why: kubectl -n ${observed.namespace} describe job ${name}`,
    );
  }
  if (silent.deadNode)
    return no('PodNotAnswering', `Job "${silent.job.metadata.name}" archives nothing: ${silent.deadNode}`);
  const message = `the pod of Job "${silent.job.metadata.name}" does not answer, so the operator cannot tell what is archived: ${silent.silence}. Kubernetes restarts a frozen pod within three minutes. If this lasts, check that no NetworkPolicy keeps the operator from its port ${progressPort}`;
  return no('PodNotAnswering', message);
}

function describeDelay(
  { observed, wanted, follower }: Situation,
  { state, code, message }: ClusterReport,
): ChangesVerdict {
  const why = inShort(message ?? code ?? 'it gives no reason');
  if (state === 'StoreAway')
    return no(
      state,
      `changes wait in the pod, because RaftSnapshotStore "${observed.storeName}" does not take them: ${why}`,
    );
  if (state === 'ClusterAway')
    return no(state, `the pod cannot read the changes of RaftCluster "${wanted.name}": ${why}`);
  const log = `kubectl -n ${observed.namespace} logs job/${follower?.job.metadata.name}`;
  return no(
    'Behind',
    `changes reach the store later than spec.changes.everySeconds asks for. Read the log of the pod: ${log}`,
  );
}
