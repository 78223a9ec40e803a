import { once } from 'node:events';
import { get } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { createProxyAgent, findProxy } from '../../src/kube/api-proxy.ts';

const isDirect = (server: string, NO_PROXY: string) =>
  findProxy(new URL(`https://${server}`), undefined, { HTTPS_PROXY: 'proxy.test:3128', NO_PROXY }) === undefined;

test.each([
  ['api.corp.test', '', false],
  ['localhost:6443', '', true],
  ['[::1]', '', true],
  ['api.corp.test', '*', true],
  ['api.corp.test', 'other, CORP.test', true],
  ['corp.test', 'corp.test', true],
  ['corp.test', '.corp.test', false],
  ['api.corp.test', '*.corp.test', true],
  ['mycorp.test', 'corp.test', false],
  ['corp.test', 'corp.test:443', true],
  ['corp.test:6443', 'corp.test:443', false],
  ['10.1.2.3', '10.0.0.0/8', true],
  ['11.1.2.3', '10.0.0.0/8', false],
  ['10.1.2.3', '2.3,10.1.2.3/,10.0.0.0/33', false],
  ['10.1.2.3:6443', '10.1.2.3:6443', true],
  ['[fd00::1]', 'fd00::/8', true],
  ['[fd00::1]:6443', '[fd00:0::1]:6443', true],
])('%s with NO_PROXY=%s is reached directly: %s', (server, exceptions, is) => {
  expect(isDirect(server, exceptions)).toBe(is);
});

test('an entry of NO_PROXY that makes no sense does not disturb the next one', async () => {
  const unit = fc.constantFrom('10.0.0.0', 'fd00::', '/', ':', '[', ']', '99', '.', '*', '%', 'a', ' ');
  const property = fc.property(fc.string({ unit }), fc.constantFrom('10.1.2.3', '[fd00::1]'), (entry, server) =>
    isDirect(server, `${entry},10.0.0.0/8,fd00::/8`),
  );
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('the connection to a proxy that refuses is closed, so that the process can end', async () => {
  await using proxy = createServer().listen(0, '127.0.0.1');
  await once(proxy, 'listening');
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const server = new URL(`https://${address}`);
  const agent = await createProxyAgent(server, new URL(`http://${address}`), {});
  const failed = once(get(server, { agent }), 'error');
  const [socket] = await once(proxy, 'connection');
  socket.once('data', () => socket.write('HTTP/1.1 407 Proxy Authentication Required\r\ncontent-length: 0\r\n\r\n'));
  await once(socket, 'close');
  expect((await failed)[0].message).toContain('407');
});
