/** A cluster whose clients write while the operator is upgraded. */

import { expect } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import { Clients } from '../clients/clients.ts';
import { patienceMs } from '../setup/until.ts';
import { policyWithChanges, untilArchived } from './archiving.ts';
import { differences, type KeyValue, readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example } from './namespace.ts';
import { pinnedEngine } from './released.ts';
import { onCluster } from './target.ts';

const complete = { type: 'Complete', status: 'True' } as const;

interface Images {
  readonly from: string;
  readonly to: string;
}

/** What happens to one cluster. Its snapshot has the same name. */
export class Upgraded {
  readonly #engine: string;
  readonly #cluster: LiveCluster;
  readonly #images: Images;
  #archivedSince: string | undefined;
  #clients: Clients | undefined;
  #processes: readonly string[] = [];
  #data: readonly KeyValue[] = [];

  static async of(kubectl: Kubectl, engine: string, images: Images): Promise<Upgraded> {
    const name = `old-${engine.toLowerCase()}`;
    const spec = `spec:\n  engine: ${JSON.stringify(pinnedEngine(engine))}\n`;
    await kubectl.apply(example('cluster.yaml', { 'name: demo': `name: ${name}`, 'spec:\n': spec }));
    return new Upgraded(engine, await LiveCluster.of(kubectl, name), images);
  }

  private constructor(engine: string, cluster: LiveCluster, images: Images) {
    this.#images = images;
    this.#engine = engine;
    this.#cluster = cluster;
  }

  /** Resolves when the cluster has data and a snapshot of them, and clients write. */
  async begin(): Promise<void> {
    const cluster = this.#cluster;
    const { kubectl, name } = cluster;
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
    this.#processes = await this.#listProcesses();
  }

  /** Changes when a pod is replaced, or its container restarts. */
  async #listProcesses(): Promise<string[]> {
    const { kubectl, name } = this.#cluster;
    const output = '--output=jsonpath={.metadata.uid} {.status.containerStatuses[*].containerID}';
    return Promise.all([0, 1, 2].map((ordinal) => kubectl.run(['get', `pod/${name}-${ordinal}`, output])));
  }

  /** For each member, the images of all its containers. */
  async images(): Promise<string[][]> {
    return (await this.#cluster.pods()).map(({ spec }) => {
      const { containers, initContainers = [] } = spec as Record<string, { image: string }[] | undefined>;
      return [...initContainers, ...containers!].map((container) => container.image);
    });
  }

  /**
   * Members of etcd have our image only in an init container. The operator does not replace them for that, so a user
   * restarts them.
   */
  async #restart(): Promise<void> {
    const { kubectl } = this.#cluster;
    const set = `statefulset/${this.#cluster.name}`;
    const output = '--output=jsonpath={.spec.template.spec.initContainers[*].image}';
    await this.#cluster.until(
      `to have ${this.#images.to} for new pods`,
      patienceMs,
      async () => (await kubectl.run(['get', set, output])) === this.#images.to,
    );
    await this.#cluster.calm(3);
    expect(await this.images()).toEqual(Array(3).fill(expect.arrayContaining([this.#images.from])));
    expect(await this.#listProcesses()).toEqual(this.#processes);
    await kubectl.run(['rollout', 'restart', set]);
  }

  /** Resolves when the new operator has replaced the members, and these have acknowledged writes. */
  async becomeNew(): Promise<void> {
    if (this.#engine === 'Etcd') await this.#restart();
    await this.#cluster.until(`to run ${this.#images.to}`, patienceMs, async () => {
      const members = await this.images();
      return (
        members.length === 3 &&
        members.every((images) => images.includes(this.#images.to) && !images.includes(this.#images.from))
      );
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
    const { kubectl } = this.#cluster;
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

  async archiveChanges(): Promise<void> {
    const { kubectl, name } = this.#cluster;
    await kubectl.apply(policyWithChanges(name, 5));
    this.#archivedSince = (await untilArchived(kubectl, name)).anyMomentSince;
  }

  /** Restores the last write from the store alone, whose changes must have no gap since before the upgrade. */
  async restoreChanges(): Promise<void> {
    const { kubectl, name: clusterName } = this.#cluster;
    const { revision, items } = await onCluster(kubectl, clusterName, readData);
    const changes = await untilArchived(
      kubectl,
      clusterName,
      ({ archivedRevision = 0 }) => archivedRevision >= revision,
    );
    await kubectl.run(['delete', 'raftcluster', clusterName]);
    const name = `${clusterName}-last`;
    const spec = {
      source: { moment: { clusterName, storeName: 'backups', revision } },
      target: { newCluster: { name, spec: { replicas: 1, engine: { type: this.#engine }, storage: { size: '1Gi' } } } },
    };
    await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftRestore', metadata: { name }, spec }));
    await kubectl.untilCondition('raftrestore', name, complete, patienceMs);
    expect(await kubectl.get('raftrestore', name)).toHaveProperty('status.archive.changes');
    expect((await onCluster(kubectl, name, readData)).items).toEqual(items);
    expect(changes).toMatchObject({ gaps: 0, anyMomentSince: this.#archivedSince });
  }

  async end(): Promise<void> {
    await this.#clients?.stop();
    await this.#cluster.close();
  }
}
