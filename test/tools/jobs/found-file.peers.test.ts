/** Snapshots of etcd that other tools have left in a bucket: Jobs verify them, and members start from them. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { ArchiveResult, JobFailure } from '../../../src/archives/contract/job-result.ts';
import type { Environment, StoreSpec } from '../../../src/archives/stores/store.ts';
import type { Fingerprint } from '../../../src/base/fingerprint.ts';
import { etcdProfile } from '../../../src/engines/etcd/etcd-profile.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { Pods } from '../../engines/etcd/pods.ts';
import { patientClient } from '../../etcd/client.ts';
import { etcdctl } from '../../etcd/etcdctl.ts';
import { openData } from '../../member/data.ts';
import { loneElections } from '../../setup/elections.ts';
import { newFolder } from '../../setup/folder.ts';
import { canMount, mountDisk } from '../../setup/mounts.ts';
import { jobsOf, type StoreJob } from './store-jobs.ts';

const folder = newFolder();
let source: Pods;
let server: S3Server;
let client: S3Client;
let store: { readonly spec: StoreSpec; readonly credentials: Environment };
let job: StoreJob;
/** What `etcdctl snapshot save` wrote, and the member's fingerprint at that time. */
let saved: Buffer;
let held: Fingerprint;

/** Names and places that other tools use for their snapshots. */
const sealBytes = 32;
const places = {
  script: 'db-backups/etcd @ 2026-01-01 02:30.db',
  druid: 'shoot--a--b/etcd-main/v2/Full-00000000-00000040-1767225600.gz',
  kops: 'a.example.com/backups/etcd/main/2026-01-01T00:00:00Z-000001/etcd.backup.gz',
  k3s: 'k3s/etcd-snapshot-node1-1767225600',
  folder: 'etcd-0/member/snap/db',
} as const;

const put = (Key: string, Body: Uint8Array | string) =>
  client.send(new PutObjectCommand({ Bucket: server.bucket, Key, Body }));

