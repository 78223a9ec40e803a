/** Makes a manifest of a stored object, for `kubectl apply`: without what the cluster has given to this one object. */
import { ArchiveError } from '../format/types.ts';
import { coveredVersions, isUnserved } from './kind-table.ts';
import {
  fieldAt,
  isJsonObject,
  type Json,
  type JsonObject,
  type KubernetesObject,
  listAt,
  parseJson,
} from './object-json.ts';
import type { DecodedObject } from './stored-object.ts';

const givenMetadata = [
  'resourceVersion',
  'selfLink',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
];
/** The garbage collector adds these to an object that is being deleted. */
const deletionFinalizers = ['foregroundDeletion', 'orphan'];

/**
 * What the control plane allocates, binds or counts, by `apiVersion` and `kind`. Each changes the object that it gets.
 */
const cleaners: Readonly<Record<string, (object: JsonObject, stored: KubernetesObject) => void>> = {
  'v1 Service'({ spec }, stored) {
    // `None` is the user's word for a headless Service.
    if (fieldAt(spec, 'clusterIP') !== 'None') drop(spec, 'clusterIP', 'clusterIPs');
    drop(spec, 'healthCheckNodePort');
    for (const port of listAt(spec, 'ports')) if (!isChosenPort(stored, port)) drop(port, 'nodePort');
  },
  'batch/v1 Job'({ metadata, spec }) {
    if (fieldAt(spec, 'manualSelector') === true) return;
    drop(spec, 'selector');
    for (const owner of [metadata, fieldAt(spec, 'template', 'metadata')])
      drop(fieldAt(owner, 'labels'), 'controller-uid', 'batch.kubernetes.io/controller-uid');
  },
  'v1 Pod'({ spec }) {
    // Admission computes the first three, and refuses a pod that has other values.
    drop(spec, 'priority', 'preemptionPolicy', 'overhead', 'nodeName', 'ephemeralContainers');
  },
  // The volume stays reserved for a claim of that name. A claim keeps `volumeName`: without it, it would get a new and
  // empty volume.
  'v1 PersistentVolume': ({ spec }) => drop(fieldAt(spec, 'claimRef'), 'uid', 'resourceVersion'),
  'v1 Secret'({ type, data }) {
    // The token names the uids of its account and its Secret. Kubernetes fills in a new one.
    if (type === 'kubernetes.io/service-account-token') drop(data, 'token', 'ca.crt', 'namespace');
  },
  'v1 Node': ({ spec }) => drop(spec, 'podCIDR', 'podCIDRs'),
};

/** No program owns a node port that Kubernetes has allocated. */
function isChosenPort({ metadata }: KubernetesObject, port: Json): boolean {
  const item = `k:${JSON.stringify({ port: fieldAt(port, 'port'), protocol: fieldAt(port, 'protocol') ?? 'TCP' })}`;
  const entries = listAt(metadata as Json, 'managedFields');
  return entries.some((entry) => fieldAt(entry, 'fieldsV1', 'f:spec', 'f:ports', item, 'f:nodePort'));
}

/** `kubectl apply` keeps the whole manifest in it, and removes only the fields that it finds there. */
export const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** The annotations that the control plane keeps, by `apiVersion` and `kind`. */
const givenAnnotations: Readonly<Record<string, readonly string[]>> = {
  'batch/v1 Job': ['batch.kubernetes.io/job-tracking'],
  'v1 PersistentVolumeClaim': [
    'pv.kubernetes.io/bind-completed',
    'pv.kubernetes.io/bound-by-controller',
    'volume.kubernetes.io/selected-node',
  ],
  'v1 PersistentVolume': ['pv.kubernetes.io/bound-by-controller'],
  'v1 Secret': ['kubernetes.io/service-account.uid'],
  'apps/v1 Deployment': ['deployment.kubernetes.io/revision'],
  'apps/v1 DaemonSet': ['deprecated.daemonset.template.generation'],
};

/**
 * Without what Kubernetes and kubectl keep up to date beside each change. It shares the other fields with the given
 * object.
 */
