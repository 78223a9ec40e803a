/**
 * What a RaftCompactionPolicy adds to a policy: it makes compactions and, if there is keepSeconds, remembers the revisions
 * that they found.
 */
import type { RaftCompaction, RaftCompactionPolicy } from '../../../api/compaction.ts';
import { timestamp } from '../../../api/conditions.ts';
import { raftCluster, raftCompaction, raftCompactionPolicy } from '../../../api/kinds.ts';
import { apiVersion } from '../../../api/meta.ts';
import { keyBeside, type Live } from '../../../kube/objects.ts';
import { merge, past, runSamples, since, thin } from '../../compaction/revision-history.ts';
import { allClusters, anyCluster, type Dependencies, selections } from '../../resources/dependencies.ts';
import { CLUSTER, MANAGED_BY, POLICY, SCHEDULED_AT } from '../../resources/labels.ts';
import { MADE_AT } from '../../resources/outcome.ts';
import type { ControllerDefinition } from '../../runtime/runtime-types.ts';
import { keptRun } from './kept-runs.ts';
import { clusterObstacle, clusterWatch, policyController } from './policy-controller.ts';
import { no } from './policy-status.ts';
import type { RunKind } from './policy-types.ts';

/** A revision that was current keepSeconds ago is known to within a tenth of that. */
const DIVISOR = 10;
/** As many as the schema allows. */
const MOST_SAMPLES = 16;

export const compactionRuns: RunKind<RaftCompactionPolicy, RaftCompaction> = {
  run: 'compaction',
  scheduledReason: 'CompactionScheduled',
  lastName: 'lastCompactionName',
  retention: ({ spec }) => ({ last: spec.successfulHistoryLimit, failed: spec.failedHistoryLimit }),
  kept: keptRun,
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
  steps: ({ policy, runs }, _, now) => [{ status: rememberRevisions(policy, runs, now) }],
};

/** The revisions found so far. Without them in the status, an operator that restarts would know nothing of the time before. */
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
  return { clusterId, revisions: thin(since(samples, keepSeconds, end), end, DIVISOR).slice(-MOST_SAMPLES) };
}

export function compactionPolicyController(deps: Dependencies): ControllerDefinition<RaftCompactionPolicy> {
  const { views } = deps;
  const { own } = selections(deps.namespace);
  return policyController(deps, {
    name: 'compactionpolicy',
    runs: compactionRuns,
    policyType: raftCompactionPolicy,
    policies: views.compactionPolicies,
    runType: raftCompaction,
    made: views.compactions,
    look: (policy) => {
      // Compacted history is gone for good, so no compaction starts while a field is unknown.
      if (policy.metadata.unknownFields) return { obstacle: no('SpecNotKnown', policy.metadata.unknownFields) };
      const cluster = anyCluster(views, keyBeside(policy, policy.spec.clusterName));
      return { obstacle: clusterObstacle(policy, cluster, 'compactions', cluster ? [] : allClusters(views)) };
    },
    watches: [clusterWatch(raftCluster, own, views.compactionPolicies)],
  });
}
