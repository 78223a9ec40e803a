/** What every controller is given: the API server, its caches, the members' engines, the stores. */

import { clusterKeyOf, type RaftClient } from '../../api/client.ts';
import {
  type AnyCluster,
  awaitsData,
  type EngineType,
  type ExternalCluster,
  firstArchiveOf,
  isExternal,
  isOwn,
  type RaftCluster,
  type RaftClusterStatus,
} from '../../api/cluster.ts';
import type { RaftCompaction, RaftCompactionPolicy } from '../../api/compaction.ts';
import { findCondition } from '../../api/conditions.ts';
import { CLUSTER_CREDENTIALS } from '../../api/external.ts';
import {
  type AnyKind,
  raftClient,
  raftCluster,
  raftCompaction,
  raftCompactionPolicy,
  raftRecovery,
  raftRestore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftSnapshotStore,
} from '../../api/kinds.ts';
import {
  type AnySnapshotPolicy,
  type FleetPolicy,
  isFleet,
  listStoreNames,
  type RaftSnapshotPolicy,
} from '../../api/policy.ts';
import type { RaftRecovery } from '../../api/recovery.ts';
import { type RaftRestore, storeNameIn, storeNameOf, targetName } from '../../api/restore.ts';
import type { RaftSnapshot } from '../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../api/store.ts';
import { describeUnknownFields, known } from '../../api/unknown-fields.ts';
import type { OpenOptions } from '../../archives/stores/open-store.ts';
import type { Store as ArchiveStore, Environment, StoreSpec } from '../../archives/stores/store.ts';
import type { Clock } from '../../base/clock.ts';
import type { Engine } from '../../engines/engine.ts';
import type { Applier } from '../../kube/apply.ts';
import type { EventRecorder, KubeClient } from '../../kube/contract.ts';
import {
  type ConfigMap,
  configMaps,
  type Job,
  jobs,
  networkPolicies,
  type PersistentVolumeClaim,
  type Pod,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  type Secret,
  type StatefulSet,
  secrets,
  services,
  statefulSets,
} from '../../kube/kinds.ts';
import {
  type Key,
  type KubeObject,
  keyBeside,
  keyOf,
  type Live,
  type Manifest,
  type ResourceType,
} from '../../kube/objects.ts';
import { Latest } from '../runtime/latest.ts';
import { partOf } from '../runtime/part.ts';
import type { Manager, Store } from '../runtime/runtime-types.ts';
import { writeStatus } from '../runtime/writes.ts';
import type { UsersState } from './clients/users-state.ts';
import type { ExternalPolls } from './external-members/external-polls.ts';
import type { KeyCounts } from './key-drops/key-counts.ts';
import {
  CHANGES,
  CLUSTER,
  COPIED_BY,
  FLEET,
  listFollowed,
  MANAGED_SELECTOR,
  POLICY,
  RESTORE,
  SNAPSHOT,
  VERIFIED_SNAPSHOT,
} from './labels.ts';
import { listClaims, trimPod } from './pods/pods.ts';
import type { PodSettings } from './pods/restricted.ts';
import type { ArchivedChanges } from './stores/archived-changes.ts';
import { asDeletedIfExpired } from './stores/expired-snapshots.ts';
import { asChecked } from './stores/store-readiness.ts';
import type { TlsStates } from './tls/tls-state.ts';

