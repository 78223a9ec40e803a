/** The Kubernetes objects of a RaftCluster, as pure functions of it. */

import type { RaftCluster } from '../../../../api/cluster.ts';
import type { NetworkPolicySettings } from '../../../../api/network.ts';
import { type Member, quorumOf } from '../../../../engines/engine.ts';
import { progressPort } from '../../../../engines/member-containers.ts';
import type { ClusterConfig, EngineProfile } from '../../../../engines/profile.ts';
import { profileOf } from '../../../../engines/register.ts';
import type { ConfigMap } from '../../../../kube/kinds.ts';
import type { KubeObject, OwnerReference } from '../../../../kube/objects.ts';
import type {
  ManifestOf,
  NetworkPolicyPeer,
  NetworkPolicyPort,
  NetworkPolicySpec,
  PodDisruptionBudgetSpec,
  PodTemplateSpec,
  ServicePort,
  ServiceSpec,
  StatefulSetSpec,
} from '../../../../kube/shapes.ts';
import { wantsUsers } from '../../../resources/clients/users-state.ts';
import {
  backupLabels,
  CLUSTER,
  followerLabels,
  KEPT,
  LAST_TEMPLATE,
  type Labels,
  MANAGED_BY,
  memberSelector,
  objectLabels,
  operatorPeer,
  ownerlessLabels,
  ownSelector,
  RESTARTED_AT,
  TOKEN,
  VERIFIED_SNAPSHOT,
} from '../../../resources/labels.ts';
import {
  clusterNames,
  DISK,
  identityOf,
  memberHost,
  memberNames,
  ordinalOf,
  schemeOf,
} from '../../../resources/names.ts';
import { type Marks, withInherited } from '../../../resources/pods/inheritance.ts';
import { buildVersionRecord } from '../updates/template-record.ts';
import type { Born } from './disks.ts';
import { countAllPods, ignoreLeavingPods } from './leaving-pods.ts';
import { memberTemplate, type TemplateInput, withLineageOf } from './member-template.ts';
import { findNodeDisk, withNodeDisk } from './node-disk.ts';

export interface ClusterInput extends TemplateInput {
  readonly owner: OwnerReference;
  /** Every member has been ready once. From then on an empty disk means a lost member. */
  readonly formed: boolean;
  /** How many pods there are. Differs from `spec.replicas` while members are added or removed. */
  readonly size: number;
  /** Pods of removed members still have to go. */
  readonly shrinks?: boolean;
  /** How many members hang while Kubernetes counts their pods as healthy. */
  readonly hungButReady?: number;
  /** The labels of the members that clients may reach, while one is outvoted. */
  readonly agreeing?: Readonly<Record<string, string>>;
  /** A member would lose its data with its pod. */
  readonly hasDeletedClaim?: boolean;
  /** The member list, while a member reports it. */
  readonly list?: readonly Member[];
  /** The names of the members that a new one finds in its configuration, once the cluster has formed. */
  readonly names?: readonly string[];
  /** The members that may start on an empty disk although the cluster has formed. */
  readonly joining?: readonly string[];
  /** Fields of the StatefulSet that cannot change while it exists. */
  readonly born?: Born;
  /** The template that stays in force, while members must not get the one that spec asks for. */
  readonly keptTemplate?: PodTemplateSpec;
  /** The template from before an update, as JSON. */
  readonly lastTemplate?: string;
  /** A policy archives its changes. */
  readonly isFollowed?: boolean;
  /** All members run what spec asks for. */
  readonly isMet?: boolean;
  readonly mayBeginEmpty?: ClusterConfig['mayBeginEmpty'];
  /** Which data of earlier lineages the members keep. */
  readonly keepAside?: ClusterConfig['keepAside'];
}

export interface ClusterObjects {
  readonly config: ConfigMap;
  readonly peers: ManifestOf<ServiceSpec>;
  readonly client: ManifestOf<ServiceSpec>;
  readonly disruptionBudget: ManifestOf<PodDisruptionBudgetSpec>;
  /** Absent where the spec wants none. */
  readonly networkPolicy?: ManifestOf<NetworkPolicySpec>;
  readonly statefulSet: ManifestOf<StatefulSetSpec>;
}

