import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { restoreStore } from '../../../src/member/mvcc/restore.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { type KeyRecord, type KvOperation, MvccError, type Result } from '../../../src/member/mvcc/types.ts';
import { realDisk } from '../../../src/member/storage/disk.ts';
import { ValueFile } from '../../../src/member/storage/value-file.ts';
import { newFolder } from '../../setup/folder.ts';
import { MemoryDisk } from '../storage/memory-disk.ts';
import { Model } from './model.ts';
import { all, anyDelete, anyPut, anyRead, anyTxn, bytes, del, hashOf, one, put, range, txn } from './operations.ts';

/** Records as plain objects, whatever their class is. */
function plain(record: KeyRecord): unknown {
  const { key, createRevision, modRevision, version, lease, value } = record;
  return { key, createRevision, modRevision, version, lease, value: Buffer.from(value).toString('latin1') };
}

function outcome(run: () => Result): unknown {
  const strip = (result: Result): unknown => {
    switch (result.kind) {
      case 'range':
        return { ...result, records: result.records.map(plain) };
      case 'put':
        return { ...result, previous: result.previous && plain(result.previous) };
      case 'delete':
        return { ...result, previous: result.previous.map(plain) };
      case 'txn':
        return { ...result, results: result.results.map(strip) };
    }
  };
  try {
    return strip(run());
  } catch (error) {
    if (error instanceof MvccError) return error.code;
    throw error;
  }
}

type Step =
  | KvOperation
  | { kind: 'compact'; back: number }
  | { kind: 'grant'; id: string }
  | { kind: 'revoke'; id: string }
  | { kind: 'sweep' }
  | { kind: 'repack' }
  | { kind: 'snapshot' }
  | { kind: 'settle' };
const anyLease = fc.constantFrom('7', '-8');
const anyStep: fc.Arbitrary<Step> = fc.oneof(
  { weight: 8, arbitrary: anyPut },
  { weight: 3, arbitrary: anyDelete },
  { weight: 4, arbitrary: anyTxn },
  { weight: 3, arbitrary: anyRead },
  { weight: 1, arbitrary: fc.integer({ min: -1, max: 12 }).map((back): Step => ({ kind: 'compact', back })) },
  { weight: 2, arbitrary: anyLease.map((id): Step => ({ kind: 'grant', id })) },
  { weight: 1, arbitrary: anyLease.map((id): Step => ({ kind: 'revoke', id })) },
  { weight: 2, arbitrary: fc.constant<Step>({ kind: 'sweep' }) },
  { weight: 1, arbitrary: fc.constant<Step>({ kind: 'repack' }) },
  { weight: 3, arbitrary: fc.constant<Step>({ kind: 'settle' }) },
  { weight: 3, arbitrary: fc.constant<Step>({ kind: 'snapshot' }) },
);

/** The keys that are attached to each lease. */
const hanging = (leases: Iterable<{ id: string; ttl: number; keys: Iterable<string> }>): unknown =>
  Array.from(leases, ({ id, ttl, keys }) => [id, ttl, [...keys].sort()]);

function run(store: MvccStore, step: KvOperation): Result {
  switch (step.kind) {
    case 'put':
      return store.put(step);
    case 'delete':
      return store.deleteRange(step);
    case 'txn':
      return store.txn(step);
    case 'range':
      return store.range(step);
  }
}

const snapshotDisk = new MemoryDisk({ journal: false });
let adoptions = 0;

/** Takes one snapshot after the other. Other steps come between the beginning of each and the move of its values. */
async function* takeSnapshots(store: MvccStore): AsyncGenerator<void> {
  for (const path = '/state.bin'; ; yield) {
    const snapshot = store.snapshot({ index: 1, term: 1, attachment: null });
    yield;
    const bytes = Buffer.concat([...snapshot.slices()]);
    await snapshotDisk.remove(path);
    await snapshotDisk.writeNew(path, bytes);
    const adoption = snapshot.adopt(path);
    if (adoption === undefined) continue;
    adoption.file.append(bytes);
    for (const _ of adoption.moveValues(adoptions++ % 2 ? 'older' : 'all'));
  }
}

