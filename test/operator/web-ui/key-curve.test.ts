/** The timeline's curve and warnings. Times are seconds. */
import { describe, expect, test } from '@jest/globals';
import type { KeyDrop } from '../../../src/api/key-drop.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { clusterDetails } from '../../../src/operator/screens/cluster-details.ts';
import { traceKeys } from '../../../src/operator/web-ui/browser/key-curve.ts';
import { warnOfDrop } from '../../../src/operator/web-ui/browser/restore-points.ts';
import { clusterOf, condition, formedStatus, policyOf, snapshotOf } from '../resources/objects.ts';

const NOW = 1_000_000;
const at = (seconds: number) => timestamp(new Date(seconds * 1000));
const conditions = [condition('Complete', 'True', 'Succeeded')];

type Seen = readonly [seconds: number, keys: number, revision: number];

function pastOf(snapshots: readonly Seen[], counts: readonly Seen[], keyDrops: KeyDrop[] = []) {
  const runs = snapshots.map(([seconds, keys, revision]) =>
    snapshotOf(`at-${seconds}`, {}, { completionTime: at(seconds), keys, revision, conditions }),
  );
  const counted = {
    clusterId: 'cafe',
    counts: counts.map(([seconds, keys, revision]) => {
      return { time: seconds * 1000, countedTime: seconds * 1000, keys, revision, isQuiet: true };
    }),
  };
  const policies = [policyOf({}, { keyDrops })];
  const around = { runs, policies, stores: [], ...(counts.length > 0 && { counted }) };
  return clusterDetails(clusterOf('c', {}, formedStatus), around, NOW);
}

type Past = ReturnType<typeof pastOf>;

/** Without repeats. */
const listKeys = (past: Past) =>
  traceKeys(past, NOW)
    .counts.map(({ keys }) => keys)
    .filter((keys, index, all) => keys !== all[index - 1]);
const warnAt = (past: Past, seconds: number, snapshot?: string) =>
  warnOfDrop(past, { time: seconds * 1000, snapshot }, NOW);

const began = { revision: 701, time: at(200), endTime: at(201), keys: 523, isExact: true };
const drop = { snapshotName: 'at-100', time: at(230), keysBefore: 400, keysAfter: 23, revision: 400, began };
const aroundDrop: Seen[] = [
  [100, 400, 400],
  [230, 23, 701],
];
const [lacks, mayBeGone, areGone] = [/^This point lacks any writes/, /may be gone already/, /are gone already/];

describe('the curve', () => {
  test('keeps a rise and a fall between two snapshots', () => {
    const past = pastOf(
      [
        [100, 150, 150],
        [400, 150, 1051],
      ],
      [
        [150, 150, 150],
        [200, 1050, 1050],
        [300, 150, 1051],
      ],
    );
    expect(listKeys(past)).toEqual([150, 1050, 150]);
    expect(traceKeys(past, NOW).falls).toMatchObject([{ before: { time: at(200) }, after: { time: at(300) } }]);
  });

  test('has no fall where keys came while a snapshot ran', () => {
    expect(
      listKeys(
        pastOf(
          [[100, 0, 1]],
          [
            [80, 0, 1],
            [90, 500, 501],
          ],
        ),
      ),
    ).toEqual([0, 500]);
  });

  test('has a dated drop once, also if a count has the second in which it began', () => {
    const past = pastOf(
      aroundDrop,
      [
        [190, 523, 700],
        [200, 23, 701],
      ],
      [drop],
    );
    expect(listKeys(past)).toEqual([400, 523, 23]);
    expect(traceKeys(past, NOW).falls).toMatchObject([{ isExact: true }]);
  });
});

test('each point before a deletion has a warning, since it may lack the last values', () => {
  const past = pastOf(aroundDrop, [], [drop]);
  for (let seconds = 100; seconds < 200; seconds++) expect(warnAt(past, seconds)).toMatch(lacks);
  expect(warnAt(past, 100, 'at-100')).toMatch(/^This snapshot lacks all writes/);
  expect(warnAt(past, 200)).toMatch(mayBeGone);
  expect(warnAt(past, 201)).toMatch(areGone);
  expect(warnAt(pastOf(aroundDrop, []), 150)).toBeUndefined();
});

test('a stretch that leases could explain is unknown, however many keys have one, and has a warning', () => {
  const unknown = { ...drop, began: { revision: 401, time: at(95), endTime: at(230), keys: 400 } };
  const past = pastOf(
    [
      [100, 5400, 400],
      [230, 5023, 701],
    ],
    [],
    [unknown],
  );
  expect(traceKeys(past, NOW).falls).toEqual([
    { before: { time: at(100), keys: 5400 }, after: { time: at(230), keys: 5023 }, isExact: false },
  ]);
  for (const seconds of [100, 150, 229]) expect(warnAt(past, seconds)).toMatch(mayBeGone);
  expect(warnAt(past, 100, 'at-100')).toMatch(/^This snapshot lacks all writes/);
});

describe('a second deletion after a put-back', () => {
  const counts: Seen[] = [
    [290, 23, 701],
    [300, 522, 710],
    [420, 522, 711],
    [430, 21, 712],
  ];

  test('has its own time and warnings, also if no snapshot has the keys that came back', () => {
    const past = pastOf([...aroundDrop, [460, 21, 712]], counts, [drop]);
    expect(listKeys(past)).toEqual([400, 523, 23, 522, 21]);
    expect(traceKeys(past, NOW).repeated).toMatchObject({ before: { time: at(420) }, after: { time: at(430) } });
    expect([250, 410, 425, 440].map((seconds) => warnAt(past, seconds))).toEqual(
      [areGone, lacks, mayBeGone, areGone].map((words) => expect.stringMatching(words)),
    );
  });

  test('is the reported one if it is a drop of its own', () => {
    const again = { ...began, revision: 712, time: at(424), endTime: at(425), keys: 522 };
    const second = { ...drop, snapshotName: 'at-340', time: at(460), keysBefore: 522, keysAfter: 21, began: again };
    const past = pastOf([...aroundDrop, [340, 522, 710], [460, 21, 712]], counts, [drop, second]);
    expect(listKeys(past)).toEqual([400, 523, 23, 522, 21]);
    expect(traceKeys(past, NOW)).toMatchObject({ reported: { before: { time: at(424) } }, repeated: undefined });
    expect(warnAt(past, 410)).toMatch(lacks);
  });
});
