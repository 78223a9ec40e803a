import {
  CreateBucketCommand,
  DeleteObjectCommand,
  GetObjectRetentionCommand,
  ListObjectsV2Command,
  ListObjectVersionsCommand,
  PutBucketVersioningCommand,
  PutObjectLockConfigurationCommand,
  PutObjectRetentionCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ArchiveResult } from '../../../src/archives/contract/job-result.ts';
import { S3Store } from '../../../src/archives/stores/s3/s3.ts';
import { sampleState, stream } from '../../archives/format/samples.ts';
import { type S3Server, startS3 } from '../../archives/stores/s3/versitygw.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { fill, jobsOf, type StoreJob } from './store-jobs.ts';

/** Buckets with locks. By default, each object is locked for a day. One server keeps versions, and one does not. */

const key = 'ns/demo/a.snap';
const dayMs = 24 * 3_600_000;
let member: Single;
let folder: string;
/** A server without versions refuses to delete a locked object. A server with versions hides it. */
let keeping: S3Server;
let refusing: S3Server;
const clients: S3Client[] = [];

beforeAll(async () => {
  folder = newFolder();
  [member, keeping, refusing] = await Promise.all([startSingle(), startS3({ versions: true }), startS3()]);
  await fill(member, 10);
});
afterAll(async () => {
  for (const client of clients) client.destroy();
  await Promise.all([member, keeping, refusing].map((one) => one?.close()));
});

async function bucketOf({ endpoint, credentials }: S3Server, bucket: string, locked: boolean) {
  const client = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials });
  clients.push(client);
  await client.send(new CreateBucketCommand({ Bucket: bucket, ObjectLockEnabledForBucket: locked }));
  const job = jobsOf(
    { s3: { bucket, endpoint, forcePathStyle: true } },
    { AWS_ACCESS_KEY_ID: credentials.accessKeyId, AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey },
    folder,
  );
  if (locked) {
    const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 1 } } as const;
    const settings = { ObjectLockEnabled: 'Enabled', Rule } as const;
    await client.send(new PutObjectLockConfigurationCommand({ Bucket: bucket, ObjectLockConfiguration: settings }));
  }
  return { client, job };
}

/** The life of an archive, except that it is not deleted. */
async function live(job: StoreJob) {
  const nothing = { count: 0, bytes: 0, changesBytes: 0, pages: 0 };
  expect(await job({ verb: 'check', prefix: 'ns/' })).toEqual({ status: 0, outcome: { contents: nothing } });
  const saved = await job({ verb: 'save', endpoints: [member.url], cluster: 'demo', key });
  expect(saved).toMatchObject({ status: 0, outcome: { keys: 10, revision: 11 } });
  expect(await job({ verb: 'verify', key })).toEqual(saved);
  expect(await job('fetch', `--key=${key}`, `--output=${folder}/a.snap`)).toEqual(saved);
  return saved;
}

test.each([false, true])(
  'a deletion hides an archive in a bucket with versions, until its delete marker is deleted (lock: %s)',
  async (locked) => {
    const bucket = locked ? 'locked' : 'versioned';
    const { client, job } = await bucketOf(keeping, bucket, locked);
    const VersioningConfiguration = { Status: 'Enabled' } as const;
    if (!locked) await client.send(new PutBucketVersioningCommand({ Bucket: bucket, VersioningConfiguration }));
    const saved = await live(job);
    expect((await job({ verb: 'delete', key })).status).toBe(0);
    expect(await job({ verb: 'verify', key })).toMatchObject({ outcome: { error: { code: 'STORE_KEY_MISSING' } } });
    const { Versions = [], DeleteMarkers = [] } = await client.send(new ListObjectVersionsCommand({ Bucket: bucket }));
    expect(Versions).toMatchObject([{ Key: key, IsLatest: false }]);
    expect(DeleteMarkers).toMatchObject([{ Key: key, IsLatest: true }]);
    const remove = (VersionId?: string) =>
      client.send(new DeleteObjectCommand({ Bucket: bucket, Key: key, VersionId }));
    if (locked) await expect(remove(Versions[0]?.VersionId)).rejects.toThrow('protected by object lock');
    await remove(DeleteMarkers[0]?.VersionId);
    expect(await job({ verb: 'verify', key })).toEqual(saved);
  },
);

