import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import type { GcsSpec } from '../../../../src/api/store.ts';
import { GcsStore } from '../../../../src/archives/stores/gcs/gcs.ts';
import { metadataServer } from '../../../../src/archives/stores/gcs/gcs-credentials.ts';
import { freePort } from '../../../setup/ports.ts';
import { sampleState, stream, verdict } from '../../format/samples.ts';
import { everyStore } from '../contract.ts';
import { type CuttingProxy, startCuttingProxy } from '../cutting-proxy.ts';
import { startSmallPages } from '../small-pages.ts';
import { type FakeGcs, startFakeGcs } from './fake-gcs.ts';
import { type Right, startGcsRights } from './gcs-rights.ts';
import { startGoogleTokens } from './google-tokens.ts';

const mebibyte = 1024 * 1024;
let google: FakeGcs;
let proxy: CuttingProxy;
const opened: GcsStore[] = [];

beforeAll(async () => {
  google = await startFakeGcs();
  proxy = await startCuttingProxy(google.port);
});
afterEach(() => {
  proxy.heal();
  for (const store of opened.splice(0)) store.close();
});
afterAll(async () => {
  await proxy?.close();
  await google?.close();
});

/** Every store here gets tokens or credentials, so that no test asks this machine for a cloud identity. */
const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });

function open(change: Partial<GcsSpec> = {}, namespace?: string) {
  const spec = { bucket: google.bucket, endpoint: google.endpoint, ...change };
  const store = new GcsStore(spec, {}, namespace, { pauseMs: 10, awayMs: 0, tokens });
  opened.push(store);
  return store;
}

everyStore(
  'a bucket of Google',
  ({ prefix, namespace } = {}) => open({ prefix }, namespace),
  async (name, body) => {
    const url = `${google.endpoint}/upload/storage/v1/b/${google.bucket}/o?uploadType=media&name=${encodeURIComponent(name)}`;
    expect((await fetch(url, { method: 'POST', body })).status).toBe(200);
  },
);

describe('a bucket of Google', () => {
  test('is listed over several pages', async () => {
    const names = Array.from({ length: 10 }, (_, at) => `k/${at}`);
    for (const name of names) await open({ prefix: 'pages' }).put(name, stream(Buffer.from('x')));
    const front = await startSmallPages(google.port);
    const endpoint = `http://127.0.0.1:${front.port}`;
    const found: string[] = [];
    for await (const { key } of open({ prefix: 'pages', endpoint }).list('k/')) found.push(key);
    expect(found).toEqual(names);
    front.close();
  });

  test.each<[readonly Right[], readonly string[]]>([
    [['list', 'create', 'get'], []],
    [['list', 'get'], ['may not write to it (storage.objects.create)']],
    [['list', 'create'], ['may not read from it (storage.objects.get)']],
    [['create', 'get'], ['may not list it (storage.objects.list)']],
  ])('is ready for an account that may %j, and the message says what will not work', async (allowed, lacking) => {
    const front = await startGcsRights(google.port, allowed);
    try {
      const store = open({ prefix: 'rights', endpoint: front.endpoint });
      const notes = await store.check({ thorough: true, within: 'team/' });
      expect(notes).toEqual(lacking.map((words) => expect.stringContaining(words)));
      expect(await verdict(store.put('team/k', stream(Buffer.from('x'))))).toBe(
        allowed.includes('create') ? 'good' : 'STORE_ACCESS_DENIED',
      );
    } finally {
      front.close();
    }
    const left = [];
    for await (const { key } of open({ prefix: 'rights' }).list('')) left.push(key);
    expect(left).toEqual(allowed.includes('create') ? ['team/k'] : []);
    await open({ prefix: 'rights' }).delete('team/k');
  });

  test('is not ready for an account that may only read', async () => {
    const front = await startGcsRights(google.port, ['get']);
    try {
      await expect(open({ endpoint: front.endpoint }).check()).rejects.toMatchObject({
        code: 'STORE_ACCESS_DENIED',
        message: expect.stringContaining('give the account the role Storage Object User'),
      });
    } finally {
      front.close();
    }
  });

  test('is reported as missing by every call, with advice', async () => {
    const store = open({ bucket: 'no-such-bucket' });
    await expect(store.check()).rejects.toMatchObject({
      code: 'STORE_BUCKET_MISSING',
      message: expect.stringContaining('Create the bucket "no-such-bucket"'),
    });
    for (const call of [() => store.get('k'), () => store.head('k'), () => store.delete('k')])
      expect(await verdict(call())).toBe('STORE_BUCKET_MISSING');
  });

  test('keeps nothing of an upload whose connection breaks at any point, and works again after that', async () => {
    for (const [at, megabytes] of [1, 9, 20].entries()) {
      const store = open({ endpoint: proxy.endpoint });
      await store.check();
      proxy.cutAfter(megabytes * mebibyte);
      const put = store.put(`cut-${at}`, stream(sampleState(24 * mebibyte)));
      expect([at, await verdict(put)]).toEqual([at, 'STORE_UNREACHABLE']);
      proxy.heal();
      expect(await open().head(`cut-${at}`)).toBeUndefined();
      await store.put(`cut-${at}`, stream(Buffer.from('whole')));
    }
  });

  test('an endpoint without a server is reported as unreachable, with its address', async () => {
    const endpoint = `http://127.0.0.1:${await freePort()}`;
    await expect(open({ endpoint }).check()).rejects.toMatchObject({
      code: 'STORE_UNREACHABLE',
      message: expect.stringContaining(endpoint),
    });
  });
});

