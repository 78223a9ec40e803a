/**
 * A restore must begin above every revision that its target's name has had. Only restores of clusters
 * that will serve clients ask for that, so these also learn of a drop.
 */
import { isArchiveResult } from '../../archives/contract/job-outcome.ts';
import type { JobResult } from '../../archives/contract/job-result.ts';
import { isDenied } from '../../archives/stores/archive-presence.ts';
import { withDropWarning } from './earlier-drop.ts';
import type { ArchiveWork, JobOf } from './job.ts';

/**
 * Adds the highest revision to the result of a verification. It is read afterwards, since a cluster may still write.
 */
export async function withHighestRevision<T extends JobResult>(
  { request: { highestOf: prefix }, log }: JobOf<'verify' | 'find' | 'moment'>,
  work: ArchiveWork,
  verified: T,
): Promise<T> {
  if (prefix === undefined || !isArchiveResult(verified)) return verified;
  const { store, keys, signal } = work;
  const result = await withDropWarning(work, verified, log);
  const { readKnownRevisions } = await import('../../archives/moments/known-revisions.ts');
  try {
    const known = await readKnownRevisions(store, prefix, { keys, signal });
    return { ...result, highestRevision: known.reduce((most, { revision }) => Math.max(most, revision), 0) };
  } catch (error) {
    // Credentials may be limited to the source, as for a clone.
    if (!isDenied(error)) throw error;
    log.warn('cannot read which revisions the target has had', { prefix, error });
    return result;
  }
}
