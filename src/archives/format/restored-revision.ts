import { revisionStep } from '../../base/lineage.ts';

/**
 * The revision at which a restored cluster holds the data of an archive of this revision. Everything before it is
 * compacted there. An etcd that was never written to is at revision 1, although its file says 0.
 */
export const restoredRevision = (archive: number): number => Math.max(1, archive) + revisionStep;