describe('the credentials of a bucket of Google', () => {
  test('can be the key file of a service account, which gets one token for many calls', async () => {
    const account = await startGoogleTokens();
    const openWith = (text: string) => {
      const spec = { bucket: google.bucket, endpoint: google.endpoint };
      const store = new GcsStore(spec, { GOOGLE_CREDENTIALS: text });
      opened.push(store);
      return store;
    };
    try {
      const store = openWith(`${account.keyFile()}\n`);
      await store.put('by/key', stream(sampleState(1000)));
      expect(await store.head('by/key')).toMatchObject({ sizeBytes: 1000 });
      expect(account.asked).toBe(1);
      const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
      const other = privateKey.export({ type: 'pkcs8', format: 'pem' });
      const cases = [
        ['{', 'are not JSON'],
        ['{\n"type": 1,\n}', 'see line 3'],
        ['```json\n{}\n```', 'line 1 is a code fence'],
        [' \n', 'GOOGLE_CREDENTIALS is empty'],
        [
          '{"type":"authorized_user"}',
          'are of type authorized_user: give the whole JSON key file of a service account',
        ],
        [account.keyFile({ private_key: 'x' }), 'private_key of the credentials cannot be read'],
        [account.keyFile({ private_key: other }), 'Invalid JWT Signature'],
      ] as const;
      for (const [text, words] of cases)
        await expect(openWith(text).check()).rejects.toMatchObject({
          code: 'STORE_ACCESS_DENIED',
          message: expect.stringContaining(words),
        });
    } finally {
      account.close();
    }
  });

  test('can be the identity from a metadata server', async () => {
    let status = 200;
    const server = createServer((request, response) => {
      const right =
        request.headers['metadata-flavor'] === 'Google' &&
        request.url === '/computeMetadata/v1/instance/service-accounts/default/token';
      response.writeHead(right ? status : 400).end(JSON.stringify({ access_token: 'of the pod', expires_in: 100 }));
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const host = `127.0.0.1:${(server.address() as { port: number }).port}`;
    expect(await metadataServer(host)()).toEqual({ value: 'of the pod', lifetime: 100 });
    status = 404;
    await expect(metadataServer(host)()).rejects.toMatchObject({
      code: 'STORE_ACCESS_DENIED',
      message: expect.stringContaining('name a Secret in spec.gcs.credentialsSecret'),
    });
    server.close();
  });
});
