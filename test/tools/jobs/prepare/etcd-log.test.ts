/**
 * What is read of a log that was cut off, torn or damaged anywhere. Logs of real etcds: survivor.long.peers.test.ts.
 */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { shutId } from '../../../../src/base/lineage.ts';
import { DamagedLog, LogReader, othersIn, shutRequest } from '../../../../src/tools/jobs/prepare/etcd-log.ts';
import {
  change,
  encodeMessage,
  entry,
  entryOf,
  LogRecords,
  record,
} from '../../../../src/tools/jobs/prepare/log-records.ts';
import { type Known, logOf, metadata, type Step, self } from './log-samples.ts';

const seed = 20_261_223;
const member = fc.bigInt({ min: 1n, max: 5n });
const steps = fc.array(
  fc.oneof<fc.Arbitrary<Step>[]>(
    fc.record({ put: fc.oneof(fc.nat(40), fc.nat(3_000)) }),
    fc.record({ add: member }),
    fc.record({ remove: member }),
    fc.record({ replace: fc.nat(5) }),
    fc.record({ commit: fc.nat(5) }),
    fc.constant({ cut: true } as const),
  ),
  { maxLength: 40 },
);

function read(files: readonly Buffer[], applied = 0) {
  const reader = new LogReader(applied);
  for (const [at, bytes] of files.entries()) reader.read(`${at}.wal`, bytes, at === files.length - 1);
  return reader.end('wal');
}

/** What has to be found: ids are never used twice, so who was removed stays away. */
function expectKnown(files: readonly Buffer[], { file, at, index, term, commit }: Known, isTorn: boolean): void {
  const log = read(files);
  expect(log).toMatchObject({
    member: self,
    last: { index, term },
    state: { commit },
    end: { file: `${file}.wal`, at },
  });
  expect(log.end.isTorn).toBe(isTorn);
}

const lastIn = (known: readonly Known[], file: number, at: number) =>
  known.findLast((each) => each.file === file && each.at <= at);

describe('a log', () => {
  test('is read to its last record, over all files, without entries that later ones have replaced', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(2_000), (given, zeros) => {
        const { files, known } = logOf(given);
        const allocated = files.with(-1, Buffer.concat([files.at(-1)!, Buffer.alloc(zeros)]));
        // Fewer than eight zeros are a length of which a part is missing.
        const left = zeros % 8 !== 0 && zeros < 8;
        expectKnown(allocated, known.at(-1)!, left);
        const { members } = known.at(-1)!;
        if (!given.some((step) => 'remove' in step))
          expect(othersIn(read(files), []).sort()).toEqual([...members].sort());
      }),
      { seed, numRuns: 500 },
    );
  });

  test('that ends at any byte is read up to the last whole record', async () => {
    await fc.assert(
      fc.property(steps, fc.double({ min: 0, max: 1, noNaN: true }), (given, part) => {
        const { files, known } = logOf(given);
        const last = files.length - 1;
        const at = Math.floor(files[last]!.length * part);
        const cut = files.with(-1, files[last]!.subarray(0, at));
        const found = lastIn(known, last, at);
        // The first record of a log never ends there: etcd renames a file when it has its head.
        if (found === undefined || (last === 0 && found === known[0])) return;
        expectKnown(cut, found, found.at < at);
      }),
      { seed, numRuns: 1_000 },
    );
  });

  test('whose last sectors never reached the disk is read up to the last whole record', async () => {
    await fc.assert(
      fc.property(steps, fc.nat(100), (given, sector) => {
        const { files, known } = logOf(given);
        const last = files.length - 1;
        const bytes = Buffer.from(files[last]!);
        const at = sector * 512;
        bytes.fill(0, at);
        const found = lastIn(known, last, at);
        if (at >= bytes.length || found === undefined || found.at < 100) return;
        expectKnown(files.with(-1, bytes), found, found.at < at);
      }),
      { seed, numRuns: 1_000 },
    );
  });

  test('with a wrong byte anywhere is refused with its place, or read without loss of what was committed', async () => {
    let refused = 0;
    await fc.assert(
      fc.property(steps, fc.nat(), fc.integer({ min: 1, max: 255 }), (given, place, change) => {
        const { files, known } = logOf(given);
        const file = place % files.length;
        const bytes = Buffer.from(files[file]!);
        const at = Math.floor(place / files.length) % bytes.length;
        bytes[at]! ^= change;
        // The database has what was committed.
        const { commit, index, term } = known.at(-1)!;
        try {
          const log = read(files.with(file, bytes), commit);
          expect(log.last.index).toBeGreaterThanOrEqual(commit);
          if (file < files.length - 1) expect(log.last).toEqual({ index, term });
        } catch (error) {
          if (!(error instanceof DamagedLog)) throw error;
          refused++;
          // A wrong length shows at the next record, and lost records show where the next file begins.
          const found = Number.parseInt(error.place.file, 10);
          const end = known.find((each) => each.file === file && each.at > at)!.at;
          if (found === file) expect(error.place.at).toBeLessThan(end + 8);
          else expect([found, error.place.at]).toEqual([file + 1, 0]);
        }
      }),
      { seed, numRuns: 3_000 },
    );
    expect(refused).toBeGreaterThan(1_000);
  });
});

