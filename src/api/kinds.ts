/** The kinds: how the API server serves each, and the schema that its type, defaults and CRD come from. */
import type { TSchema } from 'typebox';
import { clientSpec, clientStatus, type RaftClient } from './client.ts';
import { clusterChanges, clusterNamePattern, clusterSpec, maxClusterName, type RaftCluster } from './cluster.ts';
import { clusterStatus } from './cluster-status.ts';
import {
  compactionPolicySpec,
  compactionPolicyStatus,
  compactionSpec,
  compactionStatus,
  type RaftCompaction,
  type RaftCompactionPolicy,
} from './compaction.ts';
import { group, type Resource, servedVersion } from './meta.ts';
import { plainNamePattern } from './names.ts';
import { policySpec, policyStatus, type RaftSnapshotPolicy } from './policy.ts';
import { type RaftRecovery, recoverySpec, recoveryStatus } from './recovery.ts';
import { type RaftRestore, restoreSpec, restoreStatus } from './restore.ts';
import { maxPolicyName } from './scheduled.ts';
import { fillDefaults, type Rule } from './schema.ts';
import { maxRunName, type RaftSnapshot, snapshotSpec, snapshotStatus } from './snapshot.ts';
import { type RaftSnapshotStore, storeSpec, storeStatus } from './store.ts';

interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'date';
  readonly jsonPath: string;
  readonly description: string;
  /** 0 shows always, 1 with `-o wide` only. */
  readonly priority?: 0 | 1;
}

/** A kind, in the terms of the API server. */
export interface KindDefinition<T extends Resource<string, unknown, unknown>> {
  readonly group: typeof group;
  readonly version: typeof servedVersion;
  readonly kind: T['kind'];
  readonly plural: string;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly namespaced: true;
  readonly description: string;
  readonly spec: TSchema;
  readonly status: TSchema;
  /** Rules on the whole object; they may look at `self.metadata.name`. */
  readonly rules: readonly Rule[];
  /** Without `-o wide`, they fit 100 characters. The first three never move: scripts find them by position. */
  readonly columns: readonly Column[];
  readonly selectableFields: readonly string[];
  readonly scale?: {
    readonly specReplicasPath: string;
    readonly statusReplicasPath: string;
    readonly labelSelectorPath: string;
  };
  /** Never set: carries the type only. */
  readonly shape?: T;
}

const age: Column = {
  name: 'Age',
  type: 'date',
  jsonPath: '.metadata.creationTimestamp',
  description: 'The time since the object was created.',
};

const condition = (
  type: string,
  field: 'status' | 'reason' | 'message',
  name: string,
  description: string,
  priority: 0 | 1 = 0,
): Column => ({
  name,
  type: 'string',
  jsonPath: `.status.conditions[?(@.type=="${type}")].${field}`,
  description,
  priority,
});

const column = (
  name: string,
  type: Column['type'],
  jsonPath: string,
  description: string,
  priority: 0 | 1 = 0,
): Column => ({
  name,
  type,
  jsonPath,
  description,
  priority,
});

/** The first field that exists counts: a status that an earlier release wrote has only the second. */
const either = (parent: string, field: string, older: string): string => `.status${parent}['${field}','${older}']`;

const namedLabel = (max: number, why: string): Rule => ({
  rule: `self.metadata.name.matches('${plainNamePattern}') && self.metadata.name.size() <= ${max}`,
  message: `metadata.name must have at most ${max} lower-case letters, digits and hyphens: ${why}`,
});

