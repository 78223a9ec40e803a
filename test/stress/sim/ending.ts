/**
 * The end of every run: all faults stop, and all members run again. Within a limited time one must lead, all must have
 * applied the same and serve, no acknowledged write may be lost, and every state must be the one that the log gives.
 */
import { membersOf } from '../../../src/member/raft/configuration.ts';
import { isJoint } from '../../../src/member/raft/membership.ts';
import { all, range } from '../../member/mvcc/operations.ts';
import { type Calls, heldOf } from './calls.ts';
import type { Held, Operation } from './history.ts';
import type { Member, Running } from './member.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

/**
 * Far more than is needed. A member takes five seconds to give up a connection whose other end has lost its power, and
 * that can happen twice.
 */
const patienceMs = 30_000;
const lookEveryMs = 100;
/** More than the timeout of a call. */
const answersMs = 6000;

type Serving = Member & { readonly running: Running };

export class Ending {
  readonly #world: World;
  readonly #calls: Calls;
  readonly #deadline: number;
  isOver = false;

  constructor(world: World, calls: Calls) {
    this.#world = world;
    this.#calls = calls;
    this.#deadline = world.clock.now + patienceMs;
  }

  begin(): void {
    const world = this.#world;
    world.note(() => 'all faults are over');
    world.network.isCalm = true;
    world.network.mendAll();
    for (const member of world.present) {
      member.diskSlowMs = 0;
      member.disk.fails = undefined;
      member.disk.capacity = Number.POSITIVE_INFINITY;
      if (member.life) world.clock.goOn(member.life);
      else member.start();
    }
    this.#look();
  }

  #look(): void {
    const world = this.#world;
    const members = this.#converged();
    if (members) {
      world.note(() => 'all members agree');
      void this.#ask(members);
      return;
    }
    if (world.clock.now > this.#deadline) {
      if (this.#isBeyondHelp()) this.isOver = true;
      else world.violate(new Violation(`the cluster does not get well: ${this.#why()}`));
      return;
    }
    world.clock.after(lookEveryMs, undefined, () => this.#look());
  }

  /** The members of the final configuration, once they agree. */
  #converged(): Serving[] | undefined {
    const world = this.#world;
    // Damage ends a member when it reads the value, and that must come before the verdict.
    for (const { isDamaged, running } of world.present)
      if (isDamaged && running) world.guard(() => void [...running.keyValues.snapshot().slices(true)]);
    const leader = world.members
      .filter(({ running }) => running?.driver.status().role === 'leader')
      .sort((one, other) => other.driver.term - one.driver.term)[0];
    if (!leader) return undefined;
    const status = leader.driver.status();
    const { configuration, configurationIndex, committedConfigurationIndex, lastIndex } = status;
    if (isJoint(configuration) || configurationIndex !== committedConfigurationIndex) return undefined;
    if (!configuration.voters.includes(leader.id!)) return undefined;
    const members = membersOf(configuration).map((id) => world.byId(id));
    const agree = members.every(
      (member): member is Serving =>
        member?.running !== undefined &&
        member.running.keyValues.appliedIndex === lastIndex &&
        member.driver.leader === leader.id,
    );
    return agree ? (members as Serving[]) : undefined;
  }

