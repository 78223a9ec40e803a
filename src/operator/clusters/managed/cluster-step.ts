/**
 * The steps that change a cluster, one at a time. A plan names at most one. perform-step.ts reads the facts again
 * before it takes the step, so that a plan from an outdated view does no harm.
 */

import type { ClusterOperation } from '../../../api/cluster.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { Manifest } from '../../../kube/objects.ts';
import type { Progress } from '../../resources/conditions/progress-reasons.ts';

export interface Newcomer {
  readonly member: string;
  readonly peerUrl: string;
}

export type ClusterStep =
  /** Adds a learner under the name of a free ordinal. `next`: another one right after. */
  | ({ readonly kind: 'addMember'; readonly next?: Newcomer } & Newcomer)
  /** `next`: a learner that is added once this one has caught up, right before its promotion. */
  | { readonly kind: 'promoteMember'; readonly member: string; readonly id: string; readonly next?: Newcomer }
  /**
   * Adds an entry to the log that changes nothing. A learner of etcd that has got only a snapshot takes itself for far
   * behind, and does not serve until it has applied an entry. A cluster without writes has none for it.
   */
  | { readonly kind: 'wakeLearner'; readonly member: string }
  /** `minCopies`: how many up-to-date voters have to stay. A majority always has to. */
  | { readonly kind: 'removeMember'; readonly member: string; readonly id: string; readonly minCopies?: number }
  | { readonly kind: 'moveLeader'; readonly from: string; readonly to: string; readonly toId: string }
  /** Deletes the disk of a removed member, and the pod that uses it, because a new member has that name. */
  | {
      readonly kind: 'renewDisk';
      /** The new member of that name. */
      readonly member: string;
      readonly disk: string;
      readonly uid: string;
      readonly resourceVersion: string;
      readonly clusterId: string;
      /** The removed member whose data the disk holds. */
      readonly memberId: string;
      readonly pod?: { readonly name: string; readonly uid: string };
    }
  /** Deletes a pod that does not run what spec says. The StatefulSet creates it again. */
  | {
      readonly kind: 'replaceMember';
      readonly pod: string;
      readonly uid: string;
      /** False: if the member leads by now, it stays, because it can hand over first. */
      readonly mayLead: boolean;
      /** It refuses the operator until it restarts, so it is not asked first. */
      readonly hasOldTrust?: true;
      /** The reason for people, unless it is that the pod does not run what spec says. */
      readonly why?: string;
    }
  /** Has members keep their data in the format of the minor version before theirs, such as 3.5, or cancels that. */
  | { readonly kind: 'downgrade'; readonly action: 'enable' | 'cancel'; readonly to: string }
  /** Ends the alarm that keeps clients out. */
  | { readonly kind: 'letClientsIn' }
  /** Ends the alarm NoSpace. */
  | { readonly kind: 'disarm' }
  /** Creates a RaftSnapshot ahead of a change of version, or of disks. */
  | { readonly kind: 'createSnapshot'; readonly snapshot: Manifest }
  /** Asks for a larger volume. */
  | {
      readonly kind: 'growDisk';
      readonly disk: string;
      readonly uid: string;
      readonly resourceVersion: string;
      readonly size: string;
    }
  /**
   * Deletes the StatefulSet, but not its pods and disks. It is created again, because its template for disks cannot
   * change.
   */
  | { readonly kind: 'renewStatefulSet'; readonly uid: string };

/** Why the cluster cannot be created or changed at all, and what would help. */
export interface Blocked extends Progress {
  /** No watch reports when this is over. */
  readonly recheck?: boolean;
}

/** What goes on with members, an update or disks, or why it must wait. */
export interface ClusterWork {
  readonly step?: ClusterStep;
  /** The operation that is underway, even while it only waits for something. */
  readonly operation?: Pick<ClusterOperation, 'type' | 'member' | 'message'>;
  /** The lock of the object that this work lets pass. */
  readonly passedLock?: ClusterOperation | undefined;
  readonly waiting?: Progress;
  /** Events that are recorded once the step is taken, besides the step's own. */
  readonly events?: readonly EventInput[];
  /** When to look again at something that no watch or poll reports. */
  readonly recheckMs?: number;
}
