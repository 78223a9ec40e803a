/** The input and the output of a policy's plan. */

import type { Explanation } from '../../../api/conditions.ts';
import type { KeyDrop } from '../../../api/key-drop.ts';
import type { RunStatus, ScheduledPolicy, ScheduledPolicyStatus, ScheduledRun } from '../../../api/scheduled.ts';
import type { SeenDeletions } from '../../../archives/contract/follow-report.ts';
import type { EventInput } from '../../../kube/contract.ts';
import type { Live, Manifest } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import type { SpaceObserved } from '../../compaction/near-quota-plan.ts';
import type { CountedKeys } from '../../resources/key-drops/key-counts.ts';
import type { Kept, Retention } from '../../schedule/index.ts';
import type { Failures } from './policy-failures.ts';
import type { PolicyVerdict } from './policy-status.ts';
import type { RestoreTime } from './restore-times.ts';

/** What a policy makes, and how many of these runs it keeps: the difference between one kind of policy and another. */
export interface RunKind<P extends ScheduledPolicy, R extends ScheduledRun> {
  /** What one run is called, such as `snapshot`. */
  readonly run: string;
  /** The reason of the event that a run has been made: `SnapshotScheduled`. */
  readonly scheduledReason: string;
  /** The field of the status that names the last run. */
  readonly lastName: string;
  make(policy: Live<P>, name: string, scheduled: Date, now: Date): ManifestOf<Partial<R['spec']>>;
  /** Throws `ScheduleError` if the time zone is unknown, since days and weeks are counted in it. */
  retention(policy: Live<P>): Retention;
  /** Whether a run that has ended always stays, because no other object has its information. */
  stays?(run: Live<R>): boolean;
  /** Gives each run as retention sees it. */
  kept(observed: PolicyObserved<P, R>, now: Date): (run: Live<R>) => Kept;
  /** Good runs of users that make up for the policy's failed ones. */
  standIns?(observed: PolicyObserved<P, R>): readonly Live<R>[];
  /** For runs that tell users why they are kept. */
  readonly shown?: ShownRetention<P, R>;
  /** Takes the runs that are no longer the policy's out of all further planning. */
  setAside?(observed: PolicyObserved<P, R>): { observed: PolicyObserved<P, R>; actions: readonly PolicyAction[] };
  /** A run that the schedule does not ask for. */
  extra?(observed: PolicyObserved<P, R>, now: Date, failures: Failures<R>): ExtraRun | undefined;
  /** The steps of the plan that only this kind of policy has. `expired`: names of the runs that the plan deletes. */
  steps?(observed: PolicyObserved<P, R>, expired: ReadonlySet<string>, now: Date): readonly Step[];
}

export interface ExtraRun {
  /** False: it is not needed after all, and only `status` is written. */
  readonly isDue: boolean;
  readonly notBefore?: Date | undefined;
  /** The cause, for the event. */
  readonly why: string;
  /** On the run, in case the status cannot be written. */
  readonly annotations: Readonly<Record<string, string>>;
  /** The fields of the status which record that it has started. */
  readonly status: Readonly<Record<string, unknown>>;
}

/** A part of the plan that does not depend on whether a run is due. */
export interface Step {
  /** What the status records as done: carried out before the status is written. */
  readonly first?: readonly PolicyAction[];
  readonly actions?: readonly PolicyAction[];
  /** Fields of the status. */
  readonly status?: Readonly<Record<string, unknown>> | undefined;
  /** For the condition `Degraded`, unless runs fail. */
  readonly trouble?: Explanation | undefined;
  /** When to look again even if nothing changes. */
  readonly again?: Date | undefined;
}

export interface ShownRetention<P extends ScheduledPolicy, R extends ScheduledRun> {
  /** Whether expired good runs are only listed, and not deleted. */
  isDryRun(policy: Live<P>): boolean;
  /** Why a run stays, as its status says now. */
  keptFor(run: Live<R>): string | undefined;
}