export function clusterObjects(input: ClusterInput): ClusterObjects {
  const { keptTemplate, size } = input;
  const { metadata, spec } = input.cluster;
  const template = withNodeDisk(memberTemplate(input), input);
  const inForce = keptTemplate ? withLineageOf(template, countAllPods(withoutRestart(keptTemplate))) : template;
  const leaving = spec.replicas === 0 ? [] : memberNames(metadata.name, size).slice(spec.replicas);
  return {
    config: config(input, template.metadata.annotations),
    peers: peers(input),
    client: client(input),
    disruptionBudget: disruptionBudget(input),
    networkPolicy: input.cluster.spec.networkPolicy.enabled ? networkPolicy(input) : undefined,
    statefulSet: statefulSet(input, ignoreLeavingPods(inForce, leaving)),
  };
}

function head(input: ClusterInput, apiVersion: string, kind: string, name: string, marks: Marks = {}): KubeObject {
  const { metadata, spec } = input.cluster;
  const { labels, annotations } = marks;
  const own = {
    name,
    namespace: metadata.namespace ?? 'default',
    labels: { ...labels, ...objectLabels(metadata.name, 'member'), ...backupLabels(input.cluster) },
    ...(annotations === undefined ? {} : { annotations }),
    ownerReferences: [input.owner],
  };
  return { apiVersion, kind, metadata: withInherited(own, spec.inheritedMetadata) };
}

/**
 * Settings that change while members run, such as that the cluster has formed. `wanted`: annotations of the template
 * for members.
 */
function config(input: ClusterInput, wanted: Labels): ConfigMap {
  const { cluster, token, formed, names, size, joining = [], lastTemplate } = input;
  const { metadata } = cluster;
  const ordinal = (member: string) => ordinalOf(metadata.name, member) ?? 0;
  const members = names?.toSorted((a, b) => ordinal(a) - ordinal(b)) ?? memberNames(metadata.name, size);
  const before = buildVersionRecord(input.before, wanted, input.isMet === true);
  return {
    ...head(input, 'v1', 'ConfigMap', clusterNames(metadata.name).config, {
      annotations: { [TOKEN]: token, ...before, ...(lastTemplate && { [LAST_TEMPLATE]: lastTemplate }) },
    }),
    data: profileOf(cluster.spec.engine.type).writeConfig({
      formed,
      members: members.map((name) => ({
        name,
        host: memberHost(metadata.name, metadata.namespace ?? 'default', name),
      })),
      joining,
      secured: schemeOf(cluster) === 'https',
      lineage: input.lineage,
      mayBeginEmpty: input.mayBeginEmpty,
      keepAside: input.keepAside,
    }),
  };
}

/** This Service also lists members that are not ready: they get ready only once they have found each other. */
function peers(input: ClusterInput): ManifestOf<ServiceSpec> {
  const name = input.cluster.metadata.name;
  return {
    ...head(input, 'v1', 'Service', clusterNames(name).peers),
    spec: {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      // AKS refuses two Services with the same selector. Each adds a label that members of every release have, so
      // either can change first.
      selector: { ...memberSelector(name), [CLUSTER]: name },
      ports: (['client', 'peer', 'metrics'] as const).map((each) => port(input, each)),
    },
  };
}

function client(input: ClusterInput): ManifestOf<ServiceSpec> {
  const name = input.cluster.metadata.name;
  const { type = 'ClusterIP', externalTrafficPolicy, labels, annotations } = input.cluster.spec.clientService ?? {};
  return {
    ...head(input, 'v1', 'Service', clusterNames(name).client, { labels, annotations }),
    spec: {
      type,
      ...(externalTrafficPolicy && { externalTrafficPolicy }),
      selector: { ...memberSelector(name), [MANAGED_BY]: 'raftsman', ...input.agreeing },
      ports: [port(input, 'client')],
    },
  };
}

const portsOf = ({ spec }: RaftCluster) => profileOf(spec.engine.type).ports;

