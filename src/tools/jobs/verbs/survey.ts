/** `raftsman job survey`: tells whether the store has backups of a cluster. */
import { findBackups } from '../../../archives/moments/find-backups.ts';
import { type RunVerb, withStore } from '../job.ts';

export const run: RunVerb = (job) =>
  withStore(job, async (work) => ({ key: '', backups: await findBackups(work.store, job.given.prefix ?? '', work) }));
