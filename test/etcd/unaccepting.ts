/**
 * A port that accepts no further connection. A client that connects to it gets no answer at all, as from a host that is
 * gone.
 */
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { Worker } from 'node:worker_threads';

export interface Unaccepting {
  readonly port: number;
  close(): Promise<void>;
}

/** Listens, but never accepts, since its thread is blocked. */
const listener = `
const { parentPort } = require('node:worker_threads');
const server = require('node:net').createServer();
server.listen({ port: 0, host: '127.0.0.1', backlog: 1 }, () => {
  parentPort.postMessage(server.address().port);
  setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
});`;

/** With a backlog of one, Linux completes two connections. */
const queued = 2;

export async function startUnaccepting(): Promise<Unaccepting> {
  const thread = new Worker(listener, { eval: true });
  const [port] = (await once(thread, 'message')) as [number];
  const waiting: Socket[] = [];
  for (let n = 0; n < queued; n++) {
    const socket = connect(port, '127.0.0.1');
    waiting.push(socket);
    await once(socket, 'connect');
  }
  return {
    port,
    async close() {
      for (const socket of waiting) socket.destroy();
      await thread.terminate();
    },
  };
}