function port({ cluster }: ClusterInput, name: keyof EngineProfile['ports']): ServicePort {
  return { name, port: portsOf(cluster)[name], targetPort: name, protocol: 'TCP' };
}

function disruptionBudget(input: ClusterInput): ManifestOf<PodDisruptionBudgetSpec> {
  const { cluster, list, size } = input;
  const { name } = cluster.metadata;
  const voters = list?.filter(({ isLearner }) => !isLearner);
  const strangers = voters?.filter((member) => identityOf(cluster, member) === undefined);
  const count = voters?.length ?? size;
  const evictable = mayBeEvicted(count, cluster.spec.replicas, strangers?.length);
  // A cluster that can spare no member lets one be evicted only because it returns with its data.
  const isFatal = input.hasDeletedClaim && spare(count) === 0;
  return {
    ...head(input, 'policy/v1', 'PodDisruptionBudget', clusterNames(name).disruptionBudget),
    spec: disruptionBudgetSpec(name, isFatal ? 0 : Math.max(0, evictable - (input.hungButReady ?? 0))),
  };
}

function networkPolicy(input: ClusterInput): ManifestOf<NetworkPolicySpec> {
  const { metadata, spec } = input.cluster;
  return {
    ...head(input, 'networking.k8s.io/v1', 'NetworkPolicy', clusterNames(metadata.name).networkPolicy),
    spec: networkPolicySpec(
      metadata.name,
      spec.networkPolicy.clients,
      input.settings.operatorNamespace,
      portsOf(input.cluster),
      input.isFollowed,
      // Without users, a pod of such a namespace could read all keys of a cluster without TLS.
      wantsUsers(input.cluster) ? spec.allowedClients?.map(({ namespace }) => namespace) : [],
    ),
  };
}

function statefulSet(input: ClusterInput, template: PodTemplateSpec): ManifestOf<StatefulSetSpec> {
  const { metadata, spec } = input.cluster;
  const { storage } = spec;
  const verifiedSnapshot = metadata.labels?.[VERIFIED_SNAPSHOT];
  const forNew: Born = {
    selector: ownSelector(metadata.name),
    // The label marks the disks of a proof, which hold no user's data, even if only the disks are left.
    labels: {
      ...ownerlessLabels(metadata.name),
      ...(verifiedSnapshot === undefined ? {} : { [VERIFIED_SNAPSHOT]: verifiedSnapshot }),
      ...backupLabels(input.cluster),
    },
    // Stays on the disk when the cluster is deleted: a new cluster that takes the disk over knows whose data it is.
    annotations: { [TOKEN]: input.token, ...KEPT },
    size: String(storage.size),
    storageClassName: storage.storageClassName,
  };
  const born = input.born ?? withInherited(forNew, spec.inheritedMetadata);
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: DISK,
      labels: born.labels,
      annotations: born.annotations,
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: born.storageClassName,
      resources: { requests: { storage: born.size } },
    },
  };
  const hibernated = spec.replicas === 0;
  return {
    ...head(input, 'apps/v1', 'StatefulSet', clusterNames(metadata.name).statefulSet),
    spec: {
      replicas: hibernated ? 0 : input.size,
      serviceName: clusterNames(metadata.name).peers,
      // All at once: members wait for each other, not for Kubernetes' order.
      podManagementPolicy: 'Parallel',
      // Raftsman replaces outdated members itself: followers first, the leader last, one at a time.
      updateStrategy: { type: 'OnDelete' },
      // Kubernetes deletes a disk only with the pod of a removed member: not when a user scales or deletes the
      // StatefulSet by hand, and not for hibernation, which scales it to 0. A disk that is deleted with the cluster is
      // owned by the cluster (cluster-plan.ts).
      persistentVolumeClaimRetentionPolicy: {
        whenScaled: input.shrinks === true && !hibernated ? storage.retention.whenScaled : 'Retain',
        whenDeleted: 'Retain',
      },
      revisionHistoryLimit: 3,
      selector: { matchLabels: born.selector },
      // The hashes of what members run were made without these marks, so a change of them restarts no member.
      template: { ...template, metadata: withInherited(template.metadata ?? {}, spec.inheritedMetadata) },
      ...(findNodeDisk(input) === undefined && { volumeClaimTemplates: [claim] }),
    },
  };
}

