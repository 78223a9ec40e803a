/**
 * An earlier state takes the place of the cluster's data, and is mostly undone again, in the steps of a RaftRestore
 * (`restores/in-place/replacing-data.ts`). Faults go on meanwhile. For the histories it is a known change of state: all
 * groups are read for the last time while clients are kept out, and the cluster then has the contents that they had at
 * the chosen revision.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { type Lineage, raisedAbove } from '../../../src/base/lineage.ts';
import { EmbeddedEngine } from '../../../src/engines/embedded/embedded-engine.ts';
import { EtcdError } from '../../../src/etcd/errors.ts';
import type { Chance } from '../soak/random.ts';
import type { Cluster } from './cluster.ts';
import type { Contents, Groups } from './groups.ts';
import type { Holders } from './holders.ts';
import { contentsOf, differences } from './last-look.ts';
import type { Member } from './member.ts';
import type { Operation } from './operator.ts';
import type { Watchers } from './watchers.ts';

export interface RestoreParts {
  readonly groups: Groups;
  readonly watchers: Watchers;
  readonly holders: Holders;
  /** The number under which its reads are in the histories. */
  readonly client: number;
  readonly onViolation: (what: string) => void;
}

const withinMs = 3000;
const retryMs = 200;
const shutWithinMs = 30_000;
/** How long clients go on writing before the next step. */
const meanwhileMs = 4000;

/** What all groups held at a revision. */
interface Moment {
  readonly revision: number;
  readonly contents: Contents;
}

/** The cluster, while clients are kept out. */
interface Shut extends Moment {
  readonly members: readonly Member[];
  /** All groups so far. */
  readonly names: ReadonlySet<string>;
}

export function restoreInPlace(parts: RestoreParts): Operation {
  const engine = new EmbeddedEngine();
  return {
    name: 'data replaced',
    weight: 6,
    run: async (cluster, chance) => {
      const restoring = new Restoring(parts, engine, cluster, chance);
      const wanted = await restoring.look();
      await delay(chance.below(meanwhileMs));
      const before = await restoring.shut(wanted.revision);
      const { number } = await restoring.replace(before, wanted);
      if (chance.below(4) === 0) return;
      await delay(chance.below(meanwhileMs));
      await restoring.replace(await restoring.shut(), before, number - 1);
    },
  };
}

class Restoring {
  readonly #parts: RestoreParts;
  readonly #engine: EmbeddedEngine;
  readonly #cluster: Cluster;
  readonly #chance: Chance;

  constructor(parts: RestoreParts, engine: EmbeddedEngine, cluster: Cluster, chance: Chance) {
    this.#parts = parts;
    this.#engine = engine;
    this.#cluster = cluster;
    this.#chance = chance;
  }

  /** Reads everything at the present revision, while clients go on. That read belongs to their histories, too. */
  look(): Promise<Moment> {
    return this.#until(() => this.#look());
  }

