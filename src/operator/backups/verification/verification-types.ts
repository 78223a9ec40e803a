/** The input and the output of a verification's plan. */
import type { AnyCluster, RaftCluster } from '../../../api/cluster.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshot, RaftSnapshotStatus } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import type { Live, Manifest } from '../../../kube/objects.ts';
import type { JobsObserved } from '../../resources/jobs/job-state.ts';
import type { OwnerAction } from '../../resources/jobs/owned-jobs.ts';
import type { Plan } from '../../runtime/carry-out.ts';

export interface VerificationObserved extends JobsObserved {
  readonly snapshot: Live<RaftSnapshot>;
  /** The policy of the snapshot, while it exists. It says which resources a verification may use. */
  readonly policy?: Live<RaftSnapshotPolicy>;
  /** The cluster that the data come from, while it exists. */
  readonly cluster?: Live<AnyCluster>;
  readonly store?: Live<RaftSnapshotStore>;
  /** The RaftRestore of the verification. */
  readonly restore?: Live<RaftRestore>;
  /** The RaftCluster with the name of the cluster that is started for the verification. */
  readonly target?: Live<RaftCluster>;
  /** Objects without an owner that this cluster would take over, as kubectl names them. */
  readonly leftovers?: readonly string[];
  /** How many keys the restored cluster has of each kind that the policy expects. */
  readonly counts?: Counts;
  /** Whether as many other verifications run as are allowed at the same time. */
  readonly full: boolean;
}

export interface Counts {
  readonly value?: readonly number[];
  readonly error?: string;
}

export type VerificationAction =
  | OwnerAction
  | { readonly kind: 'status'; readonly status: RaftSnapshotStatus }
  | { readonly kind: 'createRestore'; readonly restore: Manifest }
  | { readonly kind: 'deleteRestore'; readonly name: string; readonly uid: string };

export type VerificationPlan = Plan<VerificationAction>;
