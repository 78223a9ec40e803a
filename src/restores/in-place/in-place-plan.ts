/**
 * The first half of a restore into an existing cluster: what it is to hold is found and verified, and a snapshot is taken of what it holds.
 * Until then clients notice nothing, and nothing has changed. Pure.
 */

import { hibernates, isExternal } from '../../api/cluster.ts';
import { findCondition, isTrue } from '../../api/conditions.ts';
import { targetName } from '../../api/restore.ts';
import { lockedAgainst, releaseLock } from '../../controllers/lock.ts';
import { DISK } from '../../controllers/names.ts';
import { notFound } from '../../controllers/not-found.ts';
import { inUnits } from '../../controllers/units.ts';
import { quantity } from '../../kube/quantity.ts';
import { planEnd, planWait } from '../restore-status.ts';
import type { RestorePlan } from '../restore-types.ts';
import { phrasesOfExisting } from '../restore-types.ts';
import { planSafetySnapshot } from '../source/safety-snapshot.ts';
import { planSource } from '../source/verifying-archive.ts';
import type { InPlaceObserved } from './in-place-types.ts';
import { findMomentInMembers } from './moment-in-members.ts';
import { type Goal, mayHave, planReplacement } from './replacing-data.ts';

interface Obstacle {
  readonly reason: string;
  readonly message: string;
  /** It does not pass. */
  readonly final?: boolean;
}

const memberOf = (disk: string): string => disk.slice(DISK.length + 1);

const isObstacle = (found: object): found is Obstacle => 'message' in found;

export function planInPlace(observed: InPlaceObserved, now: Date): RestorePlan {
  const { target, restore } = observed;
  const { status } = restore;
  // The restore would hold up the deletion of its namespace.
  if (status?.replacement && (!target || isGone(target, status.startTime)))
    return planEnd(
      observed,
      'Failed',
      `RaftCluster "${targetName(restore)}" was deleted while its data were replaced`,
      now,
    );
  const goal = goalOf(observed, now);
  if (status?.replacement) return planReplacement(observed, goal && !isObstacle(goal) ? goal : undefined, now);
  const held = obstacle(observed) ?? (goal && isObstacle(goal) ? goal : undefined);
  if (held) return stop(observed, held, now);
  if (goal === undefined) return readSource(observed, now);
  return (
    planSafetySnapshot(observed, restore.spec.target.cluster?.safetyStoreName, now) ??
    planReplacement(observed, goal as Goal, now)
  );
}

/** A cluster that was created after the restore began is another one. */
function isGone({ metadata }: NonNullable<InPlaceObserved['target']>, startTime = metadata.creationTimestamp): boolean {
  return metadata.deletionTimestamp !== undefined || Date.parse(metadata.creationTimestamp) > Date.parse(startTime);
}

function stop(observed: InPlaceObserved, { reason, message, final }: Obstacle, now: Date): RestorePlan {
  const plan = final
    ? planEnd(observed, 'Rejected', `${message}. Nothing was changed`, now)
    : planWait(observed, reason, message, now);
  return { actions: [...plan.actions, ...releaseLock(observed.target, observed.restore)] };
}

/** Why the cluster's data cannot be replaced now. */
function obstacle({ restore, target, disks, kept = 0 }: InPlaceObserved): Obstacle | undefined {
  const name = targetName(restore);
  const cluster = `RaftCluster "${name}"`;
  if (!target || target.metadata.deletionTimestamp !== undefined)
    return {
      reason: 'ClusterNotFound',
      message: `spec.target.cluster.name: ${notFound('RaftCluster', { ...restore.metadata, name })}. To create it from the snapshot, use spec.target.newCluster in another RaftRestore`,
    };
  if (isExternal(target))
    return {
      reason: 'ClusterIsExternal',
      message: `${cluster} runs outside of this operator, which cannot replace its data. Use spec.target.newCluster in another RaftRestore`,
      final: true,
    };
  const { metadata, spec, status } = target;
  if (metadata.beyond !== undefined) return { reason: 'SpecNotKnown', message: metadata.beyond };
  if (spec.paused)
    return { reason: 'ClusterPaused', message: `${cluster} is paused: the restore goes on once it is not` };
  if (hibernates(target))
    return {
      reason: 'ClusterHibernated',
      message: `${cluster} hibernates (spec.replicas is 0): the restore goes on once it runs`,
    };
  if (!status?.formed)
    return {
      reason: 'ClusterNotReady',
      message: `${cluster} is still being started or restored: the restore goes on after that`,
    };
  const operation = lockedAgainst(target, restore);
  if (operation)
    return {
      reason: 'WaitingForOperation',
      message: `${operation.holder ?? cluster} is in progress (${operation.type}): the restore goes on after that`,
    };
  const available = findCondition(status.conditions, 'Available');
  if (available?.status !== 'True')
    return {
      reason: 'QuorumLost',
      message: `${cluster} does not serve, so its members cannot agree on anything: ${available?.message}. To have the data now, use spec.target.newCluster in another RaftRestore`,
    };
  const size = Math.min(...disks.flatMap((disk) => quantity(String(disk.status?.capacity?.storage ?? '')) ?? []));
  const needed = roomFor(target, kept);
  return size < needed
    ? {
        reason: 'VolumesTooSmall',
        message: `the members keep their present data beside the restored ones, and need up to ${inUnits(needed)} for that, while a volume of ${cluster} has ${inUnits(size)}: set spec.storage.size to more, and the restore goes on`,
      }
    : undefined;
}

