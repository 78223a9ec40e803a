/**
 * What `hasAllUntil` claims, held against what members really have. The members are those of the simulation of Raft.
 */
import { describe, expect, test } from '@jest/globals';
import { Acknowledged } from '../../../../../src/operator/clusters/managed/members/ask-members.ts';
import type { Member } from '../../../../member/raft/member.ts';
import { seeded, someMove, type World } from '../../../../member/raft/moves.ts';
import { Simulation } from '../../../../member/raft/simulation.ts';

interface Asked {
  readonly id: number;
  readonly member: Member;
  /** Another one after a restart: the connection of the question is gone then. */
  readonly process: Member['raft'];
  readonly at: number;
  /** The position that the member has to apply before it answers. */
  index?: number;
}

interface Found {
  /** Claims that were checked, and how many writes these covered. */
  claims: number;
  covered: number;
  /** Writes that a member was said to have, and did not. */
  missing: number;
}

/** `proven`: as the operator does it. Otherwise it believes each member that says it leads. */
function run(world: World, steps: number, proven: boolean): Found {
  const simulation = new Simulation(world);
  const random = seeded(world.seed ^ 0x2545f491);
  const acknowledged = new Acknowledged('cafe');
  const writes: { readonly index: number; readonly at: number }[] = [];
  const known = new Set<number>();
  let asked: Asked[] = [];
  const found: Found = { claims: 0, covered: 0, missing: 0 };
  const { invariants } = simulation;
  const observe = invariants.observe.bind(invariants);
  invariants.observe = (member, command) => {
    observe(member, command);
    if (command.type !== 'readReady') return;
    for (const one of asked) if (command.ids.includes(one.id)) one.index = command.index;
  };
  for (let now = 1; now <= steps; now++) {
    simulation.move(someMove(world, random));
    for (const index of invariants.acknowledged.keys()) {
      if (known.has(index)) continue;
      known.add(index);
      writes.push({ index, at: now });
    }
    const leaders = simulation.members.filter(({ raft, down }) => raft.role === 'leader' && !down);
    const leader = leaders[Math.floor(random() * leaders.length)];
    if (leader && random() < 0.1) {
      if (proven) {
        const one = { id: 1_000_000 + now, member: leader, process: leader.raft, at: now };
        asked.push(one);
        leader.step({ type: 'readIndex', id: one.id });
      } else acknowledged.add(now, leader.raft.status().commit);
    }
    asked = asked.filter((one) => {
      const { member, process, index, at } = one;
      if (member.down || member.raft !== process) return false;
      if (index === undefined || member.raft.status().applied < index || random() < 0.5) return true;
      acknowledged.add(at, member.raft.status().commit);
      return false;
    });
    if (now % 20 > 0) continue;
    for (const { raft, state, down } of simulation.members) {
      const { applied } = raft.status();
      const until = down ? undefined : acknowledged.until(applied);
      if (until === undefined) continue;
      found.claims += 1;
      for (const { index, at } of writes) {
        if (at >= until) break;
        found.covered += 1;
        const entry = invariants.committed.get(index);
        if (index > applied || (entry?.kind === 'normal' && !state.has(index))) found.missing += 1;
      }
    }
  }
  return found;
}

function all(proven: boolean, seeds: number): Found {
  const sum: Found = { claims: 0, covered: 0, missing: 0 };
  for (let seed = 1; seed <= seeds; seed++) {
    const world = { seed, members: 2 + (seed % 4), settings: { preVote: seed % 2 === 0 } };
    const found = run(world, 3_000, proven);
    for (const key of ['claims', 'covered', 'missing'] as const) sum[key] += found[key];
  }
  return sum;
}

describe('the time until which a member has everything that was acknowledged', () => {
  test('is never later than that, whoever leads, is cut off, crashes, joins or leaves', () => {
    const { claims, covered, missing } = all(true, 60);
    expect(missing).toBe(0);
    expect(claims).toBeGreaterThan(5_000);
    expect(covered).toBeGreaterThan(20_000);
  });

  test('would be too late if a member were believed that it leads, without a majority', () => {
    expect(all(false, 60).missing).toBeGreaterThan(0);
  });
});

describe('its samples', () => {
  test('are one while nothing is written, and it gets younger', () => {
    const acknowledged = new Acknowledged('cafe');
    for (let time = 0; time < 100; time++) acknowledged.add(time, 7);
    expect([6, 7, 8].map((index) => acknowledged.until(index))).toEqual([undefined, 99, 99]);
  });

  test('are few, and still say of a member that was away for hours how long ago that was, to a half', () => {
    const acknowledged = new Acknowledged('cafe');
    const seconds = 12 * 3_600;
    for (let time = 0; time <= seconds; time += 3) acknowledged.add(time, time);
    for (const ago of [3, 10, 60, 600, 3_600, 4 * 3_600]) {
      const until = acknowledged.until(seconds - ago)!;
      expect(until).toBeLessThanOrEqual(seconds - ago);
      expect(seconds - until).toBeLessThanOrEqual(2 * ago + 6);
    }
  });
});
