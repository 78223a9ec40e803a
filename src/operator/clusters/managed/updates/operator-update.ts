/**
 * When clusters replace members only because the operator was updated: in their maintenance windows, a few clusters at
 * a time, and no further once it has done harm. Changes that users make to a cluster do not wait for any of this.
 */

import type { RaftCluster, RaftClusterSpec } from '../../../../api/cluster.ts';
import { timestamp } from '../../../../api/timestamp.ts';
import { MINUTE_MS } from '../../../../base/time-units.ts';
import { version } from '../../../../base/version.ts';
import { profileOf } from '../../../../engines/register.ts';
import { type Key, keyOf, type Live } from '../../../../kube/objects.ts';
import type { Progress, ProgressReason } from '../../../resources/conditions/progress-reasons.ts';
import type { Dependencies } from '../../../resources/dependencies.ts';
import { clusterNames } from '../../../resources/names.ts';
import { hashOf } from '../../../runtime/manifests.ts';
import { latestDue, nextAfter, readSchedule, ScheduleError } from '../../../schedule/index.ts';
import type { ClusterWork } from '../cluster-step.ts';
import type { MemberObserved } from '../members/cluster-members.ts';
import { type Fitness, isHopeless, quorumLost, type UnfitMember, unfit } from '../members/quorum.ts';
import { hasSameSettings, imageOf, type WantedTemplate } from './template-revision.ts';

export type OperatorUpdate = NonNullable<NonNullable<RaftCluster['status']>['operatorUpdate']>;

/** One cluster, as the others see it. */
export interface UpdatingCluster {
  /** `namespace/name`. */
  readonly key: string;
  /** It cannot write while one of its members restarts. */
  readonly isSmall: boolean;
  readonly operatorUpdate?: OperatorUpdate;
  /** A member that was replaced does not come back. */
  readonly isStuck: boolean;
}

export interface UpdatePace {
  /** The update in question: what clusters report of another one proves nothing. */
  readonly update: string;
  /** How many clusters replace members at the same time. */
  readonly atOnce: number;
  /** How long a small cluster waits before it begins, so that larger ones have time to say that they wait, too. */
  readonly settleMs: number;
  readonly others: readonly UpdatingCluster[];
}

export interface TurnInput extends Fitness {
  readonly wanted: WantedTemplate;
  /** The image that members should run. */
  readonly image: string;
  /** How far other clusters are; absent: there are none. */
  readonly pace?: () => UpdatePace;
}

export interface Turn {
  /** What other clusters see of this one's progress. */
  readonly operatorUpdate?: OperatorUpdate;
  readonly waiting?: Progress;
  readonly recheckMs?: number;
}

export const SETTLE_MS = 10_000;

/** A cluster counts as stuck after this long for each of its members. */
const STUCK_AFTER_MS = 10 * 60_000;

/**
 * One stuck cluster is tolerated, and one more for every ten updated. Beyond that the update is at fault, and it stops.
 */
const GOOD_FOR_EACH_STUCK = 10;

/** A cluster that is done wakes those that wait for it. No event reports that a cluster is stuck. */
const RECHECK_MS = 60_000;
const LONGEST_MS = 3_600_000;

/**
 * Changes that users ask for begin at once, and so do repairs. If members are outdated only because of an update of the
 * operator, they are replaced when it is their cluster's turn.
 */
export function turnOf(input: TurnInput, old: readonly MemberObserved[]): Turn {
  const { cluster, members, wanted, formed, pace } = input;
  if (!formed || pace === undefined || !old.every(({ pod }) => hasSameSettings(pod!, wanted))) return {};
  const before = cluster.status?.operatorUpdate;
  const begun = hasBegun(before) ? before : undefined;
  const troubles = members.map((member) => unfit(member, input)).filter((member) => member !== undefined);
  // The operator waits for a member that it has replaced, even outside the maintenance window.
  const isReturning = begun !== undefined && troubles.some(({ member }) => !old.includes(member));
  const isRepair = (quorumLost(input) && !input.isFrozen) || members.some(({ pod }) => pod && isHopeless(pod));
  if (isReturning || isRepair) return { operatorUpdate: begun };
  return timeOf(input, pace(), troubles[0], setting(input, old[0]!));
}

const withoutTag = (image: string | undefined) => image?.replace(/:[^:/]*$/, '');

/**
 * What to set to keep what members run, if the update brings another image. A fixed version still gets new flags and
 * registries.
 */
function setting({ cluster, image }: TurnInput, { pod, status }: MemberObserved): string | undefined {
  const running = imageOf(pod!);
  if (running === image) return undefined;
  const hasVersion = profileOf(cluster.spec.engine.type).repository !== undefined;
  return hasVersion && status !== undefined && withoutTag(running) === withoutTag(image)
    ? `spec.engine.version to ${status.version}`
    : `spec.engine.image to ${running}`;
}

