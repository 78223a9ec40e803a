/** The template of members' pods, where these run, and what running pods are compared with. */

import type { RaftCluster } from '../../../../api/cluster.ts';
import type { PodTemplate } from '../../../../api/pod.ts';
import type { RaftSnapshotStoreSpec } from '../../../../api/store.ts';
import {
  indexAt,
  keepAsideListVariable,
  keepAsideVariable,
  type Lineage,
  lineageVariable,
} from '../../../../base/lineage.ts';
import type { MemberArchive } from '../../../../engines/profile.ts';
import { profileOf } from '../../../../engines/register.ts';
import type {
  Container,
  EnvVar,
  PodAntiAffinity,
  PodSpec,
  PodTemplateSpec,
  TopologySpreadConstraint,
  Volume,
  VolumeMount,
} from '../../../../kube/shapes.ts';
import { resetsRoot } from '../../../resources/clients/users-state.ts';
import {
  backupLabels,
  IMAGE,
  type Labels,
  LINEAGE,
  MEMBER_SETTINGS,
  memberSelector,
  podLabels,
  RESTART,
  RESTARTED_AT,
  RESTORE_TEMPLATE,
  TEMPLATE,
  TRUST,
} from '../../../resources/labels.ts';
import { clusterNames, DISK, memberHost, schemeOf } from '../../../resources/names.ts';
import { isGuardVariable, withNamespaceGuard } from '../../../resources/pods/guarded-container.ts';
import { furnitureOf, joined, podFields, withTemplateSettings } from '../../../resources/pods/pod-fields.ts';
import { initResources } from '../../../resources/pods/pod-resources.ts';
import { memberPods } from '../../../resources/pods/pod-template-merge.ts';
import { findOwn } from '../../../resources/pods/pods.ts';
import { containerSecurityContext, type PodSettings } from '../../../resources/pods/restricted.ts';
import { storeEnvironment, storeMounts, storeVolumes } from '../../../resources/stores/store-access.ts';
import {
  certificatesMount,
  certificatesVolume,
  memberTls,
  rootSecretName,
} from '../../../resources/tls/certificates.ts';
import { hashOf, same } from '../../../runtime/manifests.ts';
import { type Before, memberSettingsHash, runsHash, type WantedTemplate } from '../updates/template-revision.ts';
import { variablesMount, variablesVolume } from './cached-variables.ts';

/** The archive that members start from, until the cluster has formed. */
export interface Bootstrap {
  readonly store: RaftSnapshotStoreSpec;
  readonly key: string;
  /** SHA-256 in hex. */
  readonly checksum?: string;
  /** The revision that its data are taken back to. */
  readonly until?: number;
  /** The folder of the archived changes that lead to `until`. */
  readonly changes?: string;
  /** For both, see `MemberArchive`. */
  readonly leaseLimit?: number | undefined;
  readonly firstRevision?: number | undefined;
}

export interface TemplateInput {
  readonly cluster: RaftCluster;
  readonly settings: PodSettings;
  /** The initial-cluster token under which the members' data was or will be written. */
  readonly token: string;
  /** Absent for a cluster that starts empty, and once it has formed. */
  readonly bootstrap?: Bootstrap;
  /** A hash of the CAs that members trust, where they have certificates. */
  readonly trust?: string;
  readonly before?: Before;
  /** Which data the members hold. Absent: those that the cluster began with. */
  readonly lineage?: Lineage | undefined;
  /** A restore gives it data after the loss of all disks. */
  readonly isForEmptyDisks?: boolean | undefined;
  /** See `MemberInput`. */
  readonly onlyApplies?: boolean;
}

/**
 * What pods are compared with. `has`: the annotations of the StatefulSet's template, into which
 * `kubectl rollout restart` writes.
 */
export function wantedOf(input: TemplateInput, has: Labels = {}): WantedTemplate {
  const restartedAt = has[RESTARTED_AT];
  const { annotations } = memberTemplate(input).metadata;
  return {
    annotations: restartedAt === undefined ? annotations : { ...annotations, [RESTARTED_AT]: restartedAt },
    before: input.before,
    crash: profileOf(input.cluster.spec.engine.type).crash,
  };
}

/**
 * The pod template. Its annotations have a hash of what members always run, and one of what they restore from. The
 * latter is dropped once the cluster has formed, and no member restarts for that.
 */
