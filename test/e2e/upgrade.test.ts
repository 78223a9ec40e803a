/** Upgrades from the last release to this work tree, by the command of the manual, while clients write to clusters of both engines. */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Clients } from '../clients/clients.ts';
import { patienceMs } from '../setup/until.ts';
import { differences, type KeyValue, readData, writeData } from './data.ts';
import { install, operatorReady } from './install.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { localValues, operatorImage, release, withoutRaftsman } from './operator.ts';
import { commandsOf, pageOf, Reader, withoutDocker } from './pages.ts';
import { bringReleased, type Released, released } from './released.ts';
import { image } from './setup.ts';
import { onCluster } from './target.ts';

const complete = { type: 'Complete', status: 'True' } as const;
let kubectl: Kubectl;
let old: Released;

beforeAll(async () => {
  [old] = await Promise.all([bringReleased(), withoutRaftsman()]);
  await install({ ...release(), ...old, values: localValues }, patienceMs);
  kubectl = await newNamespace('e2e-upgrade');
  await kubectl.apply(example('store-s3.yaml', { 'prefix: demo': `prefix: ${kubectl.namespace}` }));
});

afterAll(() => kubectl && removeNamespace(kubectl));

/** What happens to one cluster. Its snapshot has the same name. */
class Upgraded {
  readonly #engine: string;
  readonly #cluster: LiveCluster;
  #clients: Clients | undefined;
  #data: readonly KeyValue[] = [];

  static async of(engine: 'Embedded' | 'Etcd'): Promise<Upgraded> {
    const name = `old-${engine.toLowerCase()}`;
    const spec = `spec:\n  engine: {type: ${engine}}\n`;
    await kubectl.apply(example('cluster.yaml', { 'name: demo': `name: ${name}`, 'spec:\n': spec }));
    return new Upgraded(engine, await LiveCluster.of(kubectl, name));
  }

  private constructor(engine: string, cluster: LiveCluster) {
    this.#engine = engine;
    this.#cluster = cluster;
  }

  /** Resolves when the cluster has data and a snapshot of them, and clients write. */
  async begin(): Promise<void> {
    const cluster = this.#cluster;
    const { name } = cluster;
    await cluster.calm(3);
    const { expected } = await onCluster(kubectl, name, (target) => writeData(target, 'data', 300));
    this.#data = (await onCluster(kubectl, name, readData)).items;
    expect(differences(expected, this.#data)).toEqual([]);
    await kubectl.apply(example('snapshot.yaml', { 'demo-first': name, 'clusterName: demo': `clusterName: ${name}` }));
    await kubectl.untilCondition('raftsnapshot', name, complete, patienceMs);
    this.#clients = new Clients({
      endpoints: (writer) => cluster.endpoints(writer),
      connection: () => cluster.connection(),
      seed: 'meanwhile',
      // One knows the Service, and one the members. Their pauses leave the processors to the members.
      writers: 2,
      paceMs: 50,
    });
    await this.#clients.more(20, patienceMs);
  }

  /** For each member, the images of all its containers. */
  async images(): Promise<string[][]> {
    return (await this.#cluster.pods()).map(({ spec }) => {
      const { containers, initContainers = [] } = spec as Record<string, { image: string }[] | undefined>;
      return [...initContainers, ...containers!].map((container) => container.image);
    });
  }

  /** Members of etcd have our image only in an init container. The operator does not replace them for that, so a user restarts them. */
  async #restart(): Promise<void> {
    const set = `statefulset/${this.#cluster.name}`;
    const output = '--output=jsonpath={.spec.template.spec.initContainers[*].image}';
    await this.#cluster.until(
      `to have ${image} for new pods`,
      patienceMs,
      async () => (await kubectl.run(['get', set, output])) === image,
    );
    await this.#cluster.calm(3);
    expect(await this.images()).toEqual(Array(3).fill(expect.arrayContaining([old.image])));
    await kubectl.run(['rollout', 'restart', set]);
  }

  /** Resolves when the new operator has replaced the members, and these have acknowledged writes. */
  async becomeNew(): Promise<void> {
    if (this.#engine === 'Etcd') await this.#restart();
    await this.#cluster.until(`to run ${image}`, patienceMs, async () => {
      const members = await this.images();
      return members.length === 3 && members.every((images) => images.includes(image) && !images.includes(old.image));
    });
    await this.#cluster.calm(3);
    await this.#clients!.more(20, patienceMs);
    await this.#clients!.stop();
  }

  async compare(): Promise<void> {
    const urls = await this.#cluster.urls();
    expect(urls).toHaveLength(3);
    const digests = new Set<string>();
    for (const url of urls) {
      const { wrong, digest } = await this.#clients!.compare(url);
      expect(wrong).toEqual([]);
      digests.add(digest);
      const { items } = await readData({ url, ...this.#cluster.connection() }, ['data/', 'data0']);
      expect(items).toEqual(this.#data);
    }
    expect(digests.size).toBe(1);
  }

  async restore(): Promise<void> {
    const name = `${this.#cluster.name}-again`;
    await kubectl.apply(
      example('restore.yaml', {
        'demo-restored': name,
        'demo-first': this.#cluster.name,
        'replicas: 3': `replicas: 1\n        engine: {type: ${this.#engine}}`,
      }),
    );
    await kubectl.untilCondition('raftrestore', name, complete, patienceMs);
    expect((await onCluster(kubectl, name, readData)).items).toEqual(this.#data);
  }

  async end(): Promise<void> {
    await this.#clients?.stop();
    await this.#cluster.close();
  }
}

test(`an upgrade from ${released.version} loses no acknowledged write of either engine while all members are replaced, and the old snapshots are restored with the same data`, async () => {
  const reader = await Reader.of(kubeconfig(), { TAG: image.split(':')[1]! });
  const clusters = await Promise.all([Upgraded.of('Embedded'), Upgraded.of('Etcd')]);
  const each = <T>(step: (cluster: Upgraded) => Promise<T>) => Promise.all(clusters.map(step));
  try {
    await each((one) => one.begin());
    expect(await operatorImage()).toBe(old.image);
    expect((await each((one) => one.images())).flat()).toEqual(Array(6).fill(expect.arrayContaining([old.image])));

    await reader.type(withoutDocker(commandsOf(pageOf('docs/start/upgrade.md'), 'Upgrade')[0]!));
    await operatorReady(kubectl, patienceMs);
    expect(await operatorImage()).toBe(image);
    await each((one) => one.becomeNew());

    await each((one) => one.compare());
    await each((one) => one.restore());
  } finally {
    reader.leave();
    await each((one) => one.end());
  }
}, 1_800_000);
