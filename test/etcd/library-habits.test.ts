/** Habits of client libraries that etcd tolerates. test/clients runs the libraries themselves. */
import { once } from 'node:events';
import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request } from 'node:http';
import type { ClientHttp2Session } from 'node:http2';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect as connectSecurely, createServer } from 'node:tls';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { issue, newAuthority } from '../../hack/kubernetes/certificates.ts';
import { PutResponse, WatchResponse } from '../../src/etcd/gen/rpc.ts';
import { flag, frameType, preface } from '../../src/etcd/http2/frames.ts';
import { HpackEncoder } from '../../src/etcd/http2/hpack-encoder.ts';
import { JsonValues } from '../../src/etcd/json-values.ts';
import { methods } from '../../src/etcd/methods.ts';
import { withDefaults } from '../../src/etcd/requests.ts';
import { type Caller, stream, unary } from '../../src/etcd/routes.ts';
import type { EtcdServer } from '../../src/etcd/server.ts';
import { ask, clientOf, codeIn, endAll, ending, framed, frameOf, rawOf, serve, well } from './http2/clients.ts';

afterEach(endAll);

const ignoring = { onRequest: () => {}, onHalfClose: () => {}, onDrain: () => {}, onEnd: () => {} };

/** Resolves to the response once the whole body is sent, too: many libraries read nothing before that. */
async function post(url: string, body: string, options: { headers?: OutgoingHttpHeaders; agent?: Agent } = {}) {
  const call = request(url, { method: 'POST', ...options });
  const sent = once(call, 'finish');
  call.end(body);
  const [[response]] = await Promise.all([once(call, 'response') as Promise<[IncomingMessage]>, sent]);
  return { status: response.statusCode, body: await text(response), isReused: call.reusedSocket };
}

describe('the first value of a repeated header counts', () => {
  async function serveAndNote() {
    const noted = Promise.withResolvers<Pick<Caller, 'token' | 'requiresLeader'>>();
    const put = unary(methods.put, (_, { token, requiresLeader }) => {
      noted.resolve({ token, requiresLeader });
      return Promise.resolve(withDefaults(PutResponse, {}));
    });
    return { server: await serve({ routes: [put] }), caller: noted.promise };
  }
  const first = { token: 'first', requiresLeader: true };

  test.each([
    ['gRPC', 'token', 'hasleader'],
    ['gRPC', 'authorization', 'hasleader'],
    ['JSON', 'grpc-metadata-token', 'grpc-metadata-hasleader'],
    ['JSON', 'authorization', 'grpc-metadata-hasleader'],
  ])('%s over HTTP/2: %s and %s', async (protocol, token, leader) => {
    const { server, caller } = await serveAndNote();
    const isGrpc = protocol === 'gRPC';
    // Node's client refuses to repeat `authorization`.
    const head = new HpackEncoder().encode([
      [':method', 'POST'],
      [':scheme', 'http'],
      [':path', isGrpc ? methods.put.path : '/v3/kv/put'],
      ['content-type', isGrpc ? 'application/grpc' : 'application/json'],
      [token, 'first'],
      [token, 'second'],
      [leader, 'true'],
      [leader, 'true'],
    ]);
    const { socket } = await rawOf(server);
    socket.write(frameOf(frameType.headers, flag.endHeaders, 1, head));
    socket.write(frameOf(frameType.data, flag.endStream, 1, isGrpc ? framed(Buffer.alloc(0)) : Buffer.from('{}')));
    expect(await caller).toEqual(first);
  });

  test.each(['grpc-metadata-token', 'Authorization'])('JSON over HTTP/1: %s', async (token) => {
    const { server, caller } = await serveAndNote();
    const headers = { [token]: ['first', 'second'], 'grpc-metadata-hasleader': ['true', 'true'] };
    await post(`${server.urls[0]}/v3/kv/put`, '{}', { headers });
    expect(await caller).toEqual(first);
  });
});

