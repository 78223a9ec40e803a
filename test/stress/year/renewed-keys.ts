/**
 * A store's key is renewed every hour for half a day. The year has no Jobs for changes, so this runs beside it, in
 * steps of seconds. The real plan decides which Jobs exist. A pod reads the key only when it starts.
 */
import { timestamp } from '../../../src/api/timestamp.ts';
import { HOUR_MS } from '../../../src/base/time-units.ts';
import type { Job } from '../../../src/kube/kinds.ts';
import type { Live } from '../../../src/kube/objects.ts';
import type { ChangesObserved } from '../../../src/operator/changes/changes-types.ts';
import { change, type Does, observe, plan, report } from '../../operator/changes/observed.ts';
import { meta } from '../../operator/resources/objects.ts';
import type { Chance } from '../soak/random.ts';
import { type State, Violation } from './state.ts';

const STEP_MS = 5_000;
const START_MS = 10_000;
/** The old key works for this long after a renewal. */
const OVERLAP_MS = 30_000;
const RENEWALS = 12;

interface Follower {
  readonly job: Live<Job>;
  readonly startsAt: number;
}

class Archiving {
  readonly #began: number;
  readonly #hasSecret: boolean;
  #followers: Follower[] = [];

  constructor(began: number, hasSecret: boolean) {
    this.#began = began;
    this.#hasSecret = hasSecret;
  }

  /** Whether a pod stores changes. */
  works(now: number): boolean {
    return this.#followers.some((one) => one.startsAt <= now && !this.#isRefused(one, now));
  }

  /** Whether nothing more happens before the next renewal. */
  rests(now: number): boolean {
    const [only, other] = this.#followers;
    return only !== undefined && !other && only.startsAt <= now && this.#keyAt(only.startsAt) === this.#keyAt(now);
  }

  reconcile(now: number): void {
    const jobs = this.#followers.map(({ job }) => job);
    const observed = this.#followers.reduce<ChangesObserved>(
      (seen, one, at) => change(seen, at, this.#describe(one, now)),
      observe({ jobs, credentials: this.#hasSecret ? `key-${this.#keyAt(now)}` : undefined }),
    );
    const { created, deleted } = plan(observed, new Date(now));
    this.#followers = this.#followers.filter(({ job }) => !deleted.includes(job.metadata.name));
    if (created === undefined) return;
    const metadata = meta(created.metadata.name, { ...created.metadata, creationTimestamp: timestamp(new Date(now)) });
    this.#followers.push({ job: { ...created, metadata } as Live<Job>, startsAt: now + START_MS });
  }

  #keyAt(time: number): number {
    return Math.floor((time - this.#began) / HOUR_MS);
  }

  #isRefused({ startsAt }: Follower, now: number): boolean {
    return this.#keyAt(startsAt) < this.#keyAt(now - OVERLAP_MS);
  }

  #describe(one: Follower, now: number): Does {
    if (now < one.startsAt) return 'unasked';
    const refusal = { state: 'StoreAway', code: 'STORE_ACCESS_DENIED', message: 'the key has expired' } as const;
    return [report(this.#isRefused(one, now) ? refusal : {})];
  }
}

export function renewKeys(state: State, chance: Chance): void {
  // Without a Secret, the pod has an identity of its own, and the operator learns of a renewal only by the refusal.
  const hasSecret = chance.below(2) === 0;
  const allowedMs = hasSecret ? 0 : START_MS + STEP_MS;
  const archiving = new Archiving(state.now, hasSecret);
  state.tell(`* ${hasSecret ? "the store's Secret" : "the pods' identity"} is renewed every hour`);
  for (let renewal = 0; renewal <= RENEWALS; renewal++) {
    let [now, stalledMs] = [state.now + renewal * HOUR_MS, 0];
    do {
      archiving.reconcile(now);
      now += STEP_MS;
      if (renewal > 0 && !archiving.works(now)) stalledMs += STEP_MS;
      if (stalledMs > allowedMs)
        throw new Violation(
          `keys: after renewal ${renewal}, no changes are archived for more than ${allowedMs / 1000} s`,
        );
      if (now > state.now + (renewal + 1) * HOUR_MS) throw new Violation('keys: Jobs follow one another without end');
    } while (!archiving.rests(now));
  }
}
