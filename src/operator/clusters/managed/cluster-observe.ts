/**
 * What a cluster's plan is made from, and how it is observed: the caches are read, the members are asked and, where no
 * cache can tell, the API server.
 */

import type { ClientList } from '../../../api/client.ts';
import { firstArchiveOf, type RaftCluster } from '../../../api/cluster.ts';
import { raftCluster } from '../../../api/kinds.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import {
  type ConfigMap,
  configMaps,
  networkPolicies,
  type PersistentVolumeClaim,
  type Pod,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods as podType,
  type StatefulSet,
  services,
  statefulSets,
  storageClasses,
} from '../../../kube/kinds.ts';
import {
  controllerOf,
  type KubeObject,
  keyBeside,
  keyOf,
  type Live,
  type ResourceType,
} from '../../../kube/objects.ts';
import type { ServersObserved } from '../../archive-server/server-plan.ts';
import { listServers } from '../../archive-server/server-writes.ts';
import type { Related } from '../../health/related.ts';
import { findRelated } from '../../resources/backups/related.ts';
import { isAwaitingUsers } from '../../resources/clients/client-gate.ts';
import type { UsersReport } from '../../resources/clients/users-state.ts';
import type { Dependencies, Views } from '../../resources/dependencies.ts';
import { ARCHIVE_SERVER, CLUSTER, FORMED, isMember, TOKEN } from '../../resources/labels.ts';
import { clusterNames, diskNames } from '../../resources/names.ts';
import type { PodSettings } from '../../resources/pods/restricted.ts';
import type { Load } from '../../resources/pods/sizing.ts';
import type { Replacers } from '../../resources/replacement/kept-aside.ts';
import { replacersOf } from '../../resources/replacement/kept-aside.ts';
import { holderEnded, replacementOf, type WantedData } from '../../resources/replacement/lock.ts';
import type { RefusedPods } from '../../resources/scheduling/refused-pods.ts';
import { type Forecast, Growth } from '../../resources/space/growth.ts';
import { findFullest } from '../../resources/space/space.ts';
import type { TlsState } from '../../resources/tls/tls-state.ts';
import { type Latest, readAgain } from '../../runtime/latest.ts';
import { SILENT_AFTER } from '../../runtime/polls.ts';
import { isApiRefusal } from '../../runtime/refusals.ts';
import type { BackupsObserved } from './auto-restore/observe-backups.ts';
import { listClients } from './list-clients.ts';
import type { LastHeard, MemberPolls, Postponed } from './members/ask-members.ts';
import { type MemberView, type MemberViews, statusesIn } from './members/cluster-members.ts';
import { STEP_RETRY_MS } from './members/membership.ts';
import type { ClusterObjects } from './objects/cluster-objects.ts';
import { bornWith, classesToGrow, getsNewDisks, isUnbound } from './objects/disks.ts';
import type { UpdatePace } from './updates/operator-update.ts';

export type Part = keyof ClusterObjects;

export const PARTS: readonly Part[] = ['config', 'peers', 'client', 'disruptionBudget', 'networkPolicy', 'statefulSet'];

