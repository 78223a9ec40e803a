/** Whether an archive belongs to a RaftSnapshot. It is deleted with the object only if no other object can need it. */
import { raftSnapshot } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { heldAs } from '../../../archives/stores/survey-archives.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { addFinalizer } from '../../../kube/finalizers.ts';
import type { Live } from '../../../kube/objects.ts';
import { BROUGHT_BACK, FOUND_BY } from '../../resources/labels.ts';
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

/** On snapshots with deletionPolicy Delete: their archive is deleted before the object. */
export const ARCHIVE_FINALIZER = 'raftsman.dev/archive';

/** Whether Raftsman's finalizer holds a snapshot until its archive is deleted. */
export function isHeldBack({ metadata, spec }: Live<RaftSnapshot>, { operatorNamespace }: PodSettings): boolean {
  return spec.deletionPolicy === 'Delete' && metadata.namespace !== operatorNamespace;
}

/** Whether the archive is deleted with the snapshot: only if this very object wrote it. */
export function owesDeletion(snapshot: Live<RaftSnapshot>): boolean {
  return snapshot.spec.deletionPolicy === 'Delete' && snapshot.status?.key === keyOfArchive(snapshot);
}

/**
 * Adds the finalizer to a snapshot that is about to be deleted, so that its archive is deleted too. Snapshots have no
 * finalizer in the operator's own namespace, and after the operator was removed for a while.
 */
export async function holdForArchive(client: KubeClient, snapshot: Live<RaftSnapshot>): Promise<void> {
  if (owesDeletion(snapshot)) await addFinalizer(client, raftSnapshot, snapshot, ARCHIVE_FINALIZER);
}
