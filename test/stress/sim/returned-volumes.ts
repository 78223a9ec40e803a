/**
 * Volumes are copied under writes, each at another time, and later all members start from their copies. Raft's promises
 * do not hold then, so only this is checked: exactly those members stop whose committed entries the leader lacks, these
 * answer no read, and a new entry is committed only when a majority has it.
 */
import { majorities } from '../../member/raft/majorities.ts';
import type { MemoryDisk } from '../../member/storage/memory-disk.ts';
import type { Calls } from './calls.ts';
import type { Member } from './member.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

/** After this time no earlier message is on its way. */
const OFF_MS = 2_000;
/** A member that starts this late misses the election. */
const LATEST_START_MS = 3_000;
const SETTLE_MS = 25_000;
/**
 * With `newestLast`, the other copies are at most this much older. So a few writes take the leader's log past the
 * newest one.
 */
const OLDER_MS = 1_500;
const WRITES_WITHOUT_MAJORITY = 20;
const DOWN_MS = 3_000;

interface Start {
  readonly commit: number;
  readonly term: number;
}

interface Position {
  readonly index: number;
  readonly term: number;
}

export class ReturnedVolumes {
  isOver = false;
  readonly #world: World;
  readonly #calls: Calls;
  readonly #copies = new Map<Member, MemoryDisk>();
  /** What each member has found on its copy. */
  readonly #starts = new Map<Member, Start>();
  readonly #stops = new Map<Member, number>();
  readonly #readers = new Set<Member>();
  /** The first entry that any member has applied of a term that began after the return. */
  #fork = Number.POSITIVE_INFINITY;
  /** The member with the newest volume, while it waits for the election. */
  #late: Member | undefined;

  constructor(world: World, calls: Calls) {
    this.#world = world;
    this.#calls = calls;
  }

  /** Calls go on through the first half of the plan's time, and again after the return. */
  begin(): void {
    const { clock, chance, climate, members, plan } = this.#world;
    const half = climate.lastsMs / 2;
    if (plan.returnsVolumes === 'newestLast') this.#late = chance.pick(members);
    for (const member of members)
      clock.after(this.#copiedAt(member, half), undefined, () => this.#copies.set(member, member.disk.copy()));
    clock.after(half, undefined, () => {
      this.#world.returned = this;
      for (const member of members) this.#return(member);
    });
    clock.after(half + OFF_MS + SETTLE_MS, undefined, () => {
      this.isOver = true;
      this.#judge();
    });
  }

  #copiedAt(member: Member, returnsAt: number): number {
    const { chance } = this.#world;
    if (!this.#late) return returnsAt * (0.5 + chance.next() / 2);
    return returnsAt - 1 - (member === this.#late ? 0 : OLDER_MS * (0.5 + chance.next() / 2));
  }

  #return(member: Member): void {
    const { clock, chance } = this.#world;
    member.end();
    member.disk = this.#copies.get(member)!;
    member.durable.forget();
    member.installedIndex = 0;
    if (member === this.#late) return;
    clock.after(OFF_MS + LATEST_START_MS * chance.next() ** 2, undefined, () => member.start());
  }

  /**
   * So many followers end that the leader needs `late` for a majority. That one starts before the leader notices the
   * loss.
   */
  #startLate(late: Member, leader: Member): void {
    const world = this.#world;
    const { clock, chance, members } = world;
    const followers = members.filter((member) => member !== late && member !== leader);
    for (const member of followers.slice(0, Math.floor((members.length - 1) / 2))) {
      world.note(() => `${member.name} loses its power for ${DOWN_MS} ms`);
      world.losePower(member);
      clock.after(DOWN_MS, undefined, () => member.start());
    }
    for (let at = 0; at < WRITES_WITHOUT_MAJORITY; at++) void this.#calls.make(leader, 'put', at);
    world.count('late starts');
    clock.after((world.electionMs / 4) * chance.next(), undefined, () => late.start());
  }

  onStarted(member: Member): void {
    const { driver } = member;
    if (this.#stops.has(member)) {
      this.#world.violate(new Violation(`${member.name} has started again with the data that it had refused`));
      return;
    }
    if (this.#starts.has(member)) return;
    this.#starts.set(member, { commit: driver.commit, term: driver.term });
    const read = (): void => {
      const answered = () => member.installedIndex === 0 && this.#readers.add(member);
      driver.reads.linearize().then(answered, () => setTimeout(read, 20));
    };
    read();
  }

  onApplied(member: Member, entries: readonly Position[]): void {
    const { term } = this.#starts.get(member)!;
    this.#fork = Math.min(this.#fork, entries.find((entry) => entry.term > term)?.index ?? this.#fork);
    const last = entries.at(-1)!;
    // An entry of a term that any copy knows may be older than the return, and the disks' records begin there.
    if ([...this.#starts.values()].some((start) => start.term >= last.term)) return;
    this.#checkMajority(member, last);
    const late = this.#late;
    if (!late || member.driver.status().role !== 'leader') return;
    this.#late = undefined;
    this.#world.clock.after(0, undefined, () => this.#startLate(late, member));
  }

  #checkMajority({ name, driver }: Member, { index, term }: Position): void {
    const world = this.#world;
    if (!majorities(driver.configuration, (id) => world.byId(id)!.durable.holds(index, term)))
      world.violate(new Violation(`${name} applies ${index}@${term}, which is on the disks of a minority`));
  }

  /** It is started once more, and has to remember. */
  onDiverged(member: Member): void {
    const world = this.#world;
    const stops = (this.#stops.get(member) ?? 0) + 1;
    this.#stops.set(member, stops);
    world.note(() => `${member.name} has diverged, and ends`);
    world.losePower(member);
    if (stops === 1) world.clock.after(200, undefined, () => member.start());
  }

  #judge(): void {
    const world = this.#world;
    if (this.#late) {
      world.violate(new Violation(`a majority without ${this.#late.name} has committed nothing since the return`));
      return;
    }
    // Copies from different terms may use one term twice, which no message shows. And a majority that has stopped
    // proves no fork.
    if (new Set([...this.#starts.values()].map(({ term }) => term)).size > 1) return;
    world.count('returns of volumes');
    for (const member of world.members) {
      const { commit } = this.#starts.get(member)!;
      const hasStopped = this.#stops.has(member);
      const fault = (words: string) =>
        world.violate(
          new Violation(
            `${member.name} had committed ${commit}, the leader's own entries begin at ${this.#fork}, and ${words}`,
          ),
        );
      if (hasStopped) world.count('diverged');
      if (this.#fork === Number.POSITIVE_INFINITY) continue;
      const contradicts = commit >= this.#fork;
      if (hasStopped && !contradicts) fault('it has stopped');
      // A snapshot beyond its commit index replaces all that it had.
      if (!hasStopped && contradicts && member.installedIndex === 0) fault('it still runs');
      if (contradicts && this.#readers.has(member)) fault('it has answered a read from its own entries');
    }
  }
}
