import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { ChangeEntry } from '../../../src/archives/changes/change-object.ts';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';
import { type Cut, Ledger } from '../../../src/tools/changes/ledger.ts';
import { canFollow, pickWitnesses } from '../../../src/tools/changes/witnesses.ts';

const recordOf = (createRevision: number, modRevision: number, version: number, value = 'v'): Buffer => {
  const fields = { key: Buffer.from('k'), createRevision, modRevision, version, value: Buffer.from(value), lease: '0' };
  return Buffer.from(KeyValue.encode(fields).finish());
};
const changeAt = (revision: number, isDeletion = false, sub = 0): ChangeEntry => ({
  revision,
  sub,
  isDeletion,
  record: recordOf(5, revision, 3),
});
const newLedger = () => new Ledger({ clusterId: 'a', folder: 'f/', revision: 1, safeUntil: 0, witnesses: [] });
const readingAt = (time: number, revision: number) => ({ time, at: time, revision });

test('objects follow one another, and none is safe until a time at which the cluster had more', async () => {
  const steps = fc.array(fc.constantFrom('write', 'write', 'receive', 'read', 'cut'), { maxLength: 80 });
  await fc.assert(
    fc.property(steps, (story) => {
      const ledger = newLedger();
      const revisionAt = [1];
      const cuts: Cut[] = [];
      for (const [before, step] of story.entries()) {
        const [time, revision] = [before + 1, revisionAt[before]! + (step === 'write' ? 1 : 0)];
        revisionAt.push(revision);
        if (step === 'receive' && ledger.revision < revision) ledger.add([changeAt(ledger.revision + 1)], time);
        if (step === 'read') ledger.noteReading(readingAt(time, revision));
        const cut = step === 'cut' ? ledger.cut(3) : undefined;
        if (cut !== undefined) cuts.push(cut);
      }
      for (const [at, { first, last, safeUntil, changes, times }] of cuts.entries()) {
        expect(first).toBe((cuts[at - 1]?.last ?? 1) + 1);
        expect(changes.length).toBe(last - first + 1);
        expect(revisionAt[safeUntil]).toBeLessThanOrEqual(last);
        for (const { time, revision } of times) expect(revisionAt[time]).toBeGreaterThanOrEqual(revision);
      }
    }),
    { seed: 1, numRuns: 300 },
  );
});

test('an idle cluster gets a marker at first, and then seldom', () => {
  const ledger = newLedger();
  const markers = [0, 100, 300, 301, 400].filter((time) => {
    ledger.noteReading(readingAt(time, 1));
    return ledger.cut(300) !== undefined;
  });
  expect(markers).toEqual([0, 301]);
});

test('the first change after a quiet time tells how long it was quiet, and times do not go back with the clock', () => {
  const ledger = newLedger();
  ledger.noteReading(readingAt(500, 1));
  ledger.add([changeAt(2)], 503);
  ledger.add([changeAt(3)], 100);
  expect(ledger.cut(0)!.times).toEqual([
    { time: 500, revision: 1 },
    { time: 503, revision: 3 },
  ]);
});

test.each([
  ['the same record', false, recordOf(5, 10, 3), true],
  ['none', false, undefined, true],
  ['a later version', false, recordOf(5, 12, 4), true],
  ['one that was created again', false, recordOf(11, 11, 1), true],
  ['an earlier version', false, recordOf(5, 8, 2), false],
  ['another value', false, recordOf(5, 10, 3, 'other'), false],
  ['the same version at a later revision', false, recordOf(5, 12, 3), false],
  ['another creation before it', false, recordOf(7, 12, 9), false],
  ['one that was created after its deletion', true, recordOf(11, 11, 1), true],
  ['one that was never deleted', true, recordOf(5, 12, 9), false],
])('after a witness, %s', (_, isDeletion, record, isPossible) => {
  expect(canFollow(pickWitnesses([changeAt(10, isDeletion)], [])[0]!, record)).toBe(isPossible);
});

test('of a key that one transaction writes and deletes, only its absence is a witness', () => {
  expect(pickWitnesses([changeAt(10), changeAt(10, true, 1)], [])).toEqual([
    { key: Buffer.from('k'), revision: 10, put: undefined, existedBefore: false },
  ]);
});

test('a change in the millisecond of a reading keeps the end of the quiet time', () => {
  const ledger = newLedger();
  ledger.noteReading(readingAt(500, 1));
  ledger.add([changeAt(2)], 500);
  expect(ledger.cut(0)!.times.map(({ revision }) => revision)).toEqual([1, 2]);
});

test.each([
  ['was quiet', 1, { time: 300_000, revision: 1 }, undefined],
  ['has changed', 3, { time: 300_001, revision: 2 }, [{ from: 1000, until: 300_002 }]],
])(
  'a new pod notes an undated stretch only for what it catches up on: the cluster %s',
  (_, revision, sample, undated) => {
    const ledger = new Ledger({ clusterId: 'a', folder: 'f/', revision: 1, safeUntil: 1000, witnesses: [] });
    ledger.noteReading(readingAt(300_000, revision));
    for (const at of [1, 2, 3]) ledger.add([changeAt(1 + at)], 300_000 + at);
    expect([ledger.cut(0)!.times[0], ledger.notes.undated]).toEqual([sample, undated]);
  },
);
