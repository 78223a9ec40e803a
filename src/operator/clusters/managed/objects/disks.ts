/**
 * Compares disks with spec. Those that are too small grow one after another, if their StorageClass allows it. Those
 * of another class, too large or named by a user are due to go: new-disks.ts replaces them.
 */

import type { RaftCluster } from '../../../../api/cluster.ts';
import { upTo } from '../../../../api/conditions.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { quantity } from '../../../../kube/quantity.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { EXTRA, GROWN, type Labels, OUTDATED, REPLACE } from '../../../resources/labels.ts';
import { DISK, diskNames, diskOf, ordinalOf } from '../../../resources/names.ts';
import { mayBringData } from '../../../resources/pods/brought-back.ts';
import { withInherited } from '../../../resources/pods/inheritance.ts';
import type { ClusterWork } from '../cluster-step.ts';

export interface DisksInput {
  readonly cluster: Live<RaftCluster>;
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  /** How many ordinals have members. Disks that removed members left behind grow once a member uses them again. */
  readonly size: number;
  readonly statefulSet?: Live<StatefulSet>;
  readonly formed: boolean;
  /**
   * Whether the StatefulSet, created again, would equal this one: not while this one has a template that spec no longer
   * asks for.
   */
  readonly renewable: boolean;
  /**
   * Whether volumes of a StorageClass may grow. A class that could not be read is absent: the API server then decides.
   */
  readonly mayGrow: ReadonlyMap<string, boolean>;
}

/** StorageClasses are not watched, so the operator reads them again this often. */
export const CLASS_RECHECK_MS = 30_000;

export const RENEWAL_MESSAGE =
  'the operator creates the StatefulSet again, for new disks as the spec says; its pods stay';

/**
 * Fields that a StatefulSet keeps from its creation. The API server refuses to change them, even if the operator would
 * write others today.
 */
export interface Born {
  readonly selector: Labels;
  /** From the template for disks of new members, like the fields below. */
  readonly labels: Labels;
  readonly annotations: Labels;
  readonly size: string;
  readonly storageClassName: string | undefined;
}

export function bornWith(statefulSet: Live<StatefulSet> | undefined): Born | undefined {
  const { selector, volumeClaimTemplates } = statefulSet?.spec ?? {};
  const { metadata, spec = {} } = volumeClaimTemplates?.[0] ?? {};
  const size = requestOf({ spec });
  if (size === undefined) return undefined;
  const { labels = {}, annotations = {} } = metadata ?? {};
  const { storageClassName } = spec;
  return { selector: selector?.matchLabels ?? {}, labels, annotations, size, storageClassName };
}

/** The disk of a member that the operator has added for the time of a move to new disks. */
export const isExtraDisk = (disk: Live<PersistentVolumeClaim> | undefined): boolean =>
  disk?.metadata.annotations?.[EXTRA] !== undefined;

/** The claim has never had a volume. */
export const isUnbound = ({ metadata, spec, status }: Live<PersistentVolumeClaim>): boolean =>
  status?.phase === 'Pending' && spec.volumeName === undefined && metadata.deletionTimestamp === undefined;

/** The claim holds no data, and waits for none. */
export const isBlank = (disk: Live<PersistentVolumeClaim>): boolean => isUnbound(disk) && !mayBringData(disk);

/** The capacity of the largest of the members' volumes. */
export function largestDisk(
  cluster: Live<RaftCluster>,
  disks: readonly Live<PersistentVolumeClaim>[],
): string | undefined {
  return disks
    .filter(({ metadata }) => ordinalOf(cluster.metadata.name, metadata.name, `${DISK}-`) !== undefined)
    .flatMap((disk) => capacityOf(disk) ?? [])
    .sort((a, b) => (quantity(b) ?? 0) - (quantity(a) ?? 0))[0];
}

/** StorageClasses of the disks that are smaller than spec says. The caller looks up whether their volumes may grow. */
export function classesToGrow(input: Disks): string[] {
  return [...new Set(behind(input).flatMap(({ spec }) => spec.storageClassName ?? []))];
}

