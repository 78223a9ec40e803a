/** States with appended changes, against the store that made these changes. */
import { readFileSync } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type EngineType, engineTypes } from '../../../src/api/engine.ts';
import type { ChangeEntry } from '../../../src/archives/changes/change-entries.ts';
import { EtcdFile } from '../../../src/archives/state/embedded/etcd-file.ts';
import { appendChanges, openForChanges } from '../../../src/archives/state/rebuild/append-changes.ts';
import { sealDatabase } from '../../../src/archives/state/rebuild/etcd-end.ts';
import { RecordChooser } from '../../../src/archives/state/rebuild/kept-records.ts';
import { stateForms } from '../../../src/archives/state/state-forms.ts';
import { writeAll } from '../../../src/base/durable-files.ts';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';
import { isSealed } from '../../../src/etcd/maintenance-stream.ts';
import { restoreStore } from '../../../src/member/mvcc/restore.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { readEtcdState } from '../../../src/member/state/etcd-state.ts';
import { verifySeal } from '../../../src/member/state/saved-state.ts';
import { all, bytes, del, hashOf, one, put, txn } from '../../member/mvcc/operations.ts';
import { newFolder } from '../../setup/folder.ts';
import { sampleMeta } from '../format/samples.ts';
import { type AnyChange, anyChange, applyChanges, fingerprintAt, keysAt, storeOf } from './random-store.ts';

const folder = newFolder();
const path = join(folder, 'state');

const stateOf = (store: MvccStore, sections?: Record<string, Uint8Array>): Buffer =>
  Buffer.concat([...store.snapshot({ index: 7, term: 2, attachment: { kept: true }, sections }).slices()]);

async function openBase(state: Buffer, engine: EngineType): Promise<FileHandle> {
  const file = await open(path, 'w+');
  if (engine === 'Embedded') {
    await writeAll(file, state);
    return file;
  }
  const etcd = new EtcdFile(sampleMeta(0), file);
  await etcd.write(state);
  await etcd.end();
  return file;
}

/** As a member reads the file. */
async function readBack(engine: EngineType, revision: number) {
  return engine === 'Embedded' ? restoreStore([readFileSync(path)]) : readEtcdState(path, revision);
}

/** What a watch from the revision after `after` tells. */
function watch(store: MvccStore, after: number): ChangeEntry[] {
  const changes: ChangeEntry[] = [];
  const page = store.history.since(after + 1, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY);
  for (const { key, value, sub, modRevision, createRevision, version, lease } of page.changes) {
    const fields = { key: Buffer.from(key, 'latin1'), value, modRevision, createRevision, version, lease };
    const record = Buffer.from(KeyValue.encode(fields).finish());
    changes.push({ revision: modRevision, sub, isDeletion: version === 0, record });
  }
  return changes;
}

const listLeases = (store: MvccStore) =>
  Object.fromEntries(Array.from(store.leases.values(), ({ id, ttl, keys }) => [id, { ttl, keys: [...keys].sort() }]));

