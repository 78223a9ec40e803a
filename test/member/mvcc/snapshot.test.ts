import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { crc32c } from '../../../src/base/crc/crc32c.ts';
import { varintSize, writeVarint } from '../../../src/base/varint.ts';
import { measureHead, renewStore } from '../../../src/member/mvcc/renewal.ts';
import { Restorer, restoreStore } from '../../../src/member/mvcc/restore.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { MvccError } from '../../../src/member/mvcc/types.ts';
import { all, anyDelete, anyPut, bytes, del, hashOf, one, put, range } from './operations.ts';

const options = { index: 7, term: 2, attachment: { members: { a: 'b' } } };

function join(slices: Iterable<Uint8Array>): Uint8Array {
  return new Uint8Array(Buffer.concat([...slices]));
}

function small(): MvccStore {
  const store = new MvccStore();
  store.put(put('a', '1'));
  store.put(put('b', 'two'));
  store.put(put('a', ''));
  store.deleteRange(del(one('b')));
  return store;
}

/** The whole state as plain objects. */
function content(store: MvccStore): unknown {
  return store
    .range(range(all))
    .records.map((r) => [r.key, r.modRevision, r.version, Buffer.from(r.value).toString('hex')]);
}

function code(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof MvccError) return error.code;
    throw error;
  }
  return 'accepted';
}

function restoreSync(...chunks: Uint8Array[]): MvccStore {
  const restorer = new Restorer();
  for (const chunk of chunks) restorer.write(chunk);
  return restorer.finish().store;
}

const pieceOf = (chunk: Uint8Array) => ({ bytes: Uint8Array.from(chunk), crc32c: crc32c(0, chunk) });

describe('a snapshot and its restore', () => {
  test('RA-22 RA-01 have the same hash at every revision', async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.oneof(anyPut, anyDelete), { maxLength: 40 }),
        fc.integer({ min: 0, max: 30 }),
        fc.boolean(),
        fc.integer({ min: 1, max: 300 }),
        async (operations, compactAt, swept, pieces) => {
          const store = new MvccStore();
          store.grantLease('7', 60);
          for (const operation of operations) {
            if (operation.kind === 'delete') store.deleteRange(operation);
            else if (operation.lease !== '-8' && !operation.ignoreLease && !operation.ignoreValue) store.put(operation);
          }
          if (compactAt > 0 && compactAt <= store.revision) store.compact(compactAt);
          while (swept && store.sweep());
          const snapshot = store.snapshot(options);
          const whole = join(snapshot.slices());
          expect(whole.length).toBe(snapshot.header.sizeBytes);
          const chunks = Array.from({ length: Math.ceil(whole.length / pieces) }, (_, i) =>
            whole.subarray(i * pieces, (i + 1) * pieces),
          );
          // Chunks with memory of their own, or views of one buffer.
          const { store: again, header } = await restoreStore(swept ? chunks : chunks.map(pieceOf));
          expect(header).toEqual(snapshot.header);
          expect([again.revision, again.compactRevision, again.keys]).toEqual([
            store.revision,
            store.compactRevision,
            store.keys,
          ]);
          for (let revision = Math.max(1, store.compactRevision); revision <= store.revision; revision++) {
            expect(hashOf(again, revision)).toEqual(hashOf(store, revision));
          }
          expect(content(again)).toEqual(content(store));
        },
      ),
      { seed: 5, numRuns: 200 },
    );
  });

  test('RA-22 leases and numbers of all sizes survive', () => {
    const numbers = [0, 1, 127, 128, 16_383, 2 ** 31 - 1, 2 ** 31, 2 ** 32, 2 ** 40 + 5, Number.MAX_SAFE_INTEGER];
    const store = new MvccStore();
    let revision = 1;
    for (const lease of ['0', '1', '7587862094952331781', '9223372036854775807', '-1', '-9223372036854775808']) {
      store.restoreChange(`k${lease}`, ++revision, 3, revision, 2 ** 33, lease, bytes(lease));
    }
    store.restoreRevisions(revision, -1);
    const again = restoreSync(join(store.snapshot(options).slices()));
    expect(again.range(range(all)).records.map((r) => [r.key, r.lease, r.version])).toEqual(
      store.range(range(all)).records.map((r) => [r.key, r.lease, r.version]),
    );
    expect(hashOf(again)).toEqual(hashOf(store));
    for (const number of numbers) {
      expect(writeVarint(new Uint8Array(8), 0, number)).toBe(varintSize(number));
    }
  });

  test('D17 RS-27 have slices of at most 64 KiB, whatever the values are', () => {
    const store = new MvccStore();
    for (const size of [0, 1, 65_000, 65_536, 65_537, 1_500_000, 10]) {
      store.put({ ...put(`k${size}`, ''), value: new Uint8Array(size).fill(size % 251) });
    }
    store.put(put('x'.repeat(100_000), 'long key'));
    const slices = [...store.snapshot(options).slices()];
    expect(Math.max(...slices.map((slice) => slice.length))).toBeLessThanOrEqual(65_536);
    expect(content(restoreSync(...slices))).toEqual(content(store));
    const inPlace: Uint8Array[] = [];
    const memory = new Set<ArrayBufferLike>();
    for (const slice of store.snapshot(options).slices(true)) {
      inPlace.push(Uint8Array.from(slice));
      memory.add(slice.buffer);
    }
    expect(Buffer.compare(join(inPlace), join(slices))).toBe(0);
    expect(memory.size).toBe(1);
  });

  test('D17 HR-10 have the state of one moment, however slowly they are read during changes, compactions and sweeps', () => {
    const store = new MvccStore();
    for (let i = 0; i < 9_000; i++) store.put(put(`k${i % 500}`, `${i} `.repeat(8)));
    store.deleteRange(del(one('k7')));
    const [before, revision] = [content(store), store.revision];
    const hash = hashOf(store);
    const snapshot = store.snapshot(options);
    const hashing = store.hash();
    const slices: Uint8Array[] = [];
    let step = 0;
    for (const slice of snapshot.slices()) {
      slices.push(slice);
      step++;
      for (let i = 0; i < 200; i++) store.put(put(`k${(i * step) % 600}`, `later ${step}`));
      store.deleteRange(del({ kind: 'span', from: `k${step}`, to: `k${step + 1}` }));
      if (step % 3 === 0) store.compact(store.revision - 10);
      store.sweep();
      hashing.next();
    }
    expect(step).toBeGreaterThan(5);
    while (store.sweep());
    const again = restoreSync(...slices);
    expect(again.revision).toBe(revision);
    expect(content(again)).toEqual(before);
    expect(hashOf(again)).toEqual(hash);
    // `toEqual` would compare a megabyte number by number.
    expect(Buffer.compare(join(snapshot.slices()), join(slices))).toBe(0);
  });

  test('work with an empty store, and with one whose keys are all deleted', () => {
    for (const store of [new MvccStore(), small()]) {
      store.deleteRange(del(all));
      store.compact(store.revision);
      while (store.sweep());
      const again = restoreSync(join(store.snapshot(options).slices()));
      expect([again.revision, again.keys]).toEqual([store.revision, 0]);
    }
  });
});

