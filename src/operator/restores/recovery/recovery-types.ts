/** The input and the output of a recovery's plan. */

import type { AnyCluster } from '../../../api/cluster.ts';
import type { ChangesInStore, RaftRecovery, RaftRecoveryStatus } from '../../../api/recovery.ts';
import type { MemberStatus } from '../../../engines/engine.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import type { KubeObject, Live } from '../../../kube/objects.ts';
import type { PodSettings } from '../../resources/pods/restricted.ts';
import type { LockAction } from '../../resources/replacement/lock.ts';
import type { Plan } from '../../runtime/carry-out.ts';
import type { ReplacedMembers } from '../replacement/replaced-members.ts';

export interface RecoveryObserved {
  readonly settings?: Pick<PodSettings, 'image'>;
  readonly recovery: Live<RaftRecovery>;
  readonly cluster?: Live<AnyCluster> | undefined;
  /** Other clusters. If there is none of that name, one of them may be meant. */
  readonly others?: readonly KubeObject[];
  /** The pods of the members. */
  readonly pods: readonly Live<Pod>[];
  readonly disks?: readonly Live<PersistentVolumeClaim>[];
  /** Pods, also deleted ones, whose members have said that they came back with old data. */
  readonly oldDataPods?: readonly Live<Pod>[];
  /** The members whose machines do not answer. */
  readonly unreachable?: ReadonlySet<string>;
  /** The last answers of the members, as the controller of the cluster has them. */
  readonly answers: ReadonlyMap<string, MemberStatus>;
  /** The hash of the data of the best survivor, at the revision in its last answer. */
  readonly hash?: string | undefined;
  /** The store that has most of the cluster's changes. */
  readonly changes?: ChangesInStore | undefined;
  /** What the survivor says once the recovery has begun. */
  readonly replaced?: ReplacedMembers;
}

export type RecoveryAction =
  | LockAction
  | { readonly kind: 'status'; readonly status: RaftRecoveryStatus }
  | { readonly kind: 'event'; readonly event: EventInput };

export type RecoveryPlan = Plan<RecoveryAction>;
