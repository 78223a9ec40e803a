/**
 * A member that answers late is shown as slow. The whole controller is tested, from the times of answers to the status.
 */
import { beforeEach, describe, expect, test } from '@jest/globals';
import { formedStatus } from '../../../resources/objects.ts';
import { ControllerWorld, urlOf } from '../controller-world.ts';

const ordinals = [0, 1, 2];
let world: ControllerWorld;
const until = (holds: () => boolean, maxMs: number) => world.until(holds, maxMs);
const stateOf = (member: string) => world.stateOf(member);

beforeEach(async () => {
  world = new ControllerWorld(formedStatus);
  await world.reconcile();
  await world.reconcile();
  await until(() => ordinals.every((at) => stateOf(`c-${at}`) === 'Serving'), 5_000);
  expect(world.cluster.status?.members?.map(({ state }) => state)).toEqual(Array(3).fill('Serving'));
});

describe('a member that answers late', () => {
  test.each([
    [1_100, 0],
    [1_100, 2_900],
    [1_700, 700],
    [1_700, 1_400],
    [1_700, 2_900],
  ])(
    'by %d ms, %d ms later, is shown as slow within ten seconds, and as serving once it answers soon',
    async (late, after) => {
      await until(() => false, after);
      world.takes.set(urlOf(1), late);
      expect(await until(() => stateOf('c-1') === 'Slow', 20_000)).toBeLessThanOrEqual(10_000);
      expect(world.cluster.status?.members?.find(({ name }) => name === 'c-1')?.message).toMatch(/more than a second/);
      expect([stateOf('c-0'), stateOf('c-2')]).toEqual(['Serving', 'Serving']);
      world.takes.delete(urlOf(1));
      expect(await until(() => stateOf('c-1') === 'Serving', 20_000)).toBeLessThanOrEqual(10_000);
    },
  );

  test('once, by chance, is not slow', async () => {
    const times = () => world.asked.get(urlOf(1)) ?? 0;
    const before = times();
    world.takes.set(urlOf(1), 1_700);
    await until(() => times() > before, 5_000);
    world.takes.delete(urlOf(1));
    await until(() => stateOf('c-1') !== 'Serving', 12_000);
    expect(stateOf('c-1')).toBe('Serving');
    expect(times()).toBeGreaterThan(before + 2);
  });

  test('by a second or less is not slow', async () => {
    world.takes.set(urlOf(1), 1_000);
    await until(() => stateOf('c-1') !== 'Serving', 30_000);
    expect(stateOf('c-1')).toBe('Serving');
  });

  test('and never finishes hangs, which is shown within ten seconds', async () => {
    world.takes.set(urlOf(1), 60_000);
    expect(await until(() => stateOf('c-1') === 'Hung', 20_000)).toBeLessThanOrEqual(10_000);
  });
});
