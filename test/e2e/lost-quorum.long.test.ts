/**
 * Two of three nodes are cut off while clients write to every address. The first node keeps the control plane, the
 * operator and one member of each cluster. The commands of the manual bring the clusters back with that member, and
 * then the nodes return with their old data.
 *
 * The manual says to switch both machines off. Here one is switched off, and the other keeps running, so that its old
 * member meets the recovered cluster. If both kept running, they would be a majority again, which nothing can stop.
 *
 * `make disasters` runs this, and prints how long each part takes.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NODE_NAME } from '../../hack/kubernetes/credentials.ts';
import { etcdArchive } from '../../hack/kubernetes/etcd-image.ts';
import { FurtherNode, furtherTaint, PLACED, placeVolume } from '../../hack/kubernetes/further-nodes.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { silent } from '../../hack/kubernetes/progress.ts';
import { raftRecovery } from '../../src/api/kinds.ts';
import type { RaftRecoveryStatus } from '../../src/api/recovery.ts';
import type { EtcdClient } from '../../src/etcd/client.ts';
import { patientClient } from '../etcd/client.ts';
import { spawnNode } from '../member/members.ts';
import { freePorts } from '../setup/ports.ts';
import { patienceMs, until } from '../setup/until.ts';
import { digestOfBulk, megabytes, pairs, writeBulk } from './bulk.ts';
import { writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig, localName, newNamespace } from './namespace.ts';
import { commandsOf, pageOf, Reader, recipe } from './pages.ts';
import { digestsOf } from './restoring.ts';
import { imageArchive } from './setup.ts';
import { type Acknowledged, WRITTEN, Writers } from './writers.ts';

type Engine = 'Embedded' | 'Etcd';

/**
 * One cut for both engines takes half the time. With much data each has its own, or they would take each other's
 * processors.
 */
const cuts: Engine[][] = megabytes > 0 ? [['Embedded'], ['Etcd']] : [['Embedded', 'Etcd']];

const local = localName();
const [ask] = commandsOf(pageOf('docs/recover/lost-majority.md'), 'With a manifest') as [string];
const accept = recipe('accept-loss');
const seconds = (from: number, to: number) => `${((to - from) / 1000).toFixed(1)} s`;

let kubectl: Kubectl;
const nodes: FurtherNode[] = [];

beforeAll(async () => {
  kubectl = await newNamespace('e2e-lost-quorum');
  const images = [imageArchive(local), await etcdArchive(versions.etcd, silent)];
  nodes.push(...(await Promise.all(([2, 3] as const).map((number) => FurtherNode.start(local, number, images)))));
}, 2 * patienceMs);

afterAll(async () => {
  await kubectl.run(['delete', 'namespace', kubectl.namespace, '--wait=false']);
  await Promise.all(nodes.map((node) => node.remove()));
  // No kubelet is left to confirm the end of most pods.
  await kubectl.run(['delete', 'pods', '--all', '--force', '--wait=false']);
}, patienceMs);

/** What happens to one cluster. Its member 1 runs on the first node. */
class Disaster {
  readonly engine: Engine;
  readonly cluster: LiveCluster;
  readonly survivor: string;
  readonly lost: readonly string[];
  readonly #reader: Reader;
  /** The folders of the members' volumes, by ordinal. */
  readonly #volumes: readonly string[];
  #writers: Writers | undefined;
  #data: ReadonlyMap<string, string> = new Map();
  #bulk = '';
  #oldId = '';
  #cutAt = 0;
  #firstWriteAt = 0;
  #accepted: RaftRecoveryStatus = {};

  static async of(engine: Engine): Promise<Disaster> {
    const name = `lost-${engine.toLowerCase()}`;
    const size = megabytes > 0 ? '8Gi' : '1Gi';
    const volumes = await Promise.all(
      [nodes[0]!.name, NODE_NAME, nodes[1]!.name].map((node, ordinal) =>
        placeVolume(local, node, { namespace: kubectl.namespace, name: `data-${name}-${ordinal}`, size }),
      ),
    );
    const tolerations = JSON.stringify([{ ...furtherTaint, operator: 'Exists' }]);
    await kubectl.apply(
      example('cluster.yaml', {
        'name: demo': `name: ${name}`,
        'spec:\n': `spec:\n  engine: {type: ${engine}}\n  podTemplate: {tolerations: ${tolerations}}\n`,
        'size: 10Gi': `size: ${size}\n    storageClassName: ${PLACED}`,
      }),
    );
    const reader = await Reader.of(kubeconfig(), { tonight: `tonight-${name}`, 'ame: demo': `ame: ${name}` });
    return new Disaster(engine, await LiveCluster.of(kubectl, name), reader, volumes);
  }

