/**
 * What policies and snapshots do once other data have taken the place of a cluster's data. A revision here is a second
 * since the start.
 */
import { describe, expect, test } from '@jest/globals';
import type { RaftCluster, RaftClusterStatus } from '../../../src/api/cluster.ts';
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { clusterOf, policyOf, snapshotOf } from '../resources/objects.ts';
import { type End, type Flow, live, type World } from './world.ts';

const statusOf = (world: World) => world.server.one<RaftCluster>('RaftCluster', 'c')!.status!;
const tell = (world: World, status: RaftClusterStatus) =>
  void world.server.tell(world.server.one('RaftCluster', 'c')!, { ...statusOf(world), ...status });

const renew =
  (lineage: number, more: RaftClusterStatus = {}) =>
  (world: World) =>
    tell(world, { lineage, clusterId: `id-${lineage}`, ...more });

/** A restore has ended that went back to the revision of one minute, from that of another. */
const restore = (name: string, toMinute: number, fromMinute: number) => (world: World) => {
  const { lineage = 1, pastRestores = [] } = statusOf(world);
  const time = timestamp(new Date(world.clock.now()));
  const from = { lineage, revision: fromMinute * 60 };
  const past = { name, uid: name, time, source: '', lineage: lineage + 1, revision: toMinute * 60, from };
  renew(lineage + 1, { pastRestores: [...pastRestores, past] })(world);
};

const snapshotsIn = (world: World) => world.server.all('RaftSnapshot') as readonly Live<RaftSnapshot>[];
const cluster = (world: World) => world.apply(clusterOf('c'));
const policy =
  (spec: object = {}) =>
  (world: World) =>
    world.apply(policyOf({ schedule: '0 0 * * *', ...spec }));
const failure = { error: { code: 'STORE_FAILED', message: 'no answer', permanent: false } };

describe.each<[string, () => End | undefined]>([
  ['never ends', () => undefined],
  ['ends after each write', () => ({ writes: 1, awayMs: 0 })],
])('when the operator %s', (_, ends) => {
  /** The minute in which each snapshot was created, and the data that it has. */
  async function taken(acts: Flow['acts'], minutes = 30): Promise<string[]> {
    const { world } = await live({ acts: { 0: cluster, ...acts }, minutes }, ends);
    return snapshotsIn(world).map(
      ({ metadata, status }) => `${metadata.creationTimestamp.slice(14, 16)} ${status?.clusterId ?? 'failed'}`,
    );
  }

  test('a policy takes one snapshot of each new lineage, once the lock is free', async () => {
    const operation = { type: 'Restore', since: '2026-11-22T02:05:00Z' } as const;
    const acts = {
      1: policy(),
      5: renew(2, { operation }),
      10: (world: World) => tell(world, { operation: undefined }),
      20: renew(3),
    };
    expect(await taken(acts)).toEqual(['01 cafe', '10 id-2', '20 id-3']);
  });

  test('a suspended policy takes it when it is resumed', async () => {
    const resume = (world: World) => world.edit('RaftSnapshotPolicy', 'p', { spec: { suspend: false } });
    expect(await taken({ 1: policy({ suspend: true }), 5: renew(2), 15: resume })).toEqual(['15 id-2']);
  });

  test('it is taken again two minutes after it has failed', async () => {
    const fail = (world: World) => world.nodes.outcomes.set('p-29921885-save', failure);
    expect(await taken({ 1: policy(), 2: fail, 5: renew(2) })).toEqual(['01 cafe', '05 failed', '07 id-2']);
  });

  test('it gets the name of the next minute if this one has had a snapshot, and the schedule goes on', async () => {
    const acts = { 1: policy({ schedule: '*/10 * * * *' }), 10: renew(2) };
    expect(await taken(acts, 25)).toEqual(['01 cafe', '10 cafe', '11 id-2', '20 id-2']);
  });

  test('a scheduled snapshot of the new data makes it needless', async () => {
    const pause = (suspend: boolean) => (world: World) => world.edit('RaftSnapshotPolicy', 'p', { spec: { suspend } });
    const acts = { 1: policy({ schedule: '10 * * * *' }), 2: pause(true), 5: renew(2), 15: pause(false) };
    expect(await taken(acts)).toEqual(['01 cafe', '15 id-2']);
  });

  test('a new policy takes one of a restored cluster, unless the store has its present data', async () => {
    const byHand = (world: World) => world.apply(snapshotOf('by-hand'));
    expect(await taken({ 1: byHand, 3: renew(2), 5: policy() })).toEqual(['01 cafe', '05 id-2']);
    expect(await taken({ 1: renew(2), 3: byHand, 5: policy() })).toEqual(['03 id-2']);
  });

  const snapshots: Flow['acts'] = {
    0: cluster,
    1: (world) => world.apply(snapshotOf('good')),
    5: (world) => {
      world.apply(snapshotOf('bad'));
      world.apply(snapshotOf('bad-away', { storeName: 'away', copyOf: 'bad' }));
    },
    10: restore('oops', 3, 10),
    12: (world) => world.apply(snapshotOf('later')),
  };

  /** What the status of each snapshot says, and what is beside its archive. */
  async function notes(acts: Flow['acts']) {
    const { world } = await live({ acts: { ...snapshots, ...acts }, minutes: 30 }, ends);
    expect(world.server.all('Job').filter(({ metadata }) => metadata.name.endsWith('-note'))).toEqual([]);
    return Object.fromEntries(
      snapshotsIn(world).map(({ metadata, status }) => [
        metadata.name,
        [status?.givenUpBy, world.nodes.noted.get(status!.key!)?.givenUpBy],
      ]),
    );
  }
  const never = [undefined, undefined];
  const givenUp = { good: never, bad: ['oops', 'oops'], 'bad-away': ['oops', 'oops'], later: never };

  test('archives and copies that a restore gave up get a note in their stores, which outlives the cluster', async () => {
    expect(await notes({ 20: (world) => world.delete('RaftCluster', 'c') })).toEqual(givenUp);
  });

  test('an undo takes the note back, and gives up what was written in between', async () => {
    const takenBack = [undefined, ''];
    expect(await notes({ 15: restore('undo', 10, 15) })).toEqual({
      good: never,
      bad: takenBack,
      'bad-away': takenBack,
      later: ['undo', 'undo'],
    });
  });

  test('a note that the store does not take is tried again', async () => {
    const acts: Flow['acts'] = {
      9: (world) => world.nodes.outcomes.set('bad-note', failure),
      14: (world) => {
        expect(world.server.one<RaftSnapshot>('RaftSnapshot', 'bad')?.status?.givenUpBy).toBeUndefined();
        world.nodes.outcomes.clear();
      },
    };
    expect(await notes(acts)).toEqual(givenUp);
  });
});
