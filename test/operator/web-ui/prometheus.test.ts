import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { brotliCompressSync } from 'node:zlib';
import { afterEach, expect, test } from '@jest/globals';
import { samplesFrom } from '../../../src/operator/web-ui/prometheus.ts';

const servers: Server[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

async function serving(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

const series = JSON.stringify({ data: { result: [{ metric: { member: 'c-0' }, values: [[3600, '7']] }] } });
const ask = (host: string) => samplesFrom(`http://me:secret@${host}`, { namespace: 'n', name: 'c' }, 0, 3_600_000);

test('a redirect is followed, and the password goes only to the server that it is for', async () => {
  const logins = new Set<string>();
  const other = await serving(({ headers }, response) => {
    logins.add(`other ${headers.authorization}`);
    response.end(series);
  });
  const first = await serving(({ url = '', headers }, response) => {
    logins.add(`${url.split('/')[1]} ${headers.authorization}`);
    response.writeHead(302, { location: url.startsWith('/moved') ? `http://${other}${url}` : `/moved${url}` }).end();
  });
  expect((await ask(first)).at(-1)).toMatchObject({ sizeBytes: 7, leader: 'c-0' });
  const basic = `Basic ${btoa('me:secret')}`;
  expect(logins).toEqual(new Set([`api ${basic}`, `moved ${basic}`, 'other undefined']));
});

test.each<[string, RequestListener, string]>([
  [
    'is compressed',
    (_, response) => response.writeHead(200, { 'content-encoding': 'br' }).end(brotliCompressSync(series)),
    'it answers with an encoding, although it was asked for none',
  ],
  ['is too large', (_, response) => response.end(Buffer.alloc(5 << 20)), 'it answers more than 4194304 bytes'],
  [
    'redirects for ever',
    (_, response) => response.writeHead(302, { location: '/' }).end(),
    'it answers 302, without data',
  ],
  ['is no JSON', (_, response) => response.end('<html>'), 'it answers 200, without data'],
  ['breaks off', (request) => request.socket.destroy(), 'it does not answer (ECONNRESET)'],
])('an answer that %s is refused', async (_, listener, message) => {
  await expect(ask(await serving(listener))).rejects.toThrow(new Error(message));
});
