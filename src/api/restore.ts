/** RaftRestore: one restore of an archive. Runs once; its record stays. */
import * as Type from 'typebox';
import { archiveKey, checksum } from './archive.ts';
import { clusterNamePattern, maxClusterName, newClusterSpec } from './cluster.ts';
import { conditions } from './conditions.ts';
import type { Resource } from './meta.ts';
import { namespacePattern } from './names.ts';
import { type KeysTarget, keysTarget, type ObjectsTarget, objectsTarget, putBack } from './put-back.ts';
import { choice, count, exactlyOne, flag, integer, listOf, nameOf, rules, spelled, text, time } from './schema.ts';
import { archiveFacts, progress } from './snapshot.ts';

const another = 'is immutable: create another RaftRestore instead';

const clusterId = Type.Optional(
  Type.String({
    description:
      'Which history is meant, if the store has several under this name, such as a lost cluster and one that was created again. Default: the only one that fits. Otherwise the restore is rejected, and lists their IDs.',
    maxLength: 80,
    ...spelled('^[0-9A-Za-z]+(-[0-9]+)?$', 'must be an ID as a rejected restore lists it, such as 8e9e05c52164694d'),
  }),
);

const namespace = Type.Optional(
  Type.String({
    description:
      'The namespace in which that cluster was backed up, for a clone. Only the store is read, so the namespace does not have to exist here. A store with spec.archives: OwnNamespace refuses other namespaces. Default: this namespace.',
    maxLength: 63,
    ...spelled(namespacePattern, 'must be the name of a namespace: lower-case letters, digits and "-"'),
  }),
);

const moment = Type.Object(
  {
    clusterName: nameOf('The RaftCluster whose data to restore. It does not have to exist any longer.', {
      maxLength: 63,
    }),
    storeName: Type.Optional(
      nameOf(
        'The RaftSnapshotStore with archives of that cluster, in this namespace. Required for a new cluster. Default: the old revisions that the members still have, and then the store in which a RaftSnapshotPolicy archives their changes.',
        { maxLength: 63 },
      ),
    ),
    namespace,
    clusterId,
    revision: Type.Optional({
      ...count('The last revision to restore. kubectl raftsman changes lists revisions.'),
      minimum: 1,
    }),
    time: Type.Optional(
      time(
        'Restore the newest revision that was certainly reached by this time. The operator saves its notes of times once a minute, in the ConfigMap CLUSTER-revision-times. If its last note is over ten minutes earlier, and the cluster has changed since, the restore is rejected.',
      ),
    ),
    before: Type.Optional(
      Type.Object(
        {
          deletionOf: text(
            'The key. Its newest deletion counts. For an object of Kubernetes, the deletion begins when it becomes Terminating. With spec.target.objects, it can also be KIND/NAME, such as namespace/shop.',
            4096,
          ),
        },
        { description: 'Restore the data as they were right before a key was deleted.' },
      ),
    ),
    last: Type.Optional(
      Type.Boolean({
        description:
          'Restore the newest revision, with all archived changes. Data that a restore has given up do not count. It is rejected if there is a gap between the last snapshot and the newest changes.',
        enum: [true],
      }),
    ),
  },
  {
    description:
      'The data of a cluster as they were at a moment: clusterName, and exactly one of revision, time, before and last. The archive that contains the moment is found in the store, or the archive before it and the archived changes up to it. If the lease of a key has ended since, a new cluster gives that key 60 seconds.',
    ...rules(
      {
        rule: '[has(self.revision), has(self.time), has(self.before), has(self.last)].exists_one(set, set)',
        message: 'spec.source.moment must have exactly one of revision, time, before, last',
      },
      {
        rule: '!has(self.clusterId) || has(self.storeName)',
        message: 'spec.source.moment.clusterId names a history in a store: set storeName, too',
      },
      {
        // CEL reserves the word.
        rule: '!has(self.__namespace__) || has(self.storeName)',
        message: 'spec.source.moment.namespace names backups in a store: set storeName, too',
      },
    ),
  },
);

