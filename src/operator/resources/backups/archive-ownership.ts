/** Whether an archive belongs to a RaftSnapshot. It is deleted with the object only if no other object can need it. */
import { raftSnapshot } from '../../../api/kinds.ts';
import { maxRunName, type RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { archiveKey } from '../../../archives/contract/archive-key.ts';
import { parseStoredArchive, type StoredArchive } from '../../../archives/stores/survey-archives.ts';
import type { Live } from '../../../kube/objects.ts';
import { provenOutcome } from '../conditions/outcome.ts';
import type { Dependencies } from '../dependencies.ts';
import { EXPIRED, FOUND_BY, INHERITED_IN, isFromVelero, KEEP_ARCHIVE } from '../labels.ts';
import type { PodSettings } from '../pods/restricted.ts';
import { isSingleToDelete } from '../stores/expired-snapshots.ts';

/** The key under which a snapshot writes its archive. */
export function keyOfArchive({ metadata, spec }: Live<RaftSnapshot>): string {
  const { namespace = 'default', name, uid } = metadata;
  return archiveKey({ namespace, cluster: spec.clusterName, name, uid });
}

/** The key of the archive that a snapshot has or will have, even before it has its status back. */
export const keyInRecord = (snapshot: Live<RaftSnapshot>): string =>
  snapshot.status?.key ?? provenOutcome(snapshot)?.key ?? keyOfArchive(snapshot);

/** The part of a key that comes from the UID of the snapshot that wrote it. */
export const idOfArchive = (key: string): string => key.slice(-'12345678.snap'.length, -'.snap'.length);

/** The name for the record of an archive, if another snapshot has the name in its key. */
export const spareName = ({ key, snapshot }: StoredArchive): string =>
  `${snapshot.slice(0, maxRunName - '-12345678'.length)}-${idOfArchive(key)}`;

/**
 * Whether Velero has created this object for an archive that another one wrote. It also labels objects that it only
 * updates.
 */
export const isBroughtBack = (snapshot: Live<RaftSnapshot>): boolean =>
  isFromVelero(snapshot) && keyInRecord(snapshot) !== keyOfArchive(snapshot);

/**
 * Whether the archive may be deleted with this object. Either the object has written it. Or the object that wrote it is
 * gone: the operator has proof of that (`lost-archives.ts`), or the store's owner says so (`earlierArchives: Owned`). A
 * copy of such an object in another Kubernetes cluster has the UID of a store that does not exist there.
 */
export function ownsArchive(snapshot: Live<RaftSnapshot>, store: Live<RaftSnapshotStore> | undefined): boolean {
  const { metadata, spec, status } = snapshot;
  const key = status?.key;
  if (key === undefined || store?.spec.readOnly) return false;
  if (key === keyOfArchive(snapshot)) return true;
  if (store === undefined) return false;
  const isMarked = (annotation: string) => metadata.annotations?.[annotation] === store.metadata.uid;
  if (!isMarked(INHERITED_IN) && !(store.spec.earlierArchives === 'Owned' && isMarked(FOUND_BY))) return false;
  const stored = parseStoredArchive({ key, sizeBytes: 0 });
  if (stored === undefined || stored.namespace !== metadata.namespace || stored.cluster !== spec.clusterName)
    return false;
  return [stored.snapshot, spareName(stored)].includes(metadata.name);
}

/**
 * Whether Velero has copied the snapshot from another namespace. Its archive is the original's, so nothing may be
 * written beside it.
 */
export function isOfOriginal({ metadata, status }: RaftSnapshot): boolean {
  if (!isFromVelero({ metadata }) || status?.key === undefined) return false;
  const stored = parseStoredArchive({ key: status.key, sizeBytes: 0 });
  return stored !== undefined && stored.namespace !== metadata.namespace;
}

/**
 * Whether Raftsman's finalizer holds a snapshot until its archive is deleted. If the operator or its Role is deleted
 * with the namespace, it could never remove that finalizer.
 */
export function isKeptByFinalizer(snapshot: Live<RaftSnapshot>, { operatorNamespace, hasRoles }: PodSettings): boolean {
  return isSingleToDelete(snapshot) && snapshot.metadata.namespace !== operatorNamespace && !hasRoles;
}

/** Whether a user wants the archive to outlive the object. */
export const isArchiveKept = ({ metadata }: RaftSnapshot): boolean =>
  (metadata.annotations?.[KEEP_ARCHIVE] ?? 'false') !== 'false';

/** For a snapshot that its policy gives up. Resolves to the marked object, or to nothing if its archive is retained. */
export async function markExpired(
  { client, clock }: Pick<Dependencies, 'client' | 'clock'>,
  { metadata, spec }: Live<RaftSnapshot>,
): Promise<Live<RaftSnapshot> | undefined> {
  if (spec.deletionPolicy !== 'Delete') return undefined;
  const annotations = { [EXPIRED]: timestamp(new Date(clock.now())) };
  return client.patch<RaftSnapshot>(raftSnapshot, metadata, { metadata: { uid: metadata.uid, annotations } });
}