export function memberTemplate(input: TemplateInput): {
  readonly metadata: Record<'labels' | 'annotations', Labels>;
  readonly spec: PodSpec;
} {
  const { cluster } = input;
  const { pod, parts, reloadsTrust, pods } = memberPod(input);
  const template = pods.metadata;
  const { initContainers, restore } = parts;
  // Applied from spec, this annotation would undo the next restart that a user orders. A change of it in spec still
  // counts.
  const { [RESTARTED_AT]: _, ...annotations } = template?.annotations ?? {};
  const secured = schemeOf(cluster) === 'https';
  const container = withMounts(parts.container, [...(secured ? [certificatesMount] : []), variablesMount]);
  const restart = cluster.metadata.annotations?.[RESTART];
  const { namespace = 'default' } = cluster.metadata;
  // A member that always has an init container runs a program of others, which knows no guard.
  const isGuardedByInit = initContainers.length > 0;
  const hashes: Labels = {
    // Members that read the CAs they trust only at their start are replaced when these change.
    ...(input.trust === undefined || reloadsTrust ? {} : { [TRUST]: input.trust }),
    ...(restart === undefined ? {} : { [RESTART]: restart }),
    [TEMPLATE]: runsHash(pods, parts.container),
    [MEMBER_SETTINGS]: memberSettingsHash(cluster),
    [IMAGE]: String(container.image),
    ...(restore ? { [RESTORE_TEMPLATE]: hashOf(restore) } : {}),
    ...(input.lineage ? { [LINEAGE]: String(input.lineage.number) } : {}),
  };
  const early = container.args.filter((arg) => !parts.late.args.some((other) => flagOf(other) === flagOf(arg)));
  const args = [...early, ...parts.late.args, ...(restore?.args ?? [])];
  const { overrides = [] } = parts.late;
  const own = container.env?.filter(({ name }) => !overrides.some((variable) => variable.name === name));
  const env = [...joined('name', own, parts.late.env), ...overrides, ...(restore?.env ?? [])];
  const whole: typeof container = { ...container, args, ...(env.length > 0 ? { env } : {}) };
  // These resources follow from the member's own, which the hash covers: to count them as well would replace members
  // for nothing.
  const resources = initResources(pods);
  const init = (restore?.initContainers ?? initContainers).map((container) =>
    withNamespaceGuard({ ...container, resources }, namespace),
  );
  const volumes = [
    ...(secured ? [certificatesVolume(cluster, ['server', 'peer'], input.trust)] : []),
    variablesVolume(whole),
    ...(restore?.volumes ?? []),
    ...(pod.volumes ?? []),
  ];
  return {
    metadata: {
      labels: { ...template?.labels, ...podLabels(cluster.metadata.name, 'member'), ...backupLabels(cluster) },
      annotations: { ...annotations, ...hashes },
    },
    spec: {
      ...pod,
      ...(init.length > 0 ? ({ initContainers: init } satisfies Partial<PodSpec>) : {}),
      // The stored hash leaves the guard out. To count it would replace members.
      containers: [isGuardedByInit ? whole : withNamespaceGuard(whole, namespace)],
      volumes,
    },
  };
}

const flagOf = (arg: string) => arg.split('=')[0];

/** The hash leaves these out, so no member restarts for them. */
function withMounts<C extends Container>(container: C, more: readonly VolumeMount[]): C {
  return { ...container, volumeMounts: [...(container.volumeMounts ?? []), ...more] };
}

function memberPod({ cluster, settings, token, bootstrap, lineage, onlyApplies, isForEmptyDisks }: TemplateInput) {
  const { metadata } = cluster;
  const { name, creationTimestamp: createdAt } = metadata;
  const template = memberPods(settings, cluster.spec);
  const { volumes } = template;
  const pod: Omit<PodSpec, 'containers'> = {
    ...podFields(settings, template),
    terminationGracePeriodSeconds: 20,
    ...placement(name, template),
    ...(volumes === undefined ? {} : { volumes }),
  };
  const spec = { ...cluster.spec, podTemplate: template };
  const profile = profileOf(spec.engine.type);
  const { container, initContainers, restore, ...rest } = profile.member({
    spec,
    settings,
    host: memberHost(name, metadata.namespace ?? 'default', '$(POD_NAME)'),
    token,
    config: clusterNames(name).config,
    disk: DISK,
    containerSecurityContext,
    tls: memberTls(cluster),
    archive: bootstrap && {
      ...archiveOf(bootstrap, volumes),
      isForEmptyDisks,
      // A lineage has an index of its own.
      ...(!lineage && createdAt !== undefined && { index: indexAt(Date.parse(createdAt)) }),
      ...(resetsRoot(cluster) && { rootSecret: rootSecretName(name) }),
    },
    lineage,
    onlyApplies,
  });
  const furnish = <C extends Container>(container: C) => withTemplateSettings(container, template);
  const parts = {
    ...rest,
    container: furnish(container),
    initContainers: initContainers.map(furnish),
    restore: restore && { ...restore, initContainers: restore.initContainers.map(furnish) },
  };
  return { pod, parts, reloadsTrust: profile.reloadsTrust, pods: template };
}

function archiveOf(
  { store, key, checksum, until, changes, leaseLimit, firstRevision }: Bootstrap,
  taken: PodTemplate['volumes'],
): MemberArchive {
  const { env, volumeMounts, volumes } = furnitureOf(store.podTemplate, taken);
  return {
    key,
    checksum,
    until,
    changes,
    leaseLimit,
    firstRevision,
    env: [...storeEnvironment(store, true), ...env],
    volumeMounts: [...storeMounts(store, true), ...volumeMounts],
    volumes: [...storeVolumes(store), ...volumes],
  };
}

