/** What clients were told, and whether the members that let clients in still have it. */
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { raftCluster, raftRecovery } from '../../../../src/api/kinds.ts';
import type { RaftRecovery } from '../../../../src/api/recovery.ts';
import { wantsUsers } from '../../../../src/operator/resources/clients/users-state.ts';
import { type History, noWrites, writesAfter } from '../members/history.ts';
import type { MemberData } from '../members/member-data.ts';
import { hasEnded } from '../records.ts';
import type { World } from '../world.ts';
import { mayReplace, type Order, type Orders } from './orders.ts';

/**
 * How much further a restore to a time may go back: the operator asks members every 3 s, rounds up, and may have just
 * restarted.
 */
const EARLIER_MS = 10_000;
/** For how long the operator may act on a former spec, since its watch is late. */
const LATE_MS = 15_000;

export class Acknowledged {
  history = noWrites;
  /** The highest revision that a client has seen. */
  revision = 1;
  /** Of the members that last let clients in. */
  clusterId: string | undefined;
  /** A user ends the alarm by hand right now. The operator cannot turn users on before that. */
  isDisarming = false;
  #wereUsersOn = false;
  /** The highest index that an etcd has had which let clients in, also in an earlier cluster. */
  #index = 0;
  /** When spec last turned users off. */
  #disabledAt = Number.NEGATIVE_INFINITY;
  readonly #atRevision = new Map<number, { readonly history: History; readonly since: number }>();
  /** The last recovery that has begun, until clients find other members. */
  #recovery: RaftRecovery | undefined;
  readonly #world: World;
  readonly #orders: Orders;
  readonly #checkFirst: (history: History) => void;

