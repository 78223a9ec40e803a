/** The spec of a second cluster: like that of the first, without what belongs to the first alone. */
import { type NewClusterSpec, type RaftCluster, usualReplicas } from '../../../api/cluster.ts';
import type { PodTemplate } from '../../../api/pod.ts';
import { type LabelSelector, selects } from '../../../api/selector.ts';
import { type Labels, podLabels } from '../../../operator/resources/labels.ts';
import type { Ancestor } from '../../../operator/resources/pods/inheritance.ts';

/**
 * Labels and annotations let Services, registries and address pools take a pod for a member of the first cluster. These
 * only say whether and how a pod is in a mesh, and it may not run without them.
 */
const MESH_SETTING =
  /^((sidecar|traffic\.sidecar|proxy)\.istio\.io|(config\.(alpha\.|beta\.)?)?linkerd\.io)\/|^istio\.io\/(rev|dataplane-mode)$/;

/**
 * Flags whose values are names of the first cluster. With those for certificates, members would refuse each other or
 * the operator.
 */
const NAMING_FLAG = /-cert-allowed-(cn|hostname)$|^host-whitelist$|distributed-tracing-(instance-id|service-name)$/;

interface Copy {
  readonly spec: Omit<NewClusterSpec, 'tls' | 'paused'> & Partial<Pick<NewClusterSpec, 'tls'>>;
  /** The paths of the fields that the user may miss. */
  readonly leftOut: readonly string[];
}

/** The cluster that a restore is to create. */
export interface PlannedCluster extends Pick<Copy, 'leftOut'> {
  readonly spec: object;
  /** It has the settings of a cluster with another engine. */
  readonly isOtherEngine?: boolean;
}

export function copySpec({ metadata, spec }: RaftCluster, name: string): Copy {
  const {
    bootstrap: _,
    paused: __,
    autoRestore: ___,
    allowedClients,
    replicas,
    tls,
    engine,
    podTemplate,
    clientService,
    inheritedMetadata: _inherited,
    ...same
  } = spec;
  const leftOut: string[] = [];
  const leaveOut: LeaveOut = (path, object, isOwn) => {
    const entries = Object.entries(object);
    const own = entries.filter(([key]) => isOwn(key));
    leftOut.push(...own.map(([key]) => `${path}.${key}`));
    return Object.fromEntries(entries.filter((entry) => !own.includes(entry))) as typeof object;
  };
  // Certificates in the user's own Secrets have the names of the first cluster.
  if (tls.secrets) leftOut.push('tls');
  // Its annotations may claim the first cluster's address or DNS name.
  if (clientService) leftOut.push('clientService');
  if (allowedClients) leftOut.push('allowedClients');
  const inherited = copyInherited(spec);
  leftOut.push(...inherited.leftOut);
  const copy = {
    ...same,
    ...inherited.spec,
    replicas: replicas || usualReplicas,
    engine: {
      ...engine,
      ...(engine.flags && { flags: leaveOut('engine.flags', engine.flags, (flag) => NAMING_FLAG.test(flag)) }),
    },
    ...(!tls.secrets && { tls: copyTls(tls, leaveOut) }),
    ...(podTemplate && { podTemplate: copyPods(podTemplate, [metadata.name, name], leaveOut) }),
  };
  return { spec: copy, leftOut };
}

/**
 * An annotation may make another controller copy the new cluster's Secrets over those of the first, or claim its
 * address.
 */
export function copyInherited(spec: Ancestor) {
  const { labels, annotations = {} } = spec?.inheritedMetadata ?? {};
  const leftOut = Object.keys(annotations).length > 0 ? ['inheritedMetadata.annotations'] : [];
  return { spec: labels ? { inheritedMetadata: { labels } } : {}, leftOut };
}

/** An object without the fields that `isOwn` chooses. Their paths are noted. */
type LeaveOut = <T extends object>(path: string, object: T, isOwn: (key: string) => boolean) => T;

function copyTls(tls: NewClusterSpec['tls'], leaveOut: LeaveOut): NewClusterSpec['tls'] {
  return {
    ...leaveOut('tls', tls, (field) => field === 'extraNames'),
    // With the first cluster's CA, the certificates of the copy would open the first cluster too.
    ...(tls.managed && { managed: leaveOut('tls.managed', tls.managed, (field) => field === 'seedSecret') }),
  };
}

function copyPods(pods: PodTemplate, [first, second]: readonly [string, string], leaveOut: LeaveOut): PodTemplate {
  const keepMesh = (field: string, map: Labels) =>
    leaveOut(`podTemplate.metadata.${field}`, map, (key) => !MESH_SETTING.test(key));
  const { labels, annotations } = pods.metadata ?? {};
  const metadata = {
    ...(labels && { labels: keepMesh('labels', labels) }),
    ...(annotations && { annotations: keepMesh('annotations', annotations) }),
  };
  // Such a rule would keep the copy off the nodes of the first cluster, and would not spread its own members.
  const isAboutFirst = ({ labelSelector }: { readonly labelSelector?: LabelSelector }) =>
    labelSelector !== undefined &&
    selects(labelSelector, { ...labels, ...podLabels(first, 'member') }) &&
    !selects(labelSelector, { ...metadata.labels, ...podLabels(second, 'member') });
  const { affinity, topologySpreadConstraints: spread } = pods;
  const hasRuleAboutFirst = (field: string) => {
    const rules = field === 'podAffinity' || field === 'podAntiAffinity' ? affinity?.[field] : undefined;
    const preferred = rules?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
    const required = rules?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
    return [...required, ...preferred.map(({ podAffinityTerm }) => podAffinityTerm)].some(isAboutFirst);
  };
  return {
    ...leaveOut('podTemplate', pods, (field) => field === 'topologySpreadConstraints' && spread!.some(isAboutFirst)),
    ...(pods.metadata && { metadata }),
    ...(affinity && { affinity: leaveOut('podTemplate.affinity', affinity, hasRuleAboutFirst) }),
  };
}
