/**
 * The life of a cluster on a real node, step by step, while clients write. Each step prints how long it took, how long
 * no write was acknowledged meanwhile, and how many were. These figures are for readers. The limits are generous.
 */

import type { RaftCluster } from '../../src/api/cluster.ts';
import type { Live } from '../../src/kube/objects.ts';
import { Clients } from '../clients/clients.ts';
import { patienceMs } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';

/** The differences between the engines that the stories need to know. */
export interface EngineUnderTest {
  readonly type: 'Embedded' | 'Etcd';
  /** `spec.engine` of a new cluster. */
  readonly spec: Readonly<Record<string, unknown>>;
  /** Versions for the updates, beginning with the one in `spec`. */
  readonly updates: readonly string[];
  /** Flags for an update. */
  readonly flags: Readonly<Record<string, string>>;
  /** Damages a member's data on its disk, so that the member cannot start again. */
  readonly damage: (folder: string) => void | Promise<void>;
}

/**
 * Jest's timeout for a story, in milliseconds. It is long, since a slow machine is no failure. Each condition has a
 * limit of its own.
 */
export const storyMs = 1_800_000;

/** How long a step waits for the cluster if an earlier step has failed, in milliseconds. */
const impatienceMs = 30_000;

export interface Step {
  readonly seconds: number;
  readonly pauseMs: number;
}

export class Day {
  readonly engine: EngineUnderTest;
  readonly cluster: LiveCluster;
  readonly kubectl: Kubectl;
  /** New clients replace the old ones now and then. The data of all of them are compared until the day ends. */
  readonly #rounds: Clients[] = [];
  #writing = false;
  #failed: string | undefined;

  static async of(engine: EngineUnderTest, kubectl: Kubectl, name: string): Promise<Day> {
    return new Day(engine, await LiveCluster.of(kubectl, name));
  }

  private constructor(engine: EngineUnderTest, cluster: LiveCluster) {
    this.engine = engine;
    this.cluster = cluster;
    this.kubectl = cluster.kubectl;
  }

  get clients(): Clients {
    const clients = this.#rounds.at(-1);
    if (clients === undefined || !this.#writing) throw new Error('no clients write at present');
    return clients;
  }

  /** Creates the cluster, and waits until it serves. From then on, clients write. */
  async begin(spec: Readonly<Record<string, unknown>>): Promise<void> {
    const { name } = this.cluster;
    await this.kubectl.apply(
      JSON.stringify(
        {
          apiVersion: 'raftsman.dev/v1alpha1',
          kind: 'RaftCluster',
          metadata: { name },
          spec: { engine: this.engine.spec, storage: { size: '1Gi' }, ...spec },
        },
        null,
        1,
      ),
    );
    const { spec: applied } = await this.cluster.get();
    await this.cluster.calm(applied.replicas);
    this.write();
  }

  write(): void {
    const seed = `${this.cluster.name}-${this.#rounds.length}`;
    const { cluster } = this;
    this.#rounds.push(
      new Clients({
        endpoints: (writer) => cluster.endpoints(writer),
        connection: () => cluster.connection(),
        seed,
        paceMs: 20,
      }),
    );
    this.#writing = true;
  }

  /**
   * Does `work` while clients write, and prints the figures. Before the step, no other change is under way. Writes must
   * succeed before and after it.
   */
  async step(title: string, work: () => Promise<unknown>): Promise<Step> {
    const { spec } = await this.cluster.get();
    await this.cluster
      .calm(spec.replicas, this.#failed === undefined ? patienceMs : impatienceMs)
      .catch((error: Error) => {
        throw this.#failed === undefined ? error : new Error(`it comes after "${this.#failed}", which failed`);
      });
    this.#failed = title;
    await this.clients.more(20, patienceMs);
    const from = performance.now();
    const before = this.clients.acknowledged;
    try {
      await work();
    } catch (error) {
      print(`${this.engine.type}: ${title}: FAILED after ${((performance.now() - from) / 1000).toFixed(1)} s`);
      throw error;
    }
    const seconds = (performance.now() - from) / 1000;
    await this.clients.more(20, patienceMs);
    this.#failed = undefined;
    const pauseMs = this.clients.longestPauseMs(from);
    print(
      `${this.engine.type}: ${title}: ${seconds.toFixed(1)} s, longest pause of writes ${Math.round(pauseMs)} ms, ${this.clients.acknowledged - before} writes`,
    );
    return { seconds, pauseMs };
  }

  /** Stops the clients, and compares all acknowledged writes of the day with every member. Returns the differences. */
  async compare(): Promise<string[]> {
    const { clients } = this;
    this.#writing = false;
    await clients.stop();
    print(`${this.engine.type}: the clients stop (failures: ${clients.failures || 'none'})`);
    return this.compareWith(this.cluster);
  }

  /** Compares what all rounds of clients know with every member of `cluster`. `upTo`: only up to this revision. */
  async compareWith(cluster: LiveCluster, upTo?: number): Promise<string[]> {
    const connection = () => cluster.connection();
    const urls = await cluster.urls();
    const wrong: string[] = [];
    const digests = new Set<string>();
    let acknowledged = 0;
    for (const url of urls) {
      const found = [];
      for (const round of this.#rounds)
        found.push(await round.compare(url, { connection, ...(upTo === undefined ? {} : { upTo }) }));
      wrong.push(...found.flatMap((one) => one.wrong.map((what) => `${url}: ${what}`)));
      digests.add(found.map(({ digest }) => digest).join());
      acknowledged = found.reduce((sum, one) => sum + one.acknowledged, 0);
    }
    print(
      `${this.engine.type}: ${acknowledged} acknowledged writes of ${this.#rounds.length} rounds compared with each of ${urls.length} members of ${cluster.name}`,
    );
    return [
      ...wrong,
      ...(digests.size > 1 ? [`members differ: ${[...digests].join(' and ')}`] : []),
      ...(urls.length === 0 || acknowledged === 0 ? ['nothing was compared'] : []),
    ];
  }

  /** The members' IDs by name. */
  static ids(cluster: Live<RaftCluster>): Map<string, string> {
    return new Map((cluster.status?.members ?? []).flatMap(({ name, id }) => (id === undefined ? [] : [[name, id]])));
  }

  async end(): Promise<void> {
    await this.#rounds.at(-1)?.stop();
    await this.cluster.close();
  }
}

export function print(line: string): void {
  process.stderr.write(`  ${line}\n`);
}