const source = exactlyOne(
  'spec.source',
  {
    snapshotName: nameOf(
      'The RaftSnapshot to restore, in this namespace. If its store or archive fails, a copy is used.',
      { maxLength: 63 },
    ),
    archive: Type.Object(
      {
        storeName: nameOf('The RaftSnapshotStore with the archive, in this namespace.', { maxLength: 63 }),
        key: archiveKey(
          "The key of the archive in the store, with or without the store's prefix.",
          'spec.source.archive.key',
        ),
        checksum: Type.Optional(
          checksum(
            'The SHA-256 checksum of the archive, in hex, as in status.checksum of its RaftSnapshot or printed by sha256sum. An archive with another checksum is rejected. Default: any checksum is accepted.',
          ),
        ),
      },
      { description: 'An archive in a store. It does not need a RaftSnapshot.' },
    ),
    newest: Type.Object(
      {
        storeName: nameOf('The RaftSnapshotStore with the archives, in this namespace.', { maxLength: 63 }),
        clusterName: nameOf('The RaftCluster that the snapshots were taken of. It does not have to exist any longer.', {
          maxLength: 63,
        }),
        namespace,
        clusterId,
        notAfter: Type.Optional(time('Ignore archives that were taken after this time. Default: none are ignored.')),
        verified: flag(
          'Whether to ignore archives that were never verified before. Either way, the restore verifies the whole archive, and uses the one before it if it is bad.',
          false,
        ),
      },
      {
        description: 'The newest good archive of a cluster in a store. It does not need a RaftSnapshot.',
      },
    ),
    moment,
    undoOf: nameOf(
      'A RaftRestore that replaced the data of the same cluster. It does not have to exist any longer. The cluster gets back the data that it had before, from its own volumes. With spec.target.keys: a RaftRestore with the same target, which must still exist. Its writes are taken back.',
      { maxLength: 63 },
    ),
  },
  {
    description: 'What to restore: exactly one of its fields. Immutable.',
    rules: [{ rule: 'self == oldSelf', message: `spec.source ${another}`, reason: 'FieldValueForbidden' }],
  },
);

const newCluster = Type.Object(
  {
    name: Type.String({
      description:
        'The name of the RaftCluster to create. No RaftCluster with this name may exist, and no volumes that one has left behind.',
      minLength: 1,
      maxLength: maxClusterName,
      ...spelled(clusterNamePattern, 'must begin with a letter and have only lower-case letters, digits and "-"'),
    }),
    spec: newClusterSpec,
  },
  {
    description:
      "A new RaftCluster. Existing ones stay as they are. The new one never gets the archive's member list or alarms. The version of etcd defaults to the newest known patch release of the archive's minor version. Archives of 3.6 also restore into 3.5.",
  },
);

const existingCluster = Type.Object(
  {
    name: nameOf(
      'The RaftCluster whose data are replaced. It keeps its name, its addresses and its certificates, and clients wait for some seconds.',
      { maxLength: maxClusterName },
    ),
    safetyStoreName: Type.Optional(
      nameOf(
        'The RaftSnapshotStore for a snapshot that is taken first, against the loss of volumes. Default: none is taken; for Vault, Nomad and Consul, the store of the archive.',
        { maxLength: 63 },
      ),
    ),
    restoreUsers: Type.Optional(
      flag(
        'Whether the users, roles and passwords of the backup replace the present ones, as after they were deleted by mistake. Withdrawn logins then work again. Default: false.',
      ),
    ),
    undoHours: Type.Optional(
      integer(
        'For how many hours the members keep the data that the cluster had before, on their volumes. Until then a RaftRestore with source.undoOf brings them back. They do not expire while the cluster is down. Default: 24.',
        { minimum: 1, maximum: 8760 },
      ),
    ),
  },
  {
    description:
      'An existing RaftCluster. Only its data are replaced. Members get a pending change of its spec after the restore.',
  },
);

type NewCluster = Type.Static<typeof newCluster>;

/** One of the targets, beside which a stored object may have `newCluster`. */
type Only<Given> = Given & {
  readonly [Other in Exclude<'cluster' | 'keys' | 'objects', keyof Given>]?: never;
} & { readonly newCluster?: NewCluster };

/**
 * A stored RaftRestore may have `newCluster`, with the same name, beside another target. So it is accepted there, and
 * ignored.
 */
const target = Type.Unsafe<
  | Only<{ readonly newCluster: NewCluster }>
  | Only<{ readonly cluster: Type.Static<typeof existingCluster> }>
  | Only<{ readonly keys: KeysTarget }>
  | Only<{ readonly objects: ObjectsTarget }>
