/**
 * Clients that watch every key, each at one member. If the member falls silent, they continue at another one. All
 * clients must get the same events for a revision. No revision may be missing, come twice or be split.
 */
import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { Event } from '../../../src/etcd/gen/kv.ts';
import type { WatchResponse } from '../../../src/etcd/gen/rpc.ts';
import { TestWatches } from '../../member/serve/watch/client.ts';
import { Chance } from '../soak/random.ts';
import type { Place } from './load.ts';

export interface WatchersOptions {
  readonly count: number;
  readonly seed: number;
  /** The first revision that is watched. */
  readonly from: number;
  readonly places: () => readonly Place[];
  readonly onViolation: (what: string) => void;
}

const silentForMs = 3000;
const pauseMs = 100;

export class Watchers {
  readonly #options: WatchersOptions;
  /** The events of each revision, as the first client got them, until all clients have got them. */
  readonly #told = new Map<number, string>();
  /** For each client, the next revision that it expects. */
  readonly #next: number[];
  /** For each client, how many revisions it has got. */
  readonly #got: number[];
  /** The revision with which the present data began, if others have taken the place of the first. */
  #begun = 0;
  #ended = false;

  constructor(options: WatchersOptions) {
    this.#options = options;
    this.#next = Array.from({ length: options.count }, () => options.from);
    this.#got = this.#next.map(() => 0);
    for (const n of this.#next.keys()) void this.#watch(n, new Chance(options.seed + n * 104_729));
  }

  /** How many revisions all clients have got. */
  get told(): number {
    return Math.min(...this.#got);
  }

  /**
   * Other data begin with this revision, which has no events. Those who watch from an earlier one are told that it was
   * compacted.
   */
  onReplaced(revision: number): void {
    this.#begun = revision;
  }

  areAt(revision: number): boolean {
    return this.#next.every((next) => next > revision);
  }

  end(): void {
    this.#ended = true;
  }

  async #watch(n: number, chance: Chance): Promise<void> {
    while (!this.#ended) {
      const { endpoint } = chance.pick(this.#options.places());
      const watches = new TestWatches(endpoint);
      watches.create('\0', { rangeEnd: Buffer.from('\0'), startRevision: this.#next[n]! });
      try {
        for (let isOpen = true; isOpen && !this.#ended;) {
          const answer = await Promise.race([watches.next(), delay(silentForMs, undefined, { ref: false })]);
          isOpen = answer !== undefined && this.#hear(n, endpoint, answer);
        }
      } catch {
        // The member has ended, or cannot be reached.
      } finally {
        watches.close();
      }
      await delay(pauseMs);
    }
  }

  /** Returns false if the watch has ended. */
  #hear(n: number, endpoint: string, { canceled, compactRevision, events }: WatchResponse): boolean {
    const wrong = (what: string): void =>
      this.#options.onViolation(`watcher ${n} at ${endpoint} was to hear of revision ${this.#next[n]}, and ${what}`);
    if (canceled) {
      if (compactRevision > this.#next[n]!)
        this.#next[n] = compactRevision === this.#begun ? compactRevision + 1 : compactRevision;
      else if (compactRevision > 0) wrong(`was told that ${compactRevision} is the first that is left`);
      return false;
    }
    for (const [revision, changes] of Map.groupBy(events, ({ kv }) => kv!.modRevision)) {
      if (revision !== this.#next[n]) {
        wrong(`heard of ${revision}`);
        return false;
      }
      const hash = createHash('sha1');
      for (const change of changes) hash.update(Event.encode(change).finish());
      const [said, known] = [hash.digest('base64'), this.#told.get(revision)];
      if (known === undefined) this.#told.set(revision, said);
      else if (known !== said) wrong('heard something else than another one');
      this.#next[n] = revision + 1;
      this.#got[n]!++;
    }
    const all = Math.min(...this.#next);
    for (const revision of this.#told.keys()) if (revision < all) this.#told.delete(revision);
    return true;
  }
}
