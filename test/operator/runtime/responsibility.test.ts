import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { createLog } from '../../../src/base/log.ts';
import type { KubeClient, WatchEvent } from '../../../src/kube/contract.ts';
import { ApiError, TransportError } from '../../../src/kube/errors.ts';
import type { Lease } from '../../../src/kube/kinds.ts';
import { keyOf, type Live, type ObjectRef } from '../../../src/kube/objects.ts';
import { createResponsibility } from '../../../src/operator/runtime/responsibility.ts';
import { type ManualClock, manualClock, settle } from '../../base/manual-clock.ts';

/** Leases with compare-and-set and a watch: the part of the API server that operators need to agree. */
class Leases {
  readonly #all = new Map<string, Live<Lease>>();
  readonly #watchers = new Set<(event: WatchEvent<Lease>) => void>();
  #version = 100;

  find(ref: ObjectRef): Live<Lease> | undefined {
    return this.#all.get(keyOf(ref));
  }
  create(given: Lease): Live<Lease> {
    if (this.#all.has(keyOf(given))) throw new ApiError('create', 409, { reason: 'AlreadyExists' });
    return this.#store(given, 'ADDED');
  }
  replace(given: Lease): Live<Lease> {
    const there = this.#all.get(keyOf(given));
    if (there === undefined) throw new ApiError('replace', 404, { kind: 'Status', reason: 'NotFound' });
    if (there.metadata.resourceVersion !== given.metadata.resourceVersion)
      throw new ApiError('replace', 409, { reason: 'Conflict' });
    return this.#store(given, 'MODIFIED');
  }
  delete(ref: ObjectRef, resourceVersion?: string): boolean {
    const there = this.#all.get(keyOf(ref));
    if (there === undefined) return false;
    if (resourceVersion !== undefined && there.metadata.resourceVersion !== resourceVersion)
      throw new ApiError('delete', 409, { reason: 'Conflict' });
    this.#all.delete(keyOf(ref));
    this.#tell({
      type: 'DELETED',
      object: { ...there, metadata: { ...there.metadata, resourceVersion: `${++this.#version}` } },
    });
    return true;
  }
  list(name: string) {
    const items = [...this.#all.values()].filter(({ metadata }) => metadata.name === name);
    return { items, resourceVersion: `${this.#version}` };
  }
  watch(told: (event: WatchEvent<Lease>) => void): () => void {
    this.#watchers.add(told);
    return () => this.#watchers.delete(told);
  }

  #store(given: Lease, type: 'ADDED' | 'MODIFIED'): Live<Lease> {
    const metadata = { ...given.metadata, uid: 'lease', resourceVersion: `${++this.#version}`, creationTimestamp: 'x' };
    const lease = { ...given, metadata };
    this.#all.set(keyOf(lease), lease);
    this.#tell({ type, object: lease });
    return lease;
  }
  #tell(event: WatchEvent<Lease>): void {
    for (const told of this.#watchers) told(event);
  }
}

const patience = {
  leaseDurationMs: 30_000,
  renewDeadlineMs: 20_000,
  retryPeriodMs: 2_000,
  lookMs: 4_000,
  settleMs: 6_000,
};

interface Installation {
  readonly clock: ManualClock;
  readonly operator: string;
  readonly namespaces: readonly string[] | undefined;
  reachable: boolean;
  /** The server handles a write, but its answer and its events do not arrive. */
  unheard: boolean;
  /** Whether the operator would write to the namespace now. */
  writes(namespace: string): Promise<boolean>;
  other(namespace: string): string | undefined;
  stop(): void;
}

function start(server: Leases, operator: string, namespaces?: readonly string[]): Installation {
  const clock = manualClock();
  const stop = new AbortController();
  const request = async <T>(act: () => T): Promise<T> => {
    await Promise.resolve();
    if (!one.reachable) throw new TransportError('unreachable');
    const answer = act();
    if (one.unheard) throw new TransportError('the answer was lost');
    return answer;
  };
  const ofName = (selector = '') => selector.replace('metadata.name=', '');
  const client = {
    find: (_: unknown, ref: ObjectRef) => request(() => server.find(ref)),
    create: (_: unknown, given: Lease) => request(() => server.create(given)),
    replace: (_: unknown, given: Lease) => request(() => server.replace(given)),
    delete: (_: unknown, ref: ObjectRef, options?: { preconditions?: { resourceVersion?: string } }) =>
      request(() => server.delete(ref, options?.preconditions?.resourceVersion)),
    list: (_: unknown, { fieldSelector }: { fieldSelector?: string }) =>
      request(() => server.list(ofName(fieldSelector))),
    listAll: (_: unknown, { fieldSelector }: { fieldSelector?: string }) =>
      request(() => server.list(ofName(fieldSelector))),
    async *watch(_: unknown, { fieldSelector, signal }: { fieldSelector?: string; signal: AbortSignal }) {
      const events: WatchEvent<Lease>[] = [];
      let wake = () => {};
      // A cut-off operator gets no events, and no error either.
      const leave = server.watch((event) => {
        if (!one.reachable || event.type === 'BOOKMARK' || event.object.metadata.name !== ofName(fieldSelector)) return;
        events.push(event);
        wake();
      });
      signal.addEventListener('abort', () => wake(), { once: true });
      try {
        while (!signal.aborted) {
          const event = events.shift();
          if (event !== undefined) yield event;
          else await new Promise<void>((resolve) => (wake = resolve));
        }
      } finally {
        leave();
      }
    },
  } as unknown as KubeClient;
  const responsibility = createResponsibility({
    client,
    clock,
    operator,
    patience,
    log: createLog({ write: () => {} }),
    labels: {},
    changed: () => {},
    namespaces,
  });
  const one: Installation = {
    clock,
    operator,
    namespaces,
    reachable: true,
    unheard: false,
    writes: async (namespace) => {
      const allowed = responsibility.guard(namespace).then(
        () => true,
        () => false,
      );
      return await Promise.race([allowed, settle().then(() => false)]);
    },
    other: (namespace) => responsibility.other(namespace),
    stop: () => stop.abort(),
  };
  void responsibility.run(stop.signal);
  return one;
}

