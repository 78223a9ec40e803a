/** Ask first, shut later: all that is known to keep a restore from ending is found before clients are kept out. */

import { hasDamagedData, hasLostAllData, isExternal, quotaOf } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { targetName } from '../../../api/restore.ts';
import { profileOf } from '../../../engines/register.ts';
import { orderedVersion, parseVersion } from '../../../engines/versions.ts';
import { quantity } from '../../../kube/quantity.ts';
import { listVoters } from '../../health/majority.ts';
import { wantsUsers } from '../../resources/clients/users-state.ts';
import { isReading } from '../../resources/conditions/outcome.ts';
import { findBlock } from '../../resources/conditions/progress-reasons.ts';
import { CONFIRMED } from '../../resources/labels.ts';
import { describeDeletedClaims, listFatalClaims } from '../../resources/members/used-claims.ts';
import { diskOf, memberNames } from '../../resources/names.ts';
import { describeLimit, sizeMember } from '../../resources/pods/sizing.ts';
import { lastLineageOf } from '../../resources/replacement/kept-aside.ts';
import { lockedAgainst } from '../../resources/replacement/lock.ts';
import { storeFor } from '../../resources/stores/store-readiness.ts';
import { formatSize } from '../../resources/words/units.ts';
import type { Obstacle, WithCluster } from '../existing-cluster/existing-cluster.ts';
import { suspensionOf } from '../existing-cluster/existing-cluster.ts';
import type { Goal } from './goal.ts';
import { findSourceObstacle } from './lost-disks.ts';

/** Why the cluster's data cannot be replaced now, whatever they are replaced by. */
export function findInPlaceObstacle(observed: WithCluster, now: Date): Obstacle | undefined {
  const { restore, target, isTemplateUntried } = observed;
  const cluster = `RaftCluster "${targetName(restore)}"`;
  if (isExternal(target))
    return {
      reason: 'ClusterIsExternal',
      message: `${cluster} runs outside of this operator, which cannot replace its data. Use spec.target.newCluster in another RaftRestore. To take a whole Kubernetes back, see docs/recover/control-plane.md`,
      isFinal: true,
    };
  const { metadata, status } = target;
  if (metadata.unknownFields !== undefined) return { reason: 'SpecNotKnown', message: metadata.unknownFields };
  const halted = suspensionOf(target) ?? findOldImage(observed);
  if (halted) return halted;
  if (!status?.formed || (status.lineage !== undefined && status.keptAside === undefined))
    return {
      reason: 'ClusterNotReady',
      message: `${cluster} is still being started or restored: the restore goes on after that`,
    };
  const operation = lockedAgainst(target, restore, now);
  if (operation)
    return {
      reason: 'WaitingForOperation',
      message: `${operation.holder ?? cluster} is in progress (${operation.type}): the restore goes on after that`,
    };
  if (hasLostAllData(target)) return findSourceObstacle(observed);
  const available = findCondition(status.conditions, 'Available');
  if (available?.status !== 'True')
    return {
      reason: 'QuorumLost',
      message: `${cluster} does not serve, so its members cannot agree on anything: ${available?.message}. To have the data now, use spec.target.newCluster in another RaftRestore`,
    };
  const doomed = listFatalClaims(listVoters(target));
  if (doomed.length > 0)
    return {
      reason: 'ClaimDeleted',
      message: `a restore restarts all members of ${cluster}, and ${describeDeletedClaims(doomed)}. The restore goes on once you have replaced ${doomed.join(', ')}`,
    };
  const block = findBlock(status.conditions);
  if (block)
    return {
      reason: 'ClusterNotReady',
      message: `the operator cannot change the members of ${cluster}: ${block.message}`,
    };
  if (!isTemplateUntried) return undefined;
  const progressing = findCondition(status.conditions, 'Progressing');
  // No change of spec is behind an update of the operator, and its window may be days away.
  const isUpdate = progressing?.reason === 'OutsideWindow' || progressing?.reason === 'UpdateWaits';
  const way = isUpdate ? `. Its ${progressing.message}` : ', or once you change spec back';
  return {
    reason: 'WaitingForOperation',
    message: `all members of ${cluster} would start with a change that no member has served with yet: the restore goes on once one does${way}`,
  };
}

