import { createServer, type Server, type Socket } from 'node:net';
import { afterAll, expect, test } from '@jest/globals';
import { EtcdClient } from '../../src/etcd/client.ts';

const servers: Server[] = [];
afterAll(() => {
  for (const server of servers) server.close();
});

/** The URL of a server that handles each connection with `met`. */
async function meeting(met: (socket: Socket) => void): Promise<string> {
  const server = createServer(met);
  servers.push(server);
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
  return `http://127.0.0.1:${(server.address() as { port: number }).port}`;
}

test.each<[string, () => Promise<string>, RegExp]>([
  [
    'no process listens there',
    async () => {
      const url = await meeting(() => {});
      await new Promise((done) => servers.pop()!.close(done));
      return url;
    },
    /^http:\/\/127\.0\.0\.1:\d+: no connection: no process listens there, or a NetworkPolicy forbids it \(ECONNREFUSED\)$/,
  ],
  [
    'the server closes the connection',
    () => meeting((socket) => socket.destroy()),
    /^http:\/\/127\.0\.0\.1:\d+: no connection: it was closed at once\. Members with certificates are at https:\/\/$/,
  ],
  [
    'the server does not speak TLS',
    async () => (await meeting((socket) => socket.destroy())).replace('http', 'https'),
    /^https:\/\/127\.0\.0\.1:\d+: no connection: it was closed before it was secure\. Members without certificates are at http:\/\/$/,
  ],
  [
    'it is no member’s port',
    () => meeting((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n')),
    /^http:\/\/127\.0\.0\.1:\d+: no connection: what answers there is no member$/,
  ],
])('when %s, the error says so in one line, the same each time', async (_, place, words) => {
  const client = new EtcdClient({ endpoints: [await place()], deadlineMs: 5_000 });
  try {
    const call = client.range({ key: Buffer.from('a') });
    await expect(call).rejects.toMatchObject({ code: 'ETCD_UNREACHABLE', message: expect.stringMatching(words) });
  } finally {
    client.close();
  }
});
