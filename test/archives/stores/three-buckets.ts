/** A bucket of each kind, each in a server of its own, behind a proxy that sees all requests. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { StoreSpec } from '../../../src/archives/stores/store.ts';
import { startAzurite } from './azure/azurite.ts';
import { startFakeGcs } from './gcs/fake-gcs.ts';
import { startGoogleTokens } from './gcs/google-tokens.ts';
import { type MoodyFront, startMoodyFront } from './moody-front.ts';
import { startS3 } from './s3/versitygw.ts';

export const bucketKinds = ['s3', 'azure', 'gcs'] as const;
export type BucketKind = (typeof bucketKinds)[number];

export interface TestBucket {
  readonly spec: StoreSpec;
  /** As environment variables. */
  readonly credentials: Readonly<Record<string, string>>;
  readonly front: MoodyFront;
  close(): Promise<unknown>;
}

/** `address`: where clients reach it on this machine. */
export const startBucket = (kind: BucketKind, address = '127.0.0.1'): Promise<TestBucket> => starters[kind](address);

const starters: Readonly<Record<BucketKind, (address: string) => Promise<TestBucket>>> = {
  async s3(address) {
    const { port, bucket, credentials, close } = await startS3();
    const front = await startMoodyFront(port, undefined, address);
    return {
      spec: { s3: { bucket, endpoint: front.endpoint, forcePathStyle: true } },
      credentials: { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
      front,
      close: () => Promise.all([front.close(), close()]),
    };
  },
  async azure(address) {
    const { port, endpoint, container, credentials, close } = await startAzurite();
    const front = await startMoodyFront(port, undefined, address);
    const spec = { azure: { container, endpoint: front.endpoint + new URL(endpoint).pathname } };
    return { spec, credentials, front, close: () => Promise.all([front.close(), close()]) };
  },
  async gcs(address) {
    const { port, bucket, close } = await startFakeGcs();
    const front = await startMoodyFront(port, undefined, address);
    const account = await startAccount(address);
    return {
      spec: { gcs: { bucket, endpoint: front.endpoint } },
      credentials: { GOOGLE_CREDENTIALS: account.keyFile },
      front,
      close: () => Promise.all([front.close(), close(), account.close()]),
    };
  },
};

/** A service account whose token server gives a token to any request. */
async function startAccount(address: string) {
  const server = createServer((request, response) => {
    request.resume();
    response.setHeader('content-type', 'application/json').end('{"access_token":"token","expires_in":3599}');
  }).listen(0, address);
  await once(server, 'listening');
  const account = await startGoogleTokens();
  account.close();
  const keyFile = account.keyFile({ token_uri: `http://${address}:${(server.address() as AddressInfo).port}/token` });
  return { keyFile, close: () => server.close() };
}
