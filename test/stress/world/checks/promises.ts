/** Until when statuses have promised to keep earlier data, and whether members keep to that. */
import type { RaftCluster } from '../../../../src/api/cluster.ts';
import { raftCluster, raftRecovery, raftRestore } from '../../../../src/api/kinds.ts';
import type { Live } from '../../../../src/kube/objects.ts';
import { CONFIRMED } from '../../../../src/operator/resources/labels.ts';
import type { Machine } from '../kubernetes/machine.ts';
import { MemberData } from '../members/member-data.ts';
import { dataOn, type World } from '../world.ts';

interface Promised {
  /** In milliseconds since 1970. Infinite: until a user confirms. */
  readonly until: number;
  /** The UID of the record that put the data aside. */
  readonly record: string | undefined;
}

export class Promises {
  /** By lineage. A promise holds also after its record, or its entry in the cluster's status, is gone. */
  readonly #promised = new Map<number, Promised>();
  /** The UIDs of records. */
  readonly #confirmed = new Set<string>();
  /** The annotation on the cluster gives up the data of all lineages up to this one. */
  #confirmedUpTo = 0;
  readonly #world: World;

  constructor(world: World) {
    const { api, sets } = world;
    this.#world = world;
    sets.onMachine = (machine) => {
      machine.volume.onRemoved = (file, path) => file instanceof MemberData && this.#judge(machine, file, path);
    };
    api.on(raftRecovery, ({ object }) => this.#noteConfirmed(object));
    api.on(raftRestore, ({ object, before }) => {
      this.#noteConfirmed(object);
      const { before: aside, undoUntil } = object.status?.replacement ?? {};
      if (aside && undoUntil !== undefined && before?.status?.replacement?.undoUntil === undefined)
        this.#promise(aside.lineage, { until: Date.parse(undoUntil), record: object.metadata.uid });
    });
    api.on(raftCluster, ({ type, object }) => {
      if (type === 'MODIFIED') return this.#read(object as RaftCluster);
      this.#promised.clear();
      this.#confirmedUpTo = 0;
    });
  }

  holds(lineage: number): boolean {
    const { until = 0, record = '' } = this.#promised.get(lineage) ?? {};
    return until > this.#world.time.now() && !this.#confirmed.has(record) && lineage > this.#confirmedUpTo;
  }

  #noteConfirmed({ metadata }: Live): void {
    if (metadata.annotations?.[CONFIRMED] !== undefined) this.#confirmed.add(metadata.uid);
  }

  #read({ metadata, status }: RaftCluster): void {
    this.#confirmedUpTo = Math.max(this.#confirmedUpTo, Number(metadata.annotations?.[CONFIRMED] ?? 0));
    for (const { lineage, lastLineage = lineage, until, record, uid } of status?.keptAside ?? []) {
      // A restore has no time yet while it runs, and may end without putting anything aside.
      if (until === undefined && record?.startsWith('RaftRestore/')) continue;
      for (let each = lineage; each <= lastLineage; each++) {
        this.#promise(each, { until: until === undefined ? Number.POSITIVE_INFINITY : Date.parse(until), record: uid });
      }
    }
  }

  #promise(lineage: number, promised: Promised): void {
    if (promised.until > (this.#promised.get(lineage)?.until ?? 0)) this.#promised.set(lineage, promised);
  }

  #judge(machine: Machine, { lineage }: MemberData, path: string): void {
    const { story } = this.#world;
    if (lineage === undefined) return;
    story.say(`    ${machine.name} deletes ${path}, of lineage ${lineage}`);
    const hasCopy = dataOn(machine).some((data) => data.lineage === lineage);
    if (this.holds(lineage) && !hasCopy) story.fail('aside-deleted', '', `lineage ${lineage} on ${machine.name}`);
  }
}
