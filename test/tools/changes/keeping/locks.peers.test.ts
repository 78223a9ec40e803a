/** Locks on changes in a real S3 server, which refuses to delete a locked object. */
import { CreateBucketCommand, GetObjectRetentionCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { S3Store } from '../../../../src/archives/stores/s3/s3.ts';
import { correctClocks } from '../../../../src/base/clock.ts';
import { createLog } from '../../../../src/base/log.ts';
import { DAY_MS, HOUR_MS } from '../../../../src/base/time-units.ts';
import { lockSmallUntil } from '../../../../src/tools/changes/keeping/kept-store.ts';
import { StoreKeeper } from '../../../../src/tools/changes/keeping/store-keeper.ts';
import { type S3Server, startS3 } from '../../../archives/stores/s3/versitygw.ts';
import { prefix } from './names.ts';
import { TestClock, TestStore } from './stores.ts';

const { signal } = new AbortController();
let s3: S3Server;
let client: S3Client;
const stores: S3Store[] = [];

beforeAll(async () => {
  s3 = await startS3();
  client = new S3Client({
    endpoint: s3.endpoint,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: s3.credentials,
  });
});
afterAll(async () => {
  for (const store of stores) store.close();
  client?.destroy();
  await s3?.close();
});

async function begin(Bucket: string, lockDays: number | undefined, clock = new TestClock()) {
  await client.send(new CreateBucketCommand({ Bucket, ObjectLockEnabledForBucket: lockDays !== undefined }));
  const real = new S3Store(
    { bucket: Bucket, endpoint: s3.endpoint, forcePathStyle: true },
    { credentials: s3.credentials },
  );
  stores.push(real);
  clock.time = Math.ceil(Date.now() / HOUR_MS) * HOUR_MS;
  const bucket = new TestStore(clock, real);
  const lines: string[] = [];
  const log = createLog({ write: (line) => lines.push(line) });
  const kept = { store: bucket.store, keepDays: 7, lockDays, packing: async () => ({}) };
  const keeper = new StoreKeeper(kept, { prefix, log, now: clock.now });
  return {
    clock,
    bucket,
    keeper,
    lines,
    async write(first: number, last: number) {
      clock.time += 10_000;
      await bucket.write(first, last, { lockUntil: lockSmallUntil(lockDays, clock.time) });
    },
    async tidyAfter(ms: number) {
      clock.time += ms;
      await keeper.tidy((await keeper.list(signal)).objects, await keeper.bases.list(signal), signal);
    },
    /** From when each object was written. */
    async lockedDays() {
      const days = (await keeper.list(signal)).objects.map(async ({ key: Key, modifiedAt }) => {
        const { Retention } = await client.send(new GetObjectRetentionCommand({ Bucket, Key }));
        return (Retention!.RetainUntilDate!.getTime() - modifiedAt!.getTime()) / DAY_MS;
      });
      return Promise.all(days);
    },
  };
}

test('small objects are locked for two days and merged ones for lockDays, and a lock that lasts longer does no harm', async () => {
  const { bucket, write, tidyAfter, lockedDays, lines } = await begin('locked', 30);
  await write(2, 4);
  await write(5, 9);
  await tidyAfter(2 * HOUR_MS);
  await tidyAfter(DAY_MS);
  expect(await bucket.describe()).toBe('2-4 [2-9] 5-9');
  expect(await lockedDays()).toEqual([2, 30, 2]);
  expect([bucket.calls.includes('delete'), lines]).toEqual([false, []]);
  // For the server, no time has passed.
  await tidyAfter(DAY_MS);
  expect(lines).toEqual([expect.stringContaining('small objects cannot be deleted')]);
  expect(await bucket.describe()).toBe('2-4 [2-9] 5-9');
  await bucket.expectWhole(1, 9);
});

test('an API server that is ten days ahead does not lengthen the lock of a merged object', async () => {
  const { write, tidyAfter, lockedDays } = await begin('ahead', 30);
  await write(2, 4);
  await write(5, 9);
  correctClocks({ aheadMs: -10 * DAY_MS });
  await tidyAfter(2 * HOUR_MS).finally(() => correctClocks({ aheadMs: 0 }));
  // The test's clock stands for the API server's.
  expect((await lockedDays())[1]).toBe(30 - 10);
});

test("a copy has its own store's lock, and a second pod's copy leaves it alone", async () => {
  const home = await begin('open', undefined);
  const copy = await begin('copies', 5, home.clock);
  await home.write(2, 4);
  await home.write(5, 9);
  await home.tidyAfter(2 * HOUR_MS);
  await home.tidyAfter(HOUR_MS);
  await home.write(10, 11);
  expect(await home.bucket.describe()).toBe('[2-9] 10-11');
  const objects = await home.bucket.objects();
  for (const object of [...objects, ...objects]) await copy.keeper.copyFrom(home.keeper, object, signal);
  expect(await copy.lockedDays()).toEqual([5, 2]);
  await copy.bucket.expectWhole(1, 11);
});
