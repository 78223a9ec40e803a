/** Headers are compared with another implementation: nghttp2, through Node. */
import { once } from 'node:events';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { afterEach, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { FrameWriter } from '../../../src/etcd/http2/frame-writer.ts';
import { FrameReader, flag, frameType } from '../../../src/etcd/http2/frames.ts';
import { HpackDecoder } from '../../../src/etcd/http2/hpack-decoder.ts';
import { HpackEncoder } from '../../../src/etcd/http2/hpack-encoder.ts';
import { decodeHuffman } from '../../../src/etcd/http2/huffman.ts';
import { readRequestHeaders } from '../../../src/etcd/http2/request-headers.ts';

const ending: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).reverse()) await end();
});

/** Calls `onConnection` for a Node client that sends `requests`, and returns the client. */
async function clientOf(onConnection: (socket: Socket) => void) {
  const server = createServer(onConnection).listen(0, '127.0.0.1');
  ending.push(() => server.close());
  await once(server, 'listening');
  const client = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  client.on('error', () => {});
  ending.push(() => client.destroy());
  return client;
}

const token = fc.stringMatching(/^[a-z][a-z0-9-]{0,20}$/).map((name) => `x-${name}`);
const value = fc.string({
  unit: fc.integer({ min: 0x21, max: 0x7e }).map((code) => String.fromCharCode(code)),
  maxLength: 60,
});
const requests = fc.array(fc.dictionary(token, value, { maxKeys: 8 }), { minLength: 1, maxLength: 30 });

test('the headers of a client’s requests are read unchanged, whatever came before', async () => {
  const samples = await fc.sample(requests, { numRuns: 12, seed: 21 });
  for (const sample of samples) {
    const heads: unknown[] = [];
    const done = Promise.withResolvers<void>();
    const decoder = new HpackDecoder(65_536);
    const client = await clientOf((socket) => {
      socket.on('error', () => {});
      const reader = new FrameReader((type, flags, _, payload) => {
        if (type !== frameType.headers) return;
        expect(flags & flag.endHeaders).not.toBe(0);
        const fields = decoder.decode((flags & flag.priority) === 0 ? payload : payload.subarray(5));
        const head = readRequestHeaders(fields!)!;
        heads.push({ ...Object.fromEntries(head.headers), path: head.path });
        if (heads.length === sample.length) done.resolve();
      });
      socket.on('data', (chunk: Buffer) => reader.push(chunk));
    });
    for (const [at, headers] of sample.entries())
      client.request({ ':path': `/${at}`, ...headers }).on('error', () => {});
    await done.promise;
    expect(heads).toEqual(sample.map((headers, at) => ({ ...headers, path: `/${at}` })));
  }
});

test.each([0, 100, 4096, 65_536])('a client with a table of %i bytes reads every answer', async (headerTableSize) => {
  const answers: IncomingHttpHeaders[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => {});
    const sender = new FrameWriter(socket);
    const reader = new FrameReader((type, flags, stream, payload) => {
      if (type === frameType.settings && (flags & flag.ack) === 0) {
        for (let at = 0; at < payload.length; at += 6)
          if (payload.readUInt16BE(at) === 1) sender.hpack.maxTableSize = payload.readUInt32BE(at + 2);
        sender.writeFrame(frameType.settings, flag.ack, 0, Buffer.alloc(0));
      }
      if (type !== frameType.headers) return;
      sender.writeHeaders(stream, sender.hpack.grpcHeaders(), false);
      const isBad = stream % 3 === 0;
      const end = isBad ? sender.hpack.encode([['grpc-status', '5']]) : sender.hpack.grpcOkTrailers();
      sender.writeHeaders(stream, end, true);
    });
    sender.writeFrame(frameType.settings, 0, 0, Buffer.alloc(0));
    socket.on('data', (chunk: Buffer) => reader.push(chunk));
  }).listen(0, '127.0.0.1');
  ending.push(() => server.close());
  await once(server, 'listening');
  const client = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`, {
    settings: { headerTableSize },
  });
  ending.push(() => client.destroy());
  for (let n = 0; n < 9; n++) {
    const stream = client.request({ ':path': '/' });
    const [head] = (await once(stream, 'response')) as [IncomingHttpHeaders];
    const [trailers] = (await once(stream.resume(), 'trailers')) as [IncomingHttpHeaders];
    answers.push({ 'content-type': head['content-type'], 'grpc-status': trailers['grpc-status'] });
  }
  expect(answers).toEqual(
    Array.from({ length: 9 }, (_, n) => ({
      'content-type': 'application/grpc',
      'grpc-status': (2 * n + 1) % 3 === 0 ? '5' : '0',
    })),
  );
});

test('the examples of the standard are read', () => {
  const read = (hex: string) => decodeHuffman(Buffer.from(hex, 'hex'));
  expect(read('f1e3c2e5f23a6ba0ab90f4ff')).toBe('www.example.com');
  expect(read('d07abe941054d444a8200595040b8166e082a62d1bff')).toBe('Mon, 21 Oct 2013 20:13:21 GMT');
  // A whole byte of padding, a text that is cut off, and one that contains the end symbol.
  expect([read('f1e3c2e5f23a6ba0ab90f4ffff'), read('00'), read('fffffffc')]).toEqual([undefined, undefined, undefined]);
});

test('any bytes are read as headers or refused with the error of HPACK', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 5 }), (blocks) => {
      const decoder = new HpackDecoder(1000);
      try {
        for (const block of blocks)
          for (const { name, value } of decoder.decode(Buffer.from(block)) ?? [])
            expect(typeof (name + value)).toBe('string');
      } catch (error) {
        expect(error).toMatchObject({ name: 'ConnectionError', code: 9 });
      }
    }),
    { seed: 21, numRuns: 500 },
  );
});

test('endless headers take a limited amount of memory', () => {
  const encoder = new HpackEncoder();
  const decoder = new HpackDecoder(4096);
  const long = encoder.encode(Array.from({ length: 100 }, (_, n) => [`x-${n}`, 'v'.repeat(50)] as const));
  expect(decoder.decode(long)).toBeUndefined();
  expect(decoder.decode(encoder.encode([['x', 'y']]))).toEqual([{ name: 'x', value: 'y' }]);
});
