/** The store of a Job, as its environment describes it. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { keyForNew, keysAt, keysOfSecret } from '../../archives/format/keys.ts';
import type { Keys, Packing } from '../../archives/format/types.ts';
import { AUTHORITIES_FOLDER, authoritiesFile } from '../../archives/stores/authorities.ts';
import { openStore } from '../../archives/stores/open-store.ts';
import { type Store, StoreError, type StoreSpec } from '../../archives/stores/store.ts';
import { KEYS_FOLDER, parseStoreSpec } from '../../archives/stores/store-spec.ts';
import type { Env } from './command-io.ts';

function specFrom(env: Env): StoreSpec {
  const text = env['RAFTSMAN_STORE'];
  if (text === undefined) {
    throw new StoreError(
      'STORE_SPEC_INVALID',
      'RAFTSMAN_STORE is not set: give the spec of a RaftSnapshotStore as JSON',
    );
  }
  let spec: unknown;
  try {
    spec = JSON.parse(text);
  } catch (cause) {
    throw new StoreError('STORE_SPEC_INVALID', `RAFTSMAN_STORE is not JSON: ${(cause as Error).message}`, { cause });
  }
  return parseStoreSpec(spec);
}

/** The keys of encrypted archives. They are read when one is needed. */
export function keysFrom(env: Env): Keys | undefined {
  const { encryption } = specFrom(env);
  if (encryption === undefined) return undefined;
  const folder = env['RAFTSMAN_STORE_KEYS'] ?? join(env['RAFTSMAN_STORE_ROOT'] ?? '/', KEYS_FOLDER);
  const keys = keysAt(folder);
  return encryption.secretName === undefined ? keys : keysOfSecret(encryption.secretName, keys.held);
}

/** How new archives are written to the store. */
export async function packingFrom(env: Env): Promise<Packing> {
  const { compression, encryption } = specFrom(env);
  const keys = keysFrom(env);
  return { compression, key: keys && (await keyForNew(encryption?.keyId, keys)) };
}

export function storeFrom(env: Env, open: typeof openStore = openStore): Store {
  const root = env['RAFTSMAN_STORE_ROOT'] ?? '/';
  const folder = env['RAFTSMAN_STORE_CA'] ?? join(root, AUTHORITIES_FOLDER);
  return open(specFrom(env), {
    environment: env,
    // A missing file is reported only if it is needed, which may never be the case.
    authorities: () => readFile(join(folder, authoritiesFile)).catch(() => undefined),
    volumeMount: env['RAFTSMAN_STORE_MOUNT'] ?? join(root, 'store'),
    isNewPod: true,
  });
}