describe('the store against a model that keeps every state', () => {
  const expectAgreement = (make: () => MvccStore, settled: () => Promise<void>): Promise<void> =>
    fc.assert(
      // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
      fc.property(fc.array(anyStep, { maxLength: 60, size: 'max' }), async (steps) => {
        const store = make();
        const model = new Model();
        const expectAlike = (act: (either: MvccStore | Model) => void): void => {
          const [ours, expected] = [store, model].map((either) =>
            outcome(() => {
              act(either);
              return { kind: 'put', revision: either.revision };
            }),
          );
          expect(ours).toEqual(expected);
        };
        const expected = () => Array.from(model.leases, ([id, ttl]) => ({ id, ttl, keys: model.keysOf(id) }));
        const snapshots = takeSnapshots(store);
        for (const step of steps) {
          if (step.kind === 'sweep') store.sweep();
          else if (step.kind === 'repack') for (const _ of store.repack());
          else if (step.kind === 'snapshot') await snapshots.next();
          else if (step.kind === 'settle') await settled();
          else if (step.kind === 'compact') {
            const revision = model.revision - step.back;
            expectAlike((either) => either.compact(revision));
          } else if (step.kind === 'grant') expectAlike((either) => either.grantLease(step.id, 60));
          else if (step.kind === 'revoke') expectAlike((either) => either.revokeLease(step.id));
          else {
            const expected = outcome(() => (step.kind === 'range' ? model.range(step) : model.apply(step)));
            expect(outcome(() => run(store, step))).toEqual(expected);
          }
          expect(store.revision).toBe(model.revision);
          expect(store.keys).toBe(model.states.at(-1)!.size);
          expect(hanging(store.leases.values())).toEqual(hanging(expected()));
        }
        const { store: again } = await restoreStore(store.snapshot({ index: 1, term: 1, attachment: null }).slices());
        expect(hanging(again.leases.values())).toEqual(hanging(expected()));
        while (store.sweep());
        await settled();
        for (let revision = 1; revision <= model.revision + 1; revision++) {
          const read = range(all, { revision });
          const expected = outcome(() => model.range(read));
          expect(outcome(() => store.range(read))).toEqual(expected);
          expect(outcome(() => again.range(read))).toEqual(expected);
          if (typeof expected === 'string') continue;
          expect(hashOf(again, revision)).toEqual(hashOf(store, revision));
        }
        for (const _ of store.repack());
        expect(store.heldBytes).toBe(store.sizeBytes);
        store.leaveValuesTo(undefined);
      }),
      { seed: 3, numRuns: 400 },
    );

  test('gives the same answer to every operation, and reads every revision that is not compacted', () =>
    expectAgreement(
      () => new MvccStore(),
      () => Promise.resolve(),
    ));

  test('does the same with its values in a file and in snapshots', async () => {
    const failures: unknown[] = [];
    const file = new ValueFile({
      folder: newFolder(),
      disk: { ...realDisk, openToRead: (path) => snapshotDisk.openToRead(path) },
      dataBytes: 2 ** 31,
      onFailure: (error) => failures.push(error),
    });
    let written: Promise<unknown> = Promise.resolve();
    let left = 0;
    const watched = {
      keptBytes: 32,
      writeNow: file.writeNow.bind(file),
      adopt: file.adopt.bind(file),
      write: (bytes: Uint8Array) => {
        const writing = file.write(bytes);
        written = writing.then((stored) => stored && left++);
        return writing;
      },
    };
    const settled = async (): Promise<void> => {
      for (let last: unknown; last !== written;) {
        last = written;
        await last;
      }
    };
    const make = (): MvccStore => {
      // Small values share a slab, and larger ones have their own.
      const store = new MvccStore();
      store.leaveValuesTo(watched);
      return store;
    };
    await expectAgreement(make, settled);
    expect(left).toBeGreaterThan(40);
    expect(adoptions).toBeGreaterThan(10);
    expect(failures).toEqual([]);
    await settled();
    await file.close();
  });
});

