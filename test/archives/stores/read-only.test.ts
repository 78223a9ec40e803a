import { once } from 'node:events';
import { readdirSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { openStorePlace } from '../../../src/tools/archive/store-file.ts';
import { newFolder } from '../../setup/folder.ts';

test('the store of a read-only manifest is read and checked, but refuses each change', async () => {
  const [mount, manifest] = [newFolder(), `${newFolder()}/store.yaml`];
  writeFileSync(manifest, '{kind: RaftSnapshotStore, spec: {readOnly: true, volume: {claimName: c}}}');
  writeFileSync(`${mount}/a`, 'kept');
  utimesSync(mount, 0, 0);
  const { store } = await openStorePlace({ manifest, mount }, {});
  const refusal = { code: 'STORE_NOT_WRITABLE', message: expect.stringContaining('spec.readOnly') };
  await expect(store.put('b', Readable.from([Buffer.from('new')]))).rejects.toMatchObject(refusal);
  await expect(store.delete('a')).rejects.toMatchObject(refusal);
  await expect(store.confirmLock('a')).rejects.toMatchObject(refusal);
  expect(await store.check({ first: true, write: true })).toEqual([]);
  expect(await text((await store.get('a')).chunks)).toBe('kept');
  expect([readdirSync(mount), statSync(mount).mtimeMs]).toEqual([['a'], 0]);
});

test.each([
  [200, '<ListBucketResult><Name>snaps</Name><IsTruncated>false</IsTruncated></ListBucketResult>', []],
  [403, '<Error><Code>AccessDenied</Code></Error>', 'STORE_ACCESS_DENIED'],
])(
  'the check of a read-only bucket that answers %i does not probe the right to write',
  async (status, body, result) => {
    const methods: string[] = [];
    await using server = createServer((request, response) => {
      methods.push(request.method!);
      response.writeHead(status, { 'content-type': 'application/xml', connection: 'close' }).end(body);
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const store = openStore(
      { readOnly: true, s3: { bucket: 'snaps', region: 'us-east-1', endpoint, forcePathStyle: true } },
      { environment: { AWS_ACCESS_KEY_ID: 'reader', AWS_SECRET_ACCESS_KEY: 'secret' } },
    );
    expect(await store.check({ thorough: true, within: 'ns/' }).catch(({ code }) => code)).toEqual(result);
    store.close();
    expect(methods.filter((one) => one !== 'GET' && one !== 'HEAD')).toEqual([]);
  },
);
