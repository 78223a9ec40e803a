/**
 * What a RaftCompactionPolicy adds to a policy: it makes compactions, also near the quota. If there is keepSeconds, it
 * remembers the revisions that they found.
 */

import type { RaftCompaction, RaftCompactionPolicy } from '../../../api/compaction.ts';
import { raftCluster, raftCompaction, raftCompactionPolicy } from '../../../api/kinds.ts';
import { apiVersion } from '../../../api/meta.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { keyBeside, type Live } from '../../../kube/objects.ts';
import {
  describeRefusal,
  LOOK_EVERY_MS,
  nameUrgentRun,
  planPolicyNearQuota,
  type SpaceObserved,
} from '../../compaction/near-quota-plan.ts';
import { merge, past, runSamples, since, thin } from '../../compaction/revision-history.ts';
import { MADE_AT } from '../../resources/conditions/outcome.ts';
import { allClusters, anyCluster, type Dependencies, selections } from '../../resources/dependencies.ts';
import { CLUSTER, MANAGED_BY, POLICY, SCHEDULED_AT } from '../../resources/labels.ts';
import { note } from '../../runtime/event-words.ts';
import type { ControllerDefinition } from '../../runtime/runtime-types.ts';
import { keptRun } from './kept-runs.ts';
import { clusterWatch, findPolicyObstacle, policyController } from './policy-controller.ts';
import { no } from './policy-status.ts';
import type { PolicyAction, PolicyObserved, RunKind, Step } from './policy-types.ts';

export const COMPACTION_POLICY_CONTROLLER = 'compactionpolicy';

/** A revision that was current keepSeconds ago is known to within a tenth of that. */
const DIVISOR = 10;
/** As many as the schema allows. */
const MAX_SAMPLES = 16;

export const compactionRuns: RunKind<RaftCompactionPolicy, RaftCompaction> = {
  run: 'compaction',
  scheduledReason: 'CompactionScheduled',
  lastName: 'lastCompactionName',
  retention: ({ spec }) => ({ last: spec.successfulHistoryLimit, failed: spec.failedHistoryLimit }),
  kept: () => keptRun,
  make: ({ metadata, spec }, name, scheduled, now) => ({
    apiVersion,
    kind: 'RaftCompaction',
    metadata: {
      name,
      namespace: metadata.namespace ?? 'default',
      labels: { [MANAGED_BY]: 'raftsman', [POLICY]: metadata.name, [CLUSTER]: spec.clusterName },
      annotations: { [SCHEDULED_AT]: timestamp(scheduled), [MADE_AT]: timestamp(now) },
    },
    spec: {
      clusterName: spec.clusterName,
      disarm: spec.disarm,
      keepRevisions: spec.keepRevisions,
      keepSeconds: spec.keepSeconds,
      defragment: spec.defragment,
    },
  }),
  steps: (observed, _, now) => [
    { status: rememberRevisions(observed.policy, observed.runs, now) },
    ...compactNearQuota(observed, now),
  ],
};

/** Such a run is none of the schedule: a minute can have several, and the scheduled ones stay due. */
function compactNearQuota(
  { policy, space, obstacle, refused }: PolicyObserved<RaftCompactionPolicy, RaftCompaction>,
  now: Date,
): Step[] {
  if (!space || obstacle) return policy.status?.nearQuota ? [{ status: { nearQuota: undefined } }] : [];
  const { run: spec, tried, trouble, looksAgain } = planPolicyNearQuota(policy, space, now);
  const again = looksAgain ? new Date(now.getTime() + LOOK_EVERY_MS) : undefined;
  if (!spec) return [{ status: { nearQuota: tried }, trouble, again }];
  const name = nameUrgentRun(policy.metadata.name, now);
  const creation: PolicyAction[] = [
    { kind: 'create', run: { ...compactionRuns.make(policy, name, now, now), spec } },
    {
      kind: 'event',
      event: note(compactionRuns.scheduledReason, 'Schedule', `${name}, because ${spec.urgentBecause}`),
    },
  ];
  if (refused?.run === undefined)
    return [{ first: creation, status: { nearQuota: tried, lastCompactionName: name }, trouble, again }];
  return [{ actions: creation, trouble: describeRefusal(refused.run) }];
}

/**
 * The revisions found so far. Without them in the status, an operator that restarts would know nothing of the time
 * before.
 */
function rememberRevisions(
  { spec, status }: Live<RaftCompactionPolicy>,
  runs: readonly Live<RaftCompaction>[],
  now: Date,
) {
  const { keepSeconds } = spec;
  if (keepSeconds === undefined) return { clusterId: undefined, revisions: undefined };
  const begun = runs.filter((run) => run.status?.startTime !== undefined);
  const newest = begun.sort((a, b) => (a.status!.startTime! < b.status!.startTime! ? 1 : -1))[0];
  const clusterId = newest?.status?.clusterId ?? status?.clusterId;
  if (clusterId === undefined) return {};
  const old = status?.clusterId === clusterId ? (status.revisions ?? []) : [];
  const samples = merge(past([old, ...begun.map((run) => runSamples(run.status, clusterId))].flat(), now));
  const last = samples.at(-1);
  if (!last) return {};
  const end = new Date(last.time);
  return { clusterId, revisions: thin(since(samples, keepSeconds, end), end, DIVISOR).slice(-MAX_SAMPLES) };
}

export function compactionPolicyController(
  deps: Dependencies,
  observeSpace: (policy: Live<RaftCompactionPolicy>) => SpaceObserved | undefined,
): ControllerDefinition<RaftCompactionPolicy> {
  const { views } = deps;
  const { own } = selections(deps.namespace);
  return policyController(deps, {
    name: COMPACTION_POLICY_CONTROLLER,
    runs: compactionRuns,
    policyType: raftCompactionPolicy,
    policies: views.compactionPolicies,
    runType: raftCompaction,
    made: views.compactions,
    look: (policy) => {
      // Compacted history is gone for good, so no compaction starts while a field is unknown.
      if (policy.metadata.unknownFields) return { obstacle: no('SpecNotKnown', policy.metadata.unknownFields) };
      const cluster = anyCluster(views, keyBeside(policy, policy.spec.clusterName));
      return {
        obstacle: findPolicyObstacle(policy, cluster, 'compactions', cluster ? [] : allClusters(views)),
        space: observeSpace(policy),
      };
    },
    watches: [clusterWatch(raftCluster, own, views.compactionPolicies)],
  });
}