const LOG_BYTES = 512 * 2 ** 20;

/**
 * Three states are on a volume at most: the present one, the restored one, and the present one again if something goes wrong. Those that earlier
 * restores have put aside come on top. The embedded engine has each state in up to two snapshots.
 */
function roomFor({ spec, status }: NonNullable<InPlaceObserved['target']>, kept: number): number {
  return (3 + kept) * (spec.engine.type === 'Embedded' ? 2 : 1) * (status?.sizeBytes ?? 0) + LOG_BYTES;
}

/** What the cluster is to hold. Undefined: that has to be found out first. */
function goalOf(observed: InPlaceObserved, now: Date): Goal | Obstacle | undefined {
  const { restore, target, undone, disks } = observed;
  const { source } = restore.spec;
  const { archive, conditions, moment, replacement } = restore.status ?? {};
  const current = target?.status?.lineage ?? 1;
  if (source.undoOf !== undefined) {
    const { origin } = replacement?.lineage ?? {};
    if (origin?.until !== undefined) return { origin, revision: origin.until };
    const { lineage, before, undoUntil } = undone?.status?.replacement ?? {};
    const name = `RaftRestore "${source.undoOf}"`;
    if (!undone)
      return {
        reason: 'RestoreNotFound',
        message: `spec.source.undoOf: ${notFound('RaftRestore', { ...restore.metadata, name: source.undoOf })}`,
      };
    if (undone.status?.completionTime === undefined)
      return { reason: 'WaitingForRestore', message: `${name} has not ended yet: it is undone after that` };
    const problem =
      before === undefined || undoUntil === undefined || targetName(undone) !== targetName(restore)
        ? `${name} has not replaced the data of RaftCluster "${targetName(restore)}"`
        : now.getTime() > Date.parse(undoUntil)
          ? `the members kept the data of before ${name} until ${undoUntil}`
          : lineage?.number !== current
            ? `the data of RaftCluster "${targetName(restore)}" were replaced again after ${name}, and only the last RaftRestore can be undone`
            : disks.length > 0 && !disks.some(({ metadata }) => mayHave(observed, memberOf(metadata.name)))
              ? `all volumes of RaftCluster "${targetName(restore)}" are newer than ${name}, so none has the data of before`
              : undefined;
    if (problem !== undefined) return { reason: 'NothingToUndo', message: problem, final: true };
    return { origin: { aside: before!.lineage, until: before!.revision }, revision: before!.revision };
  }
  if (!isTrue(conditions, 'Verified') || archive?.revision === undefined) return undefined;
  const { storeName, key, checksum, revision, keys, hash } = archive;
  const isFromMembers = storeName === undefined || key === undefined;
  // Another restore has replaced the data in which the moment was found.
  if (isFromMembers && replacement === undefined && (moment?.lineage ?? current) !== current) return undefined;
  const origin = isFromMembers
    ? { aside: moment?.lineage ?? current, until: revision }
    : { archive: { storeName, key, checksum }, ...(source.moment && !source.moment.last ? { until: revision } : {}) };
  return { origin, revision, keys, hash };
}

function readSource(observed: InPlaceObserved, now: Date): RestorePlan {
  const { restore, target } = observed;
  const { moment } = restore.spec.source;
  if (moment && moment.storeName === undefined) return findMomentInMembers(observed, moment, now);
  return planSource(observed, { name: targetName(restore), spec: target!.spec, phrases: phrasesOfExisting }, now);
}
