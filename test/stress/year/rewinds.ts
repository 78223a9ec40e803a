/**
 * Kubernetes' etcd is rolled back by hours, and users keep archives. The stores and the cluster's data stay as they
 * are.
 */
import { timestamp } from '../../../src/api/timestamp.ts';
import { DAY_MS, HOUR_MS } from '../../../src/base/time-units.ts';
import { isSound } from '../../../src/operator/resources/backups/restorable.ts';
import { KEEP_ARCHIVE } from '../../../src/operator/resources/labels.ts';
import { patched } from '../../operator/resources/backups.ts';
import { Chance } from '../soak/random.ts';
import { type Accident, harm } from './accidents.ts';
import { deleteRecord, runJobs } from './jobs.ts';
import type { Archive, ModelStore } from './model-store.ts';
import { reconcilePolicy } from './operator.ts';
import { type State, Violation } from './state.ts';

const HOURS = [3, 12, 30, 60];
const KEEP_MS = 5 * DAY_MS;

/** All objects in Kubernetes at one time. */
interface Moment extends Pick<State, 'now' | 'policy' | 'snapshots'> {
  readonly stores: readonly ModelStore['resource'][];
}

export class Rewinds {
  readonly #state: State;
  readonly #chance: Chance;
  #moments: Moment[] = [];

  constructor(state: State, seed: number) {
    this.#state = state;
    this.#chance = new Chance(seed + 2);
  }

  remember(): void {
    const { now, policy, snapshots, stores } = this.#state;
    this.#moments = this.#moments.filter((one) => one.now > now - 4 * DAY_MS);
    this.#moments.push({ now, policy, snapshots, stores: stores.map(({ resource }) => resource) });
  }

  /** Sometimes a user keeps an archive, and may delete its record at once. */
  keepArchive(): void {
    const [state, chance] = [this.#state, this.#chance];
    const sound = state.snapshots.filter((one) => isSound(one) && one.spec.deletionPolicy === 'Delete');
    const own = sound.filter(({ spec }) => spec.storeName === state.home.name);
    if (chance.below(4) > 0 || own.length < 2) return;
    const one = chance.pick([own[0]!, own.at(-2)!]);
    const { name } = one.metadata;
    state.records.set(name, patched(one, { metadata: { annotations: { [KEEP_ARCHIVE]: 'true' } }, spec: {} }));
    state.kept.set(one.status!.key!, state.now);
    state.tell(`* a user keeps the archive of ${name}`);
    if (chance.below(2) === 0) deleteRecord(state, name);
  }

  /**
   * The user deletes kept archives after some days, or they would fill the store. But not while changes build on one:
   * retention would not learn of it.
   */
  deleteKept(): void {
    const { home, kept, now, snapshots } = this.#state;
    const isDone = ({ key, lockedUntil }: Archive) =>
      (kept.get(key) ?? now) < now - KEEP_MS && lockedUntil <= now && !snapshots.some((one) => one.status?.key === key);
    const isBase = ({ clusterId, revision }: Archive) =>
      home.changes.some((one) => one.clusterId === clusterId && one.first <= revision + 1);
    const done = home.archives.filter((one) => isDone(one) && !isBase(one));
    if (done.length > 0) harm(this.#state, home, 'deletes', done);
  }

  rollBack(): Accident | undefined {
    const [state, chance] = [this.#state, this.#chance];
    const until = state.now - chance.pick(HOURS) * HOUR_MS;
    const moment = this.#moments.findLast(({ now }) => now <= until);
    if (chance.below(4) > 0 || moment === undefined || state.stores.some((one) => isBeyondLimits(one, moment)))
      return undefined;
    state.records.clear();
    for (const one of moment.snapshots) state.records.set(one.metadata.name, one);
    state.policy = moment.policy;
    for (const [at, store] of state.stores.entries()) {
      store.resource = moment.stores[at]!;
      store.comparedUntil = undefined;
    }
    state.watchedSince = state.now;
    state.tell(`* Kubernetes goes back to ${timestamp(new Date(moment.now))}`);
    // The policy may act before the stores are listed, and use the name of a lost snapshot again.
    if (chance.below(2) === 0) {
      reconcilePolicy(state);
      runJobs(state);
    }
    return { what: 'the operator starts again' };
  }
}

/**
 * Documented limits: only a newer archive proves a rollback, and only if the store lists it and gives out its facts.
 */
function isBeyondLimits({ name, archives, objects, listLimit }: ModelStore, { snapshots, now }: Moment): boolean {
  // A third limit: a copy that still waited then fails if its original has expired since.
  if (snapshots.some(({ spec, status }) => spec.copyOf && !status?.completionTime)) return true;
  const keys = snapshots.flatMap(({ spec, status }) => (spec.storeName === name && status?.key) || []);
  const unknown = archives.filter(({ key }) => !keys.includes(key));
  if (archives.length >= listLimit || unknown.some(({ isCold }) => isCold)) return true;
  return keys.some((key) => !objects.has(key)) && !unknown.some(({ modifiedAt }) => modifiedAt.getTime() > now);
}

export function checkRecords({ stores, snapshots, kept, left }: State): void {
  const counts = Map.groupBy(snapshots, ({ status }) => status?.key);
  for (const { key, record } of stores.flatMap(({ archives }) => archives)) {
    const count = counts.get(key)?.length ?? 0;
    if (count > 1 || (count === 0 && record?.policy !== undefined && !kept.has(key) && !left.has(key)))
      throw new Violation(`records: the policy's archive ${key} has ${count} records`);
  }
}