describe('the log of a member', () => {
  /** One file with these records behind its head. */
  const fileOf = (...more: readonly (readonly [number, Uint8Array])[]): Buffer => {
    const records = new LogRecords();
    records.add(record.checksum);
    records.add(record.metadata, metadata);
    for (const [kind, content] of more) records.add(kind, content);
    return records.bytes();
  };
  const snapshot = (index: number, term: number) => [record.snapshot, encodeMessage([1, index], [2, term])] as const;
  const normal = (index: number, data: Uint8Array = new Uint8Array(0)) =>
    [record.entry, entryOf(entry.normal, 3, index, data)] as const;
  const state = (commit: number) => [record.state, encodeMessage([1, 3], [2, self], [3, commit])] as const;

  test('that got a snapshot from the leader ends with it, and goes on behind it', () => {
    expect(read([fileOf(snapshot(0, 0), snapshot(900, 2))]).last).toEqual({ index: 900, term: 2 });
    expect(read([fileOf(snapshot(0, 0), snapshot(900, 2), normal(901))]).last).toEqual({ index: 901, term: 3 });
  });

  test('tells who was a voter and who a learner at its last snapshot', () => {
    const members = encodeMessage([1, 5n], [1, self], [2, 6n]);
    const { members: found } = read([fileOf([record.snapshot, encodeMessage([1, 900], [2, 2], [3, members])])]);
    expect([...found]).toEqual([
      [5n, change.add],
      [self, change.add],
      [6n, change.addLearner],
    ]);
    expect(othersIn(read([fileOf([record.snapshot, encodeMessage([1, 900], [2, 2], [3, members])])]), [7n])).toEqual([
      7n,
      5n,
      6n,
    ]);
  });

  test.each<[string, Buffer, number, RegExp]>([
    ['without entries', fileOf(snapshot(0, 0), normal(1), normal(5)), 0, /the entries up to 4 are missing/],
    ['that ends before what was committed', fileOf(snapshot(0, 0), normal(1), state(2)), 0, /had committed entry 2/],
    ['that ends before what its database has', fileOf(snapshot(0, 0), normal(1)), 3, /had committed entry 3/],
    ['with a record of an unknown type', fileOf(snapshot(0, 0), [9, metadata]), 0, /unknown type 9/],
    ['without a record', Buffer.alloc(4096), 0, /it has no first record/],
  ])('%s is refused', (_, file, applied, why) => {
    expect(() => read([file], applied)).toThrow(why);
  });

  test('of two members is refused', () => {
    const other = new LogRecords();
    other.add(record.checksum);
    other.add(record.metadata, encodeMessage([1, 1n], [2, 7n]));
    expect(() => read([fileOf(snapshot(0, 0)), other.bytes()])).toThrow(DamagedLog);
  });

  test('tells whether an entry that its database lacks lets clients in', () => {
    const disarm = (id: string) => encodeMessage([10, encodeMessage([1, 2], [2, BigInt(`0x${id}`)], [3, 2])]);
    const shut = [snapshot(0, 0), normal(1, shutRequest)];
    const opened = [...shut, normal(2, disarm(shutId)), normal(3)];
    expect(read([fileOf(...opened)], 1).isDisarmed).toBe(true);
    expect(read([fileOf(...opened)], 2).isDisarmed).toBe(false);
    expect(read([fileOf(...opened, normal(2))]).isDisarmed).toBe(false);
    expect(read([fileOf(...shut, normal(2, disarm('beef')))]).isDisarmed).toBe(false);
  });

  test('tells whether clients are kept out by its last entry, and how many changes its database may lack', () => {
    const put = encodeMessage([4, encodeMessage([1, Buffer.from('k')])]);
    const before = [snapshot(0, 0), normal(1, put), normal(2, put), normal(3), normal(4, put)];
    expect(read([fileOf(...before)], 1)).toMatchObject({ writes: 2, isShut: false });
    expect(read([fileOf(...before, normal(5, shutRequest))], 4)).toMatchObject({ writes: 0, isShut: true });
    expect(read([fileOf(...before, normal(5, shutRequest), normal(6))])).toMatchObject({ isShut: false });
  });
});
