/** A policy's plans in steps of 15 seconds, with the counts and the runs of deletions that a cluster would cause. */
import { describe, expect, test } from '@jest/globals';
import { KeyCounts } from '../../../../src/operator/resources/key-drops/key-counts.ts';
import { DeletionRuns } from '../../../../src/tools/changes/deletion-runs.ts';
import { hoursAgo } from '../../resources/backups.ts';
import { interim, Story } from './policy-story.ts';

const SECOND = 1 / 3600;

/** Its next scheduled snapshot is years away. */
class Cluster extends Story {
  readonly counts = new KeyCounts();
  readonly runs = new DeletionRuns();
  readonly restoreTimes: object[] = [];
  revision = 100;
  interims = 0;
  lasting: number;
  leased: number;
  readonly hasChanges: boolean;

  constructor(lasting: number, leased: number, hasChanges: boolean) {
    super({ suspend: false, schedule: '0 0 29 2 *', retention: { last: 3 } });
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
    const deletion = { isDeletion: true, revision: ++this.revision };
    if (keys < 0 && this.hasChanges) this.runs.add(Array(-keys).fill(deletion), this.#now, this.#now);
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
      this.observed = { counted: this.counts.of('n/c'), deletionRuns: this.runs.list(this.#now), restoreTimes };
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

  test('new keys with a lease hide no deletion', () => {
    const cluster = start(1000, 100).change(600, 'leased').wait(60).change(-995).wait(120);
    expect(cluster.drop).toMatchObject({ keysBefore: 1000, keysAfter: 5 });
  });

  test('keys that had a lease are not missing after the put-back', () => {
    expect(start(1000, 100).change(-100, 'leased').change(-990).wait(120).putBack(990).alarm).toBeUndefined();
    const grown = start(1000, 100).change(50, 'leased').wait(60).change(-990).wait(120);
    expect(grown.change(-50, 'leased').putBack(990).alarm).toBeUndefined();
  });

  test('a queue that fills and drains gets its snapshots at doubling pauses', () => {
    const cluster = start(300);
    for (let round = 0; round < 30; round++) cluster.change(-250).wait(60).change(250).wait(60);
    expect(cluster.interims).toBeLessThanOrEqual(7);
  });
});

test('leases that have expired a while before are not the beginning', () => {
  const cluster = new Cluster(1000, 300, true).change(-200, 'leased').wait(900).change(-990).wait(120);
  expect(cluster.drop?.began).toMatchObject({ revision: 102, isExact: true });
});

test('two deletions that are far apart have bounds, and no exact time', () => {
  const { began } = new Cluster(1000, 0, true).change(-200).wait(1800).change(-790).wait(120).drop!;
  expect([began?.revision, began?.isExact]).toEqual([101, undefined]);
});
