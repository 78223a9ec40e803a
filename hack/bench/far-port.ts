/**
 * A relay that makes a port of this machine seem far away. It delays bytes and not packets, so TCP's own windows play
 * no part.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export async function startFarPort(url: string, roundTripMs: number) {
  const carry = (from: Socket, to: Socket): void => {
    from.setNoDelay(true);
    from.on('error', () => {});
    from.on('data', (chunk) => setTimeout(() => to.write(chunk), roundTripMs / 2));
    from.on('close', () => setTimeout(() => to.destroy(), roundTripMs / 2));
  };
  const server = createServer((incoming) => {
    const outgoing = connect(Number(new URL(url).port), '127.0.0.1');
    carry(incoming, outgoing);
    carry(outgoing, incoming);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
