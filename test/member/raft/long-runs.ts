/** Long runs, each from one seed, in several kinds of world. They do more than a run that has to be shrunk could do. */

import { seeded, someMove, type World } from './moves.ts';
import { leaderStays } from './partition.ts';
import { Simulation } from './simulation.ts';

type Kind = (seed: number) => { readonly world: World; readonly steps: number };

const members = (seed: number): number => 1 + (seed % 5);

/**
 * Every second run keeps few entries in memory. A member that is behind then needs a snapshot that does not exist yet.
 */
export const hostile: Kind = (seed) => {
  const settings = { maxKeptEntries: seed % 2 === 0 ? 4 : 20_000 };
  return { world: { seed, members: members(seed), settings }, steps: 3000 };
};

/**
 * Without pre-votes, with one entry in each message and one message under way. Leaders often fall while an entry is on
 * some disks only. Without that, a wrong commit rule for old terms would not be noticed.
 */
export const storm: Kind = (seed) => {
  const settings = {
    preVote: false,
    checkQuorum: false,
    trailingLogs: 50,
    maxMessageBytes: 1,
    maxInflightMessages: 1,
  };
  return { world: { seed, members: members(seed), settings }, steps: 3000 };
};

/** Heartbeats are rare. So often only the lease keeps the others from voting. */
export const leases: Kind = (seed) => {
  const settings = { leaseReads: true, electionTicks: 8, heartbeatTicks: 6, preVote: seed % 2 === 1 };
  return { world: { seed, members: members(seed), steadyClocks: true, settings }, steps: 5000 };
};

/** Throws if a promise was broken, or if the members differ at the end. */
export function longRun(kind: Kind, seed: number): Simulation {
  const { world, steps } = kind(seed);
  const random = seeded(seed ^ 0x5f3759df);
  const simulation = new Simulation(world);
  for (let step = 0; step < steps; step++) simulation.move(someMove(world, random));
  simulation.heal();
  simulation.nothingLost();
  return simulation;
}

function partitionedRun(seed: number): void {
  const random = seeded(seed);
  const size = 3 + Math.floor(random() * 3);
  leaderStays(
    size,
    Array.from({ length: 10 }, () => random() < 0.5),
    seed,
  );
}

const kinds: Readonly<Record<string, (seed: number) => void>> = {
  hostile: (seed) => longRun(hostile, seed),
  storm: (seed) => longRun(storm, seed),
  leases: (seed) => longRun(leases, seed),
  partitioned: partitionedRun,
};

/** Alternates between the kinds. Each has its own seeds, from 1 on. */
export function turn(number: number): { readonly kind: string; run(): void } {
  const names = Object.keys(kinds);
  const kind = names[(number - 1) % names.length]!;
  return { kind, run: () => kinds[kind]!(Math.ceil(number / names.length)) };
}
