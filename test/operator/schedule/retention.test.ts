import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  ageless,
  expired,
  expiredForSpace,
  judge,
  type Kept,
  nextToGo,
  type Retention,
  zoneOf,
} from '../../../src/operator/schedule/index.ts';
import { goesByModel } from './retention-model.ts';

const now = new Date('2026-12-21T12:00:00Z');
const zone = zoneOf('Europe/Berlin');

/** A successful snapshot that is named after its time. */
const snapshot = (time: string, more: Partial<Kept> = {}): Kept => ({
  name: time,
  outcome: 'succeeded',
  at: new Date(time.length === 10 ? `${time}T02:30:00Z` : time),
  deleting: false,
  ...more,
});
const rules = (periods: object, more: Partial<Retention> = {}): Retention => ({
  last: 1,
  failed: 0,
  periods: { zone, ...periods },
  ...more,
});
const names = (snapshots: readonly Kept[]) => snapshots.map(({ name }) => name);
/** The names of the snapshots that stay, newest first, with the rules that keep them. */
const stay = (all: readonly Kept[], retention: Retention, at = now) =>
  [...judge(all, retention, at)].flatMap(([{ name }, reasons]) => (reasons.length > 0 ? [`${name} ${reasons}`] : []));

describe('retention by count', () => {
  const minute = (name: string, minutes: number, outcome: Kept['outcome'] = 'succeeded', deleting = false): Kept =>
    snapshot(name, { at: new Date(minutes * 60_000), outcome, deleting });

  test('deletes the oldest good snapshots beyond the count', () => {
    const all = [minute('b', 2), minute('d', 4), minute('a', 1), minute('c', 3)];
    expect(names(expired(all, { last: 2, failed: 0 }, now))).toEqual(['a', 'b']);
  });

  test('counts no failed snapshots, and keeps a few of them for users to look at', () => {
    const all = [minute('good', 1), minute('x', 2, 'ended'), minute('y', 3, 'ended'), minute('z', 4, 'ended')];
    expect(names(expired(all, { last: 1, failed: 1 }, now))).toEqual(['x', 'y']);
    expect(names(expired(all, { last: 1, failed: 0 }, now))).toEqual(['x', 'y', 'z']);
  });

  test('counts no snapshots that are being deleted', () => {
    const all = [minute('a', 1), minute('b', 2), minute('c', 3, 'succeeded', true)];
    expect(names(expired(all, { last: 2, failed: 0 }, now))).toEqual([]);
  });

  test.each([0, -5, Number.NaN])('never deletes the last good snapshot, even with a count of %p', (last) => {
    const all = [minute('a', 1), minute('b', 2), minute('c', 3, 'ended'), minute('d', 4, 'active')];
    expect(names(expired(all, { last, failed: 0 }, now))).toEqual(['a', 'c']);
  });

  test('takes the later name for the newer one if two were complete in the same second', () => {
    const all = [minute('p-29000001', 1), minute('p-29000002', 1)];
    expect(names(expired(all, { last: 1, failed: 0 }, now))).toEqual(['p-29000001']);
  });
});

