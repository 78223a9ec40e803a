/** Tests the state that a new member makes from an archive, without a process. */
import { createWriteStream } from 'node:fs';
import { readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { afterEach, describe, expect, test } from '@jest/globals';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import { snapshotArchive } from '../../../src/engines/snapshot-archive.ts';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { LeaseGrantRequest, LeaseRevokeRequest } from '../../../src/etcd/gen/rpc.ts';
import { withDefaults } from '../../../src/etcd/requests.ts';
import { readArchiveMeta, takeState } from '../../../src/member/state/restored-state.ts';
import { patientClient } from '../../etcd/client.ts';
import { saveAs } from '../../etcd/saved.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { until } from '../../setup/until.ts';
import { everyKey, openData } from '../data.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);
const ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function newSource(): Promise<{ source: Single; client: EtcdClient }> {
  const source = await startSingle();
  const client = patientClient({ endpoints: [source.url] });
  ends.push(
    () => source.close(),
    () => client.close(),
  );
  return { source, client };
}

async function archiveOf({ url }: Single, path: string): Promise<void> {
  const engine = new EmbeddedEngine();
  ends.push(() => engine.close());
  const archive = await snapshotArchive(engine, [{ url }], { cluster: '', now: new Date(0) });
  await pipeline(archive.chunks, createWriteStream(path));
}

test('keys and leases are unchanged, above all revisions of the old cluster, and all members begin with the same state', async () => {
  const { source, client } = await newSource();
  const { keyValues, driver } = source;
  const lease = withDefaults(LeaseGrantRequest, { ID: '7', TTL: 3600 });
  await keyValues.propose(driver, 'leaseGrant', lease, LeaseGrantRequest.encode(lease).finish());
  const left = { left: { 7: 12 } };
  await keyValues.propose(driver, 'leaseCheckpoint', left, Buffer.from(JSON.stringify(left)));
  for (let at = 0; at < 20; at++) await client.put({ key: bytes(`k${at % 7}`), value: bytes(`${at}`) });
  await client.put({ key: bytes('leased'), value: bytes('1'), lease: '7' });
  await client.deleteRange({ key: bytes('k3') });
  await client.compact(9);
  const [held, { revision }] = [everyKey(keyValues), keyValues];
  const folder = newFolder();
  const archive = join(folder, 'a.snap');
  await archiveOf(source, archive);

  const hashes = [];
  for (const name of ['m1', 'm2']) {
    const restored = await openData(join(folder, name), [
      `--name=${name}`,
      '--initial-cluster=m1=http://m1:2380,m2=http://m2:2380',
      `--restore-archive=${archive}`,
      `--restore-revision=${revision + 1e9}`,
    ]);
    const { store, directory } = restored;
    expect(everyKey(restored)).toEqual(held);
    expect([store.revision, store.compactRevision]).toEqual([revision + 1e9, revision + 1e9]);
    // The lease's owner gets its whole time to find the new cluster.
    expect([...store.leases.values()]).toEqual([{ id: '7', ttl: 3600, remaining: 0, keys: new Set(['leased']) }]);
    expect([...directory.members.values()].map(({ peerUrls }) => peerUrls)).toEqual(
      expect.arrayContaining([['http://m1:2380'], ['http://m2:2380']]),
    );
    hashes.push(await restored.hash());
  }
  expect(hashes[0]).toEqual(hashes[1]);
  // Old and deleted values are compacted.
  expect(hashes[0]).toMatchObject({ hashRevision: revision + 1e9, compactRevision: revision + 1e9 });
});

test.each(['newest', 'earlier'])(
  'a member continues with exactly the state that it has written to its disk, which is the archive’s %s one',
  async (which) => {
    const { source, client } = await newSource();
    for (let at = 0; at < 6; at++)
      await client.put({ key: bytes(`a${at}`), value: Buffer.alloc(1_000_000 - 7 * at, `large ${at}`) });
    for (let at = 0; at < 60; at++)
      await client.put({ key: bytes(`c${at}`), value: Buffer.alloc(1_000 * at, `${at}`) });
    const { revision } = source.keyValues;
    await client.put({ key: bytes('b'), value: bytes('2') });
    await client.deleteRange({ key: bytes('b') });
    const folder = newFolder();
    const archive = join(folder, 'a.snap');
    await archiveOf(source, archive);
    const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${archive}`];
    if (which === 'earlier') flags.push(`--restore-until=${revision}`);
    const stateOf = async () => {
      const { slices } = (await openData(join(folder, 'm1'), flags)).snapshot();
      return Buffer.concat([...slices()]);
    };
    const begun = await stateOf();
    await rm(archive);
    expect(begun.equals(await stateOf())).toBe(true);
    expect(begun.length).toBeGreaterThan(7_000_000);
  },
);

test('a member begins with an earlier revision of the archive, also of an etcd, and refuses one that is not in its history', async () => {
  const { source, client } = await newSource();
  const { keyValues, driver } = source;
  const lease = withDefaults(LeaseGrantRequest, { ID: '7', TTL: 3600 });
  await keyValues.propose(driver, 'leaseGrant', lease, LeaseGrantRequest.encode(lease).finish());
  for (let at = 0; at < 40; at++) await client.put({ key: bytes(`k${at % 7}`), value: bytes(`${at}`) });
  await client.put({ key: bytes('leased'), value: bytes('1'), lease: '7' });
  await client.compact(20);
  const { revision } = keyValues;
  const [held, hashed] = [everyKey(keyValues), await keyValues.hashKeys()];
  const ended = withDefaults(LeaseRevokeRequest, { ID: '7' });
  await keyValues.propose(driver, 'leaseRevoke', ended, LeaseRevokeRequest.encode(ended).finish());
  await client.deleteRange({ key: bytes('k'), rangeEnd: bytes('l') });
  expect(everyKey(keyValues)).toEqual([]);
  const folder = newFolder();
  const [archive, saved] = [join(folder, 'a.snap'), join(folder, 'saved.db')];
  await archiveOf(source, archive);
  await saveAs('etcdctl', source.url, saved);
  for (const [at, path] of [archive, saved].entries()) {
    const begin = (name: string, until: number) => {
      const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${path}`];
      return openData(join(folder, `${at}-${name}`), [
        ...flags,
        `--restore-until=${until}`,
        `--restore-revision=${until + 1e9}`,
      ]);
    };
    const restored = await begin('m1', revision);
    expect(everyKey(restored)).toEqual(held);
    expect(await restored.hashKeys()).toEqual({ ...hashed, revision: revision + 1e9 });
    // The lease has ended since, and its time is unknown.
    expect([...restored.store.leases.values()]).toEqual([
      { id: '7', ttl: 60, remaining: 0, keys: new Set(['leased']) },
    ]);
    await expect(begin('m2', 19)).rejects.toThrow('revision 19 is not in this archive: it was compacted');
    await expect(begin('m3', revision + 3)).rejects.toThrow(`its newest revision is ${revision + 2}`);
  }
});

