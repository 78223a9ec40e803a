/** `raftsman job delete`: deletes an archive, and the facts beside it. If the Job is repeated, both are gone in the end. */
import { deleteFacts } from '../../../archives/stores/archive-facts.ts';
import { type RunVerb, withStore } from '../job.ts';

export const run: RunVerb = (job) =>
  withStore(job, async ({ store, key, tracker, signal }) => {
    tracker.at('Deleting', 0);
    await store.delete(key, { signal });
    await deleteFacts(store, key, { signal }).catch((error: unknown) => {
      if (!signal.aborted) job.log.warn('the archive is deleted, but the facts beside it stay', { key, error });
    });
    return { key };
  });