>(
  Type.Object(
    {
      newCluster: Type.Optional(newCluster),
      cluster: Type.Optional(existingCluster),
      keys: Type.Optional(keysTarget),
      objects: Type.Optional(objectsTarget),
    },
    {
      description: 'Where to restore the data: exactly one of newCluster, cluster, keys and objects. Immutable.',
      ...rules(
        {
          rule: [
            'has(self.cluster) || has(self.keys) || has(self.objects)',
            '? [has(self.cluster), has(self.keys), has(self.objects)].exists_one(set, set) && (!has(self.newCluster) || self.newCluster.name ==',
            '(has(self.cluster) ? self.cluster.name : has(self.keys) ? self.keys.clusterName : self.objects.clusterName))',
            ': has(self.newCluster)',
          ].join(' '),
          message: 'spec.target must have exactly one of newCluster, cluster, keys, objects',
        },
        {
          rule: [
            ...['cluster', 'keys', 'objects'].map(
              (target) => `has(oldSelf.${target}) ? has(self.${target}) && self.${target} == oldSelf.${target} :`,
            ),
            'self == oldSelf',
          ].join(' '),
          message: `spec.target ${another}`,
          reason: 'FieldValueForbidden',
        },
      ),
    },
  ),
);

export const restoreSpec = Type.Object(
  {
    source,
    target,
    acknowledge: Type.Optional(
      text(
        'The value of status.acknowledge, or of status.sending.acknowledge for Vault, Nomad and Consul. It says that you accept what the restore replaces, and the restore begins. Set it only when the restore asks for it.',
        63,
      ),
    ),
  },
  {
    description: 'What to restore, and where. Immutable, except acknowledge.',
    ...rules(
      {
        rule: '!has(self.target.cluster) || !has(self.target.cluster.restoreUsers) || !self.target.cluster.restoreUsers || !has(self.source.moment) || has(self.source.moment.storeName)',
        message:
          "spec.source.moment.storeName is required with restoreUsers: the members' old revisions have no earlier users",
        reason: 'FieldValueRequired',
      },
      {
        rule: 'has(self.target.cluster) || has(self.target.keys) || has(self.target.objects) || !has(self.source.moment) || has(self.source.moment.storeName)',
        message:
          'spec.source.moment.storeName is required for a new cluster: name the RaftSnapshotStore with its archives',
        reason: 'FieldValueRequired',
      },
    ),
  },
);

const revision = (description: string) => Type.Optional(count(description));

/**
 * What the controller of the cluster gives to the members (src/base/lineage.ts). RaftRecoveries want such data, too.
 */
export const lineage = Type.Object(
  {
    number: integer('The number of the lineage.', { minimum: 2, maximum: 1_000_000 }),
    revision: revision('The revision at which the new data begin.'),
    index: revision('The index at which the log of a new etcd begins.'),
    endsLeases: Type.Optional(flag('Whether all leases in the new data end (spec.endLeasesOnRestore).')),
    endsLeasesUpTo: Type.Optional(count('The leases of at most so many seconds end in the new data.')),
    sparesLeases: Type.Optional(flag('Whether those of them stay that still live with the same keys.')),
    marksEndedLeases: Type.Optional(flag('Whether longer leases that had ended since the backup end again.')),
    keepsUsers: Type.Optional(flag('Whether the new data get the users and roles of the data that they replace.')),
    salt: Type.Optional(text('A text that gives the new data other IDs than any earlier lineage of this number.', 8)),
    members: Type.Optional(
      listOf(text('The name of a member.', 253), {
        description: 'The members that begin with the new data. Others join them.',
        maxItems: 32,
      }),
    ),
    origin: Type.Optional(
      Type.Object(
        {
          aside: Type.Optional(
            integer("The lineage whose data, on each member's own disk, the new data are made of.", {
              minimum: 1,
              maximum: 1_000_000,
            }),
          ),
          until: revision('The revision of these data that is restored.'),
          archive: Type.Optional(
            Type.Object(
              {
                storeName: nameOf('The RaftSnapshotStore with the archive.'),
                key: archiveKey('The key of the archive in the store.'),
                checksum: Type.Optional(checksum('The SHA-256 checksum of the archive, in hex.')),
                changes: Type.Optional(
                  archiveKey(
                    'The folder with the archived changes that lead from the archive to the revision in until.',
                  ),
                ),
              },
              { description: 'The archive that the new data are made of.' },
            ),
          ),
          survivor: Type.Optional(text('The member whose data, all of them, the new data are made of.', 253)),
          untouched: Type.Optional(
            integer('The lineage whose data the members start with again, exactly as they left them.', {
              minimum: 1,
              maximum: 1_000_000,
            }),
          ),
          logEnd: Type.Optional(flag('Whether the members only say where their logs end, and do not start.')),
        },
        { description: 'What the members make the new data of.' },
      ),
    ),
  },
  { description: 'The data that the members of the cluster are to hold from now on.' },
);

