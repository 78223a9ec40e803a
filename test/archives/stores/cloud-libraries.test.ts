/** The terms under which stores use the libraries of Azure and Google (ADR 13). */
import { generateKeyPairSync } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { inspect } from 'node:util';
import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { AuthClient } from 'google-auth-library';
import { type OpenOptions, openStore } from '../../../src/archives/stores/open-store.ts';
import type { Environment, Store } from '../../../src/archives/stores/store.ts';
import { newFolder } from '../../setup/folder.ts';
import { stream } from '../format/samples.ts';
import { type Answer, closeStandIns, says, serve } from './s3/s3-stand-in.ts';

const folder = newFolder();
const ran = join(folder, 'ran');
function write(name: string, text: string): string {
  writeFileSync(join(folder, name), text, { mode: 0o755 });
  return join(folder, name);
}
const program = write('gcloud', `#!/bin/sh\n: >${ran}\n`);
const podToken = write('token', 'of-the-pod');
const pem = generateKeyPairSync('rsa', { modulusLength: 2048 }).privateKey.export({ type: 'pkcs8', format: 'pem' });
const keyFile = (server: string, more = {}) =>
  JSON.stringify({ type: 'service_account', client_email: 'a@b', private_key: pem, token_uri: server, ...more });
const ofEntra = (server: string) => ({
  AZURE_CLIENT_ID: 'client',
  AZURE_TENANT_ID: 'tenant\n',
  AZURE_FEDERATED_TOKEN_FILE: podToken,
  AZURE_AUTHORITY_HOST: server,
});
const ofFederation = (server: string, more = {}) => ({
  GOOGLE_APPLICATION_CREDENTIALS: write(
    'federation.json',
    JSON.stringify({ type: 'external_account', token_url: server, credential_source: { file: podToken }, ...more }),
  ),
});

const token = says(200, '{"access_token":"of-the-store","accessToken":"of-the-store","expires_in":3600}');
const blobs = (xml = '') =>
  says(200, `<EnumerationResults><Blobs>${xml}</Blobs><NextMarker/></EnumerationResults>`, { 'x-ms-request-id': '1' });
const lists = { azure: blobs(), gcs: says(200, '{"kind":"storage#objects"}') };
type Cloud = keyof typeof lists;

async function record(answer: Answer) {
  const asked: { url?: string; authorization?: string }[] = [];
  const url = await serve((request, response) => {
    asked.push({ url: request.url, authorization: request.headers.authorization });
    answer(request, response);
  });
  return { url, asked };
}

const stores: Store[] = [];
function open(cloud: Cloud, endpoint: string, options: OpenOptions): Store {
  const spec =
    cloud === 'gcs'
      ? { gcs: { bucket: 'snaps', endpoint } }
      : { azure: { account: 'a', container: 'snaps', endpoint } };
  stores.push(openStore(spec, options));
  return stores.at(-1)!;
}

/** In every test the process has identities of its own, as an operator may. No store may use them. */
let ofProcess: Awaited<ReturnType<typeof record>>;
beforeEach(async () => {
  ofProcess = await record(token);
  const { url } = ofProcess;
  jest.replaceProperty(process, 'env', {
    ...ofEntra(url),
    PATH: folder,
    AZURE_POD_IDENTITY_AUTHORITY_HOST: url,
    GCE_METADATA_HOST: new URL(url).host,
    GOOGLE_APPLICATION_CREDENTIALS: write('own.json', keyFile(url)),
    GOOGLE_EXTERNAL_ACCOUNT_ALLOW_EXECUTABLES: '1',
    STORAGE_EMULATOR_HOST: new URL(url).host,
    ALL_PROXY: new URL(url).host,
  });
});
afterEach(async () => {
  jest.restoreAllMocks();
  for (const store of stores.splice(0)) store.close();
  await closeStandIns();
  expect([ofProcess.asked, existsSync(ran)]).toEqual([[], false]);
});

const logins: [string, Cloud, (server: string) => Environment | Promise<Environment>][] = [
  ['a key file', 'gcs', (server) => ({ GOOGLE_CREDENTIALS: keyFile(server) })],
  ['a federation', 'gcs', ofFederation],
  [
    'an impersonation',
    'gcs',
    async (server) => ofFederation(await serve(token), { service_account_impersonation_url: server }),
  ],
  ['a workload identity', 'azure', ofEntra],
];

test.each(logins)('%s for %s gets one token, and the endpoint keeps its path', async (_, cloud, login) => {
  const [tokens, bucket] = [await record(token), await record(lists[cloud])];
  await open(cloud, `${bucket.url}/behind/`, { environment: await login(tokens.url) }).check();
  expect(tokens.asked).toHaveLength(1);
  expect(bucket.asked).toEqual([{ url: expect.stringMatching(/^\/behind\/s/), authorization: 'Bearer of-the-store' }]);
});

