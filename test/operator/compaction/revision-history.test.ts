import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { AnyCluster } from '../../../src/api/cluster.ts';
import type { RaftCompaction, RaftCompactionPolicy } from '../../../src/api/compaction.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { compactionRuns } from '../../../src/operator/backups/policy/compaction-policy.ts';
import {
  currentBefore,
  merge,
  RevisionMemory,
  sampleOf,
  since,
  thin,
} from '../../../src/operator/compaction/revision-history.ts';

const at = (seconds: number) => new Date(Date.UTC(2026, 10, 22) + seconds * 1000);
const sample = (seconds: number, revision: number) => sampleOf(revision, at(seconds));

describe('the revision some time ago', () => {
  const samples = [sample(0, 10), sample(60, 20), sample(120, 30)];

  test.each([
    ['the newest sample before that time counts', 180, 60, 30],
    ['one of exactly that second counts', 180, 120, 20],
    ['the oldest known', 180, 180, 10],
  ])('%s', (_, now, keepSeconds, revision) => {
    expect(currentBefore(samples, keepSeconds, at(now))).toMatchObject({ kind: 'known', sample: { revision } });
  });

  test('is unknown before the oldest sample, with the time from which it will be known', () => {
    expect(currentBefore(samples, 3600, at(180))).toEqual({ kind: 'unknown', from: at(3600) });
    expect(currentBefore([], 3600, at(180))).toEqual({ kind: 'unknown' });
  });

  test('is the lower one if sources contradict each other: too much history is kept, never too little', () => {
    expect(merge([sample(0, 10), sample(60, 25)], [sample(90, 20), sample(60, 22)])).toEqual([
      sample(0, 10),
      sample(60, 20),
      sample(90, 20),
    ]);
  });

  test('has its time rounded up to a full second', () => {
    expect(sampleOf(5, new Date(at(3).getTime() + 1)).time).toBe('2026-11-22T00:00:04Z');
  });
});

