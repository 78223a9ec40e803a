/**
 * Which disks are to be replaced. Pure.
 *
 * It is not enough that a disk differs from spec: a user may have enlarged it by hand, long ago. Spec has changed only
 * if it differs from the StatefulSet's template. Disks are marked then, since that template is replaced first.
 */
import type { RaftCluster } from '../../../../api/cluster.ts';
import type { PersistentVolumeClaim } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { quantity } from '../../../../kube/quantity.ts';
import { OUTDATED, REPLACE } from '../../../resources/labels.ts';
import { diskNames, diskOf, ordinalOf } from '../../../resources/names.ts';
import { type Born, capacityOf, requestOf } from './disks.ts';

type Disk = Live<PersistentVolumeClaim>;

/** Whether a size is above that in spec. */
export const isAboveSpec = ({ spec }: RaftCluster, size: string | undefined): boolean =>
  (quantity(size) ?? 0) > (quantity(spec.storage.size) ?? Number.POSITIVE_INFINITY);

export const hasStorageChanged = (cluster: RaftCluster, born: Born | undefined): boolean =>
  born !== undefined &&
  (born.storageClassName !== cluster.spec.storage.storageClassName || isAboveSpec(cluster, born.size));

/** The value for the annotation `OUTDATED`. Undefined if the disk may stay. */
export function findOutdatedMark(cluster: RaftCluster, born: Born | undefined, disk: Disk): string | undefined {
  const mark = disk.metadata.annotations?.[OUTDATED];
  if (mark === undefined && !hasStorageChanged(cluster, born)) return undefined;
  const [wanted, own] = [cluster.spec.storage.storageClassName, disk.spec.storageClassName];
  if (wanted !== undefined && own !== wanted) return 'class';
  // The operator may not list StorageClasses to find the default. So the disks of the class that spec had named go.
  const wasNamed = mark === 'named-class' || (own !== undefined && own === born?.storageClassName);
  if (wanted === undefined && wasNamed) return 'named-class';
  // A provisioner may round up, and a claim may still ask for a size that it never got.
  const sizes = [requestOf(disk), capacityOf(disk) ?? requestOf(disk)];
  return sizes.every((size) => isAboveSpec(cluster, size)) ? 'size' : undefined;
}

export interface ReplaceOrder {
  readonly member: string;
  /** In milliseconds since 1970. NaN if the annotation names no member of this cluster, or no time. */
  readonly time: number;
}

export function readOrders({ metadata: { name, annotations = {} } }: RaftCluster): ReplaceOrder[] {
  return Object.entries(annotations)
    .filter(([key]) => key.startsWith(REPLACE))
    .map(([key, value]) => {
      const member = key.slice(REPLACE.length);
      const isValid =
        ordinalOf(name, member) !== undefined && /^\d{4}-\d\d-\d\d[T ][\d:.]+(Z|[+-]\d\d:\d\d)$/.test(value.trim());
      // Kubernetes dates a disk in whole seconds.
      return { member, time: isValid ? 1000 * Math.floor(Date.parse(value.trim()) / 1000) : Number.NaN };
    });
}

/** The disk that replaces this one is younger than the order, so each order acts once. `now`: by the API server's clock. */
export const isOrderedAway = (cluster: RaftCluster, { metadata }: Disk, now: number): boolean =>
  readOrders(cluster).some(
    ({ member, time }) =>
      diskOf(member) === metadata.name && Date.parse(metadata.creationTimestamp) < time && time <= now,
  );

export const isDueToGo = (cluster: RaftCluster, born: Born | undefined, disk: Disk, now: number): boolean =>
  findOutdatedMark(cluster, born, disk) !== undefined || isOrderedAway(cluster, disk, now);

/** Whether a plan needs facts about new disks, which cost requests. */
export function getsNewDisks(
  cluster: RaftCluster,
  born: Born | undefined,
  disks: readonly Disk[],
  now: number,
): boolean {
  const regular = diskNames(cluster.metadata.name, cluster.spec.replicas);
  return (
    born !== undefined &&
    disks.some((disk) => regular.includes(disk.metadata.name) && isDueToGo(cluster, born, disk, now))
  );
}