test.each(logins)('%s for %s follows no redirect, and reads no endless answer', async (_, cloud, login) => {
  const check = async (answer: Answer) =>
    open(cloud, await serve(lists[cloud]), { environment: await login(await serve(answer)) }).check();
  await expect(check(says(307, '', { location: ofProcess.url }))).rejects.toMatchObject({ code: 'STORE_REDIRECTED' });
  await expect(check(says(200, 'x'.repeat(3 << 20)))).rejects.toThrow('more than 2 MiB');
  await expect(check(says(200, '{"access_token":"of-the'))).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
});

test.each([
  [{}, undefined],
  [{ private_key: undefined }, 'STORE_ACCESS_DENIED'],
  [{ private_key: '' }, 'STORE_ACCESS_DENIED'],
  [{ type: 'external_account' }, 'STORE_ACCESS_DENIED'],
  [{ type: 'impersonated_service_account' }, 'STORE_ACCESS_DENIED'],
  [{ type: 'gdch_service_account' }, 'STORE_ACCESS_DENIED'],
])('a file from a Secret runs no program and reads no other key, with %p', async (change, code) => {
  const source = { credential_source: { executable: { command: program } }, token_url: ofProcess.url };
  const more = {
    ...source,
    source_credentials: { type: 'external_account', ...source },
    keyFile: join(folder, 'own.json'),
  };
  const environment = { GOOGLE_CREDENTIALS: keyFile(await serve(token), { ...more, ...change }) };
  const checked = open('gcs', await serve(lists.gcs), { environment }).check();
  expect(await checked.catch((error) => error.code)).toEqual(code ?? []);
});

test('a store of Azure without credentials does not get those of the process', async () => {
  await expect(open('azure', await serve(lists.azure), {}).check()).rejects.toThrow('there are no credentials');
});

const listKeys = (store: Store) =>
  Readable.from(store.list(''))
    .map(({ key }) => key)
    .toArray();
const tokens = async () => ({ value: 'of-the-store', lifetime: 3600 });

test.each(['<EnumerationResults><Blobs><Blob><Name>a', '<EnumerationResults><Blobs>', '<Other/>', '{"items":', ''])(
  'the list %j counts neither as empty, nor shows credentials in its error',
  async (body) => {
    const endpoint = await serve(says(200, body, { 'x-ms-request-id': '1' }));
    for (const cloud of ['azure', 'gcs'] as const) {
      const store = open(cloud, endpoint, { tokens, environment: { AZURE_STORAGE_KEY: 'a2V5' } });
      const error = await listKeys(store).catch((failure: unknown) => failure);
      expect(error).toMatchObject({ code: 'STORE_ANSWER_INVALID' });
      expect(inspect(error, { depth: 9, showHidden: true })).not.toMatch(/of-the-store|SharedKey /);
    }
  },
);

test('a full page of Azure keeps its names as they are, and has no folders', async () => {
  const names = ['007', 'true', ' a ', ...Array.from({ length: 996 }, (_, at) => `r&d/q&a-${at}`)];
  const blob = (name: string, more = '<Metadata />') =>
    `<Blob><Name>${name.replaceAll('&', '&amp;')}</Name><Properties><Content-Length>7</Content-Length></Properties>${more}</Blob>`;
  const page =
    names.map((name) => blob(name)).join('') + blob('r&d', '<Metadata><hdi_isfolder>true</hdi_isfolder></Metadata>');
  const store = open('azure', await serve(blobs(page)), { tokens });
  expect(await listKeys(store)).toEqual(names);
});

test('a token that Azure refuses with status 403 is renewed', async () => {
  let given = 0;
  const expired = says(403, '', { 'x-ms-error-code': 'AuthenticationFailed' });
  const endpoint = await serve((request, response) => (given < 2 ? expired : lists.azure)(request, response));
  await open('azure', endpoint, { tokens: async () => ({ value: `${++given}`, lifetime: 3600 }) }).check();
  expect(given).toBe(2);
});

test.each(logins.filter(([, cloud]) => cloud === 'gcs'))(
  '%s writes no token to the log of Google’s library',
  async (_, cloud, login) => {
    const logs = (['debug', 'info'] as const).map((level) => jest.spyOn(AuthClient.log, level));
    await open(cloud, await serve(lists.gcs), { environment: await login(await serve(token)) }).check();
    expect(
      inspect(
        logs.map(({ mock }) => mock.calls),
        { depth: 9 },
      ),
    ).not.toMatch(/of-the-(store|pod)/);
  },
);

test.each([404, 410])('an upload whose session Google has lost, with status %i, can be tried again', async (status) => {
  const endpoint = await serve((request, response) =>
    (request.method === 'POST'
      ? says(200, '', { location: `${request.url}&upload_id=1` })
      : says(status, '{"error":{"message":"Not Found"}}'))(request, response),
  );
  await expect(open('gcs', endpoint, { tokens }).put('k', stream(Buffer.from('x')))).rejects.toMatchObject({
    code: 'STORE_UNREACHABLE',
    message: expect.stringContaining('has lost the upload'),
  });
});

test('a deletion at Google has no query', async () => {
  const { url, asked } = await record(says(204, ''));
  await open('gcs', url, { tokens }).delete('ns/a');
  expect(asked).toMatchObject([{ url: '/storage/v1/b/snaps/o/ns%2Fa' }]);
});