export interface Dependencies {
  readonly client: KubeClient;
  readonly applier: Applier;
  readonly events: EventRecorder;
  readonly manager: Manager;
  readonly clock: Clock;
  readonly settings: PodSettings;
  readonly views: Views;
  readonly certificates: TlsStates;
  readonly users: UsersState;
  readonly changes: ArchivedChanges;
  readonly keys: KeyCounts;
  /** The members of external clusters. */
  readonly external: ExternalPolls;
  /** Whether this operator watches a namespace, and no other one acts there. */
  manages(namespace: string): boolean;
  /** False for a watched namespace whose objects the caches lack, since the operator may not list them. */
  isReadable(namespace: string): boolean;
  engine(type: EngineType): Engine;
  openStore(spec: StoreSpec, environment: Environment, authorities?: OpenOptions['authorities']): Promise<ArchiveStore>;
  /** Reads a running Job's progress: one GET, whose body it returns. */
  fetchProgress(url: string, signal: AbortSignal, maxBytes?: number): Promise<string>;
  readonly workers: number;
  /** How many clusters replace members at the same time for an update of the operator. */
  readonly clustersAtOnce: number;
  /** How long clusters that cannot write while members are replaced let other clusters begin first. */
  readonly settleMs: number;
  /** One namespace; all of them if absent. */
  readonly namespace?: string;
}

export interface Views {
  /**
   * Clusters whose members this operator runs. No others are in this view, so that code that creates and changes
   * members never sees them.
   */
  readonly clusters: Latest<RaftCluster>;
  /** External clusters: this operator does not run their members. */
  readonly external: Latest<ExternalCluster>;
  readonly stores: Latest<RaftSnapshotStore>;
  readonly snapshots: Latest<RaftSnapshot>;
  /**
   * Policies for one cluster each. Policies that select clusters are in `fleets`, so code that uses this view need not
   * know of them.
   */
  readonly policies: Latest<RaftSnapshotPolicy>;
  readonly fleets: Latest<FleetPolicy>;
  readonly restores: Latest<RaftRestore>;
  readonly recoveries: Latest<RaftRecovery>;
  readonly compactions: Latest<RaftCompaction>;
  readonly compactionPolicies: Latest<RaftCompactionPolicy>;
  readonly clients: Latest<RaftClient>;
  readonly statefulSets: Latest<StatefulSet>;
  readonly services: Latest<Manifest>;
  readonly configMaps: Latest<ConfigMap>;
  readonly disruptionBudgets: Latest<Manifest>;
  /** Secrets with Raftsman's labels. No other Secret is ever kept. */
  readonly secrets: Latest<Secret>;
  /** Secrets with the credentials for external clusters. */
  readonly credentials: Store<Secret>;
  readonly networkPolicies: Latest<Manifest>;
  readonly jobs: Latest<Job>;
  /** Pods of members and of Jobs. */
  readonly pods: Store<Pod>;
  /** Disks of members. */
  readonly disks: Store<PersistentVolumeClaim>;
}

export interface Selections {
  readonly own: { readonly namespace?: string };
  readonly managed: { readonly namespace?: string; readonly labelSelector: string };
}

export function selections(namespace: string | undefined): Selections {
  const own = namespace === undefined ? {} : { namespace };
  return { own, managed: { ...own, labelSelector: MANAGED_SELECTOR } };
}

/** `namespace/value` of a label: an index by what an object belongs to. */
export function byLabel(label: string): (object: Live<KubeObject>) => readonly string[] {
  return ({ metadata }) => {
    const value = metadata.labels?.[label];
    return value === undefined ? [] : [keyOf({ namespace: metadata.namespace ?? '', name: value })];
  };
}

function byName<T extends KubeObject>(nameOf: (object: Live<T>) => string | undefined) {
  return (object: Live<T>): readonly string[] => {
    const name = nameOf(object);
    return name === undefined ? [] : [keyOf({ namespace: object.metadata.namespace ?? '', name })];
  };
}

/**
 * Records on an object what its spec says and this operator does not know (`metadata.unknownFields`). No other code
 * looks for that.
 */
function markUnknownFields<T extends KubeObject>(kind: AnyKind): (object: Live<T>) => Live<T> {
  return (object) => {
    const why = describeUnknownFields(kind, object);
    return why === undefined ? object : { ...object, metadata: { ...object.metadata, unknownFields: why } };
  };
}

