/** RaftCluster: a Raft cluster and everything that it runs on. */

import * as Type from 'typebox';
import { archiveKey, checksum } from './archive.ts';
import { clientService } from './client-service.ts';
import type { RaftClusterStatus } from './cluster-status.ts';
import { type EngineType, engine } from './engine.ts';
import { external, isProduct, type Product } from './external.ts';
import { inheritedMetadata } from './inherited-metadata.ts';
import type { Resource } from './meta.ts';
import { networkPolicy } from './network.ts';
import { podTemplate } from './pod.ts';
import { cronFields } from './scheduled.ts';
import {
  atLeastMebibytes,
  choice,
  count,
  flag,
  integer,
  nameOf,
  quantity,
  type Rule,
  rules,
  withoutTransitions,
} from './schema.ts';
import { tlsSpec } from './tls.ts';

export type {
  Alarm,
  ClusterOperation,
  MemberState,
  MemberStatus,
  QuorumLoss,
  RaftClusterStatus,
} from './cluster-status.ts';

import { allowedClients } from './client.ts';

export type { EngineType } from './engine.ts';

/**
 * Longest name of a cluster. It is the StatefulSet's name, the start of its Services' names and the value of a label,
 * so it is a DNS label that starts with a letter, with room for `-client` and the pods' ordinals and revision hashes.
 */
export const maxClusterName = 40;
export const clusterNamePattern = '^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$';

const storage = Type.Object(
  {
    size: quantity(
      "The size of each member's volume, such as 10Gi. At least 16Mi. With a smaller size than before, each member gets a new volume.",
      {
        ...rules({
          rule: atLeastMebibytes(16),
          message: 'spec.storage.size must be at least 16Mi: the volume holds the log and two snapshots of all data',
        }),
      },
    ),
    storageClassName: Type.Optional(
      nameOf(
        'The StorageClass of the volumes. If you change it, each member gets a new volume. Default: the default StorageClass of the Kubernetes cluster.',
      ),
    ),
    retention: Type.Object(
      {
        whenScaled: choice(
          ['Retain', 'Delete'],
          'What happens to the volume of a member that is removed. Retain: the volume is kept. Delete: it is deleted with its data.',
          {
            default: 'Retain',
          },
        ),
        whenDeleted: choice(
          ['Retain', 'Delete'],
          'What happens to the volumes when the RaftCluster is deleted. Retain: they are kept, and a new RaftCluster with the same name uses them again. Delete: they are deleted with their data.',
          {
            default: 'Retain',
          },
        ),
      },
      { description: 'Whether volumes are kept when members no longer use them.', default: {} },
    ),
  },
  { description: 'The volume of each member.' },
);

export const defaultLog = { snapshotThreshold: 8192, trailingLogs: 10_240 } as const;

const log = Type.Object(
  {
    snapshotThreshold: integer('The number of log entries after which a member saves the next snapshot.', {
      minimum: 1,
      maximum: 1_000_000_000,
      default: defaultLog.snapshotThreshold,
    }),
    snapshotPeriodSeconds: integer(
      'The interval at which members check whether snapshotThreshold is reached, in seconds. 0: after every entry. This is for the engine Embedded only: etcd always checks after every entry.',
      { minimum: 0, maximum: 86_400, default: 120 },
    ),
    trailingLogs: integer(
      'The number of log entries that members keep after a snapshot. A member that is further behind than that is sent the whole snapshot.',
      { minimum: 0, maximum: 1_000_000_000, default: defaultLog.trailingLogs },
    ),
  },
  {
    description:
      'When members save snapshots to their own volumes, and how much log they keep. These snapshots are not backups. etcd keeps its log in memory. So while snapshotThreshold and trailingLogs both have their defaults, the engine Etcd uses a lower number for both: 2 for each MiB of the quota, from 500 to 5000.',
    default: {},
  },
);

