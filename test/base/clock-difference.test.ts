import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { ClockDifference } from '../../src/base/clock-difference.ts';

function machine(aheadMs: number) {
  const state = { passed: 0, aheadMs };
  const trueTime = () => 1.8e12 + state.passed;
  const difference = new ClockDifference({ now: () => trueTime() + state.aheadMs, monotonic: () => state.passed });
  const ask = (thereMs = 2, backMs = 2, serverAheadMs = 0) => {
    const askedAt = state.passed;
    state.passed += thereMs;
    const date = new Date(trueTime() + serverAheadMs).toUTCString();
    state.passed += backMs;
    difference.note(date, askedAt);
  };
  const settle = () => {
    for (let at = 0; at < 11; at++, state.passed += 96) ask();
  };
  return { state, difference, ask, settle, errorMs: () => Math.abs(difference.aheadMs - state.aheadMs) };
}

test('a second of answers finds a difference to a tenth of a second, and slow answers never make it worse', async () => {
  const aheads = fc.oneof(fc.constant(0), fc.integer({ min: 1200, max: 1e9 }), fc.integer({ min: -1e9, max: -1200 }));
  const holds = fc.property(aheads, fc.array(fc.tuple(fc.nat(60_000), fc.nat(60_000))), (aheadMs, trips) => {
    const { ask, settle, errorMs } = machine(aheadMs);
    settle();
    for (const trip of trips) ask(...trip);
    expect(errorMs()).toBeLessThanOrEqual(aheadMs === 0 ? 0 : 110);
  });
  await fc.assert(holds, { seed: 1 });
});

test.each([
  [120_000, 0],
  [-120_000, 0],
  [0, -120_000],
])('a clock that is set from %i to %i ms ahead needs no new answer', (before, after) => {
  const { state, settle, errorMs } = machine(before);
  settle();
  state.aheadMs = after;
  expect(errorMs()).toBeLessThanOrEqual(110);
});

test('a jump forward is taken for sleep until an answer says otherwise, and an answer without a date says nothing', () => {
  const { state, difference, settle, errorMs } = machine(0);
  state.aheadMs = 3_600_000;
  difference.note('soon', 0);
  expect([difference.aheadMs, difference.jumpMs]).toEqual([0, 3_600_000]);
  settle();
  expect(errorMs()).toBeLessThanOrEqual(110);
});

test.each([
  [0, 'right'],
  [0, 'wrong'],
  [-120_000, 'right'],
  [-120_000, 'wrong'],
])(
  'one of three servers is 90 s ahead: a machine %i ms ahead keeps the time of the others, if it asks the %s one first',
  async (aheadMs, first) => {
    const { ask, difference, errorMs } = machine(aheadMs);
    ask(2, 2, first === 'wrong' ? 90_000 : 0);
    const errors = (await fc.sample(fc.noBias(fc.constantFrom(0, 0, 90_000)), { seed: 1, numRuns: 5000 })).map(
      (server) => {
        ask(2, 2, server);
        return { ms: errorMs(), isInDoubt: difference.isUncertain };
      },
    );
    const sureAt = errors.findIndex(({ isInDoubt }) => !isInDoubt);
    expect([sureAt >= 0, sureAt < 100]).toEqual([true, true]);
    expect(errors.slice(sureAt).filter(({ ms }) => ms > 1000)).toEqual([]);
  },
);

test('if the clock of the only server is set, the estimate is in doubt until it has followed', () => {
  const { ask, settle, difference } = machine(0);
  settle();
  let asked = 0;
  do ask(2, 2, 90_000);
  while (++asked < 100 && difference.isUncertain);
  expect([asked, Math.round(difference.aheadMs / 10_000)]).toEqual([30, -9]);
});