test('values beyond the newest 16 MiB are read from the file, whole and in part', async () => {
  const failures: unknown[] = [];
  const folder = newFolder();
  const file = new ValueFile({ folder, dataBytes: 2 ** 31, onFailure: (error) => failures.push(error) });
  const enough = Promise.withResolvers<void>();
  let left = 0;
  const watched = {
    keptBytes: file.keptBytes,
    writeNow: file.writeNow.bind(file),
    adopt: file.adopt.bind(file),
    write: async (bytes: Uint8Array) => {
      const stored = await file.write(bytes);
      left += bytes.length;
      if (left > 4 << 20) enough.resolve();
      return stored;
    },
  };
  const [store, inMemory] = [new MvccStore(), new MvccStore()];
  store.leaveValuesTo(watched);
  for (const each of [store, inMemory])
    for (let n = 0; n < 10_000; n++) each.put(put(`k${n % 9000}`, `${n} `.repeat(n % 50 === 0 ? 5000 : 400)));
  await enough.promise;
  for (const read of [range(all), range(all, { sortTarget: 'value', sortOrder: 'descend', limit: 5 })])
    expect(outcome(() => store.range(read))).toEqual(outcome(() => inMemory.range(read)));
  for (const each of [store, inMemory]) each.compact(each.revision - 500);
  for (const each of [store, inMemory]) while (each.sweep());
  expect(hashOf(store)).toEqual(hashOf(inMemory));
  for (const _ of store.repack());
  const { store: again } = await restoreStore(store.snapshot({ index: 1, term: 1, attachment: null }).slices(true));
  expect(hashOf(again)).toEqual(hashOf(inMemory));
  expect(store.heldBytes).toBe(store.sizeBytes);
  store.leaveValuesTo(undefined);
  expect(failures).toEqual([]);
  await file.close();
});

describe('leases', () => {
  test('a revoked lease deletes its keys, in the order of keys and in one revision', () => {
    const store = new MvccStore();
    store.grantLease('7', 60);
    for (const key of ['b', 'c', 'a']) store.put(put(key, '', { lease: '7' }));
    store.put(put('c', 'free again'));
    const before = store.revision;
    store.revokeLease('7');
    expect(store.revision).toBe(before + 1);
    expect(store.range(range(all)).records.map(({ key }) => key)).toEqual(['c']);
    expect(store.leases.size).toBe(0);
  });

  test('a lease without keys ends without a new revision', () => {
    const store = new MvccStore();
    store.grantLease('7', 60);
    store.revokeLease('7');
    expect(store.revision).toBe(1);
  });

  test('a snapshot has the checkpoint of a lease, and a lease that has ended does not come back', async () => {
    const store = new MvccStore();
    store.grantLease('7', 3600);
    store.checkpointLease('7', 1800);
    store.checkpointLease('8', 1800);
    const { store: again } = await restoreStore(store.snapshot({ index: 1, term: 1, attachment: null }).slices());
    expect([...again.leases.values()]).toEqual([{ id: '7', ttl: 3600, remaining: 1800, keys: new Set() }]);
  });
});

