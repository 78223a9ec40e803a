/** `raftsman job send`: has the servers of Vault, Nomad or Consul restore an archive. */
import { type ArchiveResult, NOT_SENT } from '../../../archives/contract/job-result.ts';
import { toArchiveResult } from '../archive-result.ts';
import type { RunVerb } from '../job.ts';
import type { JobFlags } from '../job-flags.ts';
import { lacksSeal, type ProductWork, withPlain, withProductStores, withServers } from '../product-work.ts';

export const run: RunVerb = (job) => withProductStores(job, (work) => send(work, job.given));

async function send(work: ProductWork, given: JobFlags): Promise<ArchiveResult> {
  let isSent = false;
  try {
    return await withPlain(work, undefined, async (archive, summary) => {
      const chunks = () => {
        isSent = true;
        return archive.chunks();
      };
      const isForced = given.force === true || lacksSeal(summary);
      await withServers(work.expected.engine, given, (servers) =>
        servers.restore({ ...archive, chunks }, isForced, work.signal),
      );
      return toArchiveResult(work.key, summary);
    });
  } catch (error) {
    throw isSent ? error : Object.assign(new Error((error as Error).message, { cause: error }), { code: NOT_SENT });
  }
}
