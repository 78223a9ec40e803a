/**
 * When a member that joins an etcd cluster may start. Before etcd serves, it asks every other member for its version,
 * and waits seven seconds for each whose port is open but which does not serve yet: two members that start side by side
 * would wait for each other. So members start in the order of their ordinals.
 */
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';

const againMs = 100;

export interface StartOrder {
  /** The name of this member. */
  readonly name: string;
  /** The names of all members that join, this one among them. */
  readonly joining: readonly string[];
  /**
   * Host and port of this member's metrics, which answer once it serves. Those of another member differ only in its
   * name.
   */
  readonly metrics: string;
  /** How long this member waits for the others. After that it starts anyway: it may be the only one that can. */
  readonly withinMs: number;
}

/** Waits until all members with a lower ordinal serve. Resolves to the names of those that still do not. */
export async function awaitEarlier({ name, joining, metrics, withinMs }: StartOrder): Promise<string[]> {
  const end = performance.now() + withinMs;
  const before = joining.filter((other) => other !== '' && isBefore(other, name));
  const served = await Promise.all(before.map((other) => untilServes(metrics.replace(name, other), end)));
  return before.filter((_, at) => !served[at]);
}

/** Names of one cluster differ in their ordinals alone. */
function isBefore(first: string, other: string): boolean {
  return first.length < other.length || (first.length === other.length && first < other);
}

async function untilServes(address: string, end: number): Promise<boolean> {
  for (;;) {
    const leftMs = end - performance.now();
    if (leftMs <= 0) return false;
    if (await accepts(address, leftMs)) return true;
    await delay(Math.min(againMs, leftMs));
  }
}

/** Whether a connection to `host:port` is made in time. */
export function accepts(address: string, withinMs: number): Promise<boolean> {
  const at = address.lastIndexOf(':');
  const signal = AbortSignal.timeout(Math.ceil(withinMs));
  return new Promise((resolve) => {
    const socket = connect({ host: address.slice(0, at), port: Number(address.slice(at + 1)), signal });
    const end = (is: boolean) => {
      socket.destroy();
      resolve(is);
    };
    socket.once('connect', () => end(true)).once('error', () => end(false));
  });
}