test('an archive of a restored cluster is restored above that cluster’s revisions', async () => {
  const { source, client } = await newSource();
  await client.put({ key: bytes('a'), value: bytes('1') });
  const folder = newFolder();
  await archiveOf(source, join(folder, '1.snap'));
  const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380'];
  const first = await openData(join(folder, 'first'), [...flags, `--restore-archive=${join(folder, '1.snap')}`]);

  const { source: second } = await newSource();
  await second.keyValues.restore(first.snapshot().slices());
  await archiveOf(second, join(folder, '2.snap'));
  const again = await openData(join(folder, 'second'), [...flags, `--restore-archive=${join(folder, '2.snap')}`]);
  expect(again.revision).toBeGreaterThanOrEqual(first.revision + 1e9);
  expect(everyKey(again)).toEqual(everyKey(source.keyValues));
});

test('a second restore of one archive begins above the writes after the first, and several members are told a revision', async () => {
  const { source, client } = await newSource();
  await client.put({ key: bytes('a') });
  const folder = newFolder();
  await archiveOf(source, join(folder, 'a.snap'));
  const restore = (name: string, members: string) =>
    openData(join(folder, name), [
      '--name=m1',
      `--initial-cluster=${members}`,
      `--restore-archive=${join(folder, 'a.snap')}`,
    ]);
  const first = await restore('first', 'm1=http://m1:2380');
  const servedUntil = Date.now() + 10;
  await until(() => Date.now() > servedUntil);
  expect((await restore('second', 'm1=http://m1:2380')).revision).toBeGreaterThan(first.revision + 1000);
  await expect(restore('third', 'm1=http://m1:2380,m2=http://m2:2380')).rejects.toMatchObject({
    code: 'NODE_FLAG_INVALID',
    message: expect.stringMatching(/--restore-revision=\d{13,14}$/),
  });
});

