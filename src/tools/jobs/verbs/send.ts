/** `raftsman job send`: has the servers of Vault, Nomad or Consul restore an archive. */

import { NOT_SENT } from '../../../archives/contract/job-outcome.ts';
import type { RequestOf } from '../../../archives/contract/job-requests.ts';
import type { ArchiveResult } from '../../../archives/contract/job-result.ts';
import { toArchiveResult } from '../archive-result.ts';
import type { RunVerb } from '../job.ts';
import { lacksSeal, type ProductWork, withPlain, withProductStores, withServers } from '../product-work.ts';

export const run: RunVerb<'send'> = (job) => withProductStores(job, (work) => send(work, job.request));

async function send(work: ProductWork, request: RequestOf<'send'>): Promise<ArchiveResult> {
  let isSent = false;
  try {
    return await withPlain(work, undefined, async (archive, summary) => {
      const chunks = () => {
        isSent = true;
        return archive.chunks();
      };
      const isForced = request.force === true || lacksSeal(summary);
      await withServers(work.expected.engine, request, (servers) =>
        servers.restore({ ...archive, chunks }, isForced, work.signal),
      );
      return toArchiveResult(work.key, summary);
    });
  } catch (error) {
    throw isSent ? error : Object.assign(new Error((error as Error).message, { cause: error }), { code: NOT_SENT });
  }
}
