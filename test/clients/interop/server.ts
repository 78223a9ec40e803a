/** gRPC's TestService on Raftsman's HTTP/2 server, for clients in other languages. */
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import type { MethodDefinition } from '@grpc/grpc-js';
import { Calls } from '../../../src/etcd/call-counts.ts';
import { EtcdError } from '../../../src/etcd/errors.ts';
import { BufferedRequests } from '../../../src/etcd/http2/buffered-requests.ts';
import { Http2Connection } from '../../../src/etcd/http2/connection.ts';
import { Deadlines } from '../../../src/etcd/http2/deadlines.ts';
import { grpcHandler } from '../../../src/etcd/http2/grpc-handler.ts';
import { MessageReader, prefixed } from '../../../src/etcd/http2/grpc-messages.ts';
import type { RequestHeaders } from '../../../src/etcd/http2/request-headers.ts';
import type { Http2Stream, StreamHandler } from '../../../src/etcd/http2/stream.ts';
import { type StreamingCall, stream, unary } from '../../../src/etcd/routes.ts';
import type { status } from '../../../src/etcd/status.ts';
import { Unread } from '../../../src/etcd/unread.ts';
import { type Codec, codecOf, type Payload, payloadOf, sizeOf } from './messages.ts';

interface Asked extends Payload {
  readonly responseStatus?: { readonly code?: status; readonly message?: string };
}

interface AskedOnce extends Asked {
  readonly responseSize?: number;
}

interface AskedOften extends Asked {
  readonly responseParameters?: readonly { readonly size?: number; readonly intervalUs?: number }[];
}

function refuse({ responseStatus: { code = 0, message = '' } = {} }: Asked): void {
  if (code !== 0) throw new EtcdError('ETCD_OTHER', code, message);
}

/** Gives every request the answers that it asks for, in order. */
function answerAll(call: StreamingCall<AskedOften, unknown>): void {
  let work = Promise.resolve();
  let isOver = false;
  const answer = async (request: AskedOften): Promise<void> => {
    refuse(request);
    for (const { size, intervalUs = 0 } of request.responseParameters ?? []) {
      if (intervalUs > 0) await new Promise((resolve) => setTimeout(resolve, intervalUs / 1000));
      if (isOver) return;
      call.send(payloadOf(size));
    }
  };
  call.listen({
    onRequest: (request) => {
      work = work.then(() => answer(request));
      work.catch((error: unknown) => call.end(error));
    },
    onHalfClose: () => void work.then(() => call.end()).catch(() => {}),
    onDrain: () => {},
    onEnd: () => {
      isOver = true;
    },
  });
}

function sumUp(call: StreamingCall<Asked, unknown>): void {
  let sum = 0;
  call.listen({
    onRequest: (request) => {
      sum += sizeOf(request);
    },
    onHalfClose: () => {
      call.send({ aggregatedPayloadSize: sum });
      call.end();
    },
    onDrain: () => {},
    onEnd: () => {},
  });
}

function routesOf(messages: Codec) {
  const method = <Q, R>(name: string, request: string, response: string): MethodDefinition<Q, R> => {
    const [asked, answered] = [messages<Q>(request), messages<R>(response)];
    return {
      path: `/grpc.testing.TestService/${name}`,
      requestStream: /Input|Duplex/.test(name),
      responseStream: /Output|Duplex/.test(name),
      requestSerialize: asked.write,
      requestDeserialize: asked.read,
      responseSerialize: answered.write,
      responseDeserialize: answered.read,
    };
  };
  return [
    unary(method<object, object>('EmptyCall', 'Empty', 'Empty'), async () => ({})),
    unary(method<AskedOnce, object>('UnaryCall', 'SimpleRequest', 'SimpleResponse'), async (request) => {
      refuse(request);
      return payloadOf(request.responseSize);
    }),
    stream(
      method<Asked, object>('StreamingInputCall', 'StreamingInputCallRequest', 'StreamingInputCallResponse'),
      sumUp,
    ),
    stream(
      method<AskedOften, object>('StreamingOutputCall', 'StreamingOutputCallRequest', 'StreamingOutputCallResponse'),
      answerAll,
    ),
    stream(
      method<AskedOften, object>('FullDuplexCall', 'StreamingOutputCallRequest', 'StreamingOutputCallResponse'),
      answerAll,
    ),
  ];
}

const echoed = { head: 'x-grpc-test-echo-initial', end: 'x-grpc-test-echo-trailing-bin' } as const;

/**
 * Returns the client's own headers before and after the answers. A member has no such method, so no route can do this.
 */
function echo(
  messages: Codec,
  { path, headers }: RequestHeaders,
  call: Http2Stream,
  { writer }: Http2Connection,
): StreamHandler {
  const isOnce = path.endsWith('/UnaryCall');
  const request = messages<AskedOnce & AskedOften>(isOnce ? 'SimpleRequest' : 'StreamingOutputCallRequest');
  const answer = messages<object>('SimpleResponse');
  const reader = new MessageReader(4 << 20, headers.get('grpc-encoding'));
  call.sendHeaders([
    ['content-type', 'application/grpc'],
    [echoed.head, headers.get(echoed.head)!],
  ]);
  return {
    onData: (bytes) => {
      call.consumed(bytes.length);
      reader.push(bytes, (message) => {
        const { responseSize, responseParameters } = request.read(message);
        call.write([prefixed(answer.write(payloadOf(responseSize ?? responseParameters?.[0]?.size)))]);
      });
    },
    onEnd: () =>
      call.end(() =>
        writer.hpack.encode([
          ['grpc-status', '0'],
          [echoed.end, headers.get(echoed.end)!],
        ]),
      ),
    onDrain: () => {},
    onAborted: () => {},
  };
}

/** Resolves to the port, and to a function that ends the server. */
export async function serveCases(described: Uint8Array): Promise<{ readonly port: number; close(): void }> {
  const messages = codecOf(described);
  const answerCall = grpcHandler({
    routes: routesOf(messages),
    calls: new Calls(),
    unread: new Unread(),
    held: new BufferedRequests(256 << 20),
    deadlines: new Deadlines(),
    maxMessageBytes: 4 << 20,
  });
  const server = createServer((socket) => {
    socket.on('error', () => {});
    new Http2Connection({
      socket,
      limits: { maxConcurrentStreams: 100 },
      maxBodyBytes: 256 << 10,
      onPing: () => true,
      onRequest: (call, head, connection) =>
        head.headers.has(echoed.head) ? echo(messages, head, call, connection) : answerCall(call, head, connection),
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { port: (server.address() as AddressInfo).port, close: () => server.close() };
}
