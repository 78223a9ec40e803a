import { afterEach, describe, expect, test } from '@jest/globals';
import type { S3Spec } from '../../../../src/api/store.ts';
import { meanings } from '../../../../src/archives/stores/s3/s3-answers.ts';
import { translateS3 } from '../../../../src/archives/stores/s3/s3-errors.ts';
import { cureWords } from '../../../../src/base/cure-words.ts';
import { closeStandIns, open, refuses, serve } from './s3-stand-in.ts';

afterEach(closeStandIns);

/** Error names that only the SDK uses. */
const own = ['CredentialsProviderError', 'TimeoutError'];

test('each error code of S3 and similar servers comes with advice and with the server’s own message', async () => {
  // The server refuses with the error code that the request names.
  const endpoint = await serve((request, response) => {
    const word = decodeURIComponent((request.url ?? '').split(/[/?]/)[2] ?? '');
    refuses(400, word, `said of ${word}`)(request, response);
  });
  const words = Object.keys(meanings).filter((word) => !own.includes(word));
  expect(words.length).toBeGreaterThan(90);
  const store = open(endpoint);
  const refusal = async (word: string) => {
    const { code, advice } = meanings[word]!;
    const error = await store.get(word).then(
      () => undefined,
      (thrown: Error) => thrown,
    );
    expect({ word, error }).toMatchObject({ word, error: { code } });
    const told = advice
      .replaceAll('{server}', endpoint)
      .replaceAll('{bucket}', 'snaps')
      .replaceAll('{region}', 'us-east-1')
      .replaceAll('{lock}', '')
      .replaceAll('{right}', 's3:GetObject')
      .replace(/\{(\w+)\}/g, (_, name: 'renewKeys') => cureWords()[name]);
    expect(told).not.toContain('undefined');
    const sentence = /^[a-z]+ /.test(told) ? told[0]!.toUpperCase() + told.slice(1) : told;
    expect(error?.message).toBe(`cannot read "${word}" in s3://snaps. ${sentence}. Details: ${word}: said of ${word}`);
  };
  // Some requests are repeated after a pause, so a few run at the same time.
  const left = words.values();
  await Promise.all(
    Array.from({ length: 20 }, async () => {
      for (const word of left) await refusal(word);
    }),
  );
});

const aws: S3Spec = { bucket: 'snaps', region: 'eu-west-1', forcePathStyle: false };
const minio: S3Spec = { ...aws, endpoint: 'https://minio.example.org:9000' };
const said = (failure: object, spec: S3Spec = minio, key = '') =>
  translateS3(Object.assign(new Error('as Node says it'), failure), {
    verb: key === '' ? 'reach' : 'read',
    key,
    location: 's3://snaps',
    spec,
  });

describe('if there is no answer, or one without a message, the wrong field is named', () => {
  test.each<[string, object, S3Spec, string]>([
    ['no such region', { code: 'ENOTFOUND' }, aws, 'There is no region eu-west-1: check spec.s3.region'],
    ['no such host', { code: 'ENOTFOUND', hostname: 'minio.example.org' }, minio, 'check spec.s3.endpoint'],
    [
      'the bucket in the host',
      { code: 'ENOTFOUND', hostname: 'snaps.minio.example.org' },
      minio,
      'There is no host snaps.minio.example.org: set spec.s3.forcePathStyle to true',
    ],
    [
      'the bucket in the host name, when DNS does not answer',
      { code: 'EAI_AGAIN', hostname: 'snaps.minio.example.org' },
      minio,
      'No DNS server answers for snaps.minio.example.org: set spec.s3.forcePathStyle to true',
    ],
    [
      'DNS that does not answer',
      { code: 'EAI_AGAIN', hostname: 'minio.example.org' },
      { ...minio, forcePathStyle: true },
      'No DNS server answers for minio.example.org: check the DNS of this Kubernetes',
    ],
    ['a wrong port', { code: 'ECONNREFUSED' }, minio, 'No server listens at https://minio.example.org:9000'],
    ['a private CA', { code: 'SELF_SIGNED_CERT_IN_CHAIN' }, minio, 'name that CA in spec.s3.ca'],
    ['a certificate without the bucket', { code: 'ERR_TLS_CERT_ALTNAME_INVALID' }, minio, 'spec.s3.forcePathStyle'],
    ['an expired certificate', { code: 'CERT_HAS_EXPIRED' }, minio, 'has expired: renew it'],
    ['https on a port for http', { code: 'ERR_SSL_WRONG_VERSION_NUMBER' }, minio, 'let it begin with http://'],
    [
      'http on a port for https',
      { code: 'ECONNRESET', name: 'TimeoutError' },
      { ...minio, endpoint: 'http://minio.example.org:9000' },
      'let the endpoint begin with https://. Details: ECONNRESET: as Node says it',
    ],
    ['a proxy that refuses', { code: 'ERR_PROXY_TUNNEL' }, minio, 'check spec.s3.proxy'],
    [
      'a proxy that does not exist',
      { code: 'ENOTFOUND', hostname: 'proxy' },
      { ...minio, proxy: { url: 'http://me:secret@proxy:3128' } },
      'There is no host of the name of the proxy proxy:3128: check spec.s3.proxy.url',
    ],
    [
      'the region, when S3 names it',
      { name: 'AuthorizationHeaderMalformed', Region: 'eu-central-1' },
      aws,
      'The bucket is in region eu-central-1: set spec.s3.region',
    ],
    [
      'the bucket in the endpoint',
      { name: 'NoSuchBucket' },
      { ...aws, endpoint: 'https://snaps.s3.eu-west-1.amazonaws.com' },
      'spec.s3.endpoint has the bucket "snaps" in it: leave it out there',
    ],
    [
      'the bucket in the path of the endpoint',
      { name: 'NoSuchKey' },
      { ...minio, endpoint: 'https://minio.example.org/snaps' },
      'spec.s3.endpoint has the bucket "snaps" in it',
    ],
    [
      'a missing right that AWS names',
      { name: 'AccessDenied', message: 'User: x is not authorized to perform: kms:Decrypt on resource: y' },
      aws,
      'they need the right kms:Decrypt',
    ],
    ['too many requests', { $metadata: { httpStatusCode: 429 } }, minio, 'is overloaded'],
    ['an archive that a proxy blocks', { $metadata: { httpStatusCode: 413 } }, minio, 'raise its limit'],
  ])('%s', (_, failure, spec, words) => {
    const { message } = said(failure, spec);
    expect(message).toContain(words);
    expect(message).not.toContain('secret');
  });

  test('a missing archive does not look like a wrong endpoint', () => {
    const odd = { ...minio, endpoint: 'https://minio.example.org/snaps' };
    expect(said({ name: 'NoSuchKey' }, odd, 'k').message).toContain('There is no such object');
  });
});

test.each([
  ['AccessDenied', 'Access Denied because object protected by object lock.'],
  ['InvalidRequest', 'Object is WORM protected and cannot be overwritten'],
])('a lock is distinguished from a missing right, also if its end is unknown: %s', async (word, message) => {
  const endpoint = await serve((request, response) => {
    (request.method === 'DELETE' ? refuses(400, word, message) : refuses(403, 'AccessDenied'))(request, response);
  });
  await expect(open(endpoint).delete('k')).rejects.toMatchObject({
    code: 'STORE_ACCESS_DENIED',
    message: expect.stringContaining('protects the archive: it can be deleted or replaced when that ends'),
  });
});