test('if a lock refuses a deletion, the error says until when, and the archive stays whole', async () => {
  const { client, job } = await bucketOf(refusing, 'held', true);
  const saved = await live(job);
  const refusal = async () => {
    const { status, outcome } = await job({ verb: 'delete', key });
    expect({ status, outcome }).toMatchObject({
      status: 3,
      outcome: { error: { code: 'STORE_ACCESS_DENIED', permanent: true } },
    });
    const { message } = (outcome as { error: { message: string } }).error;
    return Date.parse(/protects the archive until (\S+): it can be deleted/.exec(message)?.[1] ?? message);
  };
  expect(Math.abs((await refusal()) - Date.now() - dayMs)).toBeLessThan(dayMs / 24);
  const until = new Date(Math.ceil(Date.now() / 1000) * 1000 + 40 * dayMs);
  const Retention = { Mode: 'COMPLIANCE', RetainUntilDate: until } as const;
  await client.send(new PutObjectRetentionCommand({ Bucket: 'held', Key: key, Retention }));
  expect(await refusal()).toBe(until.getTime());
  expect(await job({ verb: 'verify', key })).toEqual(saved);
});

test('no holder of the access keys can delete a locked archive or shorten its lock', async () => {
  const { client, job } = await bucketOf(refusing, 'promised', true);
  const begun = Date.now();
  const { status, outcome } = await job({ verb: 'save', endpoints: [member.url], key, lockDays: 40 });
  expect(status).toBe(0);
  const until = new Date((outcome as ArchiveResult).lockedUntil!);
  expect(until.getTime() - begun).toBeGreaterThanOrEqual(40 * dayMs);
  expect(until.getTime() - Date.now()).toBeLessThanOrEqual(40 * dayMs + 1000);
  const object = { Bucket: 'promised', Key: key };
  const { Retention } = await client.send(new GetObjectRetentionCommand(object));
  expect(Retention).toEqual({ Mode: 'COMPLIANCE', RetainUntilDate: until });
  const earlier = { Mode: 'GOVERNANCE', RetainUntilDate: new Date(Date.now() + dayMs) } as const;
  const shorten = new PutObjectRetentionCommand({ ...object, Retention: earlier, BypassGovernanceRetention: true });
  await expect(client.send(shorten)).rejects.toThrow();
  await expect(client.send(new DeleteObjectCommand({ ...object, BypassGovernanceRetention: true }))).rejects.toThrow();
  expect((await job({ verb: 'verify', key })).status).toBe(0);
});

test('a bucket without Object Lock refuses an archive that must be locked, and the message says what to turn on', async () => {
  const { client, job } = await bucketOf(refusing, 'open', false);
  const { status, outcome } = await job({ verb: 'save', endpoints: [member.url], key, lockDays: 1 });
  expect({ status, outcome }).toMatchObject({
    status: 3,
    outcome: {
      error: { code: 'STORE_NOT_LOCKABLE', message: expect.stringContaining('turn on Object Lock for the bucket') },
    },
  });
  // A small archive goes in one request, and this server stores it before it refuses the lock.
  const { endpoint, credentials } = refusing;
  const store = new S3Store({ bucket: 'open', endpoint, forcePathStyle: true }, { credentials });
  const small = store.put('small', stream(sampleState(1000)), { lockUntil: new Date(Date.now() + dayMs) });
  await expect(small).rejects.toMatchObject({ code: 'STORE_NOT_LOCKABLE' });
  store.close();
  // The store has deleted it again. Versions cannot be listed here, since the server keeps none.
  expect((await client.send(new ListObjectsV2Command({ Bucket: 'open' }))).Contents ?? []).toEqual([]);
});
