/** The contents of a store between two counts, estimated from our own records. */

import { describe, expect, test } from '@jest/globals';
import type { RaftSnapshot } from '../../../../src/api/snapshot.ts';
import { keyOf, type Live } from '../../../../src/kube/objects.ts';
import { StoreTotals } from '../../../../src/operator/backups/store/own-archives.ts';
import { askStore } from '../../../../src/operator/backups/store/store-question.ts';
import { keyOfArchive } from '../../../../src/operator/resources/backups/archive-ownership.ts';
import { asDeletedIfExpired } from '../../../../src/operator/resources/stores/expired-snapshots.ts';
import { fakeDependencies } from '../../resources/fake-dependencies.ts';
import { condition, snapshotOf, storeOf, view } from '../../resources/objects.ts';

const at = (hour: number) => new Date(Date.UTC(2026, 10, 22, hour));

/** A snapshot of ten bytes that was taken at that hour. */
function taken(name: string, hour: number, more: { spec?: object; metadata?: object; status?: object } = {}) {
  const metadata = { uid: `${name}-23456789`, ...more.metadata };
  const spec = { deletionPolicy: 'Delete', ...more.spec };
  return snapshotOf(
    name,
    spec,
    {
      key: keyOfArchive(snapshotOf(name, spec, undefined, metadata)),
      sizeBytes: 10,
      completionTime: at(hour).toISOString(),
      conditions: [condition('Complete', 'True', 'Succeeded')],
      ...more.status,
    },
    metadata,
  );
}

const [a, b, c] = [taken('a', 1), taken('b', 2), taken('c', 3)];
const retained = taken('r', 4, { spec: { deletionPolicy: 'Retain' } });
const found = taken('f', 1, { status: { key: 'default/c/f-0badcafe.snap' } });
const saving = snapshotOf('saving', {}, { startTime: at(5).toISOString() });
const begun = snapshotOf('c', {}, { startTime: at(3).toISOString() }, { uid: c.metadata.uid });
const isGoing = { deletionTimestamp: at(5).toISOString() };
const going = taken('b', 2, { metadata: isGoing });
const locked = taken('b', 2, {
  metadata: isGoing,
  status: {
    conditions: [condition('Complete', 'True', 'Succeeded'), condition('Deleting', 'False', 'Locked')],
  },
});

type Records = readonly Live<RaftSnapshot>[];

/**
 * Counts a store that holds two archives while the records are `then`. Returns the contents after each further step of
 * the records.
 */
function after(then: Records, ...steps: readonly Records[]) {
  let records = then;
  const held = new StoreTotals(fakeDependencies({ views: { snapshots: { byIndex: () => records } } }).views);
  const store = storeOf();
  const key = keyOf(store);
  const counted = { count: 2, bytes: 20, newest: at(2) };
  held.now(key, store, counted);
  for (const step of steps) {
    records = step;
    held.now(key, store, counted);
  }
  const { count, bytes, newest } = held.now(key, store)!;
  return [count, bytes, newest?.getUTCHours()];
}

describe('two archives were counted, and since then', () => {
  test.each<[string, (number | undefined)[], Records, Records[]]>([
    ['nothing changed', [2, 20, 2], [a, b], [[a, b]]],
    ['one was added', [3, 30, 3], [a, b], [[a, b, c]]],
    ['the newest was deleted', [1, 10, 1], [a, b], [[a]]],
    ['both were deleted', [0, 0, undefined], [a, b], [[a], []]],
    [
      'one was added and deleted',
      [2, 20, 2],
      [a, b],
      [
        [a, b, c],
        [a, b],
      ],
    ],
    ['one is being deleted', [1, 10, 1], [a, b], [[a, going]]],
    ['one is being deleted, and locked', [2, 20, 2], [a, b], [[a, locked]]],
    [
      'one was added, and stayed when its record was deleted',
      [3, 30, 4],
      [a, b],
      [
        [a, b, retained],
        [a, b],
      ],
    ],
    ['a record was created for an archive that existed before', [2, 20, 2], [b], [[b, found]]],
    ['and that record was deleted', [2, 20, 2], [b], [[b, found], [b]]],
    ['a record without an archive was created', [2, 20, 2], [a, b], [[a, b, snapshotOf('n')]]],
  ])('%s', (_, expected, then, steps) => {
    expect(after(then, ...steps)).toEqual(expected);
  });
});

const expired = { 'raftsman.dev/expired': 'true' };
const missing = {
  conditions: [condition('Complete', 'True', 'Succeeded'), condition('Stored', 'False', 'ArchiveMissing')],
};

