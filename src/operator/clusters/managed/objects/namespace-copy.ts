/**
 * Recognises the objects of a cluster that were copied from another namespace, and decides which of them stop. Their
 * members have the IDs and addresses of the original's. Pods from an old backup may lack the guard of
 * namespace-guard.ts, and would connect to the original.
 */
import { maxClusterName, type RaftCluster } from '../../../../api/cluster.ts';
import { madeForVariable } from '../../../../base/namespace-guard.ts';
import type { ConfigMap, PersistentVolumeClaim, Pod, StatefulSet } from '../../../../kube/kinds.ts';
import { controllerOf, type Live } from '../../../../kube/objects.ts';
import { namedAs, pluginCommand } from '../../../health/cluster-state.ts';
import { advise } from '../../../resources/conditions/advice.ts';
import { TOKEN } from '../../../resources/labels.ts';
import { diskOf, ordinalOf } from '../../../resources/names.ts';
import {
  findOriginal,
  findOriginalOfPods,
  isBeingFilled,
  mayBringData,
  NAMESPACE_COPY,
} from '../../../resources/pods/brought-back.ts';
import { findOwn } from '../../../resources/pods/pods.ts';
import type { ClusterObserved } from '../cluster-observe.ts';
import type { Blocked } from '../cluster-step.ts';
import { isUnbound } from './disks.ts';

type Disks = readonly Live<PersistentVolumeClaim>[];

/**
 * A StatefulSet that has an owner is the cluster's own, even if a restore over it has changed its template. The
 * operator corrects that.
 */
const findOriginalOfSet = (statefulSet: Live<StatefulSet>): string | undefined =>
  controllerOf(statefulSet) ? undefined : findOriginalOfPods(statefulSet, statefulSet.spec.template?.spec);

/**
 * The token begins with the namespace in which the data were first written. A single member has no peer that it could
 * connect to.
 */
function findOriginalOfDisks({ metadata, spec }: RaftCluster, disks: Disks): string | undefined {
  if (Math.max(spec.replicas, disks.length) < 2) return undefined;
  const token = new RegExp(`^(.+)-${metadata.name}-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`);
  return disks
    .map((disk) => token.exec(disk.metadata.annotations?.[TOKEN] ?? '')?.[1])
    .find((namespace) => namespace !== undefined && namespace !== metadata.namespace);
}

/**
 * The operator gives a copy no objects. So a cluster whose ConfigMap has an owner has run here, wherever its disks were
 * first written.
 */
function findOriginalWithoutSet(cluster: RaftCluster, config: Live<ConfigMap> | undefined, disks: Disks) {
  if (config && controllerOf(config)?.kind === cluster.kind) return undefined;
  return (config && findOriginal(config, Object.values(config.data ?? {}))) ?? findOriginalOfDisks(cluster, disks);
}

export type CopyInput = Pick<ClusterObserved, 'cluster' | 'children'> & Partial<Pick<ClusterObserved, 'policies'>>;

/** Blocks a cluster that is a copy. A StatefulSet that was made for this namespace settles that it is none. */
export function findNamespaceCopy({ cluster, children, policies = [] }: CopyInput, kept: Disks): Blocked | undefined {
  const { statefulSet, config } = children;
  const original = statefulSet ? findOriginalOfSet(statefulSet) : findOriginalWithoutSet(cluster, config, kept);
  if (original === undefined) return undefined;
  const { name } = cluster.metadata;
  const copy = `it is a duplicate of RaftCluster ${original}/${name}. Its members would connect to the original, so the operator keeps them stopped, and keeps their claims`;
  const store = policies[0]?.spec.storeName ?? cluster.spec.autoRestore?.storeName;
  if (store === undefined)
    return {
      reason: NAMESPACE_COPY,
      message: `${copy}. For a real clone, back up the original to a bucket, and create a RaftSnapshotStore for that bucket here. Then use kubectl raftsman restore with --from-namespace ${original} and --into`,
    };
  const clone = `${name.slice(0, maxClusterName - '-clone'.length)}-clone`;
  const flags = `last moment --from-namespace ${original} --store ${store} --into ${clone}`;
  return {
    reason: NAMESPACE_COPY,
    ...advise(
      `${copy}. For a real clone, restore the original's backup into a new cluster`,
      pluginCommand('restore', namedAs(cluster), flags),
    ),
  };
}

export interface CopyObserved {
  readonly name: string;
  readonly hasCluster: boolean;
  readonly statefulSet: Live<StatefulSet> | undefined;
  readonly pods: readonly Live<Pod>[];
  readonly disks: Disks;
}

export interface CopyStop {
  /** It is scaled to no pods. */
  readonly statefulSet?: Live<StatefulSet> | undefined;
  readonly pods: readonly Live<Pod>[];
}

/**
 * Each object stops only on its own evidence. While the guard keeps all of them harmless, they stay until Velero has
 * done its work: it would wait for hours for a pod that is gone.
 */
export function planCopyStop({ name, hasCluster, statefulSet: found, pods: all, disks }: CopyObserved): CopyStop {
  const pods = all
    .filter(({ metadata }) => ordinalOf(name, metadata.name) !== undefined && !metadata.deletionTimestamp)
    .filter((pod) => findOriginalOfPods(pod, pod.spec) !== undefined);
  const statefulSet = found?.spec.replicas !== 0 && found && findOriginalOfSet(found) ? found : undefined;
  // A pod from an old backup may have an image that ignores the guard. It passes its startup probe.
  const isHarmless = (pod: Live<Pod>) => hasGuard(pod.spec) && !findOwn(pod.status?.containerStatuses)?.started;
  const awaitsData = (pod: Live<Pod>) =>
    isBeingFilled(pod) ||
    disks.some((disk) => disk.metadata.name === diskOf(pod.metadata.name) && isUnbound(disk) && mayBringData(disk));
  const mayWait = pods.every(isHarmless) && (!statefulSet || hasGuard(statefulSet.spec.template?.spec));
  return mayWait && (!hasCluster || pods.some(awaitsData)) ? { pods: [] } : { statefulSet, pods };
}

const hasGuard = ({ initContainers = [], containers = [] }: Pick<Pod['spec'], 'initContainers' | 'containers'> = {}) =>
  [...initContainers, ...containers].some(({ env }) => env?.some(({ name }) => name === madeForVariable));