describe('revisions', () => {
  test('an empty store is at revision 1, and the first change creates 2', () => {
    const store = new MvccStore();
    expect(store.range(range(all)).revision).toBe(1);
    expect(store.put(put('k', 'v')).revision).toBe(2);
    expect(store.revision).toBe(2);
  });

  test('deleting nothing, or a transaction without a change, creates no revision', () => {
    const store = new MvccStore();
    store.put(put('k', 'v'));
    expect(store.deleteRange(del(one('other')))).toMatchObject({ deleted: 0, revision: 2 });
    expect(store.txn(txn([], [del(one('other'))])).revision).toBe(2);
    expect(store.revision).toBe(2);
  });

  test('a key that is deleted and put again starts with version 1 and a new create revision', () => {
    const store = new MvccStore();
    store.put(put('k', '1'));
    store.put(put('k', '2'));
    store.deleteRange(del(one('k')));
    store.put(put('k', '3'));
    expect(store.range(range(one('k'))).records.map(plain)).toEqual([
      { key: 'k', createRevision: 5, modRevision: 5, version: 1, lease: '0', value: '3' },
    ]);
    expect(store.range(range(one('k'), { revision: 3 })).records.map(plain)).toEqual([
      { key: 'k', createRevision: 2, modRevision: 3, version: 2, lease: '0', value: '2' },
    ]);
    expect(store.range(range(one('k'), { revision: 4 })).count).toBe(0);
  });

  test('reads in a transaction see its own writes, at its own revision', () => {
    const store = new MvccStore();
    const { results } = store.txn(txn([], [range(all), put('a', '1'), range(all), del(one('a')), range(all)]));
    expect(
      results.map((result) => (result.kind === 'range' ? [result.revision, result.count] : result.revision)),
    ).toEqual([[1, 0], 2, [2, 1], 2, [2, 0]]);
  });

  test('a failing read or put in a transaction leaves everything unchanged', () => {
    const store = new MvccStore();
    store.put(put('k', 'v'));
    for (const bad of [
      range(all, { revision: 9 }),
      put('x', '', { ignoreValue: true }),
      put('y', '', { lease: '7' }),
    ]) {
      expect(() => store.txn(txn([], [put('k', 'other'), bad]))).toThrow(MvccError);
    }
    expect(store.revision).toBe(2);
    expect(store.range(range(one('k'))).records.map((record) => record.value)).toEqual([bytes('v')]);
  });

  test('RS-11 a repeated put that compares with an earlier revision happens once', () => {
    const store = new MvccStore();
    const first = store.put(put('k', 'before')).revision;
    const known = { range: one('k'), result: 'equal', target: { kind: 'mod', than: first } } as const;
    const request = txn([known], [put('k', 'after')], [range(one('k'))]);
    expect(store.txn(request)).toMatchObject({ succeeded: true, revision: first + 1 });
    const again = store.txn(request);
    // The comparison fails the second time, and the result names the revision of the first.
    expect(again).toMatchObject({ succeeded: false, revision: first + 1 });
    expect(again.results).toMatchObject([{ records: [{ modRevision: first + 1, value: bytes('after') }] }]);
  });

  test('the store does not keep the caller’s bytes', () => {
    const store = new MvccStore();
    const value = bytes('before');
    store.put({ ...put('k', ''), value });
    value.fill(0);
    expect(store.range(range(one('k'))).records[0]!.value).toEqual(bytes('before'));
  });
});

