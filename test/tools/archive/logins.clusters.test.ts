/**
 * `raftsman archive` as a bundled process, since the libraries read its environment and the bundle leaves parts of them
 * out.
 */
import { dirname } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from '@jest/globals';
import { startMockCloud } from './mock-cloud.ts';

let cloud: Awaited<ReturnType<typeof startMockCloud>>;
beforeEach(async () => {
  cloud = await startMockCloud();
});
afterEach(() => cloud.close());

const as = (identity: string, err = /^/) => ({
  status: 0,
  shown: [`Bearer ${identity}`],
  err: expect.stringMatching(err),
});
const refused = (err: RegExp) => ({ status: 1, shown: [], err: expect.stringMatching(err) });
const untrusted = { RAFTSMAN_LOGIN_ENDPOINT: undefined };

describe('a store of Google', () => {
  const name = 'application_default_credentials.json';
  const person = (token = 'good') => ({
    type: 'authorized_user',
    client_id: 'gcloud',
    client_secret: 'public',
    refresh_token: token,
    token_uri: `${cloud.url}/token`,
  });
  const logIn = (file: object | string = person()) => cloud.write(`.config/gcloud/${name}`, file);

  test('takes the login of gcloud, and says so', async () => {
    logIn();
    expect(await cloud.run('gcs')).toEqual({ ...as('person', /using the login of gcloud/), asked: ['/token'] });
  });

  test('takes it to read an archive, too', async () => {
    logIn();
    expect((await cloud.run('gcs', {}, { words: ['verify', '--key', 'a'] })).shown).toEqual(['Bearer person']);
  });

  test('finds it where a variable says', async () => {
    const path = cloud.write(`other/${name}`, person());
    expect(await cloud.run('gcs', { CLOUDSDK_CONFIG: dirname(path) })).toMatchObject(as('person'));
    expect(await cloud.run('gcs', { GOOGLE_APPLICATION_CREDENTIALS: path })).toMatchObject(as('person'));
  });

  test('takes a workforce identity', async () => {
    logIn({ ...person(), type: 'external_account_authorized_user', token_url: `${cloud.url}/token` });
    expect(await cloud.run('gcs')).toMatchObject(as('person'));
  });

  test('takes a login that impersonates a service account', async () => {
    logIn({
      type: 'impersonated_service_account',
      source_credentials: person(),
      service_account_impersonation_url: `${cloud.url}/v1/projects/-/serviceAccounts/reader@example:generateAccessToken`,
    });
    expect(await cloud.run('gcs')).toMatchObject(as('reader'));
  });

  test('takes the identity of the machine without a login, or with an expired or damaged one', async () => {
    expect(await cloud.run('gcs')).toMatchObject(as('machine', /^$/));
    logIn(person('expired'));
    expect(await cloud.run('gcs')).toMatchObject(as('machine', /using this machine's identity.*invalid_grant/));
    logIn('{"type":');
    expect(await cloud.run('gcs')).toMatchObject(as('machine', /not JSON/));
  });

  test('tries nothing else if the named login has expired, and does not print it', async () => {
    const result = await cloud.run('gcs', { GOOGLE_APPLICATION_CREDENTIALS: logIn(person('s3cret')) });
    expect(result).toEqual({ ...refused(/login" again: invalid_grant.*STORE_ACCESS_DENIED/), asked: ['/token'] });
    expect(result.err).not.toContain('s3cret');
  });

  test('says how to log in', async () => {
    cloud.machine.hasIdentity = false;
    expect(await cloud.run('gcs')).toMatchObject(refused(/run "gcloud auth application-default login"/));
  });

  test('at another endpoint gets no login', async () => {
    logIn();
    expect(await cloud.run('gcs', untrusted)).toMatchObject(as('machine', /set RAFTSMAN_LOGIN_ENDPOINT/));
  });
});

describe('a store of Azure', () => {
  const application = { AZURE_TENANT_ID: 'tenant', AZURE_CLIENT_ID: 'client', AZURE_CLIENT_SECRET: 'good' };
  const logIn = () =>
    cloud.write(
      'bin/az',
      `#!/bin/sh\n[ "$6" = https://storage.azure.com ] && echo '{"accessToken": "person'$8'", "expires_on": 4102444800}'`,
    );

  test('takes the login of az, and says so', async () => {
    logIn();
    expect(await cloud.run('azure')).toEqual({ ...as('person', /using the login of az/), asked: [] });
  });

  test('asks az for the named tenant', async () => {
    logIn();
    expect(await cloud.run('azure', { AZURE_TENANT_ID: '2' })).toMatchObject(as('person2'));
  });

  test('prefers a client secret', async () => {
    logIn();
    expect(await cloud.run('azure', application)).toMatchObject(as('application'));
  });

  test.each([
    [{ AZURE_CLIENT_SECRET: 's3cret' }, /check AZURE_CLIENT_SECRET.*STORE_ACCESS_DENIED/],
    [{ AZURE_CLIENT_SECRET: '' }, /set all three/],
    [{ AZURE_TENANT_ID: undefined }, /set all three/],
  ])('tries nothing else after a client secret with %p', async (change, message) => {
    logIn();
    const result = await cloud.run('azure', { ...application, ...change });
    expect(result).toMatchObject(refused(message));
    expect(result.err).not.toContain('s3cret');
  });

  test('takes the managed identity of a virtual machine', async () => {
    expect(await cloud.run('azure')).toMatchObject(as('machine', /managed identity/));
  });

  test('takes a user-assigned identity', async () => {
    expect(await cloud.run('azure', { AZURE_CLIENT_ID: 'assigned' })).toMatchObject(as('assigned'));
  });

  test('takes the managed identity of an app', async () => {
    const env = { IDENTITY_ENDPOINT: `${cloud.url}/msi/token`, IDENTITY_HEADER: 'app' };
    expect(await cloud.run('azure', env)).toMatchObject(as('app'));
  });

  test.each([{ hasIdentity: false }, { isSilent: true }])('says how to log in on a machine with %j', async (change) => {
    Object.assign(cloud.machine, change);
    cloud.write('bin/az', `#!/bin/sh\necho "Please run 'az login' to setup account." >&2; exit 1`);
    expect(await cloud.run('azure')).toMatchObject(refused(/no login works.*az login.*Managed identity/));
  });

  test('prefers a key', async () => {
    const result = await cloud.run('azure', { ...application, AZURE_STORAGE_KEY: 'a2V5' });
    expect(result).toMatchObject({ status: 0, asked: [] });
    expect(result.shown[0]).toMatch(/^SharedKey /);
  });

  test('gets no login in place of an empty Secret, or at another endpoint', async () => {
    logIn();
    expect(await cloud.run('azure', {}, { secret: {} })).toEqual({ ...refused(/no credentials/), asked: [] });
    expect(await cloud.run('azure', untrusted)).toEqual({ ...refused(/set RAFTSMAN_LOGIN_ENDPOINT/), asked: [] });
  });
});
