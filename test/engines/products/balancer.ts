/** A load balancer that picks a server for each connection, as a Service does. It may also be a slow network. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';

/** Each connection stands still once for this long, after this many bytes in one direction. */
export interface Stall {
  readonly afterBytes: number;
  readonly ms: number;
}

/** It takes the servers in turn. */
export async function startBalancer(urls: readonly string[], stall?: Stall) {
  const sockets = new Set<Socket>();
  let turn = 0;
  async function* pass(chunks: AsyncIterable<Buffer>) {
    let left = stall?.afterBytes ?? Number.POSITIVE_INFINITY;
    for await (const chunk of chunks) {
      if (left >= 0 && chunk.length > left) {
        yield chunk.subarray(0, left);
        await sleep(stall!.ms);
        yield chunk.subarray(left);
      } else yield chunk;
      left -= chunk.length;
    }
  }
  const server = createServer((client) => {
    const behind = connect(Number(new URL(urls[turn++ % urls.length]!).port), '127.0.0.1');
    sockets.add(client).add(behind);
    pipeline(client, pass, behind).catch(() => {});
    pipeline(behind, pass, client).catch(() => {});
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.dispose]() {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
