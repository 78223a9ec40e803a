/**
 * When an archive is deleted. Retention or a user marks its snapshot, and the operator deletes the object after its
 * archive. So a deletion that fails is tried again, and nothing keeps the namespace from being deleted.
 */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Live } from '../../../kube/objects.ts';
import { COPIED_BY, EXPIRED, FOUND_BY, POLICY } from '../labels.ts';

/** On single snapshots with deletionPolicy Delete: their archive is deleted before the object. */
export const ARCHIVE_FINALIZER = 'raftsman.dev/archive';
/** Only in the operator's memory. */
const STAND_IN = `${EXPIRED}/finalizer`;

/** Since when the snapshot counts as expired. Retention writes a time, and users write `true`. */
function readExpiry({ metadata, status }: Live<RaftSnapshot>): string | undefined {
  const mark = metadata.annotations?.[EXPIRED] ?? '';
  if (/^true$/i.test(mark)) return status?.completionTime ?? metadata.creationTimestamp;
  // Date.parse alone would take "0" for a time.
  return /^\d{4}-\d\d-\d\d/.test(mark) && !Number.isNaN(Date.parse(mark)) ? mark : undefined;
}

/** Whether a user has given the mark a value that means neither yes nor no. */
export const hasUnclearMark = (snapshot: Live<RaftSnapshot>): boolean =>
  !/^false$/i.test(snapshot.metadata.annotations?.[EXPIRED] ?? 'false') && readExpiry(snapshot) === undefined;

/** Whether a user has asked, in this very object, that deleting it deletes its archive. No policy's snapshot does. */
export function isSingleToDelete({ metadata: { labels = {}, annotations = {} }, spec }: RaftSnapshot): boolean {
  return spec.deletionPolicy === 'Delete' && !(POLICY in labels || COPIED_BY in labels || FOUND_BY in annotations);
}

/** Whether its archive is meant to be deleted with the object. A lock, its store or its owner may still protect it. */
export const losesArchive = (snapshot: Live<RaftSnapshot>): boolean =>
  isSingleToDelete(snapshot) || readExpiry(snapshot) !== undefined;

/**
 * For the cache: all controllers then see a marked snapshot as one that is deleted, and held by the finalizer. A future
 * time is no yes, so they see it as an unclear mark.
 */
export function asDeletedIfExpired(snapshot: Live<RaftSnapshot>, now: number): Live<RaftSnapshot> {
  const { metadata } = snapshot;
  if (Date.parse(metadata.annotations?.[EXPIRED] ?? '') > now)
    return { ...snapshot, metadata: { ...metadata, annotations: { ...metadata.annotations, [EXPIRED]: 'later' } } };
  const time = readExpiry(snapshot);
  if (time === undefined || metadata.deletionTimestamp !== undefined) return snapshot;
  return { ...snapshot, metadata: { ...metadata, deletionTimestamp: time, finalizers: [ARCHIVE_FINALIZER, STAND_IN] } };
}

/** Whether Kubernetes knows nothing of its deletion yet. */
export const isOnlyMarked = ({ metadata }: Live<RaftSnapshot>): boolean =>
  metadata.finalizers?.includes(STAND_IN) ?? false;

/** The command by which a user deletes a snapshot with its archive. */
export const expireCommand = (namespace: string | undefined, name = 'NAME'): string =>
  `kubectl annotate raftsnapshot ${name} -n ${namespace} ${EXPIRED}=true`;
