/**
 * Where snapshots have no finalizer, a policy does not delete one. It marks it, and the operator deletes the object after its archive. So a
 * deletion that fails is tried again, and nothing keeps the namespace from being deleted. Pure.
 */
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { Live } from '../../kube/objects.ts';

/** On snapshots with deletionPolicy Delete: their archive is deleted before the object. */
export const ARCHIVE_FINALIZER = 'raftsman.dev/archive';
/** On a RaftSnapshot: when its policy has given it up. */
export const EXPIRED = 'raftsman.dev/expired';
/** Only in the operator's memory. */
const STAND_IN = `${EXPIRED}/finalizer`;

/** For the cache: all controllers then see a marked snapshot as one that is deleted, and held by the finalizer. */
export function asDeletedIfExpired(snapshot: Live<RaftSnapshot>): Live<RaftSnapshot> {
  const { metadata } = snapshot;
  const time = metadata.annotations?.[EXPIRED];
  if (time === undefined || metadata.deletionTimestamp !== undefined || Number.isNaN(Date.parse(time))) return snapshot;
  return { ...snapshot, metadata: { ...metadata, deletionTimestamp: time, finalizers: [ARCHIVE_FINALIZER, STAND_IN] } };
}

/** Whether Kubernetes knows nothing of its deletion yet. */
export const isOnlyMarked = ({ metadata }: Live<RaftSnapshot>): boolean =>
  metadata.finalizers?.includes(STAND_IN) ?? false;
