import { writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Environment, Store, StoreSpec } from '../../../src/archives/stores/store.ts';
import { newFolder } from '../../setup/folder.ts';
import { type Answer, closeStandIns, listing, says, serve } from './s3/s3-stand-in.ts';

/**
 * In the first seconds of a pod, its identity or the proxy of its service mesh may not be ready. Connections are
 * refused or reset, or the proxy answers with 502 or 503.
 */

let folder: string;
let token: string;
const before = { ...process.env };

beforeAll(async () => {
  folder = newFolder();
  token = join(folder, 'token');
  await writeFile(token, 'a-token-of-the-pod');
});
beforeEach(() => {
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) delete process.env[name];
  // The SDK may ask only these servers, and must not read the AWS configuration of the machine's user.
  process.env['AWS_EC2_METADATA_DISABLED'] = 'true';
  process.env['AWS_CONFIG_FILE'] = join(folder, 'none');
  process.env['AWS_SHARED_CREDENTIALS_FILE'] = join(folder, 'none');
});
const stores: Store[] = [];
afterEach(async () => {
  process.env = { ...before };
  for (const store of stores.splice(0)) store.close();
  await closeStandIns();
});

const until = new Date(Date.now() + 3_600_000).toISOString();
const json = (status: number, value: unknown) =>
  says(status, JSON.stringify(value), { 'content-type': 'application/json' });
const ofAws = { AccessKeyId: 'OF-THE-POD', SecretAccessKey: 's', Token: 'session', Expiration: until };

interface Identity {
  /** `endpoint`: the server of the store. `server`: the one that gives pods their identity. */
  readonly open: (endpoint: string, server: string) => { readonly spec: StoreSpec; readonly environment?: Environment };
  readonly gives: (request: IncomingMessage) => Answer;
  readonly refuses: Answer;
  /** Words that the message of a refusal contains. */
  readonly words: string;
}

const s3 = (variables: (server: string) => Environment): Identity['open'] => {
  return (endpoint, server) => {
    Object.assign(process.env, variables(server));
    return { spec: { s3: { bucket: 'snaps', endpoint, forcePathStyle: true } } };
  };
};

const identities: Readonly<Record<string, Identity>> = {
  'IRSA, by AWS STS': {
    open: s3((server) => ({
      AWS_ENDPOINT_URL_STS: server,
      AWS_REGION: 'eu-central-1',
      AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backups',
      AWS_WEB_IDENTITY_TOKEN_FILE: token,
    })),
    gives: () =>
      says(
        200,
        `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult>
          <Credentials><AccessKeyId>OF-THE-ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
          <SessionToken>session</SessionToken><Expiration>${until}</Expiration></Credentials>
        </AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`,
        { 'content-type': 'text/xml' },
      ),
    refuses: says(
      403,
      '<ErrorResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><Error><Type>Sender</Type><Code>AccessDenied</Code><Message>Not authorized to perform sts:AssumeRoleWithWebIdentity</Message></Error></ErrorResponse>',
      { 'content-type': 'text/xml' },
    ),
    words: 'does not give the role arn:aws:iam::123456789012:role/backups to this pod',
  },
  'EKS Pod Identity, by its agent': {
    open: s3((server) => ({
      AWS_CONTAINER_CREDENTIALS_FULL_URI: `${server}/v1/credentials`,
      AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: token,
    })),
    gives: () => json(200, ofAws),
    refuses: says(404, '[1]: (ResourceNotFoundException): no association, fault: client'),
    words: 'check the Pod Identity association of its ServiceAccount',
  },
  'the role of a machine of EC2': {
    open: s3((server) => ({ AWS_EC2_METADATA_DISABLED: 'false', AWS_EC2_METADATA_SERVICE_ENDPOINT: server })),
    gives: ({ url = '' }) =>
      url.endsWith('/token') ? says(200, 'of-the-session') : url.endsWith('/') ? says(200, 'role') : json(200, ofAws),
    refuses: says(404, 'Not Found'),
    words: 'name a Secret in spec.s3.credentialsSecret',
  },
  'GKE, by its metadata server': {
    open: (endpoint, server) => ({
      spec: { gcs: { bucket: 'snaps', endpoint } },
      environment: { GCE_METADATA_HOST: server.replace('http://', '') },
    }),
    gives: () => json(200, { access_token: 'of-the-pod', expires_in: 3599 }),
    refuses: says(
      403,
      "Unable to generate access token; IAM returned 403 Forbidden: Permission 'iam.serviceAccounts.getAccessToken' denied on resource\nThis error could be caused by a missing IAM policy binding.\n",
    ),
    words: 'the role Workload Identity User: Unable to generate access token',
  },
  'Azure, by Microsoft Entra': {
    open: (endpoint, server) => ({
      spec: { azure: { account: 'a', container: 'snaps', endpoint } },
      environment: {
        AZURE_CLIENT_ID: 'client',
        AZURE_TENANT_ID: 'tenant',
        AZURE_FEDERATED_TOKEN_FILE: token,
        AZURE_AUTHORITY_HOST: server,
      },
    }),
    gives: () => json(200, { access_token: 'of-the-pod', expires_in: 3599 }),
    refuses: json(400, { error: 'invalid_client', error_description: 'AADSTS70021: No match\r\nTrace' }),
    words: 'check its federated credential: AADSTS70021: No match',
  },
};

