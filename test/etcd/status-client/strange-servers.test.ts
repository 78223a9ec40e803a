/**
 * Broken servers, and servers of other protocols. Each call to them ends with a response or an error, and other clients
 * work on.
 */
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { afterEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { HealthCheckResponse } from '../../../src/etcd/gen/health.ts';
import { flag, frameType } from '../../../src/etcd/http2/frames.ts';
import { HpackEncoder } from '../../../src/etcd/http2/hpack-encoder.ts';
import { healthMethods } from '../../../src/etcd/methods.ts';
import { CallError } from '../../../src/etcd/status-client/call.ts';
import type { StatusClient } from '../../../src/etcd/status-client/status-client.ts';
import { endAll, ending, framed, frameOf } from '../http2/clients.ts';
import { clientTo } from './client-to.ts';

afterEach(endAll);

/** A server that sends `bytes` to each client, and then closes the connection if `hangsUp`. */
async function saying(bytes: Buffer, hangsUp = true): Promise<StatusClient> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => {}));
    socket.once('data', () => (hangsUp ? socket.end(bytes) : socket.write(bytes)));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  ending.push(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return clientTo((server.address() as { port: number }).port);
}

const ask = (client: StatusClient, deadlineMs = 10_000): Promise<unknown> =>
  client.call(healthMethods.check, { service: '' }, { deadlineMs }).catch((error: unknown) => error);

const headers = new HpackEncoder();
const settings = frameOf(frameType.settings, 0, 0);
const head = frameOf(frameType.headers, flag.endHeaders, 1, headers.encode([[':status', '200']]));
const message = framed(Buffer.from(HealthCheckResponse.encode({ status: 1 }).finish()));
const trailers = frameOf(
  frameType.headers,
  flag.endHeaders | flag.endStream,
  1,
  Buffer.from(headers.encode([['grpc-status', '0']])),
);
const well = [settings, head, frameOf(frameType.data, 0, 1, message), trailers];

test('an answer with any of its bytes changed', async () => {
  expect(await ask(await saying(Buffer.concat(well)))).toEqual({ status: 1 });
  const bytes = Buffer.concat(well);
  const change = fc.record({
    at: fc.nat(bytes.length),
    gone: fc.nat(12),
    put: fc.uint8Array({ maxLength: 12 }),
  });
  await fc.assert(
    fc.property(fc.array(change, { minLength: 1, maxLength: 3 }), async (changes) => {
      let said = bytes;
      for (const { at, gone, put } of changes)
        said = Buffer.concat([said.subarray(0, at), put, said.subarray(at + gone)]);
      const answer = await ask(await saying(said));
      expect(answer instanceof CallError || typeof (answer as { status?: unknown }).status === 'number').toBe(true);
      await endAll();
    }),
    { seed: 21, numRuns: 400 },
  );
});

const many = (what: Buffer, count: number): Buffer => Buffer.concat(Array.from({ length: count }, () => what));

test.each<[string, Buffer]>([
  [
    'headers without an end',
    Buffer.concat([settings, frameOf(frameType.headers, 0, 1), many(frameOf(frameType.continuation, 0, 1), 9)]),
  ],
  ['a frame beyond the limit', Buffer.concat([settings, frameOf(frameType.data, 0, 1, Buffer.alloc(17_000))])],
  ['a number that is cut off', Buffer.concat([settings, frameOf(frameType.rstStream, 0, 1, Buffer.alloc(2))])],
  ['another protocol', Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')],
])('%s ends the connection, and the call with it', async (_, said) => {
  expect(await ask(await saying(said, false))).toBeInstanceOf(CallError);
});

test('an endless answer is given up at its limit', async () => {
  const part = frameOf(frameType.data, 0, 1, Buffer.alloc(16_000));
  const answer = await ask(await saying(Buffer.concat([settings, head, many(part, 270)]), false));
  expect(answer).toMatchObject({ details: expect.stringContaining('larger than max') });
});