describe('retention by periods', () => {
  test('keeps the newest snapshot of each, for as many as have any, and names the rules', () => {
    const all = ['2026-12-21', '2026-12-20', '2026-12-14', '2026-12-13', '2026-11-30', '2026-11-02', '2025-12-31'];
    expect(
      stay(
        all.map((day) => snapshot(day)),
        rules({ daily: 2, weekly: 3, monthly: 3, yearly: 2 }),
      ),
    ).toEqual([
      '2026-12-21 last,daily,weekly,monthly,yearly',
      '2026-12-20 daily,weekly',
      // This is a Sunday. The week after it, from the 14th on, ends with the 20th.
      '2026-12-13 weekly',
      '2026-11-30 monthly',
      '2025-12-31 monthly,yearly',
    ]);
  });

  test('does not count a day without a snapshot', () => {
    const all = ['2026-12-21', '2026-12-11', '2026-12-01', '2026-11-21'].map((day) => snapshot(day));
    expect(names(expired(all, rules({ daily: 3 }), now))).toEqual(['2026-11-21']);
  });

  test('counts a late snapshot for the day on which it was due', () => {
    const sunday = snapshot('late', { at: new Date('2026-12-20T23:40:00Z'), due: new Date('2026-12-20T22:45:00Z') });
    const monday = snapshot('on-time', { at: new Date('2026-12-21T22:50:00Z'), due: new Date('2026-12-21T22:45:00Z') });
    expect(stay([sunday, monday], rules({ daily: 2 }), new Date('2026-12-21T23:00:00Z'))).toEqual([
      'on-time last,daily',
      'late daily',
    ]);
  });

  test('uses the days of the time zone', () => {
    // These are 23:30 and 00:30 in Berlin, and the same day in London.
    const all = [snapshot('2026-07-01T21:30:00Z'), snapshot('2026-07-01T22:30:00Z')];
    expect(expired(all, rules({ daily: 2 }), now)).toEqual([]);
    expect(names(expired(all, rules({ daily: 2, zone: zoneOf('Europe/London') }), now))).toEqual([
      '2026-07-01T21:30:00Z',
    ]);
  });

  test('counts an hour that occurs twice as two hours', () => {
    const all = [snapshot('2026-10-25T00:30:00Z'), snapshot('2026-10-25T01:30:00Z')];
    expect(expired(all, rules({ hourly: 2 }), now)).toEqual([]);
  });

  test('treats 0 of a period like a missing rule', () => {
    const all = ['2026-12-21', '2026-12-20'].map((day) => snapshot(day));
    expect(names(expired(all, rules({ daily: 0 }), now))).toEqual(['2026-12-20']);
  });
});

describe('limits', () => {
  const days = ['2026-12-21', '2026-12-20', '2026-12-19', '2026-12-18'];

  test('snapshots that are older than the limit are deleted, except for the last good and the last verified one', () => {
    const all = days.map((day) => snapshot(day, { proven: day === '2026-12-18' }));
    const retention = rules({ daily: 30 }, { maxAgeDays: 1 });
    expect(stay(all, retention)).toEqual(['2026-12-21 last,daily', '2026-12-18 proven']);
    expect(stay(all, retention, new Date('2027-03-01T00:00:00Z'))).toEqual([
      '2026-12-21 last,daily',
      '2026-12-18 proven',
    ]);
  });

  test('snapshots beyond the total size are deleted from the oldest on, whatever their size', () => {
    const all = days.map((day, at) => snapshot(day, { sizeBytes: [40, 30, 20, 1][at] }));
    const retention = (maxTotalBytes: number) => rules({ daily: 30 }, { maxTotalBytes });
    expect(names(expired(all, retention(91), now))).toEqual([]);
    expect(names(expired(all, retention(80), now))).toEqual(['2026-12-18', '2026-12-19']);
    expect(names(expired(all, retention(1), now))).toEqual(['2026-12-18', '2026-12-19', '2026-12-20']);
  });

  test('snapshots that cannot be deleted count, too', () => {
    const all = days.map((day) => snapshot(day, { sizeBytes: 10, inUse: day === '2026-12-18' }));
    expect(names(expired(all, rules({ daily: 30 }, { maxTotalBytes: 30 }), now))).toEqual(['2026-12-19']);
  });
});