const lists: Answer = ({ url = '' }, response) => {
  const body = url.includes('comp=list')
    ? '<EnumerationResults><Blobs/><NextMarker/></EnumerationResults>'
    : url.includes('/storage/v1/')
      ? '{"kind":"storage#objects"}'
      : listing;
  response.writeHead(200, { 'x-ms-request-id': '1' }).end(body);
};

/** A server that counts its requests. `be` gives the answer to the nth one. */
async function counting(be: (nth: number, request: IncomingMessage) => Answer) {
  const asked = { times: 0, url: '' };
  asked.url = await serve((request, response) => {
    asked.times += 1;
    request.resume();
    be(asked.times, request)(request, response);
  });
  return asked;
}

const breaksOff: Answer = ({ socket }) => socket.destroy();
const ofProxy = says(503, 'upstream connect error or disconnect/reset before headers', {
  'content-type': 'text/plain',
});

describe.each(Object.entries(identities))('the identity of a pod on %s', (_, { open, gives, refuses, words }) => {
  async function opened(server: string, seconds: string, isNewPod = true): Promise<Store> {
    const { spec, environment } = open(await serve(lists), server);
    const store = openStore(spec, { environment: { ...environment, RAFTSMAN_STORE_PATIENCE: seconds }, isNewPod });
    stores.push(store);
    return store;
  }

  test('is waited for while the pod is new', async () => {
    const server = await counting((nth, request) => (nth <= 3 ? breaksOff : nth <= 6 ? ofProxy : gives(request)));
    await (await opened(server.url, '60')).check();
    expect(server.times).toBeGreaterThan(6);
  });

  test('is reported as unreachable if it does not come, not as missing', async () => {
    for (const answer of [breaksOff, ofProxy]) {
      const { url } = await counting(() => answer);
      await expect((await opened(url, '1')).check()).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
    }
  });

  test('is reported at once if it is refused, with advice', async () => {
    const server = await counting(() => refuses);
    await expect((await opened(server.url, '60')).check()).rejects.toMatchObject({
      code: 'STORE_ACCESS_DENIED',
      message: expect.stringContaining(words),
    });
    expect(server.times).toBeLessThan(7);
  });
});

describe.each([
  ['S3', { s3: { bucket: 'snaps', forcePathStyle: true } }, { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' }],
  ['Azure', { azure: { account: 'a', container: 'snaps' } }, { AZURE_STORAGE_KEY: 'a2V5' }],
])('a store in %s with credentials of its own', (_, spec, credentials) => {
  const opened = async (be: (nth: number) => Answer, isNewPod: boolean) => {
    const server = await counting(be);
    const [[kind, place]] = Object.entries(spec) as [[string, object]];
    const environment = { ...credentials, RAFTSMAN_STORE_PATIENCE: '60' };
    const store = openStore({ [kind]: { ...place, endpoint: server.url } } as StoreSpec, { environment, isNewPod });
    stores.push(store);
    return { store, server };
  };

  test('is waited for behind a proxy that is not ready yet', async () => {
    const { store } = await opened((nth) => (nth <= 3 ? breaksOff : nth <= 6 ? ofProxy : lists), true);
    await store.check();
  });

  test('is reported as unreachable at once if the pod is not new', async () => {
    const { store, server } = await opened(() => breaksOff, false);
    await expect(store.check()).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
    expect(server.times).toBeLessThan(7);
  });
});