export interface ClusterObserved {
  readonly cluster: Live<RaftCluster>;
  readonly children: { readonly [P in Part]?: Live<KubeObject> } & {
    readonly config?: Live<ConfigMap>;
    readonly client?: Live<KubeObject> & { readonly spec?: { readonly selector?: Readonly<Record<string, string>> } };
    readonly statefulSet?: Live<StatefulSet>;
  };
  readonly pods: readonly Live<Pod>[];
  /** Why Kubernetes refuses pods that are missing. */
  readonly refusedPods?: RefusedPods;
  readonly disks: readonly Live<PersistentVolumeClaim>[];
  /** By StorageClass: whether its volumes may grow. */
  readonly mayGrow?: ReadonlyMap<string, boolean>;
  /** StorageClasses that disks wait for, and that do not exist. */
  readonly missingClasses?: ReadonlySet<string>;
  /** Names of disks that a new member would use, and that are not the operator's. */
  readonly foreignDisks?: readonly string[];
  /** The store of the archive that members start from. */
  readonly store?: Live<RaftSnapshotStore>;
  /** The archive servers that give it its first data. */
  readonly serving?: Pick<ServersObserved, 'servers' | 'jobs' | 'pods'> | undefined;
  /** Until the cluster has formed, and afterwards if the operator has chosen its first data. */
  readonly backups?: BackupsObserved | undefined;
  readonly views: MemberViews;
  readonly snapshots: readonly Live<RaftSnapshot>[];
  readonly policies: readonly Live<RaftSnapshotPolicy>[];
  /** All its runs and policies, for `status.health`. */
  readonly related?: Related;
  readonly forecast?: Forecast | undefined;
  /** What the members hold: see `VersionCounts.ask`. */
  readonly load?: Load | undefined;
  readonly settings: PodSettings;
  /** When the revision in the status was last written, in milliseconds since 1970. */
  readonly revisionWrittenAt?: number;
  /** Why the API server refused the cluster's objects at the last try. */
  readonly refused?: string;
  /** Why the last step must wait, once it has been refused several times. */
  readonly waitsFor?: string;
  /** The state of the members' certificates; absent if they have none and speak plain text. */
  readonly tls?: Extract<TlsState, { kind: 'on' }>;
  /** The state of the members' users, if there is something to report. */
  readonly users?: UsersReport;
  /** The Service for clients admits none yet: see `isAwaitingUsers`. */
  readonly awaitsUsers?: boolean | undefined;
  readonly clients?: ClientList;
  /**
   * How far other clusters are with an update of the operator; absent if there are none. A function, because few plans
   * need it.
   */
  readonly pace?: () => UpdatePace;
  /**
   * What is known of members that may not answer any more. A function, because it is needed only without a majority.
   */
  readonly lastHeard?: () => ReadonlyMap<string, LastHeard>;
  /** The other object that holds `status.operation` is gone or has ended. */
  readonly holderEnded?: boolean;
  /** What the RaftRestore or RaftRecovery that holds it does to the members' data. */
  readonly replacement?: WantedData;
  readonly replacers?: Replacers;
  /** By how much the operator's clock is ahead of the API server's. */
  readonly clockAheadMs?: number;
}

/** After this many refusals in a row the status says that the step waits: most wait only for a moment. */
const TRIES_UNTIL_SAID = 10;
const SLOW_RETRY_MS = 1_000;

/** What the controller remembers of a cluster between reconciles. A new operator starts without it. */
export class ClusterMemory {
  /** Whether its members have been asked once. Until then the status stays as it is, and nothing is concluded. */
  asked = false;
  /** When the revision in the status was last written, in milliseconds since 1970. */
  revisionWrittenAt: number | undefined;
  /** When the API server last refused to label a pod, on the same clock. */
  labelRefusedAt?: number;
  /** The ID of the last member whose removal the members have confirmed. */
  removed: string | undefined;
  readonly growth = new Growth();
  #waitsFor: string | undefined;
  #tries = 0;

  /** Why the last step must wait, once it has been refused several times. */
  get waitsFor(): string | undefined {
    return this.#tries < TRIES_UNTIL_SAID ? undefined : this.#waitsFor;
  }

  /** When to look again. `wait`: when the plan asks for it. A step that keeps being refused is tried less often. */
  retryMs(postponed: Postponed | undefined, wait: number | undefined): number | undefined {
    this.#waitsFor = postponed?.waitsFor;
    this.#tries = postponed === undefined ? 0 : this.#tries + 1;
    if (postponed === undefined) return wait;
    const retry = this.#tries < TRIES_UNTIL_SAID ? STEP_RETRY_MS : SLOW_RETRY_MS;
    return wait === undefined || wait <= STEP_RETRY_MS ? retry : Math.min(wait, retry);
  }
}

/**
 * Undefined while it is too early: certificates are unknown, members have not been asked yet, or a cache is behind.
 * The controller is woken later.
 */
