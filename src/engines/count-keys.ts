/** Counts keys in any member that speaks etcd's protocol. The member sends neither keys nor values. */
import { EtcdClient } from '../etcd/client.ts';
import { hexId } from '../etcd/ids.ts';
import type { AllKeys, CallOptions, Endpoint } from './engine.ts';

/** One key, or all that begin with a prefix. */
export type KeyOrPrefix = { readonly key: string } | { readonly prefix: string };

export async function countKeys(
  { url, tls = {}, user }: Endpoint,
  wanted: readonly KeyOrPrefix[],
  { signal, timeoutMs: deadlineMs }: CallOptions = {},
): Promise<readonly number[]> {
  const client = new EtcdClient({ endpoints: [url], tls, user });
  try {
    const counts: number[] = [];
    for (const range of wanted) {
      const { count } = await client.range({ ...rangeOf(range), countOnly: true }, { signal, deadlineMs });
      counts.push(Number(count));
    }
    return counts;
  } finally {
    client.close();
  }
}

/** As one member has them, which need not ask its leader for that. */
export async function countAllKeys(client: EtcdClient, limits: Parameters<EtcdClient['range']>[1]): Promise<AllKeys> {
  const { header, count } = await client.range(
    { ...rangeOf({ prefix: '' }), countOnly: true, serializable: true },
    limits,
  );
  return { clusterId: hexId(header!.clusterId), revision: Number(header!.revision), keys: Number(count) };
}

export function rangeOf(wanted: KeyOrPrefix): { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array } {
  if ('key' in wanted) return { key: Buffer.from(wanted.key) };
  const key = Buffer.from(wanted.prefix);
  // etcd has no empty key. One zero byte is the smallest key, and as the end of a range it means all keys.
  if (key.length === 0) return { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
  const end = Buffer.from(key);
  // This does not overflow: no byte of UTF-8 is 255.
  end[end.length - 1]! += 1;
  return { key, rangeEnd: end };
}
