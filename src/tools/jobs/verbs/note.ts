/**
 * `raftsman job note`: adds new facts to those beside an archive, such as that it was proven. Or it records where a
 * history began.
 */
import { toChangesPrefix } from '../../../archives/changes/change-keys.ts';
import type { NoArchive } from '../../../archives/contract/job-result.ts';
import { type ArchiveFacts, readFacts, writeFacts } from '../../../archives/stores/archive-facts.ts';
import { writeOrigin } from '../../../archives/stores/history-origins.ts';
import { StoreError } from '../../../archives/stores/store.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';

export const run: RunVerb<'note'> = (job) => {
  const { request } = job;
  return withStore(job, async (work) => {
    if ('facts' in request) return note(work, request.facts);
    await writeOrigin(work.store, toChangesPrefix(request.prefix), request.origin, { signal: work.signal });
    return { key: '' };
  });
};

/** An empty or false note takes that fact back. The key is empty if the archive no longer exists. */
async function note({ store, key, signal, tracker }: ArchiveWork, facts: ArchiveFacts): Promise<NoArchive> {
  tracker.at('Checking', 0);
  const found = await store.head(key, { signal }).catch((error: unknown) => {
    // If the credentials may write but not read, the operator's facts count.
    if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return { key, sizeBytes: facts.sizeBytes };
    throw error;
  });
  const { sizeBytes, damaged } = facts;
  // Damage may have changed the size.
  if (found === undefined || (found.sizeBytes !== sizeBytes && !damaged)) return { key: '' };
  const before: Partial<ArchiveFacts> = (await readFacts(store, { key, sizeBytes }, { signal })) ?? {};
  const { endsHold, ...all } = { ...before, ...facts };
  if (endsHold) delete all.heldFor;
  await writeFacts(
    store,
    key,
    { ...all, givenUpBy: all.givenUpBy || undefined, damaged: all.damaged || undefined, kept: all.kept || undefined },
    { signal },
  );
  return { key };
}