export function planDisks(input: DisksInput): ClusterWork {
  const { cluster, statefulSet, mayGrow } = input;
  const size = String(cluster.spec.storage.size);
  const wanted = quantity(size) ?? 0;
  const mounted = cluster.spec.replicas > 0;
  const born = bornWith(statefulSet);
  const renews = (message: string): ClusterWork => {
    const { uid, deletionTimestamp } = statefulSet!.metadata;
    const step = deletionTimestamp === undefined ? ({ kind: 'renewStatefulSet', uid } as const) : undefined;
    return { operation: { type: 'GrowDisk', message }, step };
  };
  // Before the cluster has formed, only disks without a volume depend on the template.
  const { storageClassName } = cluster.spec.storage;
  const isOther = born && (quantity(born.size) !== wanted || born.storageClassName !== storageClassName);
  if (!input.formed && isOther)
    return renews('disks that have no volume yet are created again, as spec.storage says now');
  // After a change of class or a smaller size, the old template still tells which disks have to go.
  if (hasOtherMarks(cluster, born) && (!input.formed || (input.renewable && !hasStorageChanged(cluster, born))))
    return renews(
      'new disks get spec.inheritedMetadata. For this the operator creates the StatefulSet again; its pods stay',
    );
  const growing = own(input).find(
    (disk) =>
      (quantity(requestOf(disk)) ?? 0) === wanted &&
      (quantity(capacityOf(disk)) ?? wanted) < wanted &&
      // Without a pod the disk cannot finish growing: its file system grows when it is mounted.
      (mounted || !disk.status?.conditions?.some(({ type }) => type === 'FileSystemResizePending')),
  );
  if (growing) return awaitGrowth(growing, size);
  // A volume may be larger than its claim asks for, as one made by hand often is. Then it does not matter that it
  // cannot grow.
  const small = behind(input).filter(
    (disk) => (quantity(capacityOf(disk)) ?? 0) < wanted || obstacle(disk, mayGrow, size) === undefined,
  );
  const waiting = small.map((disk) => obstacle(disk, mayGrow, size)).find((found) => found !== undefined);
  if (waiting) return { waiting, recheckMs: CLASS_RECHECK_MS };
  const [next] = small;
  if (next) {
    const { name, uid, resourceVersion } = next.metadata;
    const step = { kind: 'growDisk', disk: name, uid, resourceVersion, size } as const;
    return { step, operation: { type: 'GrowDisk', ...underway(next, size) } };
  }
  if (!input.renewable || born === undefined || (quantity(born.size) ?? wanted) >= wanted) return {};
  return renews(`new members get disks of ${size}. For this the operator creates the StatefulSet again; its pods stay`);
}

type Disks = Pick<DisksInput, 'cluster' | 'disks' | 'size'>;

/** The members' disks that have volumes, sorted by ordinal. */
function own({ cluster: { metadata }, disks, size }: Disks) {
  return disks
    .map((disk) => ({ disk, ordinal: ordinalOf(metadata.name, disk.metadata.name, `${DISK}-`) }))
    .filter(({ disk, ordinal }) => (ordinal ?? size) < size && disk.metadata.deletionTimestamp === undefined)
    .filter(({ disk }) => !isUnbound(disk))
    .sort((a, b) => a.ordinal! - b.ordinal!)
    .map(({ disk }) => disk);
}

function behind(input: Disks) {
  const wanted = quantity(input.cluster.spec.storage.size) ?? 0;
  return own(input).filter((disk) => {
    const requested = quantity(requestOf(disk)) ?? wanted;
    // Spec once asked for more than the volume has, and has taken that back: Kubernetes lets such a claim ask for less
    // again.
    return requested < wanted || (requested > wanted && (quantity(capacityOf(disk)) ?? wanted) < wanted);
  });
}

function obstacle(
  { metadata, spec }: Live<PersistentVolumeClaim>,
  mayGrow: ReadonlyMap<string, boolean>,
  size: string,
): Progress | undefined {
  const type = spec.storageClassName;
  if (type && mayGrow.get(type) !== false) return undefined;
  const why = type
    ? `StorageClass "${type}" does not let volumes grow (allowVolumeExpansion)`
    : `PersistentVolumeClaim "${metadata.name}" has no StorageClass that could let it grow`;
  return {
    reason: 'DiskCannotGrow',
    message: `spec.storage.size is ${size}, but ${why}. The disks stay as they are. Set allowVolumeExpansion: true in the StorageClass if its driver can grow volumes, or give each member a new disk with kubectl raftsman replace`,
  };
}

/** The state of a resize that has failed for good. Before Kubernetes 1.31 these states ended in `Failed`. */
const findFailedResize = ({ status }: Disk): string | undefined =>
  Object.values(status?.allocatedResourceStatuses ?? {}).find((state) => /(Infeasible|Failed)$/.test(state));

function awaitGrowth(disk: Disk, size: string): ClusterWork {
  const progress = underway(disk, size);
  // The state is of an earlier size until the resizer has seen this one.
  const tried = disk.status?.allocatedResources?.['storage'] ?? size;
  if (findFailedResize(disk) === undefined || quantity(tried) !== quantity(size))
    return { operation: { type: 'GrowDisk', ...progress } };
  const message = `the storage refuses to let ${disk.metadata.name} grow to ${size}${describeResize(disk)}. Set spec.storage.size to a size that it allows, or back to ${capacityOf(disk)}. Or give each member a new disk with kubectl raftsman replace`;
  return { waiting: { reason: 'DiskCannotGrow', message } };
}