export interface PolicyObserved<P extends ScheduledPolicy, R extends ScheduledRun> {
  readonly policy: Live<P>;
  /** The runs that this policy made. */
  readonly runs: readonly Live<R>[];
  /** All runs of the policy's cluster, also those of users and of other policies. Default: `runs`. */
  readonly ofCluster?: readonly Live<R>[];
  /** Why no run can be created at all. */
  readonly obstacle?: PolicyVerdict | undefined;
  /** How long the run that is due must let those of other policies go first, in milliseconds; undefined: it begins. */
  readonly waitOf?: ((run: Manifest, scheduled: Date) => number | undefined) | undefined;
  /** Why Kubernetes refused something at the last try. */
  readonly refused?: Refused;
  /** Names of runs and copies that must not be deleted now, as when a restore reads them. */
  readonly needed?: ReadonlySet<string>;
  /** Names of runs that another cluster may still need. They stay when they expire, and cost no other run its place. */
  readonly shared?: ReadonlySet<string>;
  /** Absent: this kind of run has no copies. */
  readonly copies?: ObservedCopies<R>;
  /**
   * The store has no room for the next run, and deleting makes some: the run that the next one would push out is
   * deleted first.
   */
  readonly full?: boolean;
  /**
   * The ID that a restore or a recovery has given the cluster. Absent until the cluster serves, and while its lock is
   * held.
   */
  readonly restoredClusterId?: string | undefined;
  /** Since when the store is ready, while archives from before its creation may still lack their RaftSnapshots. */
  readonly searchesSince?: string | undefined;
  /** The cluster may have started without data that the store has. */
  readonly mayLackData?: boolean | undefined;
  /** A compaction near the quota waits for a snapshot of this policy. */
  readonly isAwaited?: boolean | undefined;
  /** The restores that people asked for, which may have changed the number of keys. */
  readonly restoreTimes?: readonly RestoreTime[];
  /** Absent until the operator has counted the cluster's keys. */
  readonly counted?: CountedKeys | undefined;
  /** As the Job for changes reports them. */
  readonly followed?: SeenDeletions | undefined;
  /** The drops in the policy's status that are of a cluster which it named before. */
  readonly formerDrops?: readonly KeyDrop[] | undefined;
  /** Absent: the policy does not watch its cluster's quota. */
  readonly space?: SpaceObserved | undefined;
  /** The scheduled time, in milliseconds since 1970, that was already reported as missed. */
  readonly reportedLate?: number;
  /** The clock may be ahead: no run is deleted because of its age. */
  readonly isClockUncertain?: boolean;
}

export interface Refused {
  /** To create the run that is due. */
  readonly run?: string | undefined;
  /** To create a copy. */
  readonly copy?: string | undefined;
  /** To delete an expired run or copy. */
  readonly deletion?: string | undefined;
}

/** The copies of a policy's runs in other stores. */
export interface ObservedCopies<R extends ScheduledRun> {
  /** All that were made for this policy. */
  readonly made: readonly Live<R>[];
  /** Why stores accept no copies at present, by the names of the stores. */
  readonly obstacles: ReadonlyMap<string, Explanation>;
  /** Since when each store is ready, by its name. */
  readonly readySince: ReadonlyMap<string, string>;
}

export interface RunPatch {
  readonly metadata: { readonly [Field in 'annotations' | 'labels']?: Readonly<Record<string, string>> };
  readonly spec?: Readonly<Record<string, unknown>>;
}

type Why = 'expired' | 'replaced' | 'failed';

export type PolicyAction =
  /** Creates the run that is due. */
  | { readonly kind: 'create'; readonly run: Manifest }
  | { readonly kind: 'copy'; readonly run: Manifest }
  /** Marks a run whose archive is to be verified. */
  | { readonly kind: 'prove'; readonly run: Live<ScheduledRun>; readonly status: RunStatus }
  /** `replaced`: the run that is due takes its place. `failed`: a copy is made again, under the same name. */
  | { readonly kind: 'delete'; readonly name: string; readonly uid: string; readonly why: Why }
  /** A merge patch for a run or a copy. */
  | { readonly kind: 'patch'; readonly name: string; readonly uid: string; readonly patch: RunPatch }
  /** Writes on a run why it stays. */
  | { readonly kind: 'keptFor'; readonly name: string; readonly uid: string; readonly keptFor: string | undefined }
  | { readonly kind: 'reportedLate'; readonly scheduled: Date }
  | { readonly kind: 'status'; readonly status: ScheduledPolicyStatus }
  | { readonly kind: 'event'; readonly event: EventInput };

export interface PolicyPlan {
  /** Carried out in this order (carry-out.ts). */
  readonly actions: readonly PolicyAction[];
  readonly requeueAfterMs?: number;
}