  private constructor(engine: Engine, cluster: LiveCluster, reader: Reader, volumes: readonly string[]) {
    this.engine = engine;
    this.cluster = cluster;
    this.survivor = `${cluster.name}-1`;
    this.lost = [`${cluster.name}-0`, `${cluster.name}-2`];
    this.#reader = reader;
    this.#volumes = volumes;
  }

  #say(words: string): void {
    process.stdout.write(`${this.engine}${megabytes > 0 ? `, ${megabytes} MB` : ''}: ${words}\n`);
  }

  get #acknowledged(): readonly Acknowledged[] {
    return this.#writers?.acknowledged ?? [];
  }

  async #recovery(): Promise<RaftRecoveryStatus> {
    const ref = { namespace: kubectl.namespace, name: `tonight-${this.cluster.name}` };
    return (await this.cluster.kube.get(raftRecovery, ref)).status ?? {};
  }

  /** A busy machine can cost a cluster its leader at any moment, so `work` is repeated until it succeeds. */
  #with<T>(what: string, url: string, work: (client: EtcdClient) => Promise<T>): Promise<T> {
    const once = async () => {
      const client = patientClient({ endpoints: [url], ...this.cluster.connection() });
      return work(client).finally(() => client.close());
    };
    return until(what, once);
  }

  /** Resolves when the cluster has its data, and clients write. */
  async begin(): Promise<void> {
    const { cluster } = this;
    await this.#reader.type(`kubectl config set-context --current --namespace ${kubectl.namespace}`);
    await cluster.calm(3);
    const url = (await cluster.urls())[1]!;
    const write = () => writeData({ url, ...cluster.connection() }, 'data', 300);
    this.#data = (await until('the data to be written', write)).expected;
    this.#bulk = await this.#with('the bulk of the data to be written', url, writeBulk);
    this.#writers = new Writers(cluster);
    await this.moreWrites();
    this.#oldId = this.#acknowledged[0]!.clusterId;
    await cluster.calm(3);
  }

  /** Resolves when writes that are sent from now on have been acknowledged. */
  async moreWrites(): Promise<void> {
    const now = Date.now();
    const isDone = async () => this.#acknowledged.filter(({ sentAt }) => sentAt > now).length >= 20;
    await until(`writes to ${this.cluster.name}`, isDone);
  }

  /**
   * The survivor leads, and loses the others a moment before the cut. So its log ends with writes that were never
   * committed, and the others acknowledge writes that it lacks. Resolves to what undoes the separation.
   */
  async fallBehind(): Promise<readonly (() => Promise<void>)[]> {
    await until(`${this.survivor} to lead`, () => this.#leads());
    const address = (await this.cluster.pod(this.survivor))!.status!.podIP!;
    const undo = await Promise.all(nodes.map((node) => node.separateFrom(address)));
    await this.moreWrites();
    return undo;
  }

  /** Whether the survivor leads. If not, the leader is asked to hand over to it. */
  async #leads(): Promise<boolean> {
    const connection = this.cluster.connection();
    const clients = (await this.cluster.urls()).map((url) => patientClient({ endpoints: [url], ...connection }));
    try {
      const { header, leader } = await clients[1]!.status();
      if (leader === header!.memberId) return true;
      await Promise.any([clients[0]!, clients[2]!].map((other) => other.moveLeader(header!.memberId)));
      return false;
    } finally {
      for (const client of clients) client.close();
    }
  }

  async notice(cutAt: number): Promise<void> {
    this.#cutAt = cutAt;
    const { status } = await this.cluster.until('to say who is gone', patienceMs, ({ status }) => {
      const { members = [] } = status?.quorumLoss ?? {};
      return members.length > 0 && members.every(({ name, answers }) => answers === (name === this.survivor));
    });
    this.#say(`the status says that the majority is gone ${seconds(cutAt, Date.now())} after the cut`);
    const { since, message } = status!.quorumLoss!;
    expect(message).toContain(`no majority since ${since}: ${this.lost.join(', ')} do not answer`);
    expect(message).toMatch(/kubectl raftsman recover .* a RaftRecovery with spec/);
    expect(status!.conditions!.map(({ reason }) => reason)).not.toContain('UpToDate');
  }

  async ask(): Promise<void> {
    const look = async () => {
      const text = await this.#reader.type(ask);
      // On a busy machine the survivor can miss an answer between the last two commands.
      return text.includes('NeedsAcknowledgement') && text;
    };
    const printed = await until('the recovery to ask', look);
    this.#say(`the recovery asks to accept the loss ${seconds(this.#cutAt, Date.now())} after the cut`);
    expect(printed).toMatch(/ (lose-\S+) .* To go on: kubectl patch raftrecovery .*"acknowledge":"\1"}}'$/m);
    for (const [at, member] of this.lost.entries())
      expect(printed).toContain(`${member} may still run on node ${nodes[at]!.name}`);
  }

  async accept(): Promise<void> {
    const asked = () => this.#recovery().then((status) => status.acknowledge);
    let value = await until('the value to acknowledge', asked);
    const acceptedAt = Date.now();
    const withValue = (text: string) => text.replaceAll('lose-4s-9f3c1a', value);
    const begun = until('the recovery to begin', async () => {
      const status = await this.#recovery();
      if (status.startTime !== undefined) return status;
      // On a busy machine the survivor can miss an answer, which changes the facts. The manual says to take the new
      // value then.
      if (status.acknowledge === undefined || status.acknowledge === value) return undefined;
      value = status.acknowledge;
      this.#say(`the value to acknowledge has changed to ${value}`);
      await this.#reader.type(withValue(accept.split('\n')[0]!));
      return undefined;
    });
    const steps = new Map<string | undefined, string>();
    const hasOpened = async () => {
      const { state } = await this.#recovery();
      if (!steps.has(state)) steps.set(state, `${state} at ${seconds(acceptedAt, Date.now())}`);
      // Seldom enough to leave the processors to the members.
      await delay(200);
      return state === 'Growing' || state === 'Complete';
    };
    [this.#accepted] = await Promise.all([
      begun,
      this.#reader.type(withValue(accept)),
      until('clients to be let in', hasOpened),
    ]);
    this.#say([...steps.values()].slice(1).join(', '));
    const first = async () => this.#acknowledged.find(({ clusterId }) => clusterId !== this.#oldId);
    this.#firstWriteAt = (await until('a write after the recovery', first)).at;
    this.#say(`the first write ${seconds(acceptedAt, this.#firstWriteAt)} after the loss was accepted`);
  }

  async becomeWhole(): Promise<void> {
    await this.cluster.until('to be recovered', patienceMs, async () => (await this.#recovery()).state === 'Complete');
    this.#say(`all members ${seconds(this.#firstWriteAt, Date.now())} later, the return of the nodes included`);
    await this.moreWrites();
    await this.#writers!.end();
  }

  async compare(): Promise<void> {
    const { best, mayLose, lostAt } = this.#accepted;
    expect(best).toBe(this.survivor);
    const { status } = await this.cluster.calm(3);
    const [before, after] = [true, false].map((isOld) =>
      this.#acknowledged.filter(({ clusterId }) => (clusterId === this.#oldId) === isOld),
    ) as [Acknowledged[], Acknowledged[]];

    // There was no second cluster: the old one took nothing after the cut, and only one other took anything.
    expect(before.filter(({ sentAt }) => sentAt > this.#cutAt)).toEqual([]);
    expect(new Set(after.map(({ clusterId }) => clusterId)).size).toBe(1);
    const lastRevision = Math.max(...before.map(({ revision }) => revision));
    expect(after.filter(({ revision }) => revision <= lastRevision)).toEqual([]);

    // A write whose client has given up may still arrive, so all members are read at one revision.
    const revision = Math.max(...after.map((one) => one.revision));
    const members = await Promise.all(
      (await this.cluster.urls()).map((url) =>
        this.#with(`the data at ${url}`, url, async (client) => ({
          clusterId: (await client.status()).header!.clusterId,
          data: await read(client, 'data/', 'hex', revision),
          bulk: await digestOfBulk(client),
          written: await read(client, WRITTEN, 'utf8', revision),
        })),
      ),
    );
    const { written } = members[0]!;
    const whole = { clusterId: after[0]!.clusterId, data: this.#data, bulk: this.#bulk, written };
    expect(members).toEqual([whole, whole, whole]);
    expect(status!.quorumLoss).toBeUndefined();

    // Writes are lost, and only those of the seconds that the user was told.
    const isLost = ({ key }: Acknowledged) => written.get(key) !== key;
    const lost = before.filter(isLost);
    expect(after.filter(isLost)).toEqual([]);
    expect(lost).not.toEqual([]);
    expect(mayLose).toMatch(/^writes of \d+ (s|min)$/);
    const to = Date.parse(lostAt!);
    const from = to - Number(/\d+/.exec(mayLose!)![0]) * (mayLose!.endsWith('min') ? 60_000 : 1_000);
    expect(lost.filter(({ sentAt, at }) => at < from || sentAt > to)).toEqual([]);
    this.#say(`${lost.length} of ${this.#acknowledged.length} writes are lost, of the accepted "${mayLose}"`);

    // The members that came back have kept them, and the status says so.
    const { returned = [] } = await this.#recovery();
    expect(returned.map(({ member }) => member).sort()).toEqual(this.lost);
    expect(Math.max(...returned.map(({ revision }) => revision))).toBeGreaterThanOrEqual(lastRevision);
    expect(Math.max(...returned.map(({ lacking = 0 }) => lacking))).toBeGreaterThanOrEqual(lost.length);
    for (const volume of [this.#volumes[0]!, this.#volumes[2]!]) {
      const keys = lost.map(({ key }) => key);
      expect(notIn(join(volume, 'before-1'), keys)).toEqual([]);
    }
    if (this.engine === 'Embedded') {
      const old = await Promise.all(this.lost.map((member) => this.#readOldData(member)));
      expect(lost.filter(({ key }) => !old.some((data) => data.get(key) === key))).toEqual([]);
    }
  }

  /** What the writers had stored in the old data of a member, by the manual's commands. */
  async #readOldData(member: string): Promise<Map<string, string>> {
    const [copy, start] = recipe('read-old-data').replaceAll('old', `old-${member}`).split('\n');
    await this.#reader.type(copy!.replace('demo-0', member));
    const [url, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const flags = start!.replace('dir=', `dir=${this.#reader.folder}/`).split(' ').slice(2);
    const node = spawnNode(flags, {
      ...{ ETCD_LISTEN_CLIENT_URLS: url, ETCD_ADVERTISE_CLIENT_URLS: url },
      ...{ ETCD_LISTEN_PEER_URLS: peer, ETCD_INITIAL_ADVERTISE_PEER_URLS: peer },
    });
    const client = patientClient({ endpoints: [url!] });
    try {
      return await until('the old data', () => read(client, WRITTEN, 'utf8', 0), { seen: () => node.output });
    } finally {
      client.close();
      await node.stop();
    }
  }

  async giveUpOldData(): Promise<void> {
    const before = await digestsOf(this.cluster);
    await this.#reader.type(recipe('give-up-old-data').replace('demo', this.cluster.name));
    await until('the old data to go', () => !this.#volumes.some((volume) => existsSync(join(volume, 'before-1'))));
    await this.cluster.calm(3);
    expect(await digestsOf(this.cluster)).toEqual(before);
  }

  /** Kubernetes keeps the pod of a node that is switched off, until the node is deleted. */
  async releaseMember(node: FurtherNode): Promise<void> {
    const member = this.lost[1]!;
    const { uid } = (await this.cluster.pod(member))!.metadata;
    await this.#reader.type(recipe('release-dead-node').replace('NODE', `${node.name} --ignore-not-found`));
    await until('a new pod', async () => ![uid, undefined].includes((await this.cluster.pod(member))?.metadata.uid));
    const [url] = await this.cluster.urls();
    expect(await this.#with('the data', url!, (client) => read(client, 'data/', 'hex', 0))).toEqual(this.#data);
  }

  async end(): Promise<void> {
    await this.#writers?.end();
    this.#reader.leave();
    await this.cluster.close();
    await kubectl.run(['delete', 'raftcluster', this.cluster.name, '--wait=false']);
  }
}

/** The keys with this prefix, which ends with a slash, and their values. */
async function read(client: EtcdClient, prefix: string, encoding: BufferEncoding, revision: number) {
  const found = new Map<string, string>();
  for await (const [key, value] of pairs(client, [prefix, `${prefix.slice(0, -1)}0`], revision))
    found.set(key.toString(), value.toString(encoding));
  return found;
}

/** The keys that no file below this folder has. Both engines write keys into their logs as they are. */
function notIn(folder: string, keys: readonly string[]): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .reduce((left, { parentPath, name }) => {
      const bytes = readFileSync(join(parentPath, name));
      return left.filter((key) => !bytes.includes(key));
    }, keys);
}

test.each(cuts.map((engines) => [engines.join(' and '), engines] as const))(
  '%s: two of three nodes are cut off and come back. The cluster loses only what the user has accepted, and there is no second one',
  async (_, engines) => {
    const disasters = await Promise.all(engines.map((engine) => Disaster.of(engine)));
    const each = <T>(step: (disaster: Disaster) => Promise<T>) => Promise.all(disasters.map(step));
    const [runsOn, switched] = nodes as [FurtherNode, FurtherNode];
    try {
      await each((one) => one.begin());
      const rejoin = await each((one) => one.fallBehind());
      await Promise.all(nodes.map((node) => node.cutOff()));
      const cutAt = Date.now();
      for (const undo of rejoin.flat()) await undo();
      await each((one) => one.notice(cutAt));

      await each((one) => one.ask());
      await switched.switchOff();
      await each((one) => one.accept());

      await Promise.all([runsOn.reconnect(), switched.switchOn(), each((one) => one.becomeWhole())]);
      await each((one) => one.compare());
      await each((one) => one.giveUpOldData());
      // The next cut would need the node.
      if (engines !== cuts.at(-1)) return;
      await switched.switchOff();
      await each((one) => one.releaseMember(switched));
    } finally {
      await each((one) => one.end());
    }
  },
  1_800_000,
);
