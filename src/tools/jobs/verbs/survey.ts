/** `raftsman job survey`: tells whether the store has backups of a cluster. */
import { askForBackups } from '../../../archives/moments/find-backups.ts';
import { type RunVerb, withStore } from '../job.ts';

export const run: RunVerb<'survey'> = (job) =>
  withStore(job, async (work) => ({ backups: await askForBackups(work.store, job.request.prefix, work) }));
