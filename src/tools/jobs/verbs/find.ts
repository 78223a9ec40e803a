/** `raftsman job find`: finds an archive by the name of its snapshot, or the newest good one of a cluster. */

import type { ArchiveResult, NoArchive } from '../../../archives/contract/job-result.ts';
import type { Expectation } from '../../../archives/format/check.ts';
import { ArchiveError } from '../../../archives/format/types.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { findOnlyNamed } from '../archives-by-name.ts';
import { withHighestRevision } from '../highest-revision.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';
import { findNewest } from '../newest-archive.ts';
import { withNoted } from '../note-facts.ts';
import { verifyStored } from '../verify-stored.ts';

export const run: RunVerb<'find'> = (job) => {
  const { prefix, engine, newest } = job.request;
  const { notAfter, proven = false, hints } = newest ?? {};
  return withStore(job, async (work) => {
    const result = await (newest
      ? findNewest(work, { prefix, engine, notAfter: timeOf(notAfter), proven, ...hints }, job.log)
      : findByName({ ...work, prefix, expected: { engine } }));
    return withHighestRevision(job, work, await withNoted(work, result));
  });
};

/** The one archive that was taken for an object of this name, verified. The key is empty if there is none. */
async function findByName(
  work: Omit<ArchiveWork, 'key'> & { readonly prefix: string; readonly expected: Expectation },
): Promise<ArchiveResult | NoArchive> {
  const key = await findOnlyNamed(work.store, work.prefix, work.signal);
  if (key === undefined) return { key: '' };
  const found = await verifyStored({ ...work, key });
  const { engine } = work.expected;
  // A restore would use this archive, but the cluster has not written it.
  if (engine === undefined || found.engine === engine) return found;
  throw new ArchiveError('ARCHIVE_FOREIGN', `${key} is whole, but of the engine ${found.engine}, not ${engine}`);
}
