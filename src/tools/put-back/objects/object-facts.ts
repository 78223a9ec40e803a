/** The little that a plan needs to know of a stored object, so that no value has to stay in memory. */

import { createHash } from 'node:crypto';
import { raftCompaction, raftRecovery, raftRestore } from '../../../api/kinds.ts';
import { COLLECTOR_PROBE } from '../../../api/put-back.ts';
import { builtInResources } from '../../../archives/kubernetes/built-in-resources.ts';
import { fieldAt, type KubernetesObject } from '../../../archives/kubernetes/object-json.ts';
import { crdResource, type ObjectKey, qualifyResource } from '../../../archives/kubernetes/object-keys.ts';
import { findContent, splitFields } from '../../../archives/kubernetes/protobuf-fields.ts';
import { decodeObject } from '../../../archives/kubernetes/stored-object.ts';
import type { StoredKey } from '../../../archives/state/records-at.ts';
import type { Named } from '../put-back-way.ts';

export const claimResource = 'persistentvolumeclaims';
export const volumeResource = 'persistentvolumes';
export const serviceResource = 'services/specs';
export const secretResource = 'secrets';
export const jobResource = 'jobs';
/** Raftsman's kinds that change a cluster once. */
export const ownWorkResources = [raftRestore, raftRecovery, raftCompaction].map(
  ({ group, plural }) => `${group}/${plural}`,
);

export interface Owner {
  /** The account of a token has none: the garbage collector does not know that relation. */
  readonly apiVersion?: string | undefined;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
}

export interface Backend {
  readonly namespace: string;
  readonly name: string;
}

/** What only some kinds have. */
interface Details {
  /** Of a Service: its cluster IPs and node ports. */
  readonly addresses?: readonly string[];
  readonly hasNodePort?: boolean;
  readonly hasLoadBalancer?: boolean;
  /** Of a claim. */
  readonly volumeName?: string | undefined;
  readonly volume?: { readonly isRetained: boolean; readonly isBound: boolean; readonly claimUid: string | undefined };
  readonly definition?: Definition;
  /** A controller of Kubernetes writes these Endpoints, or this EndpointSlice. Or an undelete has written this Role. */
  readonly isGenerated?: boolean;
  /** A Job, or work of Raftsman, that has not ended. */
  readonly isUnfinished?: boolean;
  readonly isOfRaftsman?: boolean;
  /** Of an APIService or a webhook configuration: the Services without which requests fail. */
  readonly backends?: readonly Backend[];
  /** Of an EndpointSlice with a ready endpoint: the name of its Service. */
  readonly readyService?: string | undefined;
  /** Of a finished Job: when its time to live ends, in milliseconds. */
  readonly expiresAt?: number | undefined;
  /** Of a StatefulSet: the names of its claims without their numbers, and the number after that of its last pod. */
  readonly claims?: { readonly prefixes: readonly string[]; readonly ordinals: number };
  /** Of a Lease. */
  readonly holder?: string | undefined;
}

interface Definition {
  readonly kind: string | undefined;
  readonly isNamespaced: boolean;
  /** Those that objects may be stored in. A later change of the CRD can drop any other version without a migration. */
  readonly versions: readonly string[];
  /** Objects of every other version need a webhook to be read. Undefined if no object does. */
  readonly convertsTo: string | undefined;
}

export interface ObjectFacts extends ObjectKey, Omit<StoredKey, 'value' | 'version'>, Details {
  readonly kind: string;
  readonly bytes: number;
  readonly content: 'readable' | 'encrypted' | 'damaged';
  /** Provider and key, such as `aescbc:key1`, or `plain`. */
  readonly encryption: string;
  /** Of an encrypted value, whose uid is unknown. */
  readonly digest?: string;
  readonly uid?: string;
  readonly apiVersion?: string;
  /** Without the group. */
  readonly version?: string;
  readonly isTerminating: boolean;
  /** Kubernetes deletes the object when all of these are gone. */
  readonly owners: readonly Owner[];
}

export const plain = 'plain';