describe('a JSON stream', () => {
  /** The chunks of a watch's body, as they are on the wire. */
  async function readChunks({ urls }: EtcdServer): Promise<string[]> {
    const socket = connect(Number(new URL(urls[0]!).port), '127.0.0.1');
    socket.write('POST /v3/watch HTTP/1.1\r\nHost: member\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}');
    const [, body] = (await text(socket)).split('\r\n\r\n');
    return body!.split('\r\n').filter((_, line) => line % 2 === 1);
  }

  test.each([
    ['small answers', 10],
    ['answers that must wait for the client', 100_000],
  ])('has one chunk for each answer, and for its error: %s', async (_, bytes) => {
    const count = 50;
    const watch = stream(methods.watch, (call) => {
      let sent = 0;
      const sendMore = (): void => {
        while (sent < count)
          if (!call.send(withDefaults(WatchResponse, { cancelReason: String(sent++).padEnd(bytes) }))) return;
        call.end(new Error('the end'));
      };
      call.listen({ ...ignoring, onRequest: sendMore, onDrain: sendMore });
    });
    const chunks = await readChunks(await serve({ routes: [watch] }));
    const answers = chunks.map((chunk) => JSON.parse(chunk));
    expect(answers.pop()).toHaveProperty('error');
    expect(answers.map(({ result }) => Number(result.cancel_reason))).toEqual([...Array(count).keys()]);
  });
});

test.each(['/v3/kv/put', '/v3/maintenance/snapshot', '/v3/watch'])(
  'a far too large request for %s is refused, the rest of it is dropped, and the connection still serves',
  async (path) => {
    const routes = [
      unary(methods.put, () => Promise.resolve(withDefaults(PutResponse, {}))),
      stream(methods.snapshot, (call) => call.listen(ignoring)),
      stream(methods.watch, (call) => call.listen(ignoring)),
    ];
    const [url] = (await serve({ routes })).urls;
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const push = jest.spyOn(JsonValues.prototype, 'push');
    ending.push(
      () => agent.destroy(),
      () => push.mockRestore(),
    );
    const refused = await post(url + path, `{"value":"${'v'.repeat(30_000_000)}"}`, { agent });
    expect(refused).toMatchObject({ status: 429, body: expect.stringContaining('larger than max') });
    expect(await post(`${url}/v3/kv/put`, '{}', { agent })).toMatchObject({ status: 200, isReused: true });
    expect(push.mock.calls.reduce((kept, [piece]) => kept + piece.length, 0)).toBeLessThan(9_000_000);
  },
  20_000,
);

describe('pings over TLS', () => {
  const authority = newAuthority('ours');
  const { certificate: cert, key } = issue(authority, { commonName: 'member', hosts: ['127.0.0.1'] });
  const trust = { ca: authority.certificate };
  const serveTls = () =>
    serve({
      listen: ['https://127.0.0.1:0'],
      secureServer: (onConnection) => createServer({ cert, key, ALPNProtocols: ['h2'] }, onConnection),
    });
  const ping = (client: ClientHttp2Session): Promise<unknown> => new Promise((resolve) => client.ping(resolve));

  test('a client without calls may send them more often than gRPC allows', async () => {
    const client = await clientOf(await serveTls(), trust);
    for (let sent = 0; sent < 20; sent++) expect(await ping(client)).toBeNull();
    expect(await ask(client)).toEqual(well);
  });

  test('a client that gets answers in between may send any number', async () => {
    const client = await clientOf(await serveTls(), trust);
    for (let sent = 0; sent < 300; sent++) {
      expect(await ask(client)).toEqual(well);
      expect(await ping(client)).toBeNull();
    }
  });

  test('a flood ends the connection, also if its sender waits for the acknowledgements', async () => {
    const { urls } = await serveTls();
    const port = Number(new URL(urls[0]!).port);
    const socket = connectSecurely({ ...trust, host: '127.0.0.1', port, ALPNProtocols: ['h2'] });
    ending.push(() => socket.destroy());
    const pings = Buffer.concat(Array(40).fill(frameOf(frameType.ping, 0, 0, Buffer.alloc(8))));
    const received: Buffer[] = [];
    socket.on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      received.push(chunk);
      socket.write(pings);
    });
    socket.write(Buffer.concat([preface, frameOf(frameType.settings, 0, 0)]));
    await new Promise((resolve) => socket.once('close', resolve));
    expect(codeIn(Buffer.concat(received))).toBe(11);
    expect(Buffer.concat(received).toString('latin1')).toContain('too_many_pings');
  }, 20_000);
});
