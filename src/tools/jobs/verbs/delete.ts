/**
 * `raftsman job delete`: deletes an archive, and the facts beside it. If the Job is repeated, both are gone in the end.
 */
import { deleteFacts, readFactsOfKey } from '../../../archives/stores/archive-facts.ts';
import { type RunVerb, withStore } from '../job.ts';

export const run: RunVerb<'delete'> = (job) =>
  withStore(job, async ({ store, key, tracker, signal }) => {
    tracker.at('Deleting', 0);
    // A RaftSnapshot that was restored to an earlier time does not know what a user has decided since.
    if (!job.request.alsoKept && (await readFactsOfKey(store, key, { signal }))?.kept) {
      job.log.info('the archive stays: a user has chosen to keep it', { key });
      return { key };
    }
    await store.delete(key, { signal });
    await deleteFacts(store, key, { signal }).catch((error: unknown) => {
      if (!signal.aborted) job.log.warn('the archive is deleted, but the facts beside it stay', { key, error });
    });
    return { key };
  });
