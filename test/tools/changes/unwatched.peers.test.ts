/** What no watch tells: a restore by the owner, other users, a replaced key, and the times of missed changes. */
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { readOrigins } from '../../../src/archives/stores/history-origins.ts';
import { UsersStamps } from '../../../src/engines/users-stamp.ts';
import { authMethods } from '../../../src/etcd/methods.ts';
import { SecuredEtcd } from '../../engines/etcd/secured.ts';
import { patientClient } from '../../etcd/client.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { atEnd, clientOf, engines, placeFor, put, putMany, startMember, useStore } from './following.ts';

useStore();

async function startEtcd(count = 1) {
  const etcd = await SecuredEtcd.start({ isSecure: false, count });
  atEnd(() => etcd.close());
  return { etcd, client: clientOf(etcd.urls), place: await placeFor({ engine: 'Etcd', endpoints: [...etcd.urls] }) };
}

function signInAsRoot(endpoints: readonly string[]) {
  const client = patientClient({ endpoints, user: { name: 'root', password: 'secret' } });
  atEnd(() => client.close());
  return client;
}

test.each([
  ['a snapshot', 200, true],
  ['a copy of its disk', 20, false],
])(
  'an etcd that is restored from %s, and gets its last %i writes again, begins a new folder',
  async (_, flags, isSnapshot) => {
    const { etcd, client, place } = await startEtcd();
    const [data, saved] = [join(etcd.folder, 'm0'), join(etcd.folder, 'saved')];
    const restart = async (meanwhile: () => unknown) => {
      await etcd.kill('m0');
      meanwhile();
      etcd.start('m0');
      await until('it serves', () => client.readHeader());
    };
    const runScript = async (host: string) => {
      await put(client, 'host', host);
      for (let at = 1; at < flags; at++) await put(client, `flag-${at}`);
      return put(client, 'done');
    };
    const before = await putMany(client, 5);
    if (isSnapshot) await etcd.ctl('', 'snapshot', 'save', saved);
    else await restart(() => cpSync(data, saved, { recursive: true }));
    const first = await place.follow();
    await first.archives(before);
    const old = await first.archives(await runScript('wrong'));
    await first.stop();
    const peerUrl = (await client.memberList()).members[0]!.peerURLs[0]!;
    const names = ['--name=m0', `--initial-cluster=m0=${peerUrl}`, `--initial-advertise-peer-urls=${peerUrl}`];
    await restart(() => {
      rmSync(data, { recursive: true });
      if (!isSnapshot) return cpSync(saved, data, { recursive: true });
      return execFileSync(etcd.tools.etcdutl, ['snapshot', 'restore', saved, `--data-dir=${data}`, ...names], {
        stdio: 'ignore',
      });
    });
    expect(await runScript('right')).toBe(old.archivedRevision);
    // Each case leaves only one sign: the shorter log, or the earlier change.
    if (isSnapshot) await client.compact(old.archivedRevision!);
    else for (let at = 0; at < 500; at++) await client.deleteRange({ key: Buffer.from('none') });
    const [revision, began] = [await put(client, 'later'), Date.now()];

    const second = await place.follow();
    const { folder } = await second.archives(revision);
    const id = `${old.clusterId}-2`;
    expect(folder).toBe(`${place.cluster.prefix}${id}/`);
    const origin = (await readOrigins(place.store, place.cluster.prefix)).get(id)!;
    expect(origin.revision).toBe(revision);
    expect(Date.parse(origin.time)).toBeGreaterThanOrEqual(began);
    await second.archives(await putMany(client, 5));
    await place.expectWhole(client, { after: revision, folder });
  },
);

test('no new folder begins after a compaction, a new leader, or a member that is restarted or removed', async () => {
  const { etcd, client, place } = await startEtcd(3);
  const idOf = async (at: number) => (await etcd.engine.status({ url: etcd.urls[at]! })).memberId;
  // A member that removes itself may end before it answers.
  const remove = async (id: string) =>
    (await client.memberList()).members.length === 2 || etcd.ctl('', 'member', 'remove', id);
  const deeds = [
    async () => {},
    async () => client.compact((await client.readHeader()).header!.revision, true),
    async () => etcd.ctl('', 'move-leader', await idOf(1)),
    async () => etcd.ctl('', 'move-leader', await idOf(2)),
    () => etcd.kill('m1').then(() => etcd.start('m1')),
    () => idOf(0).then((id) => until('the removal', () => remove(id))),
  ];
  for (const [at, deed] of deeds.entries()) {
    await deed();
    const endpoints = [etcd.urls[at % 3]!];
    const [follower, writer] = [await place.follow({ endpoints }), clientOf(endpoints)];
    await follower.archives(await until('writes', () => putMany(writer, 300)));
    await follower.stop();
  }
  expect(await place.folders()).toHaveLength(1);
});

