import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';

/**
 * A proxy to a member whose machine dies: after this many bytes, nothing more arrives, and the connection stays open.
 */
export async function startDyingWay(
  url: string,
  bytes: number,
): Promise<{ readonly url: string; close(): Promise<void> }> {
  const { hostname, port } = new URL(url);
  const sockets: Socket[] = [];
  let left = bytes;
  const server = createServer((near) => {
    const far = connect(Number(port), hostname);
    sockets.push(near, far);
    for (const socket of [near, far]) socket.on('error', () => {});
    const passing = (to: Socket) => (chunk: Buffer) => {
      left -= chunk.length;
      if (left > 0) to.write(chunk);
    };
    near.on('data', passing(far));
    far.on('data', passing(near));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as { port: number }).port}`,
    async close() {
      for (const socket of sockets) socket.destroy();
      server.close();
      await once(server, 'close');
    },
  };
}
