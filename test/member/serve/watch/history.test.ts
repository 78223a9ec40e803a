import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { type WatchRequest, WatchResponse } from '../../../../src/etcd/gen/rpc.ts';
import { encodeWatchAnswer } from '../../../../src/etcd/watch-response.ts';
import { restoreStore } from '../../../../src/member/mvcc/restore.ts';
import { MvccStore } from '../../../../src/member/mvcc/store.ts';
import type { KeyRange, KvOperation } from '../../../../src/member/mvcc/types.ts';
import { WatchHub } from '../../../../src/member/serve/watch/watch-hub.ts';
import { WatchStream } from '../../../../src/member/serve/watch/watch-stream.ts';
import { anyKey, anyRange, del, put, txn } from '../../mvcc/operations.ts';
import { type Told, toldIn } from './client.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const inside = (range: KeyRange, key: string): boolean =>
  range.kind === 'one' ? key === range.key : key >= range.from && (range.kind === 'from' || key < range.to);

/** All events since the beginning. */
class Past {
  readonly events: Told[] = [];
  readonly #keys = new Map<string, string>();

  put(revision: number, key: string, value: string): void {
    const before = this.#keys.get(key);
    this.#keys.set(key, value);
    this.events.push({ type: 'put', key, value, revision, ...(before !== undefined && { before }) });
  }

  delete(revision: number, range: KeyRange): void {
    for (const key of [...this.#keys.keys()].filter((one) => inside(range, one)).sort()) {
      this.events.push({ type: 'delete', key, value: '', revision, before: this.#keys.get(key)! });
      this.#keys.delete(key);
    }
  }
}

interface Watch {
  readonly range: KeyRange;
  readonly from: number;
  readonly wants: readonly Told['type'][];
  readonly previous: boolean;
  readonly told: Told[];
  end?: 'cancelled' | { readonly compactRevision: number };
}

/** A client that reads for a while, and then stops for a while. */
class Client {
  readonly watches = new Map<string, Watch>();
  readonly stream: WatchStream;
  created: Watch | undefined;
  readonly #world: World;
  /** Callbacks for answers that the client has not read yet. */
  #unsent: (() => void)[] = [];
  isReading = true;

  constructor(world: World) {
    this.#world = world;
    this.stream = new WatchStream({
      hub: world.hub,
      call: {
        caller: { token: undefined, commonName: undefined, requiresLeader: false, onGone: () => {} },
        send: (answer, onSent) => {
          // The hub calls this from turns of its own, where an error would be lost.
          try {
            this.#take(WatchResponse.decode(encodeWatchAnswer(answer)));
          } catch (error) {
            world.failure ??= error;
          }
          if (onSent) this.#unsent.push(onSent);
          if (this.isReading) setImmediate(() => this.drain());
          return true;
        },
        pause: () => {},
        resume: () => {},
        sendHeader: () => {},
        end: (error) => expect(error).toBeUndefined(),
        listen: () => {},
      },
      header: (revision) => ({ clusterId: '1', memberId: '1', revision, raftTerm: 1 }),
      expectRead: () => undefined,
      progressMs: 1_000,
      counters: { sent: 0, pending: 0 },
      maxBytes: 2_000_000,
      windowBytes: 300,
    });
  }

  drain(): void {
    const unsent = this.#unsent;
    this.#unsent = [];
    for (const onSent of unsent) onSent();
  }

  ask(request: WatchRequest['requestUnion']): void {
    this.stream.onRequest({ requestUnion: request });
  }

  #take(answer: WatchResponse): void {
    const { watchId, header } = answer;
    if (answer.created) this.watches.set(watchId, this.created!);
    else if (watchId === '-1') for (const watch of this.watches.values()) this.#expectAll(watch, header!.revision);
    else this.#hear(this.watches.get(watchId)!, answer);
  }

  #hear(watch: Watch, answer: WatchResponse): void {
    const { compactRevision, canceled, header } = answer;
    // As in etcd, a client can still cancel a watch that a compaction has ended.
    if (typeof watch.end === 'object' && canceled && compactRevision === 0) return;
    expect(watch.end).toBeUndefined();
    if (canceled) watch.end = compactRevision === 0 ? 'cancelled' : { compactRevision };
    else this.#world.expectPrevious(watch, toldIn(answer));
    watch.told.push(...toldIn(answer));
    if (!canceled) this.#expectAll(watch, header!.revision);
  }

  /** The watch has all events up to this revision. */
  #expectAll(watch: Watch, revision: number): void {
    if (watch.end !== undefined) return;
    const expected = this.#world.eventsOf(watch).filter((event) => event.revision <= revision);
    expect(watch.told.map(bare)).toEqual(expected.map(bare));
  }
}

