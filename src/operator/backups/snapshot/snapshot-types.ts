/** The input and the output of a snapshot's plan. */
import type { AnyCluster } from '../../../api/cluster.ts';
import type { RevisionSample } from '../../../api/compaction.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { JobProgress } from '../../../archives/contract/job-result.ts';
import type { Live } from '../../../kube/objects.ts';
import type { JobsObserved } from '../../resources/jobs/job-state.ts';
import type { OwnerAction } from '../../resources/jobs/owned-jobs.ts';
import type { Plan } from '../../runtime/carry-out.ts';

export interface SnapshotObserved extends JobsObserved {
  readonly snapshot: Live<RaftSnapshot>;
  readonly cluster?: Live<AnyCluster>;
  /** The restores into that cluster. */
  readonly restores?: readonly Live<RaftRestore>[];
  /** The addresses of the members, if the cluster is external. */
  readonly urls?: readonly string[];
  /** Which revision the cluster has reached at what time. */
  readonly revisions?: readonly RevisionSample[];
  readonly store?: Live<RaftSnapshotStore>;
  /** The snapshot that this one is a copy of, and the store of that snapshot. */
  readonly first?: Live<RaftSnapshot>;
  readonly firstStore?: Live<RaftSnapshotStore>;
  /**
   * If the cluster, the store or the first snapshot is missing: those that exist, in any namespace. One of them may be
   * meant.
   */
  readonly others?: readonly Live<AnyCluster | RaftSnapshotStore | RaftSnapshot>[];
  /** For one that is being deleted: why it is unclear whether its namespace or its CRD is deleted too. */
  readonly mayBeEnding?: string | undefined;
  /** Names of snapshots that are being copied from it. */
  readonly copiedBy?: readonly string[];
  /** The running Job's last answer. */
  readonly progress?: JobProgress;
}

export type SnapshotAction =
  | OwnerAction
  | { readonly kind: 'status'; readonly status: RaftSnapshotStatus }
  | { readonly kind: 'addFinalizer' }
  | { readonly kind: 'removeFinalizer' }
  /** The store may have failed since it was last checked. */
  | { readonly kind: 'recheckStore' };

export type SnapshotPlan = Plan<SnapshotAction>;