test('can change while they are read: the same keys at another revision, but for those of a lease that ends', async () => {
  const attachment = { members: { another: 'one with a longer name' } };
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(anyPut, anyDelete), { maxLength: 40 }),
      fc.boolean(),
      fc.boolean(),
      fc.integer({ min: 1, max: 300 }),
      async (operations, withLease, endsLease, pieces) => {
        const store = new MvccStore();
        if (withLease) store.grantLease('7', 60);
        store.checkpointLease('7', 42);
        for (const operation of operations) {
          if (operation.kind === 'delete') store.deleteRange(operation);
          else if (operation.lease === '0' || (withLease && operation.lease === '7'))
            if (!operation.ignoreLease && !operation.ignoreValue) store.put(operation);
        }
        const users = bytes('anybody');
        const whole = join(store.snapshot({ ...options, sections: { users } }).slices());
        const chunks = async function* () {
          for (let at = 0; at < whole.length; at += pieces) yield pieceOf(whole.subarray(at, at + pieces));
        };
        const first = store.revision + 1_000;
        const change = (changed: MvccStore) => {
          changed.restoreRevisions(first, first);
          if (withLease && endsLease) changed.revokeLease('7');
        };
        const written: Uint8Array[] = [];
        const made = await renewStore(chunks(), {
          attachment,
          headBytes: measureHead(attachment),
          amend: (old) => {
            change(old.store);
            return endsLease ? new Map() : old.sections;
          },
          write: async (bytes) => void written.push(bytes),
        });
        expect(written[0]).toEqual(new Uint8Array(made.head.length));
        const again = await restoreStore(written.with(0, made.head));
        expect(join(written).length).toBe(again.header.sizeBytes);
        expect(made.header).toEqual(again.header);
        change(store);
        while (store.sweep());
        for (const { store: renewed, header, sections } of [made, again]) {
          expect(header).toMatchObject({ index: 7, term: 2, attachment });
          expect([renewed.revision, renewed.compactRevision, renewed.keys]).toEqual([
            store.revision,
            first,
            store.keys,
          ]);
          expect(content(renewed)).toEqual(content(store));
          expect([...renewed.leases.values()]).toEqual([...store.leases.values()]);
          expect(sections).toEqual(new Map(endsLease ? [] : [['users', users]]));
          while (renewed.sweep());
          expect([hashOf(renewed), renewed.versions, renewed.sizeBytes]).toEqual([
            hashOf(store),
            store.versions,
            store.sizeBytes,
          ]);
        }
      },
    ),
    { seed: 9, numRuns: 200 },
  );
});

