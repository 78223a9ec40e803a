/** What may happen to the store, and to the pod, while changes are archived. */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { CreateBucketCommand, GetObjectRetentionCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, test } from '@jest/globals';
import { keyForNew, keysAt } from '../../../src/archives/format/keys.ts';
import { openStore } from '../../../src/archives/stores/open-store.ts';
import { correctClocks } from '../../../src/base/clock.ts';
import { collect, stream } from '../../archives/format/samples.ts';
import { losesTheAnswer, type Mood, says, saysNothing } from '../../archives/stores/moody-front.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { atEnd, engines, placeFor, put, putMany, s3Server, startMember, useStore } from './following.ts';

useStore();

const filesIn = (folder: string): string[] =>
  readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

const isFull = says(
  507,
  {},
  '<Error><Code>XMinioStorageFull</Code><Message>Storage backend has reached its minimum free drive threshold.</Message></Error>',
);
const isAway: Mood = (near) => near.socket.resetAndDestroy();

async function begin(engine: (typeof engines)[number] = 'Embedded', bucket?: string) {
  const { client, ...member } = await startMember(engine);
  return { client, member, place: await placeFor(member, bucket) };
}

test.each([
  ['full', isFull, 'STORE_FULL'],
  ['away', isAway, 'STORE_UNREACHABLE'],
  ['silent', saysNothing, 'STORE_UNREACHABLE'],
])('while the store is %s, changes wait in the spool and outlive a compaction', async (_, mood, code) => {
  const { client, place } = await begin();
  const follower = await place.follow({}, { limits: { objectBytes: 20_000 } });
  await follower.archives(1);
  const before = await follower.archives(await put(client, 'before'));
  place.front.be(() => mood);
  const last = await putMany(client, 1_000, () => randomBytes(500));
  const written = Date.now();
  await until('a spool', () => filesIn(follower.spool).length > 3);
  const away = await follower.says('all waits', (one) => one.state === 'StoreAway' && one.waitingBytes > 500_000);
  expect(away).toMatchObject({ code, archivedRevision: before.archivedRevision, seenRevision: last });
  expect(Date.parse(away.safeUntil!)).toBeLessThan(written);
  await client.compact(last, true);
  place.front.be(() => undefined);
  expect(await follower.archives(last)).toMatchObject({ waitingBytes: 0, gapCount: 0 });
  expect(follower.report().code).toBeUndefined();
  expect(filesIn(follower.spool)).toEqual([]);
  await place.expectWhole(client);
});

test.each(engines)('%s: a full spool takes no more, and the rest comes from the history', async (engine) => {
  const { client, place } = await begin(engine);
  const limits = { objectBytes: 20_000, spoolBytes: 400_000, stallMs: 200 };
  const follower = await place.follow({}, { limits });
  await follower.archives(1);
  place.front.be(() => isAway);
  const last = await putMany(client, 8_000, () => randomBytes(1_000));
  const { waitingBytes } = await follower.says('it knows', ({ seenRevision }) => seenRevision === last);
  expect(follower.output()).toContain('the spool is full');
  expect(filesIn(follower.spool).reduce((sum, file) => sum + statSync(file).size, 0)).toBeLessThanOrEqual(400_000);
  expect(waitingBytes).toBeLessThan(3_000_000);
  place.front.be(() => undefined);
  await follower.archives(last);
  await place.expectWhole(client);
});

test('a slow store gets fewer objects, and none of them twice if an answer is lost', async () => {
  const { client, place } = await begin();
  const follower = await place.follow();
  await follower.archives(1);
  const slowly: Mood = async (near, answer, far) => {
    const { status, headers, body } = await far();
    await delay(1_000);
    if (!near.socket.destroyed) answer.writeHead(status, headers as Record<string, string>).end(body);
  };
  let puts = 0;
  place.front.be((_, asked) => (asked.startsWith('PUT') ? (++puts === 2 ? losesTheAnswer : slowly) : undefined));
  const began = performance.now();
  let last = 0;
  while (puts < 5) last = await put(client, last % 10);
  await follower.archives(last);
  const objects = await place.objects();
  expect(objects.length).toBeLessThan(3 + (performance.now() - began) / 1000);
  expect(objects.slice(1).map(({ first }) => first)).toEqual(objects.slice(0, -1).map((one) => one.last + 1));
  await place.expectWhole(client);
});

test('a pod that starts without its store goes on where that ends, and one that stops without it says so', async () => {
  const { client, place } = await begin();
  const first = await place.follow({}, { limits: { stopMs: 200 } });
  await first.archives(1);
  await first.archives(await put(client, 'first'));
  place.front.be(() => isAway);
  const last = await putMany(client, 10);
  expect(await first.stop()).toEqual(['demo']);
  const second = await place.follow();
  await second.is('StoreAway');
  place.front.be(() => undefined);
  await second.archives(last);
  await place.expectWhole(client);
});

test('a damaged last object keeps no later changes out of the store', async () => {
  const { client, place } = await begin();
  const first = await place.follow();
  await first.archives(1);
  const after = await putMany(client, 10);
  await first.stop();
  const { key } = (await place.objects()).findLast(({ first, last }) => first <= last)!;
  await place.store.put(key, stream(Buffer.from('damaged')));
  await (await place.follow()).archives(await putMany(client, 10));
  await place.expectWhole(client, { after });
});