describe('snapshots that are never deleted', () => {
  test('one that is in use, and one that is locked, as long as it is', () => {
    const lockedUntil = new Date('2026-12-22T00:00:00Z');
    const all = [
      snapshot('2026-12-21'),
      snapshot('2020-01-02', { inUse: true }),
      snapshot('2020-01-01', { lockedUntil }),
    ];
    const retention = rules({}, { maxAgeDays: 1 });
    expect(stay(all, retention)).toEqual(['2026-12-21 last', '2020-01-02 in-use', '2020-01-01 locked']);
    expect(names(expired(all, retention, lockedUntil))).toEqual(['2020-01-01']);
    expect(nextToGo(all, retention, now, [])).toMatchObject({ snapshot: { name: '2020-01-01' }, at: lockedUntil });
  });

  test('the last good one of an earlier cluster with the same name', () => {
    const all = [
      snapshot('2026-12-21', { of: 'new' }),
      snapshot('2026-12-20', { of: 'new' }),
      snapshot('2026-12-19', { of: 'old' }),
      snapshot('2026-12-18', { of: 'old' }),
    ];
    expect(stay(all, rules({}, { maxAgeDays: 1, maxTotalBytes: 0 }))).toEqual([
      '2026-12-21 last',
      '2026-12-19 earlier',
    ]);
  });

  test('one with a time in the future: it replaces no other one, and none replaces it', () => {
    const all = [snapshot('2031-01-01'), snapshot('2031-01-02'), snapshot('2026-12-21'), snapshot('2026-12-20')];
    expect(stay(all, rules({}))).toEqual(['2031-01-02 undated', '2031-01-01 undated', '2026-12-21 last']);
  });

  test('one that a verification found bad stays as long as a good one, but does not replace one', () => {
    const spoilt = (day: string) => snapshot(day, { outcome: 'spoilt' });
    const all = [spoilt('2026-12-21'), snapshot('2026-12-20'), spoilt('2026-12-19'), snapshot('2026-12-18')];
    expect(stay(all, { last: 2, failed: 0 })).toEqual(['2026-12-21 failed', '2026-12-20 last', '2026-12-18 last']);
    expect(names(expired([spoilt('2026-12-21')], rules({}, { maxAgeDays: 1 }), new Date('2030-01-01')))).toEqual([]);
  });
});

describe('if there is no room', () => {
  test('the snapshot is deleted that the next one would replace, but never the last good one', () => {
    const all = ['2026-12-21', '2026-12-20', '2026-12-19'].map((day) => snapshot(day));
    expect(names(expiredForSpace(all, { last: 3, failed: 0 }, now))).toEqual(['2026-12-19']);
    expect(names(expiredForSpace(all, { last: 4, failed: 0 }, now))).toEqual([]);
    expect(names(expiredForSpace(all.slice(0, 1), { last: 1, failed: 0 }, now))).toEqual([]);
  });
});

