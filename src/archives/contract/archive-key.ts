/**
 * The key of a snapshot's archive in its store. Restores find only keys of this form. It contains a part of a UID. So
 * a snapshot never overwrites the archive of another one, even if that had the same name.
 */
export function archiveKey(snapshot: { namespace: string; cluster: string; name: string; uid: string }): string {
  return `${snapshot.namespace}/${snapshot.cluster}/${snapshot.name}-${snapshot.uid.slice(0, 8)}.snap`;
}
