/** Which objects are merged, deleted and copied: tables, and properties over random stores, clocks and pods. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { coverRevisions, findRuns } from '../../../../src/archives/changes/change-chain.ts';
import type { StoredChanges } from '../../../../src/archives/changes/list-changes.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../../src/base/time-units.ts';
import type { Base } from '../../../../src/tools/changes/keeping/list-bases.ts';
import { isMerged } from '../../../../src/tools/changes/keeping/merged-names.ts';
import {
  type ExpiryRules,
  planCopies,
  planExpiry,
  planMerges,
  planReplacements,
  type UnreadableReason,
} from '../../../../src/tools/changes/keeping/plan-keeping.ts';
import { baseOf, folder, objectOf, prefix, start } from './names.ts';

const at = (minutes: number) => start + minutes * MINUTE_MS;
const day = (days: number) => start + days * DAY_MS;
const week = { keepDays: 7 };
const held = (objects: readonly StoredChanges[], ...troubles: [StoredChanges, UnreadableReason][]) => ({
  objects,
  troubles: new Map(troubles.map(([{ key }, trouble]) => [key, trouble])),
});
const ranges = (objects: readonly StoredChanges[]) => objects.map(({ first, last }) => `${first}-${last}`).join(' ');

describe('merges', () => {
  const [a, b, marker, c] = [
    objectOf(2, 5, at(1)),
    objectOf(6, 9, at(2)),
    objectOf(10, 9, at(7)),
    objectOf(10, 11, at(59)),
  ];
  const small = [a, b, marker, c];
  const merged = objectOf(2, 11, at(59), { random: 'ffff0aaa', writtenAt: at(70) });
  const plan = (holdings: ReturnType<typeof held>, now: number, rules: ExpiryRules = week) =>
    planMerges(holdings, rules, now).map(({ objects, generation }) => `${ranges(objects)} as ${generation}`);
  const replaced = (holdings: ReturnType<typeof held>, now: number, rules: ExpiryRules = week) =>
    planReplacements(holdings, rules, now).flatMap(({ objects }) => objects);

  test.each([
    ['an hour that has just ended waits', held(small), 64, []],
    [
      'an hour that is over, with its markers',
      held([...small, objectOf(12, 12, at(61))]),
      65,
      ['2-5 6-9 10-9 10-11 as 0'],
    ],
    ['each side of a gap by itself', held([a, marker, c]), 65, ['2-5 as 0', '10-9 10-11 as 0']],
    ['an hour that is merged', held([...small, merged]), 99, []],
    ['what came late', held([merged, objectOf(11, 13, at(59))]), 99, ['11-13 as 0']],
    [
      'again for a damaged merged object',
      held([...small, merged], [merged, 'damaged']),
      99,
      ['2-5 6-9 10-9 10-11 as 1'],
    ],
    ['around an object of a newer format', held(small, [b, 'newer']), 65, ['2-5 as 0', '10-9 10-11 as 0']],
  ])('%s', (_, holdings, minute, expected) => expect(plan(holdings, at(minute))).toEqual(expected));

  test('small objects go half an hour after their merge, unless it cannot be read or they are of a newer format', () => {
    const all = [...small, merged];
    expect(replaced(held(all), at(99))).toEqual([]);
    expect(replaced(held(all), at(100))).toEqual(small);
    expect(replaced(held(all, [merged, 'damaged']), at(100))).toEqual([]);
    expect(replaced(held(all, [marker, 'newer']), at(100))).toEqual([a, b, c]);
  });

  test.each([
    [1, 1],
    [30, 2],
  ])('with lockDays %i, small objects stay for %i days', (lockDays, days) => {
    expect(replaced(held([...small, merged]), day(days), { ...week, lockDays })).toEqual([]);
    expect(replaced(held([...small, merged]), day(days) + 2 * HOUR_MS, { ...week, lockDays })).toEqual(small);
  });

  test('objects from before keepsBefore are neither merged nor deleted', () => {
    const rules = { ...week, keepsBefore: at(3) };
    expect(plan(held(small), at(65), rules)).toEqual(['10-9 10-11 as 0']);
    expect(replaced(held([...small, merged]), at(100), rules)).toEqual([marker, c]);
  });
});

describe('expiry', () => {
  /** One object for each day: day N has the revisions up to 10 N. */
  const days = (count: number, more: { folder?: string; random?: string } = {}) =>
    Array.from({ length: count }, (_, n) => objectOf(10 * n + 1, 10 * n + 10, day(n + 1), more));
  const plan = (
    objects: readonly StoredChanges[],
    bases: readonly Base[],
    rules: Partial<ExpiryRules> = {},
    now = day(12),
  ) => ranges(planExpiry(held(objects), bases, { ...week, ...rules }, now));
  const daily = Array.from({ length: 12 }, (_, n) => baseOf(10 * n + 5, day(n + 0.5)));

  test.each([
    ['with daily snapshots, a day later than keepDays', daily, {}, '1-10 11-20 21-30'],
    ['not behind the last snapshot before keepDays', [baseOf(15, day(1.5)), baseOf(85, day(8.5))], {}, '1-10'],
    ['changes before the first snapshot', [baseOf(85, day(8.5))], {}, '1-10 11-20 21-30'],
    ['a snapshot of another cluster is no base', [baseOf(5, day(0.5), { clusterId: 'c2' })], {}, '1-10 11-20 21-30'],
    ['a snapshot of an earlier history with a higher revision', [baseOf(35, day(-3)), baseOf(5, day(0.5))], {}, ''],
    ['a snapshot that was copied late', [baseOf(15, day(1.5), { writtenAt: day(11) })], {}, '1-10'],
    ['not while a restore reads the folder', daily, { heldFolders: [folder] }, ''],
    ['not from before keepsBefore', daily, { keepsBefore: day(2.5) }, '21-30'],
    [
      'also from before it, if the pod continues them',
      daily,
      { keepsBefore: day(2.5), ownFolder: folder },
      '1-10 11-20 21-30',
    ],
  ])('%s', (_, bases, rules, expected) => expect(plan(days(12), bases, rules)).toBe(expected));

  test('another history from before keepsBefore stays', () => {
    const ownFolder = `${prefix}c2/`;
    const objects = [...days(2), objectOf(1e9, 1e9, day(14), { folder: ownFolder })];
    expect(plan(objects, [], { ownFolder }, day(14))).toBe('1-10 11-20');
    expect(plan(objects, [], { ownFolder, keepsBefore: day(3) }, day(14))).toBe('');
  });

  test('a lock that is longer than keepDays is waited for', () => {
    expect(plan(days(12, { random: 'ffff0000' }), daily, { lockDays: 10 })).toBe('1-10');
  });

  test('the folder of an earlier lineage keeps its base while it has a moment within keepDays, and then goes whole', () => {
    const present = (n: number) => objectOf(1e9, 1e9, day(n), { folder: `${prefix}c2/` });
    const bases = [baseOf(5, day(0.5))];
    expect(plan([...days(5), present(12)], bases)).toBe('');
    expect(plan([...days(5), present(14)], bases, {}, day(14))).toBe('1-10 11-20 21-30 31-40 41-50');
  });

  test("a lost history keeps its changes for keepDays, whatever its successor's snapshots under the same ID are", () => {
    const present = objectOf(2, 99, day(12), { folder: `${prefix}c1-2/` });
    for (const revision of [1, 45, 99])
      expect(plan([...days(5), present], [baseOf(5, day(0.5)), baseOf(revision, day(5) + 1)])).toBe('');
  });

  test('a clock that is a year ahead, and a cluster that is away for a year, delete no more', () => {
    expect(plan(days(12), daily, {}, day(400))).toBe('1-10 11-20 21-30');
  });

  test.each([
    ['for as long as it has been full, whatever the clock says', daily, 1, '1-10 11-20 21-30 31-40'],
    ['up to what the last moment needs', daily.slice(0, 3), 30, '1-10 11-20'],
    ['not in favour of a cold snapshot', [daily[0]!, { ...daily[8]!, isCold: true }], 30, ''],
    ['not without a snapshot', [], 30, '1-10 11-20 21-30'],
  ])('changes age on a full store: %s', (_, bases, full, expected) =>
    expect(plan(days(12), bases, { fullForMs: full * DAY_MS }, day(400))).toBe(expected),
  );

  test('a cold snapshot with cold facts keeps the changes behind it', () => {
    expect(plan(days(12), [baseOf(0, day(1.5), { clusterId: '', isCold: true }), daily[8]!])).toBe('1-10');
  });

  test("another writer's history stays from the first minute, and then its earlier ones too", () => {
    const ownFolder = `${prefix}c2/`;
    const own = (n: number) => objectOf(2, 2, day(n), { folder: ownFolder });
    expect(plan([...days(12), own(12)], daily, { ownFolder })).toBe('');
    expect(plan([...days(12), ...days(1, { folder: `${prefix}c0/` }), own(11)], daily, { ownFolder })).toBe('');
  });

  test('an object of a newer format stays', () => {
    const objects = days(12);
    expect(ranges(planExpiry(held(objects, [objects[1]!, 'newer']), daily, week, day(12)))).toBe('1-10 21-30');
  });

  const skew = fc.integer({ min: -15 * MINUTE_MS, max: 15 * MINUTE_MS });
  const step = fc.record({
    minutes: fc.integer({ min: 5, max: 900 }),
    revisions: fc.nat(3),
    snapshot: fc.option(skew, { freq: 2, nil: undefined }).chain((by) => fc.constantFrom(by, undefined, undefined)),
    restore: fc.constantFrom(...Array<undefined>(25).fill(undefined), 'newId', 'sameId'),
  });

  test('no moment within keepDays loses its base, whatever restores there were and however the clocks differ', async () => {
    let deletions = 0;
    const rules = fc.record({ keepDays: fc.integer({ min: 1, max: 4 }), pod: skew, store: skew });
    const property = fc.property(
      fc.array(step, { minLength: 20, maxLength: 70 }),
      rules,
      (steps, { keepDays, ...by }) => {
        let [time, revision, id, beginning] = [start, 50, 1, 1];
        let objects: StoredChanges[] = [];
        const bases: (Base & { readonly folder: string })[] = [];
        const moments: { folder: string; revision: number; time: number }[] = [];
        const canRestore = (from: readonly StoredChanges[], moment: (typeof moments)[number]) => {
          const own = from.filter((one) => one.folder === moment.folder);
          const earlier = bases.filter((base) => base.folder === moment.folder && base.revision <= moment.revision);
          return earlier.some((base) => coverRevisions(own, base.revision, moment.revision));
        };
        for (const { minutes, revisions, snapshot, restore } of steps) {
          if (restore === 'newId') [id, beginning, revision] = [id + 1, 1, revision + 1000];
          if (restore === 'sameId') [beginning, revision] = [beginning + 1, Math.max(2, revision - 20)];
          const own = `${prefix}c${id}${beginning === 1 ? '' : `-${beginning}`}/`;
          time += minutes * MINUTE_MS;
          objects.push(
            objectOf(revision + 1, revision + revisions, time + by.pod, { folder: own, writtenAt: time + by.store }),
          );
          for (let left = revisions; left >= 0; left--) moments.push({ folder: own, revision: revision + left, time });
          revision += revisions;
          const more = { clusterId: `c${id}`, writtenAt: time + by.store };
          if (snapshot !== undefined) bases.push({ ...baseOf(revision, time + snapshot, more), folder: own });

          const expired = planExpiry(held(objects), bases, { keepDays }, time + by.pod);
          if (expired.length === 0) continue;
          deletions += expired.length;
          const left = objects.filter((one) => !expired.includes(one));
          const kept = moments.filter((moment) => moment.time >= time - keepDays * DAY_MS);
          expect(kept.filter((moment) => canRestore(objects, moment) && !canRestore(left, moment))).toEqual([]);
          objects = left;
        }
      },
    );
    await fc.assert(property, { seed: 48, numRuns: 150 });
    expect(deletions).toBeGreaterThan(1000);
  });
});

