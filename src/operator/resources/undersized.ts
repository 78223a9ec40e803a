/** Whether members have outgrown their memory limit or their disks. They may serve, and still fail at their next start. Pure. */
import type { RaftCluster } from '../../api/cluster.ts';
import { findCondition, type Observation } from '../../api/conditions.ts';
import { profileOf } from '../../engines/register.ts';
import type { PersistentVolumeClaim } from '../../kube/kinds.ts';
import type { Live } from '../../kube/objects.ts';
import { quantity } from '../../kube/quantity.ts';
import type { Dependencies } from './dependencies.ts';
import { memberPods } from './pod-template-merge.ts';

interface Seen extends Pick<Dependencies, 'settings'> {
  readonly cluster: Live<RaftCluster>;
  readonly disks: readonly PersistentVolumeClaim[];
  /** See `VersionCounts.ask`. */
  readonly versions?: number | undefined;
}

type Shortage = Pick<Observation, 'reason' | 'message'>;

const MIB = 2 ** 20;
/** What a member takes without data. */
const EMPTY_BYTES = 64 * MIB;
/** The newest values and entries of the log, which a member has in memory too. */
const MAX_BUFFERED_BYTES = 128 * MIB;

/** The condition `Undersized`, which a cluster has only while it is true. */
export function findUndersized(seen: Seen): Observation | undefined {
  const shortage = findMemoryShortage(seen) ?? findDiskShortage(seen);
  return shortage && { type: 'Undersized', status: 'True', reason: shortage.reason, message: shortage.message };
}

function findMemoryShortage({ cluster, settings, versions }: Seen): Shortage | undefined {
  const limit = memberPods(settings, cluster.spec).resources?.limits?.['memory'];
  if (limit === undefined || versions === 0) return undefined;
  if (versions === undefined) return recallMemoryShortage(cluster);
  const buffered = Math.min(cluster.status?.sizeBytes ?? 0, MAX_BUFFERED_BYTES);
  const needed = EMPTY_BYTES + buffered + versions * profileOf(cluster.spec.engine.type).needs.bytesPerVersion;
  if (needed <= (quantity(limit) ?? needed)) return undefined;
  return {
    reason: 'MemoryLow',
    message: `spec.podTemplate.resources.limits.memory is ${limit}. With this many keys and older versions, a member may run out of memory when it starts and catches up. Set the limit to ${suggestSize(needed)}, or delete keys and compact the cluster`,
  };
}

/** Members that have run out of memory count no keys. */
function recallMemoryShortage({ metadata, status }: RaftCluster): Shortage | undefined {
  const before = findCondition(status?.conditions, 'Undersized');
  return before?.reason === 'MemoryLow' && before.observedGeneration === metadata.generation ? before : undefined;
}

function findDiskShortage({ cluster: { spec, status }, disks }: Seen): Shortage | undefined {
  const { copiesOnDisk } = profileOf(spec.engine.type).needs;
  const needed = copiesOnDisk * (status?.sizeBytes ?? 0);
  const isEnough = (size: string | number = 0) => needed <= (quantity(size) ?? 0);
  // A volume may be larger than its claim asks for.
  if (isEnough(spec.storage.size) || disks.every((disk) => isEnough(disk.status?.capacity?.['storage'])))
    return undefined;
  return {
    reason: 'DiskLow',
    message: `spec.storage.size is ${spec.storage.size}, and a member needs ${copiesOnDisk} times its data to write a snapshot, or to get one after its start. Set the size to ${suggestSize(needed + 512 * MIB)}, or compact and defragment the cluster`,
  };
}

/** Leaves room to grow, in coarse steps: the status is written whenever a message changes. */
function suggestSize(neededBytes: number): string {
  const mebibytes = (1.25 * neededBytes) / MIB;
  return mebibytes > 768 ? `${Math.ceil(mebibytes / 1024)}Gi` : `${256 * Math.ceil(mebibytes / 256)}Mi`;
}