export async function observeCluster(
  deps: Dependencies,
  polls: Pick<MemberPolls, 'ask'> & { readonly versions: Pick<MemberPolls['versions'], 'ask'> },
  memory: ClusterMemory,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<ClusterObserved | undefined> {
  const { views } = deps;
  const key = keyOf(cluster);
  const tls = deps.certificates.of(cluster);
  if (tls === undefined) return undefined;
  const pods = views.pods.byIndex('cluster', key).filter(isMember);
  const answers = polls.ask(cluster, pods);
  memory.asked ||= cluster.status?.conditions === undefined || allHeard(answers);
  if (!memory.asked) return undefined;
  const { namespace = '' } = cluster.metadata;
  const replacement = replacementOf(cluster, views);
  const storeName = (replacement?.lineage?.origin?.archive ?? firstArchiveOf(cluster))?.storeName;
  const children = await childrenOf(deps, cluster, signal);
  const disks = await confirmDisks(deps, cluster, children.statefulSet, signal);
  if (disks === undefined || (await showsDeleted(deps, { cluster, children, pods }, signal))) return undefined;
  const getsDisks = getsNewDisks(cluster, bornWith(children.statefulSet), disks, deps.clock.now());
  const present = children.statefulSet?.spec.replicas ?? 0;
  const coming = diskNames(cluster.metadata.name, cluster.spec.replicas + Number(getsDisks)).slice(present);
  const users = deps.users.of(cluster, replacement?.lineage?.number);
  return {
    cluster,
    children,
    pods,
    disks,
    foreignDisks: await foreignDisks(deps, cluster, coming, signal),
    ...(await classesOf(deps, cluster, disks, getsDisks, signal)),
    store: storeName === undefined ? undefined : views.stores.get(keyOf({ namespace, name: storeName })),
    serving: observeServers(views, cluster),
    tls: tls.kind === 'on' ? tls : undefined,
    users,
    awaitsUsers: isAwaitingUsers({ cluster, service: children.client, pods, users }),
    clients: listClients(cluster, views.clients.byIndex('cluster', key), deps.manages),
    views: withoutMember(answers, memory.removed),
    snapshots: views.snapshots.cache.byIndex('cluster', key),
    policies: views.policies.cache.byIndex('cluster', key),
    related: findRelated(views, key),
    forecast: memory.growth.note(findFullest(cluster, statusesIn(answers)), deps.clock.now()),
    load: polls.versions.ask(cluster, pods),
    settings: deps.settings,
    revisionWrittenAt: memory.revisionWrittenAt,
    waitsFor: memory.waitsFor,
    holderEnded: holderEnded(cluster, views),
    replacement,
    replacers: replacersOf(views, cluster),
    clockAheadMs: deps.client.aheadMs,
  };
}

function observeServers(views: Views, cluster: Live<RaftCluster>): ClusterObserved['serving'] {
  const servers = listServers(views, cluster, keyOf(cluster));
  const isOfServer = ({ metadata }: Live<Pod>) => servers.includes(metadata.labels?.[ARCHIVE_SERVER] ?? '');
  return {
    servers,
    jobs: servers.flatMap((name) => views.jobs.get(keyBeside(cluster, name)) ?? []),
    pods: views.pods.byIndex('cluster', keyOf(cluster)).filter(isOfServer),
  };
}

/**
 * The cluster's disks. Those that an earlier cluster of this name may have left come from the API server, because this
 * one takes over their token and lineage. Undefined while the cache shows one that is deleted.
 */
async function confirmDisks(
  { client, views }: Dependencies,
  cluster: Live<RaftCluster>,
  statefulSet: Live<StatefulSet> | undefined,
  signal: AbortSignal,
): Promise<Live<PersistentVolumeClaim>[] | undefined> {
  const token = bornWith(statefulSet)?.annotations[TOKEN];
  const isOwn = ({ metadata: { annotations } }: Live<PersistentVolumeClaim>) =>
    statefulSet !== undefined && (annotations?.[TOKEN] ?? annotations?.[FORMED] ?? token) === token;
  const disks = await Promise.all(
    views.disks
      .byIndex('cluster', keyOf(cluster))
      .map((disk) => (isOwn(disk) ? disk : readAgain(client, persistentVolumeClaims, disk, signal))),
  );
  return disks.every((disk) => disk !== undefined) ? disks : undefined;
}

/** Whether the caches still show a deleted cluster, or deleted pods of an earlier StatefulSet. */
async function showsDeleted(
  { client }: Dependencies,
  { cluster, children: { statefulSet }, pods }: Pick<ClusterObserved, 'cluster' | 'children' | 'pods'>,
  signal: AbortSignal,
): Promise<boolean> {
  // A StatefulSet for a deleted cluster would create disks that outlive it, and the next cluster would take them over.
  if (!statefulSet && !(await readAgain(client, raftCluster, cluster, signal))) return true;
  const earlier = pods.filter((pod) => {
    const owner = controllerOf(pod);
    return owner !== undefined && owner.uid !== statefulSet?.metadata.uid;
  });
  const found = await Promise.all(earlier.map((pod) => readAgain(client, podType, pod, signal)));
  return found.includes(undefined);
}

/**
 * A removed member ends at once, and answers from before its removal still list it. With them, a cluster that shrinks
 * from two members to one would seem to have lost its majority.
 */
function withoutMember(answers: MemberViews, removed: string | undefined): MemberViews {
  if (removed === undefined) return answers;
  return new Map(
    [...answers].map(([name, view]) => {
      const status = view.status && { ...view.status, members: view.status.members.filter(({ id }) => id !== removed) };
      return [name, { ...view, status }];
    }),
  );
}

/** Whether every member has answered, or has been silent for long enough. */
function allHeard(answers: MemberViews): boolean {
  const heard = ({ status, failures, refusal }: MemberView) =>
    status !== undefined || refusal !== undefined || failures >= SILENT_AFTER;
  return [...answers.values()].every(heard);
}

/** The kind of each of a cluster's objects, and the cache that has it. */
export function partsOf(views: Views): { readonly [P in Part]: ReturnType<typeof part> } {
  return {
    config: part(configMaps, views.configMaps),
    peers: part(services, views.services),
    client: part(services, views.services),
    disruptionBudget: part(podDisruptionBudgets, views.disruptionBudgets),
    networkPolicy: part(networkPolicies, views.networkPolicies),
    statefulSet: part(statefulSets, views.statefulSets),
  };
}

function part<T extends KubeObject>(type: ResourceType<T>, latest: Latest<T>) {
  return { type: type as ResourceType, latest: latest as unknown as Latest<KubeObject> };
}

/**
 * The caches show only objects with the operator's labels. Others of the same name may exist, and the operator must not
 * touch them.
 */
async function childrenOf(
  { client, views }: Dependencies,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<ClusterObserved['children']> {
  const { namespace = '', name } = cluster.metadata;
  const names = clusterNames(name);
  const parts = partsOf(views);
  const found = await Promise.all(
    PARTS.map(async (part) => {
      const { type, latest } = parts[part];
      const ref = { namespace, name: names[part] };
      // An object that spec does not want is looked for in the cache alone.
      const wanted = part !== 'networkPolicy' || cluster.spec.networkPolicy.enabled;
      return [part, latest.get(keyOf(ref)) ?? (wanted ? await client.find(type, ref, { signal }) : undefined)] as const;
    }),
  );
  return Object.fromEntries(found.filter(([, object]) => object !== undefined)) as ClusterObserved['children'];
}

/** Disks of others under the names that new members' disks would get. The caches show only the operator's own. */
async function foreignDisks(
  { client, views }: Dependencies,
  cluster: Live<RaftCluster>,
  coming: readonly string[],
  signal: AbortSignal,
): Promise<string[]> {
  const { namespace = '', name } = cluster.metadata;
  const missing = coming
    .map((disk) => ({ namespace, name: disk }))
    .filter((ref) => views.disks.get(keyOf(ref)) === undefined);
  const found = await Promise.all(missing.map((ref) => client.find(persistentVolumeClaims, ref, { signal })));
  return found.flatMap((disk) => (disk && disk.metadata.labels?.[CLUSTER] !== name ? [disk.metadata.name] : []));
}

/** A StorageClass that the operator may not read, as when it is limited to one namespace, is left to the API server. */
async function classesOf(
  { client }: Dependencies,
  cluster: Live<RaftCluster>,
  disks: readonly Live<PersistentVolumeClaim>[],
  getsDisks: boolean,
  signal: AbortSignal,
): Promise<Pick<ClusterObserved, 'mayGrow' | 'missingClasses'>> {
  const small = classesToGrow({ cluster, disks, size: cluster.status?.size ?? cluster.spec.replicas });
  const waitedFor = disks.filter(isUnbound).flatMap(({ spec }) => spec.storageClassName || []);
  const { storageClassName } = cluster.spec.storage;
  if (getsDisks && storageClassName) waitedFor.push(storageClassName);
  const mayGrow = new Map<string, boolean>();
  const missingClasses = new Set<string>();
  const lookups = [...new Set([...small, ...waitedFor])].map(async (name) => {
    try {
      const type = await client.find(storageClasses, { name }, { signal });
      if (type === undefined) missingClasses.add(name);
      else mayGrow.set(name, type.allowVolumeExpansion === true);
    } catch (error) {
      if (!isApiRefusal(error)) throw error;
    }
  });
  await Promise.all(lookups);
  return { mayGrow, missingClasses };
}