describe('two pods', () => {
  /** What one follower writes: objects of a few revisions, and markers. */
  const stream = fc.record({
    skewMinutes: fc.integer({ min: -10, max: 10 }),
    sizes: fc.array(fc.nat(3), { minLength: 1, maxLength: 25 }),
  });
  const move = fc.record({ pod: fc.nat(1), minutes: fc.nat(25), dies: fc.nat(9), random: fc.nat(0xfff) });

  test('lose no revision, in whatever order they act on old lists and die, and leave only merged objects in the end', async () => {
    const moves = fc.array(move, { minLength: 30, maxLength: 150 });
    const property = fc.property(fc.tuple(stream, stream), moves, (streams, schedule) => {
      const store = new Set<StoredChanges>();
      for (const { skewMinutes, sizes } of streams) {
        let last = 1;
        for (const [n, size] of sizes.entries()) {
          store.add(objectOf(last + 1, last + size, at(7 * n + skewMinutes), { writtenAt: at(7 * n) }));
          last += size;
        }
      }
      const describeRuns = () => findRuns([...store]).map(({ first, last, safeUntil }) => ({ first, last, safeUntil }));
      const whole = describeRuns();
      let now = at(180);
      let random = 0;
      /** Yields after each call to the store. */
      function* tidy(skewMs: number) {
        const listed = held([...store]);
        yield;
        for (const { merged, objects } of planReplacements(listed, week, now + skewMs)) {
          if (!store.has(merged)) continue;
          for (const object of objects) yield store.delete(object);
        }
        for (const { objects } of planMerges(listed, week, now + skewMs)) {
          const [run] = findRuns(objects.filter((one) => store.has(one)));
          yield;
          if (run === undefined) continue;
          const name = { random: `ffff0${random.toString(16).padStart(3, '0')}`, writtenAt: now };
          const merged = objectOf(run.first, run.last, run.safeUntil, name);
          if (![...store].some(({ key }) => key === merged.key)) store.add(merged);
        }
      }
      const begin = (pod: number) => tidy(streams[pod]!.skewMinutes * MINUTE_MS);
      const pods = [begin(0), begin(1)];
      for (const one of schedule) {
        [now, random] = [now + one.minutes * MINUTE_MS, one.random];
        if (one.dies === 0 || pods[one.pod]!.next().done) pods[one.pod] = begin(one.pod);
        expect(describeRuns()).toEqual(whole);
      }
      for (let round = 0; round < 3; round++) {
        now += HOUR_MS;
        Array.from(tidy(0));
      }
      expect(describeRuns()).toEqual(whole);
      expect([...store].filter((one) => !isMerged(one))).toEqual([]);
      expect(new Set([...store].map(({ key }) => key.slice(0, -13))).size).toBe(store.size);
    });
    await fc.assert(property, { seed: 48, numRuns: 80 });
  });
});