export const raftCluster: KindDefinition<RaftCluster> = {
  group,
  version: servedVersion,
  kind: 'RaftCluster',
  plural: 'raftclusters',
  singular: 'raftcluster',
  shortNames: ['raft'],
  namespaced: true,
  description:
    'A RaftCluster is a Raft cluster with its members, volumes and Services. To back it up, create a RaftSnapshotPolicy, or a RaftSnapshot for a single backup.',
  spec: clusterSpec,
  status: clusterStatus,
  rules: [
    {
      rule: `self.metadata.name.matches('${clusterNamePattern}')`,
      message: `metadata.name must begin with a letter, and have at most ${maxClusterName} lower-case letters, digits and hyphens: Services and pods are named after it`,
    },
    ...clusterChanges,
  ],
  columns: [
    condition('Ready', 'status', 'Ready', 'Whether all members serve clients.'),
    column(
      'Members',
      'string',
      '.status.membersReady',
      'The number of members that serve clients, out of the desired number.',
    ),
    column('Leader', 'string', '.status.leader', 'The name of the leader.'),
    column('Health', 'string', '.status.health.state', 'Healthy, Changing by itself, Hibernated, NeedsYou or Down.'),
    column(
      'Last-Snapshot',
      'date',
      '.status.lastSnapshot.time',
      'The time since the last successful snapshot. If the cluster has policies, only snapshots in their stores count.',
    ),
    // A column of type date prints ages, and `<invalid>` for times in the future.
    column('Next-Snapshot', 'string', '.status.nextSnapshotTime', 'The time when the next snapshot is due.', 1),
    age,
    condition(
      'Progressing',
      'reason',
      'Progress',
      'The change that is being carried out, or what it is waiting for.',
      1,
    ),
    column('Revision', 'integer', '.status.revision', 'The current revision of the data.', 1),
    column('Version', 'string', '.status.version', 'The version of the members.', 1),
    column('Operator', 'string', '.status.operator', 'The operator that manages the cluster.', 1),
    column('Size', 'string', either('', 'dataSize', 'sizeBytes'), 'The size of the data in the largest member.', 1),
    column('Why', 'string', '.status.health.summary', 'What is wrong or changing.'),
    column('Next-Step', 'string', '.status.health.command', 'What to type, if the cluster needs you.', 1),
  ],
  selectableFields: [],
  scale: {
    specReplicasPath: '.spec.replicas',
    statusReplicasPath: '.status.replicas',
    labelSelectorPath: '.status.selector',
  },
};

export const raftSnapshotStore: KindDefinition<RaftSnapshotStore> = {
  group,
  version: servedVersion,
  kind: 'RaftSnapshotStore',
  plural: 'raftsnapshotstores',
  singular: 'raftsnapshotstore',
  shortNames: ['rsstore'],
  namespaced: true,
  description:
    'A RaftSnapshotStore is a place for snapshots: a bucket in S3 or Google Cloud Storage, a container in Azure Blob Storage, or a volume. Each snapshot is stored as one file, its archive.',
  spec: storeSpec,
  status: storeStatus,
  rules: [namedLabel(63, 'the name is also used as a label')],
  columns: [
    condition('Ready', 'status', 'Ready', 'Whether the store can be used.'),
    condition('Ready', 'reason', 'Reason', 'The reason for Ready.'),
    column('Bucket', 'string', '.spec.s3.bucket', 'The bucket in S3.'),
    column('Claim', 'string', '.spec.volume.claimName', 'The PersistentVolumeClaim.'),
    column('Archives', 'integer', '.status.archives.count', 'The number of archives of this namespace in the store.'),
    column('Newest', 'date', '.status.archives.newestTime', 'The time since the newest of these archives was taken.'),
    age,
    column(
      'Size',
      'string',
      either('.archives', 'size', 'bytes'),
      'The size of these archives and of archived changes.',
      1,
    ),
    column('Endpoint', 'string', '.spec.s3.endpoint', 'The URL of the S3 server.', 1),
    column('Changes', 'string', either('.archives', 'changesSize', 'changesBytes'), 'The size of archived changes.', 1),
  ],
  selectableFields: [],
};