test.each(engines)('%s: a snapshot is wanted when users change, also between two pods', async (engine) => {
  const { client, ...member } = await startMember(engine);
  const place = await placeFor(member);
  const rootPasswordFile = join(newFolder(), 'password');
  writeFileSync(rootPasswordFile, 'secret');
  await place.save();
  const first = await place.follow({ rootPasswordFile });
  expect((await first.says('a base', (one) => 'anyMomentSince' in one)).wantsSnapshotFor).toBeUndefined();
  await client.call(authMethods.roleAdd, { name: 'root' });
  await client.call(authMethods.userAdd, { name: 'root', password: 'secret', hashedPassword: '', options: undefined });
  await client.call(authMethods.userGrantRole, { user: 'root', role: 'root' });
  await client.call(authMethods.authEnable, {});
  await first.says('the wish', (one) => one.wantsSnapshotFor === 'Users');
  await place.save({ rootPasswordFile });
  first.reports(new URLSearchParams({ demo: 'other' }));
  await first.says('no wish', (one) => one.wantsSnapshotFor === undefined);
  const root = signInAsRoot(member.endpoints);
  await first.archives(await put(root, 'k'));
  await first.stop();

  for (const wish of [undefined, 'Users']) {
    const next = await place.follow({ rootPasswordFile });
    expect((await next.says('a base', (one) => 'anyMomentSince' in one)).wantsSnapshotFor).toBe(wish);
    await next.stop();
    await root.call(authMethods.roleAdd, { name: `after-${wish}` });
  }
});

test.each(['3.4.0', '3.6.0'])(
  'the questions for etcd %s show changed rights, and leave a quiet log alone',
  async (version) => {
    const { etcd } = await startEtcd();
    const root = signInAsRoot(etcd.urls);
    const stamps = new UsersStamps(
      { call: root.call.bind(root), status: async () => ({ ...(await root.status()), version }) },
      true,
    );
    expect(await stamps.read({})).toEqual({ isOn: false, digest: '' });
    await etcd.enableByHand();
    const digests = new Set<string>();
    for (const words of ['role add a', 'role grant-permission a read k', 'user grant-role root a']) {
      await etcd.ctl('', '--user=root:secret', ...words.split(' '));
      digests.add((await stamps.read({})).digest);
    }
    const { raftIndex } = await root.status();
    digests.add((await stamps.read({})).digest);
    expect([digests.size, (await root.status()).raftIndex]).toEqual([3, raftIndex]);
  },
);

test('changes that a pod has missed for a minute are undated, also for the next pod, until a snapshot has their times', async () => {
  const { client, place } = await startEtcd();
  await place.save();
  const first = await place.pod({}, [
    '--import=data:text/javascript,const now = Date.now; Date.now = () => now() - 60_000;',
  ]);
  await first.archives(1);
  await first.end('SIGTERM');
  const revision = await putMany(client, 3);
  const second = await place.follow();
  await second.archives(revision);
  await second.stop();
  const third = await place.follow();
  const { undated } = await third.says('the wish', (one) => one.wantsSnapshotFor === 'Times');
  expect(undated).toHaveLength(1);
  const [from, end] = [undated![0]!.from, undated![0]!.until].map((time) => Math.floor(Date.parse(time) / 1000));
  await place.save({ times: [from!, 1, end! - from! - 3, 0, 3, 3] });
  third.reports(new URLSearchParams({ demo: 'other' }));
  expect((await third.says('no wish', (one) => one.wantsSnapshotFor === undefined)).undated).toBeUndefined();
});

test('a running pod notices that the key of its changes is gone', async () => {
  const { client, place } = await startEtcd();
  await place.save();
  let key = { id: 'old', key: Buffer.alloc(32, 1) };
  const keys = { place: 'a Secret', held: async () => new Map([[key.id, key.key]]) };
  const follower = await place.follow({}, { home: { store: place.fronted, keys, packing: async () => ({ key }) } });
  await follower.says('a base', (one) => 'anyMomentSince' in one);
  await follower.archives(await putMany(client, 3));
  key = { id: 'new', key: Buffer.alloc(32, 2) };
  await follower.is('NeedsSnapshot');
  await place.save();
  await follower.is('Following');
});

test('changes that two pods have archived outgrow the data together, until the next snapshot', async () => {
  const { client, ...member } = await startMember('Etcd');
  const place = await placeFor(member);
  const rewrite = async () => {
    for (let count = 0; count < 40; count++) await client.put({ key: Buffer.from('k'), value: Buffer.alloc(1 << 20) });
    return put(client, 'done');
  };
  await place.save();
  const first = await place.follow();
  await first.says('a base', (one) => 'anyMomentSince' in one);
  await first.archives(await rewrite());
  expect((await first.says('a base', (one) => 'anyMomentSince' in one)).isOutgrown).toBeUndefined();
  await first.stop();

  const second = await place.follow();
  await second.archives(await rewrite());
  await second.says('the wish', (one) => one.isOutgrown === true);
  await place.save();
  second.reports(new URLSearchParams({ demo: 'other' }));
  await second.says('no wish', (one) => one.isOutgrown === undefined);
});
