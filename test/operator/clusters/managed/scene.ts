/** A cluster as its plan sees it, with all its objects after they were applied. */
import type { RaftClusterStatus } from '../../../../src/api/cluster.ts';
import type { ConfigMap, StatefulSet } from '../../../../src/kube/kinds.ts';
import { needsApply } from '../../../../src/kube/needs-apply.ts';
import { type KubeObject, type Live, type Manifest, ownedBy } from '../../../../src/kube/objects.ts';
import type { ClusterObserved } from '../../../../src/operator/clusters/managed/cluster-observe.ts';
import { type ClusterAction, planCluster } from '../../../../src/operator/clusters/managed/cluster-plan.ts';
import { clusterObjects } from '../../../../src/operator/clusters/managed/objects/cluster-objects.ts';
import { memberTemplate } from '../../../../src/operator/clusters/managed/objects/member-template.ts';
import { SERVED_WITH, TEMPLATE } from '../../../../src/operator/resources/labels.ts';
import { clusterOf, diskOf, formedStatus, memberPod, meta, now, settings, viewsOf } from '../../resources/objects.ts';

export const token = 'default-c-uid-of-c';

/** An object after the operator applied `manifest`, with the managed fields that show it. */
export function applied<T extends KubeObject>(manifest: Manifest, status?: object): Live<T> {
  const fields = (value: unknown): unknown =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).map(([key, inner]) => [`f:${key}`, fields(inner)]))
      : {};
  const { apiVersion: _, kind: __, metadata, ...rest } = manifest;
  const { name: ___, namespace: ____, ...others } = metadata;
  const { ownerReferences, ...owned } = fields(others) as Record<string, unknown>;
  const owners = { 'f:ownerReferences': { [`k:{"uid":"${metadata.ownerReferences?.[0]?.uid}"}`]: {} } };
  const fieldsV1 = { ...(fields(rest) as object), 'f:metadata': { ...owned, ...owners } };
  return {
    ...manifest,
    ...(status === undefined ? {} : { status }),
    metadata: {
      ...meta(metadata.name),
      ...metadata,
      managedFields: [{ manager: 'raftsman', operation: 'Apply', fieldsV1 }],
    },
  } as unknown as Live<T>;
}

export interface Look extends Partial<Omit<ClusterObserved, 'cluster' | 'settings'>> {
  readonly status?: RaftClusterStatus;
  readonly spec?: object;
  readonly more?: object;
  readonly formed?: boolean;
}

export function look({ status, spec = {}, more = {}, formed, ...rest }: Look = {}): ClusterObserved {
  const cluster = clusterOf('c', spec, status, more);
  return {
    cluster,
    children: {},
    pods: [],
    disks: [],
    views: new Map(),
    snapshots: [],
    policies: [],
    settings,
    ...rest,
  };
}

/** A cluster with all its objects after they were applied. */
export function running({ formed = true, spec = {}, status = formedStatus, ...rest }: Look = {}): ClusterObserved {
  const cluster = clusterOf('c', spec, formed ? status : undefined);
  const input = { cluster, owner: ownedBy(cluster), settings, token, formed, size: cluster.spec.replicas, isMet: true };
  const objects = clusterObjects(input);
  const { [TEMPLATE]: template } = memberTemplate(input).metadata.annotations;
  const podOf = (ordinal: number) => memberPod('c', ordinal, { template: template! });
  const children = {
    config: applied<ConfigMap>(objects.config),
    peers: applied(objects.peers),
    client: applied(objects.client),
    disruptionBudget: applied(objects.disruptionBudget),
    ...(objects.networkPolicy ? { networkPolicy: applied(objects.networkPolicy) } : {}),
    statefulSet: applied<StatefulSet>(objects.statefulSet, { observedGeneration: 1 }),
  };
  const note = { [SERVED_WITH]: `${cluster.spec.engine.type}/${cluster.spec.tls.mode}` };
  const noted = (disk: ReturnType<typeof diskOf>) => ({
    ...disk,
    metadata: { ...disk.metadata, annotations: { ...disk.metadata.annotations, ...note } },
  });
  return {
    ...look({ spec, ...(formed ? { status } : {}) }),
    children,
    pods: [0, 1, 2].map(podOf),
    disks: [0, 1, 2].map((ordinal) => diskOf('c', ordinal, token, formed)).map(formed ? noted : (disk) => disk),
    views: viewsOf('c'),
    ...rest,
  };
}

/** The actions for it. Unchanged objects are left out, since the applier sends no request for them. */
export function actionsOf(observed: ClusterObserved): ClusterAction[] {
  const { actions } = planCluster(observed, now);
  return actions.filter(
    (action) => action.kind !== 'apply' || needsApply(action.object, observed.children[action.part]),
  );
}
