/** The Job that archives the changes of a namespace's clusters into one store, and its NetworkPolicy. */

import { type AnyCluster, engineOf, isExternal } from '../../api/cluster.ts';
import type { EngineType } from '../../api/engine.ts';
import type { PodTemplate } from '../../api/pod.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { changesPrefix } from '../../archives/changes/change-keys.ts';
import type { FollowedCluster } from '../../archives/contract/job-requests.ts';
import { progressPort } from '../../engines/member-containers.ts';
import type { Job } from '../../kube/kinds.ts';
import { type Live, ownedBy } from '../../kube/objects.ts';
import type { JobManifest, ManifestOf, NetworkPolicySpec } from '../../kube/shapes.ts';
import { clientUrl } from '../resources/clients/client-urls.ts';
import { addressesOf } from '../resources/external-members/external-members.ts';
import { jobManifest, memberCredentials } from '../resources/jobs/job-manifest.ts';
import { CHANGES, followerLabels, NEXT_RESOURCES, objectLabels, operatorPeer } from '../resources/labels.ts';
import { avoidOddMembers } from '../resources/members/odd-members.ts';
import { memberHost, memberNames } from '../resources/names.ts';
import { mergeInherited, withInherited } from '../resources/pods/inheritance.ts';
import { listFoldersInUse } from '../resources/stores/changes-in-use.ts';
import { isUsable } from '../resources/stores/store-readiness.ts';
import { hashOf } from '../runtime/manifests.ts';
import type { ChangesObserved, Renewal } from './changes-types.ts';
import { explainOnePod, type WantedArchiving } from './wanted-changes.ts';

type Store = Live<RaftSnapshotStore>;

/** On the Job: the names of its clusters, separated by commas. */
const CLUSTERS = 'raftsman.dev/clusters';
/** On the Job: its stores for copies as `name/generation`, separated by commas, in the order of their numbers. */
const COPIES = 'raftsman.dev/copies';
/** On the Job: how many Jobs like it there were before it (renew-job.ts). */
const ATTEMPT = 'raftsman.dev/attempt';
const SPOOL = '/spool';
/** Linux starts no program with an argument of more than 128 KiB. */
const MAX_ARGUMENT_BYTES = 120 * 1024;
const MAX_NAME = 63;
const HASH_LENGTH = 8;
/** Kubernetes' default is five minutes, and all of them would be at risk. */
const LOST_NODE_SECONDS = 20;
/** With these, glibc gives freed memory back: about 15 MiB for a hundred clusters at rest. */
const SPARING_MEMORY = [
  { name: 'MALLOC_MMAP_THRESHOLD_', value: '16384' },
  { name: 'MALLOC_TOP_PAD_', value: '0' },
];

const readList = ({ metadata }: Pick<Job, 'metadata'>, annotation: string): readonly string[] =>
  metadata.annotations?.[annotation]?.split(',').filter((entry) => entry !== '') ?? [];

export const readClusterNames = (job: Pick<Job, 'metadata'>): readonly string[] => readList(job, CLUSTERS);
export const readCopyStoreNames = (job: Pick<Job, 'metadata'>): readonly string[] =>
  readList(job, COPIES).map((copy) => copy.split('/')[0]!);

const readAttempt = ({ metadata }: Pick<Job, 'metadata'>): number => Number(metadata.annotations?.[ATTEMPT]) || 0;

const formatVersion = ({ metadata }: Store): string => `${metadata.name}/${metadata.generation}`;

/**
 * Its name has a hash of all the rest, so another Job has another name. If not all clusters fit into one Job, the
 * newest are left out.
 */