  /**
   * Whether so many voters have lost their data that no majority remains, in the committed configuration or in the
   * current one.
   */
  #isBeyondHelp(): boolean {
    const world = this.#world;
    if (!world.members.some(({ isDamaged, isGone }) => isDamaged && isGone)) return false;
    const there = world.present.flatMap(({ running }) => running ?? []);
    const isBeyond = ({ driver }: Running): boolean => {
      const { configuration, committedConfiguration } = driver.status();
      return [configuration, committedConfiguration].some(
        ({ voters }) => 2 * voters.filter((id) => world.byId(id)?.running).length <= voters.length,
      );
    };
    if (there.length > 0 && !there.some(isBeyond)) return false;
    world.count('beyond help');
    return true;
  }

  #why(): string {
    return this.#world.present
      .map(({ name, running, life }) => {
        if (!running) return `${name} ${life ? 'is starting' : 'is down'}`;
        const { role, term, commit, lastIndex, configuration } = running.driver.status();
        const { appliedIndex } = running.keyValues;
        const where = `term ${term}, last ${lastIndex}, commit ${commit}, applied ${appliedIndex}`;
        return `${name} ${role} (${where}, ${this.#world.describe(configuration)})`;
      })
      .join('; ');
  }

  /** Every serving voter must accept a put and a read. */
  async #ask(members: readonly Serving[]): Promise<void> {
    const world = this.#world;
    let isSettled = false;
    // A member may end before it answers, because it learns only now that it was removed.
    world.clock.after(answersMs, undefined, () => {
      if (isSettled) return;
      isSettled = true;
      this.#look();
    });
    const voters = members.filter(({ running }) => !running.membership.isLearner);
    const asked = voters.map(({ running }) => running);
    const hadBacklog = world.network.hasBacklog;
    const answers = await Promise.all(
      voters.flatMap((member, at) => [this.#probe(member, 'put', at), this.#probe(member, 'read', at)]),
    );
    if (isSettled) return;
    isSettled = true;
    // Members that were told to stop earlier may do so only now.
    if (voters.some(({ running, isStopping }, at) => isStopping || running !== asked[at])) {
      this.#look();
      return;
    }
    const silent = answers.find(({ ok }) => !ok);
    // A snapshot can overtake the backlog of a link. Members then agree while that fault still delays all entries.
    if (silent && hadBacklog) {
      world.clock.after(lookEveryMs, undefined, () => this.#look());
      return;
    }
    if (silent) world.violate(new Violation(`${silent.name} answers no ${silent.call} in a cluster that is well`));
    this.#settle();
  }

  /** A member that gets its own put within a snapshot cannot know the result. It has to answer the next one. */
  async #probe(member: Member, call: 'put' | 'read', which: number) {
    const first = await this.#make(member, call, which);
    const isInSnapshot =
      call === 'put' && first?.state === 'unknown' && (first.position ?? Infinity) <= member.installedIndex;
    const last = isInSnapshot ? await this.#make(member, call, which) : first;
    return { ok: last?.state === 'answered', call, name: member.name };
  }

  /** Each call is an event of its own, and belongs to no member. */
  #make(member: Member, call: 'put' | 'read', which: number): Promise<Operation | undefined> {
    return new Promise((resolve) => {
      this.#world.clock.after(1, undefined, () => {
        void this.#calls.make(member, call, which).then(resolve);
      });
    });
  }

  /** Checks the members once more, since those that answered last may be ahead of others. */
  #settle(): void {
    const world = this.#world;
    const members = this.#converged();
    if (members) {
      void this.#compare(members).catch((error: unknown) => {
        world.violate(error instanceof Violation ? error : new Violation(String((error as Error).stack)));
      });
    } else if (world.clock.now > this.#deadline) {
      world.violate(new Violation(`the cluster does not stay well: ${this.#why()}`));
    } else {
      world.clock.after(lookEveryMs, undefined, () => this.#settle());
    }
  }

  async #compare(members: readonly Serving[]): Promise<void> {
    const { invariants, history } = this.#world;
    const entries = invariants.committed;
    const model = history.replay(entries);
    const hashes = new Map<string, string>();
    for (const { name, running } of members) {
      const { keyValues } = running;
      if (keyValues.appliedIndex !== entries.length)
        throw new Violation(
          `${name} has applied ${keyValues.appliedIndex}, and ${entries.length} entries are committed`,
        );
      if (keyValues.revision !== model.revision)
        throw new Violation(`${name} is at revision ${keyValues.revision}, where the log makes ${model.revision}`);
      checkState(name, keyValues, model.keys);
    }
    const at = Math.max(...members.map(({ running }) => running.keyValues.store.compactRevision), model.revision);
    for (const { name, running } of members) {
      const { hash, compactRevision } = await running.keyValues.hash(at);
      hashes.set(name, `${hash} (compacted at ${compactRevision})`);
    }
    if (new Set(hashes.values()).size > 1)
      throw new Violation(`the states differ: ${[...hashes].map((pair) => pair.join(' has ')).join(', ')}`);
    const directories = members.map(({ running }) => JSON.stringify([...running.keyValues.directory.members].sort()));
    if (new Set(directories).size > 1) throw new Violation(`the lists of members differ: ${directories.join(' and ')}`);
    this.isOver = true;
  }
}

function checkState(name: string, { store }: Running['keyValues'], expected: ReadonlyMap<string, Held>): void {
  const { records } = store.range(range(all));
  const found = new Map(records.map((record) => [record.key, heldOf(record)]));
  for (const key of new Set([...found.keys(), ...expected.keys()])) {
    const [has, should] = [found.get(key), expected.get(key)].map((held) => JSON.stringify(held ?? null));
    if (has !== should) throw new Violation(`${name} has ${key} as ${has}, where the log makes ${should}`);
  }
}
