/** `raftsman job verify`: reads a whole archive from the store. */

import { readWarnings } from '../../../archives/stores/archive-facts.ts';
import { withHighestRevision } from '../highest-revision.ts';
import { parseEngine, type RunVerb, withStore } from '../job.ts';
import { noteFacts, withNoted } from '../note-facts.ts';
import { withNearKeys } from '../put-back/suggest-keys.ts';
import { verifyStored } from '../verify-stored.ts';
import { verifyKnown } from '../verify-unchanged.ts';

export const run: RunVerb = (job) => {
  const { given, log } = job;
  const expected = { engine: parseEngine(given), checksum: given.checksum };
  return withStore(job, async (work) => {
    // For a proof, the archive is unpacked even if its checksum is right.
    const verify = given.note === undefined ? verifyKnown : verifyStored;
    const verified = await verify({ ...work, expected }).catch(async (error: unknown) => {
      throw await withNearKeys(error, work.store, work.key, work.signal);
    });
    const warnings = given.note ? [] : await readWarnings(work.store, verified.key, { signal: work.signal });
    const result = { ...(await withNoted(work, verified)), ...(warnings.length > 0 && { warnings }) };
    const proof = given.note && { verification: { mode: given.note, time: new Date().toISOString() } };
    if (proof) await noteFacts(work, result, log, proof);
    if (given.rebuild !== true) return withHighestRevision(job, work, result);
    const { rebuildSnapshot } = await import('../rebuild-snapshot.ts');
    return { ...result, rebuilt: await rebuildSnapshot(work, result) };
  });
};
