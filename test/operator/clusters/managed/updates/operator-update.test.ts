/** How clusters follow an update of the operator, and wait for each other. */
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import {
  type OperatorUpdate,
  SETTLE_MS,
  type UpdatePace,
  type UpdatingCluster,
  updatingClusterOf,
  waitsFor,
} from '../../../../../src/operator/clusters/managed/updates/operator-update.ts';
import { clusterOf, now } from '../../../resources/objects.ts';

const update = 'next';
const long = new Date(now.getTime() - 3_600_000).toISOString();
const is = (state: OperatorUpdate['state'], more: Partial<OperatorUpdate> = {}): OperatorUpdate => ({
  update,
  state,
  since: long,
  ...more,
});

const cluster = (key: string, state: OperatorUpdate['state'], isSmall = false): UpdatingCluster => ({
  key,
  isSmall,
  isStuck: state === 'Stuck',
  operatorUpdate: is(state),
});
const many = (count: number, state: OperatorUpdate['state']) =>
  Array.from({ length: count }, (_, at) => cluster(`ns/${state.toLowerCase()}-${at}`, state));
const why = (me: UpdatingCluster, others: readonly UpdatingCluster[], atOnce = 3) =>
  waitsFor(me, { update, atOnce, settleMs: SETTLE_MS, others } satisfies UpdatePace, now)?.why;

describe('a cluster begins', () => {
  const me = cluster('ns/me', 'Waiting');
  const small = cluster('ns/me', 'Waiting', true);

  test.each<[string, UpdatingCluster, readonly UpdatingCluster[], string | undefined]>([
    ['alone', me, [], undefined],
    ['while fewer than the limit are being updated', me, many(2, 'Replacing'), undefined],
    [
      'not beside as many as the limit',
      me,
      many(3, 'Replacing'),
      'ns/replacing-0, ns/replacing-1, ns/replacing-2 are being updated first',
    ],
    ['past one that is stuck', me, [...many(1, 'Stuck'), ...many(2, 'Replacing')], undefined],
    [
      'not once two are stuck and few are done',
      me,
      [...many(2, 'Stuck'), ...many(9, 'Done')],
      'replaced members do not come back in ns/stuck-0, ns/stuck-1, and no other cluster is updated before they do',
    ],
    ['past two that are stuck if many are done', me, [...many(2, 'Stuck'), ...many(10, 'Done')], undefined],
    ['with one member, once all larger ones are done', small, many(5, 'Done'), undefined],
    [
      'with one member, not before larger ones',
      small,
      [me],
      'clusters that go on serving during an update come first: ns/me',
    ],
    ['with one member, past a larger one that is stuck', small, many(1, 'Stuck'), undefined],
  ])('%s', (_, who, others, expected) => {
    expect(why(who, others)).toBe(expected);
  });

  test('again for each update: the result of an earlier one does not count', () => {
    const before = many(30, 'Done').map((one) => ({ ...one, operatorUpdate: is('Done', { update: 'last' }) }));
    expect(why(me, [...many(2, 'Stuck'), ...before])).toContain('do not come back');
  });

  test('never by itself if the limit is 0', () => {
    expect(why(me, [], 0)).toContain('--clusters-at-once=0');
  });

  test('with one member only after the others had time to report that they wait', () => {
    const fresh = { ...small, operatorUpdate: is('Waiting', { since: now.toISOString() }) };
    expect(waitsFor(fresh, { update, atOnce: 3, settleMs: SETTLE_MS, others: [] }, now)).toMatchObject({
      recheckMs: SETTLE_MS,
    });
  });

  test('and is stuck when a replaced member does not start, or takes very long', () => {
    const stuck = (state: OperatorUpdate['state'], since: string) =>
      updatingClusterOf(clusterOf('c'), is(state, { since }), now).isStuck;
    expect(stuck('Stuck', now.toISOString())).toBe(true);
    expect(stuck('Replacing', now.toISOString())).toBe(false);
    expect(stuck('Replacing', long)).toBe(true);
    expect(stuck('Waiting', long)).toBe(false);
  });
});

describe('for any clusters', () => {
  const fleet = fc.record({
    sizes: fc.array(fc.constantFrom(1, 1, 3, 3, 3, 5), { minLength: 1, maxLength: 30 }),
    atOnce: fc.integer({ min: 1, max: 5 }),
    seed: fc.array(fc.nat(), { minLength: 40, maxLength: 40 }),
  });

  /** Clusters reconcile in any order. `breaks` says whether a member of that cluster fails to come back. */
  function follow(
    { sizes, atOnce, seed }: typeof fleet extends fc.Arbitrary<infer T> ? T : never,
    breaks: (at: number) => boolean,
  ) {
    const all = sizes.map((size, at) => cluster(`ns/c-${at}`, 'Waiting', size < 3));
    const begun: number[] = [];
    let most = 0;
    for (let round = 0, idle = 0; idle < 2; round += 1) {
      const before = JSON.stringify(all);
      const order = all
        .map((_, at) => at)
        .sort((a, b) => ((seed[(a + round) % 40]! * 31 + a) % 97) - ((seed[(b + round) % 40]! * 31 + b) % 97));
      for (const at of order) {
        const me = all[at]!;
        if (me.operatorUpdate?.state === 'Replacing')
          all[at] = cluster(me.key, breaks(at) ? 'Stuck' : 'Done', me.isSmall);
        if (me.operatorUpdate?.state !== 'Waiting' || why(me, all.toSpliced(at, 1), atOnce) !== undefined) continue;
        all[at] = cluster(me.key, 'Replacing', me.isSmall);
        begun.push(at);
        most = Math.max(most, all.filter(({ operatorUpdate }) => operatorUpdate?.state === 'Replacing').length);
      }
      idle = JSON.stringify(all) === before ? idle + 1 : 0;
    }
    return { all, begun, most };
  }

  test('never more than the limit are updated at once, those of one member are last, and all are updated', async () => {
    await fc.assert(
      fc.property(fleet, (given) => {
        const { all, begun, most } = follow(given, () => false);
        expect(most).toBeLessThanOrEqual(given.atOnce);
        expect(all.every(({ operatorUpdate }) => operatorUpdate?.state === 'Done')).toBe(true);
        const sizes = begun.map((at) => given.sizes[at]! < 3);
        expect(sizes).toEqual(sizes.toSorted((a, b) => Number(a) - Number(b)));
      }),
      { seed: 17, numRuns: 200 },
    );
  });

  test('one with a problem of its own delays no other', async () => {
    await fc.assert(
      fc.property(fleet, fc.nat(29), (given, troubled) => {
        const { all } = follow(given, (at) => at === troubled % given.sizes.length);
        expect(all.filter(({ operatorUpdate }) => operatorUpdate?.state !== 'Done')).toHaveLength(1);
      }),
      { seed: 17, numRuns: 200 },
    );
  });

  test('an update that breaks every cluster reaches only the first few', async () => {
    await fc.assert(
      fc.property(fleet, (given) => {
        const { begun } = follow(given, () => true);
        expect(begun.length).toBeLessThanOrEqual(given.atOnce + 1);
      }),
      { seed: 17, numRuns: 200 },
    );
  });
});
