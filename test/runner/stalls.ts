/**
 * Does to a run of tests what a busy machine does: it stops single processes for a while, at seeded times. Linux only.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { setTimeout as delay } from 'node:timers/promises';
import { Chance } from '../stress/soak/random.ts';

/** Longer than the election timeout that members have by default. */
export const stallMs = 1_300;

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly name: string;
  readonly state: string;
  /** A SIGSTOP waits for it, as it does for a process that was stopped twice. */
  readonly isStoppedAgain: boolean;
}

function processOf(pid: number): Process | undefined {
  try {
    const status = readFileSync(`/proc/${pid}/status`, 'utf8');
    const field = (name: string) => new RegExp(`^${name}:\\s*(\\S+)`, 'm').exec(status)![1]!;
    const isStoppedAgain = (BigInt(`0x${field('ShdPnd')}`) & (1n << BigInt(constants.signals.SIGSTOP - 1))) !== 0n;
    return { pid, parent: Number(field('PPid')), name: field('Name'), state: field('State'), isStoppedAgain };
  } catch {
    return undefined;
  }
}

/** The process and all that descend from it. No other process of the machine is ever stopped. */
function familyOf(first: number): Process[] {
  const all = readdirSync('/proc').flatMap((name) => (/^\d+$/.test(name) ? (processOf(Number(name)) ?? []) : []));
  const family = all.filter(({ pid }) => pid === first);
  for (const { pid } of family) family.push(...all.filter(({ parent }) => parent === pid));
  return family;
}

function send(pid: number, signal: NodeJS.Signals): void {
  try {
    process.kill(pid, signal);
  } catch {
    // It has ended meanwhile.
  }
}

/** Stops the process, and lets it go on after `pause`. A process that a test has stopped meanwhile stays stopped. */
export async function stall(pid: number, pause: () => Promise<unknown>): Promise<void> {
  send(pid, 'SIGSTOP');
  await pause();
  const stalled = processOf(pid);
  if (stalled === undefined) return;
  if (!stalled.isStoppedAgain) send(pid, 'SIGCONT');
  // nsenter stops itself when its child stops.
  if (processOf(stalled.parent)?.name === 'nsenter') send(stalled.parent, 'SIGCONT');
}

/** Programs that only wait for another one. Stopping them would show nothing. */
const wrappers = new Set(['nsenter', 'unshare', 'cat', 'sleep', 'sh']);

/** Stalls one process of the family after the other until `signal` aborts. Resolves to their number. */
export async function keepStalling(first: number, seed: number, signal: AbortSignal): Promise<number> {
  const chance = new Chance(seed);
  const wait = (milliseconds: number) => delay(milliseconds, undefined, { signal }).catch(() => {});
  for (let count = 0; ; count++) {
    await wait(500 + chance.below(3_500));
    if (signal.aborted) return count;
    const running = familyOf(first).filter(({ state, name }) => 'RSD'.includes(state) && !wrappers.has(name));
    if (running.length > 0) await stall(chance.pick(running).pid, () => wait(stallMs));
  }
}
