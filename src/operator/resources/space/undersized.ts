/**
 * Whether members have outgrown their memory limit or their disks. They may serve, and still fail at their next start.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import { findCondition, isTrue, type Observation } from '../../../api/conditions.ts';
import type { PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../dependencies.ts';
import { memberPods } from '../pods/pod-template-merge.ts';
import { findMemoryLimit } from '../pods/pods.ts';
import { describeLimit, type Load, sizeMember } from '../pods/sizing.ts';
import { fitsNewDisks } from './restore-disk.ts';

interface Seen extends Pick<Dependencies, 'settings'> {
  readonly cluster: Live<RaftCluster>;
  readonly pods?: readonly Live<Pod>[];
  readonly disks: readonly PersistentVolumeClaim[];
  /** See `VersionCounts.ask`. */
  readonly load?: Load | undefined;
}

type Shortage = Pick<Observation, 'reason' | 'message'>;

/** The condition `Undersized`, which a cluster has only while it is true. */
export function findUndersized(seen: Seen): Observation | undefined {
  const shortage = findMemoryShortage(seen) ?? findDiskShortage(seen) ?? findRebuildShortage(seen);
  return shortage && { type: 'Undersized', status: 'True', reason: shortage.reason, message: shortage.message };
}

function findMemoryShortage({ cluster, settings, pods = [], load }: Seen): Shortage | undefined {
  const requested = memberPods(settings, cluster.spec).resources?.limits?.['memory'];
  const limit = findMemoryLimit(pods, requested);
  if (limit === undefined || (load?.versions === 0 && load.valueBytes === undefined)) return undefined;
  if (load?.versions === undefined) return recallShortage(cluster, 'MemoryLow');
  const memory = sizeMemory(cluster, limit, load);
  if (memory.fits) return undefined;
  const advice =
    memory.logBytes > memory.bytes / 2
      ? `A member keeps its log in memory, and with values of this size it may run out. Set the limit to ${describeLimit(cluster.spec, memory.suggested)}, or keep fewer entries with spec.log.snapshotThreshold and spec.log.trailingLogs`
      : `With this many keys and older versions, a member may run out of memory when it starts and catches up. Set the limit to ${describeLimit(cluster.spec, memory.suggested)}, or delete keys and compact the cluster`;
  const admitted =
    limit === requested ? '' : `, but members run with ${limit}, from a LimitRange, a webhook or an earlier spec`;
  return {
    reason: 'MemoryLow',
    message: `spec.podTemplate.resources.limits.memory is ${requested ?? 'not set'}${admitted}. ${advice}`,
  };
}

/** What the present data need, and whether they fit this limit. */
export const sizeMemory = ({ spec, status }: RaftCluster, limit: string | number, load: Load) =>
  sizeMember(
    { ...spec, podTemplate: { resources: { limits: { memory: limit } } } },
    { ...load, dataBytes: status?.sizeBytes ?? 0, heapBytes: status?.heapBytes },
  ).memory;

/** Members that have run out of memory or disk tell nothing. */
function recallShortage({ metadata, status }: RaftCluster, reason: string): Shortage | undefined {
  const before = findCondition(status?.conditions, 'Undersized');
  return before?.reason === reason && before.observedGeneration === metadata.generation ? before : undefined;
}

/** Enlarged volumes hide this until the day on which they are lost. */
function findRebuildShortage({ cluster, load }: Seen): Shortage | undefined {
  if (fitsNewDisks(cluster)) return undefined;
  const { spec, status } = cluster;
  const { suggested } = sizeMember(spec, { ...load, dataBytes: status?.sizeBytes }).disk;
  return {
    reason: 'NewDiskTooSmall',
    message: `spec.storage.size is ${spec.storage.size}, which is less than the data. New disks get that size, so a rebuild or a restore after the loss of a disk would be refused. Set the size to ${suggested}`,
  };
}

function findDiskShortage({ cluster, disks, load }: Seen): Shortage | undefined {
  const { spec, status } = cluster;
  const sizeWith = (size: string | number = 0) =>
    sizeMember({ ...spec, storage: { ...spec.storage, size } }, { ...load, dataBytes: status?.sizeBytes ?? 0 }).disk;
  const { fits, bytes, logBytes, suggested } = sizeWith(spec.storage.size);
  // A volume may be larger than its claim asks for.
  if (fits || disks.every((disk) => sizeWith(disk.status?.capacity?.['storage']).fits))
    return load === undefined && !isTrue(status?.conditions, 'Available')
      ? recallShortage(cluster, 'DiskLow')
      : undefined;
  const otherWay = logBytes > bytes / 2 ? '' : ', or compact and defragment the cluster';
  return {
    reason: 'DiskLow',
    message: `spec.storage.size is ${spec.storage.size}, which is too small for a member's data, snapshots and log. Set the size to ${suggested}${otherWay}. A full quota needs ${sizeMember(spec, load).disk.suggested}`,
  };
}
