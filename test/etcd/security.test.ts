import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { expect, test } from '@jest/globals';
import { newAuthority } from '../../hack/kubernetes/certificates.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { clientOf, serving } from '../member/tls-files.ts';
import { patientClient } from './client.ts';

const range = (client: EtcdClient) => client.range({ key: Buffer.from('key') });
const status = (client: EtcdClient) => client.status();

test.each([
  ['keys and values', 'X25519MLKEM768', range],
  ['keys and values', 'P-256', range],
  ['a status', 'X25519', status],
  ['a status', 'P-256', status],
])('a client that asks for %s reaches a server that exchanges keys only by %s', async (_, ecdhCurve, call) => {
  const authority = newAuthority('ours');
  const { certificate: cert, key } = serving(authority);
  const server = createServer({ cert, key, ALPNProtocols: ['h2'], ecdhCurve }, (socket) => socket.destroy());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const client = patientClient({ endpoints: [`https://127.0.0.1:${port}`], tls: clientOf(authority) });
  const handshake = new Promise((resolve) => {
    server.once('secureConnection', () => resolve('done'));
    server.once('tlsClientError', resolve);
  });
  const called = call(client).catch(() => {});
  try {
    expect(await handshake).toBe('done');
  } finally {
    client.close();
    server.close();
    await called;
  }
});
