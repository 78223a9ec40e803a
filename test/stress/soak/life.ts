/** One cluster in the soak. One deed after another happens to it, while clients write. */
import { setTimeout as delay } from 'node:timers/promises';
import { withLock } from '../../../hack/kubernetes/lock.ts';
import { Clients } from '../../clients/clients.ts';
import type { EngineUnderTest } from '../../e2e/day.ts';
import type { Kubectl } from '../../e2e/kubectl.ts';
import { LiveCluster } from '../../e2e/live-cluster.ts';
import { ArchivedChanges } from './archived-changes.ts';
import type { Deed } from './deeds.ts';
import { deedsFor, manifest } from './deeds.ts';
import type { Chance } from './random.ts';

/** How long a cluster may take to recover from a deed, in milliseconds. */
const calmWithinMs = 300_000;
/**
 * After this many deeds, new clients replace the old ones, and their data are compared. At the end, the data of all
 * clients are compared again.
 */
const deedsPerRound = 12;
/** After this time, the operator has noticed a deed through a watch or a poll, in milliseconds. */
const noticedWithinMs = 3_000;

const STORE_LOCK = 'soak-store';

export interface Done {
  count: number;
  seconds: number;
  longestPauseMs: number;
}

/** Writes were lost, or the cluster did not recover. Everything is kept for an investigation. */
class SoakError extends Error {
  override readonly name = 'SoakError';
}

export class Life {
  readonly engine: EngineUnderTest;
  readonly kubectl: Kubectl;
  readonly cluster: LiveCluster;
  readonly chance: Chance;
  readonly changes: ArchivedChanges;
  readonly tally = new Map<string, Done>();
  readonly #say: (line: string) => void;
  readonly #rounds: Clients[] = [];
  #deeds = 0;

  static async begin(
    engine: EngineUnderTest,
    kubectl: Kubectl,
    chance: Chance,
    say: (line: string) => void,
  ): Promise<Life> {
    const name = `soak-${engine.type.toLowerCase()}`;
    const spec = { replicas: 3, engine: engine.spec, storage: { size: '1Gi' } };
    await kubectl.apply(manifest('RaftCluster', name, spec));
    const life = new Life(engine, kubectl, await LiveCluster.of(kubectl, name, 'operator'), chance, say);
    await life.cluster.calm(3, calmWithinMs);
    await life.changes.begin();
    life.#write();
    return life;
  }

  private constructor(
    engine: EngineUnderTest,
    kubectl: Kubectl,
    cluster: LiveCluster,
    chance: Chance,
    say: (line: string) => void,
  ) {
    this.engine = engine;
    this.kubectl = kubectl;
    this.cluster = cluster;
    this.chance = chance;
    this.changes = new ArchivedChanges(cluster);
    this.#say = say;
  }

  get clients(): Clients {
    return this.#rounds.at(-1)!;
  }

  get acknowledged(): number {
    return this.#rounds.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  }

  /** The highest revision of an acknowledged write. */
  get revision(): number {
    return Math.max(...this.#rounds.map(({ revision }) => revision));
  }

  #write(): void {
    const seed = `${this.cluster.name}-${this.#rounds.length}`;
    const endpoints = (writer: number) => this.cluster.endpoints(writer);
    const connection = () => this.cluster.connection();
    this.#rounds.push(new Clients({ endpoints, connection, seed, writers: 3, paceMs: 25 }));
  }

  /** Does one deed after another until `ended` returns true. */
  async run(ended: () => boolean): Promise<void> {
    while (!ended()) {
      const { spec } = await this.cluster.get();
      const deed = this.chance.weighted(deedsFor(spec.replicas, this.engine.type));
      await (deed.withStore ? withLock(STORE_LOCK, () => this.#do(deed)) : this.#do(deed)).catch((error: Error) => {
        throw new SoakError(`${this.cluster.name}, after "${deed.name}": ${error.message}`);
      });
      if (++this.#deeds % deedsPerRound === 0) await this.#newRound();
    }
    await this.clients.stop();
    await this.compareWith(this.cluster);
    await withLock(STORE_LOCK, () => this.changes.check(this.#rounds, this.chance)).catch((error: Error) => {
      throw new SoakError(`${this.cluster.name}, archived changes: ${error.message}`);
    });
  }

  async #do(deed: Deed): Promise<void> {
    const from = performance.now();
    await deed.run(this);
    // Before the operator has noticed the deed, the cluster looks healthy.
    await delay(noticedWithinMs);
    const { spec } = await this.cluster.get();
    await this.cluster.calm(spec.replicas, calmWithinMs);
    await this.clients.more(10, 60_000);
    const seconds = (performance.now() - from) / 1000;
    const pauseMs = this.clients.longestPauseMs(from);
    const done = this.tally.get(deed.name) ?? { count: 0, seconds: 0, longestPauseMs: 0 };
    done.count++;
    done.seconds += seconds;
    done.longestPauseMs = Math.max(done.longestPauseMs, pauseMs);
    this.tally.set(deed.name, done);
    this.#say(
      `${this.engine.type}: ${deed.name}: ${seconds.toFixed(1)} s, longest pause of writes ${Math.round(pauseMs)} ms, ${spec.replicas} members`,
    );
  }

  async #newRound(): Promise<void> {
    const { clients } = this;
    await clients.stop();
    await this.#compare(this.cluster, [clients]);
    this.#write();
  }

  /** Compares what all rounds of clients know with every member of `cluster`. `upTo`: only up to this revision. */
  async compareWith(cluster: LiveCluster, upTo?: number): Promise<void> {
    await this.#compare(cluster, this.#rounds, upTo);
  }

  async #compare(cluster: LiveCluster, rounds: readonly Clients[], upTo?: number): Promise<void> {
    const connection = () => cluster.connection();
    const urls = await cluster.urls();
    let compared = 0;
    for (const url of urls) {
      for (const round of rounds) {
        const found = await round.compare(url, { connection, ...(upTo === undefined ? {} : { upTo }) });
        if (found.wrong.length > 0)
          throw new SoakError(
            `${cluster.name}, ${url}: acknowledged writes do not compare:\n${found.wrong.join('\n')}`,
          );
        compared += found.acknowledged;
      }
    }
    // A comparison without data or members proves nothing. A single round may have written nothing yet.
    if (compared === 0) throw new SoakError(`${cluster.name}: nothing was compared, with ${urls.length} members`);
  }

  async end(): Promise<void> {
    await this.#rounds.at(-1)?.stop();
    await this.changes.end();
    await this.cluster.close();
  }
}
