/**
 * Merges pod templates: the operator's defaults, then the cluster's and, for Jobs, the store's. The later one wins
 * field by field: maps are joined, lists and single values replaced.
 */
import type { NewClusterSpec } from '../../../api/cluster.ts';
import type { PodTemplate } from '../../../api/pod.ts';
import type { RaftSnapshotStoreSpec } from '../../../api/store.ts';
import { secretOf } from '../../../archives/stores/store-secret.ts';
import { isObject } from '../../../base/is-object.ts';
import { quantity } from '../../../kube/quantity.ts';
import { describeStoreAccess } from '../stores/store-access.ts';
import type { PodSettings } from './restricted.ts';

type Resources = NonNullable<PodTemplate['resources']>;

export function mergePodTemplates(...templates: readonly (PodTemplate | undefined)[]): PodTemplate {
  return templates.reduce<PodTemplate>((under, over) => {
    if (over === undefined) return under;
    const both = join(under, over) as PodTemplate;
    return under.resources && over.resources ? { ...both, resources: fitting(both.resources!, over.resources) } : both;
  }, {});
}

function join(under: unknown, over: unknown): unknown {
  if (over === undefined) return under;
  if (!isObject(under) || !isObject(over)) return over;
  const fields = { ...under };
  for (const [name, value] of Object.entries(over)) fields[name] = join(under[name], value);
  return fields;
}

/**
 * A request above the limit of an earlier template raises that limit, and a limit below an earlier request lowers the
 * request.
 */
function fitting({ requests = {}, limits = {} }: Resources, over: Resources): Resources {
  const crossed = Object.keys(requests).filter(
    (name) => (quantity(requests[name]) ?? 0) > (quantity(limits[name]) ?? Infinity),
  );
  const named = (amounts: Resources['limits'], name: string) => amounts?.[name] !== undefined;
  const of = (wins: Resources['limits'], loses: Resources['limits'], from: NonNullable<Resources['limits']>) =>
    Object.fromEntries(
      crossed.filter((name) => named(wins, name) && !named(loses, name)).map((name) => [name, from[name]!] as const),
    );
  return {
    requests: { ...requests, ...of(over.limits, over.requests, limits) },
    limits: { ...limits, ...of(over.requests, over.limits, requests) },
  };
}

/** The pod settings of a cluster's members. */
export function memberPods({ pods }: PodSettings, cluster: Pick<NewClusterSpec, 'podTemplate'>): PodTemplate {
  return mergePodTemplates(pods, cluster.podTemplate);
}

/**
 * The pod settings of a Job that works with this store. `cluster`: the one that it works for, if that exists. `others`:
 * further stores that it works with.
 *
 * A Job does not get the spreading rules and resources of members: it runs alone, and does other work. It does not get
 * their labels and annotations either, by which Services, network policies and meshes recognize members.
 */
export function jobPods(
  { pods }: PodSettings,
  cluster: Pick<NewClusterSpec, 'podTemplate'> | undefined,
  store: RaftSnapshotStoreSpec | undefined,
  ...others: readonly (RaftSnapshotStoreSpec | undefined)[]
): PodTemplate {
  const {
    resources: _,
    metadata: __,
    serviceAccountName,
    nodeSelector,
    affinity,
    ...inherited
  } = alone(cluster?.podTemplate) ?? {};
  const stores = [store, ...others].filter((given) => given !== undefined);
  const isVolume = (spec: RaftSnapshotStoreSpec) => describeStoreAccess(spec).claim !== undefined;
  // A volume may be on a node where no member can run.
  const nodes = stores.some(isVolume) ? {} : { nodeSelector, affinity };
  // A store without credentials is used with the identity of the service account. That has to be the account with which
  // the store was checked.
  const isIdentity = stores.some((spec) => !isVolume(spec) && secretOf(spec) === undefined);
  const account = isIdentity || serviceAccountName === undefined ? {} : { serviceAccountName };
  return mergePodTemplates(alone(pods), { ...inherited, ...nodes, ...account }, store?.podTemplate);
}

function alone(template: PodTemplate | undefined): PodTemplate | undefined {
  if (template === undefined) return undefined;
  const { topologySpreadConstraints: _, affinity, ...rest } = template;
  const nodes = affinity?.nodeAffinity;
  return nodes === undefined ? rest : { ...rest, affinity: { nodeAffinity: nodes } };
}
