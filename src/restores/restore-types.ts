/** The input and the output of a restore's plan. */
import type { NewClusterSpec, Operation, RaftCluster } from '../api/cluster.ts';
import type { RevisionSample } from '../api/compaction.ts';
import type { RaftRestore, RaftRestoreStatus } from '../api/restore.ts';
import type { RaftSnapshot } from '../api/snapshot.ts';
import type { RaftSnapshotStore } from '../api/store.ts';
import type { JobsObserved } from '../controllers/job-state.ts';
import type { OwnerAction } from '../controllers/owned-jobs.ts';
import type { Alarm, Fingerprint } from '../engines/engine.ts';
import type { Progress } from '../jobs/result.ts';
import type { PersistentVolumeClaim } from '../kube/kinds.ts';
import type { Live, Manifest } from '../kube/objects.ts';
import type { Plan } from '../runtime/carry-out.ts';
import type { Refusal, ReplacedMembers } from './replacement/replaced-members.ts';

/** A member's data at the archive's revision, or why they could not be read. */
export interface Proof extends Refusal {
  readonly fingerprint?: Fingerprint;
}

/** The answers of the restored cluster's members. Empty while there is no such cluster. */
export interface MembersSaid {
  /** Alarms that came with the data and are still active, and why they could not be disarmed so far. */
  readonly inherited: readonly (Alarm & Refusal)[];
  /** By member. Requested once the restored cluster serves. */
  readonly proofs: ReadonlyMap<string, Proof>;
  /** Whether the cluster accepts writes. Tried once the data have been compared. */
  readonly write?: Refusal & { readonly taken: boolean };
}

export interface RestoreObserved extends JobsObserved, MembersSaid {
  readonly restore: Live<RaftRestore>;
  readonly snapshot?: Live<RaftSnapshot>;
  /** Good copies of that snapshot, in stores that can be read. */
  readonly copies?: readonly Archive[];
  /** If the source is missing: the existing snapshots or stores, in any namespace. One of them may be meant. */
  readonly others?: readonly Live<RaftSnapshot | RaftSnapshotStore>[];
  /** The store of the source, once that is known. */
  readonly store?: Live<RaftSnapshotStore>;
  /** The RaftCluster with the target's name. */
  readonly target?: Live<RaftCluster>;
  /** Disks with the names that the target's disks would have. */
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  readonly progress?: Progress;
  /** Only if the data of an existing cluster are replaced. */
  readonly replaced?: ReplacedMembers;
  /** When the cluster reached which revision, as far as the operator knows. */
  readonly revisions?: readonly RevisionSample[];
  /** How many earlier states the members still keep on their disks. */
  readonly kept?: number;
  /** The snapshot that is taken before that. */
  readonly safety?: Live<RaftSnapshot>;
  readonly safetyStore?: Live<RaftSnapshotStore>;
  /** The restore that `source.undoOf` names. */
  readonly undone?: Live<RaftRestore>;
}

export type RestoreAction =
  | OwnerAction
  | { readonly kind: 'createCluster'; readonly cluster: Manifest }
  | { readonly kind: 'createSnapshot'; readonly snapshot: Manifest }
  /** Takes the lock of the existing cluster, or releases it. */
  | { readonly kind: 'lock'; readonly operation: Operation | undefined }
  | { readonly kind: 'status'; readonly status: RaftRestoreStatus };

/** The facts of an archive are recorded before a cluster is created from it, and a result before its Job may be deleted. */
export type RestorePlan = Plan<RestoreAction>;

export type Archive = NonNullable<RaftRestoreStatus['archive']>;

/** The cluster that a restore creates. Absent if it replaces the data of an existing one. */
export const newClusterOf = ({ spec }: RaftRestore) => spec.target.newCluster!;

/** The cluster that gets the data: the new one as it will be created, or the existing one as it is. */
export function receiverOf({ restore, target }: RestoreObserved): {
  readonly name: string;
  readonly spec: NewClusterSpec;
} {
  const { newCluster, cluster } = restore.spec.target;
  return cluster ? { name: cluster.name, spec: target!.spec } : newCluster;
}