describe('copies', () => {
  const [a, b, next] = [objectOf(2, 5, at(1)), objectOf(6, 9, at(2)), objectOf(10, 11, at(61))];
  const merged = objectOf(2, 9, at(2), { random: 'ffff0aaa' });
  const ownMerged = objectOf(2, 9, at(2), { random: 'ffff0123' });

  test.each([
    ['all that it lacks', held([a, b, next]), held([a]), [b, next]],
    ['a merged object in place of its small ones', held([a, b, merged, next]), held([a]), [merged, next]],
    ['nothing that the store has merged itself', held([a, b, merged]), held([ownMerged]), []],
    ['the small ones of a damaged merged object', held([a, b, merged], [merged, 'damaged']), held([]), [a, b]],
    ['again what is damaged in the copy', held([merged]), held([merged], [merged, 'damaged']), [merged]],
  ])('%s', (_, home, copy, expected) => {
    expect(planCopies(home, { ...copy, bases: [], ...week }, at(99))).toEqual(expected);
  });

  test("not what has expired by the copy's own days and snapshots", () => {
    const home = held([a, b, objectOf(10, 11, day(5))]);
    const plan = (bases: readonly Base[]) => ranges(planCopies(home, { ...held([]), bases, keepDays: 1 }, day(5)));
    expect([plan([baseOf(9, at(3))]), plan([baseOf(5, at(1))])]).toEqual(['10-11', '6-9 10-11']);
  });
});
