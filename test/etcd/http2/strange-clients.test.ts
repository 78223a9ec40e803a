/**
 * Clients that are broken or hostile. Each can take only a limited amount of memory and work. Its connection ends with
 * the error that HTTP/2 has for it, and other clients are served.
 */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect as connectSecurely, createServer as createSecureServer } from 'node:tls';
import { afterEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { issue, newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { Calls } from '../../../src/etcd/call-counts.ts';
import { RangeRequest } from '../../../src/etcd/gen/rpc.ts';
import { flag, frameType, setting, settingsPayload, uint32 } from '../../../src/etcd/http2/frames.ts';
import { defaultKeepalive } from '../../../src/etcd/keepalive.ts';
import { healthMethods, methods } from '../../../src/etcd/methods.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import { stream, unary } from '../../../src/etcd/routes.ts';
import type { EtcdServerOptions } from '../../../src/etcd/server.ts';
import { Unread } from '../../../src/etcd/unread.ts';
import {
  answerTo,
  ask,
  begin,
  callOf,
  check,
  clientOf,
  codeIn,
  endAll,
  ending,
  framed,
  frameOf,
  messageOf,
  rawOf,
  serve,
  well,
} from './clients.ts';

afterEach(endAll);

/** `count` equal calls, each followed by `after`. */
function callsOf(path: string, message: Buffer, count: number, after: (id: number) => Buffer = () => Buffer.alloc(0)) {
  return Buffer.concat(
    Array.from({ length: count }, (_, n) => 2 * n + 1).flatMap((id) => [callOf(id, path, message), after(id)]),
  );
}

/** Resolves when the server has refused the last of `count` calls. */
async function refused(socket: Socket, count: number): Promise<void> {
  const refusal = frameOf(frameType.rstStream, 0, 2 * count - 1, uint32(7));
  let end = Buffer.alloc(0);
  while (!end.includes(refusal)) {
    const [chunk] = (await once(socket, 'data')) as [Buffer];
    end = Buffer.concat([end.subarray(-refusal.length), chunk]);
  }
}

const oversized = frameOf(frameType.data, 0, 1);
oversized.writeUIntBE(16_385, 0, 3);

test.each([
  ['a frame above the largest size', oversized, 6],
  ['a ping of the wrong length', frameOf(frameType.ping, 0, 0, Buffer.alloc(7)), 6],
  ['a window above its largest size', frameOf(frameType.windowUpdate, 0, 0, uint32(0x7fffffff)), 3],
  ['headers that refer to an unknown entry', frameOf(frameType.headers, flag.endHeaders, 1, Buffer.of(0xff, 0x7f)), 9],
  ['data before a request', frameOf(frameType.data, 0, 1, Buffer.alloc(1)), 1],
  [
    'another frame between headers',
    Buffer.concat([frameOf(frameType.headers, 0, 1), frameOf(frameType.ping, 0, 0)]),
    1,
  ],
])('%s ends the connection with the error code for it, and no other connection', async (_, said, code) => {
  const server = await serve();
  const other = await clientOf(server);
  const { socket, end } = await rawOf(server);
  socket.write(said);
  expect(codeIn(await end)).toBe(code);
  expect(await ask(other)).toEqual(well);
});

test('a few pings from a client without calls are too many', async () => {
  const server = await serve();
  const { socket, end } = await rawOf(server);
  for (let n = 0; n < 4; n++) socket.write(frameOf(frameType.ping, 0, 0, Buffer.alloc(8)));
  const said = await end;
  expect(codeIn(said)).toBe(11);
  expect(said.toString('latin1')).toMatch(/too_many_pings/);
});

test('calls that are cancelled at once are refused when ten thousand of them are still being worked on', async () => {
  const calls = new Calls();
  const server = await serve({ calls });
  const other = await clientOf(server);
  const { socket } = await rawOf(server);
  const giveUp = (id: number): Buffer => frameOf(frameType.rstStream, 0, id, uint32(8));
  socket.write(callsOf(healthMethods.check.path, messageOf('never'), 12_000, giveUp));
  await refused(socket, 12_000);
  expect(calls.of(healthMethods.check).started).toBe(10_000);
  expect(await ask(other)).toEqual(well);
});

const record = { key: Buffer.from('k'), createRevision: 1, modRevision: 1, version: 1, lease: '0' };
const answerOf = (bytes: number) => ({
  header: undefined,
  kvs: [{ ...record, value: Buffer.alloc(bytes) }],
  more: false,
  count: 1,
});

test.each([
  ['at an address', 'http://127.0.0.1:0'],
  ['at a socket file', `unix://${join(tmpdir(), `raftsman-clients-${process.pid}.sock`)}`],
])(
  '%s: a client that never opens a window gets few answers prepared, however small they are, and delays no other client',
  async (_, url) => {
    const calls = new Calls();
    const small = unary(methods.range, () => Promise.resolve(answerOf(2000)));
    const server = await serve({ listen: [url], routes: [check, small], calls, unread: new Unread(1 << 20) });
    const other = await clientOf(server);
    const { socket } = await rawOf(server);
    socket.write(frameOf(frameType.settings, 0, 0, settingsPayload([[setting.initialWindowSize, 0]])));
    socket.write(callsOf(methods.range.path, Buffer.alloc(0), 12_000));
    await refused(socket, 12_000);
    expect(await ask(other)).toEqual(well);
    expect(calls.sentBytes).toBeLessThan((1 << 20) + 3000);
  },
);

test('requests that begin and never end take a limited amount of memory on each connection', async () => {
  const server = await serve({ unread: new Unread(4 << 20) });
  const client = await clientOf(server);
  const first = Array.from({ length: 10 }, () => {
    const request = begin(client);
    request.write(Buffer.concat([Buffer.of(0), uint32(1 << 20), Buffer.alloc(1_000_000)]));
    return answerTo(request);
  });
  expect(await Promise.race(first)).toMatchObject({
    status: '8',
    message: expect.stringMatching('too much is on its way'),
  });
  expect(await ask(client)).toEqual(well);
});

test('and so do requests on a stream that waits until its client reads answers', async () => {
  const deaf = stream(methods.watch, (call) => {
    call.pause!();
    call.listen({ onRequest: () => {}, onHalfClose: () => {}, onDrain: () => {}, onEnd: () => {} });
  });
  const server = await serve({ routes: [check, deaf], unread: new Unread(1 << 20) });
  const client = await clientOf(server);
  const asked = Array.from({ length: 10 }, () => {
    const request = begin(client, { ':path': methods.watch.path });
    request.write(Buffer.alloc(200_000));
    return answerTo(request);
  });
  expect(await Promise.race(asked)).toMatchObject({ status: '8' });
  expect(await ask(client)).toEqual(well);
});

/** A certificate, since connections over TLS go through a proxy. */
const secured = issue(newAuthority('ours'), { commonName: 'member', hosts: ['127.0.0.1'] });
const secureServer: EtcdServerOptions['secureServer'] = (onConnection) =>
  createSecureServer({ cert: secured.certificate, key: secured.key, ALPNProtocols: ['h2'] }, onConnection);

test('over TLS, many clients at once get all of their answers, large and small', async () => {
  const any = unary(methods.range, ({ limit }) => Promise.resolve(answerOf(limit)));
  const server = await serve({ routes: [check, any], listen: ['https://127.0.0.1:0'], secureServer });
  const clients = await Promise.all(Array.from({ length: 8 }, () => clientOf(server, { rejectUnauthorized: false })));
  const sizes = await fc.sample(fc.oneof(fc.nat(100), fc.nat(300_000)), { numRuns: 40, seed: 5 });
  const read = async (client: (typeof clients)[0], limit: number): Promise<number> => {
    const request = begin(client, { ':path': methods.range.path });
    request.end(framed(Buffer.from(RangeRequest.encode(withDefaults(RangeRequest, { limit })).finish())));
    let bytes = 0;
    for await (const chunk of request) bytes += (chunk as Buffer).length;
    return bytes;
  };
  const answered = await Promise.all(clients.map((client) => Promise.all(sizes.map((size) => read(client, size)))));
  const expected = sizes.map((size) => 5 + methods.range.responseSerialize(answerOf(size) as never).length);
  expect(answered).toEqual(clients.map(() => expected));
});

test.each(['in the middle of a frame', 'before its first frame'])(
  'a client over TLS that stops %s is disconnected',
  async (when) => {
    const server = await serve({
      listen: ['https://127.0.0.1:0'],
      secureServer,
      keepalive: { ...defaultKeepalive, intervalMs: 300, timeoutMs: 100 },
    });
    const port = Number(new URL(server.urls[0]!).port);
    // Through this proxy the client's kernel cannot close the connection to the server.
    let far: Socket | undefined;
    const way = createServer((near) => {
      far = connect(port, '127.0.0.1').on('error', () => {});
      near
        .on('error', () => {})
        .pipe(far)
        .pipe(near);
    }).listen(0, '127.0.0.1');
    ending.push(() => way.close());
    await once(way, 'listening');
    const client = connectSecurely({
      port: (way.address() as { port: number }).port,
      ALPNProtocols: ['h2'],
      rejectUnauthorized: false,
    }).on('error', () => {});
    ending.push(() => client.destroy());
    await once(client, 'secureConnect');
    if (when !== 'before its first frame') client.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0');
    await once(far!, 'close');
  },
);

test('endless answers are made at the pace at which the client reads them, and stop when it stops', async () => {
  let made = 0;
  const endless = stream(healthMethods.watch, (call) => {
    const more = (): void => {
      while (call.send({ status: 1 })) if (++made > 5_000_000) throw new Error('the client does not read these');
    };
    call.listen({ onRequest: more, onHalfClose: () => {}, onDrain: more, onEnd: () => {} });
  });
  const server = await serve({ routes: [check, endless] });
  const client = await clientOf(server);
  const request = begin(client, { ':path': healthMethods.watch.path });
  request.end(framed(messageOf('')));
  for (let turn = 0; turn < 5; turn++) {
    await once(request, 'readable');
    while (request.read() !== null);
    expect(await ask(client)).toEqual(well);
  }
  request.close(8);
  const before = made;
  expect(await ask(client)).toEqual(well);
  expect(made).toBe(before);
});

test('whatever happens to a client’s bytes on their way, others are served', async () => {
  const server = await serve();
  const port = Number(new URL(server.urls[0]!).port);
  const other = await clientOf(server);
  const spoken: Buffer[] = [];
  const way = createServer((near) => {
    const far = connect(port, '127.0.0.1').on('error', () => {});
    near.on('data', (chunk: Buffer) => spoken.push(chunk)).on('error', () => {});
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  ending.push(() => way.close());
  await once(way, 'listening');
  const client = await clientOf({ ...server, urls: [`http://127.0.0.1:${(way.address() as { port: number }).port}`] });
  for (let n = 0; n < 6; n++) expect(await ask(client, 'a'.repeat(n))).toMatchObject({ status: '0', value: n });
  client.destroy();
  const whole = Buffer.concat(spoken);
  const damages = fc.array(fc.record({ at: fc.nat(whole.length - 1), byte: fc.nat(255), cut: fc.nat(3) }), {
    minLength: 1,
    maxLength: 4,
  });
  for (const sample of await fc.sample(damages, { seed: 11, numRuns: 150 })) {
    let damaged = Buffer.from(whole);
    for (const { at, byte, cut } of sample) {
      const place = at % damaged.length;
      damaged = Buffer.concat([damaged.subarray(0, place), Buffer.of(byte), damaged.subarray(place + cut)]);
    }
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    ending.push(() => socket.destroy());
    const chunks: Buffer[] = [];
    socket.on('data', (chunk: Buffer) => chunks.push(chunk));
    socket.end(damaged);
    await once(socket, 'close');
    const said = Buffer.concat(chunks);
    if (!said.toString('latin1').startsWith('HTTP/1'))
      expect([undefined, 0, 1, 3, 5, 6, 9, 11]).toContain(codeIn(said));
  }
  expect(await ask(other)).toEqual(well);
});
