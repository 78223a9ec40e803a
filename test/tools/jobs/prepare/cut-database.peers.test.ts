/**
 * An etcd that starts with a database that was taken back to an earlier revision, against the etcd that had that
 * revision.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { historyIn } from '../../../../src/archives/format/etcd/backend-facts.ts';
import { revisionKey } from '../../../../src/archives/format/etcd/backend-writer.ts';
import { readAt } from '../../../../src/archives/format/file.ts';
import { cutDatabase } from '../../../../src/archives/state/etcd/cut-database.ts';
import { openEtcdHistory } from '../../../../src/archives/state/etcd/etcd-history.ts';
import { writeAll } from '../../../../src/base/durable-files.ts';
import type { Fingerprint } from '../../../../src/base/fingerprint.ts';
import { digestKeys } from '../../../../src/engines/digest-member.ts';
import { etcdProfile } from '../../../../src/engines/etcd/etcd-profile.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { makeMember } from '../../../../src/tools/jobs/prepare/new-member.ts';
import { expectRecords, hashRecords } from '../../../../src/tools/jobs/prepare/renew-member.ts';
import { leaseSeconds, writeHistory } from '../../../archives/state/random-history.ts';
import { type RealEtcd, startEtcd } from '../../../compat/real-etcd.ts';
import { newFolder } from '../../../setup/folder.ts';

const folder = newFolder();
const saved = join(folder, 'saved.db');
const limits = () => ({ deadlineMs: 20_000 });
/** What the first etcd said of each revision. */
const said = new Map<number, Fingerprint & { readonly history: number }>();
let oldest = 0;
let newest = 0;

beforeAll(async () => {
  const etcd = await startEtcd();
  try {
    newest = await writeHistory(etcd.client, { seed: 20261223, steps: 450, compactAfter: [100, 220] });
    const { compactRevision } = await etcd.client.hashKv(newest);
    oldest = compactRevision;
    for (let at = oldest; at <= newest; at++)
      said.set(at, {
        ...(await digestKeys(etcd.client, at, limits)),
        history: (await etcd.client.hashKv(at)).hash,
      });
    const file = await open(saved, 'w');
    for await (const chunk of (await etcd.client.snapshot()).chunks) await writeAll(file, chunk);
    await file.close();
  } finally {
    await etcd.stop();
  }
});

async function cutAt(revision: number): Promise<{ path: string; fingerprint: Fingerprint }> {
  const path = join(folder, `${revision}.db`);
  copyFileSync(saved, path);
  const file = await open(path, 'r+');
  try {
    await cutDatabase(file, revision);
    return { path, fingerprint: await (await openEtcdHistory(file)).fingerprint(revision, { folder }) };
  } finally {
    await file.close();
  }
}

async function startWith(database: string): Promise<RealEtcd> {
  const data = `${database}.data`;
  const flags = ['--skip-hash-check', `--data-dir=${data}`, '--name=real', '--initial-cluster=real=http://127.0.0.1:1'];
  const self = '--initial-advertise-peer-urls=http://127.0.0.1:1';
  execFileSync(await tool('etcdutl'), ['snapshot', 'restore', database, ...flags, self], { stdio: 'ignore' });
  return startEtcd({ 'data-dir': data });
}

test('the data can be taken back to every revision since the last compaction, and to no other', async () => {
  const file = await open(saved);
  expect(await historyIn((position, length) => readAt(file, position, length))).toEqual({ oldest, newest });
  await file.close();
  expect(newest - oldest).toBeGreaterThan(150);
  for (let at = oldest; at <= newest; at++) {
    const { path, fingerprint } = await cutAt(at);
    const { history: _, ...expected } = said.get(at)!;
    expect(fingerprint).toEqual(expected);
    rmSync(path);
  }
  await expect(cutAt(oldest - 1)).rejects.toThrow(
    `revision ${oldest - 1} is not in this archive: it was compacted before the archive was taken. The oldest revision here is ${oldest}`,
  );
  await expect(cutAt(newest + 1)).rejects.toThrow(`its newest revision is ${newest}`);
});