const OLDEST_MEMBER = '0.11.0';

/** Older members ignore the rules for leases and users, so they would bring back withdrawn passwords unnoticed. */
function findOldImage({ target: { metadata, spec, status }, settings }: WithCluster): Obstacle | undefined {
  if (spec.engine.type !== 'Embedded') return undefined;
  const old = [spec.engine.image ?? [], status?.image?.split(', ') ?? []].flat().find((image) => {
    const tagged = parseVersion(orderedVersion({ image }, profileOf('Embedded')) ?? '');
    // The operator's own image is this release, whatever its tag says. A suffix such as `-2` names a build.
    return image !== settings.image && tagged && tagged.compareMain(OLDEST_MEMBER) < 0;
  });
  if (old === undefined) return undefined;
  const cure = old === spec.engine.image ? 'Remove spec.engine.image' : 'Let the operator update the members';
  return {
    reason: 'ClusterNotReady',
    message: `RaftCluster "${metadata.name}" has the image ${old}, and a restore in place needs Raftsman ${OLDEST_MEMBER} or newer. ${cure}, and create another RaftRestore once status.image has changed. To have the data now, use spec.target.newCluster in another RaftRestore`,
    isFinal: true,
  };
}

/** Why the members could not start with these data, or could take no writes with them. */
export function goalObstacle(observed: WithCluster, goal: Goal): Obstacle | undefined {
  const incompatibility = versionObstacle(observed, goal);
  if (incompatibility) return incompatibility;
  const found =
    storeObstacle(observed, goal) ??
    quotaObstacle(observed, goal) ??
    memoryObstacle(observed) ??
    findDiskObstacle(observed, goal);
  if (found === undefined || !isReading(observed.restore)) return found;
  // First, since a message may end with a command.
  return {
    ...found,
    message: `compactions of the cluster wait until this restore ends or is deleted, and ${found.message}`,
  };
}

/** A downgrade converts only the present data. An archive was checked when it was verified. */
function versionObstacle({ target: { spec, status } }: WithCluster, { origin }: Goal): Obstacle | undefined {
  const { cannotRestore } = profileOf(spec.engine.type);
  const running = status?.version?.split(', ') ?? [];
  const entry = status?.keptAside?.find(({ lineage }) => lineage === origin.aside);
  const newer = entry?.version?.split(', ').find((wrote) => running.some((runs) => cannotRestore(wrote, runs)));
  if (newer === undefined) return undefined;
  return {
    reason: 'MomentGone',
    message: `the members kept these data aside with version ${newer}, and ${status?.version} cannot open them. Set spec.engine.version to ${newer}, and create another RaftRestore once the members run that version`,
    isFinal: true,
  };
}

function storeObstacle({ restore, store }: WithCluster, { origin: { archive } }: Goal): Obstacle | undefined {
  const found = archive && storeFor('read', store, { ...restore.metadata, name: archive.storeName });
  return (
    found?.reason && { reason: found.reason, message: `the members could not fetch the archive: ${found.message}` }
  );
}

/** Embedded members refuse writes once keys and their versions fill their share of the heap. */
function memoryObstacle({ restore, target, volumes }: WithCluster): Obstacle | undefined {
  const { keys = 0, stateBytes: dataBytes = 0 } = restore.status?.archive ?? {};
  const { maxHeapBytes, heapBytesPerKey = 0 } =
    [...(volumes?.reports.values() ?? [])].find(
      (report) => keys * (report.heapBytesPerKey ?? 0) >= (report.maxHeapBytes ?? Number.POSITIVE_INFINITY),
    ) ?? {};
  if (maxHeapBytes === undefined) return undefined;
  const { suggested } = sizeMember(target.spec, {
    dataBytes,
    versions: keys,
    heapBytes: keys * heapBytesPerKey,
  }).memory;
  return {
    reason: 'MemoryTooSmall',
    message: `the restored data have ${keys} keys, and the memory of the members holds ${Math.floor(maxHeapBytes / heapBytesPerKey)}: every write would be refused. Set spec.podTemplate.resources.limits.memory of RaftCluster "${target.metadata.name}" to ${describeLimit(target.spec, suggested)}, and the restore goes on`,
  };
}

