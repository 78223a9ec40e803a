/**
 * Volumes are copied under writes, each at another time, and later all members start from their copies. Raft's promises do not hold then, so
 * only the detection is checked: exactly those members stop whose committed entries the leader lacks, and these answer no read.
 */
import type { MemoryDisk } from '../../member/storage/memory-disk.ts';
import type { Member } from './member.ts';
import { Violation } from './violation.ts';
import type { World } from './world.ts';

/** After this time no earlier message is on its way. */
const OFF_MS = 2_000;
/** A member that starts this late misses the election. */
const LATEST_START_MS = 3_000;
const SETTLE_MS = 25_000;

interface Start {
  readonly commit: number;
  readonly term: number;
}

export class ReturnedVolumes {
  isOver = false;
  readonly #world: World;
  readonly #copies = new Map<Member, MemoryDisk>();
  /** What each member has found on its copy. */
  readonly #starts = new Map<Member, Start>();
  readonly #stops = new Map<Member, number>();
  readonly #readers = new Set<Member>();
  /** The first entry that any member has applied of a term that began after the return. */
  #fork = Number.POSITIVE_INFINITY;

  constructor(world: World) {
    this.#world = world;
  }

  /** Calls go on through the first half of the plan's time, and again after the return. */
  begin(): void {
    const { clock, chance, climate, members } = this.#world;
    const half = climate.lastsMs / 2;
    for (const member of members)
      clock.after(half * (0.5 + chance.next() / 2), undefined, () => this.#copies.set(member, member.disk.copy()));
    clock.after(half, undefined, () => {
      this.#world.returned = this;
      for (const member of members) this.#return(member);
    });
    clock.after(half + OFF_MS + SETTLE_MS, undefined, () => {
      this.isOver = true;
      this.#judge();
    });
  }

  #return(member: Member): void {
    const { clock, chance } = this.#world;
    member.end();
    member.disk = this.#copies.get(member)!;
    member.installedIndex = 0;
    clock.after(OFF_MS + LATEST_START_MS * chance.next() ** 2, undefined, () => member.start());
  }

  onStarted(member: Member): void {
    const { driver } = member;
    if (this.#starts.has(member)) {
      this.#world.violate(new Violation(`${member.name} has started again with the data that it had refused`));
      return;
    }
    this.#starts.set(member, { commit: driver.commit, term: driver.term });
    const read = (): void => {
      const answered = () => member.installedIndex === 0 && this.#readers.add(member);
      driver.reads.linearize().then(answered, () => setTimeout(read, 20));
    };
    read();
  }

  onApplied(member: Member, entries: readonly { readonly index: number; readonly term: number }[]): void {
    const { term } = this.#starts.get(member)!;
    this.#fork = Math.min(this.#fork, entries.find((entry) => entry.term > term)?.index ?? this.#fork);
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
    // Copies from different terms may use one term twice, which no message shows. And a majority that has stopped proves no fork.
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