/**
 * The reason of `Verified` while a Job or a restore runs for a verification. The operator limits how many run at the
 * same time.
 */
export const PROVING = 'Proving';

/** An index with one value: the snapshots whose verification is running. */
export function isProving(snapshot: Live<RaftSnapshot> | undefined): readonly string[] {
  return findCondition(snapshot?.status?.conditions, 'Verified')?.reason === PROVING ? [PROVING] : [];
}

/** Creates every cache with every index, before a controller asks for one. */
export function createViews(manager: Manager, clock: Clock, namespace?: string): Views {
  const { own, managed } = selections(namespace);
  const latest = <T extends KubeObject>(
    type: ResourceType<T>,
    selection: typeof own,
    indexes: Readonly<Record<string, (object: Live<T>) => readonly string[]>> = {},
    transform?: (object: Live<T>) => Live<T>,
  ) => new Latest(manager.cache(type, { ...selection, indexes, transform }), clock);
  const cluster = byLabel(CLUSTER);
  const clusters = manager.cache(raftCluster as ResourceType<AnyCluster>, {
    ...own,
    indexes: {
      store: (indexed) =>
        isExternal(indexed)
          ? []
          : [firstArchiveOf(indexed), indexed.spec.autoRestore].flatMap((named) =>
              named ? keyBeside(indexed, named.storeName) : [],
            ),
      /** By namespace. */
      awaitsData: (indexed) => (awaitsData(indexed) ? [indexed.metadata.namespace ?? ''] : []),
      /** In all namespaces. */
      clusterId: ({ status }) => (status?.clusterId === undefined ? [] : [status.clusterId]),
    },
    transform: markUnknownFields(raftCluster),
  });
  const policies = manager.cache(raftSnapshotPolicy as ResourceType<AnySnapshotPolicy>, {
    ...own,
    indexes: {
      cluster: byName((policy) => (isFleet(policy) ? undefined : policy.spec.clusterName)),
      store: byName(({ spec }) => spec.storeName),
      /** Also those for copies. */
      anyStore: (policy) => listStoreNames(policy).map((name) => keyBeside(policy, name)),
      fleet: byLabel(FLEET),
    },
    transform: markUnknownFields(raftSnapshotPolicy),
  });
  const isOfOne = (policy: AnySnapshotPolicy): policy is RaftSnapshotPolicy => !isFleet(policy);
  const markSnapshot = markUnknownFields<RaftSnapshot>(raftSnapshot);
  const markUnknown = markUnknownFields<RaftSnapshotStore>(raftSnapshotStore);
  const ofStore = (given: Live<RaftSnapshotStore>) => {
    const store = markUnknown(given);
    // Jobs refuse a spec with unknown fields, and then every restore would fail.
    return store.metadata.unknownFields === undefined
      ? store
      : { ...store, spec: known(raftSnapshotStore, store.spec) };
  };
  return {
    clusters: new Latest(partOf(clusters, isOwn), clock, isOwn),
    external: new Latest(partOf(clusters, isExternal), clock, isExternal),
    stores: latest<RaftSnapshotStore>(
      raftSnapshotStore,
      own,
      { namespace: ({ metadata }) => [metadata.namespace ?? ''] },
      (store) => asChecked(ofStore(store)),
    ),
    snapshots: latest<RaftSnapshot>(
      raftSnapshot,
      own,
      {
        cluster: byName(({ spec }) => spec.clusterName),
        store: byName(({ spec }) => spec.storeName),
        copyOf: byName(({ spec }) => spec.copyOf),
        copiedBy: byLabel(COPIED_BY),
        policy: byLabel(POLICY),
        runningOfFleet: (snapshot) => (snapshot.status?.completionTime === undefined ? byLabel(FLEET)(snapshot) : []),
        proof: isProving,
      },
      (snapshot) => asDeletedIfExpired(markSnapshot(snapshot), clock.now()),
    ),
    policies: new Latest(partOf(policies, isOfOne), clock, isOfOne),
    fleets: new Latest(partOf(policies, isFleet), clock, isFleet),
    restores: latest<RaftRestore>(
      raftRestore,
      own,
      {
        snapshot: byName(({ spec }) => spec.source.snapshotName),
        store: byName(({ spec, status }) => storeNameOf(status?.archive) ?? storeNameIn(spec.source)),
        target: byName(targetName),
      },
      markUnknownFields(raftRestore),
    ),
    recoveries: latest<RaftRecovery>(
      raftRecovery,
      own,
      { cluster: byName(({ spec }) => spec.clusterName) },
      markUnknownFields(raftRecovery),
    ),
    compactions: latest<RaftCompaction>(
      raftCompaction,
      own,
      { cluster: byName(({ spec }) => spec.clusterName), policy: byLabel(POLICY) },
      markUnknownFields(raftCompaction),
    ),
    compactionPolicies: latest<RaftCompactionPolicy>(
      raftCompactionPolicy,
      own,
      { cluster: byName(({ spec }) => spec.clusterName) },
      markUnknownFields(raftCompactionPolicy),
    ),
    clients: latest<RaftClient>(
      raftClient,
      own,
      { cluster: (client) => [clusterKeyOf(client)] },
      markUnknownFields(raftClient),
    ),
    statefulSets: latest<StatefulSet>(statefulSets, managed, { cluster }),
    services: latest<Manifest>(services, managed),
    configMaps: latest<ConfigMap>(configMaps, managed, { cluster }),
    disruptionBudgets: latest<Manifest>(podDisruptionBudgets, managed),
    secrets: latest<Secret>(secrets, managed, { cluster }),
    credentials: manager.cache<Secret>(secrets, { ...own, labelSelector: `${CLUSTER_CREDENTIALS}=true` }),
    networkPolicies: latest<Manifest>(networkPolicies, managed),
    jobs: latest<Job>(jobs, managed, {
      cluster,
      snapshot: byLabel(SNAPSHOT),
      restore: byLabel(RESTORE),
      proof: byLabel(VERIFIED_SNAPSHOT),
      changes: byLabel(CHANGES),
    }),
    pods: manager.cache<Pod>(pods, {
      ...managed,
      indexes: {
        cluster,
        snapshot: byLabel(SNAPSHOT),
        restore: byLabel(RESTORE),
        proof: byLabel(VERIFIED_SNAPSHOT),
        changes: byLabel(CHANGES),
        claim: (pod) => listClaims(pod.spec).map((name) => keyBeside(pod, name)),
        follows: (pod) => listFollowed(pod.metadata.labels).map((name) => keyBeside(pod, name)),
      },
      transform: trimPod,
    }),
    disks: manager.cache<PersistentVolumeClaim>(persistentVolumeClaims, {
      ...managed,
      indexes: { cluster },
    }),
  };
}

/**
 * The same kind, for code that only handles external clusters. Its type lacks the fields by which members are created.
 */
export const externalCluster = raftCluster as unknown as ResourceType<ExternalCluster>;

/** The API server refuses the write (409 Conflict) if the object has changed meanwhile. */
export async function writeClusterStatus(
  { client, views }: Pick<Dependencies, 'client' | 'views'>,
  cluster: Live<AnyCluster>,
  status: RaftClusterStatus,
): Promise<void> {
  if (isExternal(cluster)) await writeStatus(client, externalCluster, views.external, cluster, status);
  else await writeStatus(client, raftCluster, views.clusters, cluster, status);
}

/** The cluster of this key, own or external. */
export function anyCluster({ clusters, external }: Views, key: Key): Live<AnyCluster> | undefined {
  return clusters.get(key) ?? external.get(key);
}

/** All clusters, own and external. */
export function allClusters({ clusters, external }: Views): readonly Live<AnyCluster>[] {
  return [...clusters.cache.list(), ...external.cache.list()];
}
