import { existsSync, mkdirSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type Addresses, addressesOf, freeSlot } from './addresses.ts';
import { Api } from './api.ts';
import { removeCgroups } from './cgroups.ts';
import { controllersReady, type StartStorage, startControlPlaneParts } from './control-plane-parts.ts';
import { readAccess, writeCredentials } from './credentials.ts';
import { Failure } from './failure.ts';
import { removeFurtherMachines } from './further-machines.ts';
import { checkDisk } from './go-settings.ts';
import { HELD, ifUnlocked, withLock } from './lock.ts';
import { connect } from './network.ts';
import { type NodeContext, prepareNode, startNodeParts } from './node.ts';
import { type Depth, partsFor } from './parts.ts';
import { cacheRoot, clusterFolder, isClusterName, stateRoot } from './places.ts';
import { type Programs, programsIn, takePrograms } from './programs.ts';
import { type Progress, silent, toStderr } from './progress.ts';
import { chosenRelease, type Release } from './ready.ts';
import { type ClusterRecord, clusterNames, livingRecords, readRecord, writeRecord } from './record.ts';
import { checkMachine, isAlive, startSandbox, stopSandbox } from './sandbox.ts';

export interface Cluster {
  readonly name: string;
  /** The path of a kubeconfig with an administrator's client certificate. */
  readonly kubeconfig: string;
  readonly context: string;
  readonly addresses: Addresses;
  readonly programs: Programs;
  /** Ends the cluster, and removes everything that belongs to it. */
  stop(): Promise<void>;
}

export interface StartOptions {
  readonly depth: Depth;
  /** The release of Kubernetes. Default: that of `RAFTSMAN_KUBERNETES`, or the newest. */
  readonly release?: Release;
  /** The cluster ends with this process, however that ends. For tests. */
  readonly ephemeral?: boolean;
  /** The storage of the API server. Default: an etcd for this cluster. */
  readonly storage?: StartStorage;
  /** With false, the node, its pods and Services have only IPv6. Default: whether the machine has IPv4. */
  readonly isIPv4?: boolean;
  readonly progress?: Progress;
}

const DISK_TO_RUN = 2 ** 30;
const lockOf = (name: string): string => `cluster-${name}`;
const depthRank = { 'control-plane': 0, node: 1 } as const satisfies Record<Depth, number>;

/**
 * Starts kube-apiserver, kube-controller-manager and etcd. That takes about four seconds if the programs are in the
 * cache. They end with this process.
 */
export const startControlPlane = (
  name: string,
  progress: Progress = silent,
  release: Release = chosenRelease(),
): Promise<Cluster> => startCluster(name, { depth: 'control-plane', ephemeral: true, progress, release });

/** Starts a whole node, with kubelet, containerd, DNS, storage and an S3 server. It ends with this process. */
export const startNode = (
  name: string,
  progress: Progress = silent,
  release: Release = chosenRelease(),
): Promise<Cluster> => startCluster(name, { depth: 'node', ephemeral: true, progress, release });

/**
 * Starts a cluster, or returns the one of this name if it is running and healthy. Remains of a dead cluster are removed
 * first.
 */
export async function startCluster(name: string, options: StartOptions): Promise<Cluster> {
  checkName(name);
  checkMachine();
  const progress = options.progress ?? toStderr();
  checkDisk(stateRoot(), DISK_TO_RUN);
  mkdirSync(cacheRoot(), { recursive: true });
  const prepared = options.depth === 'node' ? prepareNode(progress) : undefined;
  prepared?.catch(() => {});
  const parts = partsFor[options.depth].filter((part) => part !== 'etcd' || options.storage === undefined);
  const programs = await takePrograms(options.release ?? chosenRelease(), parts, progress);
  await prepared;
  await sweep(name, progress);
  return withLock(lockOf(name), async () => {
    const running = await runningCluster(name, options.depth);
    if (running) {
      progress.note(`cluster ${name} is up already`);
      return running;
    }
    return replace(name, () => start(name, programs, options, progress));
  });
}

/**
 * Starts only the first sandbox of a cluster for kubeadm, with its addresses and its link to the host, and lets `fill`
 * start programs there. It refuses a name that is in use.
 */
export async function startSiteSandbox<T>(
  name: string,
  options: Required<Pick<StartOptions, 'ephemeral' | 'progress'>>,
  fill: () => Promise<T>,
): Promise<T> {
  checkName(name);
  checkMachine();
  checkDisk(stateRoot(), DISK_TO_RUN);
  await sweep(name, options.progress);
  return withLock(lockOf(name), () => {
    if (findCluster(name))
      throw new Failure('BAD_ARGUMENT', `cluster ${name} is up: take it down, or choose another name`);
    return replace(name, async () => {
      const sandbox = await startSandbox(cacheRoot(), clusterFolder(name), options.ephemeral);
      const record: ClusterRecord = { name, depth: 'kubeadm', sandbox, cache: cacheRoot(), complete: false };
      writeRecord(record);
      await takeAddresses(record);
      const filled = await fill();
      markComplete(name);
      return filled;
    });
  });
}

const starting = new Set<string>();

/** Removes what has this name, and runs `start`. If that fails, nothing stays. */
async function replace<T>(name: string, start: () => Promise<T>): Promise<T> {
  await remove(name);
  starting.add(name);
  try {
    return await start();
  } catch (error) {
    await remove(name).catch(() => {});
    throw error;
  } finally {
    starting.delete(name);
  }
}

