/** `raftsman job survey`: tells whether the store has backups of a cluster. */
import { askForBackups } from '../../../archives/moments/find-backups.ts';
import { type RunVerb, withStore } from '../job.ts';

export const run: RunVerb = (job) =>
  withStore(job, async (work) => ({ key: '', backups: await askForBackups(work.store, job.given.prefix ?? '', work) }));
