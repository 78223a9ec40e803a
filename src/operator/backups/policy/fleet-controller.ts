/** Reconciles policies that select clusters: makes a policy for each cluster, and sums up their status. */
import type { AnyCluster } from '../../../api/cluster.ts';
import { raftCluster, raftSnapshotPolicy } from '../../../api/kinds.ts';
import { type AnySnapshotPolicy, type FleetPolicy, isFleet, type RaftSnapshotPolicy } from '../../../api/policy.ts';
import { type Key, keyOf, type Live, type ResourceType, refOf } from '../../../kube/objects.ts';
import { allClusters, byLabel, type Dependencies, selections } from '../../resources/dependencies.ts';
import { FLEET } from '../../resources/labels.ts';
import { carryOut } from '../../runtime/carry-out.ts';
import { same } from '../../runtime/manifests.ts';
import {
  type ControllerDefinition,
  type ReconcileContext,
  type ReconcileResult,
  watch,
} from '../../runtime/runtime-types.ts';
import { createOnce, deleteCascading, writeStatus } from '../../runtime/writes.ts';
import { planDeletions, planFleet } from './fleet-plan.ts';

/** Each snapshot changes the status of one of hundreds of policies, and each change would sum up all of them. */
const REST_MS = 1_000;

const fleetType = raftSnapshotPolicy as unknown as ResourceType<FleetPolicy>;

export function fleetPolicyController(deps: Dependencies): ControllerDefinition<FleetPolicy> {
  const { client, views } = deps;
  const { own } = selections(deps.namespace);

  /**
   * What was compared when a part was found to be as its policy wants it. The key is the part's labels object, which no
   * other part shares: caches keep the same object as long as nothing changes.
   */
  const compared = new WeakMap<object, ReturnType<typeof listCompared>>();
  const listCompared = ({ spec, metadata }: Live<RaftSnapshotPolicy>, policy: Live<FleetPolicy>) =>
    [spec, metadata.ownerReferences, policy.spec] as const;

  async function reconcile(key: Key, { now, log, signal }: ReconcileContext): Promise<ReconcileResult> {
    const { namespace } = refOf(key);
    const parts = views.policies.byIndex('fleet', key);
    const policy = views.fleets.get(key);
    const near = (cluster: Live<AnyCluster>) => cluster.metadata.namespace === namespace;
    // If the policy is deleted, Kubernetes deletes its parts. If it names a single cluster now, they are deleted here.
    const single = views.policies.get(key);
    const left = single && single.metadata.unknownFields === undefined ? planDeletions(parts) : [];
    const isAsWanted = (part: Live<RaftSnapshotPolicy>): boolean => {
      const before = compared.get(part.metadata.labels ?? {});
      return before !== undefined && listCompared(part, policy!).every((side, at) => side === before[at]);
    };
    const actions = policy
      ? planFleet({ policy, clusters: allClusters(views).filter(near), parts, isAsWanted }, new Date(now))
      : left;
    await carryOut(actions, async (action) => {
      switch (action.kind) {
        case 'part':
          if (!policy) return;
          if (action.there) {
            const { part, there } = action;
            const isSent = await deps.applier.apply(raftSnapshotPolicy, part as never, there);
            if (!isSent) compared.set(there.metadata.labels ?? {}, listCompared(there, policy));
          } else {
            await createOnce(client, raftSnapshotPolicy, views.policies, policy, action.part);
            log.info('policy made', { policy: key, for: action.part.metadata.name });
          }
          return;
        case 'delete':
          return deleteCascading(client, raftSnapshotPolicy, { namespace, name: action.name }, action.uid, signal);
        case 'status':
          if (!policy) return;
          await writeStatus(client, fleetType, views.fleets, policy, action.status);
      }
    });
    return {};
  }

  const ofNamespace = (namespace: string | undefined) =>
    views.fleets.cache
      .list()
      .filter(({ metadata }) => metadata.namespace === namespace)
      .map((policy) => keyOf(policy));
  const watches = [
    watch({
      kind: raftCluster,
      selector: own,
      keys: ({ metadata }) => ofNamespace(metadata.namespace),
      changed: (before, after) => !same(selectedBy(before), selectedBy(after)),
    }),
    watch({
      kind: raftSnapshotPolicy,
      selector: own,
      keys: byLabel(FLEET),
      changed: (before, after) => !same(summedUp(before), summedUp(after)),
    }),
  ];
  return {
    name: 'fleetpolicy',
    kind: fleetType,
    selector: own,
    watches,
    // Changes in the status of a policy for one cluster do not matter here.
    changed: (before: Live<AnySnapshotPolicy>, after: Live<AnySnapshotPolicy>) =>
      isFleet(after) || before.metadata.generation !== after.metadata.generation,
    workers: deps.workers,
    restMs: REST_MS,
    reconcile,
  };
}

function selectedBy({ metadata }: Live): unknown {
  return [metadata.labels, metadata.annotations, metadata.deletionTimestamp];
}

/** The fields of a part that are summed up. The rest of its status changes several times with each snapshot. */
function summedUp({ metadata, status }: Live<RaftSnapshotPolicy>): unknown {
  const { conditions, nextScheduleTime, lastSuccessfulTime, consecutiveFailures, changes } = status ?? {};
  const reasons = conditions?.map(({ type, status: holds, reason }) => [type, holds, reason]);
  const { generation, labels, deletionTimestamp } = metadata;
  return [
    generation,
    labels,
    deletionTimestamp,
    reasons,
    nextScheduleTime,
    lastSuccessfulTime,
    consecutiveFailures,
    changes,
  ];
}
