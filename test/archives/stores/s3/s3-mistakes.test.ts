import { describe, expect, test } from '@jest/globals';
import { credentialsFrom } from '../../../../src/archives/stores/open-store.ts';
import { parseStoreSpec } from '../../../../src/archives/stores/store-spec.ts';

/**
 * Tests common small mistakes in the settings of a bucket. `s3-errors.test.ts` has the other errors of S3 and the
 * network.
 */

const withS3 = (fields: object) => ({ s3: { bucket: 'archives', ...fields } });

const alone = 'spec.s3.bucket must be only the name of the bucket';
const letters = 'spec.s3.bucket must be the name of a bucket: letters, digits';
const url = 'spec.s3.endpoint must be a URL that begins with https:// or http://';
const region = 'spec.s3.region must be the short name of a region, such as eu-central-1';
const names = 'spec.s3.prefix must be a path such as backups/prod, with single slashes';
const proxyUrl = 'spec.s3.proxy.url must be a URL that begins with http:// or https://';

describe('a store names the wrong field and the right value', () => {
  test.each<[object, string]>([
    [{ bucket: 's3://archives' }, alone],
    [{ bucket: 's3://archives/prod' }, alone],
    [{ bucket: 'https://s3.example.org/archives' }, alone],
    [{ bucket: 'https://archives.s3.eu-central-1.amazonaws.com' }, alone],
    [{ bucket: 'arn:aws:s3:::archives' }, alone],
    [{ bucket: 'archives/prod' }, 'put a path in the bucket into spec.s3.prefix'],
    [{ bucket: '/archives' }, alone],
    [{ bucket: 'archives/' }, alone],
    [{ bucket: 'archives\n' }, letters],
    [{ bucket: ' archives' }, letters],
    [{ bucket: '"archives"' }, letters],
    [{ bucket: 'archives,other' }, letters],
    [{ bucket: '$BUCKET' }, letters],
    [{ bucket: '' }, 'spec.s3.bucket must not be empty'],
    [{ bucket: 2026 }, 'spec.s3.bucket must be string'],
    [{ bucket: undefined }, 'spec.s3.bucket is missing'],
    [{ endpoint: 's3.example.org' }, url],
    [{ endpoint: 's3.example.org:9000' }, url],
    [{ endpoint: '//s3.example.org' }, url],
    [{ endpoint: 'https:/s3.example.org' }, url],
    [{ endpoint: 'https//s3.example.org' }, url],
    [{ endpoint: 'htps://s3.example.org' }, url],
    [{ endpoint: 's3://s3.example.org' }, url],
    [{ endpoint: 'https://' }, url],
    [{ endpoint: '"https://s3.example.org"' }, url],
    [{ endpoint: 'https://s3.example.org\n' }, url],
    [{ endpoint: 'https://s3.example.org ' }, url],
    [{ endpoint: 'https://id:secret@s3.example.org' }, 'without credentials or a query'],
    [{ endpoint: 'https://s3.example.org/?region=x' }, 'without credentials or a query'],
    [{ endpoint: '' }, 'spec.s3.endpoint must not be empty'],
    [{ endpoint: 'https://s3.example.org:99999' }, url],
    [{ region: 'eu central 1' }, region],
    [{ region: 'eu-central-1\n' }, region],
    [{ region: '"eu-central-1"' }, region],
    [{ region: 'EU (Frankfurt)' }, region],
    [{ region: '' }, 'spec.s3.region must not be empty'],
    [{ prefix: '/backups' }, names],
    [{ prefix: 'backups/' }, names],
    [{ prefix: 'backups//prod' }, names],
    [{ prefix: '/' }, names],
    [{ prefix: 'backups\n' }, names],
    [{ prefix: '../backups' }, 'spec.s3.prefix must have no part that is . or ..'],
    [{ prefix: './backups' }, 'spec.s3.prefix must have no part that is . or ..'],
    [{ forcePathStyle: 'true' }, 'spec.s3.forcePathStyle must be boolean'],
    [{ ca: 'company-ca' }, 'spec.s3.ca must be an object'],
    [{ ca: {} }, 'spec.s3.ca must have exactly one of configMap, secret'],
    [{ ca: { configMap: { name: 'a' }, secret: { name: 'b' } } }, 'spec.s3.ca must have exactly one of'],
    [{ ca: { configMap: 'company-ca' } }, 'spec.s3.ca.configMap must be an object'],
    [{ ca: { configMap: { key: 'ca.crt' } } }, 'spec.s3.ca.configMap.name is missing'],
    [{ ca: { configmap: { name: 'a' } } }, 'spec.s3.ca.configmap is not a field: use configMap, secret'],
    [{ proxy: 'http://proxy:3128' }, 'spec.s3.proxy must be an object'],
    [{ proxy: { url: 'proxy:3128' } }, proxyUrl],
    [{ proxy: { url: 'socks5://proxy:1080' } }, proxyUrl],
    [{ proxy: { url: 'http://proxy:3128/path' } }, proxyUrl],
    [{ proxy: { url: 'http://proxy', noProxy: '.svc,.local' } }, 'spec.s3.proxy.noProxy must be array'],
    [{ encryption: 'AES256' }, 'spec.s3.encryption must be an object'],
    [
      { encryption: { algorithm: 'KMS' } },
      'spec.s3.encryption.algorithm must be equal to one of the allowed values: AES256',
    ],
    [{ encryption: {} }, 'spec.s3.encryption.algorithm is missing'],
    [{ accessKey: 'id' }, 'spec.s3.accessKey is not a field: use bucket, prefix'],
    [{ url: 'https://s3.example.org' }, 'spec.s3.url is not a field: use bucket, prefix, endpoint'],
    [{ bucketName: 'archives' }, 'spec.s3.bucketName is not a field: use bucket'],
  ])('%j', (fields, words) => {
    expect(() => parseStoreSpec(withS3(fields))).toThrow(words);
  });
});

