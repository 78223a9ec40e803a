import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { openStore } from '../../../../src/archives/stores/open-store.ts';
import type { Environment, Store } from '../../../../src/archives/stores/store.ts';
import { newFolder } from '../../../setup/folder.ts';
import { closeStandIns, serve } from '../s3/s3-stand-in.ts';

/**
 * Tests a store in Google Cloud Storage from a pod outside of Google: the pod's own token is exchanged for one of
 * Google's, as the file from gcloud says.
 */

let folder: string;
const stores: Store[] = [];
beforeAll(async () => {
  folder = newFolder();
});
afterEach(async () => {
  for (const store of stores.splice(0)) store.close();
  await closeStandIns();
});

const audience = '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/kube/providers/prod';
const account = 'backups@project.iam.gserviceaccount.com';

interface Asked {
  readonly path: string;
  readonly authorization: string | undefined;
  readonly body: string;
  readonly flavor: string | undefined;
}

/** One server in place of three: Google's for tokens, Google's for storage, and another provider's for tokens. */
async function startGoogle() {
  const asked: Asked[] = [];
  const url = await serve(async (request, response) => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const { authorization, flavor } = request.headers as Record<string, string>;
    const one = { path: request.url ?? '', authorization, flavor, body: Buffer.concat(chunks).toString() };
    asked.push(one);
    const say = (status: number, value: unknown) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));
    if (one.path === '/v1/token') {
      const form = Object.fromEntries(new URLSearchParams(one.body));
      const isGood = form['subject_token']?.startsWith('of-the-pod') && form['audience'] === audience;
      if (isGood) say(200, { access_token: 'federated', token_type: 'Bearer', expires_in: 3599 });
      else say(400, { error: 'invalid_grant', error_description: 'The audience in ID Token does not match.' });
    } else if (one.path.endsWith(':generateAccessToken')) {
      if (one.authorization !== 'Bearer federated') say(403, { error: { code: 403, message: 'Permission denied' } });
      else say(200, { accessToken: 'of-the-account', expireTime: '2026-01-01T00:00:00Z' });
    } else if (one.path === '/given') {
      say(one.flavor === 'kube' ? 200 : 404, { value: 'of-the-pod-by-url' });
    } else say(200, { kind: 'storage#objects' });
  });
  return { url, asked };
}

async function opened(google: string, change: object, token = 'of-the-pod\n', by = 'GOOGLE_APPLICATION_CREDENTIALS') {
  const [file, path] = [join(folder, 'token'), join(folder, 'credentials.json')];
  await writeFile(file, token);
  const text = JSON.stringify({
    universe_domain: 'googleapis.com',
    type: 'external_account',
    audience,
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    token_url: `${google}/v1/token`,
    credential_source: { file, format: { type: 'text' } },
    ...change,
  });
  await writeFile(path, text);
  const environment: Environment = { [by]: by === 'GOOGLE_CREDENTIALS' ? text : path };
  const store = openStore({ gcs: { bucket: 'snaps', endpoint: google } }, { environment });
  stores.push(store);
  return store;
}

describe('a pod outside of Google', () => {
  test('uses the token of its ServiceAccount, which is exchanged once for many calls', async () => {
    const { url, asked } = await startGoogle();
    const store = await opened(url, {});
    await store.check();
    await store.check();
    expect(asked.map(({ path }) => path.split('?')[0])).toEqual([
      '/v1/token',
      ...Array(2).fill('/storage/v1/b/snaps/o'),
    ]);
    expect(Object.fromEntries(new URLSearchParams(asked[0]?.body))).toEqual({
      grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
      requested_token_type: 'urn:ietf:params:oauth:token-type:access_token',
      audience,
      subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
      subject_token: 'of-the-pod',
      scope: 'https://www.googleapis.com/auth/devstorage.read_write',
    });
    expect(asked[1]?.authorization).toBe('Bearer federated');
  });

  test('acts as a service account if the file says so', async () => {
    const { url, asked } = await startGoogle();
    const service_account_impersonation_url = `${url}/v1/projects/-/serviceAccounts/${account}:generateAccessToken`;
    const service_account_impersonation = { token_lifetime_seconds: 1800 };
    await (await opened(url, { service_account_impersonation_url, service_account_impersonation })).check();
    expect(asked.map(({ authorization }) => authorization)).toEqual([
      undefined,
      'Bearer federated',
      'Bearer of-the-account',
    ]);
    expect(JSON.parse(asked[1]!.body)).toEqual({
      lifetime: '1800s',
      scope: ['https://www.googleapis.com/auth/devstorage.read_write'],
    });
  });

  test('reads its token from JSON, or gets it from a local server', async () => {
    const { url, asked } = await startGoogle();
    const format = { type: 'json', subject_token_field_name: 'value' };
    const file = join(folder, 'token');
    await (await opened(url, { credential_source: { file, format } }, '{"value":"of-the-pod-in-json"}')).check();
    const source = { url: `${url}/given`, headers: { flavor: 'kube' }, format };
    await (await opened(url, { credential_source: source })).check();
    const tokens = asked.map(({ body }) => new URLSearchParams(body).get('subject_token')).filter(Boolean);
    expect(tokens).toEqual(['of-the-pod-in-json', 'of-the-pod-by-url']);
  });

  test.each<[string, object, string]>([
    ['a program', { credential_source: { executable: { command: 'rm -rf /' } } }, 'credential_source (executable)'],
    ['keys of AWS', { credential_source: { environment_id: 'aws1' } }, 'credential_source (environment_id)'],
    ['a token that is not mounted', { credential_source: { file: '/none/token' } }, 'spec.podTemplate should mount'],
    ['another provider', { audience: '//other' }, 'check the issuer and the audiences of that provider: The audience'],
    [
      'a field that the token does not have',
      { credential_source: { file: '/dev/null', format: { type: 'json', subject_token_field_name: 'x' } } },
      'has no token under "x"',
    ],
  ])('gets advice about %s', async (_, change, words) => {
    const { url } = await startGoogle();
    await expect((await opened(url, change)).check()).rejects.toMatchObject({
      code: 'STORE_ACCESS_DENIED',
      message: expect.stringContaining(words),
    });
  });

  test('never uses such a file from a Secret, since the operator would read and send what the Secret says', async () => {
    const { url, asked } = await startGoogle();
    await expect((await opened(url, {}, undefined, 'GOOGLE_CREDENTIALS')).check()).rejects.toMatchObject({
      code: 'STORE_ACCESS_DENIED',
      message: expect.stringContaining('name the file in GOOGLE_APPLICATION_CREDENTIALS, in env of spec.podTemplate'),
    });
    expect(asked).toEqual([]);
  });
});
