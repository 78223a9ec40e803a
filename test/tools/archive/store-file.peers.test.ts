import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import { sampleState, stream, written } from '../../archives/format/samples.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from './run.ts';

const folder = newFolder();
const example = readFileSync(resolve(import.meta.dirname, '../../../examples/store-s3.yaml'), 'utf8');
let server: S3Server;
/** The example from the manual, with the address of this test's server. */
let manifest: string;

beforeAll(async () => {
  server = await startS3();
  const { bucket, endpoint, credentials } = server;
  const store = new S3Store({ bucket, prefix: 'demo', endpoint, forcePathStyle: true }, { credentials });
  await store.put('ns/a.snap', stream(await written(sampleState(500))));
  store.close();
  manifest = example
    .replace('bucket: raftsman', `bucket: ${bucket}`)
    .replace(/endpoint: .*/, `endpoint: ${endpoint}`)
    .replace('AWS_ACCESS_KEY_ID: raftsman', `AWS_ACCESS_KEY_ID: ${credentials.accessKeyId}`)
    .replace(/AWS_SECRET_ACCESS_KEY: .*/, `AWS_SECRET_ACCESS_KEY: ${credentials.secretAccessKey}`);
});
afterAll(async () => {
  await server?.close();
});

const file = join(folder, 'store.yaml');
beforeEach(() => writeFileSync(file, manifest));
const verify = (key = 'ns/a.snap') => archive('verify', '--store', file, '--key', key);
const good = { status: 0, out: expect.stringContaining('is good: 9 keys at revision 12') };

describe('a manifest with a store and its Secret', () => {
  test('is enough, and a key can be given as the bucket lists it', async () => {
    expect(await verify()).toMatchObject(good);
    expect(await verify('demo/ns/a.snap')).toMatchObject(good);
  });

  test('can be the output of kubectl: a List, in Base64, with other key names, as UTF-16', async () => {
    const { accessKeyId, secretAccessKey } = server.credentials;
    const base64 = (text: string) => Buffer.from(text).toString('base64');
    const secret = (name: string, namespace: string, key: string) => ({
      kind: 'Secret',
      metadata: { name, namespace },
      data: { id: base64(accessKeyId), key: base64(key) },
    });
    const credentialsSecret = { name: 's', accessKeyIdKey: 'id', secretAccessKeyKey: 'key' };
    const s3 = { bucket: server.bucket, prefix: 'demo', endpoint: server.endpoint, forcePathStyle: true };
    const items = [
      {
        kind: 'RaftSnapshotStore',
        metadata: { name: 'a', namespace: 'here' },
        spec: { s3: { ...s3, credentialsSecret } },
      },
      secret('s', 'elsewhere', 'another'),
      secret('other', 'here', 'another'),
      secret('s', 'here', secretAccessKey),
    ];
    const text = `\ufeff${JSON.stringify({ kind: 'List', items })}`;
    for (const bytes of [Buffer.from(text, 'utf16le'), Buffer.from(text, 'utf16le').swap16(), Buffer.from(text)]) {
      writeFileSync(file, bytes);
      expect(await verify()).toMatchObject(good);
    }
  });

  test('gives an error with the key that its Secret lacks, or with the object in place of a store', async () => {
    writeFileSync(file, manifest.replace('AWS_SECRET_ACCESS_KEY:', 'SECRET:'));
    expect(await verify()).toMatchObject({
      status: 1,
      err: expect.stringMatching(/store\.yaml: the Secret "archive-credentials" has no AWS_SECRET_ACCESS_KEY, which/),
    });
    writeFileSync(file, manifest.split('---')[0]!);
    expect(await verify()).toMatchObject({
      status: 1,
      err: expect.stringContaining('has no RaftSnapshotStore, but Secret'),
    });
  });
});
