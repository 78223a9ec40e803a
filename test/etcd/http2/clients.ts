/**
 * Clients of our HTTP/2 server: Node's, and a raw one that sends any bytes. Tests that use them call `endAll` after
 * each test.
 */
import { once } from 'node:events';
import {
  type ClientHttp2Session,
  connect,
  type IncomingHttpHeaders,
  type SecureClientSessionOptions,
} from 'node:http2';
import { connect as connectSocket, type Socket } from 'node:net';
import {
  HealthCheckRequest,
  HealthCheckResponse,
  type HealthCheckResponse_ServingStatus,
} from '../../../src/etcd/gen/health.ts';
import { encodeFrame, flag, frameHeaderBytes, frameType, preface } from '../../../src/etcd/http2/frames.ts';
import { HpackEncoder } from '../../../src/etcd/http2/hpack-encoder.ts';
import { healthMethods } from '../../../src/etcd/methods.ts';
import { type Route, unary } from '../../../src/etcd/routes.ts';
import { type EtcdServer, type EtcdServerOptions, serveEtcd } from '../../../src/etcd/server.ts';

/** Functions that end what a test has started. `endAll` calls the last one first. */
export const ending: (() => unknown)[] = [];
export async function endAll(): Promise<void> {
  for (const end of ending.splice(0).reverse()) await end();
}

/** The status in its response is the length of the requested name. For the name `never` it never answers. */
export const check: Route = unary(healthMethods.check, ({ service }) => {
  if (service === 'never') return new Promise(() => {});
  return Promise.resolve({ status: service.length as HealthCheckResponse_ServingStatus });
});

export async function serve(options: Partial<EtcdServerOptions> = {}): Promise<EtcdServer> {
  const server = await serveEtcd({ routes: [check], listen: ['http://127.0.0.1:0'], ...options });
  ending.push(() => server.close());
  return server;
}

/** A server may listen on a Unix socket. */
const fileIn = ([url = '']: readonly string[]) => (url.startsWith('unix://') ? url.slice('unix://'.length) : undefined);

export async function clientOf(
  { urls }: Pick<EtcdServer, 'urls'>,
  options: SecureClientSessionOptions = {},
): Promise<ClientHttp2Session> {
  const file = fileIn(urls);
  const client = file
    ? connect('http://localhost', { createConnection: () => connectSocket(file) })
    : connect(urls[0]!, options);
  client.on('error', () => {});
  ending.push(() => client.destroy());
  await once(client, 'remoteSettings');
  return client;
}

export const messageOf = (service: string): Buffer => Buffer.from(HealthCheckRequest.encode({ service }).finish());
export const framed = (message: Buffer, isCompressed = false): Buffer => {
  const prefix = Buffer.of(isCompressed ? 1 : 0, 0, 0, 0, 0);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
};

export function begin(client: ClientHttp2Session, headers: Record<string, string> = {}) {
  const request = client.request({
    ':method': 'POST',
    ':path': healthMethods.check.path,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  });
  request.on('error', () => {});
  return request;
}

interface Answer {
  readonly status: string | undefined;
  readonly message: string | undefined;
  readonly value: number | undefined;
}

export async function answerTo(request: ReturnType<typeof begin>): Promise<Answer> {
  const chunks: Buffer[] = [];
  let said: IncomingHttpHeaders = {};
  request.on('response', (headers) => {
    said = { ...said, ...headers };
  });
  request.on('trailers', (headers) => {
    said = { ...said, ...headers };
  });
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  await once(request, 'close');
  const body = Buffer.concat(chunks);
  return {
    status: said['grpc-status'] as string | undefined,
    message: said['grpc-message'] as string | undefined,
    value: body.length === 0 ? undefined : HealthCheckResponse.decode(body.subarray(5)).status,
  };
}

export function ask(client: ClientHttp2Session, service = 'abc'): Promise<Answer> {
  const request = begin(client);
  request.end(framed(messageOf(service)));
  return answerTo(request);
}

export const well = { status: '0', message: undefined, value: 3 };

/** A connection on which a test can send any bytes. */
export async function rawOf({ urls }: Pick<EtcdServer, 'urls'>): Promise<{ socket: Socket; end: Promise<Buffer> }> {
  const file = fileIn(urls);
  const socket = file ? connectSocket(file) : connectSocket(Number(new URL(urls[0]!).port), '127.0.0.1');
  socket.on('error', () => {});
  ending.push(() => socket.destroy());
  await once(socket, 'connect');
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  socket.write(Buffer.concat([preface, frameOf(frameType.settings, 0, 0)]));
  const end = new Promise<Buffer>((resolve) => socket.on('close', () => resolve(Buffer.concat(chunks))));
  return { socket, end };
}

export const frameOf = (type: number, flags: number, stream: number, payload: Buffer = Buffer.alloc(0)): Buffer =>
  encodeFrame(type, flags, stream, payload);

/** The bytes of a whole call. Its headers add no entry to HPACK's table. */
export const callOf = (id: number, path: string, message: Buffer): Buffer => {
  const head = new HpackEncoder().encode([
    [':method', 'POST'],
    [':scheme', 'http'],
    [':path', path],
    ['content-type', 'application/grpc'],
  ]);
  return Buffer.concat([
    frameOf(frameType.headers, flag.endHeaders, id, head),
    frameOf(frameType.data, flag.endStream, id, framed(message)),
  ]);
};

/** The code of the last GOAWAY. */
export function codeIn(said: Buffer): number | undefined {
  let code: number | undefined;
  for (let at = 0; at + frameHeaderBytes <= said.length; at += frameHeaderBytes + said.readUIntBE(at, 3))
    if (said[at + 3] === frameType.goaway) code = said.readUInt32BE(at + frameHeaderBytes + 4);
  return code;
}
