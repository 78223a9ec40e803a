/** The input and the output of a restore's plan, whatever gets the data. */

import type { RaftClient } from '../../api/client.ts';
import type { AnyCluster, NewClusterSpec, RaftCluster } from '../../api/cluster.ts';
import type { Product } from '../../api/external.ts';
import type { RaftSnapshotPolicy } from '../../api/policy.ts';
import type { RaftRestore, RaftRestoreStatus } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { ClusterReport } from '../../archives/contract/follow-report.ts';
import type { JobProgress } from '../../archives/contract/job-result.ts';
import type { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Live, Manifest } from '../../kube/objects.ts';
import type { ServerAction, ServersObserved } from '../archive-server/server-plan.ts';
import type { OwnerAction } from '../resources/jobs/owned-jobs.ts';
import type { LockAction } from '../resources/replacement/lock.ts';
import type { RestoreDisk } from '../resources/space/restore-disk.ts';
import type { Plan } from '../runtime/carry-out.ts';

/** What all kinds of restores know. The folder of each kind adds its own facts. */
export interface RestoreObserved extends ServersObserved {
  readonly restore: Live<RaftRestore>;
  readonly snapshot?: Live<RaftSnapshot>;
  /** The snapshots in the source's store. One of them may tell when the archive was taken. */
  readonly inStore?: readonly RaftSnapshot[];
  /** Good copies of that snapshot, in stores that can be read. */
  readonly copies?: readonly Archive[];
  /** If the source is missing: the existing snapshots or stores, in any namespace. One of them may be meant. */
  readonly others?: readonly Live<RaftSnapshot | RaftSnapshotStore>[];
  /** The store of the source, once that is known. */
  readonly store?: Live<RaftSnapshotStore>;
  /** The RaftCluster with the target's name. */
  readonly target?: Live<RaftCluster>;
  /** By how much the operator's clock is ahead of the API server's. */
  readonly clockAheadMs?: number;
  /** The target has created its CA, and has not taken it from a seed. */
  readonly hasNewCa?: boolean;
  readonly targetClients?: readonly Live<RaftClient>[];
  /** The other RaftRestores with that target's name, also those of deleted clusters. */
  readonly earlierRestores?: readonly RaftRestore[];
  /** Disks with the names that the target's disks would have. */
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  readonly progress?: JobProgress;
  /** The cluster whose newest archive or revision is wanted, if it exists. */
  readonly newestOf?: Live<AnyCluster> | undefined;
  /** The policies of that cluster, which may be gone. */
  readonly sourcePolicies?: readonly RaftSnapshotPolicy[] | undefined;
  /** The store in which a policy archives the changes of the target. */
  readonly changesStoreName?: string | undefined;
  /** The store of each of the target's policies. */
  readonly policyStores?: readonly string[];
  /** All stores that have its changes or get copies of them, also of suspended policies. */
  readonly changesStores?: readonly Live<RaftSnapshotStore>[];
  /** From the pod that archives the changes of the source's cluster in the source's store. */
  readonly report?: ClusterReport | undefined;
}

export type RestoreAction =
  | OwnerAction
  | { readonly kind: 'createCluster'; readonly cluster: Manifest }
  | { readonly kind: 'createSnapshot'; readonly snapshot: Manifest }
  | LockAction
  | ServerAction
  | { readonly kind: 'status'; readonly status: RaftRestoreStatus };

/**
 * The facts of an archive are recorded before a cluster is created from it, and a result before its Job may be deleted.
 */
export type RestorePlan = Plan<RestoreAction>;

export type Archive = NonNullable<RaftRestoreStatus['archive']>;

/**
 * What gets the data. Each kind of restore describes its own, and the code that reads the source asks nothing else
 * about the kind.
 */
export interface RestoreTarget {
  readonly name: string;
  /** Of a new cluster as it will be created, or of an existing one as it is. */
  readonly spec: NewClusterSpec;
  /** The smallest disk that gets the data. Default: a new one, with the size in `spec`. */
  readonly disk?: RestoreDisk;
  /** Set for Vault, Nomad and Consul. */
  readonly product?: Product;
  /** It takes only some keys or objects, so neither the engine nor the size of the archive matters. */
  readonly takesPart?: true;
  /** Its members have data, which they keep beside the new ones. */
  readonly isInPlace?: true;
  readonly phrases: TargetPhrases;
}

export interface TargetPhrases {
  /** Where users find the cluster's spec. */
  readonly specField: string;
  /** Completes "Nothing was …" and "before anything is …". */
  readonly done: 'created' | 'changed';
  /** What happens after the archive was verified. */
  readonly next: string;
}

export const phrasesOfExisting: TargetPhrases = {
  specField: 'spec',
  done: 'changed',
  next: 'it replaces the data of the cluster',
};
