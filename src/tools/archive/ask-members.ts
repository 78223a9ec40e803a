/** Only for commands that connect to members, so that the others do not load the code for that. */

import type { DatedHistory } from '../../archives/moments/open-moment.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Endpoint, Engine } from '../../engines/engine.ts';
import { openMemberState } from '../../engines/member-state.ts';
import { openEngine } from '../../engines/register.ts';
import { readMemberEndpoints } from './member-access.ts';
import type { MembersNamed } from './source-flags.ts';
import type { Terminal } from './terminal.ts';

export async function fetchHistory(
  named: MembersNamed,
  env: Terminal['env'],
  signal: AbortSignal,
): Promise<DatedHistory> {
  const state = await askMembers(named, env, (engine, endpoints) => openMemberState(engine, endpoints, { signal }));
  return { ...state, times: [state.reached] };
}

export async function askMembers<T>(
  named: MembersNamed,
  env: Terminal['env'],
  ask: (engine: Engine, endpoints: readonly Endpoint[]) => Promise<T>,
): Promise<T> {
  const { engine, tlsFolder } = named;
  const members = await readMemberEndpoints(named, env);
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
