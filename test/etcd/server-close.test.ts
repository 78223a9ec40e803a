/** A server that is closed waits for its clients no longer than its grace period. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterEach, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../src/etcd/client.ts';
import type { RangeResponse } from '../../src/etcd/gen/rpc.ts';
import { frameType } from '../../src/etcd/http2/frames.ts';
import { healthMethods, methods } from '../../src/etcd/methods.ts';
import { unary } from '../../src/etcd/routes.ts';
import { type EtcdServer, serveEtcd } from '../../src/etcd/server.ts';
import { patientClient } from './client.ts';
import { ask, begin, callOf, clientOf, endAll, framed, frameOf, messageOf, rawOf, well } from './http2/clients.ts';

const servers: EtcdServer[] = [];
const clients: EtcdClient[] = [];
afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  await Promise.all(servers.splice(0).map((server) => server.close()));
});

/** Connections come through gRPC's own listener, or are handed over by another one, like those with TLS. */
async function serve(range: () => Promise<RangeResponse>, listener: 'own' | 'handed over'): Promise<EtcdClient> {
  const scheme = listener === 'own' ? 'http' : 'https';
  const server = await serveEtcd({
    routes: [unary(methods.range, range)],
    listen: [`${scheme}://127.0.0.1:0`],
    secureServer: (onConnection) => createServer((socket: Socket) => onConnection(socket)),
  });
  servers.push(server);
  const client = patientClient({ endpoints: [server.urls[0]!.replace('https', 'http')] });
  clients.push(client);
  return client;
}

const key = Buffer.from('k');

const sockets: Socket[] = [];
afterEach(endAll);
afterEach(() => {
  for (const socket of sockets.splice(0)) socket.destroy();
});

describe.each(['own', 'handed over'] as const)('a server whose connections are its %s', (listener) => {
  test('cuts off a call that does not end within the grace period, and is closed', async () => {
    const asked = Promise.withResolvers<void>();
    const client = await serve(() => {
      asked.resolve();
      return new Promise(() => {});
    }, listener);
    const call = client.range({ key }).then(
      () => 'answered',
      () => 'cut off',
    );
    await asked.promise;
    await servers.pop()!.close(50);
    expect(await call).toBe('cut off');
  });

  test('lets a call that ends within the grace period get its answer', async () => {
    const [asked, answer] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const client = await serve(async () => {
      asked.resolve();
      await answer.promise;
      return { header: undefined, kvs: [], more: false, count: 7 };
    }, listener);
    const call = client.range({ key });
    await asked.promise;
    const closed = servers.pop()!.close(60_000);
    answer.resolve();
    expect((await call).count).toBe(7);
    await closed;
  });

  test('does not wait for a client that keeps its side open, with or without a call', async () => {
    const client = await serve(() => new Promise(() => {}), listener);
    const call = client.range({ key }).catch(() => 'cut off');
    const server = servers.pop()!;
    const port = Number(new URL(server.urls[0]!).port);
    // These clients do not close their side when the server has closed its own, as after a network failure. One of them
    // has sent nothing.
    const [greeted, mute] = [0, 1].map(() => connect({ port, host: '127.0.0.1', allowHalfOpen: true }));
    sockets.push(greeted!, mute!);
    await once(mute!, 'connect');
    greeted!.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    await once(greeted!, 'data');
    await server.close(50);
    expect(await call).toBe('cut off');
  });
});

test('a connection whose TLS handshake ends after the server has begun to close is ended at once', async () => {
  const secured = Promise.withResolvers<(socket: Socket) => void>();
  const server = await serveEtcd({
    routes: [],
    listen: ['https://127.0.0.1:0'],
    secureServer: (onConnection) => {
      secured.resolve(onConnection);
      return createServer();
    },
  });
  const other = createServer().listen(0, '127.0.0.1');
  await once(other, 'listening');
  const client = connect((other.address() as AddressInfo).port, '127.0.0.1');
  sockets.push(client);
  const [late] = (await once(other, 'connection')) as [Socket];
  other.close();
  const closed = server.close(60_000);
  (await secured.promise)(late);
  await once(client, 'close');
  await closed;
});

test('a process that has closed its server ends by itself, whatever its clients were doing', async () => {
  const child = spawn(process.execPath, [join(import.meta.dirname, 'server-process.ts')], {
    env: { ...process.env, NODE_OPTIONS: '' },
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: 30_000,
  });
  const lines = createInterface(child.stdout);
  const [url] = (await once(lines, 'line')) as [string];
  const server = { urls: [url] };
  const client = await clientOf(server);
  expect(await ask(client)).toEqual(well);
  const cancelled = begin(client);
  cancelled.end(framed(messageOf('never')));
  begin(client, { 'grpc-timeout': '1H' }).end(framed(messageOf('never')));
  cancelled.close(8);
  expect(await ask(client)).toEqual(well);
  await once(client.request({ ':path': '/never-read' }).pause(), 'response');
  const unfinished = await rawOf(server);
  unfinished.socket.write(callOf(1, healthMethods.check.path, messageOf('abc')).subarray(0, -3));
  const wrong = await rawOf(server);
  wrong.socket.write(frameOf(frameType.data, 0, 0));
  await once(wrong.socket, 'data');
  const port = Number(new URL(url).port);
  const [mute, http1] = [0, 1].map(() =>
    connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {}),
  );
  sockets.push(mute!, http1!);
  http1!.write('GET /never-read HTTP/1.1\r\nhost: member\r\n\r\n');
  await once(http1!, 'readable');
  const left = once(lines, 'line');
  child.stdin.end();
  const [code] = await once(child, 'close');
  expect([code, ...(await left)]).toEqual([0, '[]']);
});