export function makeFollowJob(
  observed: ChangesObserved,
  store: Store,
  wanted: readonly WantedArchiving[],
  renewal: Renewal,
): JobManifest {
  const { namespace, storeName, settings } = observed;
  const copies = listCopyStores(observed, wanted);
  let bytes = 0;
  const entries = wanted
    .map((archiving) => describeCluster(observed, archiving, store, copies))
    .filter((entry) => {
      bytes += Buffer.byteLength(JSON.stringify(entry)) + 1;
      return bytes <= MAX_ARGUMENT_BYTES;
    });
  const clusters = wanted.slice(0, entries.length).map(({ cluster }) => cluster);
  const names = clusters.map(({ metadata }) => metadata.name);
  const credentials = clusters.flatMap(mountCredentials);
  const { metadata, spec, ...head } = jobManifest({
    name: '',
    namespace,
    owner: ownedBy(store),
    cluster: '',
    component: 'changes',
    labels: Object.assign({ [CHANGES]: storeName }, ...names.map(followerLabels)),
    request: { verb: 'follow', clusters: entries, spool: SPOOL },
    store: store.spec,
    storeName,
    copies: copies.map(({ spec }) => spec),
    // The oldest stays the same when clusters are added.
    worksFor: clusters[0]?.spec,
    adapt: (template) => ({
      ...keepRunning(template),
      env: [
        ...SPARING_MEMORY.filter(({ name }) => !template.env?.some((variable) => variable.name === name)),
        ...(template.env ?? []),
      ],
      volumes: [
        { name: 'job-spool', emptyDir: {} },
        ...credentials.map(({ volume }) => volume),
        ...(template.volumes ?? []),
      ],
      volumeMounts: [
        { name: 'job-spool', mountPath: SPOOL },
        ...credentials.map(({ mount }) => mount),
        ...(template.volumeMounts ?? []),
      ],
    }),
    settings,
  });
  const hash = hashOf([store.metadata.uid, spec, metadata.annotations?.[NEXT_RESOURCES]]);
  const attempts = observed.jobs
    .filter((job) => job.metadata.name === nameJob(storeName, hash, readAttempt(job)))
    .map((job) => readAttempt(job) + Number(renewal.due.includes(job)));
  const attempt = Math.max(0, ...attempts);
  const annotations = {
    ...metadata.annotations,
    ...renewal.annotations,
    [CLUSTERS]: names.join(),
    [COPIES]: copies.map(formatVersion).join(),
    [ATTEMPT]: String(attempt),
  };
  return { ...head, metadata: { ...metadata, name: nameJob(storeName, hash, attempt), annotations }, spec };
}

export function prefixOfJobs(storeName: string): string {
  const middle = '-changes-';
  return `${storeName.slice(0, MAX_NAME - middle.length - HASH_LENGTH).replace(/[-.]+$/, '')}${middle}`;
}

const nameJob = (storeName: string, hash: string, attempt: number): string =>
  prefixOfJobs(storeName) + hashOf([hash, attempt]).slice(0, HASH_LENGTH);

/** A store that was ready for a Job stays in the next one: that it is away for a while is no reason for another Job. */
function listCopyStores({ stores, jobs }: ChangesObserved, wanted: readonly WantedArchiving[]): readonly Store[] {
  const known = jobs.flatMap((job) => readList(job, COPIES));
  const names = new Set(wanted.flatMap(({ copies }) => copies.map(({ storeName }) => storeName)));
  return [...names]
    .sort()
    .flatMap((name) => stores.get(name) ?? [])
    .filter((store) => store.metadata.deletionTimestamp === undefined && !store.spec.readOnly)
    .filter((store) => explainOnePod(store) === undefined)
    .filter((store) => isUsable(store) || known.includes(formatVersion(store)));
}

function describeCluster(
  { namespace, restores }: ChangesObserved,
  { name, cluster, everySeconds, keepDays, lockDays, copies: asked }: WantedArchiving,
  store: Store,
  stores: readonly Store[],
): FollowedCluster {
  const prefix = changesPrefix(namespace, name);
  const heldFolders = listFoldersInUse(restores, prefix);
  const copies = stores.flatMap((other, at) => {
    const copy = asked.find(({ storeName }) => storeName === other.metadata.name);
    return copy ? [{ store: at + 1, keepDays, lockDays: copy.lockDays, keepsBefore: readKeepsBefore(other) }] : [];
  });
  return {
    name,
    prefix,
    engine: engineOf(cluster) as EngineType,
    endpoints: listEndpoints(cluster),
    ...memberCredentials(cluster, credentialsAt(cluster)).access,
    everySeconds,
    keepDays,
    lockDays,
    keepsBefore: readKeepsBefore(store),
    heldFolders: heldFolders.length === 0 ? undefined : heldFolders,
    copies: copies.length === 0 ? undefined : copies,
  };
}

