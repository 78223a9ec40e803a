import { once } from 'node:events';
import { createServer, type IncomingMessage, type RequestListener, type Server } from 'node:http';
import { afterEach, describe, expect, test } from '@jest/globals';
import { AzureStore } from '../../../src/archives/stores/azure/azure.ts';
import { known } from '../../../src/archives/stores/azure/azure-errors.ts';
import { GcsStore } from '../../../src/archives/stores/gcs/gcs.ts';
import type { ExchangeOptions } from '../../../src/archives/stores/http-exchange.ts';
import type { Store } from '../../../src/archives/stores/store.ts';
import { collect, sampleState, stream } from '../format/samples.ts';

/**
 * Simulates answers that neither Azure and Google nor their emulators give: those of other servers, and of servers that
 * do not work properly.
 */

const servers: Server[] = [];
const stores: Store[] = [];
afterEach(async () => {
  for (const store of stores.splice(0)) store.close();
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
    await once(server, 'close');
  }
});

async function serve(answer: RequestListener): Promise<string> {
  const server = createServer(answer).listen(0, '127.0.0.1');
  servers.push(server);
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as { port: number }).port}`;
}

const says =
  (status: number, body = '', headers: Readonly<Record<string, string>> = {}): RequestListener =>
  (request, response) => {
    request.resume();
    response.writeHead(status, headers).end(body);
  };

const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
const clouds = {
  azure: {
    open: (endpoint: string, options: ExchangeOptions): Store =>
      new AzureStore({ account: 'a', container: 'snaps', endpoint }, {}, undefined, { ...options, tokens }),
    listing: says(200, '<EnumerationResults><Blobs/><NextMarker/></EnumerationResults>', { 'x-ms-request-id': '1' }),
  },
  gcs: {
    open: (endpoint: string, options: ExchangeOptions): Store =>
      new GcsStore({ bucket: 'snaps', endpoint }, {}, undefined, { ...options, tokens }),
    listing: says(200, '{"kind":"storage#objects"}'),
  },
};
const login = '<!DOCTYPE html><html><title>Sign in</title></html>';

describe.each(['azure', 'gcs'] as const)('spec.%s', (cloud) => {
  const { listing } = clouds[cloud];
  function open(endpoint: string, options: ExchangeOptions = {}): Store {
    const store = clouds[cloud].open(endpoint, { pauseMs: 1, awayMs: 0, ...options });
    stores.push(store);
    return store;
  }

  test('refuses a login page in place of a store, whatever it asked for', async () => {
    for (const status of [200, 403, 404]) {
      const endpoint = await serve(says(status, login));
      const store = open(endpoint);
      const put = () => store.put('k', stream(Buffer.from('x')));
      for (const call of [() => store.check(), () => store.head('k'), () => store.delete('k'), put])
        await expect(call()).rejects.toMatchObject({
          code: 'STORE_ANSWER_INVALID',
          // An answer to HEAD has no body.
          message: expect.stringMatching(
            `answers with (an HTML page|nothing) and status ${status}; check spec.${cloud}.endpoint`,
          ),
        });
    }
  });

  test('takes only the server’s words for a lack of locks, and not those in a key', async () => {
    const refusals = {
      azure: (message: string) =>
        says(400, `<Error><Code>InvalidInput</Code><Message>${message}</Message></Error>`, { 'x-ms-request-id': '1' }),
      gcs: (message: string) => says(400, JSON.stringify({ error: { message, errors: [{ reason: 'invalid' }] } })),
    };
    const putLocked = async (message: string) => {
      const endpoint = await serve((request, response) => {
        const isBlock = request.url?.includes('comp=block&');
        (isBlock ? says(201, '', { 'x-ms-request-id': '1' }) : refusals[cloud](message))(request, response);
      });
      const options = { lockUntil: new Date('2100-01-01T00:00:00Z') };
      return open(endpoint).put('ns/immutable/long-retention.snap', stream(Buffer.from('x')), options);
    };
    await expect(putLocked('Neither retention nor immutability is on')).rejects.toMatchObject({
      code: 'STORE_NOT_LOCKABLE',
    });
    await expect(putLocked('Something else is wrong')).rejects.toMatchObject({ code: 'STORE_FAILED' });
  });

  test('does not follow a redirect, and names its target', async () => {
    let followed = 0;
    const elsewhere = await serve((request, response) => {
      followed += 1;
      listing(request, response);
    });
    const store = open(await serve(says(302, '', { location: `${elsewhere}/x` })));
    for (const call of [() => store.check(), () => store.get('k')])
      await expect(call()).rejects.toMatchObject({
        code: 'STORE_REDIRECTED',
        message: expect.stringContaining(`it names ${elsewhere}/x`),
      });
    expect(followed).toBe(0);
  });

  test('is ready if it can be listed, whatever its server says about rights', async () => {
    const isListing = ({ method, url = '' }: IncomingMessage) => method === 'GET' && /comp=list&|\/o\?/.test(url);
    for (const odd of [says(500), says(501), says(400, '?'), says(404), says(200), says(403, login)]) {
      const endpoint = await serve((request, response) => (isListing(request) ? listing : odd)(request, response));
      expect(await open(endpoint).check({ thorough: true, within: 'team/' })).toEqual([]);
    }
  });

  test('reads no more of an answer than a listing can have', async () => {
    const store = open(await serve(says(200, 'x'.repeat(4 * 1024 * 1024))));
    await expect(store.check()).rejects.toThrow('more than 2 MiB');
  });

  test('asks three times if a server cannot answer just now', async () => {
    let asked = 0;
    const passing = await serve((request, response) => {
      asked += 1;
      (asked < 3 ? says(503, login) : listing)(request, response);
    });
    await open(passing).check();
    await expect(open(await serve(says(503))).check()).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
  });

  test('gives up a server that falls silent, and waits for a slow reader', async () => {
    const short = { idleMs: 200 };
    await expect(open(await serve(() => {}), short).check()).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: expect.stringContaining('no byte came or went for too long'),
    });
    const bytes = sampleState(8 * 1024 * 1024);
    const whole = await open(await serve((_, response) => response.end(bytes)), short).get('k');
    let length = 0;
    for await (const chunk of whole.chunks) {
      if (length === 0) await new Promise((resolve) => setTimeout(resolve, short.idleMs * 5));
      length += chunk.length;
    }
    expect(length).toBe(bytes.length);
    const half = await serve((_, response) => response.writeHead(200, { 'content-length': 2000 }).write('half'));
    const { chunks } = await open(half, short).get('k');
    await expect(collect(chunks)).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
  });
});

test.each([
  ['BlobImmutableDueToPolicy', 409, 'STORE_ACCESS_DENIED', 'An immutability policy of the container protects the blob'],
  ['BlobArchived', 409, 'STORE_KEY_COLD', 'rehydrate it'],
  [
    'AuthenticationFailed',
    403,
    'STORE_ACCESS_DENIED',
    'check the key or SAS token in the Secret, whether it has expired',
  ],
  ['AuthorizationFailure', 403, 'STORE_ACCESS_DENIED', 'check its "Networking" settings'],
  ['KeyBasedAuthenticationNotPermitted', 403, 'STORE_ACCESS_DENIED', 'use a workload identity'],
])('Azure’s %s is explained', async (name, status, code, words) => {
  const endpoint = await serve(says(status, '', { 'x-ms-error-code': name }));
  const store = clouds.azure.open(endpoint, {});
  stores.push(store);
  await expect(store.delete('k')).rejects.toMatchObject({ code, message: expect.stringContaining(words) });
});

test.each([
  ['retentionPolicyNotMet', 403, "Object 'k' is subject to bucket's retention policy", 'A retention policy or a hold'],
  ['forbidden', 403, 'a@b does not have storage.objects.delete access', 'the role Storage Object User on the bucket'],
  ['accountDisabled', 403, 'The billing account is disabled', 'no active billing account'],
])('Google’s %s is explained', async (reason, status, message, words) => {
  const error = JSON.stringify({ error: { code: status, message, errors: [{ reason, message }] } });
  const store = clouds.gcs.open(await serve(says(status, error)), {});
  stores.push(store);
  await expect(store.delete('k')).rejects.toMatchObject({
    code: 'STORE_ACCESS_DENIED',
    message: expect.stringContaining(words),
  });
});

test.each(['azure', 'gcs'] as const)('spec.%s: a token that is no longer accepted is renewed once', async (cloud) => {
  let given = 0;
  const renewed = async () => ({ value: `token-${++given}`, lifetime: 3600 });
  const endpoint = await serve((request, response) =>
    (request.headers.authorization === 'Bearer token-2' ? clouds[cloud].listing : says(401))(request, response),
  );
  const opened =
    cloud === 'azure'
      ? new AzureStore({ account: 'a', container: 'snaps', endpoint }, {}, undefined, { tokens: renewed })
      : new GcsStore({ bucket: 'snaps', endpoint }, {}, undefined, { tokens: renewed });
  stores.push(opened);
  await opened.check();
  await opened.check();
  expect(given).toBe(2);
});

test('every refusal of Azure comes with advice', () => {
  const advice = Object.entries(known).map(([word, [, words]]) => `${word}: ${words({ container: 'snaps' })}`);
  expect(advice.filter((words) => !/: .*: \w|: create /.test(words))).toEqual([]);
});
