import { revisionStep } from '../../base/lineage.ts';

/** The revision at which a restored cluster holds the data of an archive of this revision. Everything before it is compacted there. */
export const restoredRevision = (archive: number): number => archive + revisionStep;
