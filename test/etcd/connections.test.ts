/** Clients that vanish, send too many pings, or open too many streams do not disturb other clients. */
import { once } from 'node:events';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { connect as connectSocket, createServer, type Socket } from 'node:net';
import { afterEach, expect, test } from '@jest/globals';
import { Calls } from '../../src/etcd/call-counts.ts';
import { etcdError } from '../../src/etcd/errors.ts';
import { HealthCheckRequest } from '../../src/etcd/gen/health.ts';
import { defaultKeepalive } from '../../src/etcd/keepalive.ts';
import { healthMethods, methods } from '../../src/etcd/methods.ts';
import { type Route, stream, unary } from '../../src/etcd/routes.ts';
import { type EtcdServer, type EtcdServerOptions, serveEtcd } from '../../src/etcd/server.ts';
import { Unread } from '../../src/etcd/unread.ts';

const ending: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ending.splice(0).reverse()) await end();
});

const healthy: Route = unary(healthMethods.check, () => Promise.resolve({ status: 1 }));

async function serve(routes: Route[], options: Partial<EtcdServerOptions> = {}): Promise<EtcdServer> {
  const server = await serveEtcd({ routes: [healthy, ...routes], listen: ['http://127.0.0.1:0'], ...options });
  ending.push(() => server.close());
  return server;
}

async function session(url: string): Promise<ClientHttp2Session> {
  const client = connect(url);
  client.on('error', () => {});
  ending.push(() => client.destroy());
  await once(client, 'remoteSettings');
  return client;
}

function call(client: ClientHttp2Session, path: string): ClientHttp2Stream {
  const request = client.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  request.on('error', () => {});
  const message = HealthCheckRequest.encode({ service: '' }).finish();
  request.end(Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]));
  return request.resume();
}

const record = { key: Buffer.from('k'), createRevision: 1, modRevision: 1, version: 1, lease: '0' };

const ping = (client: ClientHttp2Session): Promise<unknown> => new Promise((resolve) => client.ping(resolve));

test('a client that sends more pings than allowed is disconnected, in gRPC’s words', async () => {
  const server = await serve([], { keepalive: { ...defaultKeepalive, minTimeMs: 60_000 } });
  const client = await session(server.urls[0]!);
  const away = once(client, 'goaway') as Promise<[number, number, Buffer]>;
  for (let asked = 0; asked < 4; asked++) await ping(client);
  const [code, , words] = await away;
  expect([code, words.toString()]).toEqual([constants.NGHTTP2_ENHANCE_YOUR_CALM, 'too_many_pings']);
});

test('a client that gets answers in between may send any number of pings, which measure the round trip', async () => {
  const server = await serve([], { keepalive: { ...defaultKeepalive, minTimeMs: 60_000 } });
  const client = await session(server.urls[0]!);
  for (let asked = 0; asked < 8; asked++) {
    await once(call(client, healthMethods.check.path), 'close');
    await ping(client);
  }
  expect([client.closed, client.destroyed]).toEqual([false, false]);
});