test('objects are locked and encrypted, also in the spool, and wait for their key', async () => {
  // An API server that is a day ahead must not lengthen the lock.
  correctClocks({ aheadMs: -86_400_000 });
  atEnd(() => correctClocks({ aheadMs: 0 }));
  const { endpoint, credentials } = s3Server();
  const s3 = new S3Client({ endpoint, region: 'us-east-1', forcePathStyle: true, credentials });
  atEnd(() => s3.destroy());
  await s3.send(new CreateBucketCommand({ Bucket: 'locked', ObjectLockEnabledForBucket: true }));
  const { client, place } = await begin('Embedded', 'locked');
  const folder = newFolder();
  const keys = keysAt(folder);
  const packing = async () => ({ key: await keyForNew(undefined, keysAt(folder)) });
  const home = { store: place.fronted, keys, packing };
  const follower = await place.follow({ lockDays: 30 }, { home, limits: { objectBytes: 1_000 } });
  expect(await follower.is('StoreAway')).toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
  writeFileSync(join(folder, 'first'), randomBytes(32).toString('base64'));
  await follower.archives(1);
  place.front.be(() => isAway);
  const last = await putMany(client, 200);
  const spooled = await until('a spool', () => filesIn(follower.spool).find((file) => statSync(file).size > 0));
  const head = readFileSync(spooled).subarray(0, 8);
  place.front.be(() => undefined);
  await follower.archives(last);
  await place.expectWhole(client, { keys: keysAt(folder) });
  await expect(place.expectWhole(client)).rejects.toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
  const { key } = (await place.objects()).at(-1)!;
  expect((await collect((await place.store.get(key)).chunks)).subarray(0, 8)).toEqual(head);
  const { Retention } = await s3.send(new GetObjectRetentionCommand({ Bucket: 'locked', Key: key }));
  expect((Retention!.RetainUntilDate!.getTime() - Date.now()) / 86_400_000).toBeCloseTo(2, 1);
});

describe.each(engines)('pods of %s', (engine) => {
  test('that are killed, or run at once, leave no hole', async () => {
    const { client, place } = await begin(engine);
    let pods = [await place.pod()];
    await pods[0]!.archives(1);
    let isWriting = true;
    const writing = (async () => {
      for (let at = 0; isWriting; at++) await put(client, at % 50);
    })();
    atEnd(() => {
      isWriting = false;
    });
    for (const count of [1, 2, 2]) {
      await Promise.all(pods.map((pod) => pod.end('SIGKILL')));
      const since = await put(client, 'between');
      pods = await Promise.all(Array.from({ length: count }, () => place.pod()));
      for (const pod of pods)
        await pod.says('it goes on', ({ archivedRevision = 0 }) => archivedRevision > since + 200);
    }
    isWriting = false;
    await writing;
    expect(await Promise.all(pods.map((pod) => pod.end('SIGTERM')))).toEqual([1, 1]);
    expect(pods[0]!.output()).toContain('JOB_STOPPED');
    await place.expectWhole(client);
    expect(await place.folders()).toHaveLength(1);
  });

  test('tell a gap and ask for a snapshot, which closes it back to the compaction', async () => {
    const { client, place } = await begin(engine);
    await putMany(client, 10);
    const first = await place.pod();
    expect((await first.is('NeedsSnapshot')).anyMomentSince).toBeUndefined();
    await place.save();
    expect((await first.is('Following')).anyMomentSince).toBeDefined();
    const afterRevision = await putMany(client, 10);
    await first.end('SIGTERM');

    const compacted = await putMany(client, 10);
    await client.compact(compacted, true);
    await putMany(client, 10);
    const second = await place.pod();
    const told = await second.is('NeedsSnapshot');
    expect(told).toMatchObject({ gapCount: 1, gaps: [{ afterRevision }] });
    await place.save();
    expect(await second.is('Following')).toMatchObject({
      gapCount: 1,
      gaps: [{ afterRevision, nextRevision: compacted }],
    });
  });
});

test('pods whose clocks are minutes apart go on behind each other, and say so', async () => {
  const { client, place } = await begin();
  const offBy = (seconds: number) => [
    `--import=data:text/javascript,const now = Date.now; Date.now = () => now() + ${seconds * 1000};`,
  ];
  for (const seconds of [300, -300, 0]) {
    const pod = await place.pod({}, offBy(seconds));
    await pod.says('it has begun', ({ state }) => state !== 'Starting');
    await pod.archives(await putMany(client, 10));
    const isTold = (one: { clockAheadSeconds?: number }) => (one.clockAheadSeconds === undefined) === (seconds === 0);
    const { clockAheadSeconds = 0, atRiskSeconds, safeUntil } = await pod.says('the clocks', isTold);
    expect(Math.abs(clockAheadSeconds - seconds)).toBeLessThan(30);
    expect(atRiskSeconds).toBeLessThan(60);
    expect(Math.abs(Date.parse(safeUntil!) - Date.now() - seconds * 1000)).toBeLessThan(60_000);
    await pod.end('SIGTERM');
  }
  await place.expectWhole(client);
  expect(await place.folders()).toHaveLength(1);
});

test('a pod copies to a further store, here a volume', async () => {
  const { client, place } = await begin();
  const [volume, mount] = [{ volume: { claimName: 'copies' } }, newFolder()];
  const env = { COPY1_RAFTSMAN_STORE: JSON.stringify(volume), COPY1_RAFTSMAN_STORE_MOUNT: mount };
  const pod = await place.pod({ copies: [{ store: 1 }] }, [], env);
  await pod.archives(1);
  const last = await putMany(client, 10);
  await pod.says('the copy', ({ copies }) => copies?.[0]?.archivedRevision === last);
  await place.expectWhole(client, { store: openStore(volume, { volumeMount: mount }) });
});
