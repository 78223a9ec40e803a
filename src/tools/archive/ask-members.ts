/** Only for commands that connect to members, so that the others do not load the code for that. */

import { EngineError } from '../../base/engine-error.ts';
import { parseEndpoints, withCertificates } from '../../engines/endpoints.ts';
import type { Endpoint, Engine } from '../../engines/engine.ts';
import { openEngine } from '../../engines/register.ts';
import type { MembersNamed } from './archive-flags.ts';

export async function askMembers<T>(
  { endpoints, engine, tlsFolder }: MembersNamed,
  ask: (engine: Engine, endpoints: readonly Endpoint[]) => Promise<T>,
): Promise<T> {
  const members = await withCertificates(parseEndpoints(endpoints), tlsFolder);
  try {
    return await withDetectedEngine(engine, (found) => ask(found, members));
  } catch (error) {
    const isUnknown = error instanceof EngineError && error.reason === 'tls' && tlsFolder === undefined;
    if (!isUnknown) throw error;
    const cure = "name the folder with the cluster's certificates in --tls-dir";
    throw new EngineError(error.code, `${error.message}: ${cure}`, { cause: error });
  }
}

/** Unless the user names the engine, it is detected: the answer of a member tells which one it is. */
async function withDetectedEngine<T>(given: string | undefined, attempt: (engine: Engine) => Promise<T>): Promise<T> {
  const engine = openEngine(given ?? 'Embedded');
  try {
    return await attempt(engine);
  } catch (error) {
    if (!(error instanceof EngineError) || error.code !== 'ENGINE_MISTAKEN') throw error;
    if (given === undefined) return await withDetectedEngine('Etcd', attempt);
    const cure = engine.type === 'Embedded' ? 'add --engine Etcd' : 'leave out --engine';
    throw new EngineError(error.code, `${error.message}: ${cure}`, { cause: error });
  } finally {
    engine.close();
  }
}
