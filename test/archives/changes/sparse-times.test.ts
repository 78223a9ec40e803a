import { expect, test } from '@jest/globals';
import { addSparsely } from '../../../src/archives/changes/sparse-times.ts';
import type { Moment } from '../../../src/archives/format/moment.ts';
import { firstSeen, type RevisionTime, reachedAt, resolveTime } from '../../../src/base/revision-times.ts';

/** About ten changes a second, and now and then a quiet quarter of an hour. */
function* makeSamples(count: number): Generator<RevisionTime> {
  for (let revision = 1, time = 0; revision <= count; revision++) {
    if (revision % 9_973 === 0) {
      time += 900_000;
      yield { time, revision: revision - 1 };
    }
    time += 1 + ((revision * 7_919) % 199);
    yield { time, revision };
  }
}

function collect(samples: Iterable<RevisionTime>, moment: Moment, until: number): RevisionTime[] {
  const times: RevisionTime[] = [];
  for (const sample of samples) addSparsely(times, sample, moment, until);
  return times;
}

const all = [...makeSamples(100_000)];

test('a week of ten changes a second leaves fewer samples than four hours have', () => {
  expect(collect(makeSamples(6_048_000), { kind: 'last' }, 6_048_000).length).toBeLessThan(144_000);
});

test('a short history keeps every sample', () => {
  expect(collect(all.slice(0, 20_000), { kind: 'last' }, 20_000)).toEqual(all.slice(0, 20_000));
});

test('the time and the revision that a user names stay exact, also in a quiet time', () => {
  const quiet = all.findLastIndex((one, at) => one.revision === all[at - 1]?.revision);
  for (const at of [30_001, 30_002, 55_555, 77_777, quiet - 1, quiet, quiet + 1]) {
    const { revision } = all[at]!;
    for (const time of [all[at]!.time - 1, all[at]!.time]) {
      const times = collect(all, { kind: 'time', time }, 100_000);
      const found = resolveTime(all, time);
      expect(resolveTime(times, time)).toEqual(found);
      expect(firstSeen(times, found.revision!)).toEqual(firstSeen(all, found.revision!));
    }
    const exact = firstSeen(all, revision);
    expect(firstSeen(collect(all, { kind: 'revision', revision }, 100_000), revision)).toEqual(exact);
    expect(firstSeen(collect(all, { kind: 'last' }, revision), revision)).toEqual(exact);
  }
});

test('any other time leads to a revision that was reached by then', () => {
  const times = collect(all, { kind: 'last' }, 100_000);
  expect(times.length).toBeLessThan(all.length / 2);
  for (const { time, revision } of all.filter((_, at) => at % 997 === 0)) {
    expect(reachedAt(times, time)!.revision).toBeLessThanOrEqual(revision);
    expect(reachedAt(times, time)!.revision).toBeGreaterThan(revision - 100);
  }
});
