/** Runs the year of one seed, from event to event. */

import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../src/base/time-units.ts';
import { isFull } from '../../../src/operator/resources/stores/store-readiness.ts';
import { Chance } from '../soak/random.ts';
import { type Accident, accidents, deleteRecords, shortOutage } from './accidents.ts';
import { applyAgain } from './apply-again.ts';
import { checkDay } from './checks.ts';
import { archiveChanges, keepChanges, reportChanges } from './follower.ts';
import { runJobs } from './jobs.ts';
import { dataAccidents } from './lost-data.ts';
import { checkStore, reconcilePolicy, show } from './operator.ts';
import { changeCluster } from './other-cluster.ts';
import { deleteDamaged, followAdvice } from './person.ts';
import { rehearse } from './rehearsal.ts';
import { renewKeys } from './renewed-keys.ts';
import { acceptLostKeys, beginEncrypting, checkKeysTold, replaceKey } from './replaced-keys.ts';
import { Rewinds } from './rewinds.ts';
import { START, State, Violation } from './state.ts';

const MAX_ROUNDS = 100;
const MAX_STEPS = 3;

export class Year {
  readonly state: State;
  readonly counts = { days: 0, calmDays: 0, accidents: 0 };
  /** With the times of their ends. */
  readonly #lasting = new Map<Accident, number>();
  /**
   * Rehearsals, renewals, replaced keys, changed clusters and deleted RaftSnapshots have their own draws, so that they
   * change no other event of a seed.
   */
  readonly #rehearsals: Chance;
  readonly #renewals: Chance;
  readonly #keys: Chance;
  readonly #clusters: Chance;
  readonly #deletions: Chance;
  readonly #rewinds: Rewinds | undefined;
  #policyDue = START;

  constructor(seed: number) {
    this.state = new State(seed);
    this.#rehearsals = new Chance(seed + 1);
    this.#renewals = new Chance(seed + 3);
    this.#keys = new Chance(seed + 4);
    this.#clusters = new Chance(seed + 5);
    this.#deletions = new Chance(seed + 6);
    this.#rewinds = this.state.isRewound ? new Rewinds(this.state, seed) : undefined;
  }

  /** Resolves to the first violation. */
  async run(): Promise<string | undefined> {
    try {
      if (this.state.replacesKeys) await beginEncrypting(this.state);
      for (; this.counts.days < 365; this.counts.days++) await this.#runDay(START + this.counts.days * DAY_MS);
      return undefined;
    } catch (error) {
      if (error instanceof Violation) return error.message;
      throw error;
    }
  }

  /**
   * Accidents begin before noon, and the person comes at noon. The checks follow after the longest pause of a policy.
   */
  async #runDay(midnight: number): Promise<void> {
    const { state } = this;
    const { chance } = state;
    this.#rewinds?.deleteKept();
    if (chance.below(25) === 0) {
      await this.#runUntil(midnight + 2 * HOUR_MS);
      this.#begin(shortOutage(state));
      await this.#settle({ checksStores: false });
    }
    if (chance.below(5) === 0) {
      await this.#runUntil(midnight + (130 + chance.below(570)) * MINUTE_MS);
      this.#begin(chance.pick(accidents)(state));
      await this.#settle();
    }
    if (state.replacesKeys && this.#keys.below(15) === 0) {
      await this.#runUntil(midnight + 702 * MINUTE_MS);
      await this.#settle();
      this.#begin(await replaceKey(state, this.#keys));
      await this.#settle();
      checkKeysTold(state);
    }
    if (state.losesData && chance.below(6) === 0) {
      await this.#runUntil(midnight + 705 * MINUTE_MS);
      this.#begin(chance.pick(dataAccidents)(state));
      await this.#settle();
    }
    if (state.deletesRecords && this.#deletions.below(20) === 0) {
      await this.#runUntil(midnight + 707 * MINUTE_MS);
      await this.#settle();
      this.#begin(deleteRecords(state, this.#deletions));
      await this.#settle();
    }
    if (state.hasAutoRestore && chance.below(10) === 0) {
      await this.#runUntil(midnight + 710 * MINUTE_MS);
      await this.#settle();
      this.#begin(await applyAgain(state));
      await this.#settle();
    }
    await this.#runUntil(midnight + 12 * HOUR_MS);
    await this.#settle();
    const isCalm = this.#lasting.size === 0;
    if (isCalm) {
      for (let step = 0; step < MAX_STEPS && (followAdvice(state) || acceptLostKeys(state)); step++)
        await this.#settle();
      // A volume that has refused nothing would fill later, which is another accident.
      const isRefusing = state.policy.status?.consecutiveFailures || isFull(state.home.resource);
      if (!isRefusing) state.home.capacity = Number.POSITIVE_INFINITY;
      this.counts.calmDays++;
    }
    if (isCalm && this.#rewinds) await this.#rewind(this.#rewinds, midnight);
    await this.#runUntil(midnight + 23 * HOUR_MS);
    if (isCalm) deleteDamaged(state);
    await this.#settle();
    await checkDay(state, isCalm);
    if (this.#rehearsals.below(20) === 0) await rehearse(state, this.#rehearsals);
    if (this.#clusters.below(30) === 0) changeCluster(state, this.#clusters);
    if (this.#renewals.below(60) === 0) renewKeys(state, this.#renewals);
  }

  /** The person has left by then, so the day's checks ask that the cluster gets healthy without one. */
  async #rewind(rewinds: Rewinds, midnight: number): Promise<void> {
    await this.#runUntil(midnight + 13 * HOUR_MS);
    rewinds.keepArchive();
    await this.#settle();
    await this.#runUntil(midnight + 15 * HOUR_MS);
    if (show(this.state).state === 'Healthy') this.#begin(rewinds.rollBack());
    await this.#settle();
  }

  #begin(accident: Accident | undefined): void {
    if (accident === undefined) return;
    const { what, lastsMs } = accident;
    this.counts.accidents++;
    this.state.tell(`* ${what}${lastsMs ? `, for ${Number((lastsMs / HOUR_MS).toFixed(2))} h` : ''}`);
    if (lastsMs) this.#lasting.set(accident, this.state.now + lastsMs);
  }

  async #runUntil(time: number): Promise<void> {
    for (;;) {
      this.state.advance(Math.min(time, this.#policyDue, ...this.#lasting.values()));
      if (this.state.now === time) return;
      await this.#settle();
    }
  }

  async #settle({ checksStores = true } = {}): Promise<void> {
    const { state } = this;
    for (const [accident, end] of this.#lasting) {
      if (end > state.now) continue;
      this.#lasting.delete(accident);
      accident.end?.();
      state.tell(`* it ends: ${accident.what}`);
    }
    for (const accident of this.#lasting.keys()) accident.during?.();
    archiveChanges(state);
    runJobs(state);
    if (checksStores) for (const store of state.stores) await checkStore(state, store);
    let rounds = 0;
    do {
      if (++rounds > MAX_ROUNDS) throw new Violation('bounded: the policy creates and deletes without end');
      reportChanges(state);
      this.#policyDue = reconcilePolicy(state);
    } while (runJobs(state));
    keepChanges(state);
    reportChanges(state);
    this.#rewinds?.remember();
  }
}
