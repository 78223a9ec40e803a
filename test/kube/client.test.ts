import { afterEach, describe, expect, test } from '@jest/globals';
import { createClient, pathOf } from '../../src/kube/client.ts';
import type { KubeClient } from '../../src/kube/contract.ts';
import { ApiError, TransportError } from '../../src/kube/errors.ts';
import { configMaps, leases, namespaces } from '../../src/kube/kinds.ts';
import { compareVersions, keyOf, refOf } from '../../src/kube/objects.ts';
import { plainConnection, recordingServer } from './recording-server.ts';

type Server = Awaited<ReturnType<typeof recordingServer>>;
const open: { server: Server; client: KubeClient }[] = [];

async function serve(answer: Parameters<typeof recordingServer>[0], token?: () => string) {
  const server = await recordingServer(answer);
  const connection = plainConnection(server.url, token);
  const client = createClient(connection);
  open.push({ server, client });
  return { server, client, connection };
}

afterEach(async () => {
  for (const { server, client } of open.splice(0)) {
    client.close();
    await server.close();
  }
});

const json = (response: import('node:http').ServerResponse, status: number, body: unknown, headers = {}) => {
  response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(body));
};
const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'a', namespace: 'ns' } };
const noSuchObject = {
  kind: 'Status',
  code: 404,
  reason: 'NotFound',
  message: 'configmaps "a" not found',
  details: { name: 'a', kind: 'configmaps' },
};
const failed = (code: number, reason: string, message = '') => ({
  kind: 'Status',
  status: 'Failure',
  code,
  reason,
  message,
});
const rejection = async (promise: Promise<unknown>): Promise<unknown> => {
  try {
    await promise;
  } catch (error) {
    return error;
  }
  throw new Error('resolved, though it should have failed');
};

