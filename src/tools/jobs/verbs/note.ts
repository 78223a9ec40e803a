/**
 * `raftsman job note`: adds new facts to those beside an archive, such as that it was proven. Or it records where a
 * history began.
 */
import { toChangesPrefix } from '../../../archives/changes/change-keys.ts';
import type { DeleteResult } from '../../../archives/contract/job-result.ts';
import { type ArchiveFacts, parseFacts, readFacts, writeFacts } from '../../../archives/stores/archive-facts.ts';
import { parseOrigin, writeOrigin } from '../../../archives/stores/history-origins.ts';
import { StoreError } from '../../../archives/stores/store.ts';
import { type ArchiveWork, type RunVerb, withStore } from '../job.ts';

export const run: RunVerb = (job) => {
  const { facts = '', prefix = '', origin } = job.given;
  return withStore(job, (work) => (origin === undefined ? note(work, facts) : noteOrigin(work, prefix, origin)));
};

async function noteOrigin({ store, signal }: ArchiveWork, prefix: string, json: string): Promise<DeleteResult> {
  const origin = parseOrigin(json);
  if (origin === undefined)
    throw new StoreError('STORE_SPEC_INVALID', '--origin takes JSON, with version 1, id, time and revision');
  await writeOrigin(store, toChangesPrefix(prefix), origin, { signal });
  return { key: '' };
}

/** An empty or false note takes that fact back. The key is empty if the archive no longer exists. */
async function note({ store, key, signal, tracker }: ArchiveWork, json: string): Promise<DeleteResult> {
  const facts = parseFacts(json);
  if (facts === undefined)
    throw new StoreError(
      'STORE_SPEC_INVALID',
      '--facts takes the facts of an archive as JSON, with version 1 and sizeBytes',
    );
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