/**
 * etcd counts the size of its file, which shrinks if the moment has much less data. An archive was checked when it was
 * verified.
 */
function quotaObstacle({ restore, target }: WithCluster, { origin, sizeBytes: present }: Goal): Obstacle | undefined {
  const sizeBytes = Math.min(present, restore.status?.archive?.stateBytes ?? present);
  const quota = quotaOf(target);
  if (origin.archive || profileOf(target.spec.engine.type).quotaBounds !== 'sizeBytes' || sizeBytes < quota)
    return undefined;
  return {
    reason: 'QuotaTooSmall',
    message: `the restored database would take up to ${formatSize(sizeBytes)}, and the quota is ${formatSize(quota)}: every write would be refused. Set spec.engine.quotaBytes of RaftCluster "${target.metadata.name}" to more, and the restore goes on`,
  };
}

function findDiskObstacle(observed: WithCluster, { origin, sizeBytes }: Goal): Obstacle | undefined {
  const { target, disks } = observed;
  const { name } = target.metadata;
  const size = target.status?.size ?? target.spec.replicas;
  // Members that have begun with different users make their data once more (comparing-members.ts).
  // Clients can change roles whatever spec says. Then only an earlier restore that took two lineages tells of it.
  const mayRepeat =
    wantsUsers(target) || target.status?.pastRestores?.some(({ lineage, from }) => lineage > from.lineage + 1);
  const { bytesToRenew } = profileOf(target.spec.engine.type);
  const twice = size > 1 && mayRepeat ? 2 * bytesToRenew(sizeBytes, false) : 0;
  const needed = Math.max(bytesToRenew(sizeBytes, origin.archive !== undefined), twice);
  const [least] = memberNames(name, size)
    .flatMap((member) => {
      const disk = disks.find(({ metadata }) => metadata.name === diskOf(member));
      const free = freeBytesOf(observed, member, quantity(String(disk?.status?.capacity?.storage ?? '')));
      return free === undefined ? [] : [{ member, free }];
    })
    .sort((a, b) => a.free - b.free);
  if (least === undefined || least.free >= needed) return undefined;
  const kept = target.status?.keptAside?.filter(({ lineage }) => lineage !== origin.aside) ?? [];
  const [oldest] = kept;
  const giveUp =
    oldest && oldest.lineage < (origin.aside ?? Number.POSITIVE_INFINITY)
      ? `. Or give up the oldest data in status.keptAside: kubectl annotate raftcluster ${name} --namespace ${target.metadata.namespace} --overwrite ${CONFIRMED}=${lastLineageOf(oldest)}`
      : '';
  return {
    reason: 'VolumesTooSmall',
    message: `the members keep their present data beside the restored ones, and need ${formatSize(needed)} for that, while ${formatSize(Math.max(0, least.free))} are free on the volume of ${least.member}: set spec.storage.size of RaftCluster "${name}" to more, and the restore goes on${giveUp}`,
  };
}

/** The room that a member has at its next start, when it has deleted the data that are given up. Undefined: unknown. */
function freeBytesOf(
  { target, volumes }: WithCluster,
  member: string,
  capacity: number | undefined,
): number | undefined {
  if (hasLostAllData(target) && !hasDamagedData(target)) return capacity;
  const { keptAside = [], sizeBytes = 0 } = target.status ?? {};
  const sum = (all: readonly number[]) => all.reduce((total, bytes) => total + bytes, 0);
  const report = volumes?.reports.get(member);
  if (report === undefined)
    return capacity && capacity - sizeBytes - sum(keptAside.map((kept) => kept.sizeBytes ?? sizeBytes));
  const isKept = (lineage: number) =>
    keptAside.some((kept) => kept.lineage <= lineage && lineage <= lastLineageOf(kept));
  const bytesOf = (kept: boolean) =>
    sum(report.aside.filter((other) => isKept(other.lineage) === kept).map(({ bytes }) => bytes));
  const reported = report.freeBytes + bytesOf(false);
  if (!report.isOld) return reported;
  // Since the member's start its data may have grown, and so may its volume.
  const grown = Math.max(0, sizeBytes - report.presentBytes);
  return Math.max(reported, (capacity ?? 0) - report.presentBytes - bytesOf(true)) - grown;
}
