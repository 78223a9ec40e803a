/**
 * Nodes beside a cluster's first one, for tests that lose machines. Each has its own sandbox, containerd, kubelet,
 * kube-proxy, pod range, cgroup and volumes. Its only link leads to the first node, so further nodes reach each other
 * through that one. They are removed with their cluster. Those of tests also end with the process that has started
 * them.
 */
import { chmodSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { until } from '../../test/setup/until.ts';
import { addressesOf, type FurtherAddresses, furtherAddressesOf, hasIPv4, type NodeNumber } from './addresses.ts';
import { Api } from './api.ts';
import { NODE_NAME, readAccess, writeNodeCredentials } from './credentials.ts';
import { unpackDebian } from './debian.ts';
import { Failure } from './failure.ts';
import {
  cgroupName,
  folderOf,
  ip,
  makeVisible,
  openLink,
  removeMachine,
  sandboxOf,
  switchOff,
  switchOn,
} from './further-machines.ts';
import { containerd, importArchive, pauseArchive } from './images.ts';
import { type Machine, nodeIsReady, startAgents, startRuntime } from './node.ts';
import { attachedFolder, cachedInside, clusterFolder, inside } from './places.ts';
import { programsIn } from './programs.ts';
import { silent } from './progress.ts';
import { type ClusterRecord, readRecord } from './record.ts';
import { checkAll, isAlive } from './sandbox.ts';
import { startAttachedPlugin } from './storage.ts';

/** Keeps all pods away from further nodes, except those that tolerate it. */
export const furtherTaint = { key: 'local.raftsman.dev/further', effect: 'NoSchedule' } as const;

/** The StorageClass of the volumes that `placeVolume` creates. It has no provisioner. */
export const PLACED = 'placed';

/** A busy machine needs time. Only a failure takes this long, in milliseconds. */
const READY_MS = 300_000;

type Running = ClusterRecord & { readonly slot: number };

export function running(cluster: string): Running {
  const record = readRecord(cluster);
  if (record?.slot === undefined || record.depth !== 'node' || !isAlive(record.sandbox))
    throw new Failure('NO_CLUSTER', `no whole node called ${cluster} is up: start one with \`up --name ${cluster}\``);
  return { ...record, slot: record.slot };
}

export async function withApi<T>({ name, slot }: Running, work: (api: Api) => Promise<T>): Promise<T> {
  const api = new Api(readAccess(clusterFolder(name), addressesOf(slot)));
  try {
    return await work(api);
  } finally {
    api.close();
  }
}

interface Traits {
  /** It has no taint, and mounts volumes of the class `attached`. */
  readonly isOrdinary: boolean;
  /** It ends with this process. */
  readonly ephemeral: boolean;
}

export class FurtherNode {
  /** The name of its Node, and of the first node's link to it. */
  readonly name: string;
  readonly #cluster: Running;
  readonly #addresses: FurtherAddresses;
  readonly #folder: string;
  readonly #traits: Traits;

  /**
   * Resolves when the node is ready. `archives`: the images that it gets, as Docker archives in the cache or in the
   * cluster's folder.
   */
  static async start(cluster: string, number: NodeNumber, archives: readonly string[]): Promise<FurtherNode> {
    const node = new FurtherNode(running(cluster), number, { isOrdinary: false, ephemeral: true });
    if (existsSync(node.#folder)) throw new Failure('BAD_ARGUMENT', `cluster ${cluster} has a ${node.name} already`);
    await node.#create(archives);
    return node;
  }

  /**
   * A node that takes any pod, and mounts volumes of the class `attached`. It need not exist yet: `ensureOn` starts it.
   */
  static ordinary(cluster: string, number: NodeNumber, ephemeral: boolean): FurtherNode {
    return new FurtherNode(running(cluster), number, { isOrdinary: true, ephemeral });
  }

  private constructor(cluster: Running, number: NodeNumber, traits: Traits) {
    this.#traits = traits;
    this.name = `${NODE_NAME}-${number}`;
    this.#cluster = cluster;
    this.#addresses = furtherAddressesOf(cluster.slot, number);
    this.#folder = folderOf(cluster.name, this.name);
  }

  /** Drops all packets between the node and the rest, without a word to the senders. Its processes run on. */
  async cutOff(): Promise<void> {
    await ip(this.#cluster.sandbox, `link set ${this.name} down`);
  }

  /** Undoes `cutOff`. */
  async reconnect(): Promise<void> {
    await openLink(this.#cluster.sandbox, this.name, this.#addresses);
  }

  /** Drops all packets between the node's pods and one pod of the first node. Resolves to a function that undoes it. */
  async separateFrom(address: string): Promise<() => Promise<void>> {
    const { pods } = this.#addresses;
    const rules = async (verb: string) => {
      const ways = [`from ${address} to ${pods}`, `from ${pods} to ${address}`];
      await ip(this.#cluster.sandbox, ...ways.map((way) => `rule ${verb} ${way} blackhole`));
    };
    await rules('add');
    return () => rules('delete');
  }

  /** Ends all its processes at once. Its disk stays. */
  switchOff(): Promise<void> {
    return switchOff(this.#cluster.name, this.name);
  }

  /** Starts the node again after `switchOff`, with its link. Resolves when it is ready. */
  switchOn(): Promise<void> {
    return this.#boot([]);
  }

  /** Creates the node or switches it on, unless it runs. */
  async ensureOn(): Promise<void> {
    const sandbox = sandboxOf(this.#cluster.name, this.name);
    if (sandbox === undefined) await this.#create([]);
    else if (!isAlive(sandbox)) await this.switchOn();
  }

  /** Removes the machine and its Node. Kubernetes deletes the Node's pods a minute later. */
  async remove(): Promise<void> {
    await removeMachine(this.#cluster.name, this.name);
    await withApi(this.#cluster, (api) => api.request('DELETE', `/api/v1/nodes/${this.name}`));
  }

  async #create(archives: readonly string[]): Promise<void> {
    if (!hasIPv4()) throw new Failure('NO_ADDRESSES', 'further nodes need IPv4, and this machine has none');
    const own = { name: this.name, address: this.#addresses.node, folder: this.#folder };
    writeNodeCredentials(clusterFolder(this.#cluster.name), addressesOf(this.#cluster.slot), own);
    await this.#boot([await pauseArchive(await unpackDebian('node', silent)), ...archives]);
  }

  async #boot(archives: readonly string[]): Promise<void> {
    const { name: cluster, slot, ready } = this.#cluster;
    const debian = cachedInside(await unpackDebian('node', silent));
    const { isOrdinary, ephemeral } = this.#traits;
    const sandbox = await switchOn(this.#cluster, this.name, this.#addresses, {
      ephemeral,
      attached: attachedFolder(cluster),
    });
    const machine: Machine = {
      name: this.name,
      cgroup: cgroupName(cluster, this.name),
      sandbox,
      folder: this.#folder,
      address: this.#addresses.node,
      pods: this.#addresses.pods,
      dns: addressesOf(slot).dns,
      taints: isOrdinary ? [] : [furtherTaint],
    };
    const parts = [startRuntime(machine, debian)];
    const check = () => checkAll(parts);
    // The kubelet ends if containerd does not answer it within seconds.
    const answers = () => containerd(sandbox, debian, ['version']).then(Boolean, () => false);
    await until(`containerd of ${this.name} to answer`, answers, { withinMs: READY_MS, everyMs: 100, check });
    parts.push(...startAgents(machine, programsIn(ready), debian));
    if (isOrdinary) parts.push(await startAttachedPlugin(sandbox, this.#folder, this.name));
    for (const archive of archives)
      await importArchive(sandbox, debian, makeVisible(cluster, this.name, archive), check);
    await withApi(this.#cluster, (api) =>
      until(`${this.name} to be ready`, () => nodeIsReady(api, machine).catch(() => false), {
        withinMs: READY_MS,
        everyMs: 200,
        check,
      }),
    );
  }
}

/**
 * Creates an empty volume on a node, the first or a further one, for a claim of class `PLACED` that does not exist yet.
 * The claim's pod then runs on that node. Resolves to the volume's folder on the host.
 */
export async function placeVolume(
  cluster: string,
  node: string,
  claim: { readonly namespace: string; readonly name: string; readonly size: string },
): Promise<string> {
  const { namespace, name, size } = claim;
  const volume = `${namespace}-${name}`;
  const folder = join(folderOf(cluster, node), 'volumes', volume);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  chmodSync(folder, 0o777);
  const here = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] };
  await withApi(running(cluster), async (api) => {
    await api.apply({
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: PLACED },
      provisioner: 'kubernetes.io/no-provisioner',
    });
    await api.apply({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: volume },
      spec: {
        capacity: { storage: size },
        accessModes: ['ReadWriteOnce'],
        storageClassName: PLACED,
        local: { path: `${inside.state}/volumes/${volume}` },
        claimRef: { namespace, name },
        nodeAffinity: { required: { nodeSelectorTerms: [here] } },
      },
    });
  });
  return folder;
}
