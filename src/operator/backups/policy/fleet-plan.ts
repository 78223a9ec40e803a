/** Plans a policy that selects clusters: one policy for each of them, and a status that sums these up. */
import { createHash } from 'node:crypto';
import type { AnyCluster } from '../../../api/cluster.ts';
import { type Explanation, findCondition } from '../../../api/conditions.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { FleetPolicy, RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../../api/policy.ts';
import { maxPolicyName } from '../../../api/scheduled.ts';
import { type Live, type Manifest, ownedBy } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import { sumUpChanges } from '../../changes/fleet-changes.ts';
import { troubleOf } from '../../resources/backups/cluster-backups.ts';
import { isSelected } from '../../resources/backups/selected-clusters.ts';
import { CLUSTER, FLEET, MANAGED_BY } from '../../resources/labels.ts';
import { STORE_READ_ONLY } from '../../resources/stores/store-readiness.ts';
import { counted } from '../../resources/words/units.ts';
import { same } from '../../runtime/manifests.ts';
import { hasSlept, no, type PolicyVerdict, policyStatus, yes } from './policy-status.ts';

export interface FleetObserved {
  readonly policy: Live<FleetPolicy>;
  /** The clusters of the policy's namespace. */
  readonly clusters: readonly Live<AnyCluster>[];
  /** The policies that it has made. */
  readonly parts: readonly Live<RaftSnapshotPolicy>[];
  /** Whether a part was compared before, and is as the policy wants it. */
  readonly isAsWanted?: (part: Live<RaftSnapshotPolicy>) => boolean;
}

export type FleetAction =
  /** `part`: the policy as it should be. `there`: the policy as it is. */
  | { readonly kind: 'part'; readonly part: Manifest; readonly there: Live<RaftSnapshotPolicy> | undefined }
  | { readonly kind: 'delete'; readonly name: string; readonly uid: string }
  | { readonly kind: 'status'; readonly status: RaftSnapshotPolicyStatus };

/** As many as the schema allows. */
const MAX_NAMED = 20;
const HASH_LENGTH = 10;

export function planFleet({ policy, clusters, parts, isAsWanted }: FleetObserved, now: Date): readonly FleetAction[] {
  if (policy.metadata.deletionTimestamp !== undefined) return [];
  const selected = clusters.filter((cluster) => isSelected(policy, cluster));
  const names = new Map(selected.map(({ metadata: { name } }) => [partName(policy.metadata.name, name), name]));
  const known = new Map(parts.map((part) => [part.metadata.name, part]));
  const actions: FleetAction[] = [...names].flatMap(([name, cluster]) => {
    const there = known.get(name);
    // Fields that this operator does not know would be removed from the existing policies.
    const stays = there && (policy.metadata.unknownFields !== undefined || isAsWanted?.(there));
    return stays ? [] : [{ kind: 'part', part: partOf(policy, name, cluster), there }];
  });
  // They may also select more clusters.
  if (policy.metadata.unknownFields === undefined)
    actions.push(...planDeletions(parts.filter(({ metadata }) => !names.has(metadata.name))));
  const status = fleetStatus(
    policy,
    selected,
    parts.filter(({ metadata }) => names.has(metadata.name)),
    now,
  );
  if (!same(status, policy.status)) actions.push({ kind: 'status', status });
  return actions;
}

/** Their snapshots stay, as with any policy that is deleted. */
export function planDeletions(parts: readonly Live<RaftSnapshotPolicy>[]): readonly FleetAction[] {
  return parts
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ metadata: { name, uid } }) => ({ kind: 'delete', name, uid }));
}

/**
 * The name of the policy that is made for one cluster. It contains a hash of both names, since each may have hyphens,
 * and names that are too long are cut.
 */
export function partName(policy: string, cluster: string): string {
  const hash = createHash('sha256').update(`${policy}/${cluster}`).digest('hex').slice(0, HASH_LENGTH);
  const kept = `${policy}-${cluster}`.slice(0, maxPolicyName - HASH_LENGTH - 1).replace(/-+$/, '');
  return `${kept}-${hash}`;
}