export const raftSnapshot: KindDefinition<RaftSnapshot> = {
  group,
  version: servedVersion,
  kind: 'RaftSnapshot',
  plural: 'raftsnapshots',
  singular: 'raftsnapshot',
  shortNames: ['rsnap'],
  namespaced: true,
  description:
    'A RaftSnapshot takes one snapshot of a RaftCluster and stores it in a RaftSnapshotStore. It runs once: to take another snapshot, create a RaftSnapshot with another name.',
  spec: snapshotSpec,
  status: snapshotStatus,
  rules: [namedLabel(maxRunName, 'Jobs are named after it')],
  columns: [
    column('Cluster', 'string', '.spec.clusterName', 'The RaftCluster.'),
    condition('Complete', 'status', 'Complete', 'Whether the whole archive is in its store.'),
    condition('Complete', 'reason', 'Reason', 'The current step, or the result.'),
    column('Progress', 'integer', '.status.progress.percent', 'The progress, in percent.'),
    column('Revision', 'integer', '.status.revision', 'The revision of the data in the archive.', 1),
    column('Size', 'string', either('', 'size', 'sizeBytes'), 'The size of the archive.'),
    condition('Deleting', 'reason', 'Deleting', 'Why a deleted RaftSnapshot and its archive still exist.', 1),
    condition(
      'Verified',
      'status',
      'Verified',
      'Whether the archive was verified successfully after it was taken. Unknown: the verification is not finished.',
    ),
    column(
      'Problem',
      'string',
      '.status.conditions[?(@.status=="False")].reason',
      'Why it has failed, or why its archive is of no use, as when it is missing, cold or without its encryption key.',
    ),
    column('Copy-Of', 'string', '.spec.copyOf', 'The RaftSnapshot that this one is a copy of.', 1),
    column('Kept-For', 'string', '.status.keptFor', "The fields of its policy's retention that keep it.", 1),
    age,
    column('Store', 'string', '.spec.storeName', 'The RaftSnapshotStore.', 1),
    column('Keys', 'integer', '.status.keys', 'The number of keys in the archive.'),
    column('Key', 'string', '.status.key', 'The key of the archive in the store.', 1),
    column(
      'Taken',
      'date',
      // The first value counts. A copy has the time of its data in the annotation, and the time of copying in its
      // status.
      ".*['annotations.raftsman\\.dev/taken-at','completionTime']",
      'The time since the snapshot ended. For a copy: since its original ended.',
    ),
    column('Lacks-Key', 'string', '.status.lackingKeyId', 'The encryption key that it needs, if none opens it.', 1),
  ],
  selectableFields: ['.spec.clusterName', '.spec.storeName'],
};

export const raftSnapshotPolicy: KindDefinition<RaftSnapshotPolicy> = {
  group,
  version: servedVersion,
  kind: 'RaftSnapshotPolicy',
  plural: 'raftsnapshotpolicies',
  singular: 'raftsnapshotpolicy',
  shortNames: ['rsp'],
  namespaced: true,
  description: 'A RaftSnapshotPolicy takes snapshots of a RaftCluster on a schedule, and deletes old ones.',
  spec: policySpec,
  status: policyStatus,
  rules: [namedLabel(maxPolicyName, 'its snapshots are named after it')],
  columns: [
    column('Cluster', 'string', '.spec.clusterName', 'The RaftCluster.'),
    column('Schedule', 'string', '.spec.schedule', 'The schedule for snapshots.'),
    column('Time-Zone', 'string', '.spec.timeZone', 'The time zone of the schedule.'),
    column('Suspend', 'string', '.spec.suspend', 'Whether the policy starts no new snapshots.', 1),
    condition('Ready', 'status', 'Ready', 'Whether the policy is active.', 1),
    condition('Ready', 'reason', 'Reason', 'Scheduled, or why the policy starts nothing.'),
    column('Last-Success', 'date', '.status.lastSuccessfulTime', 'The time since the last successful snapshot.'),
    column('Next', 'string', '.status.nextScheduleTime', 'The time when the next snapshot is due.', 1),
    column(
      'Failures',
      'integer',
      '.status.consecutiveFailures',
      'The number of snapshots that have failed since the last successful one.',
    ),
    column(
      'Last-Proof',
      'date',
      '.status.verification.lastTime',
      'The time since an archive was last verified successfully.',
      1,
    ),
    age,
    column('Store', 'string', '.spec.storeName', 'The RaftSnapshotStore.', 1),
    column('Last-Snapshot', 'string', '.status.lastSnapshotName', 'The last RaftSnapshot that was started.', 1),
    column(
      'Clusters',
      'integer',
      '.status.clusters.matching',
      'The number of RaftClusters that the policy selects by their labels.',
      1,
    ),
    column('Backed-Up', 'integer', '.status.clusters.backedUp', 'The number of them whose last snapshot succeeded.', 1),
    column('At-Risk', 'string', '.status.changes.atRisk', 'The period whose changes may not be in the store yet.'),
    column(
      'Any-Moment-Since',
      'string',
      either('.changes', 'earliestMoment', 'anyMomentSince'),
      'The earliest moment that can be restored.',
      1,
    ),
    column('Gaps', 'integer', '.status.changes.gaps', 'The number of periods since then whose changes are missing.', 1),
  ],
  selectableFields: ['.spec.clusterName', '.spec.storeName'],
};

