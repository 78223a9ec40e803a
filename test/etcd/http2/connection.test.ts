/** One client's frames, good or bad, and that other clients are not disturbed. */
import { once } from 'node:events';
import { gzipSync } from 'node:zlib';
import { afterEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { HealthCheckResponse } from '../../../src/etcd/gen/health.ts';
import { FrameReader, flag, frameType, preface, setting, settingsPayload } from '../../../src/etcd/http2/frames.ts';
import { healthMethods } from '../../../src/etcd/methods.ts';
import { unary } from '../../../src/etcd/routes.ts';
import {
  answerTo,
  ask,
  begin,
  callOf,
  clientOf,
  codeIn,
  endAll,
  framed,
  frameOf,
  messageOf,
  rawOf,
  serve,
  well,
} from './clients.ts';

afterEach(endAll);

test('a client may cancel thousands of calls and go on with the others on its connection', async () => {
  const client = await clientOf(await serve());
  const waiting = begin(client);
  for (let n = 0; n < 2000; n++) {
    const request = begin(client);
    request.end(framed(messageOf('never')));
    request.close(8);
    if (n % 400 === 0) expect(await ask(client)).toEqual(well);
  }
  waiting.end(framed(messageOf('abc')));
  expect(await answerTo(waiting)).toEqual(well);
});

test('a request is read in any pieces, compressed or not', async () => {
  const client = await clientOf(await serve());
  const plain = framed(messageOf('abc'));
  for (const at of [1, 4, 5, plain.length - 1]) {
    const request = begin(client);
    request.write(plain.subarray(0, at));
    request.end(plain.subarray(at));
    expect(await answerTo(request)).toEqual(well);
  }
  const compressed = begin(client, { 'grpc-encoding': 'gzip' });
  compressed.end(framed(gzipSync(messageOf('abc')), true));
  expect(await answerTo(compressed)).toEqual(well);
});

test.each([
  ['compressed in an unknown way', { 'grpc-encoding': 'snappy' }, framed(Buffer.from('x'), true), '12', /snappy/],
  ['compressed, without the method', {}, framed(Buffer.from('x'), true), '13', /grpc-encoding/],
  ['damaged', { 'grpc-encoding': 'gzip' }, framed(Buffer.from('x'), true), '13', /decompress/],
  ['cut off', {}, framed(messageOf('abc')).subarray(0, 7), '13', /too early/],
  ['missing', {}, Buffer.alloc(0), '13', /too early/],
  ['there twice', {}, Buffer.concat([framed(messageOf('a')), framed(messageOf('b'))]), '13', /more than one/],
  ['too large', {}, Buffer.of(0, 0x10, 0, 0, 0), '8', /larger than max/],
  [
    'a bomb',
    { 'grpc-encoding': 'gzip' },
    framed(gzipSync(Buffer.alloc(64 << 20)), true),
    '8',
    /after decompression larger than max/,
  ],
] as const)(
  'a message that is %s is refused, and the connection goes on',
  async (_, headers, body, status, message) => {
    const client = await clientOf(await serve());
    const request = begin(client, headers);
    request.end(body);
    const answer = await answerTo(request);
    expect([answer.status, answer.value]).toEqual([status, undefined]);
    expect(decodeURIComponent(answer.message!)).toMatch(message);
    expect(await ask(client)).toEqual(well);
  },
);

test('a call ends at its client’s deadline, and its handler is told', async () => {
  const gone = Promise.withResolvers<void>();
  const route = unary(healthMethods.check, (_, caller) => {
    caller.onGone(gone.resolve);
    return new Promise(() => {});
  });
  const client = await clientOf(await serve({ routes: [route] }));
  const request = begin(client, { 'grpc-timeout': '60m' });
  request.end(framed(messageOf('never')));
  expect(await answerTo(request)).toEqual({ status: '4', message: 'context deadline exceeded', value: undefined });
  await gone.promise;
});

test('an answer of any size arrives complete through windows of any size', async () => {
  const pages = (length: number) => Buffer.from(Array.from({ length }, (_, at) => at % 251));
  const server = await serve({
    pages: ({ url }, response) => {
      response.writeHead(200);
      response.end(pages(Number(url!.slice(1))));
    },
  });
  const sizes = fc.record({ initialWindowSize: fc.integer({ min: 1, max: 70_000 }), length: fc.nat(200_000) });
  for (const { initialWindowSize, length } of await fc.sample(sizes, { seed: 3, numRuns: 12 })) {
    const client = await clientOf(server, {
      settings: { initialWindowSize: Math.max(initialWindowSize, length >> 7) },
    });
    const request = client.request({ ':path': `/${length}` });
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    expect(Buffer.concat(chunks).equals(pages(length))).toBe(true);
  }
});

test('new settings are acknowledged before the data that they allow', async () => {
  const { socket } = await rawOf(await serve());
  const heard: [type: number, flags: number][] = [];
  const reader = new FrameReader((type, flags) => heard.push([type, flags]));
  reader.push(preface);
  socket.on('data', (chunk: Buffer) => reader.push(chunk));
  const hears = async (type: number, flags: number) => {
    while (!heard.some((one) => one[0] === type && one[1] === flags)) await once(socket, 'data');
  };
  const window = (bytes: number) =>
    frameOf(frameType.settings, 0, 0, settingsPayload([[setting.initialWindowSize, bytes]]));
  socket.write(Buffer.concat([window(0), callOf(1, healthMethods.check.path, messageOf('abc'))]));
  // The body of the answer waits for a larger window.
  await hears(frameType.headers, flag.endHeaders);
  heard.length = 0;
  socket.write(window(100));
  await hears(frameType.headers, flag.endHeaders | flag.endStream);
  expect(heard.map(([type]) => type)).toEqual([frameType.settings, frameType.data, frameType.headers]);
});

test('a server that stops answers its running calls, and tells its clients which calls it has not handled', async () => {
  const answered = Promise.withResolvers<HealthCheckResponse>();
  const server = await serve({ routes: [unary(healthMethods.check, () => answered.promise)] });
  const client = await clientOf(server);
  const request = begin(client);
  request.end(framed(messageOf('abc')));
  const answer = answerTo(request);
  await ask(await clientOf(await serve()));
  const farewell = once(client, 'goaway');
  const closed = server.close(10_000);
  await farewell;
  answered.resolve({ status: 3 });
  expect(await answer).toEqual(well);
  await closed;
});

test('calls that a client sends before it knows that the server stops do not disturb the running ones', async () => {
  const [begun, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<HealthCheckResponse>()];
  const route = unary(healthMethods.check, () => {
    begun.resolve();
    return answered.promise;
  });
  const server = await serve({ routes: [route] });
  const { socket, end } = await rawOf(server);
  const callTo = (id: number): Buffer => callOf(id, healthMethods.check.path, messageOf('abc'));
  socket.write(callTo(1));
  await begun.promise;
  const closed = server.close(10_000);
  const late = [3, 5].flatMap((id) => [
    callTo(id),
    frameOf(frameType.windowUpdate, 0, id, Buffer.of(0, 0, 0, 9)),
    frameOf(frameType.rstStream, 0, id, Buffer.of(0, 0, 0, 8)),
  ]);
  socket.write(Buffer.concat([...late, frameOf(frameType.ping, 0, 0, Buffer.from('the last'))]));
  for (let said = ''; !said.includes('the last');) said += String(await once(socket, 'data'));
  answered.resolve({ status: 3 });
  const said = await end;
  expect(codeIn(said)).toBe(0);
  expect(said.includes(Buffer.from(HealthCheckResponse.encode({ status: 3 }).finish()))).toBe(true);
  await closed;
});

test('a server that stops during the calls of many clients answers each call that it has begun', async () => {
  let [begun, answered] = [0, 0];
  const server = await serve({
    routes: [
      unary(healthMethods.check, async () => {
        begun++;
        await new Promise((resolve) => setTimeout(resolve, begun % 5));
        return { status: 3 } as const;
      }),
    ],
  });
  const clients = await Promise.all(Array.from({ length: 8 }, () => clientOf(server)));
  const enough = Promise.withResolvers<void>();
  const asking = clients.flatMap((client) =>
    Array.from({ length: 20 }, async () => {
      while (!client.closed && !client.destroyed) {
        // The server refuses late calls, and tells the client that it has not handled them.
        const answer = await ask(client).catch(() => undefined);
        if (answer?.status === '0') answered++;
        if (answered > 2000) enough.resolve();
      }
    }),
  );
  await enough.promise;
  await server.close(30_000);
  await Promise.all(asking);
  expect(answered).toBe(begun);
});

const someHeaders = Buffer.from([0x82, 0x84, 0x86]);
test.each([
  ['empty frames', frameOf(frameType.data, 0, 1)],
  ['endless headers', frameOf(frameType.continuation, 0, 1, Buffer.alloc(1000, 0x82))],
  ['settings', frameOf(frameType.settings, 0, 0)],
  ['priorities', frameOf(frameType.priority, 0, 1, Buffer.of(0, 0, 0, 0, 1))],
])('a flood of %s ends its connection, and no other', async (what, one) => {
  const server = await serve();
  const other = await clientOf(server);
  const { socket, end } = await rawOf(server);
  socket.write(frameOf(frameType.headers, what === 'endless headers' ? 0 : flag.endHeaders, 1, someHeaders));
  const many = Buffer.concat(Array.from({ length: 1000 }, () => one));
  for (let n = 0; n < 20 && !socket.destroyed; n++) socket.write(many);
  expect(codeIn(await end)).toBe(11);
  expect(await ask(other)).toEqual(well);
});

test('after any frames the connection ends as HTTP/2 requires or goes on, and others are served', async () => {
  const server = await serve();
  const other = await clientOf(server);
  const frames = fc.array(
    fc.record({
      type: fc.integer({ min: 0, max: 10 }),
      flags: fc.constantFrom(0, 1, 4, 5, 8, 0x20, 0x2d),
      stream: fc.constantFrom(0, 1, 1, 3, 5, 2),
      payload: fc.oneof(fc.uint8Array({ maxLength: 20 }), fc.constant(Uint8Array.from(someHeaders))),
    }),
    { minLength: 1, maxLength: 12 },
  );
  for (const sample of await fc.sample(frames, { seed: 7, numRuns: 100 })) {
    const { socket, end } = await rawOf(server);
    socket.end(
      Buffer.concat(
        sample.map(({ type, flags, stream, payload }) => frameOf(type, flags, stream, Buffer.from(payload))),
      ),
    );
    expect([undefined, 0, 1, 3, 5, 6, 9, 11]).toContain(codeIn(await end));
  }
  expect(await ask(other)).toEqual(well);
});