function partOf(policy: Live<FleetPolicy>, name: string, clusterName: string): ManifestOf<RaftSnapshotPolicy['spec']> {
  // With a heartbeat for each part, one healthy cluster would hide all others.
  const { clusterSelector: _, maxConcurrent: __, heartbeat: ___, ...spec } = policy.spec;
  return {
    apiVersion,
    kind: 'RaftSnapshotPolicy',
    metadata: {
      name,
      namespace: policy.metadata.namespace ?? 'default',
      labels: { [MANAGED_BY]: 'raftsman', [FLEET]: policy.metadata.name, [CLUSTER]: clusterName },
      ownerReferences: [ownedBy(policy)],
    },
    spec: {
      ...spec,
      ...(policy.metadata.unknownFields === undefined ? {} : { retention: { ...spec.retention, dryRun: true } }),
      clusterName,
    },
  };
}

function fleetStatus(
  policy: Live<FleetPolicy>,
  selected: readonly AnyCluster[],
  parts: readonly Live<RaftSnapshotPolicy>[],
  now: Date,
): RaftSnapshotPolicyStatus {
  const matching = selected.length;
  const troubled = parts
    .flatMap((part) => {
      const trouble = troubleOf(part);
      return trouble ? [{ name: part.spec.clusterName, reason: trouble.reason, message: trouble.message }] : [];
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const sortTimes = (of: (status: RaftSnapshotPolicyStatus) => string | undefined, some = parts) =>
    some.flatMap(({ status }) => (status && of(status)) ?? []).sort();
  const [next] = sortTimes(({ nextScheduleTime }) => nextScheduleTime);
  const clusters = {
    matching,
    backedUp: parts.length - troubled.length,
    troubled: troubled.slice(0, MAX_NAMED).map(({ name, reason }) => ({ name, reason })),
  };
  return policyStatus({
    policy: { ...policy, status: sumUpChanges(policy, parts, now, selected) } as never,
    verdict: verdictOf(policy, matching, parts),
    next: next === undefined ? undefined : new Date(next),
    active: [],
    runs: [],
    failures: {
      inARow: Math.max(0, ...parts.map(({ status }) => status?.consecutiveFailures ?? 0)),
      lastTime: sortTimes(({ lastFailedTime }) => lastFailedTime).at(-1),
    },
    trouble: troubleOfAll(troubled.filter(({ reason }) => reason === 'RunsFail')),
    // The time of the cluster whose last snapshot is the oldest. Clusters that hibernate are left out, since no
    // snapshot is expected of them.
    more: {
      clusters,
      retention: undefined,
      lastSuccessfulTime: sortTimes(
        ({ lastSuccessfulTime }) => lastSuccessfulTime,
        parts.filter((part) => !hasSlept(part)),
      )[0],
    },
    now,
  });
}

function verdictOf({ spec }: FleetPolicy, matching: number, parts: readonly Live<RaftSnapshotPolicy>[]): PolicyVerdict {
  if (matching === 0)
    return no(
      'ClusterNotFound',
      'spec.clusterSelector selects no RaftCluster in this namespace: snapshots begin once it does',
    );
  if (spec.suspend) return yes('Suspended', 'spec.suspend is true: no new snapshots start');
  const readiness = parts.map(({ status }) => findCondition(status?.conditions, 'Ready'));
  const invalid = readiness.find((ready) => ready?.reason === 'InvalidSchedule');
  // An obstacle that all parts have, such as a store that does not exist, is not the fault of single clusters.
  const stopped = readiness.every((ready) => ready?.status === 'False') ? readiness[0] : undefined;
  const obstacle = invalid ?? stopped;
  if (obstacle) return no(obstacle.reason, obstacle.message);
  const resting = readiness.find((ready) => ready?.reason === STORE_READ_ONLY);
  if (resting) return yes(resting.reason, resting.message);
  return yes('Scheduled', `it takes snapshots of ${counted(matching, 'cluster')}`);
}

function troubleOfAll(
  failing: readonly { readonly name: string; readonly message: string }[],
): Explanation | undefined {
  const [first] = failing;
  if (!first) return undefined;
  const names = failing.slice(0, MAX_NAMED).map(({ name }) => name);
  const more = failing.length > MAX_NAMED ? ` and ${failing.length - MAX_NAMED} more` : '';
  return {
    reason: 'RunsFail',
    message: `snapshots of ${names.join(', ')}${more} fail. RaftCluster "${first.name}": ${first.message}`,
  };
}
