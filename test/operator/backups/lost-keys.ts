/** For tests that lose keys, and type what the screens print. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { expect } from '@jest/globals';
import { secrets } from '../../../src/kube/kinds.ts';
import { s3Server } from '../../tools/changes/following.ts';
import { forwardingTo, launchWith } from '../../tools/plugin/launch.ts';
import { clientOf } from '../resources/data.ts';
import { type Ground, kinds, type Plane } from '../resources/plane.ts';

export async function createBucket(on: Ground): Promise<void> {
  const { endpoint, bucket, credentials } = s3Server();
  const stringData = { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey };
  await on.client.create(secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'keys', namespace: on.namespace },
    stringData,
  });
  await on.create(kinds.store, 'archives', {
    s3: { endpoint, bucket, forcePathStyle: true, credentialsSecret: { name: 'keys' } },
  });
}

/** Types the plugin's commands, as the user of this namespace. */
export async function openShell(server: Plane, on: Ground) {
  // A forwarded port is on 127.0.0.1, and the member has an address of its own.
  const { hostname, port } = new URL(on.node.endpoint('c-0'));
  const relay = createServer((socket) => pipeline(socket, connect(Number(port), hostname), socket, () => {}));
  await once(relay.listen(0, '127.0.0.1').unref(), 'listening');
  const PATH = forwardingTo(`http://127.0.0.1:${(relay.address() as AddressInfo).port}`);
  return async (line: string) => {
    const { code, stdout, stderr } = await launchWith(server.kubeconfig, line.split(' '), { PATH }).ended;
    expect(code === 0 ? '' : stderr).toBe('');
    const said = stdout + stderr;
    const find = (verb: string) =>
      [...said.matchAll(new RegExp(`kubectl raftsman (${verb} .*)`, 'g'))].map(([, words]) => words!);
    return { said: said.replace(/\s+/g, ' '), find };
  };
}

export async function readValues(on: Ground): Promise<Record<string, string>> {
  const client = clientOf(on, 'c', 1);
  const { kvs } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('z') });
  client.close();
  return Object.fromEntries(kvs.map(({ key, value }) => [`${key}`, `${value}`]));
}
