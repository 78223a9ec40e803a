/** The options of a round, and its result. */
import type { Done } from './chaos.ts';
import type { Outcomes } from './load.ts';

export interface RoundOptions {
  readonly seed: number;
  readonly members: number;
  /** How long faults happen. */
  readonly seconds: number;
  /** The folder for histories, logs and disks. */
  readonly folder: string;
  /** The program of the checker. */
  readonly program: string;
}

/** How a member recovered after the faults, and what it had been through. */
export interface Comeback {
  readonly name: string;
  /** How many processes it had. */
  readonly lives: number;
  readonly seconds: number;
  readonly snapshotsTaken: number;
  readonly snapshotsInstalled: number;
  readonly tornTails: number;
}

export interface RoundResult {
  readonly seed: number;
  readonly members: number;
  readonly seconds: number;
  readonly flags: readonly string[];
  /** Empty if no problem was found. */
  readonly problems: readonly string[];
  readonly operations: Readonly<Record<string, Outcomes>>;
  readonly faults: Readonly<Record<string, Done>>;
  readonly acknowledged: number;
  readonly outageSeconds: number;
  readonly outageAt: number;
  readonly outageDuring: readonly string[];
  readonly comebacks: readonly Comeback[];
  /** The number of checked histories. Those with unanswered writes are checked again at the end. */
  readonly checks: number;
  /** Revisions that every watcher got. */
  readonly told: number;
  /** How many leases were held, and how often they were kept alive. */
  readonly leases: number;
  readonly renewed: number;
  /** How many histories had an answer to every write, and how many did not. */
  readonly settled: number;
  readonly unsettled: number;
}