/** `keeps`: the setting that keeps members as they are. */
function timeOf({ cluster, now }: TurnInput, pace: UpdatePace, unwell: UnfitMember | undefined, keeps?: string): Turn {
  const { maintenanceWindow } = cluster.spec;
  const { operatorUpdate: before, operation } = cluster.status ?? {};
  const wait = (reason: ProgressReason, why: string, recheckMs = RECHECK_MS): Turn => ({
    waiting: { reason, message: describeUpdate(cluster, why, keeps) },
    recheckMs,
  });
  const closed = maintenanceWindow && whyClosed(maintenanceWindow, now);
  if (closed) return wait('OutsideWindow', closed.message, Math.min(closed.opensInMs ?? LONGEST_MS, LONGEST_MS));
  if (hasBegun(before)) return { operatorUpdate: inState(before, before.state, pace.update, now) };
  if (unwell) return wait('UpdateWaits', `${unwell.member.name} comes first: ${unwell.why}`);
  if (operation !== undefined && operation.type !== 'Update')
    return wait('UpdateWaits', `${operation.type} comes first`);
  const operatorUpdate = inState(before, 'Waiting', pace.update, now);
  const others = waitsFor(updatingClusterOf(cluster, operatorUpdate, now), pace, now);
  if (others === undefined) return { operatorUpdate: inState(before, 'Replacing', pace.update, now) };
  return { operatorUpdate, ...wait('UpdateWaits', others.why, others.recheckMs) };
}

/** Includes the command that updates now, and the setting that keeps what members run. */
function describeUpdate(cluster: RaftCluster, why: string, keeps: string | undefined): string {
  const never = keeps === undefined ? '' : `. To keep what members run: set ${keeps}`;
  return `members still have to be replaced after an update of the operator: ${why}. To do it now: ${restartCommand(cluster)}${never}`;
}

export const restartCommand = ({ metadata: { name, namespace = 'default' } }: RaftCluster): string =>
  `kubectl --namespace=${namespace} rollout restart statefulset/${clusterNames(name).statefulSet}`;

/**
 * The progress of an operator update once no member is outdated. Members that users had replaced meanwhile prove
 * nothing about it.
 */
export function endOf({ cluster, members, wanted, now }: TurnInput, work: ClusterWork): OperatorUpdate | undefined {
  const before = cluster.status?.operatorUpdate;
  if (!hasBegun(before)) return before?.state === 'Done' ? before : undefined;
  if (members.some(({ pod }) => pod && !hasSameSettings(pod, wanted))) return undefined;
  return (work.operation ?? work.waiting) ? progressOf(before, work, now) : inState(before, 'Done', before.update, now);
}

/** `waiting` is set if a replaced member does not come back. */
export function progressOf(
  operatorUpdate: OperatorUpdate | undefined,
  { waiting }: ClusterWork,
  now: Date,
): OperatorUpdate | undefined {
  if (!hasBegun(operatorUpdate)) return operatorUpdate;
  return inState(operatorUpdate, waiting === undefined ? 'Replacing' : 'Stuck', operatorUpdate.update, now);
}

/** Whether members have been, or are being, replaced for the update. */
export function hasBegun(
  operatorUpdate: OperatorUpdate | undefined,
): operatorUpdate is OperatorUpdate & { readonly state: 'Replacing' | 'Stuck' } {
  return operatorUpdate?.state === 'Replacing' || operatorUpdate?.state === 'Stuck';
}

/** Keeps `since` while the state stays the same. */
function inState(
  before: OperatorUpdate | undefined,
  state: OperatorUpdate['state'],
  update: string,
  now: Date,
): OperatorUpdate {
  return before?.state === state && before.update === update ? before : { update, state, since: timestamp(now) };
}

export type MaintenanceWindow = NonNullable<RaftClusterSpec['maintenanceWindow']>;

/** Errors in the window that the API server cannot detect. */
export function windowProblem({ schedule, timeZone }: MaintenanceWindow): string | undefined {
  const parsed = readSchedule(schedule, timeZone);
  return parsed instanceof ScheduleError ? `spec.maintenanceWindow: ${parsed.message}` : undefined;
}

/** Why the window is closed, and when it opens. Undefined: it is open. */
function whyClosed(window: MaintenanceWindow, now: Date): { message: string; opensInMs?: number } | undefined {
  const parsed = readSchedule(window.schedule, window.timeZone);
  if (parsed instanceof ScheduleError) return { message: `spec.maintenanceWindow never opens: ${parsed.message}` };
  const since = new Date(now.getTime() - window.durationMinutes * MINUTE_MS);
  if (latestDue(parsed, since, now) !== undefined) return undefined;
  const next = nextAfter(parsed, now);
  if (next === undefined) return { message: `spec.maintenanceWindow never opens: ${window.schedule} names no date` };
  return {
    message: `spec.maintenanceWindow opens at ${next.toISOString().slice(0, 16)}Z`,
    opensInMs: next.getTime() - now.getTime(),
  };
}

