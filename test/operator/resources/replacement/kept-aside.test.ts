/** The cluster's record of what its members keep aside, and what they are told of it. */

import { describe, expect, test } from '@jest/globals';
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { RaftRestore } from '../../../../src/api/restore.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { CONFIRMED } from '../../../../src/operator/resources/labels.ts';
import type { Remembered } from '../../../../src/operator/resources/replacement/kept-aside.ts';
import { keepingOrder, keptAside, pastRestores } from '../../../../src/operator/resources/replacement/kept-aside.ts';
import { clusterOf, condition, formedStatus, now, recoveryOf, restoreOf } from '../objects.ts';

const [earlier, soon, inAMonth] = ['2026-11-22T01:00:00Z', '2026-11-22T03:00:00Z', '2026-12-22T01:00:00Z'];
const serving = { ...formedStatus, sizeBytes: 5_000, conditions: [condition('Available', 'True', 'QuorumServes')] };
const members = ['c-0', 'c-1'];

/** A restore that has taken the cluster from lineage `from` to `to`. */
function restore(name: string, from: number, to: number, more: object = {}, metadata: object = {}): Live<RaftRestore> {
  const replacement = {
    step: 'Opening',
    since: earlier,
    lineage: { number: to },
    before: { lineage: from, revision: 90, members },
    ...more,
  };
  const made = restoreOf({ snapshotName: 'n' }, { startTime: earlier, completionTime: earlier, replacement } as never);
  return { ...made, metadata: { ...made.metadata, name, uid: `uid-of-${name}`, ...metadata } };
}

function recovery(from: number, to: number, metadata: object = {}) {
  const replacement = {
    step: 'Opening',
    since: earlier,
    lineage: { number: to },
    before: { lineage: from, revision: 70 },
  } as const;
  const made = recoveryOf({}, { startTime: earlier, completionTime: earlier, replacement });
  return { ...made, metadata: { ...made.metadata, ...metadata } };
}

function next(status: Partial<RaftClusterStatus>, more: Partial<Remembered> = {}, metadata: object = {}) {
  const cluster = clusterOf('c', {}, { ...serving, ...status }, metadata);
  const input = { cluster, lineage: status.lineage, configured: {}, restores: [], recoveries: [], ...more };
  const entries = keptAside(input, now);
  return { entries, order: keepingOrder(input, entries), past: pastRestores(input) };
}

const first = restore('first', 1, 2, { undoUntil: inAMonth });
const afterFirst = next({}, { lineage: 2, restores: [first] }).entries!;
const confirmed = { annotations: { [CONFIRMED]: 'yes' } };

test('a cluster whose data were never replaced has no record', () =>
  expect(next({})).toEqual({ entries: undefined, order: undefined, past: undefined }));

describe('what a restore has replaced', () => {
  test('is listed with its size, its time and the members that have it', () =>
    expect(afterFirst).toEqual([
      {
        lineage: 1,
        revision: 90,
        sizeBytes: 5_000,
        since: earlier,
        until: inAMonth,
        record: 'RaftRestore/first',
        uid: 'uid-of-first',
        members,
      },
    ]));

  test('keeps the version that wrote it after the members have changed theirs', () => {
    const { entries } = next({ version: '3.7.5' }, { lineage: 2, restores: [first] });
    expect(next({ version: '3.6.18', lineage: 2, keptAside: entries }).entries).toMatchObject([{ version: '3.7.5' }]);
  });

  test('has no time while the restore runs, and cannot be given up', () => {
    const { status, ...rest } = restore('first', 1, 2, { step: 'Replacing' }, confirmed);
    const restores = [{ ...rest, status: { ...status, completionTime: undefined } }];
    const operation = { type: 'Restore', holder: 'RaftRestore/first', since: earlier } as const;
    expect(next({ operation }, { lineage: 2, restores }).order).toEqual({ below: 2, keep: [1] });
  });

  test('stays when the restore is deleted', () =>
    expect(next({ lineage: 2, keptAside: afterFirst }).entries).toEqual(afterFirst));

  test('keeps its time when a later restore fails, whose attempt is not kept', () => {
    const restores = [first, restore('second', 2, 4, { failure: 'it broke' })];
    const { entries, order, past } = next({ lineage: 2, keptAside: afterFirst }, { lineage: 4, restores });
    expect(entries?.map(({ lineage, until }) => [lineage, until])).toEqual([
      [1, inAMonth],
      [2, '2026-11-23T01:00:00Z'],
    ]);
    expect(order).toEqual({ below: 4, keep: [1, 2] });
    expect(past?.map(({ name }) => name)).toEqual(['first']);
  });

  test('goes alone when a user confirms that restore, and only once the status says so', () => {
    const restores = [first, restore('second', 2, 3, { undoUntil: soon }, confirmed)];
    const both = [...afterFirst, { lineage: 2, since: earlier, until: soon, uid: 'uid-of-second' }];
    const { entries, order } = next({ lineage: 3, keptAside: both }, { restores });
    expect([entries, order?.keep]).toEqual([afterFirst, [1, 2]]);
    expect(next({ lineage: 3, keptAside: entries }, { restores }).order?.keep).toEqual([1]);
  });

  const over = [{ lineage: 1, since: earlier, until: earlier }];
  test.each<[string, Partial<RaftClusterStatus>, number]>([
    ['ends when its time is over', {}, 0],
    ['but not while the cluster does not serve', { conditions: [] }, 1],
    [
      'nor while a restore may rely on it',
      { operation: { type: 'Restore', holder: 'RaftRestore/x', since: earlier } },
      1,
    ],
  ])('%s', (_, status, count) => expect(next({ lineage: 2, keptAside: over, ...status }).entries).toHaveLength(count));
});