describe.each(engineTypes)('a state of %s', (engine) => {
  test('becomes that of any later revision: its keys, history and hashes, and the leases that have keys', async () => {
    const later = fc.array(
      anyChange.filter(({ kind }) => kind !== 'compact'),
      { minLength: 5, maxLength: 40 },
    );
    const property = fc.property(
      fc.array(anyChange, { maxLength: 30 }),
      later,
      fc.integer({ min: 1, max: 5 }),
      async (before: AnyChange[], after, pieceLength) => {
        const store = storeOf(before, true);
        const [base, baseRevision] = [stateOf(store), store.revision];
        applyChanges(store, after);
        const changes = watch(store, baseRevision);
        fc.pre(changes.length > 0);
        const pieces = [];
        for (let at = 0; at < changes.length; at += pieceLength) pieces.push(changes.slice(at, at + pieceLength));
        await using file = await openBase(base, engine);
        const { revision } = store;
        const leases = new Map([7n, -8n].map((id) => [id, 300]));
        expect(await appendChanges(await openForChanges(file, engine), pieces, leases)).toEqual({
          revision,
          count: changes.length,
        });

        const history = await stateForms[engine].openHistory(file);
        expect(history).toMatchObject({ oldest: Math.max(1, store.compactRevision), newest: revision });
        expect(await history.fingerprint(revision, { folder })).toEqual({
          revision,
          ...fingerprintAt(store, revision),
        });
        const { store: rebuilt } = await readBack(engine, revision);
        for (let at = baseRevision; at <= revision; at++) expect(keysAt(rebuilt, at)).toEqual(keysAt(store, at));
        expect(hashOf(rebuilt)).toEqual(hashOf(store));
        const held = Object.entries(listLeases(store)).filter(([, { keys }]) => keys.length > 0);
        expect(listLeases(rebuilt)).toEqual(Object.fromEntries(held));
      },
    );
    await fc.assert(property, { seed: 20261228, numRuns: 100 });
  });

  test('is compacted to one record for each key, with the same keys and leases', async () => {
    const changing = fc.array(
      anyChange.filter(({ kind }) => kind !== 'compact'),
      { minLength: 1, maxLength: 40 },
    );
    const property = fc.property(
      fc.array(anyChange, { maxLength: 30 }),
      changing,
      fc.boolean(),
      async (before, after, isSwept) => {
        const store = storeOf(before, isSwept);
        const [base, baseRevision] = [stateOf(store), store.revision];
        applyChanges(store, after);
        const [changes, { revision }] = [watch(store, baseRevision), store];
        fc.pre(changes.length > 0);
        await using file = await openBase(base, engine);
        await using chooser = await RecordChooser.open({ what: 'keys' }, { folder });
        const opened = await openForChanges(file, engine, chooser.note);
        const kept = await chooser.choose(Readable.from([changes]), revision);
        await opened.end.compact(kept.inState, { folder });
        await appendChanges(opened, [changes], new Map([7n, -8n].map((id) => [id, 300])), undefined, kept.inChanges);

        const history = await stateForms[engine].openHistory(file);
        expect(history).toMatchObject({ oldest: revision, newest: revision });
        let records = 0;
        Array.from(history.changes(() => records++));
        expect(records).toBe(store.keys + Number(changes.at(-1)!.isDeletion));
        const { store: rebuilt } = await readBack(engine, revision);
        expect(keysAt(rebuilt, revision)).toEqual(keysAt(store, revision));
        const held = Object.entries(listLeases(store)).filter(([, { keys }]) => keys.length > 0);
        expect(listLeases(rebuilt)).toEqual(Object.fromEntries(held));
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 100 });
  });

  test('gives a lease the time that the changes name, else that of the snapshot, else a minute', async () => {
    const store = new MvccStore();
    const [old, renewed, granted, unknown, ended] = ['1', '2', '9223372036854775807', '4', '5'];
    for (const lease of [old, renewed, ended]) store.grantLease(lease, 300);
    for (const lease of [old, ended]) store.put(put(lease, '', { lease }));
    const [base, baseRevision] = [stateOf(store), store.revision];
    store.revokeLease(ended);
    for (const lease of [granted, unknown]) store.grantLease(lease, 1);
    for (const lease of [renewed, granted, unknown]) store.put(put(lease, '', { lease }));
    await using file = await openBase(base, engine);
    const leases = new Map([renewed, granted, ended].map((id) => [BigInt(id), 900]));
    await appendChanges(await openForChanges(file, engine), [watch(store, baseRevision)], leases);
    expect(listLeases((await readBack(engine, store.revision)).store)).toEqual({
      [old]: { ttl: 300, keys: [old] },
      [renewed]: { ttl: 900, keys: [renewed] },
      [granted]: { ttl: 900, keys: [granted] },
      [unknown]: { ttl: 60, keys: [unknown] },
    });
  });

  test('takes changes that are larger than its buffers, again and again', async () => {
    const store = new MvccStore();
    for (let at = 0; at < 7; at++) store.put(put(`large ${at}`, `${at}`.repeat(700_000)));
    await using file = await openBase(stateOf(store), engine);
    // The numbers in the header get more digits, and fewer.
    for (const count of [5, 1_000, 0]) {
      const after = store.revision;
      for (let at = 0; at < count; at++) store.put(put(`key ${at}`, 'x'.repeat(at < 3 ? 1_200_000 : at)));
      if (count === 0) store.deleteRange(del(all));
      await appendChanges(await openForChanges(file, engine), [watch(store, after)], new Map());
      const { store: rebuilt } = await readBack(engine, store.revision);
      expect([rebuilt.keys, hashOf(rebuilt)]).toEqual([store.keys, hashOf(store)]);
    }
  });

  test('stays as it is without changes', async () => {
    await using file = await openBase(stateOf(storeOf([put('a', '1')], true)), engine);
    const before = readFileSync(path);
    expect(await appendChanges(await openForChanges(file, engine), [[]], new Map())).toEqual({ revision: 2, count: 0 });
    expect(readFileSync(path)).toEqual(before);
  });

  const store = storeOf([put('a', '1')], true);
  const base = stateOf(store);
  applyChanges(store, [put('b', '1'), txn([], [put('c', '1'), put('d', '1'), del(one('a'))]), put('e', '1')]);
  const [b, c, d, a, e] = watch(store, 2) as [ChangeEntry, ChangeEntry, ChangeEntry, ChangeEntry, ChangeEntry];
  test.each([
    ['the first revision is missing', [c, d, a], 'MOMENT_MISSING', 'revision 4 follows revision 2'],
    ['a later revision is missing', [b, e], 'MOMENT_MISSING', 'The nearest moment before the gap is revision 3'],
    ['a revision comes twice', [b, b], 'MOMENT_MISSING', 'change 1 of revision 3 is out of order'],
    ['a revision begins late', [b, d, a], 'MOMENT_MISSING', 'change 2 of revision 4 is out of order'],
    ['a change within a revision is missing', [b, c, a], 'MOMENT_MISSING', 'change 3 of revision 4 is out of order'],
    ['its own last revision goes on', [{ ...b, revision: 2, sub: 1 }], 'MOMENT_MISSING', 'out of order'],
    ['a record is of another revision', [{ ...b, record: e.record }], 'CHANGES_INVALID', 'the record of revision 5'],
    ['a record is cut', [{ ...b, record: b.record.subarray(0, -1) }], 'CHANGES_INVALID', 'cannot be read'],
    ['a put is called a deletion', [{ ...b, isDeletion: true }], 'CHANGES_INVALID', 'an impossible record'],
  ])('is refused if %s', async (_, changes, code, message) => {
    await using file = await openBase(base, engine);
    await expect(appendChanges(await openForChanges(file, engine), [changes], new Map())).rejects.toMatchObject({
      code: `ARCHIVE_${code}`,
      message: expect.stringContaining(message),
    });
  });
});