test('keep nothing of a piece, so that one Buffer can bring them all', () => {
  const store = small();
  for (let id = 1; id <= 500; id++) store.grantLease(`${id}`, 60);
  const users = bytes('anybody');
  const whole = join(store.snapshot({ ...options, sections: { users } }).slices());
  const [restorer, memory] = [new Restorer(), Buffer.alloc(1_000)];
  for (let at = 0; at < whole.length; at += memory.length)
    restorer.write(memory.subarray(0, Buffer.from(whole).copy(memory, 0, at)));
  memory.fill(0);
  const { store: restored, sections } = restorer.finish();
  expect([content(restored), restored.leases.size, [...sections.get('users')!]]).toEqual([
    content(store),
    500,
    [...users],
  ]);
});

test('have format 1, which releases without leases can read, until there is a lease', () => {
  const store = small();
  const format = (): number => join(store.snapshot(options).slices())[8]!;
  expect(format()).toBe(1);
  store.grantLease('7', 60);
  expect(format()).toBe(2);
  store.revokeLease('7');
  expect(format()).toBe(1);
});

describe('a snapshot that is not whole is refused', () => {
  const good = join(small().snapshot(options).slices());

  test('with any byte changed', () => {
    for (let at = 0; at < good.length; at++) {
      for (const flip of [1, 0x80, 0xff]) {
        const bad = good.slice();
        bad[at]! ^= flip;
        expect([at, code(() => restoreSync(bad))]).not.toEqual([at, 'accepted']);
      }
    }
  });

  test('truncated at any byte', () => {
    for (let length = 0; length < good.length; length++) {
      expect([length, code(() => restoreSync(good.subarray(0, length)))]).toEqual([length, 'MVCC_SNAPSHOT_TRUNCATED']);
    }
  });

  test('with a slice that is missing, doubled or in another place', () => {
    const store = new MvccStore();
    for (let i = 0; i < 300; i++) store.put(put(`k${i}`, 'v'.repeat(1_000)));
    const slices = [...store.snapshot(options).slices()];
    expect(slices.length).toBeGreaterThan(3);
    for (let i = 0; i < slices.length; i++) {
      expect(code(() => restoreSync(...slices.toSpliced(i, 1)))).toMatch(/^MVCC_SNAPSHOT/);
      expect(code(() => restoreSync(...slices.toSpliced(i, 0, slices[i]!)))).toMatch(/^MVCC_SNAPSHOT/);
    }
    const [a, b, ...rest] = slices as [Uint8Array, Uint8Array];
    expect(code(() => restoreSync(b, a, ...rest))).toBe('MVCC_SNAPSHOT_CORRUPT');
    expect(code(() => restoreSync(...slices))).toBe('accepted');
  });

  test('followed by anything other than a little padding of zeros', () => {
    expect(code(() => restoreSync(good, new Uint8Array(511)))).toBe('accepted');
    expect(code(() => restoreSync(good, new Uint8Array(512)))).toBe('MVCC_SNAPSHOT_CORRUPT');
    expect(code(() => restoreSync(good, new Uint8Array([0, 1])))).toBe('MVCC_SNAPSHOT_CORRUPT');
    expect(code(() => restoreSync(good, good))).toBe('MVCC_SNAPSHOT_CORRUPT');
  });

  test('of a foreign kind or a newer format, which the error names', () => {
    expect(code(() => restoreSync(bytes('{"not":"a snapshot of ours"}')))).toBe('MVCC_SNAPSHOT_CORRUPT');
    const newer = good.slice();
    newer[8] = 3;
    expect(() => restoreSync(newer)).toThrow('snapshot has format 3, this version reads up to format 2');
  });

  test('with lengths that would need more memory than there are bytes', () => {
    const store = new MvccStore();
    store.put(put('k', 'v'));
    const whole = join(store.snapshot(options).slices());
    const huge = whole.slice();
    new DataView(huge.buffer).setUint32(17, 0xffff_fff0, true);
    expect(code(() => restoreSync(huge))).toBe('MVCC_SNAPSHOT_CORRUPT');
  });
});

describe('hashes', () => {
  test('have the published CRC-32C, in one piece and in two', () => {
    const digits = bytes('123456789');
    expect(crc32c(0, digits)).toBe(0xe3069283);
    for (let cut = 0; cut <= digits.length; cut++) {
      expect(crc32c(crc32c(0, digits, 0, cut), digits, cut)).toBe(0xe3069283);
    }
  });

  test('do not depend on how much memory a compaction has already freed', () => {
    const store = new MvccStore();
    for (let i = 0; i < 20_000; i++) store.put(put(`k${i % 50}`, `${i}`));
    store.compact(store.revision - 20);
    const before = hashOf(store);
    while (store.sweep()) expect(hashOf(store)).toEqual(before);
  });

  test('are computed in steps', () => {
    const store = new MvccStore();
    for (let i = 0; i < 5_000; i++) store.put(put(`k${i}`, 'x'.repeat(500)));
    const steps = store.hash();
    let count = 0;
    while (!steps.next().done) count++;
    expect(count).toBeGreaterThan(5);
  });
});