export function updatingClusterOf(
  cluster: Live<RaftCluster>,
  operatorUpdate: OperatorUpdate | undefined,
  now: Date,
): UpdatingCluster {
  const { status, spec } = cluster;
  const size = status?.size ?? spec.replicas;
  const { state, since = '' } = operatorUpdate ?? {};
  const lasts = now.getTime() - Date.parse(since) > size * STUCK_AFTER_MS;
  return {
    key: keyOf(cluster),
    isSmall: size < 3,
    operatorUpdate,
    isStuck: state === 'Stuck' || (state === 'Replacing' && lasts),
  };
}

/** Why a cluster that has not begun must wait, and when to look again if no event wakes it. Undefined: it may begin. */
export function waitsFor(
  { isSmall, operatorUpdate }: UpdatingCluster,
  { update, atOnce, settleMs, others }: UpdatePace,
  now: Date,
): { readonly why: string; readonly recheckMs?: number } | undefined {
  const stuck = others.filter((other) => other.isStuck);
  const moving = others.filter((other) => other.operatorUpdate?.state === 'Replacing' && !other.isStuck);
  const done = others.filter(
    (other) => other.operatorUpdate?.state === 'Done' && other.operatorUpdate.update === update,
  );
  if (atOnce === 0) return { why: 'the operator updates clusters only when told to (--clusters-at-once=0)' };
  if (stuck.length > 1 + Math.floor(done.length / GOOD_FOR_EACH_STUCK))
    return {
      why: `replaced members do not come back in ${namesOf(stuck)}, and no other cluster is updated before they do`,
    };
  if (moving.length >= atOnce)
    return { why: `${namesOf(moving)} ${moving.length === 1 ? 'is' : 'are'} being updated first` };
  if (!isSmall) return undefined;
  const first = 'clusters that go on serving during an update come first';
  const larger = others.filter((other) => !other.isSmall && other.operatorUpdate?.state === 'Waiting');
  const ahead = [...moving.filter((other) => !other.isSmall), ...larger];
  if (ahead.length > 0) return { why: `${first}: ${namesOf(ahead)}` };
  const leftMs = Date.parse(operatorUpdate?.since ?? now.toISOString()) + settleMs - now.getTime();
  return leftMs > 0 ? { why: `${first}, if there are any`, recheckMs: leftMs } : undefined;
}

/** Three names at most, so that the message stays short. */
function namesOf(clusters: readonly UpdatingCluster[]): string {
  const names = clusters.map(({ key }) => key).sort();
  const more = names.length - 3;
  return more > 0 ? `${names.slice(0, 3).join(', ')} and ${more} more` : names.join(', ');
}

/**
 * What clusters see of each other during an update of the operator. It is in their status, which outlives the operator.
 * The latest plans are remembered as well, so that two clusters that are reconciled side by side do not take the same
 * place.
 */
export class UpdatingClusters {
  readonly #deps: Pick<Dependencies, 'views' | 'settings' | 'clustersAtOnce' | 'settleMs'>;
  readonly #wake: (key: Key) => void;
  readonly #update: string;
  readonly #planned = new Map<Key, OperatorUpdate | undefined>();

  constructor(
    deps: Pick<Dependencies, 'views' | 'settings' | 'clustersAtOnce' | 'settleMs'>,
    wake: (key: Key) => void,
  ) {
    this.#deps = deps;
    this.#wake = wake;
    const { image, repositories } = deps.settings;
    this.#update = hashOf([version, image, repositories]);
  }

  paceOf(key: Key, now: Date): UpdatePace {
    const { clustersAtOnce: atOnce, settleMs } = this.#deps;
    return { update: this.#update, atOnce, settleMs, others: this.#others(key, now) };
  }

  /** To be called with each plan, before the next one is made. */
  planned(key: Key, operatorUpdate: OperatorUpdate | undefined, now: Date): void {
    const before = this.#planned.get(key);
    this.#planned.set(key, operatorUpdate);
    if (before?.state === 'Replacing' && operatorUpdate?.state !== 'Replacing') this.#wakeNext(key, now);
  }

  forget(key: Key, now: Date): void {
    this.planned(key, undefined, now);
    this.#planned.delete(key);
  }

  #others(key: Key, now: Date): UpdatingCluster[] {
    const { views, settings } = this.#deps;
    return views.clusters.cache.list().flatMap((cluster) => {
      const { metadata, status } = cluster;
      const its = keyOf(cluster);
      // Another operator's clusters follow its own pace.
      const isOurs = this.#planned.has(its) || status?.operator === settings.operator;
      if (its === key || !isOurs || metadata.deletionTimestamp !== undefined) return [];
      return updatingClusterOf(cluster, this.#planned.has(its) ? this.#planned.get(its) : status?.operatorUpdate, now);
    });
  }

  #wakeNext(key: Key, now: Date): void {
    const waiting = this.#others(key, now).filter(({ operatorUpdate }) => operatorUpdate?.state === 'Waiting');
    const next = waiting.toSorted((a, b) => Number(a.isSmall) - Number(b.isSmall));
    for (const cluster of next.slice(0, this.#deps.clustersAtOnce)) this.#wake(cluster.key);
  }
}
