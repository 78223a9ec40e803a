/**
 * What reads the archive of a RaftSnapshot: restores, and copies that are being made. The archive is not deleted
 * meanwhile.
 */
import { isTrue } from '../../../api/conditions.ts';
import { baseKeyOf, otherNamespaceOf, type RaftRestore } from '../../../api/restore.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { type Key, keyOf, type Live } from '../../../kube/objects.ts';
import { isSound, newestFirst } from '../../resources/backups/restorable.ts';
import { isReading } from '../../resources/conditions/outcome.ts';
import type { Views } from '../../resources/dependencies.ts';

/** Whether a restore reads the snapshot's archive, or is about to. */
export function isBeingRestored({ restores, snapshots }: Views, key: Key): boolean {
  const isUnderWay = ({ metadata, status }: Live<RaftRestore>) =>
    status?.completionTime === undefined && !metadata.deletionTimestamp;
  if (restores.byIndex('snapshot', key).some(isUnderWay)) return true;
  const snapshot = snapshots.get(key);
  if (!snapshot) return false;
  const store = keyOf({ namespace: snapshot.metadata.namespace ?? '', name: snapshot.spec.storeName });
  return restores.byIndex('store', store).some((restore) => isUnderWay(restore) && mayRead(restore, snapshot));
}

/** Whether a restore from this snapshot's store may read its archive. The restore is assumed to be running. */
function mayRead(restore: Live<RaftRestore>, { spec, status: taken }: RaftSnapshot): boolean {
  const { source } = restore.spec;
  const key = baseKeyOf(restore.status?.archive) ?? source.archive?.key;
  // Users may name an archive as their bucket lists it, with the prefix that the store puts before all keys.
  if (key !== undefined) return taken?.key !== undefined && `/${key}`.endsWith(`/${taken.key}`);
  // The restore's Job looks for an archive, and names it only when it has ended.
  const { clusterName } = source.newest ?? source.moment ?? {};
  return clusterName === spec.clusterName && otherNamespaceOf(restore) === undefined && isReading(restore);
}

/** Names of the snapshots that are being copied from this one. */
export function copiedBy({ snapshots }: Views, first: Key): readonly string[] {
  return snapshots
    .byIndex('copyOf', first)
    .filter(isReading)
    .map(({ metadata }) => metadata.name);
}

/**
 * The complete copies of a snapshot, in the order in which a restore tries them. The snapshot itself may be deleted.
 */
export function goodCopies({ snapshots }: Views, first: Key): readonly Live<RaftSnapshot>[] {
  return snapshots
    .byIndex('copyOf', first)
    .filter(({ metadata, status }) => isTrue(status?.conditions, 'Complete') && !metadata.deletionTimestamp)
    .sort((a, b) => Number(isSound(b)) - Number(isSound(a)) || newestFirst(a, b));
}