describe('what a recovery has left behind', () => {
  const { entries, order } = next({}, { lineage: 4, recoveries: [recovery(1, 4)] });

  test('is one entry without a time', () => {
    expect(entries).toMatchObject([{ lineage: 1, lastLineage: 3, record: 'RaftRecovery/y' }]);
    expect(order).toEqual({ below: 4, keep: [1, 2, 3] });
  });

  test.each<[string, Partial<Remembered>, string | undefined, number]>([
    ['stays when the recovery is deleted', {}, undefined, 1],
    ['goes when a user confirms the recovery', { recoveries: [recovery(1, 4, confirmed)] }, undefined, 0],
    ['goes when a user confirms its lineages on the cluster', {}, '3', 0],
    ['stays if the cluster names a lower lineage', {}, '2', 1],
    ['stays if the cluster names no number', {}, 'yes', 1],
  ])('%s', (_, more, value, count) => {
    const annotations = value === undefined ? {} : { [CONFIRMED]: value };
    expect(next({ lineage: 4, keptAside: entries }, more, { annotations }).entries).toHaveLength(count);
  });
});

test('a cluster that was created again keeps what is on its disks, whatever time an old restore has', () => {
  const restores = [restore('old', 1, 2, { undoUntil: earlier })];
  const { entries, order, past } = next({}, { lineage: 2, restores }, { creationTimestamp: '2026-11-22T02:00:00Z' });
  expect(entries).toEqual([{ lineage: 1, since: '2026-11-22T02:14:00Z' }]);
  expect([order, past]).toEqual([{ below: 2, keep: [1] }, undefined]);
});

test('a restore that the status does not record can be undone, and older data keep the time that members were told', () => {
  const released = restore('old', 2, 3, {
    undoUntil: soon,
    lineage: { number: 3, members },
    before: { lineage: 2, revision: 90 },
  });
  const { entries, past } = next({ lineage: 3 }, { restores: [released], configured: { keepAsideUntil: soon } });
  expect(entries).toMatchObject([
    { lineage: 1, until: soon },
    { lineage: 2, until: soon, members, record: 'RaftRestore/old' },
  ]);
  expect(past).toMatchObject([{ name: 'old', lineage: 3, from: { lineage: 2, revision: 90 } }]);
});

test('a cluster remembers its last 32 restores, each once', () => {
  const restores = Array.from({ length: 40 }, (_, at) => restore(`r${at}`, at + 1, at + 2, { undoUntil: soon }));
  const { past } = next({ lineage: 41 }, { restores });
  expect(past?.map(({ name }) => name)).toEqual(restores.slice(8).map(({ metadata }) => metadata.name));
  expect(next({ lineage: 41, pastRestores: past }, { restores }).past).toEqual(past);
});

test('a clock that is ahead ends no entry early', () => {
  const keptAside = [{ lineage: 1, since: earlier, until: earlier }];
  expect(next({ lineage: 2, keptAside }, { clockAheadMs: -2 * 3_600_000 }).entries).toEqual(keptAside);
});

test('a recovery that goes on with the data of a failed restore keeps them', () => {
  const configured = { keepAside: { below: 4, keep: [1] } };
  const { order } = next(
    { lineage: 4, keptAside: afterFirst },
    { lineage: 5, configured, recoveries: [recovery(2, 5)] },
  );
  expect(order).toEqual({ below: 5, keep: [1, 2, 3, 4] });
});