describe('with any snapshots and rules', () => {
  const zones = ['Etc/UTC', 'Europe/Berlin', 'Asia/Kolkata', 'Australia/Lord_Howe', 'America/St_Johns'];
  const count = fc.integer({ min: 0, max: 5 });
  const retentions = fc.record({
    last: fc.integer({ min: 1, max: 5 }),
    failed: fc.integer({ min: 0, max: 3 }),
    periods: fc.record({
      zone: fc.constantFrom(...zones).map(zoneOf),
      hourly: count,
      daily: count,
      weekly: count,
      monthly: count,
      yearly: count,
    }),
    maxAgeDays: fc.option(fc.integer({ min: 1, max: 900 }), { nil: undefined }),
    maxTotalBytes: fc.option(fc.integer({ min: 0, max: 60 }), { nil: undefined }),
  });
  // Times that are close together or years apart. Some are in the same second, and some in the future.
  const minutes = fc.oneof(
    fc.integer({ min: 0, max: 300 }),
    fc.integer({ min: 0, max: 60 * 24 * 40 }),
    fc.integer({ min: -60 * 24 * 400, max: 60 * 24 * 1500 }),
  );
  const kept = fc
    .record({
      outcome: fc.constantFrom<Kept['outcome']>('succeeded', 'succeeded', 'succeeded', 'spoilt', 'ended', 'active'),
      ago: minutes,
      late: fc.integer({ min: 0, max: 600 }),
      deleting: fc.integer({ max: 9, min: 0 }).map((one) => one === 0),
      sizeBytes: fc.option(fc.integer({ min: 0, max: 9 }), { nil: undefined }),
      of: fc.constantFrom('a', 'a', 'b', undefined),
      proven: fc.boolean(),
      inUse: fc.constantFrom(false, false, false, true),
      lockedUntil: fc.constantFrom(undefined, undefined, new Date('2026-12-20'), new Date('2026-12-27')),
    })
    .map(({ ago, late, ...rest }) => {
      const at = new Date(now.getTime() - ago * 60_000);
      return { ...rest, at, due: new Date(at.getTime() - late * 60_000) };
    });
  const snapshots = fc.array(kept, { maxLength: 25 }).map((all) => all.map((one, at) => ({ ...one, name: `s${at}` })));

  test('the result equals that of a slow model that looks at one snapshot after another', async () => {
    await fc.assert(
      fc.property(snapshots, retentions, (all, retention) => {
        expect(names(expired(all, retention, now)).sort()).toEqual(goesByModel(all, retention, now).sort());
      }),
      { seed: 20, numRuns: 200 },
    );
  });

  test('good, verified, used and running snapshots are never lost, and a second look deletes nothing', async () => {
    await fc.assert(
      fc.property(snapshots, retentions, fc.boolean(), (all, retention, isFull) => {
        const gone = new Set<Kept>((isFull ? expiredForSpace : expired)(all, retention, now));
        const left = all.filter((one) => !gone.has(one));
        const isThere = (is: (one: Kept) => boolean) => {
          const before = all.filter((one) => one.outcome === 'succeeded' && !one.deleting && is(one));
          expect(before.length === 0 || before.some((one) => !gone.has(one))).toBe(true);
        };
        isThere(() => true);
        isThere(({ proven }) => proven === true);
        for (const one of gone) expect(one).toMatchObject({ inUse: false, deleting: false });
        for (const { outcome } of gone) expect(outcome).not.toBe('active');
        if (!isFull) expect(expired(left, retention, now)).toEqual([]);
      }),
      { seed: 21, numRuns: 200 },
    );
  });

  test('the next snapshot to be deleted is the first one that later runs delete', async () => {
    const runs = Array.from({ length: 15 }, (_, at) => new Date(now.getTime() + (at + 1) * 12 * 3_600_000));
    await fc.assert(
      fc.property(snapshots, retentions, (all, wanted) => {
        // A limit for the size is left out, since the sizes of future snapshots are unknown.
        const retention = { ...wanted, maxTotalBytes: undefined };
        const dated = all.filter(({ at, outcome }) => at <= now && outcome === 'succeeded');
        const said = nextToGo(dated, retention, now, runs);
        const without = (some: readonly Kept[], gone: readonly Kept[]) => some.filter((one) => !gone.includes(one));
        let there: readonly Kept[] = without(dated, expired(dated, retention, now));
        for (const at of runs) {
          const of = [...judge(there, retention, at).keys()][0]?.of;
          there = [...there, snapshot(`run-${at.toISOString()}`, { at, of })];
          const goes = expired(there, retention, at);
          const gone = goes.filter(({ name }) => !name.startsWith('run-'));
          if (gone.length > 0) {
            expect(said && said.at <= at).toBe(true);
            expect(names(gone)).toContain(said?.snapshot.name);
            return;
          }
          there = without(there, goes);
        }
        expect(said === undefined || said.at > runs.at(-1)!).toBe(true);
      }),
      { seed: 22, numRuns: 60 },
    );
  });
});

test('three years of nightly snapshots leave the expected ones, however often the clocks change', () => {
  let there: Kept[] = [];
  const retention = rules({ daily: 7, weekly: 4, monthly: 12, yearly: 10 }, { last: 3 });
  const begin = Date.parse('2024-01-01T01:30:00Z');
  let at = new Date(begin);
  for (let night = 0; night < 3 * 365; night += 1) {
    at = new Date(begin + night * 86_400_000);
    there = [...there, snapshot(at.toISOString())];
    const gone = new Set(expired(there, retention, at));
    there = there.filter((one) => !gone.has(one));
  }
  // 7 days, 4 weeks (one or two of which are among the days), 12 months, and the years before.
  expect(there.length).toBeGreaterThanOrEqual(20);
  expect(there.length).toBeLessThanOrEqual(24);
  expect(names(there).filter((name) => name.includes('-12-31'))).toEqual([
    '2024-12-31T01:30:00.000Z',
    '2025-12-31T01:30:00.000Z',
  ]);
});

