/** What may happen to a cluster while its changes are archived. */
import { randomBytes } from 'node:crypto';
import { rmSync } from 'node:fs';
import { describe, expect, test } from '@jest/globals';
import { readChanges } from '../../../src/archives/changes/change-object.ts';
import { lastingWatchId } from '../../../src/etcd/ids.ts';
import { putOp } from '../../../src/etcd/requests.ts';
import { startCuttingProxy } from '../../archives/stores/cutting-proxy.ts';
import { says } from '../../archives/stores/moody-front.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { TestCluster } from '../../member/members.ts';
import { PeerProxy } from '../../member/proxy.ts';
import { electionFlags, quickElections } from '../../setup/elections.ts';
import { until } from '../../setup/until.ts';
import { all, atEnd, clientOf, engines, placeFor, put, putMany, secret, startMember, useStore } from './following.ts';

useStore();

const followed = (output: string): string[] => [...output.matchAll(/"endpoint":"(.*?)"/g)].map(([, url]) => url!);

describe.each(engines)('%s', (engine) => {
  test('one transaction that deletes 100,000 keys is archived whole, without fragments', async () => {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const follower = await place.follow();
    await follower.archives(1);
    for (let at = 0; at < 100_000; at += 125)
      await client.txn({
        success: Array.from({ length: 125 }, (_, n) => putOp({ key: Buffer.from(`${secret}/${at + n}`) })),
      });
    const { revision } = (await client.deleteRange(all)).header!;
    await follower.archives(revision);
    const holder = (await place.objects()).find(({ first, last }) => first <= revision && revision <= last)!;
    const object = await readChanges((await place.store.get(holder.key)).chunks);
    let deletions = 0;
    for await (const changes of object.changes()) deletions += changes.filter((one) => one.isDeletion).length;
    await object.close();
    expect(deletions).toBe(100_000);
    expect(follower.output()).not.toContain('"inFragments":true');
    await place.expectWhole(client);
    // The deletions are the witnesses of the next pod.
    await follower.stop();
    await (await place.follow()).archives(await put(client, 'after'));
    expect(await place.folders()).toHaveLength(1);
  });

  test('a revision of more than 64 MiB comes in fragments, and later ones whole again', async () => {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const follower = await place.follow();
    await follower.archives(1);
    for (let at = 0; at < 70; at++) await put(client, `${at}`.padEnd(1_000_000, 'k'), '');
    await follower.archives((await client.deleteRange(all)).header!.revision);
    await follower.archives(await put(client, 'after'));
    expect(follower.output()).toContain('"inFragments":true');
    await until('a watch without fragments', () => /"inFragments":true.*"inFragments":false/s.test(follower.output()));
    await place.expectWhole(client);
  });

  test('a deletion of more keys than its memory holds leaves a gap, and asks for a snapshot', async () => {
    const { client, ...member } = await startMember(engine);
    const putKeys = (from: number) =>
      client.txn({ success: Array.from({ length: 125 }, (_, n) => putOp({ key: Buffer.from(`${from + n}`) })) });
    for (let at = 0; at < 760_000; at += 2_000)
      await Promise.all(Array.from({ length: 16 }, (_, n) => putKeys(at + 125 * n)));
    const place = await placeFor(member);
    const follower = await place.follow();
    await follower.archives(await put(client, 'started'));
    const before = await put(client, 'before');
    await follower.archives(before);
    const { revision } = (await client.deleteRange(all)).header!;
    await follower.says(
      'the deletion',
      (report) => (report.archivedRevision ?? 0) >= revision || report.gapCount === 1,
    );
    const last = await put(client, 'after');
    await follower.archives(last);
    expect((await place.runs()).map(([, end]) => end)).toEqual([before, last]);
    await follower.says('the need', ({ needsSnapshotAfter }) => needsSnapshotAfter === revision);
    // etcd takes quadratic time to split an answer.
    expect(follower.output()).not.toContain('"inFragments":true');
  });

  test('a compaction while it catches up leaves a gap, and no revision in part', async () => {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const first = await place.follow();
    await first.archives(await put(client, 'first'));
    await first.stop();
    const compacted = await putMany(client, 12_000, () => randomBytes(2_000));
    const last = await putMany(client, 10);
    // Without a store and a spool, it stands still in the middle.
    place.front.be((_, asked) => (asked.startsWith('PUT') ? says(503) : undefined));
    const follower = await place.follow({}, { limits: { objectBytes: 100_000, spoolBytes: 0 } });
    await follower.says(
      'some changes wait',
      ({ state, waitingBytes }) => state === 'StoreAway' && waitingBytes > 100_000,
    );
    await client.compact(compacted, true);
    place.front.be(() => undefined);
    await follower.archives(last);
    const runs = await place.runs();
    expect(runs).toEqual([
      [2, expect.any(Number)],
      [compacted + 1, last],
    ]);
    expect(runs[0]![1]).toBeGreaterThan(2);
    expect(follower.output()).toContain('changes are left out');
    await place.expectWhole(client, { after: compacted });
  });

  test('a member that is away is reported, is at risk from then on, and is followed again', async () => {
    const { client, ...member } = await startMember(engine);
    const place = await placeFor(member);
    const follower = await place.follow();
    await follower.archives(1);
    // etcd runs without fsync here, and commits every 100 ms.
    await follower.archives(await putMany(client, 10));
    await member.kill();
    const { safeUntil, code } = await follower.is('ClusterAway');
    expect(code).toBe('ENGINE_UNAVAILABLE');
    const later = await follower.says('a second at risk', ({ atRiskSeconds }) => atRiskSeconds > 1);
    expect(Date.parse(later.safeUntil!) - Date.parse(safeUntil!)).toBeLessThan(1000);
    // The store knows the last safe time too.
    await until('a last marker', async () =>
      (await place.objects()).some((one) => one.safeUntil === Date.parse(follower.report().safeUntil!)),
    );
    member.start();
    await follower.archives(await until('a write', () => put(client, 'again')));
    expect(follower.report().code).toBeUndefined();
    await place.expectWhole(client);
    expect(await place.folders()).toHaveLength(1);
  });

  test('a connection that breaks again and again loses nothing', async () => {
    const { client, ...member } = await startMember(engine);
    const proxy = await startCuttingProxy(Number(new URL(member.endpoints[0]!).port));
    atEnd(() => proxy.close());
    const place = await placeFor({ engine, endpoints: [proxy.endpoint] });
    const follower = await place.follow();
    await follower.archives(1);
    for (const bytes of [1, 5_000, 70_000, 300_000]) {
      proxy.cutAfter(bytes);
      const last = await putMany(client, 400, () => randomBytes(1_000));
      await follower.is('ClusterAway');
      proxy.heal();
      await follower.archives(last);
    }
    await place.expectWhole(client);
    expect(await place.folders()).toHaveLength(1);
  });
});