test('members that begin with a revision of the past give the hash that was told before', async () => {
  for (const revision of [oldest, (oldest + newest) >> 1, newest]) {
    const file = await open(saved);
    const history = await openEtcdHistory(file);
    const live = history.places();
    await history.fingerprint(revision, { folder, live });
    const recordsHash = await history.recordsHash(revision, live);
    await file.close();
    const data = join(folder, `member-${revision}`);
    const member = { name: 'real', initialCluster: 'real=http://127.0.0.1:1', token: 't', until: revision };
    await makeMember(data, member, async () => copyFileSync(saved, join(data, 'member/snap/db')));
    const etcd = await startEtcd({ 'data-dir': data });
    try {
      const raised = etcdProfile.restoredRevision(revision);
      const hash = etcdProfile.raisedHash(recordsHash, raised);
      expect(await etcd.client.hashKv()).toMatchObject({ hash, compactRevision: raised });
      const { keys, hash: content } = said.get(revision)!;
      expect(await digestKeys(etcd.client, raised, limits)).toEqual({ revision: raised, keys, hash: content });
    } finally {
      await etcd.stop();
    }
  }
});

test('an etcd can start with the result: it has the same history and keys, and no key without its lease', async () => {
  const revisions = [oldest, oldest + 1, (oldest + newest) >> 1, newest];
  for (const revision of revisions) {
    const { path } = await cutAt(revision);
    const etcd = await startWith(path);
    try {
      const { client } = etcd;
      const { history, ...expected } = said.get(revision)!;
      expect((await client.range({ key: Buffer.from('x') })).header?.revision).toBe(revision);
      expect(await digestKeys(client, revision, limits)).toEqual(expected);
      // For the revision of the compaction, an etcd that has started again always gives another hash than before.
      const hash = revision === oldest ? expect.any(Number) : history;
      expect(await client.hashKv(revision)).toMatchObject({ hash, compactRevision: oldest });
      const { kvs } = await client.range({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
      const leased = kvs.filter(({ lease }) => lease !== '0');
      expect(leased.length).toBeGreaterThan(0);
      for (const { key, lease } of leased) {
        const { keys, grantedTTL } = await client.call(methods.leaseTimeToLive, { ID: lease, keys: true });
        expect([leaseSeconds, 60]).toContain(Number(grantedTTL));
        expect(keys.map((one) => Buffer.from(one).toString())).toContain(Buffer.from(key).toString());
      }
      // bbolt goes on with the tree: a compaction deletes most of it.
      await client.put({ key: Buffer.from('x'), value: Buffer.from('x') });
      await client.deleteRange({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
      await client.compact(revision + 2, true);
      await client.defragment();
      expect((await digestKeys(client, 0, limits)).keys).toBe(1);
    } finally {
      await etcd.stop();
      rmSync(path);
    }
  }
});

test('a new member has the records of the database that it was copied from, and one changed byte is noticed', async () => {
  const sum = await hashRecords(saved, newest);
  const database = join(folder, 'alone/member/snap/db');
  const member = { name: 'a', initialCluster: 'a=http://a:2380', token: 't', isShut: true };
  await makeMember(join(folder, 'alone'), member, (file) => writeAll(file, readFileSync(saved)));
  await expectRecords(database, newest, sum);
  const bytes = readFileSync(database);
  const place = Buffer.from(revisionKey(newest, 0));
  // In each page that has the newest record, or an old copy of it: a byte of its key.
  for (let at = bytes.indexOf(place); at >= 0; at = bytes.indexOf(place, at + 1)) bytes[at + place.length + 3]! ^= 1;
  writeFileSync(database, bytes);
  await expect(expectRecords(database, newest, sum)).rejects.toThrow('differ from the old ones');
});