const backupUsers = choice(
  ['Asked', 'NoData', 'CreatedAgain', 'OnlyThenOn', 'Undo', 'OldMembers'],
  'Why the users and roles of the restored data replace the present ones. Asked: by restoreUsers. NoData: no member had its data. CreatedAgain: the cluster was created again since the backup. OnlyThenOn: only the backup has authentication on. Undo: the restore that is undone had replaced them. OldMembers: the members ran 0.10.0. Absent if the present ones stay.',
);
export type BackupUsersCause = Type.Static<typeof backupUsers>;

const replacement = Type.Object(
  {
    step: choice(
      ['Saving', 'Verifying', 'Shutting', 'Replacing', 'Comparing', 'Opening', 'Returning'],
      'The current step. Saving: a snapshot is taken first. Verifying: the data to restore are read. Shutting: clients are kept out. Replacing: the members start with the restored data. Comparing: the data of all members are compared. Opening: clients are let in again. Returning: the cluster gets back the data that it had before.',
    ),
    state: Type.Optional(
      choice(
        ['Restoring', 'KeepingWrites', 'Cancelled', 'Abandoned', 'RollingBack', 'FallingBack'],
        'Which data the cluster ends with. Restoring: the restored data. Only this state ends in success. KeepingWrites: the restored data without a comparison, since a client has ended the alarm and may have written. Cancelled: its own data, since the restore failed before it asked for others. Abandoned: its own data, since it did not take up the others. RollingBack: its old data, at a higher revision. FallingBack: its old data as the members left them.',
      ),
    ),
    since: time('The time when this step began.'),
    failure: Type.Optional(text('Why the cluster gets back the data that it had before.', 4096)),
    server: Type.Optional(
      text('The name of the Job that gives the archive to the members. Absent if they read the store themselves.', 63),
    ),
    lineage: Type.Optional(lineage),
    before: Type.Optional(
      Type.Object(
        {
          lineage: integer('The number of the lineage.', { minimum: 1, maximum: 1_000_000 }),
          revision: count('The last revision of these data.'),
          usersOn: Type.Optional(flag('Whether they had authentication on.')),
          members: Type.Optional(
            listOf(text('The name of a member.', 253), {
              description: 'The members that had all of these data when clients were kept out.',
              maxItems: 32,
            }),
          ),
        },
        { description: 'The data that the cluster held before. Each member keeps them on its disk until undoUntil.' },
      ),
    ),
    returnsFrom: Type.Optional(
      Type.Object(
        {
          lineage: integer('The number of the lineage.', { minimum: 2, maximum: 1_000_000 }),
          members: listOf(text('The name of a member.', 253), {
            description: 'The members that began it.',
            maxItems: 32,
          }),
        },
        {
          description:
            'The restored data that the cluster leaves. It takes them again if a client has ended their alarm.',
        },
      ),
    ),
    expectedHash: Type.Optional(
      count('The hash that the members must report for the restored data, as etcd computes it.'),
    ),
    compared: Type.Optional(count('How many members were compared, and had the same data.')),
    undoUntil: Type.Optional(time('Until this time, the members keep the data that the cluster held before.')),
  },
  { description: 'The progress of a restore that replaces the data of an existing cluster.' },
);

