import { afterEach, describe, expect, test } from '@jest/globals';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import type { Environment, StoreSpec } from '../../../src/archives/stores/store.ts';
import { credentialsIn } from '../../../src/archives/stores/store-secret.ts';
import { closeStandIns, serveUploads } from './s3/s3-stand-in.ts';

afterEach(closeStandIns);

const places: readonly [string, (endpoint: string) => StoreSpec, string][] = [
  [
    'S3',
    (endpoint) => ({ s3: { bucket: 'snaps', endpoint, forcePathStyle: true } }),
    'AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY',
  ],
  ['Azure', (endpoint) => ({ azure: { container: 'snaps', account: 'a', endpoint } }), 'AZURE_STORAGE_KEY'],
  ['Google', (endpoint) => ({ gcs: { bucket: 'snaps', endpoint } }), 'GOOGLE_CREDENTIALS'],
];

describe.each(places)('the credentials of a store of %s', (_, specOf, names) => {
  test.each(['', ' \n', '""', "''\r\n"])(
    'that are %j are an error, and no cloud identity replaces them',
    async (nothing) => {
      const { endpoint, seen } = await serveUploads();
      const environment = Object.fromEntries(names.split(' ').map((name) => [name, nothing]));
      const check = async () => openStore(specOf(endpoint), { environment }).check();
      await expect(check()).rejects.toMatchObject({
        code: 'STORE_ACCESS_DENIED',
        message: expect.stringMatching(/(is|are) empty: put the credentials into the Secret that the store names$/),
      });
      expect(seen).toEqual([]);
    },
  );
});

test('credentials are read without blanks and quotes from an editor or a shell, and an empty one beside others counts as missing', () => {
  const environment: Environment = { A: ' "a"\n', B: "'b'\r\n", C: '\n' };
  expect(credentialsIn(environment, ['A', 'B', 'C', 'D'])).toEqual({ A: 'a', B: 'b' });
  expect(credentialsIn(environment, ['D'])).toEqual({});
  expect(() => credentialsIn(environment, ['C', 'D'])).toThrow('C is empty');
});
