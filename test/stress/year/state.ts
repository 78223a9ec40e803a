/** One cluster with its policy, its records and two stores, as a seed draws them. */
import type { RaftSnapshot } from '../../../src/api/snapshot.ts';
import { timestamp } from '../../../src/api/timestamp.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import type { Live } from '../../../src/kube/objects.ts';
import { clusterOf, policyOf } from '../../operator/resources/objects.ts';
import { Chance } from '../soak/random.ts';
import { ModelStore } from './model-store.ts';
import type { Write } from './oracle.ts';

/** A Sunday. */
export const START = Date.parse('2027-01-03T00:00:00Z');
export const BYTES = { archive: 100, write: 10 } as const;

export const FULL_KEYS = 1000;

/** Each is first due at 02:00 on the first day, so the checks know its times without the product's parser. */
const schedules = [
  ['0 2,14 * * *', 0.5],
  ['0 2 * * *', 1],
  ['0 2 * * 0', 7],
  ['0 2 * * 0', 7],
] as const;

export class Violation extends Error {}

export class State {
  readonly chance: Chance;
  readonly periodDays: number;
  /** One seed in four. No chance is drawn for this, so the other seeds keep their years. */
  readonly hasAutoRestore: boolean;
  /** Another seed in four: archives are damaged, and keys deleted. */
  readonly losesData: boolean;
  /** A third seed in four: Kubernetes is rolled back. */
  readonly isRewound: boolean;
  /** The last seed in four: a user deletes RaftSnapshots. */
  readonly deletesRecords: boolean;
  /** One seed in five: the stores encrypt, and their keys are replaced. */
  readonly replacesKeys: boolean;
  /** When that has happened. */
  readonly replacedAt = new Set<number>();
  /** The keys of the archives that a user has chosen to keep, with the time of that. */
  readonly kept = new Map<string, number>();
  /** The keys of the archives whose RaftSnapshots a user has deleted. */
  readonly left = new Set<string>();
  readonly story: string[] = [];
  readonly home = new ModelStore('s');
  readonly far = new ModelStore('far');
  readonly stores = [this.home, this.far];
  readonly records = new Map<string, Live<RaftSnapshot>>();
  readonly writes: Write[] = [];
  policy: ReturnType<typeof policyOf>;
  cluster = clusterOf();
  now = START;
  /** When the RaftCluster was last applied. */
  createdAt = this.time;
  /** When the operator last started. */
  watchedSince = START;
  restores = 0;
  revision = 1;
  /** The follower has stored or lost all revisions up to this one. */
  followed = 1;
  keys = FULL_KEYS;
  /** The name of the last snapshot that a policy has saved. */
  lastCounted: string | undefined;
  /** The snapshot before the newest drop in the number of keys. */
  drop: { readonly name: string; readonly policy: string; readonly time: number; readonly isBack?: true } | undefined;
  isAsleep = false;
  /** The revision after the last burst of writes. */
  burst = 0;
  /** The moments that could be restored at some time, and that no other party has destroyed since. */
  promised = new Set<Write>();
  #serial = 0;

  constructor(seed: number) {
    const chance = new Chance(seed);
    const [schedule, periodDays] = chance.pick(schedules);
    const drawRetention = () => ({
      last: chance.pick([1, 2, 7]),
      ...chance.pick([{}, {}, { daily: 5 }, { weekly: 3, monthly: 4 }, { maxAgeDays: 30 }, { maxTotalSize: '600' }]),
    });
    const drawLock = () => chance.pick([{}, {}, { lockDays: 3 }, { lockDays: 10 }]);
    const spec = {
      schedule,
      deletionPolicy: 'Delete',
      retention: drawRetention(),
      ...drawLock(),
      ...chance.pick([{}, ...[1, 2, 7].map((keepDays) => ({ changes: { keepDays } }))]),
      ...chance.pick([{}, { copies: [{ storeName: 'far', retention: drawRetention(), ...drawLock() }] }]),
    };
    this.chance = chance;
    this.hasAutoRestore = seed % 4 === 1;
    this.losesData = seed % 4 === 0;
    this.isRewound = seed % 4 === 3;
    this.deletesRecords = seed % 4 === 2;
    this.replacesKeys = seed % 5 === 0;
    this.periodDays = periodDays;
    this.policy = policyOf(spec, undefined, { creationTimestamp: this.time });
    this.tell(`the policy is ${JSON.stringify(spec)}`);
  }

  get date(): Date {
    return new Date(this.now);
  }

  get time(): string {
    return timestamp(this.date);
  }

  get clusterId(): string {
    return `c${this.restores}`;
  }

  get snapshots(): Live<RaftSnapshot>[] {
    return [...this.records.values()];
  }

  /** 0 without archived changes. */
  get keepDays(): number {
    return this.policy.spec.changes?.keepDays ?? 0;
  }

  get lastDue(): number {
    const [first, period] = [START + 2 * HOUR_MS, this.periodDays * DAY_MS];
    return first + Math.floor((this.now - first) / period) * period;
  }

  findStore(name: string): ModelStore {
    return this.stores.find((one) => one.name === name)!;
  }

  makeId(): string {
    return (++this.#serial).toString(16).padStart(8, '0');
  }

  /** Clients write once between any two events. */
  advance(to: number): void {
    if (!this.isAsleep && to > this.now)
      this.writes.push({ clusterId: this.clusterId, revision: ++this.revision, time: (this.now + to) / 2 });
    this.now = to;
  }

  tell(what: string): void {
    this.story.push(`${this.time} ${what}`);
  }
}
