/** Compares the requests that we build ourselves with those of Google's libraries (ADR 13). */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { Storage } from '@google-cloud/storage';
import { afterEach, expect, jest, test } from '@jest/globals';
import { Compute, PassThroughClient } from 'google-auth-library';
import { GcsStore } from '../../../../src/archives/stores/gcs/gcs.ts';
import { metadataServer } from '../../../../src/archives/stores/gcs/gcs-credentials.ts';
import { collect, sampleState, stream } from '../../format/samples.ts';
import { closeStandIns, says, serve } from '../s3/s3-stand-in.ts';

afterEach(async () => {
  jest.restoreAllMocks();
  await closeStandIns();
});

const part = 8 * 1024 * 1024;
const json = { 'content-type': 'application/json' };

/** Takes one upload. It stores the part with the number `failing`, but answers it with 503. */
async function serveSession(failing?: number) {
  const asked: unknown[][] = [];
  let [held, isWhole] = [0, false];
  const endpoint: string = await serve(async (request, response) => {
    const { method, url, headers } = request;
    const body = await collect(request);
    if (method === 'POST') return response.writeHead(200, { location: `${endpoint}${url}&upload_id=1` }).end();
    const range = headers['content-range'] ?? '';
    asked.push([method, url, range, headers['content-length'], createHash('md5').update(body).digest('hex')]);
    held += body.length;
    isWhole ||= !range.endsWith('*');
    if (asked.length === failing) return response.writeHead(503).end();
    if (isWhole) return response.writeHead(200, json).end(JSON.stringify({ size: String(held) }));
    return response.writeHead(308, { range: `bytes=0-${held - 1}` }).end();
  });
  return { endpoint, asked };
}

async function byStore(bytes: Uint8Array, failing?: number) {
  const { endpoint, asked } = await serveSession(failing);
  const tokens = async () => ({ value: 'in-tests', lifetime: 3600 });
  const store = new GcsStore({ bucket: 'snaps', endpoint }, {}, undefined, { tokens });
  await store.put('ns/a.snap', stream(bytes), { isNew: true }).finally(() => store.close());
  return asked;
}

async function byLibrary(bytes: Uint8Array, failing?: number) {
  jest.replaceProperty(process, 'env', {});
  const { endpoint, asked } = await serveSession(failing);
  const storage = new Storage({
    apiEndpoint: endpoint,
    projectId: 'tests',
    authClient: new PassThroughClient(),
    retryOptions: { maxRetryDelay: 1 },
  });
  const options = { chunkSize: part, validation: false, preconditionOpts: { ifGenerationMatch: 0 } };
  await pipeline(Readable.from([bytes]), storage.bucket('snaps').file('ns/a.snap').createWriteStream(options));
  return asked;
}

test.each([
  ['one short part', 1000, undefined, 1],
  ['one full part', part, undefined, 1],
  ['two parts', part + 1, undefined, 2],
  ['a lost answer in its middle', part + 1, 1, 3],
])('an upload with %s has the requests of the library', async (_, size, failing, requests) => {
  const bytes = sampleState(size);
  const ours = await byStore(bytes, failing);
  expect(ours).toHaveLength(requests);
  expect(ours).toEqual(await byLibrary(bytes, failing));
});

test('an upload succeeds if its last answer is lost, where the library fails', async () => {
  const bytes = sampleState(part + 1);
  expect(await byStore(bytes, 2)).toHaveLength(3);
  await expect(byLibrary(bytes, 2)).rejects.toThrow('bytes are missing');
});

test('the metadata server gets the request of the library', async () => {
  const asked: unknown[] = [];
  const token = says(200, '{"access_token":"of-the-pod","expires_in":100}', { ...json, 'metadata-flavor': 'Google' });
  const server = await serve((request, response) => {
    asked.push([request.method, request.url, request.headers['metadata-flavor']]);
    token(request, response);
  });
  const { host } = new URL(server);
  jest.replaceProperty(process, 'env', { GCE_METADATA_HOST: host });
  const { value } = await metadataServer(host)();
  expect(await new Compute().getAccessToken()).toMatchObject({ token: value });
  expect(asked).toEqual([asked[0], asked[0]]);
});