beforeAll(async () => {
  [source, server] = await Promise.all([Pods.of({ engine: { etcd: loneElections } }), startS3()]);
  await source.form(1);
  const { url } = source.endpoint('e-0');
  const etcd = patientClient({ endpoints: [url] });
  const bytes = (text: string) => Buffer.from(text);
  for (let at = 0; at < 40; at++) await etcd.put({ key: bytes(`k${at}`), value: bytes(`${at}`.repeat(500)) });
  await etcd.put({ key: bytes('k7'), value: bytes('again') });
  await etcd.deleteRange({ key: bytes('k8') });
  etcd.close();
  held = await source.engine.fingerprint(source.endpoint('e-0'));
  const file = join(folder, 'saved.db');
  await etcdctl(source.tools.etcdctl, url, ['snapshot', 'save', file]);
  saved = readFileSync(file);

  const { bucket, endpoint, credentials } = server;
  client = new S3Client({ endpoint, credentials, region: 'us-east-1', forcePathStyle: true });
  store = {
    spec: { s3: { bucket, endpoint, forcePathStyle: true } },
    credentials: { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
  };
  job = jobsOf(store.spec, store.credentials, folder);
  await put(places.script, saved);
  await put(places.druid, gzipSync(saved));
  await put(places.kops, gzipSync(saved));
  await put(places.k3s, saved);
  await put(places.folder, saved.subarray(0, -sealBytes));
});
afterAll(async () => {
  client?.destroy();
  await Promise.all([source?.close(), server?.close()]);
});

describe('a snapshot that another tool has left in a bucket', () => {
  test.each(Object.entries(places))(
    'of %s is verified, with the data that its member had, and fetched in the form of etcd’s own tool',
    async (name, key) => {
      const { status, outcome } = await job({ verb: 'verify', key, engine: 'Etcd' });
      expect([status, outcome]).toMatchObject([
        0,
        { key, engine: 'Etcd', ...held, stateBytes: saved.length, sealed: name !== 'folder' },
      ]);
      const { checksum } = outcome as ArchiveResult;
      const output = join(folder, 'restore.db');
      const flags = ['--engine=Etcd', '--extract', `--output=${output}`, `--checksum=${checksum}`];
      // The checksum shows that the archive was verified before, so its keys are not read again.
      const { keys: _, hash: __, ...rest } = outcome as ArchiveResult;
      expect(await job('fetch', `--key=${key}`, ...flags)).toEqual({ status: 0, outcome: rest });
      expect(readFileSync(output).equals(saved)).toBe(true);
      expect(readdirSync(folder).filter((one) => one.includes('partial'))).toEqual([]);
    },
  );

  (canMount() ? test : test.skip)('needs no more room on a member’s disk than its data', async () => {
    const disk = join(folder, 'disk');
    mkdirSync(disk);
    const size = Math.ceil(saved.length / 4096) * 4096;
    mountDisk(disk, size);
    try {
      const flags = ['--engine=Etcd', '--extract', `--output=${join(disk, 'restore.db')}`];
      const { outcome } = await job({ verb: 'verify', key: places.druid, engine: 'Etcd' });
      const { checksum } = outcome as ArchiveResult;
      expect((await job('fetch', `--key=${places.druid}`, ...flags, `--checksum=${checksum}`)).status).toBe(0);
      expect(readFileSync(join(disk, 'restore.db')).equals(saved)).toBe(true);
    } finally {
      execFileSync('umount', [disk]);
    }
  });

  test('becomes three members with its data', async () => {
    const env = Object.entries({ RAFTSMAN_STORE: JSON.stringify(store.spec), ...store.credentials });
    const list = env.map(([name, value]) => ({ name, value }));
    const target = await Pods.of({ archive: { key: places.kops, env: list, volumeMounts: [], volumes: [] } });
    try {
      await target.form(3);
      const revision = etcdProfile.restoredRevision(held.revision);
      for (const name of ['e-0', 'e-1', 'e-2'])
        expect(await target.engine.fingerprint(target.endpoint(name), revision)).toEqual({ ...held, revision });
    } finally {
      await target.close();
    }
  });
});

test.each(Object.entries(places))('of %s can also start a member of the embedded engine', async (name, key) => {
  const { status, outcome } = await job({ verb: 'verify', key, engine: 'Embedded' });
  expect([status, outcome]).toMatchObject([0, { key, engine: 'Etcd', ...held }]);
  const output = join(folder, `${name}.fetched`);
  const { checksum } = outcome as ArchiveResult;
  const flags = ['--engine=Embedded', `--output=${output}`, `--checksum=${checksum}`];
  expect(await job('fetch', `--key=${key}`, ...flags)).toMatchObject({ status: 0 });
  const own = [
    '--name=m1',
    '--initial-cluster=m1=http://m1:2380',
    `--restore-archive=${output}`,
    '--restore-archive-once',
  ];
  const state = await openData(join(folder, name), own);
  expect(await state.hashKeys()).toEqual({
    ...held,
    leasedKeys: expect.any(Number),
    revision: etcdProfile.restoredRevision(held.revision),
  });
});

describe('other files are refused for good, with the reason', () => {
  const refusal = async (key: string) => {
    const { status, outcome } = await job({ verb: 'verify', key, engine: 'Etcd' });
    expect(status).toBe(3);
    return (outcome as JobFailure).error;
  };

  test('the folder around it: the message names its key', async () => {
    const { code, message } = await refusal(places.kops.slice(0, places.kops.lastIndexOf('/')));
    expect([code, message]).toEqual(['STORE_KEY_MISSING', expect.stringContaining(places.kops)]);
  });

  test.each([
    [places.kops.replace(/[^/]*$/, '_etcd_backup.meta'), places.kops, '{"etcdVersion":"3.5.21"}'],
    [places.druid.replace(/Full.*$/, 'Incr-00000041-00000050-1767225700'), places.druid, '[{"etcdEvent":{}}]'],
    [`k3s/.metadata/${places.k3s.slice(4)}`, places.k3s, '{"metadata":{}}'],
  ])('%s: the message names the snapshot that it belongs to', async (key, snapshot, text) => {
    await put(key, text);
    const { code, message } = await refusal(key);
    expect([code, message]).toEqual([expect.stringMatching(/^ARCHIVE_/), expect.stringContaining(snapshot)]);
  });

  test('a snapshot that is cut off or damaged, or another file', async () => {
    const damaged = Buffer.from(saved);
    damaged.fill(1, saved.length >> 1, (saved.length >> 1) + 100);
    const files: Record<string, Uint8Array> = {
      'cut.db': saved.subarray(0, saved.length >> 1),
      'cut.gz': gzipSync(saved).subarray(0, -1000),
      'damaged.db': damaged,
      'damaged.gz': gzipSync(damaged),
      'events.gz': gzipSync('[{"etcdEvent":{"type":0}}]'),
      'empty.db': new Uint8Array(0),
    };
    for (const [key, bytes] of Object.entries(files)) {
      await put(key, bytes);
      expect([key, await refusal(key)]).toEqual([
        key,
        { code: expect.stringMatching(/^ARCHIVE_/), message: expect.any(String), permanent: true },
      ]);
    }
  });
});
