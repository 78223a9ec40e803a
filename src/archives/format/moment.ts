import { ArchiveError } from './types.ts';

/** The revisions that a state can be taken back to: it holds every change since the last compaction. */
export interface RevisionSpan {
  /** That of the last compaction. 1 if there was none. */
  readonly oldest: number;
  readonly newest: number;
}

/** The point in a cluster's past that a user names. */
export type Moment =
  | { readonly kind: 'revision'; readonly revision: number }
  /** In milliseconds. `reached`: another archive has told that the cluster had this revision by then. */
  | { readonly kind: 'time'; readonly time: number; readonly reached?: number }
  /** Deletions that began before the revision `notBefore` do not count. */
  | { readonly kind: 'beforeDeletion'; readonly key: string; readonly notBefore?: number }
  /** `noOlder`: older data may not stand in for a snapshot that is bad. */
  | { readonly kind: 'last'; readonly noOlder?: true };

export const momentMissing = (message: string): ArchiveError => new ArchiveError('ARCHIVE_MOMENT_MISSING', message);

/** A key whose lease is unknown gets one of this many seconds. Without a lease, it would never expire. */
export const unknownLeaseSeconds = 60;

export class CompactedRevision extends ArchiveError {
  readonly revision: number;

  constructor(revision: number, oldest: number) {
    super(
      'ARCHIVE_MOMENT_MISSING',
      `revision ${revision} is not in this archive: it was compacted before the archive was taken. The oldest revision here is ${oldest}. An older archive may have revision ${revision}`,
    );
    this.revision = revision;
  }
}

export function expectRevision(revision: number, { oldest, newest }: RevisionSpan): void {
  if (revision < oldest) throw new CompactedRevision(revision, oldest);
  if (revision > newest)
    throw momentMissing(
      `revision ${revision} is not in this archive: its newest revision is ${newest}. A newer archive may have revision ${revision}`,
    );
}