  /** `checkFirst` judges the data that a cluster on new volumes first serves. */
  constructor(world: World, orders: Orders, checkFirst: (history: History) => void) {
    this.#checkFirst = checkFirst;
    this.#world = world;
    this.#orders = orders;
    world.members.listeners.push(() => this.#look());
    world.api.on(raftCluster, ({ before }) => {
      if (before && wantsUsers(before as RaftCluster) === false) this.#disabledAt = world.time.now();
    });
    world.api.on(raftRecovery, ({ object, before }) => {
      const isNew = object.status?.replacement && !before?.status?.replacement;
      const isAcknowledgedAgain = object.status?.replacement && object.spec.acknowledge !== before?.spec.acknowledge;
      if ((isNew || isAcknowledgedAgain) && object.spec.acknowledge !== undefined) this.#recovery = object;
    });
  }

  /** All that clients have seen, also of earlier lineages, the oldest first. */
  revisions(): number[] {
    return [...this.#atRevision.keys()];
  }

  /** The user has deleted the cluster with its volumes. */
  forget(): void {
    [this.history, this.revision, this.clusterId, this.#wereUsersOn] = [noWrites, 1, undefined, false];
    this.#atRevision.clear();
    this.#orders.forgetEffects();
  }

  /** A member with these data has told a client that its write is done. */
  add({ state }: MemberData): void {
    this.history = state.history;
    this.#look();
  }

  #look(): void {
    const { members, story } = this.#world;
    const [leader, other] = members.leaders().filter(({ data }) => !data.state.isShut);
    if (!leader) return;
    const { data } = leader;
    const { history, revision, users } = data.state;
    const differs = members.groupOf(leader).find((member) => member.data.state.history.hash !== history.hash);
    if (other) story.fail('two-clusters', '', `${leader.name} and ${other.name}`);
    if (differs) story.fail('writes-lost', 'members differ', `${differs.name} and ${leader.name}`);
    if (other || differs) return;
    if (revision < this.revision) story.fail('revision-fell', '', `from ${this.revision} to ${revision}`);
    this.#checkIndex(data);
    if (this.clusterId === undefined) this.#checkFirst(history);
    else if (history.hash !== this.history.hash || data.clusterId !== this.clusterId) this.#explain(data);
    const cluster = this.#world.cluster();
    const isWanted = cluster && wantsUsers(cluster) && this.#world.time.now() > this.#disabledAt + LATE_MS;
    if (this.#wereUsersOn && !users.areOn && isWanted && !this.isDisarming) story.fail('users-off');
    [this.history, this.revision, this.clusterId, this.#wereUsersOn] = [history, revision, data.clusterId, users.areOn];
    if (!this.#atRevision.has(revision)) this.#atRevision.set(revision, { history, since: this.#world.time.now() });
  }

  #checkIndex({ engine, clusterId, state, last: { index } }: MemberData): void {
    if (engine !== 'Etcd') return;
    if (clusterId !== this.clusterId && state.raisedTo !== undefined && index < this.#index)
      this.#world.story.fail('index-fell', '', `from ${this.#index} to ${index}`);
    // A cluster that starts empty is another one to its clients.
    this.#index = state.raisedTo === undefined ? index : Math.max(this.#index, index);
  }

  /** Clients find other data, or other members. */
  #explain({ state: { history }, clusterId }: MemberData): void {
    const { story } = this.#world;
    const recovery = this.#recovery;
    this.#recovery = undefined;
    const begun = this.#orders.all.filter(({ hasBegun }) => hasBegun);
    const asksFor = (order: Order) => !order.effect && this.#askedBy(order).some((one) => one?.hash === history.hash);
    const restored = begun.find((order) => mayReplace(order.restore) && asksFor(order));
    if (restored) {
      restored.effect = { before: this.history, after: history, clusterId };
      return;
    }
    const returned = begun.find(
      ({ restore, effect }) =>
        !hasEnded(restore) && effect?.before.hash === history.hash && effect.after.hash === this.history.hash,
    );
    if (returned) returned.effect = undefined;
    // A recovery that interrupts a restore may go on with the restored data.
    if (returned || history.hash === this.history.hash || (recovery && begun.some(asksFor))) return;
    const lost = lostBy(history, this.history);
    const details = `${lost.length} writes are lost, and the last one that stays is of revision ${history.revision}`;
    const isRestoring = begun.some(({ restore }) => !hasEnded(restore));
    if (!recovery) story.fail('writes-lost', isRestoring ? 'a restore gives other data' : 'without a record', details);
    else if (lost.some(({ at }) => at < safeUntil(recovery)))
      story.fail('writes-lost', 'a recovery loses more than it said', details);
  }

  /** The data that a restore may give. */
  #askedBy({ restore, archived }: Order): (History | undefined)[] {
    const { moment, undoOf } = restore.spec.source;
    if (moment?.time !== undefined) return this.#around(Date.parse(moment.time));
    if (moment && !moment.last) return [this.#atRevision.get(moment.revision!)?.history];
    if (undoOf === undefined) return [archived];
    return [this.#orders.all.find((other) => other.effect && other.restore.metadata.name === undoOf)?.effect?.before];
  }

  /** The data at this time, or shortly before. An operator that could not look knows only of earlier ones. */
  #around(time: number): History[] {
    // The first data of a lineage are there before clients are let in.
    const isFirst = (revision: number) => !this.#atRevision.has(revision - 1);
    const all = [...this.#atRevision];
    const later = all.findIndex(([, { since }]) => since > time);
    const until = (later < 0 ? all : all.slice(0, later + Number(isFirst(all[later]![0])))).map(([, seen]) => seen);
    const wasBlind = this.#orders.hasFault || this.#orders.hasSlowKubelet;
    const first = wasBlind ? 0 : until.findLastIndex(({ since }) => since <= time - EARLIER_MS);
    return until.slice(Math.max(0, first)).map(({ history }) => history);
  }
}

/** The writes of `had` that `has` lacks. */
function lostBy(has: History, had: History): History[] {
  return writesAfter(has, had) ?? lostBy(has.previous!, had);
}

/** The recovery says that all writes before this time stay. */
function safeUntil({ status }: RaftRecovery): number {
  if (status?.mayLose === 'unknown') return 0;
  return Math.max(0, ...(status?.survivors ?? []).map(({ hasAllUntil }) => Date.parse(hasAllUntil ?? '') || 0));
}
