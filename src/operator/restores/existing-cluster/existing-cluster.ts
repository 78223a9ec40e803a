/** What a restore into an existing cluster knows beside what every restore knows. */

import { hibernates, type RaftCluster } from '../../../api/cluster.ts';
import type { RevisionSample } from '../../../api/compaction.ts';
import type { RaftRecovery } from '../../../api/recovery.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { VolumeReport } from '../../../base/lineage.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import type { RunExplanation } from '../../resources/conditions/run-reasons.ts';
import type { ReplacedMembers } from '../replacement/replaced-members.ts';
import type { RestoreObserved } from '../restore-types.ts';
import type { SafetyFacts } from '../source/safety-snapshot.ts';

export interface ExistingFacts {
  readonly replaced?: ReplacedMembers | undefined;
  /** When the cluster reached which revision, as far as the operator knows. */
  readonly revisions?: readonly RevisionSample[];
  /** The restore that `source.undoOf` names. */
  readonly undone?: Live<RaftRestore> | undefined;
  /** The lineage that clients last had, if another restore is replacing it right now. */
  readonly replacedLineage?: number | undefined;
  readonly recoveries?: readonly Live<RaftRecovery>[];
  /** The pods of the members. */
  readonly memberPods?: readonly Live<Pod>[];
  readonly volumes?: Volumes;
  /** The StatefulSet has a template with which no member has served yet. */
  readonly isTemplateUntried?: boolean;
  /** What the restored data have done to the cluster's users. */
  readonly userChanges?: readonly string[];
}

/** What the members say of their volumes. */
export interface Volumes {
  /** By member. `isOld`: it is from the member's start. */
  readonly reports: ReadonlyMap<string, VolumeReport & { readonly isOld: boolean }>;
  /** The members that have not answered. */
  readonly silent: readonly string[];
  /** A member is still being asked for the first time. */
  readonly isPending: boolean;
}

export type ExistingObserved = RestoreObserved & SafetyFacts & ExistingFacts;

/** Once the cluster is known to exist. */
export type WithCluster = ExistingObserved & { readonly target: Live<RaftCluster> };

/** Why a restore does not begin. */
export interface Obstacle extends RunExplanation {
  /** It does not pass. */
  readonly isFinal?: boolean;
  /** It passes once `spec.acknowledge` has this value. */
  readonly acknowledge?: string;
}

export const isObstacle = (found: object): found is Obstacle => 'message' in found;

/** A user has stopped the operator's work on the cluster, or its members. */
export function suspensionOf(target: Live<RaftCluster>): Obstacle | undefined {
  const cluster = `RaftCluster "${target.metadata.name}"`;
  if (target.spec.paused)
    return { reason: 'ClusterPaused', message: `${cluster} is paused: the restore goes on once it is not` };
  if (!hibernates(target)) return undefined;
  return {
    reason: 'ClusterHibernated',
    message: `${cluster} hibernates (spec.replicas is 0): the restore goes on once it runs`,
  };
}

/** Whether this is the cluster that the restore was made for, and not a later one of its name. */
export function isOrderedFor({ status }: Live<RaftRestore>, { metadata }: Live<RaftCluster>): boolean {
  if (metadata.deletionTimestamp !== undefined) return false;
  if (status?.orderedFor) return status.orderedFor.uid === metadata.uid;
  // A stored status may name no UID.
  return (
    status?.replacement === undefined || metadata.creationTimestamp <= (status.startTime ?? metadata.creationTimestamp)
  );
}
