/**
 * Whether Nomad can use the root keys of an archive that it has taken. It takes one without a word even if it cannot.
 */
import type { Keyring } from '../../archives/format/types.ts';
import { type Connections, objectIn } from './connections.ts';

/** `Unknown`: Nomad does not tell. */
export type KeyringAnswer = 'Usable' | 'Unusable' | 'Unknown';

/** Nomad lists its public keys only if it has unwrapped all root keys. That needs no token, and shows no secret. */
export async function askAboutKeyring(
  connections: Connections,
  url: string,
  { keyIds }: Keyring,
  signal: AbortSignal,
): Promise<KeyringAnswer> {
  const outgoing = { method: 'GET', silentMs: 10_000, signal } as const;
  const { status, json, words } = await connections.ask(new URL('/.well-known/jwks.json', url), outgoing);
  const { keys } = objectIn(json);
  // Servers may have deleted an old key since, but a list without any of them is that of other data.
  if (status === 200 && Array.isArray(keys))
    return keys.some((key) => keyIds.includes(String(objectIn(key)['kid']))) ? 'Usable' : 'Unusable';
  // Its error has the ID of the first key that it lacks. Upgrades can leave the ID of a key that nothing uses.
  return status === 500 && keyIds.some((id) => words.includes(id)) ? 'Unusable' : 'Unknown';
}

/** As in a configuration, such as `keyring "awskms"`. */
export const describeKms = (kms: readonly string[]): string =>
  kms
    .map((provider) => provider.replace(/^([^.]*)/, 'keyring "$1"').replace(/\.(.+)/, ' with name = "$1"'))
    .join(' and ');
