/**
 * The revision at which an etcd begins that its owner restores. A client that has seen a higher one waits for changes
 * without a word, so it has to be above all that any history of the cluster has reached, also where the store does not
 * know that.
 */
import { indexAt, revisionStep } from '../../base/lineage.ts';
import type { RevisionTime } from '../../base/revision-times.ts';
import { ArchiveError } from './types.ts';

/**
 * Revisions are typed with up to 15 digits. The clock reaches this in the year 2286, and 2^53 is nine times as much.
 */
const MAX_REVISION = 1e15;
/** Each restore gains one step on the clock. A larger lead comes from a point whose time is wrong. */
const MAX_LEAD = 1000 * revisionStep;

/** OpenResty writes numbers with 14 digits, so APISIX would round a longer revision, and miss changes. */
const MAX_SHORT_REVISION = 1e14;
/** A clock that begins then stays within 14 digits for 30 years. */
const SHORT_SINCE_MS = Date.UTC(2026, 0);

/**
 * The result grows with `nowMs` faster than any etcd writes, so a later restore is higher even if nothing was archived
 * in between. An earlier restore may have begun ahead of the clock. Then this one stays ahead of that one. The clock of
 * a Kubernetes begins in 1970, since its nodes may have seen such a revision, and cannot all be restarted.
 */
export function chooseRaisedRevision(known: readonly RevisionTime[], nowMs: number, isKubernetes: boolean): number {
  const highest = known.reduce((most, { revision }) => Math.max(most, revision), 0);
  const sinceMs = isKubernetes || highest >= MAX_SHORT_REVISION ? 0 : SHORT_SINCE_MS;
  const lead = known
    .map(({ revision, time }) => revision + revisionStep - indexAt(time - sinceMs))
    .reduce((most, index) => (index <= MAX_LEAD ? Math.max(most, index) : most), 0);
  const revision = Math.max(highest + revisionStep, indexAt(nowMs - sinceMs) + lead);
  if (revision < MAX_REVISION) return revision;
  throw new ArchiveError(
    'ARCHIVE_REVISION_TOO_HIGH',
    highest + revisionStep < MAX_REVISION
      ? `the new revision follows from the clock of this machine, which says ${new Date(nowMs).toISOString()}. Set the clock`
      : `the cluster has reached revision ${highest}, which is too high to raise. Export with --raise-revision=false, and restart all its clients after the restore`,
  );
}
