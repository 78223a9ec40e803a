import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { KeyValue } from '../../../src/etcd/gen/kv.ts';
import { DeletionRuns } from '../../../src/tools/changes/deletion-runs.ts';

const record = (version: number, lease = '0') =>
  Buffer.from(
    KeyValue.encode({
      key: Buffer.from('k'),
      value: Buffer.alloc(0),
      createRevision: 1,
      modRevision: 1,
      lease,
      version,
    }).finish(),
  );
const kinds = {
  delete: { isDeletion: true, record: record(0) },
  create: { isDeletion: false, record: record(1) },
  update: { isDeletion: false, record: record(2) },
  lease: { isDeletion: false, record: record(2, '7') },
};

class Cluster {
  readonly runs = new DeletionRuns(0);
  revision = 0;
  time = 1_000_000;

  /** One revision, `afterMs` after the last. */
  change(kind: keyof typeof kinds, count = 1, afterMs = 10): this {
    this.time += afterMs;
    const change = { ...kinds[kind], revision: ++this.revision, sub: 0 };
    this.runs.add(Array(count).fill(change), this.time, this.time);
    return this;
  }

  list = () => this.runs.report(this.time).deletionRuns ?? [];
}

test('one request is a run of its revision and its time, for an hour', () => {
  const cluster = new Cluster().change('create', 500).change('delete', 400);
  const { time } = cluster;
  expect(cluster.change('update', 900).list()).toEqual([{ revision: 2, time, endTime: time, keys: 400 }]);
  expect(cluster.change('create', 400).list()).toHaveLength(1);
  expect(cluster.change('update', 1, 3_600_000).list()).toEqual([]);
});

test('the report tells after which revision no put had a lease, and knows nothing of skipped ones', () => {
  const cluster = new Cluster();
  const read = () => cluster.runs.report(cluster.time).noLeaseAfter;
  expect([cluster.change('create') && read(), cluster.change('lease').change('update') && read()]).toEqual([0, 2]);
  cluster.runs.skipTo(50);
  expect(read()).toBe(50);
});

test('a queue is no run, and does not move the beginning of one by more than two seconds', () => {
  const cluster = new Cluster();
  for (let job = 0; job < 5_000; job++) cluster.change('create').change('delete');
  expect(cluster.list()).toEqual([]);
  expect(cluster.time - cluster.change('delete', 100).list()[0]!.time).toBeLessThan(2_000);
});

test('a run begins no later than a loop, whatever other clients create meanwhile', () =>
  fc.assert(
    fc.property(fc.array(fc.boolean(), { maxLength: 40 }), fc.nat(3_000), (creations, pauseMs) => {
      const cluster = new Cluster().change('delete').change('create').change('update', 1, pauseMs);
      const first = cluster.revision + 1;
      for (let at = 0; at < 200; at++)
        if (creations[at]) cluster.change('delete').change('create');
        else cluster.change('delete');
      expect(cluster.list()).toHaveLength(1);
      expect(cluster.list()[0]!.revision).toBeLessThanOrEqual(first);
    }),
    { seed: 1 },
  ));

test('only the four largest runs are reported', () => {
  const cluster = new Cluster();
  for (const count of [900, 10, 50, 9, 30, 20, 15]) cluster.change('delete', count, 60_000);
  expect(cluster.list().map(({ keys }) => keys)).toEqual([900, 50, 30, 20]);
});
