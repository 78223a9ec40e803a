/** Plans the next copy for a policy, and the deletion of expired copies. */

import { createHash } from 'node:crypto';
import { type Explanation, findCondition, setCondition } from '../../../api/conditions.ts';
import { type CopiesEntry, retentionOf } from '../../../api/copies.ts';
import { apiVersion } from '../../../api/meta.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { maxRunName, type RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import type { Live } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import { isSound, judgeArchive, lacksKey, newestFirst } from '../../resources/backups/restorable.ts';
import { BASE, CLUSTER, COPIED_BY, INTERIM, MANAGED_BY, SCHEDULED_AT, TAKEN_AT } from '../../resources/labels.ts';
import { STORE_READ_ONLY } from '../../resources/stores/store-readiness.ts';
import { nextTry } from '../../runtime/retry.ts';
import { ageless, goesOf, judge, type Kept, type Retention, ScheduleError } from '../../schedule/index.ts';
import { listHeld } from './holds-plan.ts';
import { keptOf, toRetention } from './kept-runs.ts';
import { good, hasEnded } from './policy-failures.ts';
import type { PolicyVerdict } from './policy-status.ts';
import type { ObservedCopies, PolicyAction, PolicyObserved, Step } from './policy-types.ts';

const COPIED = 'Copied';

type Snapshot = Live<RaftSnapshot>;
type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;

interface StorePlan {
  readonly actions: readonly PolicyAction[];
  readonly waitMs?: number;
  /** Why a copy is missing, or could not be made. */
  readonly trouble?: Explanation | undefined;
  /** Whether there is a good copy. */
  readonly isThere: boolean;
  /** The number of missing copies. */
  readonly missing: number;
}

/** Retention goes by days, and no event tells that a day has passed. */
const LOOK_AGAIN_MS = 3_600_000;

/** `expired`: names of the snapshots that are deleted now. */
export function planCopies(observed: Observed, expired: ReadonlySet<string>, now: Date): Step {
  const { policy, runs, copies } = observed;
  const entries = (policy.spec.copies ?? []).filter(({ storeName }) => storeName !== policy.spec.storeName);
  if (!copies || entries.length === 0) return { status: withoutCopies(policy) };
  const taken = runs.filter(({ metadata, spec }) => spec.copyOf === undefined && !expired.has(metadata.name));
  const held = listHeld(observed, now);
  const plans = entries.map((entry) => planStore({ ...observed, runs: taken }, copies, entry, held, now));
  const waits = plans.flatMap(({ waitMs }) => waitMs ?? []);
  return {
    actions: plans.flatMap(({ actions }) => actions),
    status: statusOf(policy, entries, plans, now),
    again: new Date(now.getTime() + Math.min(LOOK_AGAIN_MS, ...waits)),
  };
}

function planStore(
  { policy, runs, needed, refused, isClockUncertain = false }: Observed,
  { made, obstacles, readySince }: ObservedCopies<RaftSnapshot>,
  entry: CopiesEntry,
  held: ReadonlySet<string>,
  now: Date,
): StorePlan {
  const { storeName } = entry;
  const own = made.filter(({ spec }) => spec.storeName === storeName);
  const rules = readRules(policy, entry);
  const isThere = own.some(good);
  const obstacle = obstacles.get(storeName);
  if (obstacle?.reason === STORE_READ_ONLY) return { actions: [], trouble: obstacle, isThere, missing: 0 };
  if (rules instanceof ScheduleError)
    return { actions: [], trouble: reportFailure(`spec.timeZone: ${rules.message}`), isThere, missing: 0 };
  const named = new Map(own.map((copy) => [copy.metadata.name, copy]));
  const copyOf = (first: Snapshot) => named.get(copyName(first.metadata.name, storeName));
  const due = dueOf(runs, own, copyOf, rules, held, now);

  // A failed copy that is due again stays until then: it tells when it was last tried.
  const remembered = new Set(due.map(copyOf));
  const kept = new Map(own.map((copy): [Kept, Snapshot] => [keptCopy(copy, held, needed), copy]));
  const inForce = isClockUncertain ? ageless(rules) : rules;
  const gone =
    retentionOf(entry, policy.spec.retention).dryRun || policy.metadata.unknownFields !== undefined
      ? []
      : goesOf(judge([...kept.keys()], inForce, now)).map((snapshot) => kept.get(snapshot)!);
  const actions: PolicyAction[] = gone
    .filter((copy) => !remembered.has(copy))
    .map(({ metadata: { name, uid } }) => ({ kind: 'delete', name, uid, why: 'expired' }));

  const running = own.find((copy) => !hasEnded(copy) && copy.metadata.deletionTimestamp === undefined);
  const failed = due.map(copyOf).find((copy) => copy !== undefined);
  let trouble =
    obstacle ??
    troubleWith(running) ??
    troubleWith(failed) ??
    describeLoss(runs.filter(isSound).sort(newestFirst).map(copyOf));
  const missing = due.length + (running ? 1 : 0);
  // One at a time: the newest is worth most, and a store that has just come back is not overloaded.
  if (running) return { actions, trouble, isThere, missing };
  let waitMs: number | undefined;
  for (const first of due) {
    const before = copyOf(first);
    if (before === undefined) {
      const copy = copyManifest(policy, first, entry);
      actions.push({ kind: 'copy', run: copy });
      if (refused?.copy !== undefined)
        trouble ??= reportFailure(
          `RaftSnapshot "${copy.metadata.name}" cannot be created, and the operator tries again: ${refused.copy}`,
        );
      break;
    }
    if (before.metadata.deletionTimestamp !== undefined) continue;
    const again = nextTry(first.status?.completionTime ?? '', before, readySince.get(storeName), now);
    if (again <= now) {
      // Once the failed copy is deleted, its name is free, and it is made again.
      const { name, uid } = before.metadata;
      actions.push({ kind: 'delete', name, uid, why: 'failed' });
      break;
    }
    waitMs = Math.min(waitMs ?? Number.POSITIVE_INFINITY, again.getTime() - now.getTime());
  }
  return { actions, trouble, isThere, missing, ...(waitMs === undefined ? {} : { waitMs }) };
}