const ZONE = 'topology.kubernetes.io/zone';
const NODE = 'kubernetes.io/hostname';

/**
 * Members prefer different nodes, and spread evenly over zones. Neither is a must: a cluster that has to move to fewer
 * nodes than it has members is better off crowded than short of a member. Anti-affinity and spread constraints in spec
 * replace these defaults, even if they are empty.
 */
export function placement(
  cluster: string,
  template: PodTemplate | undefined,
): Pick<PodSpec, 'affinity' | 'topologySpreadConstraints'> {
  const here = { labelSelector: { matchLabels: memberSelector(cluster) } } satisfies Partial<TopologySpreadConstraint>;
  const apart: PodAntiAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: { topologyKey: NODE, ...here } }],
  };
  const spread: readonly TopologySpreadConstraint[] = template?.topologySpreadConstraints ?? [
    // Nodes whose taints keep members away do not count: they would be the emptiest for ever.
    { maxSkew: 1, topologyKey: ZONE, whenUnsatisfiable: 'ScheduleAnyway', nodeTaintsPolicy: 'Honor' },
  ];
  return {
    affinity: { podAntiAffinity: apart, ...template?.affinity },
    topologySpreadConstraints: spread.map((constraint) => ({ ...here, ...constraint })),
  };
}

/**
 * A template that is held back, with the lineage and the archive of the template that spec asks for. So a restore or
 * recovery goes through, and the change of spec goes on waiting.
 */
export function withLineageOf(wanted: PodTemplateSpec, kept: PodTemplateSpec): PodTemplateSpec {
  const { [LINEAGE]: lineage, [RESTORE_TEMPLATE]: archive } = wanted.metadata?.annotations ?? {};
  const { [LINEAGE]: keptLineage, [RESTORE_TEMPLATE]: keptArchive, ...annotations } = kept.metadata?.annotations ?? {};
  if (lineage === undefined || (lineage === keptLineage && archive === keptArchive)) return kept;
  const [next, present] = [wanted, kept].map(({ spec }) => findOwn(spec?.containers));
  if (!next || !present || !wanted.spec || !kept.spec) return kept;
  const member: Container = {
    ...present,
    args: swapping(present.args, next.args, isLineageFlag),
    env: swapping(present.env, next.env, (variable) => isLineageVariable(variable) || isGuardVariable(variable)),
  };
  const initContainers = (wanted.spec.initContainers ?? []).map((container) => furnishedLike(member, next, container));
  const mounted = [member, ...initContainers].flatMap(({ volumeMounts = [] }) => volumeMounts.map(({ name }) => name));
  const isOfMember = ({ name }: Volume) => present.volumeMounts?.some((mount) => mount.name === name) ?? false;
  const isOfInit = (volume: Volume) => mounted.includes(volume.name) && !isOfMember(volume);
  const volumes = [...(kept.spec.volumes ?? []).filter(isOfMember), ...(wanted.spec.volumes ?? []).filter(isOfInit)];
  const { initContainers: _, volumes: __, ...pod } = kept.spec;
  return {
    ...kept,
    metadata: {
      ...kept.metadata,
      annotations: { ...annotations, [LINEAGE]: lineage, ...(archive && { [RESTORE_TEMPLATE]: archive }) },
    },
    spec: {
      ...pod,
      ...(initContainers.length > 0 && { initContainers }),
      containers: [member],
      ...(volumes.length > 0 && { volumes }),
    },
  };
}

/** `present`, with those items of `next` in place of its own that `counts` picks. */
const swapping = <T>(present: readonly T[] = [], next: readonly T[] = [], counts: (item: T) => boolean): T[] => [
  ...present.filter((item) => !counts(item)),
  ...next.filter(counts),
];

const isLineageFlag = (flag: string) => /^--(initial-cluster-token|restore-archive|restore-until)=/.test(flag);

const isLineageVariable = ({ name }: EnvVar) =>
  [lineageVariable, keepAsideVariable, keepAsideListVariable].includes(name) || name.startsWith('RAFTSMAN_RESTORE_');

/**
 * An init container gets the variables, mounts and resources of spec.podTemplate, as the member does. Those that are
 * held back may be why.
 */
function furnishedLike(member: Container, given: Container, init: Container): Container {
  const inForce = <T>(listOf: (container: Container) => readonly T[], key: keyof T) =>
    listOf(init).flatMap((item) =>
      listOf(given).some((givenItem) => same(givenItem, item))
        ? listOf(member).filter((ownItem) => ownItem[key] === item[key])
        : [item],
    );
  const { envFrom: _, ...own } = init;
  const { envFrom } = member;
  return {
    ...own,
    env: inForce(({ env = [] }) => env, 'name'),
    volumeMounts: inForce(({ volumeMounts = [] }) => volumeMounts, 'mountPath'),
    ...(envFrom !== undefined && { envFrom }),
    resources: initResources({ resources: member.resources }),
  };
}