const sending = Type.Object(
  {
    step: choice(
      ['Asking', 'Saving', 'Sending', 'Comparing'],
      'The current step. Asking: copy acknowledge to spec.acknowledge. Saving: a snapshot of the present data is taken. Sending: the servers get the archive. Comparing: their data are compared with it.',
    ),
    since: time('The time when this step began.'),
    acknowledge: text('The value for spec.acknowledge.', 63),
    force: flag('Whether Vault is told to take an archive that it cannot check with its present keys.'),
    keys: Type.Optional(text('What unseals Vault afterwards, if its present keys may not.', 1024)),
    job: Type.Optional(text('The UID of the Job that sends the archive. No second one is created.', 64)),
    failure: Type.Optional(text('What went wrong while the archive was sent. It may have arrived all the same.', 4096)),
  },
  { description: 'The progress of a restore into Vault, Nomad or Consul.' },
);

/** With changes, the status names store and archive here, and not beside it. */
const archivedChanges = Type.Object(
  {
    storeName: nameOf('The RaftSnapshotStore with the archive and the changes.'),
    baseKey: archiveKey('The key of the archive that the changes are added to. Changes have no users and roles.'),
    folder: archiveKey('The folder of the changes in the store.'),
    count: count('The number of changes that are added.'),
  },
  { description: 'The archived changes that lead from an archive to the revision that is restored.' },
);

export const restoreStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
    conditions,
    startTime: Type.Optional(time('The time when the restore started.')),
    completionTime: Type.Optional(time('The time when the restore ended, whether it succeeded or not.')),
    clusterName: Type.Optional(text('The RaftCluster that the data are restored to.', 63)),
    progress,
    archive: Type.Optional(
      Type.Object(
        {
          storeName: Type.Optional(
            nameOf('The RaftSnapshotStore with the archive. With changes, it is in changes.storeName.'),
          ),
          key: Type.Optional(
            archiveKey('The key of the archive in the store. With changes, it is in changes.baseKey.'),
          ),
          changes: Type.Optional(archivedChanges),
          sizeBytes: Type.Optional(count('The size of the archive, in bytes.')),
          stateBytes: Type.Optional(count('The size of the data in the archive, in bytes.')),
          recordsHash: Type.Optional(count('A checksum of the data, which members compute faster than hash.')),
          usersOn: Type.Optional(flag('Whether the archive has authentication on.')),
          ofEarlierCluster: Type.Optional(flag('Whether the target was created again since the archive was taken.')),
          highestRevision: revision(
            "The highest revision that the store or an earlier restore knows of the target's name.",
          ),
          firstRevision: revision(
            'The revision at which a new cluster begins. Default: a billion above that of the data.',
          ),
          ...archiveFacts,
        },
        {
          description:
            'What is restored, as it was verified before anything was changed. Without storeName and changes, it comes from the members of the cluster.',
        },
      ),
    ),
    moment: Type.Optional(
      Type.Object(
        {
          revision: count('The revision that is restored.'),
          lineage: Type.Optional(
            integer("The lineage of the members' data in which it was found.", { minimum: 1, maximum: 1_000_000 }),
          ),
          time: Type.Optional(
            time(
              'By when that revision was certainly reached, if it is known. If all data of the last moment are restored from a store, it is the time up to which no write is missing.',
            ),
          ),
          recordsHash: Type.Optional(
            count('A hash of the data at that revision, which the members are compared with.'),
          ),
        },
        { description: 'The moment that was found for spec.source.moment.' },
      ),
    ),
    notInMembers: Type.Optional(
      text(
        'Why the members do not have the moment. It is then looked for in the store with their archived changes.',
        4096,
      ),
    ),
    passedOver: Type.Optional(
      listOf(
        Type.Object(
          {
            storeName: text('The RaftSnapshotStore with the archive.', 63),
            key: text('The key of the archive in the store.', 1024),
            message: text('Why the archive was not used.', 4096),
          },
          { description: 'An archive that was not used.' },
        ),
        {
          description: 'Archives that were tried before this one, and why they were not used.',
          maxItems: 8,
        },
      ),
    ),
    restored: Type.Optional(
      Type.Object(
        {
          revision: count('The revision that was compared.'),
          keys: count('The number of keys in each member at that revision.'),
          hash: text('The hash of the data in each member at that revision.', 128),
        },
        { description: 'The data in the members of the cluster, which were compared with what was verified.' },
      ),
    ),
    orderedFor: Type.Optional(
      Type.Object(
        {
          uid: text('The UID of the RaftCluster.', 64),
          lineage: integer('The lineage of its data.', { minimum: 1, maximum: 1_000_000 }),
          revision: Type.Optional(count('Its revision.')),
          firstStart: Type.Optional(flag('Whether the cluster had no data yet, and waited for them.')),
        },
        { description: 'The data that the cluster held when the operator first saw this restore.' },
      ),
    ),
    acknowledge: Type.Optional(text('The value for spec.acknowledge, while the restore asks for it.', 63)),
    waitingSince: Type.Optional(time('The time since which a restore into a running cluster waits for a repair.')),
    longWaitSince: Type.Optional(
      time('The beginning of its last wait of ten minutes or more. If clients have written, it then asks again.'),
    ),
    replacement: Type.Optional(replacement),
    backupUsers: Type.Optional(backupUsers),
    endedKeys: Type.Optional(count('The number of keys that were deleted, because the restore ended their leases.')),
    renewed: Type.Optional(
      Type.Object(
        {
          ca: flag('Whether it has another CA than the lost cluster.'),
          users: count('The number of its RaftClients that are younger than the data.'),
        },
        { description: 'What applications must read again, after a restore that has brought a lost cluster back.' },
      ),
    ),
    sending: Type.Optional(sending),
    scope: Type.Optional(text('What is restored, such as "all data" or "3 keys".', 64)),
    putBack: Type.Optional(putBack),
    failureCode: Type.Optional(
      text('The reason for the failure, as one word for programs, such as ARCHIVE_TRUNCATED or DATA_DIFFER.', 63),
    ),
  },
  { description: 'The progress and result of the restore.' },
);