describe('the file for a member', () => {
  const appendPut = async (base: Buffer, engine: EngineType, value = '') => {
    const file = await openBase(base, engine);
    await appendChanges(await openForChanges(file, engine), [watch(storeOf([put('a', value)], true), 1)], new Map());
    return file;
  };

  test('of the embedded engine keeps the users and what the header says of the cluster', async () => {
    const users = bytes('{"enabled":true}');
    await using _ = await appendPut(stateOf(new MvccStore(), { users }), 'Embedded');
    const { header, sections } = await restoreStore([readFileSync(path)]);
    expect(header).toMatchObject({ index: 7, term: 2, attachment: { kept: true } });
    expect([...sections]).toEqual([['users', users]]);
  });

  test('of the embedded engine keeps its records in place when its revision gains a digit', async () => {
    const store = storeOf([put('a', 'a value')], true);
    const attachment = { members: { '1': { peerUrls: ['http://a:2380'] } } };
    const base = Buffer.concat([...store.snapshot({ index: 7, term: 2, attachment }).slices()]);
    for (let at = 0; at < 10; at++) store.put(put(`key ${at}`, ''));
    await using file = await openBase(base, 'Embedded');
    await appendChanges(await openForChanges(file, 'Embedded'), [watch(store, 2)], new Map());
    expect(readFileSync(path).indexOf('a value')).toBe(base.indexOf('a value'));
    expect(keysAt((await readBack('Embedded', 12)).store, 0)).toEqual(keysAt(store, 0));
  });

  test('of the embedded engine never has the size of one that ends with a SHA-256', async () => {
    const base = stateOf(new MvccStore());
    await (await appendPut(base, 'Embedded', 'x'.repeat(200))).close();
    await using file = await appendPut(base, 'Embedded', 'x'.repeat(200 + 1056 - readFileSync(path).length));
    const { size } = await file.stat();
    expect([isSealed(size - 1), isSealed(size)]).toEqual([true, false]);
    expect((await restoreStore([readFileSync(path)])).store.keys).toBe(1);
  });

  test('of the embedded engine still shows damage in the records of the snapshot', async () => {
    const store = storeOf([put('a', 'a value')], true);
    const base = stateOf(store);
    base[base.indexOf('a value')] = 0;
    store.put(put('b', ''));
    await using file = await openBase(base, 'Embedded');
    await appendChanges(await openForChanges(file, 'Embedded'), [watch(store, 2)], new Map());
    await expect(restoreStore([readFileSync(path)])).rejects.toThrow('the checksum is not that of the bytes');
  });

  test('of etcd can be sealed again', async () => {
    await using file = await appendPut(stateOf(new MvccStore()), 'Etcd');
    await expect(verifySeal(path)).rejects.toThrow('does not end with the checksum');
    await sealDatabase(file);
    await expect(verifySeal(path)).resolves.toBeUndefined();
  });
});
