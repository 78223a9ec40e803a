/** Plans the Jobs that archive changes into one store, and the status of the policies that ask for them. */
import { findCondition } from '../../api/conditions.ts';
import { type Key, keyOf, type Manifest } from '../../kube/objects.ts';
import { limitMoments } from '../resources/backups/restorable.ts';
import { measureRisk, type Recorded } from '../resources/stores/archived-changes.ts';
import { isFull, storeFor, whyUnprotected } from '../resources/stores/store-readiness.ts';
import { chooseFollower, pickFigures, readOwnStatus, recordCluster } from './archived-figures.ts';
import { planRemoval, planStatus } from './changes-status.ts';
import type { ChangesAction, ChangesObserved, ChangesPlan } from './changes-types.ts';
import { judgeCluster } from './changes-verdict.ts';
import { makeFollowJob, makeNetworkPolicy, readClusterNames, readCopyStoreNames } from './follow-job.ts';
import { type Follower, listFollowers, planJobs } from './followers.ts';
import { planRenewal } from './renew-job.ts';
import { findReasonToRest, listWanted, type WantedArchiving } from './wanted-changes.ts';

/** No watch reports that a pod is still silent, or that a Job is old enough to be created again. */
const LOOK_AGAIN_MS = 5_000;
/** Answers wake the controller too, unless they stay the same. */
const LOOK_AGAIN_WITH_ANSWERS_MS = 30_000;

export function planChanges(observed: ChangesObserved, now: Date): ChangesPlan {
  const { namespace, storeName, stores } = observed;
  const wanted = listWanted(observed);
  const found = storeFor('write', stores.get(storeName), { namespace, name: storeName });
  const possible = found.reason === 'StoreNotFound' ? [] : wanted.filter(({ obstacle }) => obstacle === undefined);
  const all = listFollowers(observed, now);
  // Only a Job with a lower `keepDays` can make room in a full store.
  const isOnlyFull = 'store' in found && isFull(found.store) && whyUnprotected(found.store) === undefined;
  const job =
    'store' in found && (found.reason === undefined || isOnlyFull) && possible.length > 0
      ? makeFollowJob(observed, found.store, possible, planRenewal(observed, all, now))
      : undefined;
  const isWanted = (follower: Follower) => Number(follower.job.metadata.name === job?.metadata.name);
  const followers = all.toSorted((a, b) => isWanted(b) - isWanted(a));
  const clusters = wanted.map((archiving) => ({
    key: keyOf(archiving.cluster),
    ...planCluster(observed, archiving, job, followers, now),
  }));
  // An outdated Job usually stays until it has stored what it holds, but its pod does not know that a store has become
  // read-only.
  const forbidden = followers.filter((follower) =>
    [storeName, ...readCopyStoreNames(follower.job)].some((name) => stores.get(name)?.spec.readOnly),
  );
  const isNameTaken = observed.jobs.some(
    ({ metadata }) => metadata.name === job?.metadata.name && metadata.deletionTimestamp,
  );
  const network = 'store' in found ? makeNetworkPolicy(observed, found.store, possible) : undefined;
  const isAnswered = followers.length > 0 && followers.every(({ stage }) => stage === 'answering');
  const lookAgainMs = isAnswered ? LOOK_AGAIN_WITH_ANSWERS_MS : LOOK_AGAIN_MS;
  return {
    // The status comes first, so that it stays true while requests for Jobs fail.
    actions: [
      ...clusters.flatMap(({ actions }) => actions),
      ...planResting(observed, now),
      ...forbidden.map(
        ({ job: { metadata } }) => ({ kind: 'deleteJob', name: metadata.name, uid: metadata.uid }) as const,
      ),
      ...planJobs(
        followers.filter((follower) => !forbidden.includes(follower)),
        job,
        possible.map(({ name }) => name),
        now,
      ).filter(({ kind }) => kind !== 'createJob' || !isNameTaken),
      ...planNetworkPolicy(observed, network, !followers.every(isWanted)),
    ],
    recorded: new Map<Key, Recorded>(clusters.map(({ key, recorded }) => [key, recorded])),
    requeueAfterMs: wanted.length + followers.length > 0 ? lookAgainMs : undefined,
  };
}

function planCluster(
  observed: ChangesObserved,
  wanted: WantedArchiving,
  job: Manifest | undefined,
  followers: readonly Follower[],
  now: Date,
): { readonly recorded: Recorded; readonly actions: readonly ChangesAction[] } {
  const { name, policies } = wanted;
  const own = followers.filter((follower) => readClusterNames(follower.job).includes(name));
  const follower = chooseFollower(own, name);
  // The newest that answers: while two run, each is ahead by turns.
  const named = own.find(({ reports }) => reports.has(name)) ?? own[0];
  const recorded = recordCluster(observed, wanted, follower, named?.job.metadata.name, now);
  // The first answers come within a moment. Until then, an operator that has just begun knows less than the status.
  if (follower === undefined && own.some(({ stage }) => stage === 'unasked')) return { recorded, actions: [] };
  const atRiskSeconds = measureRisk(recorded, observed.monotonic);
  const verdict = judgeCluster({ observed, wanted, job, followers, follower, atRiskSeconds });
  // One snapshot serves all policies.
  const taking = policies.find(({ status }) => findCondition(status?.conditions, 'Ready')?.status !== 'False');
  const needed = verdict.reason === 'NeedsSnapshot' ? (recorded.report?.needsSnapshotAfter ?? 0) : undefined;
  const following = recorded.report?.state === 'Following' ? recorded.report : undefined;
  const wantsSnapshotFor = following?.wantsSnapshotFor ?? (following?.isOutgrown ? 'Size' : undefined);
  const facts = {
    ...pickFigures(recorded),
    job: recorded.job,
    atRiskSeconds,
  };
  const actions = policies.flatMap((policy) =>
    planStatus(
      policy,
      verdict,
      { ...facts, ...(policy === taking && { needsSnapshotAfter: needed, wantsSnapshotFor }) },
      now,
      wanted.cluster,
    ),
  );
  return { recorded, actions };
}

/** The status of policies that have nothing to archive now. Their last figures stay, since their changes do. */
function planResting(
  { namespace, policies, clusters, stores, recorded, snapshotsOf }: ChangesObserved,
  now: Date,
): readonly ChangesAction[] {
  return policies.flatMap((policy) => {
    const { metadata, spec } = policy;
    if (metadata.deletionTimestamp !== undefined) return [];
    if (spec.changes === undefined) return planRemoval(policy);
    const verdict = findReasonToRest(policy, { clusters, stores });
    const last = recorded.get(keyOf({ namespace, name: spec.clusterName })) ?? readOwnStatus(policy);
    return verdict
      ? planStatus(policy, verdict, limitMoments(pickFigures(last), snapshotsOf(spec.clusterName)), now)
      : [];
  });
}

function planNetworkPolicy(
  { networkPolicy: there }: ChangesObserved,
  manifest: Manifest | undefined,
  hasOutdatedJobs: boolean,
): readonly ChangesAction[] {
  if (manifest) return [{ kind: 'applyNetworkPolicy', manifest }];
  // An outdated Job has to be heard until it is deleted.
  return there && !hasOutdatedJobs
    ? [{ kind: 'deleteNetworkPolicy', name: there.metadata.name, uid: there.metadata.uid }]
    : [];
}