export function withoutUpkeep({ status: _, ...object }: KubernetesObject): KubernetesObject {
  const { managedFields: _fields, generation: _generation, annotations: all = {}, ...metadata } = object.metadata;
  const given = [LAST_APPLIED, ...(givenAnnotations[`${object.apiVersion} ${object.kind}`] ?? [])];
  const own = Object.entries(all).filter(([name]) => !given.includes(name));
  return { ...object, metadata: { ...metadata, ...(own.length > 0 && { annotations: Object.fromEntries(own) }) } };
}

/** Throws if a manifest would lack a part of the object, or if no API server would take it. */
function expectCleanable(decoded: DecodedObject): KubernetesObject {
  const obstacle = findCleaningObstacle(decoded);
  if (obstacle === undefined) return decoded.object;
  const name = [decoded.object.kind, decoded.object.metadata.name].filter(Boolean).join(' ');
  throw new ArchiveError('ARCHIVE_OBJECT_NOT_CLEANABLE', `${name} cannot become a manifest: ${obstacle}`);
}

/** A manifest that takes the same object back. With its uid, it cannot replace one that was created again. */
export function toReplacement(decoded: DecodedObject): KubernetesObject {
  const { status: _, ...object } = structuredClone(expectCleanable(decoded)) as JsonObject;
  drop(object.metadata, ...givenMetadata, 'managedFields', 'generation');
  return object as KubernetesObject;
}

/** Undefined unless `kubectl apply` has left its record in the object. */
export function readLastApplied({ metadata }: KubernetesObject): KubernetesObject | undefined {
  try {
    const record = parseJson(metadata.annotations?.[LAST_APPLIED] ?? '');
    return isJsonObject(record) ? (record as KubernetesObject) : undefined;
  } catch {
    // Anybody can write that annotation.
    return undefined;
  }
}

/** A manifest for a new object, also in another cluster. */
export function cleanObject(decoded: DecodedObject): KubernetesObject {
  const { apiVersion, kind, metadata: stored } = expectCleanable(decoded);
  const object = structuredClone(withoutUpkeep(decoded.object)) as JsonObject;
  const metadata = object.metadata as JsonObject;
  drop(metadata, ...givenMetadata, 'uid', 'ownerReferences');
  metadata.finalizers = (stored.finalizers ?? []).filter((finalizer) => !deletionFinalizers.includes(finalizer));
  cleaners[`${apiVersion} ${kind}`]?.(object, decoded.object);
  for (const name of ['labels', 'finalizers']) if (Object.keys(metadata[name] ?? {}).length === 0) drop(metadata, name);
  return object as KubernetesObject;
}

/** The unknown fields that a manifest would need. */
export const listLostFields = ({ unknownFields }: DecodedObject): string[] =>
  unknownFields.filter((path) => !/^\.(status|metadata\.managedFields)[.#]/.test(path));

export function findCleaningObstacle(decoded: DecodedObject): string | undefined {
  const { object, isKindKnown } = decoded;
  const { apiVersion, kind, metadata } = object;
  const known = `This release knows the kinds of Kubernetes ${coveredVersions.oldest} to ${coveredVersions.newest}`;
  const instead = 'Use a newer release, or undelete the object, which keeps all its bytes';
  if (!isKindKnown) return `only the metadata of this kind of ${apiVersion} can be read. ${known}. ${instead}`;
  const lost = listLostFields(decoded);
  if (lost.length > 0) return `it has unknown fields (${lost.join(', ')}), which would be lost. ${known}. ${instead}`;
  if (isUnserved(apiVersion, kind))
    return `it is stored as ${apiVersion}, which Kubernetes has stopped serving. Get it without --clean, and convert it by hand`;
  if (!metadata.name) return 'it is a record that kube-apiserver keeps for itself, and writes again if it is missing';
  return undefined;
}

function drop(from: Json | undefined, ...names: readonly string[]): void {
  if (isJsonObject(from)) for (const name of names) delete from[name];
}
