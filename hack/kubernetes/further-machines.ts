/** The sandboxes beside a cluster's first one: their folders, their links to the first, and their end. */
import { existsSync, linkSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { FurtherAddresses } from './addresses.ts';
import { removeCgroups } from './cgroups.ts';
import { run } from './command.ts';
import { NODE_NAME } from './credentials.ts';
import { cacheRoot, clusterFolder, inside } from './places.ts';
import type { ClusterRecord } from './record.ts';
import { isAlive, runInside, type Sandbox, type SandboxFolders, startSandbox, stopSandbox } from './sandbox.ts';

const nodesFolder = (cluster: string): string => join(clusterFolder(cluster), 'nodes');
export const folderOf = (cluster: string, node: string): string =>
  node === NODE_NAME ? clusterFolder(cluster) : join(nodesFolder(cluster), node);
/** No cluster has a dot in its name, so this is never the cgroup of another cluster. */
export const cgroupName = (cluster: string, node: string): string => `${cluster}.${node}`;
const sandboxFile = (cluster: string, node: string): string => join(folderOf(cluster, node), 'sandbox.json');

export const ip = (sandbox: Sandbox, ...lines: readonly string[]): Promise<string> =>
  runInside(sandbox, ['ip', '-batch', '-'], { input: `${lines.join('\n')}\n` });

/** The sandbox in which the machine has run last. Undefined if it never ran. */
export function sandboxOf(cluster: string, node: string): Sandbox | undefined {
  const file = sandboxFile(cluster, node);
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Sandbox) : undefined;
}

const furtherNames = (cluster: string): string[] =>
  existsSync(nodesFolder(cluster)) ? readdirSync(nodesFolder(cluster)) : [];

/** The further machines that are switched on. */
export const runningMachines = (cluster: string): { readonly node: string; readonly sandbox: Sandbox }[] =>
  furtherNames(cluster).flatMap((node) => {
    const sandbox = sandboxOf(cluster, node);
    return sandbox && isAlive(sandbox) ? [{ node, sandbox }] : [];
  });

/**
 * A further machine sees the cache and its own folder, but not the cluster's. So it gets a link to a file of the
 * cluster.
 */
export function makeVisible(cluster: string, node: string, file: string): string {
  if (file.startsWith(`${cacheRoot()}/`)) return file;
  const link = join(folderOf(cluster, node), basename(file));
  rmSync(link, { force: true });
  linkSync(file.replace(inside.state, clusterFolder(cluster)), link);
  return `${inside.state}/${basename(file)}`;
}

/** Starts the machine's sandbox, and links it to the first one. `startSandbox` explains the options. */
export async function switchOn(
  { name: cluster, sandbox: first }: ClusterRecord,
  node: string,
  addresses: FurtherAddresses,
  options: SandboxFolders & { readonly ephemeral: boolean },
): Promise<Sandbox> {
  const folder = folderOf(cluster, node);
  rmSync(join(folder, 'sandbox.ready'), { force: true });
  const sandbox = await startSandbox(cacheRoot(), folder, options.ephemeral, options);
  writeFileSync(sandboxFile(cluster, node), JSON.stringify(sandbox));
  await addLink(first, sandbox, node, addresses);
  await openLink(first, node, addresses);
  return sandbox;
}

async function addLink(first: Sandbox, sandbox: Sandbox, name: string, addresses: FurtherAddresses): Promise<void> {
  const { all, gateway, node } = addresses;
  // The kernel takes a while to remove the link of a node that was switched off.
  await ip(first, `link delete ${name}`).catch(() => {});
  // Only the host knows both sandboxes by their processes.
  const ends = [name, 'netns', String(first.pid), 'type', 'veth', 'peer', 'eth0', 'netns', String(sandbox.pid)];
  await run('ip', ['link', 'add', ...ends]);
  // Without the black hole, packets for a node that is cut off would take the default route to the host.
  await ip(first, `route replace blackhole ${all}`, `addr add ${gateway}/30 dev ${name}`);
  await ip(sandbox, `addr add ${node}/30 dev eth0`, 'link set eth0 up', `route replace default via ${gateway}`);
}

/** Lets packets pass between the first sandbox and the machine with its pods. */
export const openLink = (first: Sandbox, name: string, { pods, node }: FurtherAddresses): Promise<string> =>
  ip(first, `link set ${name} up`, `route replace ${pods} via ${node}`);

/** Ends all processes of the machine at once. Its disk stays. */
export async function switchOff(cluster: string, node: string): Promise<void> {
  const sandbox = sandboxOf(cluster, node);
  if (sandbox) await stopSandbox(sandbox, undefined);
  await removeCgroups(cgroupName(cluster, node));
}

export async function removeMachine(cluster: string, node: string): Promise<void> {
  await switchOff(cluster, node);
  rmSync(folderOf(cluster, node), { recursive: true, force: true, maxRetries: 5, retryDelay: 100 });
}

/** Ends the further machines of a cluster in any state, and removes their cgroups and folders. */
export async function removeFurtherMachines(cluster: string): Promise<void> {
  for (const node of furtherNames(cluster)) await removeMachine(cluster, node);
}
