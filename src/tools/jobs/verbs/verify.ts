/** `raftsman job verify`: reads a whole archive from the store. */

import { readWarnings } from '../../../archives/stores/archive-facts.ts';
import { withHighestRevision } from '../highest-revision.ts';
import { type RunVerb, withStore } from '../job.ts';
import { noteFacts, withNoted } from '../note-facts.ts';
import { withNearKeys } from '../put-back/suggest-keys.ts';
import { verifyStored } from '../verify-stored.ts';
import { verifyKnown } from '../verify-unchanged.ts';

export const run: RunVerb<'verify'> = (job) => {
  const { engine, checksum, note, rebuild } = job.request;
  const expected = { engine, checksum };
  return withStore(job, async (work) => {
    // For a proof, the archive is unpacked even if its checksum is right.
    const verify = note === undefined ? verifyKnown : verifyStored;
    const verified = await verify({ ...work, expected }).catch(async (error: unknown) => {
      throw await withNearKeys(error, work.store, work.key, work.signal);
    });
    const warnings = note ? [] : await readWarnings(work.store, verified.key, { signal: work.signal });
    const result = { ...(await withNoted(work, verified)), ...(warnings.length > 0 && { warnings }) };
    const proof = note && { verification: { mode: note, time: new Date().toISOString() } };
    if (proof) await noteFacts(work, result, job.log, proof);
    if (!rebuild) return withHighestRevision(job, work, result);
    const { rebuildSnapshot } = await import('../rebuild-snapshot.ts');
    return { ...result, rebuilt: await rebuildSnapshot(work, result) };
  });
};
