import { describe, expect, test } from '@jest/globals';
import { credentialsFrom, openStore } from '../../../src/archives/stores/open-store.ts';
import { StoreError } from '../../../src/archives/stores/store.ts';
import { parseStoreSpec } from '../../../src/archives/stores/store-spec.ts';

describe('the spec of a store', () => {
  test('can name a volume or an S3 bucket, with the other fields of the resource', () => {
    expect(parseStoreSpec({ volume: { claimName: 'c', path: 'a/b' } })).toEqual({
      volume: { claimName: 'c', path: 'a/b' },
    });
    const s3 = { bucket: 'b', prefix: 'p', endpoint: 'http://x:1', region: 'r', forcePathStyle: true };
    expect(parseStoreSpec({ s3: { ...s3, credentialsSecret: { name: 's' } } })).toEqual({ s3 });
    expect(parseStoreSpec({ s3, archives: 'OwnNamespace' })).toEqual({ s3 });
    expect(parseStoreSpec({ s3, namespace: 'team' })).toEqual({ s3, namespace: 'team' });
  });

  test('is refused with the name of the field otherwise', () => {
    const cases: [unknown, string][] = [
      [undefined, 'spec must be an object'],
      [{}, 'exactly one of volume, s3, azure, gcs'],
      [{ volume: { claimName: 'c' }, s3: { bucket: 'b' } }, 'exactly one of volume, s3, azure, gcs'],
      [{ ftp: {} }, 'spec.ftp is not a field'],
      [{ volume: {} }, 'spec.volume.claimName'],
      [{ volume: { claimName: 'c', path: 5 } }, 'spec.volume.path'],
      [{ s3: { bucket: '' } }, 'spec.s3.bucket'],
      [{ s3: { bucket: 'b', endpoint: 'ftp://x' } }, 'spec.s3.endpoint must be a URL that begins with https://'],
      [{ s3: { bucket: 'b', forcePathStyle: 'yes' } }, 'spec.s3.forcePathStyle'],
    ];
    for (const [spec, message] of cases) {
      expect(() => parseStoreSpec(spec)).toThrow(message);
      expect(() => parseStoreSpec(spec)).toThrow(StoreError);
    }
  });

  test('in a file may have names that no resource could have, and missing fields are explained', () => {
    const s3 = { bucket: 'Old_Bucket', prefix: 'a b' };
    expect(parseStoreSpec({ s3 })).toEqual({ s3 });
    expect(() => parseStoreSpec({ volume: {} })).toThrow(
      'spec.volume.claimName is missing (The PersistentVolumeClaim for the archives, in this namespace.)',
    );
    expect(() => parseStoreSpec({ s3: { bucket: '' } })).toThrow(
      'spec.s3.bucket must not be empty (The name of the bucket',
    );
  });

  test('has both halves of the credentials, or neither', () => {
    expect(credentialsFrom({})).toBeUndefined();
    expect(credentialsFrom({ AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 's' })).toEqual({
      accessKeyId: 'a',
      secretAccessKey: 's',
    });
    expect(
      credentialsFrom({ AWS_ACCESS_KEY_ID: 'a\n', AWS_SECRET_ACCESS_KEY: 's\r\n', AWS_SESSION_TOKEN: '\n' }),
    ).toEqual({ accessKeyId: 'a', secretAccessKey: 's' });
    expect(() => credentialsFrom({ AWS_ACCESS_KEY_ID: 'a' })).toThrow('AWS_SECRET_ACCESS_KEY is not set');
    expect(() => credentialsFrom({ AWS_SECRET_ACCESS_KEY: 's' })).toThrow('AWS_ACCESS_KEY_ID is not set');
  });

  test('gives a location without credentials', () => {
    const store = openStore(
      { s3: { bucket: 'b', prefix: 'p/q' } },
      { environment: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' } },
    );
    expect(store.location).toBe('s3://b/p/q');
    expect(openStore({ volume: { claimName: 'c', path: 'x' } }).location).toBe('/store/x');
  });
});