const bare = ({ type, key, value, revision }: Told): Told => ({ type, key, value, revision });

class World {
  store = new MvccStore();
  readonly past = new Past();
  failure: unknown;
  readonly hub = new WatchHub(() => this.store, {
    sliceMs: 0,
    checkEvery: 1,
    pageChanges: 3,
    pageBytes: 20,
    maxNews: 5,
  });
  readonly clients = [new Client(this), new Client(this)];

  eventsOf({ range, from, wants }: Watch): Told[] {
    return this.past.events.filter(
      ({ key, revision, type }) => revision >= from && inside(range, key) && wants.includes(type),
    );
  }

  /** Each event has the key's value before it, unless that is compacted. */
  expectPrevious(watch: Watch, events: readonly Told[]): void {
    for (const event of events) {
      const known = this.past.events.find(({ revision, key }) => revision === event.revision && key === event.key)!;
      const isGone = event.revision <= this.store.compactRevision && event.before === undefined;
      if (!isGone) expect(event.before).toBe(watch.previous ? known.before : undefined);
    }
  }
}

interface Step {
  readonly run: (world: World) => void | Promise<void>;
  /** Names the step in a counterexample. */
  readonly [fc.toStringMethod]: () => string;
}

const step = (text: string, run: Step['run']): Step => ({ run, [fc.toStringMethod]: () => text });

const anyWrite = fc
  .array(fc.oneof(fc.record({ key: anyKey, value: fc.constantFrom('', 'x', 'a long value') }), anyRange), {
    minLength: 1,
    maxLength: 3,
  })
  .map((parts) =>
    step(`write ${JSON.stringify(parts)}`, (world) => {
      const revision = world.store.revision + 1;
      const done = new Set<string>();
      const operations = parts.flatMap((part): KvOperation[] => {
        if ('kind' in part) {
          // A transaction must not change a key twice.
          if (done.size > 0) return [];
          world.past.delete(revision, part);
          done.add('all');
          return [del(part)];
        }
        if (done.has('all') || done.has(part.key)) return [];
        done.add(part.key);
        world.past.put(revision, part.key, part.value);
        return [put(part.key, part.value)];
      });
      world.store.txn(txn([], operations));
    }),
  );

const applied = step('applied', (world) => world.hub.onApplied());
const anyClient = fc.constantFrom(0, 1);

const anyCreate = fc
  .record({
    client: anyClient,
    range: anyRange.filter((range) => range.kind !== 'span' || range.from < range.to),
    back: fc.option(fc.integer({ min: -3, max: 12 })),
    filter: fc.constantFrom([], [], [], [0], [1]) as fc.Arbitrary<(0 | 1)[]>,
    previous: fc.boolean(),
  })
  .map(({ client, range, back, filter, previous }) =>
    step(`${client}: create ${JSON.stringify({ range, back, filter, previous })}`, (world) => {
      const { revision } = world.store;
      const startRevision = back === null ? 0 : Math.max(1, revision - back);
      const one = world.clients[client]!;
      const wants = (['put', 'delete'] as const).filter((_, type) => !filter.includes(type as 0 | 1));
      one.created = { range, from: startRevision || revision + 1, wants, previous, told: [] };
      const [from, to] = range.kind === 'one' ? [range.key, ''] : [range.from, range.kind === 'span' ? range.to : '\0'];
      const value = {
        key: Buffer.from(from, 'latin1'),
        rangeEnd: Buffer.from(to, 'latin1'),
        ...{ startRevision, filters: filter, prevKv: previous, watchId: '0', fragment: false, progressNotify: false },
      };
      one.ask({ $case: 'createRequest', value });
    }),
  );

