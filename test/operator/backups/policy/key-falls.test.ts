/** A policy's plans in steps of 15 seconds, with the counts and the runs of deletions that a cluster would cause. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { turn } from '../../../../src/base/turn.ts';
import { KeyValue } from '../../../../src/etcd/gen/kv.ts';
import { withDefaults } from '../../../../src/etcd/requests.ts';
import { KeyCounts } from '../../../../src/operator/resources/key-drops/key-counts.ts';
import { DeletionRuns } from '../../../../src/tools/changes/deletion-runs.ts';
import { hoursAgo } from '../../resources/backups.ts';
import { interim, Story } from './policy-story.ts';

const SECOND = 1 / 3600;

/** Its next scheduled snapshot is days away. */
class Cluster extends Story {
  readonly counts = new KeyCounts();
  readonly runs = new DeletionRuns(100);
  readonly restoreTimes: object[] = [];
  revision = 100;
  interims = 0;
  lasting: number;
  leased: number;
  readonly hasChanges: boolean;

  constructor(lasting: number, leased: number, hasChanges: boolean) {
    super({ suspend: false, schedule: '0 0 1 * *', retention: { last: 3 } });
    [this.lasting, this.leased, this.hasChanges] = [lasting, leased, hasChanges];
    this.hoursToTake = SECOND;
    this.#takeSnapshot({}).wait(120);
  }

  get drop() {
    return this.policy.status?.keyDrops?.at(-1);
  }

  get #now(): number {
    return Date.parse(hoursAgo(-this.hour));
  }

  /** One request, which deletes keys if the number is negative. */
  change(keys: number, kind: 'lasting' | 'leased' = 'lasting'): this {
    this[kind] += keys;
    const created = withDefaults(KeyValue, { key: Buffer.from('k'), version: 1, lease: kind === 'leased' ? '7' : '0' });
    const record = Buffer.from(KeyValue.encode(created).finish());
    const change = { isDeletion: keys < 0, revision: ++this.revision, record };
    this.runs.add(Array(Math.abs(keys)).fill(change), this.#now, this.#now);
    return this;
  }

  putBack(created: number): this {
    const time = hoursAgo(-this.hour);
    this.restoreTimes.push({ time, startTime: time, created });
    return this.change(created).wait(60);
  }

  wait(seconds: number, meanwhile = () => {}): this {
    for (let second = 0; second < seconds; second += 15) {
      meanwhile();
      this.hour += 15 * SECOND;
      this.#count();
      const { restoreTimes } = this;
      const followed = this.hasChanges ? this.runs.report(this.#now) : undefined;
      this.observed = { counted: this.counts.of('n/c'), followed, restoreTimes };
      this.pass(0);
      for (; this.interims < this.created.length; this.interims++) this.#takeSnapshot(interim);
    }
    return this;
  }

  #count(): void {
    const [time, last, { revision }] = [this.#now, this.counts.of('n/c')?.counts.at(-1), this];
    const keys = this.lasting + this.leased;
    if (last?.revision === revision) this.counts.add('n/c', 'a', { ...last, time, isQuiet: true });
    else this.counts.add('n/c', 'a', { keys, revision, time, countedTime: time, isQuiet: false });
  }

  #takeSnapshot(metadata: object): this {
    const { lasting, leased, revision } = this;
    return this.takeWith({ keys: lasting + leased, leasedKeys: leased, revision, clusterId: 'a' }, metadata);
  }
}

