/** Whether an archive belongs to a RaftSnapshot. It is deleted with the object only if no other object can need it. */
import { raftSnapshot } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { heldAs } from '../../../archives/stores/survey-archives.ts';
import { addFinalizer } from '../../../kube/finalizers.ts';
import type { Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { ARCHIVE_FINALIZER, EXPIRED } from '../../resources/expired-snapshots.ts';
import { BROUGHT_BACK, FOUND_BY, KEEP_ARCHIVE } from '../../resources/labels.ts';
import { archiveKey } from '../../resources/names.ts';
import type { PodSettings } from '../../resources/pods/restricted.ts';

/** The key under which a snapshot writes its archive. */
export function keyOfArchive({ metadata, spec }: Live<RaftSnapshot>): string {
  const { namespace = 'default', name, uid } = metadata;
  return archiveKey({ namespace, cluster: spec.clusterName, name, uid });
}

/**
 * Whether the archive may be deleted with this object. Either the object has written it. Or the object was created for an
 * archive in the store, and the store's owner says that the object that wrote it is gone (`earlierArchives: Owned`). A copy
 * of such an object in another Kubernetes cluster has the UID of a store that does not exist there.
 */
export function ownsArchive(snapshot: Live<RaftSnapshot>, store: Live<RaftSnapshotStore> | undefined): boolean {
  const { metadata, spec, status } = snapshot;
  const key = status?.key;
  if (key === undefined || store?.spec.readOnly) return false;
  if (key === keyOfArchive(snapshot)) return true;
  if (store?.spec.earlierArchives !== 'Owned' || metadata.annotations?.[FOUND_BY] !== store.metadata.uid) return false;
  const held = heldAs({ key, sizeBytes: 0 });
  return (
    held?.namespace === metadata.namespace && held?.cluster === spec.clusterName && held?.snapshot === metadata.name
  );
}

/** Whether Velero has copied the snapshot from another namespace. Its archive is the original's, so nothing may be written beside it. */
export function isOfOriginal({ metadata, status }: RaftSnapshot): boolean {
  if (metadata.labels?.[BROUGHT_BACK] === undefined || status?.key === undefined) return false;
  const held = heldAs({ key: status.key, sizeBytes: 0 });
  return held !== undefined && held.namespace !== metadata.namespace;
}

/**
 * Whether Raftsman's finalizer holds a snapshot until its archive is deleted. If the operator or its Role is deleted with the namespace, it
 * could never remove that finalizer.
 */
export function isHeldBack(
  { metadata, spec }: Live<RaftSnapshot>,
  { operatorNamespace, hasRoles }: PodSettings,
): boolean {
  return spec.deletionPolicy === 'Delete' && metadata.namespace !== operatorNamespace && !hasRoles;
}

/** Whether a user wants the archive to outlive the object. */
export const isArchiveKept = ({ metadata }: RaftSnapshot): boolean =>
  (metadata.annotations?.[KEEP_ARCHIVE] ?? 'false') !== 'false';

/** Whether the archive is deleted with the snapshot: only if this very object wrote it. */
function owesDeletion(snapshot: Live<RaftSnapshot>): boolean {
  return snapshot.spec.deletionPolicy === 'Delete' && snapshot.status?.key === keyOfArchive(snapshot);
}

/**
 * For a snapshot that its policy gives up, so that its archive is deleted too. Resolves to the object if it is marked, and must not be deleted
 * yet. Otherwise it has the finalizer, which it may have lost while the operator was removed.
 */
export async function holdForArchive(
  { client, settings, clock }: Pick<Dependencies, 'client' | 'settings' | 'clock'>,
  snapshot: Live<RaftSnapshot>,
): Promise<Live<RaftSnapshot> | undefined> {
  const { metadata, spec } = snapshot;
  if (spec.deletionPolicy === 'Delete' && !isHeldBack(snapshot, settings)) {
    const annotations = { [EXPIRED]: timestamp(new Date(clock.now())) };
    return client.patch<RaftSnapshot>(raftSnapshot, metadata, { metadata: { uid: metadata.uid, annotations } });
  }
  if (owesDeletion(snapshot)) await addFinalizer(client, raftSnapshot, snapshot, ARCHIVE_FINALIZER);
  return undefined;
}