test.each([
  ['Etcd', 'skips them'],
  ['Embedded', 'catches up'],
] as const)('more than 50,000 revisions behind %s, it %s', async (engine, way) => {
  const { client, ...member } = await startMember(engine);
  const place = await placeFor(member);
  const first = await place.follow();
  await first.archives(await put(client, 'first'));
  await first.stop();
  const last = await putMany(client, 50_100);
  await (await place.follow()).archives(last);
  const skipped = [
    [2, 2],
    [last, last],
  ];
  expect(await place.runs()).toEqual(way === 'skips them' ? skipped : [[2, last]]);
});

test('it watches a member that does not lead, through changes of the leader and the death of that member', async () => {
  const cluster = await TestCluster.create(3, electionFlags(quickElections));
  atEnd(() => cluster.end());
  await cluster.start();
  const leader = await cluster.leader();
  const endpoints = [leader, ...(await cluster.followers())].map(({ clientUrl }) => clientUrl);
  const client = clientOf(endpoints);
  const place = await placeFor({ engine: 'Embedded', endpoints });
  const follower = await place.follow();
  await follower.archives(1);
  expect(followed(follower.output())[0]).toBe(endpoints[1]);
  let isWriting = true;
  const writing = (async () => {
    for (let at = 0; isWriting; at++) await put(client, at % 50).catch(() => {});
  })();
  atEnd(() => {
    isWriting = false;
  });
  const watched = () => cluster.members.find(({ clientUrl }) => clientUrl === followed(follower.output()).at(-1))!;
  for (const choose of [async () => leader, async () => watched(), () => cluster.leader()]) {
    const member = await choose();
    await member.stop('SIGKILL');
    const after = await until('a write', () => put(client, 'after'));
    await follower.says('it goes on', ({ archivedRevision = 0 }) => archivedRevision >= after);
    member.start();
    await member.ready();
  }
  isWriting = false;
  await writing;
  await follower.archives(await put(client, 'last'));
  await place.expectWhole(client);
  expect(await place.folders()).toHaveLength(1);
});

test('a member that is cut off proves no safe time, and is left for another', async () => {
  const ways: PeerProxy[] = [];
  const way = async (from: number, to: number) => ways.push(await PeerProxy.listen(from, to));
  const etcd = await SecuredEtcd.start({ isSecure: false, count: 3, flags: electionFlags(quickElections), way });
  atEnd(() => Promise.all([etcd.close(), ...ways.map((one) => one.close())]));
  const place = await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] });
  const follower = await place.follow();
  await follower.archives(1);
  const url = followed(follower.output()).at(-1)!;
  const alone = await (await placeFor({ engine: 'Etcd', endpoints: [url] })).follow();
  await alone.archives(1);
  const others = clientOf(etcd.urls.filter((one) => one !== url));
  const { memberId, members } = await etcd.engine.status({ url });
  const peerUrl = members.find(({ id }) => id === memberId)!.peerUrls[0]!;
  for (const one of ways) {
    one.refuses = (said) => peerUrl.endsWith(`:${one.port}`) || said.includes(`X-Server-From: ${memberId}`);
    one.cut();
  }
  const last = await until('the others take a write', () => put(others, 'new'));
  const written = Date.now();
  await follower.archives(last);
  await place.expectWhole(others);
  const { safeUntil, archivedRevision } = await alone.is('ClusterAway');
  expect(archivedRevision).toBe(1);
  expect(Date.parse(safeUntil!)).toBeLessThanOrEqual(written);
});

