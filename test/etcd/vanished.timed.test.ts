/** Machines of members that die in the middle of a request, and members whose answers are larger than the memory. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { Server, ServerCredentials, type ServerUnaryCall, type sendUnaryData } from '@grpc/grpc-js';
import { afterEach, expect, test } from '@jest/globals';
import { EtcdClient } from '../../src/etcd/client.ts';
import { StatusResponse } from '../../src/etcd/gen/rpc.ts';
import { methods } from '../../src/etcd/methods.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { startSingle } from './single.ts';

const ending: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).reverse()) await end();
});

const clientOf = (url: string): EtcdClient => {
  const client = new EtcdClient({ endpoints: [url], deadlineMs: 60_000 });
  ending.push(() => client.close());
  return client;
};

/** A proxy to `url`. After `die` it forwards nothing, and neither side learns that the other has ended. */
async function mortal(url: string): Promise<{ readonly url: string; die(): void }> {
  const sockets: Socket[] = [];
  const front = createServer((near) => {
    const far = connect(Number(new URL(url).port), '127.0.0.1');
    sockets.push(
      near.on('error', () => {}),
      far.on('error', () => {}),
    );
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  await once(front, 'listening');
  ending.push(() => {
    front.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    url: `http://127.0.0.1:${(front.address() as { port: number }).port}`,
    die() {
      for (const socket of sockets) socket.unpipe().pause();
    },
  };
}

test('a machine that dies during a snapshot, or before its answer, is noticed within seconds', async () => {
  const member = await startSingle();
  ending.push(() => member.close());
  const writer = clientOf(member.url);
  for (let at = 0; at < 20; at++) await writer.put({ key: Buffer.from(`${at}`), value: Buffer.alloc(1_000_000, at) });
  const way = await mortal(member.url);
  const client = clientOf(way.url);
  // Opens the connection on which the member will be silent. A new one would reach it.
  await client.put({ key: Buffer.from('first') });
  const { chunks, sizeBytes } = await client.snapshot();
  let size = 0;
  const read = (async () => {
    for await (const chunk of chunks) {
      size += chunk.length;
      if (size > 1_000_000) way.die();
    }
  })();
  const began = performance.now();
  await expect(read).rejects.toMatchObject({ code: 'ETCD_UNREACHABLE' });
  await expect(client.compact(1)).rejects.toMatchObject({ code: 'ETCD_UNREACHABLE' });
  expect(performance.now() - began).toBeLessThan(40_000);
  expect(size).toBeLessThan(sizeBytes);
});

test('a member’s endless answer is an error, and is not read to its end', async () => {
  const server = new Server({ 'grpc.max_send_message_length': -1 });
  const endless = withDefaults(StatusResponse, { version: 'x'.repeat(5 * 1024 * 1024) });
  server.addService(
    { status: methods.status },
    {
      status: (_: ServerUnaryCall<unknown, StatusResponse>, send: sendUnaryData<StatusResponse>) => send(null, endless),
    },
  );
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error ? reject(error) : resolve(bound),
    ),
  );
  ending.push(() => server.forceShutdown());
  const url = `http://127.0.0.1:${port}`;
  await expect(clientOf(url).status()).rejects.toMatchObject({
    code: 'ETCD_ANSWER_TOO_LARGE',
    message: expect.stringMatching(`^${url}: its answer is larger than any should be`),
  });
});