/** `kind`: what the key says. A readable value may know better. */
export function readFacts(stored: StoredKey, place: ObjectKey, kind: string): ObjectFacts {
  const { key, value, createRevision, modRevision, hasLease } = stored;
  const ofKey = { ...place, key, kind, createRevision, modRevision, hasLease, bytes: value.length };
  const damaged: ObjectFacts = { ...ofKey, content: 'damaged', encryption: plain, isTerminating: false, owners: [] };
  const decoded = decodeObject(value);
  if (decoded.kind === 'encrypted') {
    const encryption = nameEncryption(value, `${decoded.provider}:${decoded.keyName}`);
    if (encryption === undefined) return damaged;
    return {
      ...damaged,
      content: 'encrypted',
      encryption,
      digest: createHash('sha256').update(value).digest('base64'),
    };
  }
  if (decoded.kind !== 'object') return damaged;
  const { object } = decoded;
  const { name, namespace, uid, deletionTimestamp } = object.metadata;
  const fitsKind = (builtInResources.get(place.resource)?.kind ?? object.kind) === object.kind;
  if (!uid || !fitsKind || name !== place.name || (namespace || undefined) !== place.namespace) return damaged;
  return {
    ...damaged,
    content: 'readable',
    kind: object.kind,
    uid,
    apiVersion: object.apiVersion,
    version: object.apiVersion.slice(object.apiVersion.indexOf('/') + 1),
    isTerminating: Boolean(deletionTimestamp),
    owners: listOwners(object),
    ...detailsByResource.get(place.resource)?.(object),
  };
}

const kmsKeyIdField = 2;

/** With KMS v2 the head names only the plugin, and the envelope names the key. Undefined if that is damaged. */
function nameEncryption(value: Buffer, head: string): string | undefined {
  const [mark] = /^k8s:enc:kms:v2:[^:]*:/.exec(value.toString('latin1', 0, 1024)) ?? [];
  if (mark === undefined) return head;
  try {
    return `${head}:${findContent(splitFields(value.subarray(mark.length)), kmsKeyIdField)}`;
  } catch {
    return undefined;
  }
}

function listOwners(object: KubernetesObject): Owner[] {
  const { ownerReferences, annotations } = object.metadata;
  const owners = (ownerReferences ?? []).map(({ apiVersion, kind = '', name = '', uid = '' }) => ({
    apiVersion,
    kind,
    name,
    uid,
  }));
  if (owners.length > 0 || object.type !== 'kubernetes.io/service-account-token') return owners;
  // Kubernetes deletes a token without its account, as if that owned it.
  const [name, uid] = ['name', 'uid'].map((part) => annotations?.[`kubernetes.io/service-account.${part}`]);
  return name && uid ? [{ kind: 'ServiceAccount', name, uid }] : [];
}

function textAt(value: unknown, ...path: string[]): string | undefined {
  const found = fieldAt(value, ...path);
  return typeof found === 'string' && found !== '' ? found : undefined;
}

function listAt(value: unknown, ...path: string[]): readonly unknown[] {
  const found = fieldAt(value, ...path);
  return Array.isArray(found) ? found : [];
}

function readService({ spec }: KubernetesObject): Details {
  const ips = [textAt(spec, 'clusterIP'), ...listAt(spec, 'clusterIPs')].filter((ip) => ip && ip !== 'None');
  const nodePorts = listAt(spec, 'ports').map((port) => fieldAt(port, 'nodePort'));
  const ports = [...nodePorts, fieldAt(spec, 'healthCheckNodePort')].filter(Boolean);
  return {
    addresses: [...new Set([...ips, ...ports].map(String))],
    hasNodePort: ports.length > 0,
    hasLoadBalancer: textAt(spec, 'type') === 'LoadBalancer',
  };
}

const readVolume = ({ spec, status }: KubernetesObject): Details => ({
  volume: {
    isRetained: textAt(spec, 'persistentVolumeReclaimPolicy') === 'Retain',
    isBound: textAt(status, 'phase') === 'Bound',
    claimUid: textAt(spec, 'claimRef', 'uid'),
  },
});

function readDefinition({ spec, status }: KubernetesObject): Details {
  const listed = listAt(spec, 'versions');
  const stored = listAt(status, 'storedVersions');
  const storage = listed.find((entry) => fieldAt(entry, 'storage') === true);
  return {
    definition: {
      kind: textAt(spec, 'names', 'kind'),
      isNamespaced: textAt(spec, 'scope') === 'Namespaced',
      versions: listed.flatMap((entry) => textAt(entry, 'name') ?? []).filter((name) => stored.includes(name)),
      convertsTo: textAt(spec, 'conversion', 'strategy') === 'Webhook' ? textAt(storage, 'name') : undefined,
    },
  };
}

