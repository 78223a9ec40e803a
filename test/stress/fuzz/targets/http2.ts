/** A whole connection of HTTP/2, from its first settings to its end: frames, headers, messages of gRPC. */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import { Calls } from '../../../../src/etcd/call-counts.ts';
import { flag, frameType, preface, setting, settingsPayload, uint32 } from '../../../../src/etcd/http2/frames.ts';
import { HpackEncoder } from '../../../../src/etcd/http2/hpack-encoder.ts';
import { Http2Server } from '../../../../src/etcd/http2/http2-server.ts';
import { healthMethods } from '../../../../src/etcd/methods.ts';
import { Unread } from '../../../../src/etcd/unread.ts';
import { callOf, check, frameOf, messageOf } from '../../../etcd/http2/clients.ts';
import type { Target } from '../target.ts';

/** The part of a socket that the server uses. Its output is dropped. */
class Wire extends Duplex {
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 1;
  bytesRead = 0;
  bytesWritten = 0;
  setNoDelay(): this {
    return this;
  }
  override _read(): void {}
  override _write(chunk: Buffer, _: string, done: () => void): void {
    this.bytesWritten += chunk.length;
    done();
  }
}

const service = new Http2Server({
  routes: [check],
  calls: new Calls(),
  unread: new Unread(),
  maxMessageBytes: 64 * 1024,
  pages: (_, response) => void response.end('page'),
  limits: { maxConcurrentStreams: 100 },
  keepalive: { minTimeMs: 0, intervalMs: 0, timeoutMs: 0 },
});

const get = new HpackEncoder().encode([
  [':method', 'GET'],
  [':scheme', 'http'],
  [':path', '/health'],
]);

export const target: Target = {
  words: [healthMethods.check.path, 'grpc-timeout', '1S', 'grpc-encoding', 'gzip', 'content-length', 'te', 'trailers'],
  seeds: () => [
    callOf(1, healthMethods.check.path, messageOf('abc')),
    Buffer.concat([
      frameOf(frameType.settings, 0, 0, settingsPayload([[setting.initialWindowSize, 1]])),
      callOf(1, healthMethods.check.path, messageOf('never')),
      frameOf(frameType.windowUpdate, 0, 1, uint32(5)),
      frameOf(frameType.rstStream, 0, 1, uint32(8)),
      frameOf(frameType.ping, 0, 0, Buffer.alloc(8)),
    ]),
    Buffer.concat([
      frameOf(frameType.headers, flag.endStream, 1, get.subarray(0, 3)),
      frameOf(frameType.continuation, flag.endHeaders, 1, get.subarray(3)),
      frameOf(frameType.priority, 0, 3, Buffer.alloc(5)),
      frameOf(frameType.goaway, 0, 0, Buffer.alloc(8)),
    ]),
  ],
  take: async (input) => {
    const wire = new Wire();
    wire.on('error', () => {});
    service.serve(wire as unknown as Socket);
    const at = input.length === 0 ? 0 : input[input.length - 1]! % input.length;
    wire.emit('data', Buffer.concat([preface, frameOf(frameType.settings, 0, 0), input.subarray(0, at)]));
    if (!wire.destroyed) wire.emit('data', Buffer.from(input.subarray(at)));
    await turn();
    wire.destroy();
    await turn();
  },
};
