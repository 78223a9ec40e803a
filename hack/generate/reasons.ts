/**
 * What each reason of a condition means, for docs/troubleshoot/codes.md, by where it appears. The texts are Markdown,
 * and links begin at that page. `make lint` fails if the operator has a reason that is missing here.
 */
import type { Vocabulary } from './codes-page.ts';

export const reasons: Vocabulary['reasons'] = {
  'RaftCluster: `Available`': {
    QuorumServes: 'A majority of the members serves.',
    PodsReady: 'Kubernetes reports a majority of the pods as ready, but the operator cannot ask all members.',
    NoLeader:
      'Enough members run, but they have no leader. If this lasts, check the network between them, and their disks.',
  },
  'RaftCluster: `Progressing`, `Degraded`': {
    ReplacingMembers:
      'An [update](../run/updates.md) is running. The message says which member or snapshot it waits for.',
  },
  'RaftCluster: `Ready`, `Degraded`': {
    MembersReady: 'All members serve.',
    MembersNotReady: 'Some members do not serve. `kubectl raftsman status` shows what each waits for.',
  },
  'RaftCluster: `Ready`': {
    AwaitingUsers:
      'The members of a new cluster serve, but [its Service admits no client](../run/clients.md#a-new-cluster) until its users are as spec says. If this lasts, do what `UsersReady` says.',
    ServiceMissing:
      'The members serve, but the Service for clients does not exist. If Kubernetes refuses it, the message quotes why: check quotas and admission rules. A paused cluster gets it when you resume it.',
  },
  'RaftCluster: `Available`, `Ready`': {
    MembersStarting:
      'The cluster has not formed yet. The message says what each member waits for: see [a cluster does not start](README.md#a-cluster-does-not-start).',
  },
  'RaftCluster: several conditions': {
    QuorumLost:
      'Too few members run to read or write. Bring members back, and delete no disk: see [lost majority](../recover/lost-majority.md).',
    MembersUnseen:
      'Members do not answer the operator, although Kubernetes reports them as ready. Check NetworkPolicies and the network: the operator must reach port 2379.',
    Hibernated:
      'The cluster has `replicas: 0`. Its disks are kept. [Scale it up](../run/updates.md#hibernation) to wake it.',
    Restoring: "A restore or a recovery is replacing the cluster's data. Clients wait until it is done.",
    AuthenticationRequired:
      'Users are turned on, and the operator is not [one of them](../run/clients.md#users-that-you-turn-on-yourself), or lacks rights. Run the command in the message.',
    CertificateRefused: "Members do not accept the operator's certificate. Check the CAs in the cluster's Secrets.",
    ForeignMember:
      'The member list has a member that does not belong to this cluster. It has a vote, so Kubernetes may evict no pod that the majority then needs. Remove it with the command in the message.',
  },
  'RaftCluster: `Reconciling`': { Hibernating: 'Members are still being stopped. Wait.' },
  'RaftCluster: `Degraded`': {
    NotFormed: 'The members have not yet served together, so none counts as down.',
    NoSpace:
      'The quota or a disk is full, and members refuse writes: see [a cluster is full](README.md#a-cluster-is-full).',
    Corrupt:
      "The members' data differ, so they refuse writes, and reads may return wrong data: see [members whose data differ](../recover/lost-majority.md#members-whose-data-differ).",
    Shut: 'A restore has blocked clients. The operator ends this alarm once a majority runs and no restore or recovery is in progress.',
  },
  'RaftCluster: `Progressing`': {
    UpToDate: 'All members run what the spec says.',
    StartingMembers: 'The cluster is new, and its members are starting.',
    ScaleUp: 'Members are joining, one at a time.',
    ScaleDown: 'Members are leaving, one at a time.',
    ReplaceMember: 'A member has lost its data, or gets [a new disk](../run/disks.md#new-disks).',
    DataKeptAside:
      'Members get [new disks](../run/disks.md#new-disks) once the data for an undo have expired, or you give them up.',
    QuotaTooSmall:
      'The data do not fit the lower `spec.engine.quotaBytes`. The members keep [their quota](../run/disks.md#the-quota).',
    MemoryTooSmall:
      'The data do not fit the new memory limit. The members keep their pods. Set [the limit](../start/production.md#sizing) that the message names.',
    WrongUnit:
      'No pod can run within the memory limit, such as `512m`. The members keep their pods until you correct it.',
    DiskTooSmall: 'The data do not fit the smaller `spec.storage.size`. The members keep their disks.',
    NoPlaceForMember:
      'A member finds no node or volume for its [new disk](../run/disks.md#new-disks). The extra member serves in its place.',
    NoExtraMember: 'The extra member for [new disks](../run/disks.md#new-disks) does not start. The message says why.',
    ReplaceInvalid: 'An annotation `raftsman.dev/replace-MEMBER` names no member, or no time.',
    ReplaceScheduled: 'A member gets a new disk at the time in its annotation.',
    StorageClassNotFound: 'The new `spec.storage.storageClassName` does not exist. The members keep their disks.',
    UpdateFirst: 'Members get new disks after an update that waits.',
    GrowDisk:
      'The [disks](../run/disks.md) are being made larger, or new ones get [other labels](../run/pods.md#changing-them).',
    Compaction: 'A [compaction](../run/compaction.md) is using the cluster.',
    Restore: 'A restore or a recovery is using the cluster.',
    Paused: '`spec.paused` is true. The operator changes nothing, but keeps the status current.',
    Locked: 'A change waits for a compaction, a restore or a recovery of this cluster.',
    UpdateWaits:
      'Members have yet to follow an update of the operator, and other clusters go first. The message has the command that starts the update now.',
    OutsideWindow: 'An update waits for `spec.maintenanceWindow`. The message has the command that starts it now.',
    ClaimDeleted:
      "A restart, a scale-down, hibernation, a restore or a recovery would lose data, since [a member's claim is being deleted](../run/disks.md#a-claim-that-is-being-deleted). Take a snapshot, and replace that member.",
    OddMemberStays:
      'A scale-down would leave no majority with the right data. First replace the [member whose data differ](../recover/lost-majority.md#members-whose-data-differ).',
    MemberDown: 'A member that the majority would need is down, so no member can join or leave. Repair that one first.',
    MemberLost:
      'A member has lost its data, and cannot be replaced while another one is down. Bring that one back first.',
    MemberNotReady:
      'An updated member cannot start. The others stay as they are. Fix what the message names, or revert the change.',
    DataLost:
      'The data of the majority, or of the only member, are gone: see [lost majority](../recover/lost-majority.md).',
    PodEnding:
      "The old pod with a new member's name has not ended. If its node has died, the message has the command that releases it.",
    SnapshotFailed:
      'The snapshot before an update, or before new disks, failed, so no member was replaced. Fix what the message names.',
    EngineInvalid:
      'Members cannot run what `spec.engine` asks for, and keep what they have. Correct the field that the message names.',
    UpdateRefused:
      'Kubernetes has refused the new pod of a member, so that member runs with its earlier settings. Correct the spec. Or remove the cause, and [restart the members](../run/updates.md#restarting-members).',
    VersionRefused:
      'Members cannot [change to this version](../run/updates.md#versions-of-etcd). They keep theirs, or do not start on retained disks. Set `spec.engine` as the message says.',
    DiskCannotGrow:
      'The disks cannot be made larger. Set `allowVolumeExpansion` in the StorageClass, choose a size that the storage allows, or use `kubectl raftsman replace`.',
    AwaitingArchive:
      'The members wait for [the Job that gives them the archive](../back-up/stores.md#restores). If it cannot start, the message says why.',
    ArchiveUnreadable:
      "The Job that gives members their archive does not find it on the store's volume. Correct the key, or put the file there. The operator tries again every two minutes.",
    LookingForBackup:
      'A new cluster waits two seconds for its policies, and Jobs [look for backups](../recover/rebuild.md) in the stores of its namespace. Wait.',
    StoreNotListed:
      'A store of the cluster has not told whether it has a backup, so no member starts. The message says why.',
    StoreNotQuiet:
      'The cluster that wrote the backup [may still run](../recover/rebuild.md#if-the-old-cluster-may-still-run). Wait, or type the command in the message.',
    StoreInUse: 'Another cluster with this name writes to the store. Stop it, then type the command in the message.',
    BackupFound:
      'A store has a backup of this new cluster. Type one of the commands in the message, to [restore it or start empty](../recover/rebuild.md#without-autorestore).',
    BackupUnclear:
      'The stores have rival histories, or the newest data cannot be read. [Choose the data](../recover/rebuild.md#choosing-the-data).',
    StartedEmpty:
      'No store showed a backup with data under this name, or you have accepted their loss, so the cluster has started empty. The message says where the operator looked.',
    BackupChosen:
      '`spec.autoRestore` has chosen the data. The message names their store, and any store for copies that gave no answer.',
    NoBackupFound:
      'No store has a backup, but `whenEmpty: Wait` or the seed of the CA shows an earlier cluster. Check the name, the bucket and the prefix.',
    AutoRestoring: 'A RaftRestore verifies the data that the members will start with. Wait.',
    RestoreEnded:
      'The RaftRestore for the first data has failed, or was deleted. [Choose the data](../recover/rebuild.md#choosing-the-data).',
    DisksInUse:
      'An earlier cluster of this name has left [disks](../run/disks.md#creating-a-cluster-again). Delete them if you do not need their data, or choose another name.',
    EngineChanged:
      'The disks hold data of another engine. [Create the cluster again](../run/disks.md#creating-a-cluster-again) with the `spec.engine.type` that the message names.',
    TlsModeChanged:
      'The members on the disks ran with TLS and `spec` has none, or the other way round. [Create the cluster again](../run/disks.md#creating-a-cluster-again) with the `spec.tls.mode` that the message names.',
    DisksDiffer:
      "A disk with a member's name may hold data that exist nowhere else, so only you may [delete it](../run/disks.md#disks-of-members-removed-by-force). The message has the command.",
    NameTaken:
      'An object that the operator did not create has a name that the cluster needs. Delete it, or choose another name for the cluster.',
    CopyOfAnotherNamespace:
      'The objects are [a duplicate from another namespace](../recover/rebuild.md#into-a-second-namespace), so the operator keeps the members stopped. The message has the command for a real clone.',
    AwaitingVolumes:
      "Velero still [fills the members' volumes](../recover/rebuild.md#into-the-same-namespace). Wait. If this lasts, check its restore.",
    WaitingForRemoval: 'Kubernetes is still deleting an earlier cluster of this name. Wait.',
    PlainTextMembers:
      '`spec.tls.mode` asks for certificates, but the members were created without them. Restore a snapshot into a new cluster.',
    External: 'The operator does not run these members, and changes nothing about them.',
  },
  'RaftCluster, policy': {
    Refused:
      'Kubernetes refuses an object that the operator creates, often because of a quota or an admission webhook. The message quotes Kubernetes. Fix that, and the operator tries again.',
  },
  'RaftCluster: `BackedUp`': {
    BackupLost:
      'The newest archive is [missing or cold](../back-up/stores.md#missing-and-cold-archives) or lacks its encryption key, and has no copy. Or it is damaged or outvoted. The policy takes another snapshot.',
    SnapshotsGood: "The last snapshot of each of the cluster's policies was good.",
  },
  'RaftCluster: `BackedUp`; RaftSnapshotPolicy: `Copied`': {
    NoSnapshotLeft:
      "The policy's snapshots are deleted, bad, in another store, or of an earlier cluster. `kubectl raftsman snapshot` takes one now.",
    NoSnapshotYet: 'The policy has not taken its first snapshot yet. `kubectl raftsman snapshot` takes one now.',
  },
  'RaftCluster: `CertificatesReady`': {
    Valid: 'All certificates are valid.',
    ReplacingCA: 'The operator is adding or removing a CA. Make sure that the members in the message run.',
    ExpiresSoon:
      "A certificate or its CA should have been renewed by now. It expires in less than a week, a tenth of its lifetime, or half of `renewBeforeDays`, whichever is shortest. Check cert-manager's events, the operator's log, and `spec.paused`.",
    NamesMissing:
      "The members' certificate lacks names of `spec.tls.extraNames`. Everything else works. Issue it with these names. With cert-manager, see `kubectl describe certificate`.",
    SecretKeyMissing: 'A Secret lacks the certificate, the key or the CA. Add the entry that the message names.',
    CertificateInvalid: 'A certificate or key cannot be read. Correct the Secret that the message names.',
    KeyMismatch: 'The private key does not belong to the certificate. Correct the Secret.',
    CertificateExpired: 'A certificate has expired. Put a new one into its Secret.',
    CertificateNotYetValid:
      "A certificate's lifetime has not begun. Check the clocks of its issuer and of the operator's node.",
    HostNotCovered: 'A certificate lacks a name that members need. Issue it with the names in the message.',
    UsageMissing: 'A certificate lacks the usage for servers or for clients. Issue it with the usage in the message.',
    CertificateUntrusted: 'The CA in the Secrets has not signed a certificate. Correct the certificate or `ca.crt`.',
    CertManagerNotFound: '`spec.tls.mode` is `CertManager`, but cert-manager is not installed. Install it.',
    CertificatePending: 'cert-manager has not issued a certificate yet. `kubectl describe certificate` says why.',
    AuthorityInvalid:
      'The Secret `<cluster>-ca` cannot be read, its key does not match, or the CA is not valid yet. Correct it. Or delete it: the CA then [comes back from its seed](../run/connect.md#a-deleted-ca), or a new one takes over.',
    SeedNotFound:
      'A new cluster waits for the Secret in `spec.tls.managed.seedSecret`. Create it from the [saved CA](../recover/rebuild.md#keep-the-ca), or remove the field.',
    SeedInvalid:
      'The Secret from which a new cluster [takes its CA](../recover/rebuild.md#keep-the-ca) cannot be used. Correct the key that the message names.',
  },
  'RaftCluster: `Undersized`': {
    MemoryLow: 'Members may run out of [memory](../start/production.md#sizing) at their next start. Raise their limit.',
    DiskLow: 'Members lack room for their snapshots. [Make the disks larger](../run/disks.md#making-disks-larger).',
    NewDiskTooSmall:
      'The data exceed `spec.storage.size`, so [new disks could not hold them](../run/disks.md#volumes-that-are-larger-than-the-spec). Raise that field.',
  },
  'RaftCluster: `UsersReady`': {
    Enabled: "Clients must be [users](../run/clients.md#users-and-roles). The message says where root's password is.",
    Disabled: 'Clients need not be users.',
    LeftAsTheyAre: '`users.enabled` is not set, and the operator has the rights that it needs.',
    RootSecretRequired: 'Users are still off in a cluster without TLS. Run the command in the message.',
    CertificateNameless: 'A client certificate has no common name, so it cannot be a user. Issue it with one.',
  },
  'RaftCluster, RaftSnapshotStore': {
    SecretNotFound:
      'A Secret that the spec names does not exist. Create it in the same namespace. The operator notices at once.',
  },
  'external cluster': {
    Asking: 'The operator is asking the members for the first time. Wait.',
    NoAnswer: 'No member answers. Check `spec.external.endpoints`, and the network from the operator to them.',
    Sealed: 'Vault is sealed, or not initialized. Unseal it.',
    SecretNotMeant:
      'A Secret lacks the [label](../reference/labels.md) that allows its use for clusters. The message has the command.',
    SecretIncomplete:
      'The Secrets of `spec.external.secretNames` lack an entry, or one cannot be used. The message names it.',
    SecretNotRead:
      "The operator cannot read the Secrets. Check its rights, and the API server's answer in the message.",
    CertificateNotTrusted:
      "The operator does not trust the members' certificates. Put their CA into `ca.crt`. If they are for another name, set `spec.external.serverName`.",
    SeveralClusters: 'The endpoints belong to different clusters. Create a RaftCluster for each.',
    AnotherCluster:
      'The endpoints lead to another cluster than before, which does not hold the same Kubernetes. If that is right, as after a restore, delete the RaftCluster and create it again. Its members stay as they are.',
    WrongEngine:
      'The program that answers is not the one in `spec.external.engine`. Correct the field, or the endpoints. kine sends no snapshots: back up its SQL database.',
  },
  'RaftSnapshotStore: `Ready`': {
    ReadOnly: 'The store can be read. With `spec.readOnly`, nothing is written or deleted there.',
    Reachable: 'The store can be used.',
    Checking:
      'A Job is testing a volume, or a store without credentials. If its pod cannot start, the message says why.',
    NotChecked: 'The check has no result. Snapshots and restores try the store anyway.',
    TrialFailed:
      'The server has failed a request that every snapshot needs. The message quotes the error. Snapshots and restores try the store anyway.',
    WrongUnit: 'No Job can run within the memory limit of `spec.podTemplate`, such as `512m`. Write `512Mi`.',
    CheckFailed: 'The check failed for another cause than those on this page. The message quotes the store.',
    InvalidSpec: 'The spec cannot be used. Correct the field that the message names.',
    BucketNotFound: 'The bucket or container does not exist. Create it, or correct its name and the endpoint.',
    AccessDenied:
      'The store refuses the credentials, or they lack a right. Check the Secret, and the rights that [your store](../back-up/stores.md) needs.',
    Unreachable: 'The store cannot be reached. Check endpoint, proxy, CA and NetworkPolicies.',
    WrongServer: 'A login page, a proxy or another service answers in place of the store. Check `endpoint`.',
    Redirected:
      'The server redirects, and the operator does not follow. Set the region or endpoint that the message names.',
    SecretKeyNotFound: 'The Secret lacks an entry. Add it, or name the entry that it has in `credentialsSecret`.',
    SecretRefused:
      'The Secret was made for something else. Name another one. If a [label](../reference/labels.md) helps, the message has the command.',
    EncryptionKeyNotFound:
      'The key for new archives is missing, or is not a key. No snapshots are taken until you run the command in the message.',
    ClaimNotFound: 'The PersistentVolumeClaim does not exist. Create it, or correct `spec.volume.claimName`.',
    ClaimLost: 'The claim has lost its volume. Restore the volume, or name another claim.',
    DiskOfMember: "`spec.volume.claimName` is a member's disk. Give the store a claim of its own.",
    FolderNotFound: "The store's folder does not exist. Check the volume and `spec.volume.path`.",
    FolderTaken: 'The folder has files of another program. Set `spec.volume.path` to a folder of its own.',
    NotWritable:
      "The pod's user may not write to the folder, or the volume is read-only. The message says what to change. You can still restore from it.",
    Full: 'The store is full. Make it larger, or [delete snapshots with their archives](../back-up/snapshots.md#deleting-a-snapshot-and-its-archive). A bucket with versions also needs [a lifecycle rule](../back-up/buckets.md#versions-object-lock-and-lifecycle). You can still restore from it.',
  },
  'any object that names a store': {
    StoreNotFound: 'The RaftSnapshotStore does not exist in this namespace. Create it, or correct the name.',
    StoreReadOnly:
      'The store has `spec.readOnly`, so policies rest and snapshots wait. Name another store, or remove that field.',
    StoreNotReady: 'The store cannot be used. Its own condition `Ready` says why.',
  },
  'any object that names a cluster': {
    ClusterNotFound:
      'The RaftCluster does not exist in this namespace, or none matches `spec.clusterSelector`. Create it, or correct the name. If the field is immutable, create another object.',
    ClusterNotReady: 'The cluster has not formed, or does not serve. `kubectl raftsman status` says why.',
    ClusterHibernated: 'The cluster has `replicas: 0`. [Scale it up](../run/updates.md#hibernation) to wake it.',
  },
  'RaftCompaction, RaftRestore, RaftRecovery: `Complete`': {
    ClusterPaused: 'The cluster has `spec.paused`. End the pause.',
    WaitingForOperation:
      'The cluster is being scaled, updated, compacted or restored. Wait. After ten minutes, a restore goes ahead of a scaling or an update that is stuck.',
  },
  'any kind': {
    SpecNotKnown:
      'The object has a field that this operator does not know, or has lost one in a [rollback of the chart](../start/upgrade.md#after-a-rollback). Upgrade and apply the manifest again, or remove the field.',
  },
  'policy: `Ready`': {
    Scheduled: 'The policy is active. The message says when the next run is due.',
    Suspended: '`spec.suspend` is true, so no new run starts, and no changes are archived.',
    InvalidSchedule: 'The schedule or time zone cannot be used, or the schedule never comes due. Correct it.',
    ClusterWakes: 'The cluster is waking. Runs continue once its members serve.',
    WaitingForRunning:
      'A run is due, and waits for an earlier one. If this lasts, look at the run that the message names.',
    WaitingForOthers: 'A snapshot waits for those of other clusters. `spec.maxConcurrent` limits how many run at once.',
  },
  'policy: `Degraded`': {
    AsExpected: 'The last run was good, and expired runs are deleted.',
    RetentionHeldUp: 'Expired runs cannot be deleted. The message names one, and the cause.',
  },
  'policy: `Degraded`; RaftCluster: `BackedUp`': { RunsFail: 'The last run has failed. The message says why.' },
  'RaftClient: `Ready`': {
    SecretReady: 'The cluster has the user, and [the Secret](../run/clients.md) has its credentials.',
    NotAllowed:
      'The cluster does not allow this namespace all of these rights. The client gets [the allowed part](../run/clients.md#changing-and-ending-rights). The message has the entries for `spec.allowedClients`.',
    UsersOff: 'Set `users.enabled` of the cluster to `true`. Without users, a credential would open all keys.',
    NeedsPassword: 'The operator issues no certificates in this TLS mode. Set `spec.authentication: Password`.',
    UserNamedAsCluster:
      'A user has the name of the cluster, and JSON requests could get its rights. Delete it. The operator notices within five minutes.',
    UserRefused:
      'The members refuse the user, and the message quotes them. If you have changed its Secret, delete that.',
    NamespaceNotWatched: 'One operator must manage the namespaces of both the RaftClient and its cluster.',
  },
  'RaftCompactionPolicy: `Degraded`; RaftCluster: `status.nearQuota`': {
    FileGrowsBack:
      'The file of etcd is [near the quota](../run/compaction.md#near-the-quota) again, but no larger than before its defragmentation.',
    DataFillQuota:
      'A compaction [near the quota](../run/compaction.md#near-the-quota) has not freed enough. `status` prints the next step.',
    HistoryFillsQuota:
      'The cluster is full, and has old revisions that are to be kept. `status` prints the command that deletes them.',
    CompactionHeldUp:
      'The cluster is short of space, and something keeps a compaction from helping. The message says what.',
    QuotaUnknown:
      'No member reports a quota, so `spec.nearQuota` acts only on the alarm. Let the operator read `/metrics` of etcd.',
    NearQuotaIgnored: 'Another policy watches this quota, or the product has none. Remove `spec.nearQuota`.',
  },
  'RaftSnapshot: `Stored`, `Verified`; RaftSnapshotPolicy: `Copied`': {
    ArchiveMissing:
      'The archive is no longer in the store. See [the runbook](../operations/alerts.md#raftarchivemissing).',
  },
  'RaftSnapshotPolicy: `KeysDropped`': {
    SnapshotHeld:
      '[Many keys are gone](../back-up/snapshots.md#when-most-keys-vanish), and retention holds the snapshot that has them. Restore them, or accept the drop.',
    HoldOverridden:
      'Many keys are gone, and a limit or a person has deleted the snapshot that had them. Look for an older one.',
  },
  'RaftSnapshot, RaftSnapshotStore: `Decrypts`': {
    EncryptionKeyReplaced:
      "The Secret's entry has a new value, so earlier archives do not open. [Add the old key](../back-up/encryption.md#a-replaced-or-removed-key).",
    EncryptionKeyRemoved:
      'The Secret no longer has the entry that archives need. [Add the old key](../back-up/encryption.md#a-replaced-or-removed-key).',
    EncryptionKeyRemovedEarlier:
      'The same, but the entry was removed before the upgrade to 0.9.0, and the newest backup opened then. HEALTH stays as it is.',
  },
  'RaftSnapshot: `Outvoted`': {
    MembersDiffer:
      'The archive comes from a [member whose data differ](../recover/lost-majority.md#members-whose-data-differ). Use another snapshot.',
  },
  'RaftSnapshot: `Stored`': {
    ArchiveCold:
      'The archive is in [cold storage](../back-up/stores.md#missing-and-cold-archives). Thaw it before a restore.',
    ArchiveWrongSize:
      'The archive is damaged: it has another size than was written. See [the runbook](../operations/alerts.md#raftarchivedamaged).',
    ArchiveUnconfirmed:
      "The store refuses to tell whether it has the archive. Allow the store's credentials to list and read.",
  },
  'RaftSnapshotPolicy: `ChangesArchived`': {
    Archiving: 'Changes reach the store as `spec.changes` asks.',
    NotCopied:
      'Changes are archived, but a store of `spec.copies` does not get them. Fix the store that the message names.',
    JobOutdated:
      'Changes are archived with earlier settings, because the new Job does not start. The message says why.',
    ClockDiffers:
      'Changes are archived with wrong times. Restore them by revision, and see [clocks](../back-up/changes.md#wrong-clocks).',
    PrefixShared:
      'Changes are archived, but another cluster of the same name writes below the same prefix. Give each Kubernetes cluster its own prefix.',
    Starting: 'The cluster or the Job that archives its changes is starting. Wait.',
    NeedsSnapshot:
      'The changes have no snapshot to build on: at their beginning, after a gap, or after it or its key was deleted. The policy takes one.',
    NotSupported: 'Vault, Nomad and Consul do not send their changes. Remove `spec.changes`. Snapshots continue.',
    ClaimForOnePod:
      "The store's claim is ReadWriteOncePod, so no changes are archived. Snapshots continue. Use another claim, or remove `spec.changes`.",
    JobNotStarting: 'The Job that archives changes has no running pod. The message says why.',
    PodNotAnswering:
      'The operator cannot tell what is archived. Kubernetes restarts a frozen pod. If this lasts, let the operator reach its port 8082.',
    ClusterAway: 'The pod cannot read from any member. The message says why.',
    StoreAway: 'The store does not take changes. They wait in the pod, up to 1 GiB. The message says why.',
    Behind: 'Changes reach the store late. Read the log of the pod, and check its CPU and the speed of the store.',
    TooManyClusters: 'One Job takes about 250 clusters. Archive the others in another RaftSnapshotStore.',
  },
  'RaftSnapshotPolicy: `Heartbeat`': {
    HeartbeatSent: 'The last call of the [heartbeat](../run/monitoring.md#the-heartbeat) has succeeded.',
    HeartbeatWithheld: 'The operator is silent on purpose. `kubectl raftsman status` says what the cluster needs.',
    HeartbeatSecretInvalid: 'The Secret, its label or its URL is missing. The operator looks again every minute.',
    HeartbeatFailed: 'The call has failed, and the operator tries again every minute. Backups are not affected.',
  },
  'RaftSnapshotPolicy: `Copied`': {
    AllCopied: 'The snapshots are in the other stores too.',
    Copying: 'Snapshots are being [copied](../back-up/encryption.md#copies-and-locks).',
    CopyLacksKey:
      'No encryption key opens the newest copy. [Add the old key](../back-up/encryption.md#a-replaced-or-removed-key). If that is lost, delete the copy, and the policy makes it again.',
    CopiesFail:
      'A copy has failed, or cannot start. Fix the store that the message names, and the operator makes the missing copies.',
  },
  'RaftSnapshot, RaftCompaction, RaftRestore, RaftRecovery: `Complete`': {
    Failed:
      'The operator tried, and it did not work. Fix what the message names. The object runs only once, so create another.',
    Rejected:
      'The operator did not try, and changed nothing. For example, the archive is damaged, the moment is gone, the target exists, or the object may have run before. Fix what the message names, and create another object.',
  },
  'RaftSnapshot, RaftCompaction, RaftRestore: `Complete`': { Succeeded: 'Done.' },
  'RaftSnapshot, RaftCompaction: `Complete`': {
    Running: 'The work is in progress.',
    Retrying: 'An attempt has failed, and the operator tries again. The message has the cause.',
  },
  'RaftSnapshot, RaftRestore: `Complete`': {
    JobRefused:
      'Kubernetes refuses the Job. The message quotes its answer: check quotas, admission rules and the [pod settings](../run/pods.md#when-a-pod-cannot-start).',
    SnapshotNotFound:
      'The RaftSnapshot to copy or restore does not exist. If only its archive is left, name that in `spec.source.archive` of another RaftRestore.',
  },
  'RaftSnapshot: `Complete`': {
    JobStarting: "The Job's pod is starting. If it cannot, the message says why.",
    LookingForArchive:
      'This snapshot may have been taken before its object was created again. The operator looks for its archive, and takes no second one.',
    WaitingForCompaction: 'A compaction of the cluster is running. The snapshot starts after it.',
    WaitingForSnapshot: 'The snapshot to copy is not complete yet. Wait.',
  },
  'RaftSnapshot: `Verified`': {
    ChecksumRight: 'The archive was read back, and is as it was written.',
    Restored: 'The archive has passed a restore test.',
    Proving: 'The [verification](../back-up/verification.md) is running.',
    Waiting:
      'The verification waits for its turn, for archived changes, or until the cluster of an earlier try is deleted.',
    NotLookedAt:
      'The archive could not be read, so there is no result yet. The operator tries again, less and less often, and at once when the store is ready again.',
    NotRestored:
      'The restore test could not be finished, so there is no result yet. Fix what the message names. The operator tries again.',
    ProofRefused:
      'Kubernetes refuses the Job or the RaftRestore of the verification. The message quotes its answer. The operator tries again.',
    ArchiveDamaged: 'The archive is damaged. Do not rely on it: take a new snapshot.',
    ArchiveChanged:
      'The archive is not the one that was written. Take a new snapshot, and find out what writes to the store.',
    DataDiffer: 'The restored data differ from what the archive records. Do not rely on it: take a new snapshot.',
    KeysMissing:
      "The archive is intact, but lacks keys of the policy's `spec.verification.expect`. Check the cluster's data, or correct the field.",
    StaysSealed:
      "Vault's archive is intact, but your [unseal keys](../external/products.md#vault-and-openbao) do not open it. After a rekey, keep the old keys as long as their archives.",
  },
  'RaftSnapshot: `ChangesVerified`': {
    ChangesEqual: 'The snapshot before this one and the archived changes give exactly the data of this one.',
    ChangesDiffer:
      'The snapshot before this one and the archived changes give other data. Do not restore moments between the two: see [verification](../back-up/verification.md#archived-changes).',
    ChangesDamaged:
      'An object of changes is damaged, so later moments before this snapshot cannot be restored. Find out what writes to the store.',
    ChangesMissing:
      "The changes before this snapshot have a gap, or are not archived yet. See the policy's `status.changes`.",
    ChangesNotCompared: 'There is no earlier snapshot to build on, or the Job has failed. The message says which.',
  },
  'RaftSnapshot: `Deleting`': {
    BeingCopied: 'The archive is deleted once a copy of it is complete.',
    Locked: 'A lock protects the archive until `status.lockedUntil`. It is deleted then.',
    ArchiveNotDeleted:
      'The archive could not be deleted, and the operator tries again. The message says how to delete only the object.',
  },
  'RaftCompaction: `Complete`': {
    NothingDone:
      'The run has ended, and has deleted no old revisions and defragmented no member. The message says why.',
    WaitingForBackup:
      'A policy first takes [a snapshot of the old revisions](../run/compaction.md#near-the-quota). Wait.',
    WaitingForSnapshot:
      'A snapshot of the cluster is running, or a restore is comparing its data. The compaction starts after that.',
    WaitingForChanges:
      'A policy has not archived all changes that would be removed. The compaction waits for an hour at most.',
    WaitingForHistory: 'The operator does not know the revision for `keepSeconds` yet. This takes at most a minute.',
    MembersNotReady:
      'No member is defragmented until all serve, vote and are up to date. After a minute the operator releases the cluster, so that it can repair the member. If it had just told a member to defragment or to hand over, it waits eleven minutes.',
    MembersBusy:
      'etcd answers `too many requests`. The operator tries again, less and less often, down to every ten minutes.',
    Settling: 'The members are applying the last step. Wait.',
  },
  'RaftCompaction, RaftRestore: `Complete`': {
    AuthenticationRequired:
      "The operator is not a [user](../run/clients.md#users-and-roles) of the cluster or of the restored data, or lacks rights. Run the command in the message, or put root's password into the Secret that it names.",
  },
  'RaftRestore: `Verified`': {
    ArchiveWhole: 'The archive is intact.',
    ArchiveRefused: 'The archive cannot be restored. The message and `status.failureCode` say why. Choose another.',
    MomentFound: 'The members still have the moment that you asked for.',
  },
  'RaftRestore: `Complete`': {
    SnapshotNotComplete: 'The RaftSnapshot is still being taken. Wait.',
    Verifying: 'A Job is reading the archive, or looking for the moment. Nothing has changed yet.',
    TargetTerminating:
      'An old cluster or disk of that name is being deleted. The message names the finalizers that delay it.',
    TargetDisksLeft:
      'An earlier cluster of that name has left its disks, and their data may be newer than the archive. Create the RaftCluster again to start from them, restore under another name, or delete the disks that the message names.',
    ClusterRefused: 'Kubernetes refuses the new RaftCluster. The message quotes its answer.',
    Restoring: "The new cluster's members are starting. The message says what each waits for.",
    Comparing: 'The data of the members are being compared with what was to be restored.',
    ProvingWrite: 'The operator is trying a write in the new cluster.',
    WritesRefused: 'All data are restored, but the cluster accepts no writes. The message says why, and what to do.',
    RestoreNotFound: 'The RaftRestore in `spec.source.undoOf` does not exist. Correct the name in another RaftRestore.',
    WaitingForRestore: 'The restore to undo has not ended yet. Wait.',
    NeedsAcknowledgement:
      'The restore needs your consent: it puts keys or objects back, the cluster is newer than the restore, another restore has run meanwhile, this one may have run before, it has waited ten minutes for a repair, its data follow a drop in the number of keys, or the target is Vault, Nomad or Consul. Run the command in the message, or delete the restore.',
    QuorumLost:
      'The cluster has no majority. [Recover it](../recover/lost-majority.md) first, or restore into a new cluster.',
    MemoryTooSmall:
      "The restored keys do not fit the members' memory. Set [the limit](../start/production.md#sizing) that the message names.",
    VolumesTooSmall: '[Make the disks larger](../run/disks.md#making-disks-larger). The message says how large.',
    QuotaTooSmall:
      'Raise `spec.engine.quotaBytes` of the cluster. etcd counts the size of its file, and that of this moment may not fit. Or delete the RaftRestore, and restore an earlier moment. Compactions wait meanwhile.',
    Saving: 'A snapshot of the present data is being taken first.',
    Shutting: 'Members begin to refuse writes. No data have changed yet.',
    Replacing: 'The members are starting with the [restored data](../recover/restore.md#if-it-stops-in-the-middle).',
    Returning: 'The restore did not work, and the members get their earlier data back.',
    Opening: 'Clients are let in again, and the operator tries a write.',
    PutBackNotAllowed:
      'Keys and objects are written into an external cluster only with `spec.external.allowPutBack: true`.',
    Planning: 'A Job compares the selected keys or objects with those of the cluster. Nothing has changed yet.',
    Writing: 'A Job writes the keys or objects that you have acknowledged. The cluster goes on serving.',
    Checking:
      'The keys or objects are written. The Job waits ten seconds, and looks whether clients delete them again.',
    Sending: 'The archive is being sent to Vault, Nomad or Consul.',
    NeedsYou:
      'The archive could not be compared with the data of Vault, Nomad or Consul. The message says whether the servers have it already. Do what it asks, and the operator tries again.',
  },
  'RaftRecovery: `Complete`': {
    Looking: 'The operator is finding out which members are left. Nothing has changed yet.',
    NotNeeded: 'The cluster has a majority and a leader. Nothing was changed.',
    MembersStarting: 'Members are starting, and may bring the majority back without loss. Wait.',
    MembersUnseen:
      'The operator cannot reach members whose pods are ready, so they may still serve. Check NetworkPolicies and the network.',
    PodsRefused:
      'Members still have their disks, but Kubernetes refuses their pods. Fix that, and the cluster serves again without loss.',
    NoSurvivor:
      'No member with usable data is left. Bring one back, or [restore the last moment](../recover/lost-majority.md#all-disks-are-lost).',
    ClusterIsExternal: 'The operator cannot recover a cluster that it does not run. Use the tools of that cluster.',
    NeedsAcknowledgement:
      'The recovery has found what may be lost, and waits for your consent: see [lost majority](../recover/lost-majority.md).',
    Choosing: 'The operator is choosing the member with the most data.',
    Applying: 'The chosen member starts alone, and applies its whole log.',
    Renewing: 'The chosen member starts alone with all its data, and a higher revision.',
    Opening: 'Clients are let in again.',
    Growing: 'The cluster accepts writes again, and the other members are joining.',
    Complete: 'The cluster has all its members again.',
  },
};