function readJob({ metadata, spec, status }: KubernetesObject): Details {
  const end = listAt(status, 'conditions').find(
    (item) => ['Complete', 'Failed'].includes(textAt(item, 'type') ?? '') && textAt(item, 'status') === 'True',
  );
  const lifeMs = 1000 * Number(fieldAt(spec, 'ttlSecondsAfterFinished'));
  return {
    isUnfinished: end === undefined,
    expiresAt: Date.parse(textAt(end, 'lastTransitionTime') ?? '') + lifeMs || undefined,
    isOfRaftsman: metadata.labels?.['app.kubernetes.io/managed-by'] === 'raftsman',
  };
}

const readStatefulSet = ({ metadata, spec }: KubernetesObject): Details => ({
  claims: {
    prefixes: listAt(spec, 'volumeClaimTemplates').map(
      (item) => `${textAt(item, 'metadata', 'name')}-${metadata.name}-`,
    ),
    ordinals: Number(fieldAt(spec, 'ordinals', 'start') ?? 0) + Number(fieldAt(spec, 'replicas') ?? 1),
  },
});

const readOwnWork = ({ status }: KubernetesObject): Details => ({
  isUnfinished: textAt(status, 'completionTime') === undefined,
  isOfRaftsman: true,
});

const sliceControllers = ['endpointslice-controller.k8s.io', 'endpointslicemirroring-controller.k8s.io'];

function toBackends(service: unknown): Backend[] {
  const namespace = textAt(service, 'namespace');
  const name = textAt(service, 'name');
  return service ? [{ namespace: namespace ?? '', name: name ?? '' }] : [];
}

const readWebhooks = (object: KubernetesObject): Details => ({
  backends: listAt(object, 'webhooks')
    .filter((item) => textAt(item, 'failurePolicy') !== 'Ignore')
    .flatMap((item) => toBackends(fieldAt(item, 'clientConfig', 'service'))),
});

const readSlice = ({ metadata: { labels }, endpoints }: KubernetesObject): Details => ({
  readyService: listAt(endpoints).some((item) => fieldAt(item, 'conditions', 'ready') !== false)
    ? labels?.['kubernetes.io/service-name']
    : undefined,
  isGenerated: sliceControllers.includes(labels?.['endpointslice.kubernetes.io/managed-by'] ?? ''),
});

/** Kubernetes has labelled its own Endpoints since 1.33. Before, they are known by the pods that they point to. */
const readEndpoints = (object: KubernetesObject): Details => ({
  isGenerated:
    object.metadata.labels?.['endpoints.kubernetes.io/managed-by'] !== undefined ||
    listAt(object, 'subsets')
      .flatMap((subset) => [...listAt(subset, 'addresses'), ...listAt(subset, 'notReadyAddresses')])
      .some((address) => textAt(address, 'targetRef', 'kind') === 'Pod'),
});

const detailsByResource = new Map<string, (object: KubernetesObject) => Details>([
  [serviceResource, readService],
  [claimResource, ({ spec }) => ({ volumeName: textAt(spec, 'volumeName') })],
  [volumeResource, readVolume],
  [crdResource, readDefinition],
  [jobResource, readJob],
  ['statefulsets', readStatefulSet],
  ['roles', ({ metadata }) => ({ isGenerated: Boolean(metadata.name?.startsWith(COLLECTOR_PROBE)) })],
  ['endpointslices', readSlice],
  ['services/endpoints', readEndpoints],
  ['leases', ({ spec }) => ({ holder: textAt(spec, 'holderIdentity') })],
  ['apiregistration.k8s.io/apiservices', ({ spec }) => ({ backends: toBackends(fieldAt(spec, 'service')) })],
  ['mutatingwebhookconfigurations', readWebhooks],
  ['validatingwebhookconfigurations', readWebhooks],
  ...ownWorkResources.map((resource) => [resource, readOwnWork] as const),
]);

/** Whether a live object is the one of the past, and not another one under its name. */
export function isSameObject(past: ObjectFacts, live: ObjectFacts): boolean {
  if (past.uid !== undefined && live.uid !== undefined) return past.uid === live.uid;
  return past.createRevision === live.createRevision || (past.digest !== undefined && past.digest === live.digest);
}

export function toNamed({ kind, resource, namespace, name }: ObjectFacts): Named {
  const crd = qualifyResource({ resource });
  return { kind, namespace, name, ...(crd && { crd }) };
}
