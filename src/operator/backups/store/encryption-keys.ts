/** Reads the Secret with a store's encryption keys, and checks whether it has one for new archives. */
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { findFreeId, newKeyIn } from '../../../base/key-commands.ts';
import { isKey } from '../../../engines/archive-keys.ts';
import type { KubeClient } from '../../../kube/contract.ts';
import { secrets } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import type { Reference } from '../../resources/stores/secret-references.ts';
import { SAVED_SECRETS } from '../../resources/stores/store-readiness.ts';
import type { StoreFinding } from './store-plan.ts';

export function listKeySecrets({ metadata: { namespace = '' }, spec }: Live<RaftSnapshotStore>): readonly Reference[] {
  return spec.encryption ? [{ kind: 'Secret', namespace, name: spec.encryption.secretName }] : [];
}

/** The entries of the store's Secret. Undefined if the store names no Secret, or that does not exist. */
export async function readKeys(
  client: KubeClient,
  { metadata: { namespace = '' }, spec: { encryption } }: Live<RaftSnapshotStore>,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Uint8Array> | undefined> {
  const secret = encryption && (await client.find(secrets, { namespace, name: encryption.secretName }, { signal }));
  return secret && new Map(Object.entries(secret.data ?? {}).map(([id, text]) => [id, Buffer.from(text, 'base64')]));
}

/** Undefined if there is a key for new archives. `hadCluster`: whether an earlier cluster may need the old key. */
export async function findLackOfKey(
  client: KubeClient,
  store: Live<RaftSnapshotStore>,
  hadCluster: () => Promise<boolean>,
  signal: AbortSignal,
): Promise<Extract<StoreFinding, { readonly kind: 'refused' }> | undefined> {
  const { namespace = '' } = store.metadata;
  const { encryption } = store.spec;
  if (!encryption) return undefined;
  const { secretName: name, keyId } = encryption;
  const secret = await readKeys(client, store, signal);
  const ids = [...(secret?.keys() ?? [])];
  const refuse = (message: string) => ({ kind: 'refused', code: 'STORE_KEY_ABSENT', message }) as const;
  const make = (id: string) => newKeyIn(`${name} --namespace ${namespace}`, secret && ids, id);
  if (!secret || ids.length === 0) {
    const lack = `spec.encryption.secretName: Secret "${name}" ${secret ? 'has no key in it' : 'does not exist'}`;
    const other = (await hadCluster())
      ? 'A new key would not open the archives of an earlier cluster'
      : `Only if it never had a key, create one: ${make(keyId ?? 'first')}`;
    return refuse(`${lack}. Put it back from ${SAVED_SECRETS}. ${other}`);
  }
  if (keyId !== undefined && !ids.includes(keyId))
    return refuse(
      `spec.encryption.keyId: Secret "${name}" has no key ${keyId}: add it, or name one of ${ids.slice(0, 5).join(', ')}`,
    );
  const [id = '', another] = keyId === undefined ? ids : [keyId];
  if (another !== undefined)
    return refuse(
      `spec.encryption.keyId: Secret "${name}" has several keys, ${ids.slice(0, 5).join(', ')}: name the one for new archives`,
    );
  if (await isKey(secret.get(id)!)) return undefined;
  return refuse(
    `spec.encryption: "${id}" in Secret "${name}" is not a key: a key has 32 bytes, as they are or in Base64 or hex. Add another entry, and name it in spec.encryption.keyId. To create a new key: ${make(findFreeId(`${id}-new`, ids))}`,
  );
}
