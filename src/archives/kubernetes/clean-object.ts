/** Makes a manifest of a stored object, for `kubectl apply`: without what the cluster has given to this one object. Pure. */
import { ArchiveError } from '../format/types.ts';
import { coveredVersions, isUnserved } from './kind-table.ts';
import { fieldAt, isJsonObject, type Json, type JsonObject, type KubernetesObject } from './object-json.ts';
import type { DecodedObject } from './stored-object.ts';

const givenMetadata = [
  'uid',
  'resourceVersion',
  'generation',
  'selfLink',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'ownerReferences',
  'managedFields',
];
/** The garbage collector adds these to an object that is being deleted. */
const deletionFinalizers = ['foregroundDeletion', 'orphan'];

/** What the control plane allocates, binds or counts, by `apiVersion` and `kind`. Each changes the object that it gets. */
const cleaners: Readonly<Record<string, (object: JsonObject) => void>> = {
  'v1 Service'({ spec }) {
    // `None` is the user's word for a headless Service.
    if (fieldAt(spec, 'clusterIP') !== 'None') drop(spec, 'clusterIP', 'clusterIPs');
    drop(spec, 'healthCheckNodePort');
    for (const port of listAt(spec, 'ports')) drop(port, 'nodePort');
  },
  'batch/v1 Job'({ metadata, spec }) {
    drop(fieldAt(metadata, 'annotations'), 'batch.kubernetes.io/job-tracking');
    if (fieldAt(spec, 'manualSelector') === true) return;
    drop(spec, 'selector');
    for (const owner of [metadata, fieldAt(spec, 'template', 'metadata')])
      drop(fieldAt(owner, 'labels'), 'controller-uid', 'batch.kubernetes.io/controller-uid');
  },
  'v1 Pod'({ spec }) {
    // Admission computes the first three, and refuses a pod that has other values.
    drop(spec, 'priority', 'preemptionPolicy', 'overhead', 'nodeName', 'ephemeralContainers');
  },
  'v1 PersistentVolumeClaim'({ metadata }) {
    // `volumeName` stays: without it, the claim would get a new and empty volume.
    drop(
      fieldAt(metadata, 'annotations'),
      'pv.kubernetes.io/bind-completed',
      'pv.kubernetes.io/bound-by-controller',
      'volume.kubernetes.io/selected-node',
    );
  },
  'v1 PersistentVolume'({ metadata, spec }) {
    // The volume stays reserved for a claim of that name.
    drop(fieldAt(spec, 'claimRef'), 'uid', 'resourceVersion');
    drop(fieldAt(metadata, 'annotations'), 'pv.kubernetes.io/bound-by-controller');
  },
  'v1 Secret'({ metadata, type, data }) {
    if (type !== 'kubernetes.io/service-account-token') return;
    // The token names the uids of its account and its Secret. Kubernetes fills in a new one.
    drop(fieldAt(metadata, 'annotations'), 'kubernetes.io/service-account.uid');
    drop(data, 'token', 'ca.crt', 'namespace');
  },
  'v1 Node': ({ spec }) => drop(spec, 'podCIDR', 'podCIDRs'),
  'apps/v1 Deployment': ({ metadata }) => drop(fieldAt(metadata, 'annotations'), 'deployment.kubernetes.io/revision'),
  'apps/v1 DaemonSet': ({ metadata }) =>
    drop(fieldAt(metadata, 'annotations'), 'deprecated.daemonset.template.generation'),
};

/** Throws if the manifest would lack a part of the object, or if no API server would take it. */
export function cleanObject(decoded: DecodedObject): KubernetesObject {
  const obstacle = findObstacle(decoded);
  const { apiVersion, kind, metadata: stored } = decoded.object;
  if (obstacle !== undefined) {
    const name = [kind, stored.name].filter(Boolean).join(' ');
    throw new ArchiveError('ARCHIVE_OBJECT_NOT_CLEANABLE', `${name} cannot become a manifest: ${obstacle}`);
  }
  const { status: _, ...object } = structuredClone(decoded.object) as JsonObject;
  const metadata = object.metadata as JsonObject;
  drop(metadata, ...givenMetadata);
  drop(metadata.annotations, 'kubectl.kubernetes.io/last-applied-configuration');
  metadata.finalizers = (stored.finalizers ?? []).filter((one) => !deletionFinalizers.includes(one));
  cleaners[`${apiVersion} ${kind}`]?.(object);
  for (const name of ['labels', 'annotations', 'finalizers'])
    if (Object.keys(metadata[name] ?? {}).length === 0) drop(metadata, name);
  return object as KubernetesObject;
}

function findObstacle({
  object: { apiVersion, kind, metadata },
  isKindKnown,
  unknownFields,
}: DecodedObject): string | undefined {
  const known = `This release knows the kinds of Kubernetes ${coveredVersions.oldest} to ${coveredVersions.newest}`;
  const instead = 'Use a newer release, or undelete the object, which keeps all its bytes';
  if (!isKindKnown) return `only the metadata of this kind of ${apiVersion} can be read. ${known}. ${instead}`;
  const lost = unknownFields.filter((path) => !/^\.(status|metadata\.managedFields)[.#]/.test(path));
  if (lost.length > 0) return `it has unknown fields (${lost.join(', ')}), which would be lost. ${known}. ${instead}`;
  if (isUnserved(apiVersion, kind))
    return `it is stored as ${apiVersion}, which Kubernetes has stopped serving. Get it without --clean, and convert it by hand`;
  if (!metadata.name) return 'it is a record that kube-apiserver keeps for itself, and writes again if it is missing';
  return undefined;
}

function drop(from: Json | undefined, ...names: readonly string[]): void {
  if (isJsonObject(from)) for (const name of names) delete from[name];
}

function listAt(value: Json | undefined, name: string): Json[] {
  const list = fieldAt(value, name);
  return Array.isArray(list) ? list : [];
}