/** Changes that are older than the store may belong to another Kubernetes cluster. */
function readKeepsBefore({ metadata, spec }: Store): string | undefined {
  return spec.earlierArchives === 'Owned' ? undefined : metadata.creationTimestamp;
}

/** From the spec, so that members that come and go cause one new Job at most. */
function listEndpoints(cluster: AnyCluster): string[] {
  if (isExternal(cluster)) return addressesOf(cluster.spec.external.endpoints, new Map());
  const { name, namespace = 'default' } = cluster.metadata;
  const members = memberNames(name, cluster.spec.replicas || cluster.status?.size || 1);
  return avoidOddMembers(cluster, members).map((member) => clientUrl(cluster, memberHost(name, namespace, member)));
}

const credentialsAt = ({ metadata }: AnyCluster): string => `/etc/raftsman/clusters/${metadata.name}/access`;

/** Every Secret is optional: one that is missing must not keep the pod from the other clusters. */
function mountCredentials(cluster: AnyCluster, at: number) {
  const { volume } = memberCredentials(cluster);
  if (volume === undefined) return [];
  const name = `job-cluster-${at}`;
  const projected = volume['projected'] as {
    readonly sources: readonly { readonly secret: { readonly name: string } }[];
  };
  const sources = projected.sources.map(({ secret }) => ({ secret: { ...secret, optional: true } }));
  const mount = { name, mountPath: credentialsAt(cluster), readOnly: true };
  return [{ volume: { name, projected: { ...projected, sources } }, mount }];
}

/** The pod leaves a lost node soon, and does not keep a node from being removed. Settings of users win. */
function keepRunning(template: PodTemplate): PodTemplate {
  const { tolerations = [], metadata } = template;
  const lostNode = ['node.kubernetes.io/not-ready', 'node.kubernetes.io/unreachable']
    .filter((key) => !tolerations.some((toleration) => toleration.key === key))
    .map((key) => ({ key, operator: 'Exists', effect: 'NoExecute', tolerationSeconds: LOST_NODE_SECONDS }) as const);
  const annotations = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'true', ...metadata?.annotations };
  return { ...template, tolerations: [...tolerations, ...lostNode], metadata: { ...metadata, annotations } };
}

/** With a dot, which the name of a cluster's own NetworkPolicy never has. */
export const nameNetworkPolicy = (storeName: string): string => `${storeName}.changes`;

/** Lets the operator, and no other pod, read the reports. Only where a cluster has a NetworkPolicy too. */
export function makeNetworkPolicy(
  { namespace, storeName, settings }: ChangesObserved,
  store: Store,
  wanted: readonly WantedArchiving[],
): ManifestOf<NetworkPolicySpec> | undefined {
  const { operatorNamespace } = settings;
  const needsNetworkPolicy = wanted.some(({ cluster }) => !isExternal(cluster) && cluster.spec.networkPolicy.enabled);
  if (!needsNetworkPolicy || operatorNamespace === undefined) return undefined;
  const metadata = {
    name: nameNetworkPolicy(storeName),
    namespace,
    labels: { ...objectLabels('', 'changes'), [CHANGES]: storeName },
    ownerReferences: [ownedBy(store)],
  };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: withInherited(metadata, mergeInherited(wanted[0]?.cluster.spec, store.spec)),
    spec: {
      podSelector: { matchLabels: { [CHANGES]: storeName } },
      policyTypes: ['Ingress'],
      ingress: [{ from: [operatorPeer(operatorNamespace)], ports: [{ protocol: 'TCP', port: progressPort }] }],
    },
  };
}