export type RaftRestoreSpec = Type.Static<typeof restoreSpec>;
export type Replacement = Type.Static<typeof replacement>;
export type Sending = Type.Static<typeof sending>;
export type MomentSpec = NonNullable<RaftRestoreSpec['source']['moment']>;
export type RaftRestoreStatus = Type.Static<typeof restoreStatus>;
export type RaftRestore = Resource<'RaftRestore', RaftRestoreSpec, RaftRestoreStatus>;

/** The store that the source names. Undefined if it names a snapshot, or no store. */
export const storeNameIn = ({ archive, newest, moment: found }: RaftRestoreSpec['source']): string | undefined =>
  archive?.storeName ?? newest?.storeName ?? found?.storeName;

/**
 * The namespace that a restore clones from. Undefined if it is its own. Otherwise no cluster beside the restore is its
 * source, whatever its name.
 */
export function otherNamespaceOf({ metadata, spec: { source } }: RaftRestore): string | undefined {
  const named = (source.moment ?? source.newest)?.namespace;
  return named === (metadata.namespace ?? 'default') ? undefined : named;
}

/** The source's cluster, for messages. */
export const qualifiedName = (source: Pick<MomentSpec, 'namespace' | 'clusterName'>): string =>
  source.namespace === undefined ? source.clusterName : `${source.namespace}/${source.clusterName}`;

/**
 * The store that a restore reads, with or without changes. Undefined if it is not known yet, or the data come from the
 * members.
 */
export const storeNameOf = (archive: RaftRestoreStatus['archive']): string | undefined =>
  archive?.changes?.storeName ?? archive?.storeName;

/** The key of the archive that a restore reads, with or without changes behind it. */
export const baseKeyOf = (archive: RaftRestoreStatus['archive']): string | undefined =>
  archive?.changes?.baseKey ?? archive?.key;

/** The name of the RaftCluster that gets the data. */
export const targetName = ({ spec: { target } }: RaftRestore): string =>
  (target.keys ?? target.objects)?.clusterName ?? (target.cluster ?? target.newCluster)?.name ?? '';

/** Whether the restore writes some keys or objects into a cluster that goes on serving. */
export const isPutBack = ({ spec: { target } }: RaftRestore): boolean =>
  target.keys !== undefined || target.objects !== undefined;

/** What members start from. Undefined if the data do not come from a store. */
export function toOrigin({ spec }: RaftRestore, archive: NonNullable<RaftRestoreStatus['archive']>) {
  const { checksum, revision, changes } = archive;
  const storeName = storeNameOf(archive);
  const key = baseKeyOf(archive);
  if (storeName === undefined || key === undefined) return undefined;
  const { moment } = spec.source;
  const isWhole = !changes && (moment === undefined || moment.last);
  return {
    archive: { storeName, key, checksum, ...(changes && { changes: changes.folder }) },
    ...(!isWhole && revision !== undefined && { until: revision }),
  };
}
