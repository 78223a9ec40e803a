import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { Bolt } from '../../../../src/archives/format/etcd/bolt.ts';
import { EtcdFile } from '../../../../src/archives/state/embedded/etcd-file.ts';
import { readBackendFacts } from '../../../../src/archives/state/etcd/backend-file.ts';
import { crc32c } from '../../../../src/base/crc/crc32c.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import { readEtcdState } from '../../../../src/member/state/etcd-state.ts';
import type { KeyValues } from '../../../../src/member/state/kv.ts';
import { Users } from '../../../../src/member/state/users/users.ts';
import { everyKey } from '../../../member/data.ts';
import { anyDelete, anyPut, anyTxn, bytes, del, hashOf, one, put } from '../../../member/mvcc/operations.ts';
import { newFolder } from '../../../setup/folder.ts';
import type { MemoryInUse } from '../../format/memory.ts';
import { sampleMeta } from '../../format/samples.ts';

const folder = newFolder();

let files = 0;

/** The database file for this state, which is written in pieces of this size. */
async function fileOf(store: MvccStore, users?: Users, pieceBytes = 50_000): Promise<string> {
  const path = join(folder, `${++files}.db`);
  const file = await open(path, 'wx+');
  try {
    const sections = { users: users?.encode() };
    const state = Buffer.concat([...store.snapshot({ index: 7, term: 2, attachment: {}, sections }).slices()]);
    const [written, counted] = [new EtcdFile(sampleMeta(0), file), new EtcdFile(sampleMeta(0))];
    for (let at = 0; at < state.length; at += pieceBytes) {
      const piece = Buffer.from(state.subarray(at, at + pieceBytes));
      await written.write(piece);
      await counted.write(piece);
      piece.fill(0xff);
    }
    const { size } = await file.stat();
    const whole = await written.end();
    expect([await counted.end(), (await file.stat()).size]).toEqual([whole, whole]);
    expect(whole).toBeGreaterThanOrEqual(size);
    return path;
  } finally {
    await file.close();
  }
}

/** The hash over the whole bucket of keys, as etcd computes it. */
async function hashIn(path: string): Promise<number> {
  const content = readFileSync(path);
  const bolt = await Bolt.open(async (position, length) => content.subarray(position, position + length));
  let crc = crc32c(0, bytes('key'));
  for await (const [key, value] of (await bolt.bucket('key'))!.entries()) crc = crc32c(crc32c(crc, key), value);
  return crc;
}

function content({ store }: Pick<KeyValues, 'store'>): unknown {
  const leases = Array.from(store.leases.values(), ({ id, ttl, keys }) => [id, ttl, [...keys].sort()]);
  return [store.revision, everyKey({ store }), leases.sort()];
}

test('any state becomes an etcd database with the same history, keys and leases', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(anyPut, anyDelete, anyTxn), { maxLength: 60 }),
      fc.integer({ min: 0, max: 30 }),
      fc.boolean(),
      fc.constantFrom(11, 300, 5_000),
      async (operations, compactAt, isSwept, pieceBytes) => {
        const store = new MvccStore();
        store.grantLease('-8', 5);
        store.grantLease('7', 60);
        store.checkpointLease('7', 20);
        for (const operation of operations) {
          try {
            if (operation.kind === 'put') store.put(operation);
            else if (operation.kind === 'delete') store.deleteRange(operation);
            else store.txn(operation);
          } catch {
            // An operation that the state refuses changes nothing.
          }
        }
        const isCompacted = compactAt > 0 && compactAt <= store.revision;
        if (isCompacted) store.compact(compactAt);
        while (isSwept && store.sweep());
        const path = await fileOf(store, undefined, pieceBytes);
        const whole = readFileSync(path);
        expect(createHash('sha256').update(whole.subarray(0, -32)).digest().equals(whole.subarray(-32))).toBe(true);
        const again = await readEtcdState(path, store.revision);
        expect(content(again)).toEqual(content({ store }));
        expect(again.sections.size).toBe(0);
        if (!isCompacted && store.revision > 1) expect(await hashIn(path)).toBe(hashOf(store).hash);
        const facts = await readBackendFacts(async (position, length) => whole.subarray(position, position + length));
        expect(facts).toEqual({
          index: 7,
          term: 2,
          revision: store.revision,
          servers: sampleMeta(0).configuration.servers,
          clusterVersion: '',
        });
      },
    ),
    { seed: 19, numRuns: 100 },
  );
});