export const raftRestore: KindDefinition<RaftRestore> = {
  group,
  version: servedVersion,
  kind: 'RaftRestore',
  plural: 'raftrestores',
  singular: 'raftrestore',
  shortNames: ['rrestore'],
  namespaced: true,
  description:
    'A RaftRestore creates a new RaftCluster from a snapshot, replaces the data of an existing one, or puts some keys or objects back into it. It verifies what it restores before it changes anything, and compares the data of all members with it afterwards. It runs once: to try again, create a RaftRestore with another name.',
  spec: restoreSpec,
  status: restoreStatus,
  rules: [namedLabel(maxRunName, 'Jobs are named after it')],
  columns: [
    column('Target', 'string', ".spec.target.*['name','clusterName']", 'The RaftCluster that gets the data.'),
    condition('Verified', 'status', 'Verified', 'Whether the archive was verified successfully.'),
    condition('Complete', 'status', 'Complete', 'Whether the data were restored, and match the archive.'),
    condition('Complete', 'reason', 'Reason', 'The current step, or the result.'),
    column('Progress', 'integer', '.status.progress.percent', 'The progress, in percent.', 1),
    column('Revision', 'integer', '.status.archive.revision', 'The revision that is restored.', 1),
    column('Undo-Until', 'string', '.status.replacement.undoUntil', 'Until when it can be undone.', 1),
    age,
    column('Snapshot', 'string', '.spec.source.snapshotName', 'The RaftSnapshot that is restored.', 1),
    column('Keys', 'integer', '.status.restored.keys', 'The number of restored keys.', 1),
    column('Scope', 'string', '.status.scope', 'What is restored: all data, or some keys or objects.'),
  ],
  selectableFields: [],
};

export const raftRecovery: KindDefinition<RaftRecovery> = {
  group,
  version: servedVersion,
  kind: 'RaftRecovery',
  plural: 'raftrecoveries',
  singular: 'raftrecovery',
  shortNames: ['rrec'],
  namespaced: true,
  description:
    'A RaftRecovery brings back a RaftCluster that has lost the majority of its members, with the data of a member that is left. It first says what may be lost, and changes nothing until you accept that. It runs once: for another loss, create a RaftRecovery with another name.',
  spec: recoverySpec,
  status: recoveryStatus,
  rules: [namedLabel(maxRunName, 'objects that refer to it have no room for a longer name')],
  columns: [
    column('Cluster', 'string', '.spec.clusterName', 'The RaftCluster.'),
    column('State', 'string', '.status.state', 'The current step, or the result.'),
    column('Best', 'string', '.status.best', 'The member whose data the cluster goes on with.'),
    column('May-Lose', 'string', '.status.mayLose', 'How much may be lost at most.'),
    column('Acknowledge', 'string', '.status.acknowledge', 'The value for spec.acknowledge.'),
    age,
    condition('Complete', 'message', 'Message', 'What happens now, and what to do.'),
  ],
  selectableFields: ['.spec.clusterName'],
};

export const raftCompaction: KindDefinition<RaftCompaction> = {
  group,
  version: servedVersion,
  kind: 'RaftCompaction',
  plural: 'raftcompactions',
  singular: 'raftcompaction',
  shortNames: ['rcomp'],
  namespaced: true,
  description:
    'A RaftCompaction deletes old revisions of a RaftCluster, and defragments its members. It runs once: to run it again, create a RaftCompaction with another name.',
  spec: compactionSpec,
  status: compactionStatus,
  rules: [namedLabel(maxRunName, 'objects that refer to it have no room for a longer name')],
  columns: [
    column('Cluster', 'string', '.spec.clusterName', 'The RaftCluster.'),
    condition('Complete', 'status', 'Complete', 'Whether the compaction succeeded.'),
    condition('Complete', 'reason', 'Reason', 'The current step, or the result.'),
    column('Compacted', 'integer', '.status.compactedRevision', 'The oldest revision that can still be read.'),
    column(
      'Reclaimed',
      'string',
      either('', 'reclaimed', 'reclaimedBytes'),
      'The space that was freed in all members together.',
    ),
    age,
    column('Revision', 'integer', '.status.revision', 'The newest revision when the compaction began.', 1),
    condition('Complete', 'message', 'Message', 'A description of the current step, or of the result.', 1),
  ],
  selectableFields: ['.spec.clusterName'],
};

