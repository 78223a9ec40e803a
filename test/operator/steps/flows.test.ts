import { describe, expect, test } from '@jest/globals';
import { Chance } from '../../stress/soak/random.ts';
import { flows } from './flows.ts';
import { type End, live } from './world.ts';

/**
 * Every flow about archives, with an operator that ends after each single write, and with some that end after a few.
 * The next operator starts with empty caches. The result must be the same as with one that never ends, and no archive
 * may be written twice.
 */

const lives: Readonly<Record<string, () => () => End | undefined>> = {
  'never ends': () => () => undefined,
  'ends after each write': () => () => ({ writes: 1, awayMs: 0 }),
  'ends after a few writes, and is away for up to two minutes': () => {
    const chance = new Chance(20);
    return () => ({ writes: 1 + chance.below(6), awayMs: chance.below(120_000) });
  },
};

describe.each(Object.entries(flows))('%s', (_, flow) => {
  test.each(Object.entries(lives))('when the operator %s', async (__, ends) => {
    const { world } = await live(flow, ends());
    expect(world.rest).toEqual(flow.rest);
    expect(world.nodes.members.served).toEqual(flow.served ?? ['all']);
    expect(world.nodes.written).toEqual([...new Set(world.nodes.written)]);
  });
});

test('controllers do not disturb each other: no write is refused because another one came first', async () => {
  const flow = flows['a policy takes snapshots, copies them, and deletes expired ones']!;
  const { operators } = await live(flow);
  expect(operators.flatMap(({ refused }) => refused)).toEqual([]);
});

test('a snapshot without a finalizer, as in the operator’s own namespace, is deleted with its archive, or leaves it complete', async () => {
  const { acts, minutes } = flows['a snapshot is deleted, and its archive with it']!;
  const ends = Object.values(lives).map(async (end) => {
    const { world } = await live({ acts, minutes, operatorNamespace: 'default' }, end());
    return world.rest;
  });
  const [whole, ...others] = await Promise.all(ends);
  expect(whole).toEqual([]);
  // An operator that is down when the snapshot is deleted never learns of it.
  for (const rest of others) expect([[], ['s/default/c/n']]).toContainEqual(rest);
});