function markComplete(name: string): void {
  const record = readRecord(name);
  if (record) writeRecord({ ...record, complete: true });
}

/**
 * Removes what an interrupted process has started, before it exits. It does not wait for the lock, which the process
 * itself holds.
 */
export async function abandonStart(name: string): Promise<void> {
  if (starting.has(name)) await remove(name);
}

async function start(name: string, programs: Programs, options: StartOptions, progress: Progress): Promise<Cluster> {
  const folder = clusterFolder(name);
  mkdirSync(folder, { recursive: true });
  const { sandbox, addresses } = await progress.step('namespaces, network and certificates', async () => {
    const sandbox = await startSandbox(cacheRoot(), folder, options.ephemeral ?? false);
    const { ready } = programs;
    const record: ClusterRecord = {
      name,
      depth: options.depth,
      sandbox,
      cache: cacheRoot(),
      ...(ready === undefined ? {} : { ready }),
      isIPv4: options.isIPv4,
      complete: false,
    };
    writeRecord(record);
    const addresses = await takeAddresses(record);
    writeCredentials(name, folder, addresses);
    return { sandbox, addresses };
  });
  const api = new Api(readAccess(folder, addresses));
  try {
    await startAll({ name, sandbox, folder, addresses, programs, api, progress }, options);
  } finally {
    api.close();
  }
  markComplete(name);
  return handle(name, addresses, programs);
}

async function startAll(context: NodeContext, { depth, storage }: StartOptions): Promise<void> {
  const { api, progress } = context;
  const node = depth === 'node' ? await startNodeParts(context) : undefined;
  const parts = await startControlPlaneParts(context, depth, storage);
  if (node) await node.join();
  await controllersReady(api, parts, progress);
  if (node) await node.ready();
}

/** Gives the cluster free addresses, and connects it to the host. */
const takeAddresses = (record: ClusterRecord): Promise<Addresses> =>
  withLock('addresses', async () => {
    const slot = freeSlot(new Set(livingRecords().flatMap((other) => (other.slot === undefined ? [] : [other.slot]))));
    if (slot === undefined) {
      throw new Failure('NO_ADDRESSES', 'too many local clusters are up: take one down with `down --name NAME`');
    }
    writeRecord({ ...record, slot });
    const addresses = addressesOf(slot, record.isIPv4);
    await connect(record.sandbox, addresses);
    return addresses;
  });

async function runningCluster(name: string, depth: Depth): Promise<Cluster | undefined> {
  const record = readRecord(name);
  if (!record?.complete || record.slot === undefined || !isAlive(record.sandbox)) return undefined;
  if (record.cache !== cacheRoot()) {
    if (!existsSync(record.cache)) return undefined;
    throw new Failure(
      'NO_CLUSTER',
      `cluster ${name} is up, with the programs of another cache (${record.cache}): take it down first (make down), or choose another name (CLUSTER=name)`,
    );
  }
  if (record.depth === 'kubeadm')
    throw new Failure('BAD_ARGUMENT', `cluster ${name} is up, with kubeadm: take it down, or choose another name`);
  if (depthRank[record.depth] < depthRank[depth]) return undefined;
  const addresses = addressesOf(record.slot, record.isIPv4);
  const api = new Api(readAccess(clusterFolder(name), addresses));
  try {
    return (await api.answers('/readyz')) ? handle(name, addresses, programsIn(record.ready)) : undefined;
  } finally {
    api.close();
  }
}

const handle = (name: string, addresses: Addresses, programs: Programs): Cluster => ({
  name,
  kubeconfig: join(clusterFolder(name), 'kubeconfig'),
  context: `raftsman-${name}`,
  addresses,
  programs,
  stop: () => stopCluster(name),
});

/** The running cluster of this name. */
export function findCluster(name: string): Cluster | undefined {
  const record = readRecord(name);
  return record?.slot !== undefined && isAlive(record.sandbox)
    ? handle(name, addressesOf(record.slot, record.isIPv4), programsIn(record.ready))
    : undefined;
}

/** Ends a cluster in any state, and removes everything that belongs to it. A missing cluster is no error. */
export async function stopCluster(name: string): Promise<void> {
  checkName(name);
  await withLock(lockOf(name), () => remove(name));
}

async function remove(name: string): Promise<void> {
  const folder = clusterFolder(name);
  if (!existsSync(folder)) return;
  const record = readRecord(name);
  await removeFurtherMachines(name);
  if (record && isAlive(record.sandbox)) {
    await stopSandbox(record.sandbox, record.slot === undefined ? undefined : addressesOf(record.slot, record.isIPv4));
  }
  await removeCgroups(name);
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
  try {
    rmdirSync(stateRoot());
  } catch {
    // Other clusters still have their folders there.
  }
}

/** Removes the remains of dead clusters, except those that another process is working on. */
async function sweep(except: string, progress: Progress): Promise<void> {
  for (const name of clusterNames()) {
    const record = readRecord(name);
    if (name === except || (record && isAlive(record.sandbox))) continue;
    const done = await ifUnlocked(lockOf(name), async () => {
      const now = readRecord(name);
      if (!now || !isAlive(now.sandbox)) await remove(name);
    });
    if (done !== HELD) progress.note(`removed what the dead cluster ${name} had left`);
  }
}

function checkName(name: string): void {
  if (!isClusterName(name)) {
    throw new Failure('BAD_ARGUMENT', `cluster name "${name}": 1 to 40 lower-case letters, digits and inner dashes`);
  }
}
