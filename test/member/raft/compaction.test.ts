import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  compactThrough,
  growthBy,
  snapshotDelay,
  snapshotDue,
  snapshotDueByApplied,
  snapshotDueByGrowth,
} from '../../../src/member/raft/compaction.ts';
import { asIndex, asTerm } from '../../../src/member/raft/types.ts';

const due = (last: number, snapshot: number, threshold: number) =>
  snapshotDue(asIndex(last), asIndex(snapshot), threshold);
const through = (first: number, last: number, snapshot: number, trailing: number) =>
  compactThrough(asIndex(first), asIndex(last), asIndex(snapshot), trailing);

describe('when a snapshot is due', () => {
  test.each([
    [8191, 0, false],
    [8192, 0, true],
    [8193, 0, true],
    [108191, 100000, false],
    [108192, 100000, true],
  ])('HR-12 last %i, snapshot %i: %p, at the threshold exactly', (last, snapshot, expected) => {
    expect(due(last, snapshot, 8192)).toBe(expected);
  });

  test('HR-36 D12 a log that ends before the snapshot never asks for one', () => {
    expect(due(0, 500, 8192)).toBe(false);
    expect(due(499, 500, 0)).toBe(false);
    expect(due(500, 500, 0)).toBe(false);
  });

  test('RA-02 depends on the applied entries: only beyond the count', () => {
    expect(snapshotDueByApplied(asIndex(10000), asIndex(0), 10000)).toBe(false);
    expect(snapshotDueByApplied(asIndex(10001), asIndex(0), 10000)).toBe(true);
  });

  test.each([
    [15, 0, false],
    [16, 0, true],
    [16, 15, true],
    [99, 100, false],
    [100, 100, true],
    [127, 4000, false],
    [128, 4000, true],
  ])('RA-23 by growth of %i MiB, when the last one had %i MiB: %p', (grown, last, expected) => {
    expect(snapshotDueByGrowth(grown << 20, last * 2 ** 20)).toBe(expected);
  });

  test('RA-23 counts empty entries as growth of the log, too', () => {
    expect(growthBy({ term: asTerm(1), index: asIndex(1), kind: 'noop', data: new Uint8Array(0) })).toBe(256);
  });

  test('HR-11 has a random pause from [I, 2I) each time, and 0 means never', () => {
    expect(snapshotDelay(1000, () => 0)).toBe(1000);
    expect(snapshotDelay(1000, () => 0.999)).toBeLessThan(2000);
    expect(snapshotDelay(0, () => 0.5)).toBeNull();
  });
});

describe('how much of the log is deleted', () => {
  test.each([
    [1, 10, 10, 10, null],
    [1, 9, 9, 10, null],
    [1, 11, 11, 10, 1],
    [1, 100, 50, 10, 50],
    [1, 100, 95, 10, 90],
    [91, 100, 95, 10, null],
    [51, 100, 50, 10, null],
    [1, 100, 100, 0, 100],
  ])(
    'HR-27 HR-28 HR-30 D12 first %i last %i snapshot %i trailing %i: through %p',
    (first, last, snapshot, trailing, expected) => {
      expect(through(first, last, snapshot, trailing)).toBe(expected);
    },
  );

  test('HR-29 keeps at least the trailing entries, and everything after the snapshot', async () => {
    await fc.assert(
      fc.property(fc.nat(200), fc.nat(200), fc.nat(400), fc.nat(50), (base, length, snapshot, trailing) => {
        const end = through(base + 1, base + length, snapshot, trailing);
        if (end === null) return;
        expect(end).toBeGreaterThan(base);
        expect(end).toBeLessThanOrEqual(snapshot);
        expect(base + length - end).toBeGreaterThanOrEqual(trailing);
      }),
      { seed: 29, numRuns: 500 },
    );
  });

  test('GR-25 with 200 entries to keep, nothing is deleted at 200, and one entry at 201', () => {
    expect(through(1, 200, 200, 200)).toBeNull();
    expect(through(1, 201, 201, 200)).toBe(1);
  });
});