describe('credentials as users store them in a Secret', () => {
  const secret = 'wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY=';
  const from =
    (id: string, key = secret) =>
    () =>
      credentialsFrom({ AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: key });

  test('work with blanks, line breaks and the byte order mark of Windows around them', () => {
    expect(from('\uFEFFAKIA0\r\n', ` ${secret}\n`)()).toEqual({ accessKeyId: 'AKIA0', secretAccessKey: secret });
  });

  test('work in quotes', () => {
    expect(from('"AKIA0"\n', `'${secret}'`)()).toEqual({ accessKeyId: 'AKIA0', secretAccessKey: secret });
  });

  test.each(['dGVhbQ==', 'team=backup', 'back up', 'sauvegardé'])(
    'work with the ID %s, as some servers have it',
    (id) => {
      expect(from(id)()).toEqual({ accessKeyId: id, secretAccessKey: secret });
    },
  );

  test.each([
    ['a whole line of the file', 'AWS_ACCESS_KEY_ID=AKIA0'],
    ['both halves', `AKIA0\n${secret}`],
    ['UTF-16', 'A\0K\0I\0A\0'],
    ['characters that no header allows', 'AKIA…'],
  ])('%s in place of the ID is named', (_, id) => {
    expect(from(id)).toThrow('AWS_ACCESS_KEY_ID holds more than the key');
    expect(from(id)).toThrow('spec.s3.credentialsSecret');
  });

  test('are recognized if plain text was put into `data` of the Secret', () => {
    expect(from(Buffer.from('AKIAIOSFODNN7EXAMPLE', 'base64').toString())).toThrow('data takes Base64, and stringData');
  });

  test('never appear in a message', () => {
    const thrown = () => from('AKIA0', `AWS_SECRET_ACCESS_KEY=${secret}`)();
    expect(thrown).toThrow('AWS_SECRET_ACCESS_KEY holds more than the key');
    expect(thrown).not.toThrow(secret);
  });
});