test.each([
  ['all at once', 0],
  ['one after another', 200],
])('members that stop after the pod, %s, have confirmed no write that the store lacks', async (_, writesBetween) => {
  const cluster = await TestCluster.create(3);
  atEnd(() => cluster.end());
  const { members } = await cluster.start();
  const place = await placeFor({ engine: 'Embedded', endpoints: members.map(({ clientUrl }) => clientUrl) });
  const follower = await place.follow({ everySeconds: 3600 }, { limits: { lastMs: 600_000 } });
  await follower.archives(1);
  let confirmed = 0;
  const writing = members.flatMap(({ clientUrl }) => {
    const client = clientOf([clientUrl]);
    return Array.from({ length: 8 }, async (_, key) => {
      for (;;) {
        const revision = await put(client, key);
        confirmed = Math.max(confirmed, revision);
      }
    });
  });
  const written = Promise.allSettled(writing);
  const awaitWrites = (count: number, from = confirmed) => until('more writes', () => confirmed >= from + count);
  await awaitWrites(100);
  const ended = follower.stop();
  await awaitWrites(200);
  // The member that the pod has followed so far goes first.
  const first = members.find(({ clientUrl }) => clientUrl === followed(follower.output()).at(-1))!;
  const others = members.filter((member) => member !== first);
  for (const member of others) await member.metricReaches('etcd_debugging_mvcc_watcher_total', 1);
  if (writesBetween > 0) await first.stop().then(() => awaitWrites(writesBetween));
  await Promise.all(members.map((member) => member.stop()));
  await written;
  expect(await ended).toEqual([]);
  const runs = await place.runs();
  expect([runs.length, runs[0]![0]]).toEqual([1, 2]);
  expect(runs[0]![1]).toBeGreaterThanOrEqual(confirmed);
});

test('a member that stops tells a lasting watch of changes after it has ended the other watches', async () => {
  const cluster = await TestCluster.create(3);
  atEnd(() => cluster.end());
  const [stopping, ...others] = (await cluster.start()).members;
  const watch = (watchId: string) => clientOf([stopping!.clientUrl]).watch({ ...all, watchId }, {});
  const [usual, lasting] = await Promise.all([watch('0'), watch(lastingWatchId)]);
  const stopped = stopping!.stop();
  await expect(usual.next()).rejects.toMatchObject({ code: 'ETCD_STOPPED' });
  const revision = await put(clientOf([others[0]!.clientUrl]), 'late');
  expect((await lasting.next()).header).toMatchObject({ revision });
  expect(await stopped).toBe(0);
});

test('a cluster with a new ID gets a new folder, and its old data go on in the old one', async () => {
  const cluster = await TestCluster.create(1);
  atEnd(() => cluster.end());
  const member = (await cluster.start()).members[0]!;
  const client = clientOf([member.clientUrl]);
  const place = await placeFor({ engine: 'Embedded', endpoints: [member.clientUrl] });
  const follower = await place.follow();
  await follower.archives(1);
  const old = await follower.archives(await putMany(client, 30));
  await member.stop();
  const other = `${member.dataDir}-other`;
  member.start(`--data-dir=${other}`, '--initial-cluster-token=other');
  const { folder } = await follower.says(
    'another ID',
    (one) => one.clusterId !== old.clusterId && one.archivedRevision === 1,
  );
  await follower.archives(await until('writes', () => putMany(client, 5)));
  await place.expectWhole(client, { folder });
  expect(await place.runs(old.folder)).toEqual([[2, old.archivedRevision]]);
  // A restore that is rolled back.
  await member.stop();
  rmSync(other, { recursive: true });
  member.start();
  await follower.archives(await until('a write', () => put(client, 'back')));
  await place.expectWhole(client, { folder: old.folder });
  expect(await place.folders()).toHaveLength(2);
});

test("a cluster that is away, or whose endpoint is none, holds up no other's changes", async () => {
  const { client, ...member } = await startMember('Embedded');
  const place = await placeFor(member);
  const silent = await SecuredEtcd.start({ isSecure: false });
  atEnd(() => silent.close());
  silent.pause('m0');
  const beside = (name: string, url: string) => ({
    ...place.cluster,
    name,
    prefix: `ns.changes/${name}/`,
    endpoints: [url],
  });
  const clusters = [place.cluster, beside('silent', silent.urls[0]!), beside('wrong', 'ftp://127.0.0.1')];
  const follower = await place.follow({}, { clusters });
  await follower.archives(1);
  await follower.archives(await putMany(client, 10));
  await until('both are told', () => follower.reports().filter(({ state }) => state === 'ClusterAway').length === 2);
  expect(follower.reports().map(({ code }) => code)).toEqual([
    undefined,
    'ENGINE_UNAVAILABLE',
    'ENGINE_ENDPOINT_INVALID',
  ]);
  expect(await follower.stop()).toEqual([]);
});