test('the revision stays the same if nothing was written since a restore, or ever', async () => {
  const store = new MvccStore();
  for (const revision of [1, 5_000_000_000]) {
    store.restoreRevisions(revision, revision);
    const content = readFileSync(await fileOf(store));
    const read = async (position: number, length: number) => content.subarray(position, position + length);
    expect(await readBackendFacts(read)).toMatchObject({ revision });
    store.put(put('a', 'x'));
    store.deleteRange(del(one('a')));
  }
});

test('a state can have very many leases', async () => {
  const store = new MvccStore();
  for (let id = 1; id <= 150_000; id++) store.grantLease(String(id), 60);
  const { store: again } = await readEtcdState(await fileOf(store), 1);
  expect(again.leases.size).toBe(150_000);
});

test('users and roles are the same, passwords and rights included', async () => {
  const users = new Users();
  users.change({ type: 'addRole', role: 'reader' });
  users.change({ type: 'addRole', role: 'Ärzte' });
  const permissions = [
    { kind: 'read', key: 'a\xff\0', end: '' },
    { kind: 'write', key: 'b', end: '\0' },
    { kind: 'readWrite', key: 'c', end: 'd\xfe' },
  ] as const;
  for (const permission of permissions) users.change({ type: 'grantPermission', role: 'reader', permission });
  users.change({ type: 'addUser', name: 'root', password: '$2a$10$abc' });
  users.change({ type: 'addUser', name: 'by certificate' });
  users.change({ type: 'grantRole', user: 'root', role: 'root' });
  users.change({ type: 'grantRole', user: 'by certificate', role: 'reader' });
  for (const type of ['enable', 'disable'] as const) {
    users.change({ type });
    const { sections } = await readEtcdState(await fileOf(new MvccStore(), users), 1);
    const again = Users.decode(sections.get('users'));
    const told = ({ isEnabled, revision, users: names, roles }: Users) => ({
      ...{ isEnabled, revision },
      users: names.map((name) => [name, users.userOf(name)]),
      roles: roles.map((name) => [name, users.permissionsOf(name)]),
    });
    expect(told(again)).toEqual(told(users));
    for (const name of users.users) expect(again.userOf(name)).toEqual(users.userOf(name));
    for (const name of users.roles) expect(again.permissionsOf(name)).toEqual(users.permissionsOf(name));
  }
});

test('a state is refused if it is cut off, invalid, or contains something that etcd cannot store', async () => {
  const slices = (sections: Record<string, Uint8Array> = {}) =>
    Buffer.concat([...new MvccStore().snapshot({ index: 7, term: 2, attachment: {}, sections }).slices()]);
  const made = async (state: Uint8Array) => {
    const file = new EtcdFile(sampleMeta(0));
    await file.write(state);
    return file.end();
  };
  expect(await made(slices())).toBeGreaterThan(0);
  await expect(made(slices().subarray(0, -13))).rejects.toThrow('it ends too early');
  await expect(made(new Uint8Array(0))).rejects.toThrow('it ends too early');
  await expect(made(Buffer.alloc(600))).rejects.toThrow('it is none of the embedded engine');
  await expect(made(slices({ quotas: bytes('{}') }))).rejects.toThrow(
    'holds "quotas", which etcd cannot store: restore it into a cluster whose engine.type is Embedded',
  );
  const later = slices();
  later[8] = 3;
  await expect(made(later)).rejects.toThrow('has format 3, and up to 2 can be read');
});

test('a file of 50 MB needs no more memory than a small one', async () => {
  const argv = ['--disable-warning=ExperimentalWarning', '--expose-gc', join(import.meta.dirname, 'large-file.ts')];
  const { stdout } = await promisify(execFile)(process.execPath, [...argv, join(folder, 'large.db'), '100000']);
  const { size, start, most, samples } = JSON.parse(stdout) as MemoryInUse & { size: number };
  expect(size).toBeGreaterThan(50e6);
  expect(samples).toBeGreaterThan(3);
  expect((most - start) / 1e6).toBeLessThan(30);
});