describe.each([
  ['without archived changes', false],
  ['with archived changes', true],
])('%s', (_, hasChanges) => {
  const start = (lasting: number, leased = 0) => new Cluster(lasting, leased, hasChanges);

  test.each([
    [30, 300],
    [60, 150],
  ])('a loop of %i minutes is one drop, from its first deletion to its last', (minutes, each) => {
    const cluster = start(50_000);
    cluster.wait(minutes * 60, () => cluster.change(-each)).wait(900);
    expect(cluster.policy.status?.keyDrops).toMatchObject([
      { snapshotName: 'n1', keysAfter: 14_000, began: { revision: 101 } },
    ]);
  });

  test('a small deletion just before the large one belongs to the drop', () => {
    const cluster = start(100_000).change(-900).wait(30).change(-99_000).wait(120);
    expect(cluster.drop?.began).toMatchObject({ revision: 101, keys: 100_000 });
  });

  test('after a put-back and its acceptance, the next deletion is reported', () => {
    const cluster = start(1000).change(-995).wait(120).putBack(995).accept();
    expect(cluster.wait(600).alarm).toBeUndefined();
    expect(cluster.change(-995).wait(120).drop).toMatchObject({ keysBefore: 1000, keysAfter: 5 });
  });

  test('the notice ends if the application writes all its keys again, but not for nine in ten', () => {
    const cluster = start(1000).change(-995).wait(45).change(900).wait(300);
    expect(cluster.alarm).toBeDefined();
    expect(cluster.change(95).wait(120).alarm).toBeUndefined();
    expect(cluster.wait(600).interims).toBe(2);
  });

  test('if the keys of a put-back are deleted again, they do not count as back', () => {
    const cluster = start(1000).change(-995).wait(120).putBack(900);
    expect(cluster.policy.status?.missingKeys).toBe(95);
    expect(cluster.change(-900).wait(120).policy.status?.missingKeys).toBeUndefined();
    expect(cluster.alarm).toBeDefined();
  });

  test('new keys with a lease hide no deletion', () => {
    const cluster = start(1000, 100).change(600, 'leased').wait(60).change(-995).wait(120);
    expect(cluster.drop).toMatchObject({ keysBefore: 1000, keysAfter: 5 });
  });

  test('keys that had a lease are not missing after the put-back', () => {
    expect(start(1000, 100).change(-100, 'leased').change(-990).wait(120).putBack(990).alarm).toBeUndefined();
    const grown = start(1000, 100).change(50, 'leased').wait(60).change(-990).wait(120);
    expect(grown.change(-50, 'leased').putBack(990).alarm).toBeUndefined();
  });

  test.each([
    [0, 500, 490],
    [150, 900, 900],
  ])('keys that came since a snapshot of %i are guarded: %i more, and then %i fewer', (first, more, fewer) => {
    const cluster = start(first).change(more).wait(45).change(-fewer).wait(105);
    expect(cluster.drop).toMatchObject({ keysBefore: first + more, keysAfter: first + more - fewer });
    expect(cluster.wait(300).records.has(cluster.drop!.snapshotName)).toBe(true);
  });

  test.each([
    ['a scheduled snapshot', () => start(1000)],
    ['a first day', () => start(0).change(1000).wait(120)],
  ])('after %s, a snapshot for growth between two deletions takes no key off the list', (_, begin) => {
    const cluster = begin().change(-400);
    const { revision } = cluster;
    cluster.wait(60).change(1500, 'leased').wait(300).change(-1500, 'leased').change(-590).wait(300);
    expect(cluster.drop).toMatchObject({ keysBefore: 1000, keysAfter: 10, began: { revision } });
    expect(cluster.records.has(cluster.drop!.snapshotName)).toBe(true);
  });

  test('an import is guarded after hours with waves of leased keys', () => {
    const cluster = start(200);
    for (let wave = 0; wave < 60; wave++) cluster.change(300, 'leased').wait(30).change(-300, 'leased').wait(45);
    cluster.change(5000).wait(60).change(-5000).wait(120);
    expect(cluster.drop).toMatchObject({ keysBefore: 5200, keysAfter: 200 });
  });

  test('an import is guarded if the newest snapshot has leased keys that have gone', () => {
    const cluster = start(5).change(1000, 'leased').wait(60).change(-1000, 'leased').wait(600);
    expect(cluster.change(1500).wait(60).change(-1500).wait(120).drop).toMatchObject({ keysBefore: 1505 });
  });

  test('an import gets its first snapshot after 30 seconds, and the next at doubling pauses', () => {
    const cluster = start(0);
    const load = (seconds: number) => cluster.wait(seconds, () => cluster.change(1000)).interims;
    expect([load(30), load(15)]).toEqual([0, 1]);
    expect(load(900)).toBeLessThanOrEqual(5);
  });

  test.each([
    [0, 9],
    [100, 99],
  ])('%i keys and %i more get no snapshot', (first, more) => {
    expect(start(first).change(more).wait(120).interims).toBe(0);
  });

  test('a second deletion after a put-back has a date and a snapshot of its own', () => {
    const cluster = start(520).change(-500).wait(120).putBack(500).wait(60).change(-501);
    const { revision } = cluster;
    expect(cluster.wait(105).drop).toMatchObject({ keysBefore: 520, keysAfter: 19, began: { revision } });
  });

  test('waves of leased keys neither delay the notice of a deletion, nor date it later', () =>
    fc.assert(
      fc.property(fc.nat(12), fc.nat(4), fc.constantFrom(120, 300, 900), async (waves, deletedAt, size) => {
        await turn();
        const cluster = start(200);
        const step = (at: number) => cluster.change([size, 0, -size, 0, 0][at % 5]!, 'leased').wait(15);
        const steps = 5 * waves + deletedAt;
        for (let at = 0; at < steps; at++) step(at);
        const [{ revision }, time] = [cluster.change(-200), hoursAgo(-cluster.hour)];
        for (let at = steps; at < steps + 8; at++) step(at);
        const { began, ...drop } = cluster.drop!;
        expect(drop).toMatchObject({ keysBefore: 200, keysAfter: 0 });
        expect(began?.revision ?? 0).toBeLessThanOrEqual(revision);
        expect((began?.time ?? '') <= time).toBe(true);
      }),
      { seed: 2, numRuns: 10 },
    ));

  test('a queue that fills and drains gets its snapshots at doubling pauses', () => {
    const cluster = start(300);
    const counts = Array.from({ length: 30 }, () => cluster.change(-250).wait(60).change(250).wait(60).interims);
    // Each snapshot of the full queue lets the one of the next fall skip its pause.
    expect(counts[29]).toBeLessThanOrEqual(2 * 7);
    expect(counts[29]! - counts[14]!).toBeLessThanOrEqual(4);
  });
});