  async #look(): Promise<Moment> {
    const { groups, client } = this.#parts;
    const call = groups.now();
    const settled = new Map(groups.settled);
    const { admin } = this.#chance.pick(this.#cluster.serving);
    const { header } = await admin.range({ key: Buffer.from('t') }, { deadlineMs: withinMs });
    const { revision } = header!;
    const end = groups.now();
    const { groups: contents } = await contentsOf(admin, revision);
    groups.onReadOfAll(client, call, end, revision, contents);
    this.#expectSame('at the moment to restore', contents, settled);
    return { revision, contents };
  }

  /**
   * Keeps clients out. Lets them in again if not every member confirms that in time, or if the history that is `needed`
   * was compacted meanwhile.
   */
  async shut(needed?: number): Promise<Shut> {
    const { groups } = this.#parts;
    const members = this.#cluster.serving;
    const endpoints = members.map(({ clientUrl: url }) => ({ url }));
    const end = performance.now() + shutWithinMs;
    let revisions: readonly (number | undefined)[] = [];
    do {
      if (performance.now() > end) {
        await this.#open(members);
        throw new Error('clients could not be kept out');
      }
      await this.#engine.shut(endpoints, { timeoutMs: withinMs }).catch(() => delay(retryMs));
      revisions = await Promise.all(
        endpoints.map(async (endpoint) => {
          const status = await this.#engine.status(endpoint, { timeoutMs: withinMs }).catch(() => undefined);
          return status?.alarms.some(({ type }) => type === 'Shut') ? status.revision : undefined;
        }),
      );
    } while (revisions.includes(undefined));
    if (needed !== undefined && !(await this.#have(members, needed))) {
      await this.#open(members);
      throw new Error(`revision ${needed} was compacted`);
    }
    const revision = Math.max(...revisions.map(Number));
    const names = await groups.cut();
    const contents = await this.#until(async () => {
      const { admin } = this.#chance.pick(members);
      return (await contentsOf(admin, revision)).groups;
    });
    const settled = [...groups.settled].filter(([name]) => names.has(name));
    this.#expectSame('when clients were kept out', contents, new Map(settled));
    return { members, revision, contents, names };
  }

  /** `aside`: the lineage that had the wanted contents. Default: the present one. */
  async replace(present: Shut, wanted: Moment, aside?: number): Promise<Lineage> {
    const { groups, holders, watchers, onViolation } = this.#parts;
    const { members, names } = present;
    const number = (members[0]!.lineage?.number ?? 1) + 1;
    const lineage = {
      number,
      revision: raisedAbove(wanted.revision, present.revision),
      members: members.map(({ name }) => name),
      origin: { aside: aside ?? number - 1, until: wanted.revision },
    };
    holders.onReplaced();
    watchers.onReplaced(lineage.revision);
    await this.#cluster.renew(members, lineage, this.#chance);
    const hashes = await Promise.all(
      members.map((member) =>
        this.#until(async () => {
          if (member.isLacking) return 'none';
          const options = { timeoutMs: withinMs };
          const { hash } = await this.#engine.recordsHash({ url: member.clientUrl }, lineage.revision, options);
          return hash;
        }),
      ),
    );
    const late = groups.changes.filter((revision) => revision > present.revision && revision <= lineage.revision);
    if (late.length > 0) onViolation(`writes were confirmed while clients were kept out: ${late.join(', ')}`);
    const there = new Set(hashes.filter((hash) => hash !== 'none'));
    if (there.size !== 1) onViolation(`the members began lineage ${number} with different data: ${hashes.join(', ')}`);
    groups.onReplaced(names, wanted.contents);
    await this.#open(members);
    for (const member of members) {
      if (!member.isLacking) continue;
      await this.#cluster.remove(member, this.#chance);
      await this.#cluster.add(member, 'learner', this.#chance);
    }
    return lineage;
  }

  /** Whether all members can still make the state at this revision. */
  async #have(members: readonly Member[], revision: number): Promise<boolean> {
    const { admin } = this.#chance.pick(members);
    const range = { key: Buffer.from('t'), revision, serializable: true };
    return this.#until(() =>
      admin.range(range, { deadlineMs: withinMs }).then(
        () => true,
        (error: unknown) => {
          if (error instanceof EtcdError && error.code === 'ETCD_COMPACTED') return false;
          throw error;
        },
      ),
    );
  }

  #open(members: readonly Member[]): Promise<unknown> {
    const endpoints = members.filter(({ isLacking }) => !isLacking).map(({ clientUrl: url }) => ({ url }));
    return this.#until(async () => {
      await this.#engine.open(endpoints, { timeoutMs: withinMs });
      return true;
    });
  }

  /** Faults end by themselves, so every attempt succeeds at some time. */
  async #until<T>(attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch {
        await delay(retryMs);
      }
    }
  }

  #expectSame(when: string, found: Contents, expected: Contents): void {
    for (const problem of differences(when, found, expected)) this.#parts.onViolation(problem);
  }
}