const bootstrap = Type.Object(
  {
    restore: Type.Object(
      {
        storeName: nameOf('The RaftSnapshotStore with the archive.'),
        key: archiveKey(
          "The key of the archive in the store, without the store's prefix.",
          'spec.bootstrap.restore.key',
        ),
        checksum: Type.Optional(
          checksum('The SHA-256 checksum of the archive, in hex. An archive with another checksum is rejected.'),
        ),
        until: Type.Optional({
          ...count('The revision of the data that the members start with. Default: the newest one in the archive.'),
          minimum: 1,
        }),
        firstRevision: Type.Optional({
          ...count(
            'The revision at which the cluster begins. It must be above all that clients have seen. Default: a billion above that of the data.',
          ),
          minimum: 2,
        }),
        changes: Type.Optional(
          archiveKey(
            'The folder in the store with the archived changes that lead from the archive to the revision in until. Default: none are read.',
            'spec.bootstrap.restore.changes',
          ),
        ),
      },
      {
        description: 'The archive with the data that all members start with.',
        ...rules({
          rule: '!has(self.changes) || has(self.until)',
          message: 'spec.bootstrap.restore.until is required with changes: name the last revision to restore',
          reason: 'FieldValueRequired',
        }),
      },
    ),
  },
  { description: 'The data that a new cluster starts with. Usually set by a RaftRestore. Default: no data.' },
);

const autoRestore = Type.Object(
  {
    storeName: nameOf(
      'The RaftSnapshotStore in which the operator looks for backups with the name of this cluster. It also looks in the stores in which its policies keep snapshots or copies. It only offers a backup from another store of the namespace.',
    ),
    mode: choice(
      ['Automatic', 'Confirm'],
      'What happens if a store has a backup. Automatic restores its last moment. Confirm waits until you create a RaftRestore.',
      { default: 'Automatic' },
    ),
    whenEmpty: Type.Optional(
      choice(
        ['Start', 'Wait'],
        'What happens if no store has a backup. Start starts the cluster empty, unless the seed of the CA shows an earlier cluster. With Wait, no member starts. Default: Start.',
      ),
    ),
  },
  {
    description:
      'The store that gives this cluster its data back when it is created again without disks. It has no effect on a cluster that has started, or that has spec.bootstrap. Default: if a store of its namespace has backups of it, a new cluster waits until you restore one, or accept their loss.',
  },
);

export const usualReplicas = 3;

const replicas = integer(
  'The number of voting members. Choose an odd number: four members survive no more failures than three. 0 hibernates the cluster, and keeps its volumes.',
  { minimum: 0, maximum: 9, default: usualReplicas },
);

const maintenanceWindow = Type.Object(
  {
    ...cronFields('When the window opens', 'spec.maintenanceWindow'),
    durationMinutes: integer('The length of the window, in minutes.', { minimum: 10, maximum: 10_080, default: 60 }),
  },
  {
    description:
      'The time window in which members may be restarted after an update of the operator. Default: at any time. Changes to spec and repairs do not wait for this window. A member that they replace also gets the update. When the window closes, the remaining members wait for the next one.',
  },
);

const members = {
  replicas,
  engine,
  storage,
  log,
  tls: tlsSpec,
  podTemplate: Type.Optional(
    podTemplate(
      "Extra settings for the pods of this cluster: its members, and the Jobs that work for them. These are merged with the operator's defaults for all pods: maps are merged, lists are replaced.",
    ),
  ),
  inheritedMetadata: Type.Optional(
    inheritedMetadata('this cluster, such as pods, claims, Services, Secrets, Jobs, snapshots and restore tests'),
  ),
  networkPolicy,
  clientService: Type.Optional(clientService),
  maintenanceWindow: Type.Optional(maintenanceWindow),
  endLeasesOnRestore: Type.Optional(
    flag(
      'Which leases a restore, an undo or a recovery ends, so that no former leader finds its lock again. Their keys are deleted. true: all. false: only those that lose or gain a key. Default: also those of up to ten minutes, except in a move or a clone. A restore in place spares those that still live with the same keys.',
    ),
  ),
  paused: flag('Whether the operator stops changing anything in this cluster. Members keep running.', false),
};

