/**
 * Nodes beside a cluster's first one, for tests that lose machines. Each has its own sandbox, containerd, kubelet, kube-proxy, pod range,
 * cgroup and volumes. Its only link leads to the first node, so further nodes reach each other through that one. They end with the process
 * that has started them, and are removed with their cluster.
 */
import { chmodSync, existsSync, linkSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { until } from '../../test/setup/until.ts';
import { addressesOf, type FurtherAddresses, furtherAddressesOf, hasIPv4, type NodeNumber } from './addresses.ts';
import { Api } from './api.ts';
import { removeCgroups } from './cgroups.ts';
import { run } from './command.ts';
import { NODE_NAME, readAccess, writeNodeCredentials } from './credentials.ts';
import { unpackDebian } from './debian.ts';
import { Failure } from './failure.ts';
import { containerd, importArchive, pauseArchive } from './images.ts';
import { type Machine, nodeIsReady, startAgents, startRuntime } from './node.ts';
import { cachedInside, cacheRoot, clusterFolder, inside } from './places.ts';
import { programsIn } from './programs.ts';
import { silent } from './progress.ts';
import { type ClusterRecord, readRecord } from './record.ts';
import { checkAll, isAlive, runInside, type Sandbox, startSandbox, stopSandbox } from './sandbox.ts';

/** Keeps all pods away from further nodes, except those that tolerate it. */
export const furtherTaint = { key: 'local.raftsman.dev/further', effect: 'NoSchedule' } as const;

/** The StorageClass of the volumes that `placeVolume` creates. It has no provisioner. */
export const PLACED = 'placed';

/** A busy machine needs time. Only a failure takes this long, in milliseconds. */
const READY_MS = 300_000;

const nodesFolder = (cluster: string): string => join(clusterFolder(cluster), 'nodes');
const folderOf = (cluster: string, node: string): string =>
  node === NODE_NAME ? clusterFolder(cluster) : join(nodesFolder(cluster), node);
/** No cluster has a dot in its name, so this is never the cgroup of another cluster. */
const cgroupName = (cluster: string, node: string): string => `${cluster}.${node}`;
const sandboxFile = (cluster: string, node: string): string => join(folderOf(cluster, node), 'sandbox.json');

const ip = (sandbox: Sandbox, ...lines: readonly string[]): Promise<string> =>
  runInside(sandbox, ['ip', '-batch', '-'], { input: `${lines.join('\n')}\n` });

type Running = ClusterRecord & { readonly slot: number };

function running(cluster: string): Running {
  const record = readRecord(cluster);
  if (record?.slot === undefined || record.depth !== 'node' || !isAlive(record.sandbox))
    throw new Failure('NO_CLUSTER', `no whole node called ${cluster} is up: start one with \`up --name ${cluster}\``);
  return { ...record, slot: record.slot };
}

async function withApi<T>({ name, slot }: Running, work: (api: Api) => Promise<T>): Promise<T> {
  const api = new Api(readAccess(clusterFolder(name), addressesOf(slot)));
  try {
    return await work(api);
  } finally {
    api.close();
  }
}

export class FurtherNode {
  /** The name of its Node, and of the first node's link to it. */
  readonly name: string;
  readonly #cluster: Running;
  readonly #addresses: FurtherAddresses;
  readonly #folder: string;

  /** Resolves when the node is ready. `archives`: the images that it gets, as Docker archives in the cache or in the cluster's folder. */
  static async start(cluster: string, number: NodeNumber, archives: readonly string[]): Promise<FurtherNode> {
    if (!hasIPv4()) throw new Failure('NO_ADDRESSES', 'further nodes need IPv4, and this machine has none');
    const node = new FurtherNode(running(cluster), number);
    if (existsSync(node.#folder)) throw new Failure('BAD_ARGUMENT', `cluster ${cluster} has a ${node.name} already`);
    const own = { name: node.name, address: node.#addresses.node, folder: node.#folder };
    writeNodeCredentials(clusterFolder(cluster), addressesOf(node.#cluster.slot), own);
    await node.#boot([await pauseArchive(await unpackDebian('node', silent)), ...archives]);
    return node;
  }

  private constructor(cluster: Running, number: NodeNumber) {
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
    const { pods, node } = this.#addresses;
    await ip(this.#cluster.sandbox, `link set ${this.name} up`, `route replace ${pods} via ${node}`);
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

  /** Removes the machine and its Node. Kubernetes deletes the Node's pods a minute later. */
  async remove(): Promise<void> {
    await removeMachine(this.#cluster.name, this.name);
    await withApi(this.#cluster, (api) => api.request('DELETE', `/api/v1/nodes/${this.name}`));
  }

  async #boot(archives: readonly string[]): Promise<void> {
    const { name: cluster, slot, ready } = this.#cluster;
    const debian = cachedInside(await unpackDebian('node', silent));
    rmSync(join(this.#folder, 'sandbox.ready'), { force: true });
    const sandbox = await startSandbox(cacheRoot(), this.#folder, true);
    writeFileSync(sandboxFile(cluster, this.name), JSON.stringify(sandbox));
    await this.#link(sandbox);
    const machine: Machine = {
      name: this.name,
      cgroup: cgroupName(cluster, this.name),
      sandbox,
      folder: this.#folder,
      address: this.#addresses.node,
      pods: this.#addresses.pods,
      dns: addressesOf(slot).dns,
      taints: [furtherTaint],
    };
    const parts = [startRuntime(machine, debian)];
    const check = () => checkAll(parts);
    // The kubelet ends if containerd does not answer it within seconds.
    const answers = () => containerd(sandbox, debian, ['version']).then(Boolean, () => false);
    await until(`containerd of ${this.name} to answer`, answers, { withinMs: READY_MS, everyMs: 100, check });
    parts.push(...startAgents(machine, programsIn(ready), debian));
    for (const archive of archives) await importArchive(sandbox, debian, this.#visible(archive), check);
    await withApi(this.#cluster, (api) =>
      until(`${this.name} to be ready`, () => nodeIsReady(api, machine).catch(() => false), {
        withinMs: READY_MS,
        everyMs: 200,
        check,
      }),
    );
  }

  /** The node sees the cache and its own folder, but not the cluster's. */
  #visible(archive: string): string {
    if (archive.startsWith(`${cacheRoot()}/`)) return archive;
    linkSync(archive, join(this.#folder, basename(archive)));
    return `${inside.state}/${basename(archive)}`;
  }

  async #link(sandbox: Sandbox): Promise<void> {
    const { sandbox: first } = this.#cluster;
    const { all, gateway, node } = this.#addresses;
    // The kernel takes a while to remove the link of a node that was switched off.
    await ip(first, `link delete ${this.name}`).catch(() => {});
    // Only the host knows both sandboxes by their processes.
    const ends = [this.name, 'netns', String(first.pid), 'type', 'veth', 'peer', 'eth0', 'netns', String(sandbox.pid)];
    await run('ip', ['link', 'add', ...ends]);
    // Without the black hole, packets for a node that is cut off would take the default route to the host.
    await ip(first, `route replace blackhole ${all}`, `addr add ${gateway}/30 dev ${this.name}`);
    await ip(sandbox, `addr add ${node}/30 dev eth0`, 'link set eth0 up', `route replace default via ${gateway}`);
    await this.reconnect();
  }
}

async function switchOff(cluster: string, node: string): Promise<void> {
  const file = sandboxFile(cluster, node);
  if (existsSync(file)) await stopSandbox(JSON.parse(readFileSync(file, 'utf8')) as Sandbox, undefined);
  await removeCgroups(cgroupName(cluster, node));
}

async function removeMachine(cluster: string, node: string): Promise<void> {
  await switchOff(cluster, node);
  rmSync(folderOf(cluster, node), { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
}

/** Ends the further nodes of a cluster in any state, and removes their cgroups and folders. */
export async function removeFurtherNodes(cluster: string): Promise<void> {
  const nodes = existsSync(nodesFolder(cluster)) ? readdirSync(nodesFolder(cluster)) : [];
  for (const node of nodes) await removeMachine(cluster, node);
}

/**
 * Creates an empty volume on a node, the first or a further one, for a claim of class `PLACED` that does not exist yet. The claim's pod then runs on
 * that node. Resolves to the volume's folder on the host.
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
