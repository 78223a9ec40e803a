/** `raftsman job moment`: finds a moment in the past of a cluster, in its archives or with its members, and verifies the data as they were then. */
import { momentFrom } from '../find-moment.ts';
import { parseEngine, type RunVerb, withStore } from '../job.ts';
import { momentInArchives } from '../moment-in-archives.ts';

export const run: RunVerb = async (job) => {
  const { given } = job;
  // Only this way needs the engines.
  if (given.endpoints !== undefined) return (await import('../moment-of-members.ts')).momentOfMembers(job);
  const engine = parseEngine(given);
  return withStore(job, (work) => momentInArchives({ ...work, prefix: given.prefix ?? '', engine }, momentFrom(given)));
};
