import { describe, expect, test } from '@jest/globals';
import type { Member } from './member.ts';
import { seeded } from './moves.ts';
import { Simulation } from './simulation.ts';

interface Crash {
  readonly members: number;
  readonly seed: number;
  /** All members hear of the end within this many rounds, and hear of it again whenever they dial. */
  readonly within: number;
  readonly settings?: Record<string, number | boolean>;
}

const leading = (simulation: Simulation): Member | undefined =>
  simulation.members.find(({ raft, down }) => !down && raft.role === 'leader');

/**
 * Kills the leader in the middle of its work, so that all logs may differ. In each round all clocks tick once, at a
 * random moment. The network is fast enough for several exchanges in a round. Returns the number of rounds between the
 * last member's hearing of it and the next leader.
 */
function roundsUntilReplaced({ members: size, seed, within, settings = {} }: Crash): number {
  const simulation = new Simulation({ members: size, seed, settings: { electionTicks: 10, ...settings } });
  const random = seeded(seed ^ 0x2545f491);
  const some = (): number => Math.floor(random() * 1000);
  const work = (what: number): void => simulation.move([what, some(), some()]);
  /** Delivers, persists or applies something. */
  const traffic = (): void => work(Math.floor(random() * 700));
  simulation.pass(40);
  for (let step = 0; step < some(); step++) random() < 0.2 ? work(800) : traffic();
  const gone = leading(simulation)!;
  simulation.crash(gone, some() % 3);
  const { members } = simulation;
  const living = members.filter(({ down }) => !down);
  const heardIn = new Map(living.map((member) => [member, Math.floor(random() * within)]));
  const allHeard = Math.max(...heardIn.values());
  for (let round = 0; round < 100; round++) {
    const due = [
      ...living.map((member) => () => simulation.move([700, members.indexOf(member), 0])),
      ...living
        .filter((member) => heardIn.get(member)! <= round)
        .map((member) => () => {
          // A connection delivers its data before it reports its end, or never.
          simulation.links.cutOneWay(gone, member);
          simulation.hears(member, gone);
        }),
    ].map((act) => ({ act, at: Math.floor(random() * 200) }));
    for (let step = 0; step < 200; step++) {
      for (const { act, at } of due) if (at === step) act();
      traffic();
      if (leading(simulation) !== undefined) {
        simulation.heal();
        simulation.nothingLost();
        return Math.max(0, round - allHeard);
      }
    }
  }
  return Number.POSITIVE_INFINITY;
}

describe('a leader that has ended, when all members are told', () => {
  test.each([
    { members: 3, within: 1, rounds: 3, split: 0 },
    { members: 3, within: 4, rounds: 3, split: 0 },
    // With more members, two candidates can still split the votes, in about one of a hundred cases.
    { members: 4, within: 4, rounds: 4, split: 1 },
    { members: 5, within: 1, rounds: 4, split: 1 },
    { members: 5, within: 4, rounds: 4, split: 1 },
  ])(
    'RS-07 $members members: another one leads soon after, whichever has the longest log',
    ({ rounds, split, ...crash }) => {
      const seeds = Array.from({ length: 100 }, (_, at) => at + 1);
      const late = seeds.filter((seed) => roundsUntilReplaced({ ...crash, seed }) > rounds);
      expect(late.length).toBeLessThanOrEqual(split);
    },
  );

  test('RS-10 with leases, another one leads soon after these are over', () => {
    const settings = { leaseReads: true };
    for (let seed = 1; seed <= 40; seed++) {
      expect(roundsUntilReplaced({ members: 3, within: 1, seed, settings })).toBeLessThanOrEqual(10 + 2);
    }
  });
});

/**
 * Members that cannot reach another one are told at every tick that it has ended. Returns the terms that had a leader.
 */
function refuse(simulation: Simulation, ticks: number): Set<number> {
  const terms = new Set<number>();
  for (let tick = 0; tick < ticks; tick++) {
    for (const member of simulation.members) {
      for (const other of simulation.members) {
        if (simulation.links.loses(member.id, other.id)) simulation.hears(member, other);
      }
    }
    simulation.pass(1);
    const leader = leading(simulation);
    if (leader !== undefined) terms.add(leader.raft.term);
  }
  return terms;
}

describe('a running leader that others believe to have ended', () => {
  const ledBy = (members: number, seed: number) => {
    const simulation = new Simulation({ members, seed, settings: { electionTicks: 10 } });
    simulation.pass(40);
    const leader = leading(simulation)!;
    const followers = simulation.members.filter((member) => member !== leader);
    return { simulation, leader, followers };
  };

  test.each([
    [3, 1],
    [4, 1],
    [5, 2],
    [7, 3],
  ])('RS-07 of %i members, %i that cannot reach it and are told so do not depose it', (members, wrong) => {
    for (let seed = 1; seed <= 10; seed++) {
      const { simulation, leader, followers } = ledBy(members, seed);
      for (const follower of followers.slice(seed % 2, wrong + (seed % 2)))
        simulation.links.cutOneWay(follower, leader);
      expect(refuse(simulation, 100)).toEqual(new Set([leader.raft.term]));
      expect(followers.map(({ raft }) => raft.leader)).toEqual(followers.map(() => leader.id));
    }
  });

  test.each([3, 4, 5])('RS-07 of %i members, no other one can reach it: they elect another one, once', (members) => {
    for (let seed = 1; seed <= 10; seed++) {
      const { simulation, leader, followers } = ledBy(members, seed);
      const { term } = leader.raft;
      for (const follower of followers) simulation.links.cutOneWay(follower, leader);
      expect(Math.max(...refuse(simulation, 60))).toBeLessThanOrEqual(term + 2);
      const next = followers.find(({ raft }) => raft.role === 'leader')!;
      const ruled = next.raft.term;
      expect(refuse(simulation, 100)).toEqual(new Set([ruled]));
      expect(next.raft.role).toBe('leader');
    }
  });
});
