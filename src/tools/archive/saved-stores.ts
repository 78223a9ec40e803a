/**
 * The Secret in which `save-secrets` keeps the manifests of a cluster's stores, so that its file also serves as
 * `--store`. As objects of their own, they would be created by `kubectl apply`, also where a rehearsal must not write
 * to them.
 */
import type { Json } from './manifest-objects.ts';

export const STORES_KEY = 'stores.yaml';
const TYPE = 'raftsman.dev/saved-stores';

export const buildSavedStores = (cluster: string, manifests: string) =>
  ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: `${cluster}-saved-stores` },
    type: TYPE,
    data: { [STORES_KEY]: Buffer.from(manifests).toString('base64') },
  }) as const;

export const isSavedStores = (object: Json): boolean => object['kind'] === 'Secret' && object['type'] === TYPE;
