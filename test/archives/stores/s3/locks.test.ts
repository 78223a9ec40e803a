import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { afterEach, expect, test } from '@jest/globals';
import { AzureStore } from '../../../../src/archives/stores/azure/azure.ts';
import { GcsStore } from '../../../../src/archives/stores/gcs/gcs.ts';
import type { Store, StoreError } from '../../../../src/archives/stores/store.ts';
import { VolumeStore } from '../../../../src/archives/stores/volume/volume.ts';
import { stream } from '../../format/samples.ts';

/** Checks the requests for locks that Azure and Google get. Their emulators know no locks. */

let server: Server | undefined;
let store: Store | undefined;
const closed = async () => {
  store?.close();
  server?.closeAllConnections();
  server?.close();
  if (server) await once(server, 'close');
  server = undefined;
};
afterEach(closed);

interface Reply {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}
interface Asked extends Reply {
  readonly request: IncomingMessage;
  readonly text: string;
}

async function serve(answer: (request: IncomingMessage) => Reply): Promise<{ endpoint: string; asked: Asked[] }> {
  const asked: Asked[] = [];
  server = createServer(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const reply = answer(request);
    asked.push({ ...reply, request, text: Buffer.concat(chunks).toString() });
    response.writeHead(reply.status, { 'x-ms-request-id': '1', ...reply.headers }).end(reply.body);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return { endpoint: `http://127.0.0.1:${(server.address() as { port: number }).port}`, asked };
}

const lockUntil = new Date('2027-01-02T03:04:05Z');
const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
const put = (to: Store) => to.put('ns/a.snap', stream(Buffer.from('archive')), { lockUntil });
const deletions = (asked: readonly Asked[]) => asked.filter(({ request }) => request.method === 'DELETE').length;

const openAzure = (endpoint: string) =>
  new AzureStore({ account: 'a', container: 'c', endpoint }, {}, undefined, { tokens });
const untilDate = { 'x-ms-immutability-policy-until-date': 'Sat, 02 Jan 2027 03:04:05 GMT' };

test.each([0, 2000])('Azure gets an object of %i bytes in one request', async (length) => {
  const { endpoint, asked } = await serve(() => ({ status: 201 }));
  store = openAzure(endpoint);
  await store.put('k', stream(Buffer.alloc(length, 'x')), { isNew: true });
  const headers = { 'x-ms-blob-type': 'BlockBlob', 'if-none-match': '*', 'content-md5': expect.any(String) };
  expect(asked.map(({ request, text }) => [request.url, request.headers, text])).toMatchObject([
    ['/c/k', headers, 'x'.repeat(length)],
  ]);
});

test.each([
  [7, 'a.snap'],
  [9 << 20, 'comp=blocklist'],
])(
  'Azure gets the lock with the request that creates a blob of %i bytes, and is asked whether it is set',
  async (length, ending) => {
    const { endpoint, asked } = await serve(({ method }) =>
      method === 'HEAD' ? { status: 200, headers: untilDate } : { status: 201 },
    );
    store = openAzure(endpoint);
    await store.put('ns/a.snap', stream(Buffer.alloc(length)), { lockUntil });
    const commit = asked.find(({ request }) => request.url?.endsWith(ending));
    expect(commit?.request.headers).toMatchObject({ ...untilDate, 'x-ms-immutability-policy-mode': 'locked' });
    expect(deletions(asked)).toBe(0);
  },
);

test.each<[string, (request: IncomingMessage) => Reply, number]>([
  ['says so', ({ headers }) => (headers['x-ms-immutability-policy-mode'] ? refused : { status: 201 }), 0],
  ['accepts the request and ignores it', ({ method }) => ({ status: method === 'PUT' ? 201 : 200 }), 1],
])(
  'a container without locks that %s keeps no archive, and the message says what to turn on',
  async (_, answer, deleted) => {
    const { endpoint, asked } = await serve(answer);
    store = openAzure(endpoint);
    await expect(put(store)).rejects.toMatchObject({
      code: 'STORE_NOT_LOCKABLE',
      message: expect.stringContaining('turn on version-level immutability for the container'),
    });
    expect(deletions(asked)).toBe(deleted);
  },
);
const refused: Reply = {
  status: 409,
  headers: { 'x-ms-error-code': 'BlobImmutabilityPolicyNotSupported' },
  body: '<Error><Code>BlobImmutabilityPolicyNotSupported</Code><Message>no</Message></Error>',
};

const begun = (url: string | undefined) => ({ status: 200, headers: { location: `${url}&upload_id=1` } });
const object = (more: object) => ({ status: 200, body: JSON.stringify({ name: 'ns/a.snap', size: '7', ...more }) });
const openGcs = (endpoint: string) => new GcsStore({ bucket: 'b', endpoint }, {}, undefined, { tokens });

test('after a put whose end is unknown, the next one checks whether the archive is locked, and deletes one that is not', async () => {
  const opens = {
    azure: [openAzure, { status: 200, headers: untilDate }, { status: 200 }],
    gcs: [openGcs, object({ retention }), object({})],
  } as const;
  for (const [open, held, free] of Object.values(opens)) {
    for (const [reply, words, deleted] of [
      [held, undefined, 0],
      [free, 'STORE_NOT_LOCKABLE', 1],
      [
        { status: 403, headers: { 'x-ms-error-code': 'AuthorizationFailure' }, body: '{"error":{"message":"no"}}' },
        undefined,
        0,
      ],
    ] as const) {
      const { endpoint, asked } = await serve(({ method }) => (method === 'DELETE' ? { status: 204 } : reply));
      store = open(endpoint);
      const code = await store.confirmLock('ns/a.snap').catch((error: StoreError) => error.code);
      expect([code, deletions(asked)]).toEqual([words, deleted]);
      await closed();
    }
  }
});

const retention = { mode: 'Locked', retainUntilTime: '2027-01-02T03:04:05.000Z' };

test('Google gets the lock at the beginning of the upload, and confirms it', async () => {
  const { endpoint, asked } = await serve(({ method, url }) =>
    method === 'POST' ? begun(url) : object({ retention }),
  );
  store = openGcs(endpoint);
  await put(store);
  expect(JSON.parse(asked[0]!.text)).toEqual({ retention });
  expect(asked[0]!.request.headers['x-upload-content-type']).toBe('application/octet-stream');
  expect(deletions(asked)).toBe(0);
});

test.each<[string, (request: IncomingMessage) => Reply]>([
  [
    'says so',
    () => ({
      status: 400,
      body: '{"error":{"message":"Object Retention is not enabled","errors":[{"reason":"invalid"}]}}',
    }),
  ],
  ['accepts the request and ignores it', ({ method, url }) => (method === 'POST' ? begun(url) : object({}))],
])(
  'a bucket of Google without locks that %s keeps no archive, and the message says what to turn on',
  async (_, answer) => {
    store = openGcs((await serve(answer)).endpoint);
    await expect(put(store)).rejects.toMatchObject({
      code: 'STORE_NOT_LOCKABLE',
      message: expect.stringContaining('turn on object retention for the bucket'),
    });
  },
);

test.each([
  [
    'azure',
    openAzure,
    { status: 403, headers: { 'x-ms-error-code': 'AuthorizationPermissionMismatch' } },
    'lockDays asks for the role Storage Blob Data Owner',
  ],
  [
    'gcs',
    openGcs,
    {
      status: 403,
      body: '{"error":{"message":"a@b does not have storage.objects.setRetention access","errors":[{"reason":"forbidden"}]}}',
    },
    'lockDays asks for the role Storage Object Admin',
  ],
])('credentials that may write but not lock get the name of the missing role: %s', async (_, open, refusal, words) => {
  const isLocking = ({ headers, method, url = '' }: IncomingMessage) =>
    'x-ms-immutability-policy-mode' in headers || (method === 'POST' && url.includes('uploadType'));
  const { endpoint } = await serve((request) => (isLocking(request) ? refusal : { status: 201 }));
  store = open(endpoint);
  await expect(put(store)).rejects.toMatchObject({
    code: 'STORE_ACCESS_DENIED',
    message: expect.stringContaining(words),
  });
});

test('a volume cannot lock archives, and says so before it writes', async () => {
  await expect(put(new VolumeStore('/nowhere', undefined, undefined, 'archives'))).rejects.toMatchObject({
    code: 'STORE_NOT_LOCKABLE',
    message: expect.stringContaining('PersistentVolumeClaim "archives" does not lock archives'),
  });
});
