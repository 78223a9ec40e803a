import { describe, expect, test } from '@jest/globals';
import { type Retention, retentionOf } from '../../../src/member/serve/auto-compaction.ts';

const minute = 60_000;
const hour = 60 * minute;

/**
 * One revision is written each minute, and the retention is asked as often as it wants. Returns when it compacts, and
 * up to which revision.
 * `leads`: the time from which this member is the leader.
 */
function compactions(
  make: (now: number, revision: number) => Retention,
  untilMs: number,
  leads = 0,
): [number, number][] {
  const revisionAt = (now: number): number => 1 + Math.floor(now / minute);
  const retention = make(0, revisionAt(0));
  const done: [number, number][] = [];
  for (let now = retention.everyMs; now <= untilMs; now += retention.everyMs) {
    const revision = retention.due(now, revisionAt(now), now >= leads);
    if (revision === undefined) continue;
    done.push([now / minute, revision]);
    retention.done(now, revision);
  }
  return done;
}

const periodic = (periodMs: number) => (now: number, revision: number) =>
  retentionOf({ mode: 'periodic', periodMs }, now, revision);

describe('automatic compaction', () => {
  test('keeps the revisions of the last period and one interval more, and begins after one period', () => {
    expect(compactions(periodic(hour), 3 * hour)).toEqual([
      [60, 1],
      [120, 55],
      [180, 115],
    ]);
  });

  test('with a period of a day runs every hour once a day has passed', () => {
    expect(compactions(periodic(24 * hour), 26 * hour)).toEqual([
      [1440, 1],
      [1500, 55],
      [1560, 115],
    ]);
  });

  test('is done by a new leader at once, and not by the other members', () => {
    expect(compactions(periodic(hour), 3 * hour, 130 * minute)).toEqual([[132, 67]]);
    expect(compactions(periodic(hour), 3 * hour, 4 * hour)).toEqual([]);
  });

  test('keeps a number of revisions', () => {
    const make = () => retentionOf({ mode: 'revision', revisions: 100 }, 0, 1);
    expect(compactions(make, 115 * minute)).toEqual([
      [100, 1],
      [105, 6],
      [110, 11],
      [115, 16],
    ]);
  });

  test('does not run again without new writes', () => {
    const retention = retentionOf({ mode: 'periodic', periodMs: hour }, 0, 7);
    const looks = Array.from({ length: 40 }, (_, i) => (i + 1) * retention.everyMs);
    const due = looks.map((now) => {
      const revision = retention.due(now, 7, true);
      if (revision !== undefined) retention.done(now, revision);
      return revision;
    });
    expect(due.filter((revision) => revision !== undefined)).toEqual([7]);
  });
});
