/**
 * One address for several members, like that of a load balancer or Service. Each connection leads to the next member.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export interface SharedAddress {
  readonly url: string;
  /** The number of connections of each member. */
  readonly led: readonly number[];
  close(): Promise<void>;
}

/** `urls` may be filled in later, since members may need this address before they have their own. */
export async function sharedAddress(urls: readonly string[]): Promise<SharedAddress> {
  const sockets = new Set<Socket>();
  const led: number[] = [];
  let turn = 0;
  const server = createServer((inner) => {
    const at = turn++ % urls.length;
    led[at] = (led[at] ?? 0) + 1;
    const { hostname, port } = new URL(urls[at]!);
    const outer = connect(Number(port), hostname);
    for (const [one, other] of [
      [inner, outer],
      [outer, inner],
    ] as const) {
      sockets.add(one);
      one.pipe(other);
      one.on('error', () => other.destroy());
      one.on('close', () => {
        sockets.delete(one);
        other.destroy();
      });
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}`,
    led,
    async close() {
      server.close();
      for (const socket of sockets) socket.destroy();
      await once(server, 'close');
    },
  };
}
