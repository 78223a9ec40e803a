/** The built-in kinds that Raftsman reads or writes, as they come from the API server or a cache. */
import type * as k8s from '@kubernetes/client-node';
import type { KubeObject, Manifest, ResourceType } from './objects.ts';
import type { Container, JobSpec, PodSpec, StatefulSetSpec, Wire } from './shapes.ts';

function kind<T extends KubeObject = Manifest>(
  group: string,
  version: string,
  name: string,
  plural: string,
  namespaced = true,
): ResourceType<T> {
  return { group, version, kind: name, plural, namespaced };
}

/** A kind of client-node with our metadata, and with `Own` in place of the fields that it has. */
type Kind<T, Own = unknown> = Pick<KubeObject, keyof KubeObject> & Omit<Wire<T>, keyof KubeObject | keyof Own> & Own;

export type ContainerState = Wire<k8s.V1ContainerState>;
export type ObjectReference = Wire<k8s.V1ObjectReference>;
export type Taint = Wire<k8s.V1Taint>;
export type Scheduling = Pick<PodSpec, 'nodeSelector' | 'tolerations'>;

/** The fields that the operator's cache keeps. */
export type ContainerStatus = { readonly name: string } & Partial<
  Pick<Wire<k8s.V1ContainerStatus>, 'ready' | 'started' | 'restartCount' | 'image' | 'state' | 'lastState'>
>;

/** The operator's cache drops most of a pod's spec, so this has only the fields that are read. */
export interface Pod extends KubeObject {
  readonly spec: Scheduling &
    Pick<PodSpec, 'nodeName' | 'volumes'> & {
      readonly initContainers?: readonly Partial<Pick<Container, 'name' | 'restartPolicy' | 'env'>>[];
      readonly containers?: readonly Partial<Pick<Container, 'name' | 'image' | 'args' | 'env' | 'resources'>>[];
    };
  readonly status?: Omit<Wire<k8s.V1PodStatus>, 'phase' | 'initContainerStatuses' | 'containerStatuses'> & {
    readonly phase?: 'Pending' | 'Running' | 'Succeeded' | 'Failed' | 'Unknown';
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
  };
}

export type StatefulSet = Kind<
  k8s.V1StatefulSet,
  { readonly spec: Partial<StatefulSetSpec>; readonly status?: Partial<Wire<k8s.V1StatefulSetStatus>> }
>;
export type Job = Kind<k8s.V1Job, { readonly spec: Partial<JobSpec> }>;
export type PersistentVolumeClaim = Kind<
  k8s.V1PersistentVolumeClaim,
  { readonly spec: Wire<k8s.V1PersistentVolumeClaimSpec> }
>;
export type PersistentVolume = Kind<k8s.V1PersistentVolume, { readonly spec: Wire<k8s.V1PersistentVolumeSpec> }>;
export type Node = Kind<k8s.V1Node>;
export type StorageClass = Kind<Partial<k8s.V1StorageClass>>;
export type Secret = Kind<k8s.V1Secret>;
export type ConfigMap = Kind<k8s.V1ConfigMap>;
/** Its times need exactly six fractional digits. */
export type Lease = Kind<k8s.V1Lease>;
/** Events that were written as `v1`, as by Kubernetes' own controllers, have only the second time. */
export type Event = Kind<
  k8s.EventsV1Event,
  { readonly eventTime: string | null; readonly deprecatedLastTimestamp?: string | null }
>;
export type Namespace = Kind<k8s.V1Namespace>;

export const pods: ResourceType<Pod> = kind<Pod>('', 'v1', 'Pod', 'pods');
export const services: ResourceType<Manifest> = kind('', 'v1', 'Service', 'services');
export const secrets: ResourceType<Secret> = kind<Secret>('', 'v1', 'Secret', 'secrets');
export const configMaps: ResourceType<ConfigMap> = kind<ConfigMap>('', 'v1', 'ConfigMap', 'configmaps');
export const persistentVolumeClaims: ResourceType<PersistentVolumeClaim> = kind<PersistentVolumeClaim>(
  '',
  'v1',
  'PersistentVolumeClaim',
  'persistentvolumeclaims',
);
export const persistentVolumes: ResourceType<PersistentVolume> = kind<PersistentVolume>(
  '',
  'v1',
  'PersistentVolume',
  'persistentvolumes',
  false,
);
export const nodes: ResourceType<Node> = kind<Node>('', 'v1', 'Node', 'nodes', false);
export const namespaces: ResourceType<Namespace> = kind<Namespace>('', 'v1', 'Namespace', 'namespaces', false);
export const statefulSets: ResourceType<StatefulSet> = kind<StatefulSet>('apps', 'v1', 'StatefulSet', 'statefulsets');
export const jobs: ResourceType<Job> = kind<Job>('batch', 'v1', 'Job', 'jobs');
export const podDisruptionBudgets: ResourceType<Manifest> = kind(
  'policy',
  'v1',
  'PodDisruptionBudget',
  'poddisruptionbudgets',
);
export const networkPolicies: ResourceType<Manifest> = kind(
  'networking.k8s.io',
  'v1',
  'NetworkPolicy',
  'networkpolicies',
);
export const storageClasses: ResourceType<StorageClass> = kind<StorageClass>(
  'storage.k8s.io',
  'v1',
  'StorageClass',
  'storageclasses',
  false,
);
export const leases: ResourceType<Lease> = kind<Lease>('coordination.k8s.io', 'v1', 'Lease', 'leases');
export const events: ResourceType<Event> = kind<Event>('events.k8s.io', 'v1', 'Event', 'events');
