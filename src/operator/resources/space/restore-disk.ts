/** The one rule for which disk restored data get, and whether it can hold them. */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import { quantity } from '../../../kube/quantity.ts';
import { diskOf, memberNames } from '../names.ts';

export interface RestoreDisk {
  readonly size: string | number;
  /** The member whose volume has this size. Absent if it is the size in the spec, which every new disk gets. */
  readonly member?: string;
}

/** Only a certain misfit counts. `sizeMember` says what members need to keep running. */
export const holdsData = (size: string | number, dataBytes: number): boolean =>
  dataBytes <= (quantity(size) ?? dataBytes);

/** Every member gets all data, so the smallest disk decides. A member without a volume gets a new one. */
export function findSmallestDisk(
  { metadata, spec, status }: RaftCluster,
  claims: readonly PersistentVolumeClaim[],
): RestoreDisk {
  const requested: RestoreDisk = { size: spec.storage.size };
  const disks = memberNames(metadata.name, status?.size ?? spec.replicas).map((member) => {
    const claim = claims.find((claim) => claim.metadata.name === diskOf(member) && !claim.metadata.deletionTimestamp);
    const size = claim?.status?.capacity?.['storage'];
    return size === undefined || quantity(size) === quantity(requested.size) ? requested : { size, member };
  });
  return disks.sort((a, b) => (quantity(a.size) ?? 0) - (quantity(b.size) ?? 0))[0] ?? requested;
}

/**
 * Whether new disks could hold the cluster's present data. Its own volumes may be larger, as after an automatic
 * resizer.
 */
export const fitsNewDisks = ({ spec, status }: RaftCluster): boolean =>
  holdsData(spec.storage.size, status?.sizeBytes ?? 0);