describe('memory', () => {
  const clusterOf = (uid: string, clusterId: string) =>
    ({ metadata: { uid }, status: { clusterId } }) as Live<AnyCluster>;
  const c = clusterOf('uid', 'c');
  /** A cluster that writes at its own rate, and whose revision is noted from time to time. */
  const life = fc.array(fc.record({ seconds: fc.integer({ min: 1, max: 600 }), writes: fc.nat(50) }), {
    minLength: 1,
    maxLength: 300,
  });

  test('never has a revision that is too high, and covers some days with few samples', async () => {
    await fc.assert(
      fc.property(life, fc.integer({ min: 1, max: 100_000 }), (steps, keepSeconds) => {
        const memory = new RevisionMemory();
        const truth: { seconds: number; revision: number }[] = [];
        let [seconds, revision] = [0, 1];
        for (const step of steps) {
          seconds += step.seconds;
          revision += step.writes;
          truth.push({ seconds, revision });
          memory.note(c, 'c', revision, at(seconds));
        }
        const known = currentBefore(memory.of(c), keepSeconds, at(seconds));
        const was = truth.findLast((one) => one.seconds <= seconds - keepSeconds);
        if (known.kind === 'known') expect(known.sample.revision).toBeLessThanOrEqual(was!.revision);
        expect(memory.of(c).length).toBeLessThan(400);
        // The age of a revision is known to within a thirtieth.
        const deep = truth.findLast((one) => one.seconds <= seconds - keepSeconds * (1 + 1 / 30) - 600);
        if (deep) expect(known).toMatchObject({ kind: 'known' });
        if (deep && known.kind === 'known') expect(known.sample.revision).toBeGreaterThanOrEqual(deep.revision);
      }),
      { seed: 20261122, numRuns: 300 },
    );
  });

  test('accepts new samples after one that a wrong clock dated into the future', () => {
    const memory = new RevisionMemory();
    const year = 365 * 86_400;
    memory.note(c, 'c', 100, at(year));
    memory.note(c, 'c', 500, at(0));
    memory.note(c, 'c', 900, at(7200));
    expect(currentBefore(memory.of(c), 3600, at(7200))).toEqual({ kind: 'known', sample: sample(0, 500) });
    const ofRun = { time: sample(year, 100).time, revision: 100 };
    const policy = {
      metadata: { name: 'p' },
      spec: { keepSeconds: 3600 },
      status: { clusterId: 'c', revisions: [sample(0, 500), ofRun] },
    } as unknown as Live<RaftCompactionPolicy>;
    const run = { status: { clusterId: 'c', startTime: at(7199).toISOString(), revision: 900 } };
    const observed = { policy, runs: [run as Live<RaftCompaction>] };
    expect(compactionRuns.steps?.(observed, new Set(), at(7200))).toEqual([
      { status: { clusterId: 'c', revisions: [sample(0, 500), sample(7200, 900)] } },
    ]);
  });

  test('is separate for two clusters, also if their members have the same cluster ID', () => {
    const memory = new RevisionMemory();
    const other = clusterOf('other', 'c');
    memory.note(c, 'c', 500, at(0));
    memory.note(other, 'c', 3, at(60));
    expect([memory.of(c), memory.of(other)]).toEqual([[sample(0, 500)], [sample(60, 3)]]);
    memory.keepOnly(new Set(['other']));
    expect([memory.of(c), memory.of(other)]).toEqual([[], [sample(60, 3)]]);
  });

  test('has two samples of a quiet time, however long that is', () => {
    const memory = new RevisionMemory();
    const changed = Array.from({ length: 10_000 }, (_, second) => memory.note(c, 'c', 5, at(second)));
    expect([changed[0], changed.lastIndexOf(true), memory.note(c, 'c', 6, at(10_000))]).toEqual([true, 0, true]);
    expect(memory.of(c)).toEqual([sample(0, 5), sample(9_999, 5), sample(10_000, 6)]);
  });

  test('of a cluster that changes between any two polls, has each poll of the last hour, and few of the days before', () => {
    const memory = new RevisionMemory();
    const end = 3 * 86_400;
    for (let second = 0; second < end; second++) memory.note(c, 'c', 1 + Math.floor(second / 3), at(second));
    const all = memory.ofAllLineages(c);
    expect(all.length).toBeLessThanOrEqual(2_600);
    const lagOf = (age: number) => {
      const { revision } = all.findLast(({ time }) => Date.parse(time) <= at(end - age).getTime())!;
      return end - age - (revision - 1) * 3;
    };
    for (let age = 1; age < 3_590; age += 7) expect(lagOf(age)).toBeLessThan(3);
    for (let age = 3_600; age < end; age += 1_001) expect(lagOf(age)).toBeLessThan(age / 100);
    expect(memory.of(c).length).toBeLessThanOrEqual(1_000);
  });

  test('keeps the samples of earlier lineages, and gives them to no archive and no compaction', () => {
    const memory = new RevisionMemory();
    const restored = clusterOf('uid', 'second');
    memory.note(c, 'c', 40, at(0));
    expect(memory.of(restored)).toEqual([]);
    memory.note(restored, 'second', 1_000_000_030, at(20));
    expect(memory.of(restored)).toEqual([sample(20, 1_000_000_030)]);
    expect(memory.ofAllLineages(restored)).toEqual([sample(0, 40), sample(20, 1_000_000_030)]);
    // An external cluster was given other data.
    memory.note(restored, 'third', 7, at(30));
    expect(memory.ofAllLineages(restored)).toEqual([sample(30, 7)]);
  });

  test('ignores a member that is behind for a minute, and then the lower revision counts', () => {
    const memory = new RevisionMemory();
    memory.note(c, 'c', 10, at(0));
    memory.note(c, 'c', 40, at(10));
    memory.note(c, 'c', 30, at(69));
    expect(memory.of(c)).toEqual([sample(0, 10), sample(10, 40)]);
    memory.note(c, 'c', 30, at(70));
    expect(memory.of(c)).toEqual([sample(0, 10), sample(10, 30), sample(70, 30)]);
  });

  test('keeps the newest sample when it is thinned out, and the needed ones when old ones are deleted', () => {
    const samples = Array.from({ length: 100 }, (_, minute) => sample(minute * 60, minute));
    const now = at(99 * 60);
    expect(thin(samples, now, 10).at(-1)).toEqual(samples.at(-1));
    expect(thin(samples, now, 10).length).toBeLessThan(40);
    expect(currentBefore(since(samples, 1800, now), 1800, now)).toEqual(currentBefore(samples, 1800, now));
    expect(since(samples, 1800, now)).toHaveLength(31);
  });
});