export const raftCompactionPolicy: KindDefinition<RaftCompactionPolicy> = {
  group,
  version: servedVersion,
  kind: 'RaftCompactionPolicy',
  plural: 'raftcompactionpolicies',
  singular: 'raftcompactionpolicy',
  shortNames: ['rcp'],
  namespaced: true,
  description:
    'A RaftCompactionPolicy deletes old revisions of a RaftCluster on a schedule, and defragments its members.',
  spec: compactionPolicySpec,
  status: compactionPolicyStatus,
  rules: [namedLabel(maxPolicyName, 'its compactions are named after it')],
  columns: [
    column('Cluster', 'string', '.spec.clusterName', 'The RaftCluster.'),
    column('Schedule', 'string', '.spec.schedule', 'The schedule for compactions.'),
    column('Time-Zone', 'string', '.spec.timeZone', 'The time zone of the schedule.'),
    column('Suspend', 'string', '.spec.suspend', 'Whether the policy starts no new compactions.', 1),
    condition('Ready', 'status', 'Ready', 'Whether the policy is active.', 1),
    condition('Ready', 'reason', 'Reason', 'Scheduled, or why the policy starts nothing.'),
    column('Last-Success', 'date', '.status.lastSuccessfulTime', 'The time since the last successful compaction.'),
    column('Next', 'string', '.status.nextScheduleTime', 'The time when the next compaction is due.', 1),
    column(
      'Failures',
      'integer',
      '.status.consecutiveFailures',
      'The number of compactions that have failed since the last successful one.',
    ),
    age,
    column('Keep-Revisions', 'integer', '.spec.keepRevisions', 'The number of revisions that are kept.', 1),
    column('Keep-Seconds', 'integer', '.spec.keepSeconds', 'The age up to which revisions are kept, in seconds.', 1),
    column('Last-Compaction', 'string', '.status.lastCompactionName', 'The last RaftCompaction that was started.', 1),
  ],
  selectableFields: ['.spec.clusterName'],
};

export const raftClient: KindDefinition<RaftClient> = {
  group,
  version: servedVersion,
  kind: 'RaftClient',
  plural: 'raftclients',
  singular: 'raftclient',
  shortNames: ['rcl'],
  namespaced: true,
  description:
    'A RaftClient gives an application its own user in a RaftCluster, and a Secret with the name of the RaftClient.',
  spec: clientSpec,
  status: clientStatus,
  rules: [
    {
      rule: "!self.metadata.name.matches('-(root|ca|(server|peer|client|operator|carried)-tls)$')",
      message:
        'metadata.name must not end like the Secrets of a RaftCluster, such as -root, -ca or -client-tls: its own Secret gets this name',
    },
  ],
  columns: [
    column('Cluster', 'string', '.spec.cluster.name', 'The RaftCluster.'),
    condition('Ready', 'status', 'Ready', 'Whether the Secret works.'),
    condition('Ready', 'reason', 'Reason', 'Why the Secret works, or does not.'),
    column('Authentication', 'string', '.spec.authentication', 'How members recognize the application.'),
    age,
    column('User', 'string', '.status.user', 'The name of its user in the cluster.', 1),
  ],
  selectableFields: ['.spec.cluster.name'],
};

/** All kinds, in the order in which people meet them. */
export const kinds = [
  raftCluster,
  raftSnapshotStore,
  raftSnapshot,
  raftSnapshotPolicy,
  raftRestore,
  raftRecovery,
  raftCompaction,
  raftCompactionPolicy,
  raftClient,
] as const;

export type AnyKind = (typeof kinds)[number];

/** A manifest as people write it: any part of the object may be missing where the schema has a default. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Resource<string, unknown, unknown>['metadata'];
  readonly spec?: unknown;
  readonly status?: unknown;
}

/**
 * The manifest with all defaults filled in, as the API server would store it. Checks nothing: what the schema refuses,
 * the API server refuses.
 */
export function withDefaults<T extends Resource<string, unknown, unknown>>(
  definition: KindDefinition<T>,
  manifest: Manifest,
): T {
  const spec = fillDefaults(definition.spec, manifest.spec);
  const status = fillDefaults(definition.status, manifest.status);
  return {
    ...manifest,
    ...(spec === undefined ? {} : { spec }),
    ...(status === undefined ? {} : { status }),
  } as unknown as T;
}
