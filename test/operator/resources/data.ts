/** Writes and reads the data of clusters on a stand-in node like a client. */
import type { Endpoint } from '../../../src/engines/engine.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { patientClient } from '../../etcd/client.ts';
import type { Ground } from './plane.ts';

const bytes = (text: string) => new TextEncoder().encode(text);

export function clientOf(ground: Ground, cluster: string, replicas = 3): EtcdClient {
  return patientClient({
    endpoints: Array.from({ length: replicas }, (_, ordinal) => ground.node.endpoint(`${cluster}-${ordinal}`)),
  });
}

export async function put(client: EtcdClient, key: string, value: string): Promise<void> {
  await client.put({ key: bytes(key), value: bytes(value) });
}

export async function valueAt(client: EtcdClient, key: string): Promise<string | undefined> {
  const { kvs } = await client.range({ key: bytes(key) });
  return kvs[0] && new TextDecoder().decode(kvs[0].value);
}

/** All data of one member, as text. The member reads its own state and does not ask the others. */
export function everythingOf(ground: Ground, member: string): Promise<Record<string, string>> {
  return dataAt({ url: ground.node.endpoint(member) });
}

/** The same for a member of an external cluster. */
export async function dataAt({ url, tls, user }: Endpoint): Promise<Record<string, string>> {
  const client = patientClient({ endpoints: [url], tls, user });
  try {
    const text = new TextDecoder();
    const { kvs } = await client.range({ key: new Uint8Array(1), rangeEnd: new Uint8Array(1), serializable: true });
    return Object.fromEntries(
      kvs.map(({ key, value, modRevision }) => [text.decode(key), `${text.decode(value)} @${modRevision}`]),
    );
  } finally {
    client.close();
  }
}
