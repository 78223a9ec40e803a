/**
 * Derives a plan from a seed: the climate of a world, and a list of all deeds. The list can be shortened, and is still
 * a plan.
 */
import { Chance } from '../soak/random.ts';

/** Settings for a whole run. */
export interface Climate {
  readonly members: number;
  readonly tickMs: number;
  readonly electionTicks: number;
  readonly leaseReads: boolean;
  /** The largest error in the speed of a clock. */
  readonly drift: number;
  readonly maxMessageBytes: number;
  readonly maxInflightMessages: number;
  readonly trailingLogs: number;
  readonly maxKeptEntries: number;
  readonly snapshotCount: number;
  readonly snapshotPeriodMs: number;
  readonly segmentBytes: number;
  readonly allocationBytes: number;
  /** How much of its values, and of the log that it starts with, a member keeps in memory. */
  readonly keptBytes: number;
  /** How long it takes to read an older value. 0: it is in the page cache. */
  readonly readMs: number;
  readonly keys: number;
  readonly valueBytes: number;
  /** The average time of a message, in milliseconds. */
  readonly latencyMs: number;
  /**
   * How many writes a second fill a link. With the size of the values, that gives its bandwidth. 0: it has no limit.
   */
  readonly linkWrites: number;
  /** Whether heartbeats and votes have a connection of their own. With members of 0.5.0 they do not. */
  readonly hasLanes: boolean;
  /** The probabilities that a message is lost, comes twice, or comes out of order. */
  readonly loss: number;
  readonly doubling: number;
  readonly disorder: number;
  /** The average time of a write or sync, in milliseconds. */
  readonly diskMs: number;
  /** How long deeds happen before all faults end. */
  readonly lastsMs: number;
}

/** What clients ask for. */
const calls = ['put', 'read', 'txn', 'delete', 'compact'] as const;
export type Call = (typeof calls)[number];

/** The kinds of faults, with weights for how often each happens. */
const faults = {
  kill: 10,
  restart: 4,
  losePower: 8,
  losePowerEverywhere: 2,
  stop: 5,
  isolate: 5,
  cut: 3,
  cutOneWay: 4,
  split: 4,
  slowLink: 2,
  slowDisk: 3,
  failSync: 3,
  fillDisk: 2,
  damage: 2,
  breakStreams: 3,
  rumour: 3,
  snapshot: 6,
  transfer: 6,
  add: 5,
  addLearner: 3,
  promote: 4,
  remove: 5,
  move: 2,
} as const;
export type Fault = keyof typeof faults;

export type What = Call | Fault;

/**
 * The three numbers are below 1000, and choose members, variants and durations. Each is taken modulo the number of
 * choices.
 */
export interface Deed {
  readonly at: number;
  readonly what: What;
  readonly whom: number;
  readonly which: number;
  readonly long: number;
}

/**
 * `anyOrder`: members start at random times. `newestLast`: the newest volume starts after the election, while the
 * leader needs it.
 */
type Return = 'anyOrder' | 'newestLast';

export interface Plan {
  readonly seed: number;
  readonly climate: Climate;
  readonly deeds: readonly Deed[];
  /** See returned-volumes.ts. */
  readonly returnsVolumes?: Return;
}

const weighted = Object.entries(faults).map(([what, weight]) => ({ what: what as Fault, weight }));
const callWeights: readonly { readonly what: Call; readonly weight: number }[] = [
  { what: 'put', weight: 40 },
  { what: 'read', weight: 25 },
  { what: 'txn', weight: 20 },
  { what: 'delete', weight: 12 },
  { what: 'compact', weight: 1 },
];

function climateOf(chance: Chance, seed: number): Climate {
  const leaseReads = chance.below(6) === 0;
  const isRough = chance.below(2) === 0;
  return {
    members: chance.pick([1, 2, 3, 3, 3, 3, 4, 5, 5]),
    tickMs: 50,
    electionTicks: leaseReads ? 10 : chance.pick([5, 8, 10]),
    leaseReads,
    drift: leaseReads ? 0.02 : chance.pick([0, 0.02, 0.2]),
    maxMessageBytes: chance.pick([1, 300, 1 << 20]),
    maxInflightMessages: chance.pick([1, 4, 256]),
    trailingLogs: chance.pick([0, 3, 10, 50]),
    maxKeptEntries: seed % 2 === 0 ? 6 : 20_000,
    snapshotCount: chance.pick([5, 15, 40, 1000]),
    snapshotPeriodMs: chance.pick([0, 0, 300]),
    segmentBytes: chance.pick([2, 4, 16]) << 10,
    allocationBytes: chance.pick([1, 2]) << 10,
    keptBytes: [64, 512, 16 << 20][seed % 3]!,
    readMs: [0, 2, 20, 0][seed % 4]!,
    keys: chance.pick([2, 5, 12]),
    valueBytes: chance.below(12) === 0 ? 4000 : chance.pick([0, 20, 200]),
    latencyMs: chance.pick([0.5, 2, 10]),
    linkWrites: [0, 15, 60, 0, 0][seed % 5]!,
    hasLanes: seed % 5 !== 0 && seed % 7 !== 0,
    loss: isRough ? chance.pick([0, 0.01, 0.05]) : 0,
    doubling: isRough ? chance.pick([0, 0.02, 0.1]) : 0,
    disorder: isRough ? chance.pick([0, 0.02, 0.1]) : 0,
    diskMs: chance.pick([0.2, 1, 8]),
    lastsMs: chance.pick([4000, 7000, 10_000]),
  };
}

function planOf(seed: number): Plan {
  const chance = new Chance(seed);
  // The first random numbers of neighbouring seeds are similar.
  for (let at = 0; at < 4; at++) chance.next();
  const climate = climateOf(chance, seed);
  const deeds: Deed[] = [];
  const add = (what: What): void => {
    const at = Math.floor(chance.next() * climate.lastsMs);
    deeds.push({ at, what, whom: chance.below(1000), which: chance.below(1000), long: chance.below(1000) });
  };
  const callCount = Math.floor(climate.lastsMs / chance.pick([40, 60, 100]));
  for (let at = 0; at < callCount; at++) add(chance.weighted(callWeights).what);
  const faultCount = Math.floor(climate.lastsMs / chance.pick([200, 350, 600]));
  for (let at = 0; at < faultCount; at++) add(chance.weighted(weighted).what);
  // Each deed has its own random numbers. So if one is removed, the others stay the same.
  return { seed, climate, deeds: deeds.sort((one, other) => one.at - other.at) };
}

/** The plans of a seed. Every fifth has a second one, whose only fault is that volumes return from different times. */
export function plansOf(seed: number): Plan[] {
  const plan = planOf(seed);
  if (seed % 5 !== 0) return [plan];
  const climate = { ...plan.climate, members: Math.max(3, plan.climate.members), lastsMs: 3 * plan.climate.lastsMs };
  const deeds = plan.deeds.filter(({ what }) => isCall(what)).map((deed) => ({ ...deed, at: 3 * deed.at }));
  return [plan, { seed, climate, deeds, returnsVolumes: seed % 10 === 0 ? 'anyOrder' : 'newestLast' }];
}

export const isCall = (what: What): what is Call => (calls as readonly string[]).includes(what);