function readRules(policy: Live<RaftSnapshotPolicy>, entry: CopiesEntry): Retention | ScheduleError {
  try {
    return toRetention(retentionOf(entry, policy.spec.retention), policy);
  } catch (error) {
    if (error instanceof ScheduleError) return error;
    throw error;
  }
}

/** The snapshots that have no good copy, and whose copy would be kept if it existed; the newest first. */
function dueOf(
  taken: readonly Snapshot[],
  own: readonly Snapshot[],
  copyOf: (first: Snapshot) => Snapshot | undefined,
  rules: Retention,
  held: ReadonlySet<string>,
  now: Date,
): readonly Snapshot[] {
  // Absent copies keep their places here. Otherwise a store that freezes its objects would get the same old copies
  // again and again.
  const there = own.filter(good).map((copy): Kept => {
    const { absence, ...kept } = keptCopy(copy, held);
    return absence ? { ...kept, outcome: 'succeeded' } : kept;
  });
  const wanted = taken
    .filter(isSound)
    .filter((first) => {
      const copy = copyOf(first);
      return copy === undefined || (hasEnded(copy) && !good(copy));
    })
    .map((first) => ({ first, kept: { ...asCopied(first), isHeld: held.has(first.metadata.name) } }));
  const judged = judge<Kept>([...there, ...wanted.map(({ kept }) => kept)], rules, now);
  // Whether a history counts as lost depends on the next snapshot, which may never get a copy. This copy would then
  // expire at once.
  const staysAlone = (kept: Kept) => judge([...there, kept], rules, now).get(kept)!.length > 0;
  return wanted
    .filter(({ kept }) => judged.get(kept)?.some((reason) => reason !== 'earlier' || staysAlone(kept)))
    .sort((a, b) => b.kept.at.getTime() - a.kept.at.getTime())
    .map(({ first }) => first);
}

/** A copy is as old as its data: one that is made later does not count as newer. */
function keptCopy(copy: Snapshot, held: ReadonlySet<string>, needed?: ReadonlySet<string>): Kept {
  const kept = { ...keptOf(copy), isHeld: held.has(copy.metadata.name) };
  return { ...kept, at: takenAt(copy) ?? kept.at, inUse: kept.inUse || needed?.has(copy.metadata.name) };
}

/** A copy that does not exist yet, as retention would see it. Only the rules would keep it. */
function asCopied(first: Snapshot): Kept {
  const { name, at, due, sizeBytes, of, revision, isBase, isInterim, isBeforeCompaction } = keptOf(first);
  return {
    name,
    at,
    due,
    sizeBytes,
    of,
    revision,
    isBase,
    isInterim,
    isBeforeCompaction,
    outcome: 'succeeded',
    deleting: false,
  };
}

/** Reasons of a copy that makes progress, or waits for something that comes by itself. */
const goesOn = new Set(['Running', 'JobStarting', 'LookingForArchive', 'WaitingForSnapshot', 'SnapshotNotFound']);

const reportFailure = (message: string): Explanation => ({ reason: 'CopiesFail', message });

function troubleWith(copy: Snapshot | undefined): Explanation | undefined {
  const complete = findCondition(copy?.status?.conditions, 'Complete');
  if (!copy || !complete || complete.status === 'True' || goesOn.has(complete.reason)) return undefined;
  return reportFailure(`RaftSnapshot "${copy.metadata.name}": ${complete.message}`);
}