test.each([
  ['too few to explain the drop are not its beginning', 50, { revision: 102, isExact: true }],
  ['enough to explain a part of the drop make its list begin at the snapshot', 200, { revision: 101 }],
])('leases that have expired a while before, and are %s', (_, ended, expected) => {
  const cluster = new Cluster(1000, 300, true).change(-ended, 'leased').wait(900).change(-990).wait(120);
  const { revision, isExact } = cluster.drop!.began!;
  expect({ revision, isExact }).toEqual(expected);
});

test('after a put with a lease, no beginning is exact', () => {
  const cluster = new Cluster(1000, 0, true).change(1, 'leased').wait(60).change(-990).wait(120);
  expect(cluster.drop?.began).toMatchObject({ revision: 101 });
  expect(cluster.drop?.began?.isExact).toBeUndefined();
});

test('two deletions that are far apart have bounds, and no exact time', () => {
  const { began } = new Cluster(1000, 0, true).change(-200).wait(1800).change(-790).wait(120).drop!;
  expect([began?.revision, began?.isExact]).toEqual([101, undefined]);
});

test('keys with a lease that came after the snapshot do not count among those before a drop', () => {
  const cluster = new Cluster(200, 0, true).change(60, 'leased').wait(60);
  const { drop } = cluster.change(-60, 'leased').change(-180).wait(120);
  expect(drop).toMatchObject({ keysAfter: 20, began: { keys: 200 } });
  expect(cluster.putBack(180).alarm).toBeUndefined();
});