test.each<[string, number, object, object]>([
  ['has expired', 1, expired, {}],
  ['was only deleted', 2, {}, {}],
  ['has expired, and its archive is kept', 2, { ...expired, 'raftsman.dev/keep-archive': 'true' }, {}],
  ['has expired, and its archive belongs to another', 2, expired, { key: 'default/c/b-0badcafe.snap' }],
  ['has expired, and its archive was missing at the count', 2, expired, missing],
])('a snapshot that %s is gone before the next look: the store holds %d', (_, count, annotations, status) => {
  const snapshotWith = (annotations: object) =>
    taken('b', 2, { metadata: { labels: { 'raftsman.dev/policy': 'p' }, annotations }, status });
  let records: Records = [a, snapshotWith({})];
  const store = storeOf();
  const key = keyOf(store);
  const views = { snapshots: { byIndex: () => records }, stores: view(store) };
  const held = new StoreTotals(fakeDependencies({ views }).views);
  held.now(key, store, { count: 2, bytes: 20, newest: at(2) });
  records = [a];
  held.noteDeleted(key, asDeletedIfExpired(snapshotWith(annotations), Date.now()));
  expect(held.now(key, store)).toMatchObject({ count, bytes: 10 * count });
});

test.each<[string, Records, Records, number, number]>([
  ['saw an archive that was then deleted', [a, b], [a], 2, 1],
  ['saw an archive that was already being deleted', [a, going], [a], 2, 1],
  ['saw an archive that is still being deleted', [a, going], [a, going], 2, 1],
  ['came after a deletion', [a, b], [a], 1, 1],
  ['missed an archive that was then written', [a, b], [a, b, c], 2, 3],
  ['found an archive of another program', [a, b], [a, b], 3, 3],
  ['found more than a deletion explains', [a, b], [a], 7, 7],
  ['found that an archive is lost, beside a deletion', [a, b], [a], 0, 0],
  ['found an archive of another program, beside a new one', [a, b], [a, b, c], 4, 4],
  ['found an archive of another program, while a record came back', [a, b], [a, b, found], 3, 3],
  ['saw an archive whose snapshot is not complete yet', [a, b], [a, b, saving], 3, 2],
  ['found an archive of another program, while a snapshot waits', [a, b], [a, b, snapshotOf('n')], 3, 3],
  ['left out an archive that was being written', [a, b, begun], [a, b, c], 2, 3],
  ['left out an archive that was being written, and found that one is lost', [a, b, begun], [a, b, c], 1, 2],
  ['left out an archive that is still being written, and found another', [a, b, begun], [a, b, begun], 3, 3],
])('a count that %s', (_, atStart, atEnd, count, expected) => {
  expect(countAgain(atStart, atEnd, count)).toMatchObject({ count: expected, bytes: 10 * expected });
});

test('a count in another bucket replaces the total of the first', () => {
  const moved = storeOf('s', true, { s3: { bucket: 'other' } });
  expect(countAgain([a, b], [a], 2, moved)).toMatchObject({ count: 2, bytes: 20 });
});

/** The contents of a store that held `a` and `b`, after a count has found `count` archives. */
function countAgain(atStart: Records, atEnd: Records, count: number, store = storeOf()) {
  let records: Records = [a, b];
  const held = new StoreTotals(fakeDependencies({ views: { snapshots: { byIndex: () => records } } }).views);
  const key = keyOf(store);
  held.now(key, storeOf(), { count: 2, bytes: 20, newest: at(2) });
  records = atStart;
  held.noteCountStart(key, store);
  records = atEnd;
  return held.now(key, store, { count, bytes: 10 * count, newest: at(2) });
}

test('an operator that starts continues from the status that the last one wrote', () => {
  let records: Records = [a, b];
  const held = new StoreTotals(fakeDependencies({ views: { snapshots: { byIndex: () => records } } }).views);
  const archives = { count: 7, bytes: 70, newestTime: at(2).toISOString() };
  const store = { ...storeOf(), status: { archives } };
  expect(held.now(keyOf(store), store)).toEqual({ count: 7, bytes: 70, newest: at(2) });
  records = [a, b, c];
  expect(held.now(keyOf(store), store)).toEqual({ count: 8, bytes: 80, newest: at(3) });
  expect(held.now('default/other', storeOf('other'))).toBeUndefined();
});

test('a count is told first of the archives that are being written', () => {
  const failed = snapshotOf('failed', {}, { conditions: [condition('Failed', 'True', 'Failed')] });
  expect(askStore(storeOf(), [failed, a, saving, going], undefined).busy).toEqual(
    [saving, going, failed].map(keyOfArchive),
  );
});