const anyStep: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: anyWrite },
  { weight: 8, arbitrary: fc.constant(applied) },
  { weight: 6, arbitrary: anyCreate },
  {
    weight: 1,
    arbitrary: fc
      .tuple(anyClient, fc.nat(5).map(String))
      .map(([client, watchId]) =>
        step(`${client}: cancel ${watchId}`, (world) =>
          world.clients[client]!.ask({ $case: 'cancelRequest', value: { watchId } }),
        ),
      ),
  },
  {
    weight: 3,
    arbitrary: anyClient.map((client) =>
      step(`${client}: progress`, (world) => world.clients[client]!.ask({ $case: 'progressRequest', value: {} })),
    ),
  },
  {
    weight: 4,
    arbitrary: fc.tuple(anyClient, fc.boolean()).map(([client, isReading]) =>
      step(`${client}: ${isReading ? 'reads' : 'does not read'}`, (world) => {
        world.clients[client]!.isReading = isReading;
        if (isReading) world.clients[client]!.drain();
      }),
    ),
  },
  {
    weight: 2,
    arbitrary: fc.nat(8).map((back) =>
      step(`compact ${back} back`, ({ store }) => {
        const revision = store.revision - back;
        if (revision > Math.max(0, store.compactRevision)) store.compact(revision);
      }),
    ),
  },
  // A member calls this before a turn ends.
  {
    weight: 8,
    arbitrary: fc.constant(
      step('turn', (world) => {
        world.hub.onApplied();
        return turn();
      }),
    ),
  },
  {
    weight: 2,
    arbitrary: fc.constant(
      step('sweep', async (world) => {
        world.hub.onApplied();
        await turn();
        while (world.store.sweep());
      }),
    ),
  },
  {
    weight: 1,
    arbitrary: fc.constant(
      step('install a snapshot', async (world) => {
        world.hub.onApplied();
        const snapshot = world.store.snapshot({ index: 1, term: 1, attachment: {} });
        world.store = (await restoreStore(snapshot.slices())).store;
      }),
    ),
  },
);

describe('the history of every watcher', () => {
  test('RS-29 is that of the store: in order, nothing lost, nothing twice, complete up to the named revision', async () => {
    await fc.assert(
      fc.property(fc.array(anyStep, { minLength: 10, maxLength: 120, size: 'max' }), async (steps) => {
        const world = new World();
        for (const { run } of steps) await run(world);
        world.hub.onApplied();
        for (const client of world.clients) {
          client.isReading = true;
          client.drain();
        }
        const count = (): number =>
          world.clients.flatMap(({ watches }) => [...watches.values()]).flatMap(({ told }) => told).length;
        for (let quiet = 0, last = count(); quiet < 20; quiet = count() === last ? quiet + 1 : 0, last = count())
          await turn();
        if (world.failure) throw world.failure;
        for (const watch of world.clients.flatMap(({ watches }) => [...watches.values()])) {
          const expected = world.eventsOf(watch).map(bare);
          const told = watch.told.map(bare);
          if (watch.end === undefined) expect(told).toEqual(expected);
          else expect(told).toEqual(expected.slice(0, told.length));
          if (typeof watch.end === 'object') {
            // The next event is compacted, or there was none.
            expect(watch.end.compactRevision).toBeGreaterThan(Math.max(watch.from, told.at(-1)?.revision ?? 0));
          }
        }
        world.hub.stop();
      }),
      { numRuns: 150, seed: 29 },
    );
  });
});
