/**
 * The names of all objects that are created for a resource, and the addresses of members. They depend on the resource
 * alone. So a retry, a restarted operator or a second leader finds the same object, and never creates a duplicate.
 */
import { maxClusterName, type RaftCluster } from '../../api/cluster.ts';
import type { Member } from '../../engines/engine.ts';
import { hashOf } from '../runtime/manifests.ts';

export interface ClusterNames {
  readonly statefulSet: string;
  /** Headless: gives each member its DNS name, ready or not. */
  readonly peers: string;
  readonly client: string;
  readonly disruptionBudget: string;
  readonly networkPolicy: string;
  readonly config: string;
}

export function clusterNames(cluster: string): ClusterNames {
  return {
    statefulSet: cluster,
    peers: `${cluster}-peers`,
    client: `${cluster}-client`,
    disruptionBudget: cluster,
    networkPolicy: cluster,
    config: `${cluster}-config`,
  };
}

/** The volume claim template's name: disks are called `data-<cluster>-<ordinal>`. */
export const DISK = 'data';

/** The volume of a Job that reads a member's disk. */
export const ASIDE_VOLUME = 'job-aside';

export const diskOf = (member: string): string => `${DISK}-${member}`;

export function memberNames(cluster: string, replicas: number): string[] {
  return Array.from({ length: replicas }, (_, ordinal) => `${cluster}-${ordinal}`);
}

export function diskNames(cluster: string, replicas: number): string[] {
  return memberNames(cluster, replicas).map(diskOf);
}

/** The ordinal in a member's or disk's name, or undefined when the name is not one of `cluster`'s. */
export function ordinalOf(cluster: string, name: string, prefix = ''): number | undefined {
  const head = `${prefix}${cluster}-`;
  if (!name.startsWith(head)) return undefined;
  const digits = name.slice(head.length);
  return /^(0|[1-9]\d{0,3})$/.test(digits) ? Number(digits) : undefined;
}

/**
 * A member's stable address. `.svc` resolves through the pod's search path, so the cluster's DNS domain need not be
 * known.
 */
export function memberHost(cluster: string, namespace: string, member: string): string {
  return `${member}.${clusterNames(cluster).peers}.${namespace}.svc`;
}

/** The namespace in the first `memberHost` of this cluster that the text has. */
export function namespaceInHosts(cluster: string, text: string): string | undefined {
  const [, after = ''] = text.split(`.${clusterNames(cluster).peers}.`, 2);
  return /^([a-z0-9-]+)\.svc\b/.exec(after)?.[1];
}

/**
 * Which of a cluster's members this is, by its peer address. That is known before the member has published its name.
 * Undefined: none of them.
 */
export function identityOf(
  { metadata }: Pick<RaftCluster, 'metadata'>,
  { peerUrls }: Pick<Member, 'peerUrls'>,
): { readonly name: string; readonly ordinal: number } | undefined {
  for (const url of peerUrls) {
    const name = URL.canParse(url) ? (new URL(url).hostname.split('.')[0] ?? '') : '';
    const ordinal = ordinalOf(metadata.name, name);
    if (ordinal !== undefined) return { name, ordinal };
  }
  return undefined;
}

/** The scheme of a cluster's client and peer addresses. Metrics and probes are plain http. */
export function schemeOf({ spec }: Pick<RaftCluster, 'spec'>): 'http' | 'https' {
  return spec.tls.mode === 'Disabled' ? 'http' : 'https';
}

/**
 * The names of the Jobs of a snapshot or restore. The API limits the names of these to 52 characters, so that a Job's
 * name fits into a label of its pods.
 */
export const jobNames = {
  save: (snapshot: string) => `${snapshot}-save`,
  /** A Job whose result was lost is run once more, under a name of its own. */
  saveAgain: (snapshot: string) => `${snapshot}-save-2`,
  find: (snapshot: string) => `${snapshot}-find`,
  note: (snapshot: string) => `${snapshot}-note`,
  remove: (snapshot: string) => `${snapshot}-delete`,
  verify: (restore: string) => `${restore}-verify`,
  verifyAgain: (restore: string) => `${restore}-verify-2`,
  look: (restore: string) => `${restore}-look`,
  send: (restore: string) => `${restore}-send`,
  compare: (restore: string) => `${restore}-compare`,
  origin: (restore: string, number = 1) => `${restore}-note-${number}`,
  putBack: (restore: string, number = 1) => `${restore}-put-${number}`,
} as const;

const VERIFICATION_PREFIX = 'proof-';
/** A user's cluster may have such a name too. */
export const mayBeVerificationName = (cluster: string): boolean => cluster.startsWith(VERIFICATION_PREFIX);

/** The one name of all objects that are created to verify a snapshot's archive. It is short enough for a cluster. */
export function verificationName(snapshot: string): string {
  const name = VERIFICATION_PREFIX + snapshot;
  if (name.length <= maxClusterName) return name;
  const hash = hashOf(snapshot).slice(0, 8);
  return `${name.slice(0, maxClusterName - hash.length - 1).replace(/-+$/, '')}-${hash}`;
}

/**
 * The command with which a user gives up a member's disk. Kubernetes keeps a claim until its pod is gone, so both go
 * together.
 */
export const formatDiskDeletion = (namespace: string, member: string): string =>
  `kubectl delete --namespace=${namespace} --wait=false pvc/${diskOf(member)} pod/${member}`;
