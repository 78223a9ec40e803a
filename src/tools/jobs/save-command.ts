/** `raftsman job save`: the only verb that connects to members, so that the others do not load the code for that. */
import { isProduct } from '../../api/external.ts';
import type { Expectation } from '../../archives/format/check.ts';
import type { ArchiveResult } from '../../archives/job-result.ts';
import type { Store } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';
import { readEndpoints } from '../../engines/endpoints.ts';
import { whoIsRefused } from '../../engines/missing-rights.ts';
import { openEngine } from '../../engines/register.ts';
import { refuseOthers } from './archives-by-name.ts';
import type { Env } from './command-io.ts';
import { type Flags, timesFrom } from './job-flags.ts';
import { save, type Work } from './job-verbs.ts';
import { noteFacts, withNoted } from './note-facts.ts';
import { packingFrom } from './store-from-env.ts';
import { writeOnce } from './write-once.ts';

export async function saveFrom(
  work: Work & { readonly expected: Expectation & { readonly engine: string }; readonly log: Log },
  given: Flags,
  env: Env,
): Promise<ArchiveResult> {
  const { store, key, signal, log, expected } = work;
  // Comes first: without its encryption key, no archive is taken.
  const packing = await packingFrom(env);
  const prefix = given['refuse-others'];
  if (prefix !== undefined) await refuseOthers(store, { prefix, own: key, signal, log });
  const { engine: type } = expected;
  const write = async (put?: Store['put']): Promise<ArchiveResult> => {
    if (isProduct(type)) {
      const { saveOfServers } = await import('./product-verbs.ts');
      return saveOfServers({ ...work, expected: { engine: type } }, given, packing, put);
    }
    const endpoints = await readEndpoints(given);
    const engine = openEngine(type);
    const taking = { engine, endpoints, cluster: given.cluster ?? '', now: new Date(), times: timesFrom(given) };
    return save({ ...work, ...taking, packing, put })
      .catch((error: unknown) => {
        // In Raftsman's own clusters, the operator takes care of the rights.
        const isOurs = (given['tls-dir'] ?? given['root-password-file']) !== undefined;
        throw isOurs ? error : whoIsRefused(error, 'take snapshots', endpoints[0]);
      })
      .finally(() => engine.close());
  };
  const written = await (given.once === true ? writeOnce(work, write) : write());
  // An earlier pod has written it.
  const result = written.createdAt === undefined ? await withNoted(work, written) : written;
  await noteFacts(work, result, log);
  return result;
}