describe('compaction', () => {
  test.each([8, 1_000])('at a deletion makes room, and still shows it to watchers: names of %i bytes', async (size) => {
    const store = new MvccStore();
    const keyAt = (at: number) => `${at}`.padStart(size, '0');
    for (let at = 0; at < 5_000; at++) store.put(put(keyAt(at), ''));
    const full = store.heapBytes;
    const { revision } = store.deleteRange(del(all));
    store.compact(revision);
    const hash = hashOf(store);
    while (store.sweep());
    const { store: again } = await restoreStore(store.snapshot({ index: 1, term: 1, attachment: null }).slices());
    for (const one of [store, again]) {
      expect(one.heapBytes).toBeLessThan(full / 2);
      expect([one.sizeBytes, one.revision, hashOf(one)]).toEqual([0, revision, hash]);
      one.put(put(keyAt(7), 'back'));
      // The names are still in the heap, so new keys must not take their room.
      expect(one.heapBytes).toBeGreaterThan(5_000 * (128 + size));
      expect(one.history.since(revision, 9_999, 9_999).changes).toHaveLength(5_001);
      one.compact(revision + 1);
      while (one.sweep());
      expect(one.range(range(all)).records.map(plain)).toMatchObject([{ key: keyAt(7), value: 'back', version: 1 }]);
      expect([one.versions, one.heapBytes]).toEqual([1, full / 5_000]);
      expect(one.sizeBytes).toBeGreaterThan(size);
    }
  });

  test('frees memory in bounded steps, and keeps every state from its revision on', () => {
    const store = new MvccStore();
    for (let i = 0; i < 30_000; i++) store.put(put(`k${i % 100}`, `value ${i}`));
    const before = store.sizeBytes;
    const at = store.revision - 50;
    const then = outcome(() => store.range(range(all, { revision: at })));
    store.compact(at);
    expect(outcome(() => store.range(range(all, { revision: at - 1 })))).toBe('MVCC_COMPACTED');
    let steps = 0;
    while (store.sweep()) steps++;
    expect(steps).toBeGreaterThan(5);
    expect(store.sizeBytes).toBeLessThan(before / 100);
    expect(outcome(() => store.range(range(all, { revision: at })))).toEqual(then);
    expect(store.range(range(all, { revision: at + 25 })).count).toBe(100);
  });

  test('leaves gaps if one value in hundreds stays, and repacking frees them in bounded steps', async () => {
    const store = new MvccStore();
    const value = 'x'.repeat(400);
    for (let i = 0; i < 40_000; i++) store.put(put(`k${i % 40 === 0 ? i / 40 : 'again'}`, value));
    store.compact(store.revision);
    const early = store.snapshot({ index: 1, term: 1, attachment: null });
    while (store.sweep());
    expect(store.keys).toBe(1001);
    // Each slab of 256 KiB still holds a value that is in use.
    expect(store.heldBytes).toBeGreaterThan(store.sizeBytes * 10);
    const read = () => outcome(() => store.range(range(all)));
    const before = read();
    const hash = hashOf(store);
    const small = store.snapshot({ index: 1, term: 1, attachment: null });

    let steps = 0;
    for (const _ of store.repack()) steps++;
    expect(steps).toBeGreaterThan(0);
    expect(store.heldBytes).toBe(store.sizeBytes);
    expect(read()).toEqual(before);
    // Snapshots from before the sweep and from before the repacking are still readable.
    for (const frozen of [early, small]) {
      const { store: again } = await restoreStore(frozen.slices());
      while (again.sweep());
      expect(hashOf(again)).toEqual(hash);
    }
    for (const _ of store.repack());
    expect(store.heldBytes).toBe(store.sizeBytes);
  });

  test('counts memory once that is compacted during repacking', () => {
    const store = new MvccStore();
    for (let i = 0; i < 30_000; i++) store.put(put(`k${i % 3000}`, `value ${i} ${'y'.repeat(80)}`));
    store.compact(store.revision - 6000);
    while (store.sweep());
    const repacking = store.repack();
    repacking.next();
    store.compact(store.revision);
    while (store.sweep());
    for (const _ of repacking);
    for (const _ of store.repack());
    expect(store.heldBytes).toBe(store.sizeBytes);
    expect(store.range(range(all)).count).toBe(3000);
  });

  test('forgets deleted keys, but not one that was put again meanwhile', () => {
    const store = new MvccStore();
    store.put(put('gone', '1'));
    store.put(put('back', '1'));
    store.deleteRange(del(all));
    store.put(put('back', '2'));
    store.put(put('other', '1'));
    store.compact(store.revision);
    while (store.sweep());
    expect(store.range(range(all)).records.map((record) => record.key)).toEqual(['back', 'other']);
    store.put(put('gone', '2'));
    expect(store.range(range(one('gone'))).records[0]).toMatchObject({ version: 1, createRevision: 7 });
  });
});
