/** Decides whose changes go into a store, and with which settings. */
import { fillChangesDefaults, MAX_KEEP_DAYS } from '../../api/changes.ts';
import { type AnyCluster, hibernates, productOf } from '../../api/cluster.ts';
import type { Observation } from '../../api/conditions.ts';
import { CLUSTER_CREDENTIALS } from '../../api/external.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { Live } from '../../kube/objects.ts';
import { explainReadOnly } from '../resources/stores/store-readiness.ts';
import type { ChangesObserved, ObservedCluster } from './changes-types.ts';

export type ChangesVerdict = Omit<Observation, 'type' | 'observedGeneration'>;

/** What the policies of a store ask for one cluster. */
export interface WantedArchiving {
  readonly name: string;
  readonly cluster: Live<AnyCluster>;
  /** Those that are in force, the oldest first. */
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
  readonly everySeconds: number;
  readonly keepDays: number;
  readonly lockDays: number | undefined;
  readonly copies: readonly { readonly storeName: string; readonly lockDays: number | undefined }[];
  /** Why no Job can have this cluster. Its changes are at risk all the same. */
  readonly obstacle: ChangesVerdict | undefined;
}

export function byAge({ metadata: a }: Live, { metadata: b }: Live): number {
  return Date.parse(a.creationTimestamp) - Date.parse(b.creationTimestamp) || (a.name < b.name ? -1 : 1);
}

/** Why a policy with `spec.changes` has nothing to archive now. */
export function findReasonToRest(
  { spec }: RaftSnapshotPolicy,
  { clusters, stores }: Pick<ChangesObserved, 'clusters' | 'stores'>,
): ChangesVerdict | undefined {
  const seen = clusters.get(spec.clusterName);
  const name = `RaftCluster "${spec.clusterName}"`;
  const product = productOf(seen?.cluster);
  if (product !== undefined) {
    const message = `spec.changes: ${name} is a ${product} cluster, which does not send its changes. Snapshots continue. Remove spec.changes, and take snapshots more often instead`;
    return { status: 'False', reason: 'NotSupported', message };
  }
  if (spec.suspend)
    return { status: 'Unknown', reason: 'Suspended', message: 'spec.suspend is true: no changes are archived' };
  const readOnly = explainReadOnly(stores.get(spec.storeName));
  if (readOnly) return { status: 'Unknown', ...readOnly };
  const onePod = explainOnePod(stores.get(spec.storeName));
  if (onePod)
    return {
      status: 'False',
      reason: 'ClaimForOnePod',
      message: `spec.changes: ${onePod}. Snapshots continue. Name a store with another claim in spec.storeName, or remove spec.changes`,
    };
  // Members that are about to be deleted may still take writes.
  if (!seen || (seen.cluster.metadata.deletionTimestamp !== undefined && !seen.hasPods)) {
    const message = `spec.clusterName: ${name} does not exist: changes are archived once it does. Archived changes stay in the store`;
    return { status: 'False', reason: 'ClusterNotFound', message };
  }
  if (hibernates(seen.cluster) && !seen.hasPods) {
    const message = `${name} hibernates (spec.replicas is 0): changes are archived once it wakes`;
    return { status: 'Unknown', reason: 'ClusterHibernated', message };
  }
  if (!seen.cluster.status?.formed)
    return { status: 'Unknown', reason: 'Starting', message: `changes are archived once the members of ${name} serve` };
  return undefined;
}

/** Why a store can take no changes, if its claim is for one pod. */
export function explainOnePod(store: RaftSnapshotStore | undefined): string | undefined {
  if (store?.status?.accessMode !== 'ReadWriteOncePod') return undefined;
  return `the claim of RaftSnapshotStore "${store.metadata.name}" is ReadWriteOncePod, so a pod that archives changes would keep all snapshots out`;
}

/**
 * The oldest cluster comes first. Several policies for one cluster share its changes, with settings that fulfil each of
 * them.
 */
export function listWanted({ policies, clusters, stores }: ChangesObserved): readonly WantedArchiving[] {
  const asking = policies.filter(({ metadata, spec }) => spec.changes && metadata.deletionTimestamp === undefined);
  const wanted = [...Map.groupBy(asking, ({ spec }) => spec.clusterName)].flatMap(([name, all]): WantedArchiving[] => {
    const seen = clusters.get(name);
    const inForce = all.filter((policy) => findReasonToRest(policy, { clusters, stores }) === undefined).sort(byAge);
    if (!seen || inForce.length === 0) return [];
    // A store that gets the changes from a Job of its own needs no copies, and has its own keepDays.
    const copies = inForce
      .flatMap(({ spec }) => spec.copies ?? [])
      .filter((copy) => !seen.storeNames.includes(copy.storeName));
    return [
      {
        name,
        cluster: seen.cluster,
        policies: inForce,
        everySeconds: Math.min(...inForce.map(({ spec }) => fillChangesDefaults(spec.changes!).everySeconds)),
        // A suspended policy still keeps what it has.
        keepDays: Math.max(...all.map(readKeepDays)),
        lockDays: findLongestLock(inForce.map(({ spec }) => spec)),
        copies: [...Map.groupBy(copies, ({ storeName }) => storeName)].map(([storeName, entries]) => ({
          storeName,
          lockDays: findLongestLock(entries),
        })),
        obstacle: findSecretObstacle(seen),
      },
    ];
  });
  return wanted.sort((a, b) => byAge(a.cluster, b.cluster));
}

/** Fields that this operator does not know may keep changes for longer. */
function readKeepDays({ metadata, spec }: RaftSnapshotPolicy): number {
  const keepsAll = metadata.unknownFields !== undefined || spec.retention.dryRun === true;
  return keepsAll ? MAX_KEEP_DAYS : fillChangesDefaults(spec.changes!).keepDays;
}

function findLongestLock(all: readonly { readonly lockDays?: number }[]): number | undefined {
  const days = all.flatMap(({ lockDays }) => lockDays ?? []);
  return days.length === 0 ? undefined : Math.max(...days);
}

/** Otherwise, a user who may write a RaftCluster could have the pod send any Secret anywhere. */
function findSecretObstacle({ cluster, missingSecrets: [secret] }: ObservedCluster): ChangesVerdict | undefined {
  if (secret === undefined) return undefined;
  const message = `RaftCluster "${cluster.metadata.name}" names Secret "${secret}" in spec.external.secretNames. Create that Secret with the label ${CLUSTER_CREDENTIALS}=true, or add the label`;
  return { status: 'False', reason: 'SecretNotFound', message };
}