describe('client', () => {
  test('paths have group, version, namespace and subresource, with escapes where necessary', () => {
    expect(pathOf(configMaps, { namespace: 'ns' })).toBe('/api/v1/namespaces/ns/configmaps');
    expect(pathOf(configMaps, {})).toBe('/api/v1/configmaps');
    expect(pathOf(leases, { namespace: 'ns', name: 'a/b' }, 'status')).toBe(
      '/apis/coordination.k8s.io/v1/namespaces/ns/leases/a%2Fb/status',
    );
    expect(pathOf(namespaces, { name: 'ns' }, undefined, { force: 'true', limit: undefined })).toBe(
      '/api/v1/namespaces/ns?force=true',
    );
    expect(() => pathOf(configMaps, { name: 'a' })).toThrow('needs metadata.namespace');
  });

  test('apply sends exactly the object, with force and the operator’s field manager', async () => {
    const { server, client } = await serve((_, response) => json(response, 200, object));
    await client.apply(configMaps, { ...object, data: { k: 'v' } });
    expect(server.seen.map(({ method, url }) => `${method} ${url}`)).toEqual([
      'PATCH /api/v1/namespaces/ns/configmaps/a?fieldManager=raftsman&force=true',
    ]);
    expect(server.seen[0]?.headers['content-type']).toBe('application/apply-patch+yaml');
    expect(JSON.parse(server.seen[0]!.body)).toEqual({ ...object, data: { k: 'v' } });
  });

  test('an error has the request, status, reason and message, and a stable code', async () => {
    const { client } = await serve((_, response) => json(response, 404, noSuchObject));
    const error = await rejection(client.get(configMaps, { namespace: 'ns', name: 'a' }));
    expect(error).toBeInstanceOf(ApiError);
    expect(error).toMatchObject({ status: 404, reason: 'NotFound', code: 'KUBE_NOT_FOUND' });
    expect((error as Error).message).toBe(
      'GET /api/v1/namespaces/ns/configmaps/a: 404 NotFound: configmaps "a" not found',
    );
    expect(await client.find(configMaps, { namespace: 'ns', name: 'a' })).toBeUndefined();
    expect(await client.delete(configMaps, { namespace: 'ns', name: 'a' })).toBe(false);
  });

  test('an answer that is not from Kubernetes, such as a gateway’s page, is still an ApiError', async () => {
    const { client } = await serve((_, response) => void response.writeHead(502).end('<html>bad gateway'));
    const error = await rejection(client.get(configMaps, { namespace: 'ns', name: 'a' }));
    expect(error).toMatchObject({ status: 502, reason: 'InternalError' });
    expect((error as Error).message).toContain('bad gateway');
  });

  test('after a 429, the request is repeated when Retry-After has passed', async () => {
    const { server, client } = await serve((_, response, nth) =>
      nth < 3
        ? json(response, 429, failed(429, 'TooManyRequests'), { 'retry-after': '0' })
        : json(response, 200, object),
    );
    await client.create(configMaps, object);
    expect(server.seen).toHaveLength(3);
  });

  test('a 429 that asks for more time than the call has is passed to the caller, with that time', async () => {
    const { server, client } = await serve((_, response) =>
      json(response, 429, failed(429, 'TooManyRequests'), { 'retry-after': '120' }),
    );
    const error = await rejection(client.create(configMaps, object));
    expect(error).toMatchObject({ status: 429, retryAfterMs: 120_000 });
    expect(server.seen).toHaveLength(1);
  });

  test('after a 401, the credentials are read again, once', async () => {
    let token = 'old';
    const { server, client, connection } = await serve(
      (request, response) =>
        request.headers.authorization === 'Bearer new'
          ? json(response, 200, object)
          : json(response, 401, failed(401, 'Unauthorized')),
      () => token,
    );
    const forget = connection.forget;
    connection.forget = () => {
      token = 'new';
      forget();
    };
    await client.get(configMaps, { namespace: 'ns', name: 'a' });
    expect(server.seen.map(({ headers }) => headers.authorization)).toEqual(['Bearer old', 'Bearer new']);
    connection.forget = forget;
    token = 'bad';
    expect(await rejection(client.get(configMaps, { namespace: 'ns', name: 'a' }))).toMatchObject({ status: 401 });
    expect(server.seen).toHaveLength(4);
  });

  test('a server that does not answer in time, or does not exist, gives a TransportError', async () => {
    const { server, client } = await serve(() => {});
    const error = await rejection(client.get(configMaps, { namespace: 'ns', name: 'a' }, { timeoutMs: 30 }));
    expect(error).toBeInstanceOf(TransportError);
    expect((error as Error).message).toContain('no answer within 30 ms');
    await server.close();
    expect(await rejection(client.get(configMaps, { namespace: 'ns', name: 'a' }))).toBeInstanceOf(TransportError);
  });

  test('an aborted call ends at once', async () => {
    const { client } = await serve(() => {});
    const stop = new AbortController();
    const pending = rejection(client.get(configMaps, { namespace: 'ns', name: 'a' }, { signal: stop.signal }));
    setImmediate(() => stop.abort());
    expect(await pending).toBeInstanceOf(TransportError);
  });

  test('an abort works at any moment: before the call, while credentials are read, and while a 429 is waited for', async () => {
    const { client, connection, server } = await serve((_, response) =>
      json(response, 429, failed(429, 'TooManyRequests'), { 'retry-after': '20' }),
    );
    const ref = { namespace: 'ns', name: 'a' };
    expect(await rejection(client.get(configMaps, ref, { signal: AbortSignal.abort() }))).toBeInstanceOf(
      TransportError,
    );
    const reading = new AbortController();
    const { credentials } = connection;
    connection.credentials = async () => {
      reading.abort();
      return await credentials();
    };
    expect(await rejection(client.get(configMaps, ref, { signal: reading.signal }))).toBeInstanceOf(TransportError);
    expect(server.seen).toHaveLength(0);
    connection.credentials = credentials;
    const throttled = new AbortController();
    const pending = rejection(client.get(configMaps, ref, { signal: throttled.signal }));
    while (server.seen.length === 0) await new Promise((resolve) => setImmediate(resolve));
    throttled.abort();
    expect(await pending).toBeInstanceOf(TransportError);
  });

  test('connections are kept alive and shared', async () => {
    const sockets = new Set<unknown>();
    const { client } = await serve((request, response) => {
      sockets.add(request.socket);
      json(response, 200, object);
    });
    for (let i = 0; i < 5; i++) await client.get(configMaps, { namespace: 'ns', name: 'a' });
    expect(sockets.size).toBe(1);
    expect(client.requests).toBe(5);
  });

  test('the difference between this clock and the server’s is known', async () => {
    const date = new Date(Date.now() - 3_600_000).toUTCString();
    const { client } = await serve((_, response) => json(response.setHeader('date', date), 200, object));
    expect(client.aheadMs).toBe(0);
    await client.get(configMaps, { namespace: 'ns', name: 'a' });
    expect(client.aheadMs / 60_000).toBeCloseTo(60, 0);
  });

  test('listed objects have the same form as watched ones: with kind and apiVersion, and all fields', async () => {
    const item = { metadata: { name: 'a', uid: 'u', resourceVersion: '1' }, unknownField: { kept: true } };
    const { client } = await serve((_, response) =>
      json(response, 200, { metadata: { resourceVersion: '7' }, items: [item] }),
    );
    const { items, resourceVersion } = await client.listAll(configMaps);
    expect(resourceVersion).toBe('7');
    expect(items).toEqual([{ ...item, apiVersion: 'v1', kind: 'ConfigMap' }]);
  });

  test('after an expired continue token, the list begins again, and the second time it asks for everything at once', async () => {
    const { server, client } = await serve((request, response) => {
      const query = new URL(request.url ?? '', 'http://x').searchParams;
      if (query.has('continue')) return json(response, 410, failed(410, 'Expired'));
      const token = query.has('limit') ? { continue: 'next' } : {};
      json(response, 200, { metadata: { resourceVersion: '7', ...token }, items: [{ metadata: { name: 'a' } }] });
    });
    expect((await client.listAll(configMaps)).items).toHaveLength(1);
    expect(server.seen.map(({ url }) => url.split('?')[1] ?? '')).toEqual([
      'limit=500',
      'limit=500&continue=next',
      'limit=500',
      'limit=500&continue=next',
      '',
    ]);
  });

  test('a watch yields events however the bytes are divided, and reports an event that was cut off', async () => {
    const event = (name: string) =>
      `${JSON.stringify({ type: 'ADDED', object: { metadata: { name, resourceVersion: '1' } } })}\n`;
    const bytes = Buffer.from(event('eins') + event('zwölf') + event('drei').slice(0, 20));
    const { client } = await serve(async (_, response) => {
      response.writeHead(200);
      for (const byte of bytes) {
        response.write(Buffer.of(byte));
        if (byte % 7 === 0) await new Promise((resolve) => setImmediate(resolve));
      }
      response.end();
    });
    const names: string[] = [];
    const reading = (async () => {
      for await (const event of client.watch(configMaps, { resourceVersion: '1' })) {
        if (event.type !== 'BOOKMARK') names.push(event.object.metadata.name);
      }
    })();
    expect(((await rejection(reading)) as Error).message).toContain('middle of an event');
    expect(names).toEqual(['eins', 'zwölf']);
  });

  test('an ERROR event in a watch becomes the ApiError that it contains', async () => {
    const { client } = await serve((_, response) => {
      response.end(`${JSON.stringify({ type: 'ERROR', object: failed(410, 'Expired', 'too old') })}\n`);
    });
    const reading = (async () => {
      for await (const _ of client.watch(configMaps, { resourceVersion: '1' }));
    })();
    expect(await rejection(reading)).toMatchObject({ status: 410, code: 'KUBE_EXPIRED' });
  });

  test('only a 404 from the API server itself means that an object does not exist: any other is an error', async () => {
    const ref = { namespace: 'ns', name: 'a' };
    const absent = await serve((_, response) => json(response, 404, noSuchObject));
    expect(await absent.client.find(configMaps, ref)).toBeUndefined();
    expect(await absent.client.delete(configMaps, ref)).toBe(false);
    const proxy = await serve((_, response) => response.writeHead(404).end('<html>no such site</html>'));
    expect(await rejection(proxy.client.find(configMaps, ref))).toMatchObject({ status: 404 });
    expect(await rejection(proxy.client.delete(configMaps, ref))).toMatchObject({ status: 404 });
    // So answers Kubernetes 1.38 for a kind that it does not serve.
    const noKind = { ...failed(404, 'NotFound', 'the server could not find the requested resource'), details: {} };
    const newer = await serve((_, response) => json(response, 404, noKind));
    expect(await rejection(newer.client.find(configMaps, ref))).toMatchObject({ status: 404 });
  });

  test('a fenced client sends no write that its guard forbids, but still reads', async () => {
    const { server, client } = await serve((_, response) => json(response, 200, object));
    const fenced = client.fenced(() => {
      throw new Error('not leading');
    });
    await fenced.get(configMaps, { namespace: 'ns', name: 'a' });
    for (const write of [
      () => fenced.apply(configMaps, object),
      () => fenced.create(configMaps, object),
      () => fenced.patch(configMaps, { namespace: 'ns', name: 'a' }, []),
      () => fenced.delete(configMaps, { namespace: 'ns', name: 'a' }),
    ]) {
      expect(await rejection(write())).toMatchObject({ message: 'not leading' });
    }
    expect(server.seen).toHaveLength(1);
  });
});

describe('objects', () => {
  test('keys and references can be converted into each other', () => {
    for (const ref of [{ name: 'a' }, { namespace: 'ns', name: 'a' }]) expect(refOf(keyOf(ref))).toEqual(ref);
  });

  test('resource versions are ordered as integers of any length; other texts have no order', () => {
    expect(compareVersions('9', '10')).toBe(-1);
    expect(compareVersions('18446744073709551616', '18446744073709551615')).toBe(1);
    expect(compareVersions('5', '5')).toBe(0);
    expect(compareVersions('', '5')).toBeUndefined();
    expect(compareVersions('05', '5')).toBeUndefined();
  });
});