test('a disk that fails ends it: no write is running then, and none follows', async () => {
  const { source, client } = await newSource();
  for (const key of ['a', 'b', 'c', 'd']) await client.put({ key: bytes(key), value: Buffer.alloc(1_200_000, key) });
  const folder = newFolder();
  const archive = join(folder, 'a.snap');
  await archiveOf(source, archive);
  for (const failing of [0, 2]) {
    let [begun, underWay] = [0, 0];
    const write = async () => {
      underWay++;
      await new Promise((resolve) => setImmediate(resolve));
      underWay--;
      if (begun++ === failing) throw new Error('the disk fails');
    };
    const taking = { archive, aside: join(folder, 'aside'), path: '', attachment: null, write, count: () => {} };
    await expect(takeState(await readArchiveMeta(archive), taking)).rejects.toThrow('the disk fails');
    expect(underWay).toBe(0);
    await new Promise((resolve) => setImmediate(resolve));
    expect(begun).toBe(failing + 1);
  }
});

describe('what etcdctl snapshot save wrote', () => {
  /** A source with leases, users and a history, and a member that begins with its saved snapshot. */
  async function restored(who: Parameters<typeof saveAs>[0], change: (path: string) => Promise<void> = async () => {}) {
    const { source, client } = await newSource();
    const { keyValues, driver } = source;
    const lease = withDefaults(LeaseGrantRequest, { ID: '7', TTL: 3600 });
    await keyValues.propose(driver, 'leaseGrant', lease, LeaseGrantRequest.encode(lease).finish());
    await keyValues.changeUsers(driver, { type: 'addUser', name: 'anna', password: '$2a$04$x' });
    for (let at = 0; at < 200; at++) await client.put({ key: bytes(`k${at % 70}`), value: Buffer.alloc(at * 30, at) });
    await client.put({ key: bytes('leased'), value: bytes('1'), lease: '7' });
    await client.deleteRange({ key: bytes('k3') });
    await client.compact(100);
    const folder = newFolder();
    const path = join(folder, 'saved.db');
    await saveAs(who, source.url, path);
    await change(path);
    const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${path}`];
    const first = `--restore-revision=${source.keyValues.revision + 1e9}`;
    return { source, restored: await openData(join(folder, 'm1'), [...flags, first]) };
  }

  test.each<readonly [string, Parameters<typeof restored>]>([
    ['of a member', ['etcdctl']],
    ['of a member of 0.2.0', ['earlier']],
    [
      'of a member of 0.2.0, without the checksum at its end',
      ['earlier', async (path) => truncate(path, (await readFile(path)).length - 32)],
    ],
  ])('begins a cluster: %s', async (_, how) => {
    const { source, restored: state } = await restored(...how);
    const { store, users } = state;
    expect(everyKey(state)).toEqual(everyKey(source.keyValues));
    expect(store.revision).toBe(source.keyValues.revision + 1e9);
    expect([...store.leases.values()]).toEqual([{ id: '7', ttl: 3600, remaining: 0, keys: new Set(['leased']) }]);
    expect(users.userOf('anna').password).toBe('$2a$04$x');
  });

  test.each(['etcdctl', 'earlier'] as const)('is refused where it is damaged or cut, as %s wrote it', async (who) => {
    const damage = async (path: string) => {
      const whole = await readFile(path);
      whole[whole.length >> 1]! ^= 1;
      await writeFile(path, whole);
    };
    const cut = async (path: string) => truncate(path, (await readFile(path)).length - 5_000);
    await expect(restored(who, damage)).rejects.toThrow(
      /cannot restore from .*(SHA-256|checksum).*Nothing was changed/,
    );
    await expect(restored(who, cut)).rejects.toThrow(/cannot restore from .*Nothing was changed/);
  });
});

test('with --restore-end-leases, a member begins without the archive’s leases and their keys', async () => {
  const { source, client } = await newSource();
  await client.put({ key: bytes('kept') });
  const kept = everyKey(source.keyValues);
  const lease = withDefaults(LeaseGrantRequest, { ID: '7', TTL: 3600 });
  await source.keyValues.propose(source.driver, 'leaseGrant', lease, LeaseGrantRequest.encode(lease).finish());
  await client.put({ key: bytes('leader'), lease: '7' });
  const folder = newFolder();
  const archive = join(folder, 'a.snap');
  await archiveOf(source, archive);
  const flags = ['--name=m1', '--initial-cluster=m1=http://m1:2380', `--restore-archive=${archive}`];
  const restored = await openData(join(folder, 'm1'), [...flags, '--restore-end-leases=true']);
  expect(everyKey(restored)).toEqual(kept);
  expect([...restored.store.leases.values()]).toEqual([]);
});