const STEP_MS = 1_000;

async function pass(
  all: readonly Installation[],
  milliseconds: number,
  check: () => Promise<void> = async () => {},
  asleep?: Installation,
) {
  for (let left = milliseconds; left > 0; left -= STEP_MS) {
    for (const one of all) {
      if (one === asleep) one.clock.freeze(Math.min(STEP_MS, left));
      else await one.clock.advance(Math.min(STEP_MS, left));
    }
    await check();
  }
}

const acting = async (all: readonly Installation[], namespace: string) => {
  const writes = await Promise.all(all.map((one) => one.writes(namespace)));
  return all.filter((_, at) => writes[at]).map(({ operator }) => operator);
};

describe('which operator acts', () => {
  test('a single operator for all namespaces acts at once; one for a namespace takes that namespace over', async () => {
    const server = new Leases();
    const wide = start(server, 'ops/wide');
    await pass([wide], 500);
    expect(await acting([wide], 'team')).toEqual(['ops/wide']);
    const own = start(server, 'team/own', ['team']);
    const both = [wide, own];
    await pass(both, 5_500);
    // For a moment no operator acts: the first must have seen the other before that one begins.
    expect(await acting(both, 'team')).toEqual([]);
    await pass(both, 2_000);
    expect(await acting(both, 'team')).toEqual(['team/own']);
    expect(wide.other('team')).toBe('team/own');
    expect(await acting(both, 'else')).toEqual(['ops/wide']);
    own.stop();
    await pass([wide], 25_000);
    expect(await acting([wide], 'team')).toEqual([]);
    await pass([wide], 10_000);
    expect(await acting([wide], 'team')).toEqual(['ops/wide']);
  });

  test('a Lease that was deleted by hand counts until it would have expired: its holder may not know', async () => {
    const server = new Leases();
    const [wide, own] = [start(server, 'ops/wide'), start(server, 'team/own', ['team'])];
    await pass([wide, own], 10_000);
    own.reachable = false;
    server.delete({ namespace: 'team', name: 'raftsman-this-namespace' });
    await pass([wide, own], 15_000, async () => expect((await acting([wide, own], 'team')).length).toBeLessThan(2));
    expect(await acting([wide], 'team')).toEqual([]);
    await pass([wide, own], 25_000, async () => expect((await acting([wide, own], 'team')).length).toBeLessThan(2));
    expect(await acting([wide, own], 'team')).toEqual(['ops/wide']);
  });

  test('an outage of the API server changes nothing: the same operators act afterwards', async () => {
    const server = new Leases();
    const all = [start(server, 'ops/wide'), start(server, 'ops/second'), start(server, 'team/own', ['team'])];
    await pass(all, 10_000);
    for (const one of all) one.reachable = false;
    await pass(all, 15_000);
    for (const one of all) one.reachable = true;
    await pass(all, 5_000);
    expect(await acting(all, 'team')).toEqual(['team/own']);
    expect(await acting(all, 'else')).toEqual(['ops/wide']);
  });

  test('operators that are cut off, paused or restarted: never two act at the same time, and in the end one does', async () => {
    const step = fc.record({
      who: fc.nat(3),
      what: fc.constantFrom('cut', 'heal', 'unheard', 'sleep', 'restart', 'leave', 'nothing'),
      forMs: fc.integer({ min: 500, max: 35_000 }),
    });
    const installations = [
      ['ops/first', undefined],
      ['ops/second', undefined],
      ['team/own', ['team']],
      ['team/other', ['team', 'more']],
    ] as const;
    await fc.assert(
      // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
      fc.property(fc.array(step, { minLength: 4, maxLength: 16 }), async (steps) => {
        const server = new Leases();
        const all = new Map<number, Installation>();
        const begin = (who: number) => {
          const [operator, namespaces] = installations[who]!;
          all.set(who, start(server, operator, namespaces));
        };
        for (const who of installations.keys()) begin(who);
        const check = async () => {
          const acts = await Promise.all(['team', 'more', 'else'].map((one) => acting([...all.values()], one)));
          expect(acts.filter((operators) => operators.length > 1)).toEqual([]);
        };
        for (const { who, what, forMs } of steps) {
          const one = all.get(who);
          if (what === 'restart' || what === 'leave') one?.stop();
          if (what === 'leave') all.delete(who);
          if (what === 'restart') begin(who);
          if (one !== undefined && what === 'cut') one.reachable = false;
          if (one !== undefined && what === 'unheard') one.unheard = true;
          if (one !== undefined && what === 'heal') Object.assign(one, { reachable: true, unheard: false });
          await pass([...all.values()], forMs, check, what === 'sleep' ? one : undefined);
        }
        for (const who of installations.keys()) if (!all.has(who)) begin(who);
        for (const one of all.values()) Object.assign(one, { reachable: true, unheard: false });
        await pass([...all.values()], 75_000, check);
        for (const namespace of ['team', 'more', 'else'])
          expect(await acting([...all.values()], namespace)).toHaveLength(1);
        for (const one of all.values()) one.stop();
      }),
      { numRuns: 25, seed: 7, endOnFailure: true },
    );
  });
});
