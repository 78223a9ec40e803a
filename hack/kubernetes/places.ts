import { mkdirSync, statfsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/**
 * The folder for built and unpacked tools. All clusters and checkouts share it. It can be deleted while no cluster
 * runs.
 */
export function cacheRoot(env: NodeJS.ProcessEnv = process.env): string {
  return join(env['XDG_CACHE_HOME'] || join(homedir(), '.cache'), 'raftsman');
}

/**
 * The folder for the disks, logs and certificates of all clusters. `down` removes that of a cluster completely. It is
 * the same for all users and checkouts, since clusters also share the machine's addresses, links and cgroups.
 */
export function stateRoot(env: NodeJS.ProcessEnv = process.env): string {
  return env['RAFTSMAN_KUBERNETES_STATE'] || '/var/lib/raftsman-kubernetes';
}

export const clusterFolder = (name: string): string => join(stateRoot(), name);

/** `inside.attached`, as seen from the host. */
export const attachedFolder = (name: string): string => join(clusterFolder(name), 'attached');

/**
 * Locks are never deleted, so that two processes cannot hold different files as the same lock. Locks of clusters and
 * their addresses apply to the whole machine, and the others to a cache.
 */
export function lockFile(name: string): string {
  const ofMachine = name === 'addresses' || name.startsWith('cluster-');
  const folder = ofMachine ? '/run/lock/raftsman-kubernetes' : join(cacheRoot(), 'locks');
  mkdirSync(folder, { recursive: true });
  return join(folder, name);
}

/**
 * The paths of the cache and of the cluster's own folder, as seen from its processes. In their mount namespace, these
 * paths are fixed and short: a socket's path may have 107 bytes only, and /tmp, /run and /var/lib can be covered
 * wherever the user's home is.
 */
export const inside = {
  cache: '/run/raftsman/cache',
  state: '/run/raftsman/state',
  /** The volumes of the class `attached`. All nodes of a cluster see the same folder here. */
  attached: '/run/raftsman/state/attached',
} as const;

/** The path of a file in the cache, as seen from a cluster's processes. */
export function cachedInside(path: string): string {
  const root = cacheRoot();
  if (!path.startsWith(`${root}/`)) throw new Error(`${path} is not in the cache ${root}`);
  return `${inside.cache}${path.slice(root.length)}`;
}

const OVERLAYFS_MAGIC = 0x794c7630;

/** An overlay cannot have another one below it, as in a container. Then each layer of an image must be a whole copy. */
export const isOverlay = (folder: string): boolean => statfsSync(folder).type === OVERLAYFS_MAGIC;

const NAME = /^[a-z0-9]([a-z0-9-]{0,38}[a-z0-9])?$/;

/** The name of a cluster is also used for a folder, a cgroup and a kubeconfig context. */
export const isClusterName = (name: string): boolean => NAME.test(name);
