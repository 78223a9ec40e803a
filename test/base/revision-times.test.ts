import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { decodeMeta, encodeMeta } from '../../src/archives/format/meta.ts';
import { decodeTimes, encodeTimes, type RevisionTime, reachedAt, thinTimes } from '../../src/base/revision-times.ts';
import { sampleMeta } from '../archives/format/samples.ts';

const at = (seconds: number, revision: number): RevisionTime => ({ time: seconds * 1000, revision });

test('times are read as they were written, rounded up to seconds', async () => {
  const steps = fc.array(fc.tuple(fc.nat(1e6), fc.nat(1e9)), { maxLength: 50 });
  await fc.assert(
    fc.property(steps, (all) => {
      const sum = (part: 0 | 1, until: number) => all.slice(0, until + 1).reduce((total, one) => total + one[part], 0);
      const times = all.map((_, n) => ({ time: 1.8e12 + sum(0, n), revision: 1 + sum(1, n) }));
      const rounded = times.map((one) => ({ ...one, time: Math.ceil(one.time / 1000) * 1000 }));
      expect(decodeTimes(JSON.parse(JSON.stringify(encodeTimes(times))))).toEqual(rounded);
    }),
    { seed: 20261223 },
  );
  for (const strange of [undefined, null, 'x', [1], [1, -2], [1, 2.5], [1, 'x']])
    expect(decodeTimes(strange)).toEqual([]);
});

test('a revision counts from the first recorded time at which it existed', () => {
  const times = [at(10, 5), at(20, 9)];
  expect([9, 10, 19, 20, 99].map((seconds) => reachedAt(times, seconds * 1000)?.revision)).toEqual([
    undefined,
    5,
    5,
    9,
    9,
  ]);
});

test('an archive contains as many as its meta.json has room for', () => {
  const times = Array.from({ length: 300 }, (_, n) => at(1_800_000_000 + n * 60, 10_000 + n * 500));
  const meta = { ...sampleMeta(5), times };
  expect(decodeMeta(encodeMeta(meta)).times).toEqual(times);
  const small = encodeMeta(meta, 1_000);
  expect(small.length).toBeLessThan(1_000);
  const { times: some = [], raftsman } = decodeMeta(small);
  expect([some[0], some.slice(-5), raftsman]).toEqual([times[0], times.slice(-5), meta.raftsman]);
  const without = encodeMeta(sampleMeta(5));
  expect(encodeMeta(meta, without.length + 1)).toEqual(without);
});

test('thinning keeps the oldest sample and the newest ones, and invents none', async () => {
  const gaps = fc.array(fc.oneof(fc.nat(3), fc.nat(100_000)), { maxLength: 200, size: 'max' });
  await fc.assert(
    fc.property(gaps, fc.integer({ min: 4, max: 100 }), (all, most) => {
      let seconds = 0;
      const times = all.map((gap, n) => {
        seconds += gap;
        return at(seconds, n);
      });
      const kept = thinTimes(times, most);
      expect(kept.length).toBeLessThanOrEqual(most);
      expect(kept).toEqual(times.filter((one) => kept.includes(one)));
      const newest = -Math.floor(most / 2);
      expect([kept[0], kept.slice(newest)]).toEqual([times[0], times.slice(newest)]);
    }),
    { seed: 20261227 },
  );
});