export const clusterSpec = Type.Object(
  {
    ...members,
    storage: Type.Optional({ ...storage, description: 'The volume of each member. Required, unless external is set.' }),
    bootstrap: Type.Optional(bootstrap),
    autoRestore: Type.Optional(autoRestore),
    allowedClients: Type.Optional(allowedClients),
    external: Type.Optional(external),
  },
  {
    description: 'The desired state of the cluster.',
    ...rules(
      {
        rule: 'has(self.storage) || has(self.external)',
        message: "spec.storage is required: set the size of each member's volume, such as storage: {size: 10Gi}",
        fieldPath: '.storage',
        reason: 'FieldValueRequired',
      },
      {
        rule: '!has(self.external) || (!has(self.storage) && !has(self.bootstrap))',
        message:
          'spec.external is for members that this operator does not run: remove spec.storage and spec.bootstrap, which are for new members',
        fieldPath: '.external',
      },
      {
        rule: '!has(self.external) || !has(self.clientService)',
        message:
          'spec.clientService has no effect with spec.external, for which the operator creates no Service: remove it',
        fieldPath: '.clientService',
      },
      {
        rule: '!has(self.external) || !has(self.autoRestore)',
        message:
          'spec.autoRestore has no effect with spec.external, whose members the operator does not start: remove it',
        fieldPath: '.autoRestore',
      },
      {
        rule: '!has(self.external) || !has(self.endLeasesOnRestore)',
        message:
          'spec.endLeasesOnRestore has no effect with spec.external, whose data the operator does not replace: remove it',
        fieldPath: '.endLeasesOnRestore',
      },
      {
        rule: '!has(self.external) || !has(self.allowedClients)',
        message:
          'spec.allowedClients has no effect with spec.external, whose users the operator does not change: remove it',
        fieldPath: '.allowedClients',
      },
      {
        rule: 'has(self.external) == has(oldSelf.external)',
        message: 'spec.external cannot be added to or removed from a RaftCluster: create another RaftCluster instead',
        fieldPath: '.external',
        reason: 'FieldValueForbidden',
      },
    ),
  },
);

const isFormed = '(has(self.status) && has(self.status.formed) && self.status.formed)';
const bothHave = (field: string) => `has(self.spec.${field}) && has(oldSelf.spec.${field})`;
const oneHas = (field: string) => `has(self.spec.${field}) != has(oldSelf.spec.${field})`;
const archive = 'self.spec.bootstrap.restore';

/**
 * Fields that cannot change once the cluster holds data. Until then, users may correct a typo. These rules are at the
 * root of the object because they read its status: the API server checks them with the status from before the change.
 */
export const clusterChanges: readonly Rule[] = [
  {
    rule: [
      `(!(${oneHas('bootstrap')}) && (!has(self.spec.bootstrap) || self.spec.bootstrap == oldSelf.spec.bootstrap))`,
      // No member has started, as when the named archive cannot be read.
      `(${bothHave('bootstrap')} && !${isFormed} && !has(self.status.restoredFrom) && !has(self.status.clusterId))`,
      // The restore is done. Manifests in Git may leave the field out, or have it again.
      `(${isFormed} && !has(self.spec.bootstrap))`,
      `(${isFormed} && has(self.status.restoredFrom) && ${archive}.storeName == self.status.restoredFrom.storeName && ${archive}.key == self.status.restoredFrom.key)`,
    ].join(' || '),
    message:
      'spec.bootstrap cannot change once members have started from it: create another RaftCluster to start from another archive',
    fieldPath: '.spec.bootstrap',
    reason: 'FieldValueForbidden',
  },
];

