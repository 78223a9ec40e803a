import { once } from 'node:events';
import { createServer, type IncomingMessage, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { clientPages } from '../../../src/member/serve/client-pages.ts';

test('a path that makes no URL is answered with 404, like any unknown path, and the member goes on', async () => {
  const health = {
    alarms: () => [],
    hasLeader: () => true,
    linearize: async () => {},
    notReady: () => undefined,
    notAlive: () => undefined,
  };
  const server = createServer(clientPages({ health, metrics: undefined })).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  // `fetch` would normalize the path.
  const codeOf = async (path: string): Promise<number | undefined> => {
    const [response] = (await once(request({ port, path, agent: false }).end(), 'response')) as [IncomingMessage];
    response.resume();
    return response.statusCode;
  };
  try {
    for (const path of ['//', '//[', '/%', '/nowhere']) expect([path, await codeOf(path)]).toEqual([path, 404]);
    expect(await codeOf('/health?serializable=true')).toBe(200);
  } finally {
    server.close();
  }
});
