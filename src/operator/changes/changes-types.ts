/** The input and the output of the plan for the changes that go into one store. */
import type { AnyCluster } from '../../api/cluster.ts';
import type { RaftSnapshotPolicy, RaftSnapshotPolicyStatus } from '../../api/policy.ts';
import type { RaftRestore } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import type { FollowReport } from '../../archives/contract/follow-report.ts';
import type { EventInput } from '../../kube/contract.ts';
import type { Job } from '../../kube/kinds.ts';
import type { Key, Live, Manifest } from '../../kube/objects.ts';
import type { JobsObserved } from '../resources/jobs/job-state.ts';
import type { Labels } from '../resources/labels.ts';
import type { Recorded } from '../resources/stores/archived-changes.ts';
import type { Plan } from '../runtime/carry-out.ts';
import type { PollAnswer } from '../runtime/polls.ts';

export interface ChangesObserved extends JobsObserved {
  readonly namespace: string;
  readonly storeName: string;
  /** This store and the stores of copies, by their names, as far as they exist. */
  readonly stores: ReadonlyMap<string, Live<RaftSnapshotStore>>;
  /** A hash of what the Secrets of these stores hold. Absent if they have none. */
  readonly credentials?: string | undefined;
  /** The policies of this store that have `spec.changes`, or had it. */
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
  /** The clusters of these policies, by their names, as far as they exist. */
  readonly clusters: ReadonlyMap<string, ObservedCluster>;
  /** The snapshots of a cluster in this store. */
  snapshotsOf(cluster: string): readonly RaftSnapshot[];
  /** The restores that read from these stores. */
  readonly restores: readonly RaftRestore[];
  readonly networkPolicy?: Live | undefined;
  /** What the running pods have answered, by their names. */
  readonly answers: ReadonlyMap<string, PollAnswer<FollowReport>>;
  /** What the last plan has recorded, by the keys of the clusters. */
  readonly recorded: ReadonlyMap<Key, Recorded>;
  /** The time on the clock of `answers` and `recorded`. */
  readonly monotonic: number;
}

export interface ObservedCluster {
  readonly cluster: Live<AnyCluster>;
  /** Whether any member has a pod. */
  readonly hasPods: boolean;
  /** The Secrets of an external cluster that do not exist, or lack the label that allows their use. */
  readonly missingSecrets: readonly string[];
  /** All stores into which policies archive its changes. */
  readonly storeNames: readonly string[];
}

export interface Renewal {
  /** The Jobs that need a successor. */
  readonly due: readonly Live<Job>[];
  /** For a Job that is created now. */
  readonly annotations: Labels;
}

export type ChangesAction =
  | { readonly kind: 'createJob'; readonly job: Manifest }
  | { readonly kind: 'deleteJob'; readonly name: string; readonly uid: string }
  | { readonly kind: 'applyNetworkPolicy'; readonly manifest: Manifest }
  | { readonly kind: 'deleteNetworkPolicy'; readonly name: string; readonly uid: string }
  /** The events are recorded on the policy once its status is written. */
  | {
      readonly kind: 'status';
      readonly policy: Live<RaftSnapshotPolicy>;
      readonly status: RaftSnapshotPolicyStatus;
      readonly events: readonly EventInput[];
    };

export interface ChangesPlan extends Plan<ChangesAction> {
  /** For `ArchivedChanges`, by the keys of the clusters. */
  readonly recorded: ReadonlyMap<Key, Recorded>;
}
