/**
 * A service that takes heartbeats. The first part of the path is the status of its answer: without one, it never
 * answers. `?body=` is its text.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { HEARTBEAT_LABEL } from '../../../src/api/policy.ts';
import type { Secret } from '../../../src/kube/kinds.ts';

export async function startReceiver(address = '127.0.0.1') {
  const calls: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    calls.push(request);
    const status = Number(request.url!.split('/')[1]);
    const body = new URLSearchParams(request.url!.split('?')[1]).get('body');
    if (body === 'endless') response.write('OK');
    else if (status) response.writeHead(status, { location: '/200/token' }).end(body ?? 'token');
  }).listen(0, address);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return { calls, port, url: `http://${address}:${port}`, close: () => server.close().closeAllConnections() };
}

export const secretWith = (url: string, namespace = 'default'): Secret => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'beat', namespace, labels: { [HEARTBEAT_LABEL]: 'true' } },
  data: { url: Buffer.from(url).toString('base64') },
});