/**
 * Leaves out the mark of `kubectl rollout restart`: applied by the operator, an old one would replace the next that a
 * user orders.
 */
function withoutRestart(template: PodTemplateSpec): PodTemplateSpec {
  const { annotations, ...metadata } = template.metadata ?? {};
  const { [RESTARTED_AT]: _, ...others } = annotations ?? {};
  return { ...template, metadata: { ...metadata, annotations: others } };
}

/** How many of this many voters may be away while the others can still write. */
function spare(voters: number): number {
  return Math.max(0, voters - quorumOf(voters));
}

/**
 * How many pods of a cluster may be evicted at once. The budget covers the pods of all members, learners too, but is
 * counted in voters: an evicted learner takes from it, so that fewer voters can be evicted. (A budget for the voters
 * alone needs a label on their pods. If the label comes late, as after a restart, a voter has no budget.)
 *
 * While the number of voters changes, the lower of the budgets for the present and the next number counts: the budget
 * shrinks before a voter leaves. At rest one pod may be evicted even if none can be spared: otherwise no node with a
 * cluster of one or two members could ever be drained, and a short outage is the lesser evil.
 *
 * `strangers`: voters without a pod of this cluster. The operator cannot tell whether they run, so none of them can
 * stand in for a member.
 */
export function mayBeEvicted(voters: number, wanted: number, strangers = 0): number {
  if (strangers > 0) return Math.max(0, spare(voters) - strangers);
  if (wanted === 0 || voters === wanted) return Math.max(1, spare(voters));
  return Math.min(spare(voters), spare(voters + Math.sign(wanted - voters)));
}

/** A pod that is not ready may always be evicted. */
function disruptionBudgetSpec(cluster: string, maxUnavailable: number): PodDisruptionBudgetSpec {
  return {
    maxUnavailable,
    unhealthyPodEvictionPolicy: 'AlwaysAllow',
    selector: { matchLabels: memberSelector(cluster) },
  };
}

/**
 * Who may connect to the members. Peers: members of this very cluster. Clients: the operator, this cluster's pods (its
 * Jobs and members), and those that spec names, or else the namespace. Metrics: no limit, because a scraper may run
 * anywhere. Policies only ever add up, so this one opens no more than a cluster needs: it would undo a user's own
 * restrictions.
 */
export function networkPolicySpec(
  cluster: string,
  clients: NetworkPolicySettings['clients'],
  operatorNamespace: string | undefined,
  ports: EngineProfile['ports'],
  isFollowed = false,
  namespaces: readonly string[] = [],
): NetworkPolicySpec {
  return {
    podSelector: { matchLabels: memberSelector(cluster) },
    policyTypes: ['Ingress'],
    ingress: [
      { from: [{ podSelector: { matchLabels: memberSelector(cluster) } }], ports: [tcp(ports.peer)] },
      {
        from: [
          { podSelector: { matchLabels: { [CLUSTER]: cluster } } },
          // An operator outside of Kubernetes has no pod: spec.networkPolicy.clients has to name its address.
          ...(operatorNamespace === undefined ? [] : [operatorPeer(operatorNamespace)]),
          ...(isFollowed
            ? [{ podSelector: { matchLabels: followerLabels(cluster) } } satisfies NetworkPolicyPeer]
            : []),
          ...(clients ?? [{ podSelector: {} }]),
          ...[...new Set(namespaces)].map(
            (name): NetworkPolicyPeer => ({
              namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } },
            }),
          ),
        ],
        ports: [tcp(ports.client)],
      },
      { ports: [tcp(ports.metrics)] },
      // A member that fetches an archive tells its progress there.
      ...(operatorNamespace === undefined
        ? []
        : ([
            { from: [operatorPeer(operatorNamespace)], ports: [tcp(progressPort)] },
          ] satisfies NetworkPolicySpec['ingress'])),
    ],
  };
}

function tcp(port: number): NetworkPolicyPort {
  return { protocol: 'TCP', port };
}