/** The spec of a cluster that a restore will create: everything but where its data come from. */
export const newClusterSpec = withoutTransitions(
  Type.Object(members, {
    description:
      'The spec of the new RaftCluster. It takes every field but allowedClients, autoRestore, bootstrap and external.',
  }),
);

export type NewClusterSpec = Type.Static<typeof newClusterSpec>;
type Written = Type.Static<typeof clusterSpec>;

/** The spec of a cluster whose members this operator runs. */
export type RaftClusterSpec = NewClusterSpec & Pick<Written, 'bootstrap' | 'autoRestore' | 'allowedClients'>;
export type RaftCluster = Resource<'RaftCluster', RaftClusterSpec, RaftClusterStatus>;

/**
 * A RaftCluster whose members this operator does not run. It lacks the fields by which members are created and changed,
 * so the type checker keeps it from code that does that.
 */
export type ExternalCluster = Resource<
  'RaftCluster',
  Required<Pick<Written, 'external'>> & Pick<Written, 'podTemplate' | 'inheritedMetadata' | 'paused' | 'replicas'>,
  RaftClusterStatus
>;
/** Any RaftCluster. Its data can be read, whether or not this operator runs the members. */
export type AnyCluster = RaftCluster | ExternalCluster;

export const isExternal = (cluster: AnyCluster): cluster is ExternalCluster => 'external' in cluster.spec;
/** A cluster that is neither own nor external was written by a newer version with more fields. It is left alone. */
export const isOwn = (cluster: AnyCluster): cluster is RaftCluster => 'storage' in cluster.spec;
export const engineOf = (cluster: AnyCluster): EngineType | Product =>
  isExternal(cluster) ? cluster.spec.external.engine : cluster.spec.engine.type;
/** Undefined unless it is a cluster of Vault, Nomad or Consul. */
export function productOf(cluster: AnyCluster | undefined): Product | undefined {
  const engine = cluster && engineOf(cluster);
  return isProduct(engine) ? engine : undefined;
}
/** Undefined unless its members speak etcd's protocol. */
export function engineTypeOf(cluster: AnyCluster | undefined): EngineType | undefined {
  const engine = cluster && engineOf(cluster);
  return isProduct(engine) ? undefined : engine;
}
export const hibernates = (cluster: AnyCluster): boolean => !isExternal(cluster) && cluster.spec.replicas === 0;
/** The desired number of members; for an external cluster, the number that it has. */
export const wantedMembers = (cluster: AnyCluster): number =>
  isExternal(cluster) ? (cluster.status?.size ?? 1) : cluster.spec.replicas;

/** The default of etcd, and of Raftsman's own engine. */
const DEFAULT_QUOTA_BYTES = 2 * 1024 ** 3;

/** The size of the data in bytes above which members refuse writes, as far as spec says it. */
export function quotaOf({ spec }: { readonly spec: Pick<NewClusterSpec, 'engine'> | ExternalCluster['spec'] }): number {
  // The operator does not set the quota of an external cluster. If its members do not report one, no limit is known.
  if ('external' in spec) return Number.POSITIVE_INFINITY;
  const { engine } = spec;
  const flag = Number(engine.flags?.['quota-backend-bytes']);
  return engine.quotaBytes ?? (flag > 0 ? flag : DEFAULT_QUOTA_BYTES);
}

/** What the first members start from. Undefined if they start empty, or if that is not decided yet. */
export const firstArchiveOf = ({ spec, status }: RaftCluster) => spec.bootstrap?.restore ?? status?.autoRestore?.from;

/** Whether the members are kept from starting, until it is decided which data they get. */
export const awaitsData = ({ status }: AnyCluster): boolean =>
  status?.autoRestore !== undefined && status.autoRestore.from === undefined;

export const hasLostAllData = ({ status }: AnyCluster): boolean => status?.quorumLoss?.allDataLost === true;

/** A case of `hasLostAllData`, in which the only member still has its files. */
export const hasDamagedData = ({ status }: AnyCluster): boolean => status?.quorumLoss?.damaged === true;