describe('snapshots that archived changes build on', () => {
  const [HOUR, DAY] = [3_600_000, 86_400_000];
  const twoDays = rules({}, { momentDays: 2 });

  test('the newest of each day stays, and the newest before the window', () => {
    const all = ['18T06', '19T06', '19T11', '19T13', '19T18', '20T06', '20T18', '21T06'].map((time) =>
      snapshot(`2026-12-${time}:00Z`),
    );
    expect(stay(all, twoDays)).toEqual([
      '2026-12-21T06:00Z last,moments',
      '2026-12-20T18:00Z moments',
      '2026-12-19T18:00Z moments',
      '2026-12-19T11:00Z moments',
    ]);
  });

  test('the last one before a restore stays, and the first one after it', () => {
    const all = [
      snapshot('2026-12-20T01:00Z', { of: 'a' }),
      snapshot('2026-12-20T02:00Z', { of: 'b', isBase: true }),
      snapshot('2026-12-20T03:00Z', { of: 'b' }),
      snapshot('2026-12-20T04:00Z', { of: 'b' }),
    ];
    expect(stay(all, twoDays)).toEqual([
      '2026-12-20T04:00Z last,moments',
      '2026-12-20T02:00Z moments',
      '2026-12-20T01:00Z moments,earlier',
    ]);
  });

  test('the first one after a gap stays, even if it was taken before the gap was known', () => {
    const all = [10, 30, 40, 50].map((revision, at) => snapshot(`2026-12-20T0${at}:00Z`, { of: 'a', revision }));
    const gone = expired(all, { ...twoDays, gapEnds: [{ of: 'a', revision: 25 }] }, now);
    expect(gone.map(({ revision }) => revision)).toEqual([40]);
  });

  test('a limit on size removes them too, and a clock in doubt removes none', () => {
    const all = ['2026-12-01', '2026-12-02', '2026-12-20', '2026-12-21'].map((time) =>
      snapshot(time, { sizeBytes: 10 }),
    );
    expect(names(expired(all, { ...twoDays, maxTotalBytes: 20 }, now))).toEqual(['2026-12-01', '2026-12-02']);
    expect(expired(all, ageless(twoDays), now)).toEqual([]);
  });

  test('the forecast names the base that the next one replaces', () => {
    const all = ['2026-12-19', '2026-12-20', '2026-12-21'].map((time) => snapshot(time));
    expect(nextToGo(all, twoDays, now, [])).toEqual({ snapshot: all[0], at: new Date('2026-12-22T02:30:00Z') });
  });

  test('as time passes, every moment of the window keeps a snapshot since the gap before it, and few others stay', async () => {
    const steps = fc.array(
      fc.record({ hours: fc.integer({ min: 1, max: 30 }), isBase: fc.constantFrom(false, false, false, true) }),
      { maxLength: 60, size: 'max' },
    );
    const property = fc.property(steps, fc.integer({ min: 1, max: 5 }), (all, momentDays) => {
      let [time, kept] = [now.getTime(), [] as Kept[]];
      /** When each unbroken run of changes began. */
      const beginnings: number[] = [];
      for (const [at, step] of all.entries()) {
        time += step.hours * HOUR;
        const isBase = at === 0 || step.isBase;
        if (isBase) beginnings.push(time);
        kept.push(snapshot(new Date(time).toISOString(), { isBase }));
        const gone = expired(kept, rules({}, { momentDays }), new Date(time));
        kept = kept.filter((one) => !gone.includes(one));
        for (let moment = time - momentDays * DAY; moment <= time; moment += HOUR) {
          const since = beginnings.findLast((one) => one <= moment);
          if (since !== undefined)
            expect(kept.some(({ at }) => at.getTime() >= since && at.getTime() <= moment)).toBe(true);
        }
        expect(kept.filter((one) => !one.isBase).length).toBeLessThanOrEqual(momentDays + 2);
      }
    });
    await fc.assert(property, { seed: 48, numRuns: 20 });
  });
});

test.each<[string, Partial<Kept>[]]>([
  ['empty clusters', ['b', 'c', 'd'].map((of) => ({ of, revision: 1, keys: 0 }))],
  ['an empty etcd with its ID', [1, 2, 3].map(() => ({ of: 'a', revision: 1, keys: 0 }))],
  ['restores of its successor', [0, 1, 2].map((raises) => ({ of: `b${raises}`, raises, keys: 1 }))],
])('the last snapshot of a lost history is not pushed out by %s', (_, later) => {
  const lost = [8, 9].map((revision) => snapshot(`2026-12-0${revision}`, { of: 'a', revision, keys: 5 }));
  const kept = stay([...lost, ...later.map((one, at) => snapshot(`2026-12-1${at}`, one))], rules({}));
  expect(kept.at(-1)).toBe('2026-12-09 earlier');
});