/** What the kubelet and the storage driver report about a disk that grows. */
function describeResize(disk: Disk): string {
  const condition = disk.status?.conditions?.find(({ status, message }) => status === 'True' && message);
  const details = [findFailedResize(disk), condition && `${condition.type}: ${condition.message}`].filter(Boolean);
  return details.length === 0 ? '' : ` (${upTo(768, details.join('; '))})`;
}

function underway(disk: Live<PersistentVolumeClaim>, size: string) {
  const { name } = disk.metadata;
  return {
    member: name.slice(`${DISK}-`.length),
    message: upTo(1024, `${name} grows to ${size}${describeResize(disk)}`),
  };
}

export function requestOf({ spec }: Pick<PersistentVolumeClaim, 'spec'>): string | undefined {
  return spec.resources?.requests?.['storage']?.toString();
}

function capacityOf({ status }: PersistentVolumeClaim): string | undefined {
  return status?.capacity?.['storage'];
}

type Disk = Live<PersistentVolumeClaim>;

/** Whether a size is above that in spec. */
export const isAboveSpec = ({ spec }: RaftCluster, size: string | undefined): boolean =>
  (quantity(size) ?? 0) > (quantity(spec.storage.size) ?? Number.POSITIVE_INFINITY);

export const hasStorageChanged = (cluster: RaftCluster, born: Born | undefined): boolean =>
  born !== undefined &&
  (born.storageClassName !== cluster.spec.storage.storageClassName || isAboveSpec(cluster, born.size));

/** An admission rule may refuse the claims of such a template. */
export const hasOtherMarks = (cluster: RaftCluster, born: Born | undefined): boolean =>
  born !== undefined && withInherited(born, cluster.spec.inheritedMetadata) !== born;

/** The value for the annotation `GROWN`. In bytes, since the API server rewrites 2048Mi as 2Gi. */
export const formatGrowth = ({ metadata }: RaftCluster, size: string | undefined): string =>
  `${metadata.uid}/${quantity(size)}`;

/**
 * The value for the annotation `OUTDATED`. Undefined if the disk may stay.
 *
 * It is not enough that a disk differs from spec: a user may have enlarged it by hand, long ago. Spec has changed only
 * if it differs from the StatefulSet's template. Disks are marked then, since that template is replaced first.
 * Growth reaches the template last, so a disk itself tells if spec has asked for its size.
 */
export function findOutdatedMark(cluster: RaftCluster, born: Born | undefined, disk: Disk): string | undefined {
  const mark = disk.metadata.annotations?.[OUTDATED];
  // A provisioner may round up, and a claim may still ask for a size that it never got.
  const sizes = [requestOf(disk), capacityOf(disk) ?? requestOf(disk)];
  const isTooLarge = sizes.every((size) => isAboveSpec(cluster, size));
  const isTakenBack = isTooLarge && disk.metadata.annotations?.[GROWN] === formatGrowth(cluster, requestOf(disk));
  if (mark === undefined && !isTakenBack && !hasStorageChanged(cluster, born)) return undefined;
  const wanted = cluster.spec.storage.storageClassName;
  const own = disk.spec.storageClassName;
  if (wanted !== undefined && own !== wanted) return 'class';
  // The operator may not list StorageClasses to find the default. So the disks of the class that spec had named go.
  const wasNamed = mark === 'named-class' || (own !== undefined && own === born?.storageClassName);
  if (wanted === undefined && wasNamed) return 'named-class';
  return isTooLarge ? 'size' : undefined;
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
      return { member, time: ordinalOf(name, member) === undefined ? Number.NaN : parseOrderTime(value) };
    });
}

/** An order is read again and again, so forms such as "10:00" or "1h ago" would replace the member again and again. */
function parseOrderTime(text: string): number {
  const [whole = '', day = ''] = /^(\d{4}-\d\d-\d\d)[T ][\d:.]+ ?(?:Z|[+-]\d\d:?\d\d)$/.exec(text.trim()) ?? [];
  // Date.parse takes February 30 for a day in March.
  if (new Date(day).getUTCDate() !== Number(day.slice(-2))) return Number.NaN;
  // Kubernetes dates a disk in whole seconds.
  return 1000 * Math.floor(Date.parse(whole) / 1000);
}

/**
 * The disk that replaces this one is younger than the order, so each order acts once. `now`: by the API server's clock.
 */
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
