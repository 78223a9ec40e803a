/** Lists the clusters of a namespace that have a folder in a store. */
import type { Store, StoreCallOptions } from './store.ts';

/** A name may come more than once. */
export async function* eachClusterName(store: Store, namespace: string, options: StoreCallOptions) {
  for await (const { key } of store.list(`${namespace}/`, { ...options, isShallow: true })) {
    const name = /^[^/]+\/([a-z0-9-]{1,63})\//.exec(key)?.[1];
    if (name !== undefined) yield name;
  }
}