/** `copies`: those whose originals can be copied again, the newest first. */
function describeLoss(copies: readonly (Snapshot | undefined)[]): Explanation | undefined {
  // The store reports older copies without their key, until a user accepts their loss.
  const [newest] = copies;
  if (newest && lacksKey(newest)) {
    const message = `no encryption key of RaftSnapshotStore "${newest.spec.storeName}" opens the newest copy, RaftSnapshot "${newest.metadata.name}": add the old key. If that key is lost for good, delete that RaftSnapshot, and the policy makes the copy again`;
    return { reason: 'CopyLacksKey', message };
  }
  const lost = copies.find((copy) => copy && judgeArchive(copy) === 'Missing');
  if (lost === undefined) return undefined;
  const message = `RaftSnapshotStore "${lost.spec.storeName}" no longer has the archive of RaftSnapshot "${lost.metadata.name}": delete that RaftSnapshot, and the policy makes the copy again`;
  return { reason: 'ArchiveMissing', message };
}

function withoutCopies({ status }: Live<RaftSnapshotPolicy>): Step['status'] {
  const before = status?.conditions;
  return findCondition(before, COPIED) && { conditions: before?.filter(({ type }) => type !== COPIED) };
}

/** Undefined if there is nothing new to say. */
function statusOf(
  { metadata, spec, status }: Live<RaftSnapshotPolicy>,
  entries: readonly CopiesEntry[],
  plans: readonly StorePlan[],
  now: Date,
): Step['status'] {
  const troubles = plans.flatMap(({ trouble }) => trouble ?? []);
  const missing = plans.reduce((sum, plan) => sum + plan.missing, 0);
  const before = findCondition(status?.conditions, COPIED);
  // While a failed copy is tried again, the condition keeps its failure.
  if (troubles.length === 0 && missing > 0 && before?.reason === 'CopiesFail') return undefined;
  const [first] = troubles;
  const verdict: PolicyVerdict = first
    ? { status: 'False', reason: first.reason, message: troubles.map(({ message }) => message).join('; ') }
    : soFar(spec.clusterName, entries, plans);
  const condition = { type: COPIED, ...verdict, observedGeneration: metadata.generation };
  return { conditions: setCondition(status?.conditions, condition, now) };
}

/** The condition if nothing has gone wrong. */
function soFar(clusterName: string, entries: readonly CopiesEntry[], plans: readonly StorePlan[]): PolicyVerdict {
  const stores = entries.map(({ storeName }) => `"${storeName}"`).join(', ');
  if (plans.some(({ missing }) => missing > 0))
    return {
      status: 'Unknown',
      reason: 'Copying',
      message: `snapshots are being copied to RaftSnapshotStore ${stores}`,
    };
  if (!plans.every(({ isThere }) => isThere))
    return { status: 'Unknown', reason: 'NoSnapshotYet', message: 'no snapshot to copy yet' };
  return {
    status: 'True',
    reason: 'AllCopied',
    message: `the snapshots of RaftCluster "${clusterName}" are in RaftSnapshotStore ${stores} too`,
  };
}

/** A snapshot has one copy in each store, so the name is made from both. */
export function copyName(first: string, storeName: string): string {
  const name = `${first}-${storeName}`;
  if (name.length <= maxRunName && !name.includes('.')) return name;
  const digest = createHash('sha256').update(name).digest('hex').slice(0, 8);
  return `${first.slice(0, maxRunName - digest.length - 1)}-${digest}`;
}

export function copyManifest(
  { metadata, spec }: Live<RaftSnapshotPolicy>,
  first: Live<RaftSnapshot>,
  { storeName, lockDays }: CopiesEntry,
): ManifestOf<RaftSnapshot['spec']> {
  const scheduled = first.metadata.annotations?.[SCHEDULED_AT];
  return {
    apiVersion,
    kind: 'RaftSnapshot',
    metadata: {
      name: copyName(first.metadata.name, storeName),
      namespace: metadata.namespace ?? 'default',
      labels: { [MANAGED_BY]: 'raftsman', [COPIED_BY]: metadata.name, [CLUSTER]: first.spec.clusterName },
      annotations: {
        [TAKEN_AT]: timestamp(keptOf(first).at),
        ...(scheduled === undefined ? {} : { [SCHEDULED_AT]: scheduled }),
        ...(keptOf(first).isBase && { [BASE]: 'true' }),
        ...(keptOf(first).isInterim && { [INTERIM]: first.metadata.annotations![INTERIM]! }),
      },
    },
    spec: {
      clusterName: first.spec.clusterName,
      storeName,
      copyOf: first.metadata.name,
      deletionPolicy: spec.deletionPolicy,
      ...(lockDays === undefined ? {} : { lockDays }),
    },
  };
}

/** When the original of this copy was complete. */
function takenAt({ metadata }: Live<RaftSnapshot>): Date | undefined {
  return timeOf(metadata.annotations?.[TAKEN_AT]);
}
