/** A proxy in front of a member. It can slow down connections, close them, or refuse new ones. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

export class PeerProxy {
  readonly #server;
  readonly #open = new Set<Socket>();
  /** Bytes per second towards the member, for each connection. */
  bytesPerSecond = Number.POSITIVE_INFINITY;
  /** Called with each chunk towards the member. True: the connection is closed. */
  refuses: (said: Buffer) => boolean = () => false;
  /** The number of bytes towards the member, for each connection. */
  readonly carried: number[] = [];

  /** Listens on the port where others expect the member, and connects them to `target`. */
  static async listen(port: number, target: number): Promise<PeerProxy> {
    const proxy = new PeerProxy(target);
    proxy.#server.listen(port, '127.0.0.1');
    await once(proxy.#server, 'listening');
    return proxy;
  }

  private constructor(target: number) {
    this.#server = createServer((incoming) => {
      const outgoing = connect(target, '127.0.0.1');
      const connection = this.carried.push(0) - 1;
      for (const [socket, other] of [
        [incoming, outgoing],
        [outgoing, incoming],
      ] as const) {
        this.#open.add(socket);
        socket.setNoDelay(true);
        socket.on('error', () => {});
        socket.on('close', () => {
          this.#open.delete(socket);
          other.destroy();
        });
      }
      outgoing.pipe(incoming);
      incoming.on('data', (chunk: Buffer) => {
        if (this.refuses(chunk)) {
          incoming.destroy();
          return;
        }
        this.carried[connection]! += chunk.length;
        outgoing.write(chunk);
        const pauseMs = (chunk.length / this.bytesPerSecond) * 1000;
        if (pauseMs < 1) return;
        incoming.pause();
        setTimeout(() => incoming.resume(), pauseMs);
      });
      incoming.on('end', () => outgoing.end());
    });
  }

  /** The port of the proxy. */
  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** Closes all connections. */
  cut(): void {
    for (const socket of this.#open) socket.destroy();
  }

  async close(): Promise<void> {
    this.cut();
    this.#server.close();
    await once(this.#server, 'close');
  }
}