test('a client that vanished while the server sends to it is disconnected, and its stream ends; one that answers pings is not', async () => {
  const ended = Promise.withResolvers<void>();
  let open = 0;
  const telling = stream(healthMethods.watch, (call) => {
    const timer = setInterval(() => call.send({ status: 1 }), 5);
    open++;
    call.listen({
      onRequest: () => {},
      onHalfClose: () => {},
      onDrain: () => {},
      onEnd: () => {
        clearInterval(timer);
        open--;
        ended.resolve();
      },
    });
  });
  const server = await serve([telling], { keepalive: { ...defaultKeepalive, timeoutMs: 200 } });
  const port = Number(new URL(server.urls[0]!).port);
  const sockets: Socket[] = [];
  const way = createServer((near) => {
    const far = connectSocket(port, '127.0.0.1');
    for (const socket of [near, far]) sockets.push(socket.on('error', () => {}));
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  await once(way, 'listening');
  ending.push(() => {
    for (const socket of sockets) socket.destroy();
    way.close();
  });
  const watch = async (url: string): Promise<ClientHttp2Stream> => {
    const one = call(await session(url), healthMethods.watch.path);
    await once(one, 'response');
    return one;
  };
  const there = await watch(server.urls[0]!);
  await watch(`http://127.0.0.1:${(way.address() as { port: number }).port}`);
  // From here on nothing is forwarded, and neither side learns that the other has ended.
  for (const socket of sockets) socket.unpipe().pause();
  await ended.promise;
  expect([open, there.closed]).toEqual([1, false]);
});

test('an idle stream stays open, since its client answers each ping', async () => {
  let tell = (): unknown => undefined;
  const quiet = stream(healthMethods.watch, (call) => {
    tell = () => call.send({ status: 1 });
    call.listen({ onRequest: () => {}, onHalfClose: () => {}, onDrain: () => {}, onEnd: () => {} });
  });
  const server = await serve([quiet], { keepalive: { ...defaultKeepalive, intervalMs: 1, timeoutMs: 250 } });
  const client = await session(server.urls[0]!);
  const request = call(client, healthMethods.watch.path);
  for (let asked = 0; asked < 4; asked++) await once(client, 'ping');
  tell();
  await once(request, 'data');
});

test('a connection has a limited number of streams at once, and further ones wait for their turn', async () => {
  let open = 0;
  let most = 0;
  const waiting = stream(healthMethods.watch, (call) => {
    most = Math.max(most, ++open);
    call.send({ status: 1 });
    setImmediate(() => call.end());
    call.listen({
      onRequest: () => {},
      onHalfClose: () => {},
      onDrain: () => {},
      onEnd: () => {
        open--;
      },
    });
  });
  const server = await serve([waiting], { maxStreams: 3 });
  const client = await session(server.urls[0]!);
  expect(client.remoteSettings.maxConcurrentStreams).toBe(3);
  await Promise.all(Array.from({ length: 20 }, () => once(call(client, healthMethods.watch.path), 'close')));
  expect(most).toBeLessThanOrEqual(3);
});

test.each(['at once', 'after an answer'])(
  'a stream that the server ends with an error %s has the error in its status',
  async (when) => {
    const ending = stream(healthMethods.watch, (call) => {
      if (when === 'at once') throw etcdError('ETCD_NO_LEADER');
      call.listen({
        onRequest: () => {
          call.send({ status: 1 });
          setImmediate(() => call.end(etcdError('ETCD_NO_LEADER')));
        },
        onHalfClose: () => {},
        onDrain: () => {},
        onEnd: () => {},
      });
    });
    const request = call(await session((await serve([ending])).urls[0]!), healthMethods.watch.path);
    // The status is in the headers when no answer was sent before, and otherwise in the trailers.
    const [head] = await once(request, when === 'at once' ? 'response' : 'trailers');
    expect([head['grpc-status'], decodeURI(head['grpc-message'])]).toEqual(['14', 'etcdserver: no leader']);
  },
);

test('a client that does not read its answers gets only a limited number of them; another client is answered', async () => {
  const mebibyte = 1 << 20;
  const calls = new Calls();
  const ready = Promise.withResolvers<void>();
  const large = unary(methods.range, async () => {
    // All answers are ready at once, as after a wait for the same quorum.
    await ready.promise;
    return { header: undefined, kvs: [{ ...record, value: Buffer.alloc(mebibyte) }], more: false, count: 1 };
  });
  const server = await serve([large], { calls, unread: new Unread(8 * mebibyte) });
  const greedy = await session(server.urls[0]!);
  const asked = Array.from({ length: 40 }, () => call(greedy, methods.range.path).pause());
  const other = await session(server.urls[0]!);
  while (calls.of(methods.range).started < 40) await once(call(other, healthMethods.check.path), 'close');
  ready.resolve();
  await once(call(other, methods.range.path), 'close');
  expect(Math.floor(calls.sentBytes / mebibyte)).toBe(9);
  const all = Promise.all(asked.map((one) => once(one, 'close')));
  for (const one of asked) one.resume();
  await all;
  expect(Math.floor(calls.sentBytes / mebibyte)).toBe(41);
});

test('one connection too many is closed, and a new one is accepted when another one has ended', async () => {
  const server = await serve([], { maxConnections: 2 });
  const port = Number(new URL(server.urls[0]!).port);
  const [first] = [await session(server.urls[0]!), await session(server.urls[0]!)];
  const third = connectSocket(port, '127.0.0.1').on('error', () => {});
  await once(third, 'close');
  first.destroy();
  for (let isThere = false; !isThere;) {
    const next = connect(server.urls[0]!).on('error', () => {});
    ending.push(() => next.destroy());
    isThere = await Promise.race([
      once(next, 'remoteSettings').then(() => true),
      once(next, 'close').then(() => false),
    ]);
  }
});

test('clients that disconnect while the server sends pings do no harm', async () => {
  const server = await serve([], { keepalive: { minTimeMs: 0, intervalMs: 1, timeoutMs: 1 } });
  for (let n = 0; n < 50; n++) {
    const client = await session(server.urls[0]!);
    call(client, healthMethods.check.path);
    client.destroy();
  }
  await session(server.urls[0]!);
});
