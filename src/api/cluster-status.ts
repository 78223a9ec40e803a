/** `status` of a RaftCluster. */
import * as Type from 'typebox';
import { adviceStatus } from './advice.ts';
import { archiveKey, checksum } from './archive.ts';
import { clientList } from './client.ts';
import { defaultCompactionStatus } from './compaction.ts';
import { comparison } from './comparison.ts';
import { conditions } from './conditions.ts';
import { firstStart, MAX_SEARCHED_STORES } from './first-start.ts';
import { choice, count, flag, integer, listOf, memberName, nameOf, text, time, withUnit } from './schema.ts';

const memberStatus = Type.Object(
  {
    name: memberName('The name of the member. If the operator runs the members, it is the name of the pod.'),
    id: Type.Optional(text('The ID of the member, in hex.', 64)),
    role: Type.Optional(choice(['Leader', 'Follower', 'Candidate', 'Learner'], 'The current role of the member.')),
    ready: flag('Whether the member serves clients.'),
    state: Type.Optional(
      choice(
        ['Serving', 'Starting', 'Learning', 'Waiting', 'Slow', 'Unseen', 'Hung', 'Dead', 'Lost'],
        'The state of the member. Learning: it is catching up with the others. Waiting: it answers, but knows no leader. Slow: it answers late or is far behind. Unseen: Kubernetes reports it as ready, but the operator cannot reach it; message says why. Hung: its port is open, but it does not answer. Dead: it does not run, but its volume exists. Lost: its data are gone or corrupt.',
      ),
    ),
    message: Type.Optional(text('Why the member does not serve clients.', 1024)),
    obstacle: Type.Optional(
      choice(
        ['PodRefused', 'Unschedulable', 'CannotStart'],
        'What keeps its pod from running. PodRefused: Kubernetes does not create the pod, as with a full quota. Unschedulable: no node fits. CannotStart: a container lacks its image or a Secret, or keeps crashing.',
      ),
    ),
    node: Type.Optional(text('The node of its pod.', 253)),
    nodeSilent: Type.Optional(
      flag('Its deleted pod does not end, and Kubernetes has found that the node does not answer.'),
    ),
    podStuck: Type.Optional(flag('Its deleted pod does not end. The node may be dead, or only slow.')),
    diverged: Type.Optional(
      flag('It has stopped, because it has writes that the others lack. It keeps its disk until you replace it.'),
    ),
    volumeFull: Type.Optional(flag('Its volume has too little free space, so all members refuse writes.')),
    hungSince: Type.Optional(
      time('Since when this member of etcd has hung while the others serve. A restart does not change this time.'),
    ),
    claimDeletedTime: Type.Optional(time('When its claim was deleted. It loses its data when its pod ends.')),
  },
  { description: 'The last known state of one member.' },
);

const operation = Type.Object(
  {
    type: choice(
      [
        'ScaleUp',
        'ScaleDown',
        'ReplaceMember',
        'Update',
        'Snapshot',
        'Restore',
        'Compaction',
        'GrowDisk',
        'Rotation',
        'PutBack',
      ],
      'The type of the operation.',
    ),
    holder: Type.Optional(
      text('The object that the operation belongs to, as Kind/name. Empty: the RaftCluster itself.', 512),
    ),
    member: Type.Optional(text('The member that is being changed.', 253)),
    message: Type.Optional(text('A description of the current step.', 1024)),
    since: time('The time when the operation began.'),
  },
  { description: 'The operation that is running on this cluster. Others wait until it has ended.' },
);

const operatorUpdate = Type.Object(
  {
    update: text('An identifier of the update.', 64),
    state: choice(
      ['Waiting', 'Replacing', 'Stuck', 'Done'],
      'The state of the update. Waiting: other clusters are updated first. Replacing: members are being replaced. Stuck: a replaced member does not become ready. Done: all members were replaced, and serve clients.',
    ),
    since: time('The time when the update entered this state.'),
  },
  { description: 'The progress of the last operator update that replaced members of this cluster.' },
);

const lastTemplate = Type.Object(
  {
    checksum: text('Its checksum.', 64),
    refusal: Type.Optional(
      Type.Object(
        { update: text('An identifier of the update.', 64), message: text('The refusal.', 2048) },
        { description: 'Set if Kubernetes has refused a pod of the update. New pods then get this template again.' },
      ),
    ),
  },
  { description: "The members' pod template from before the present update. The cluster's ConfigMap holds it." },
);

const podUids = (description: string) => listOf(text('The UID of a pod.', 64), { description, maxItems: 32 });

const openWatches = Type.Object(
  {
    pods: podUids('The pods that ran when the right ended, and still do.'),
    restarting: Type.Optional(podUids('Those that the operator restarts now, one at a time.')),
    restartTime: Type.Optional(
      time('When it last restarted one. The next round begins an hour later at the earliest.'),
    ),
  },
  { description: 'Members of etcd that may still serve the watches of a RaftClient that has lost a right to read.' },
);

const alarm = Type.Object(
  {
    type: choice(
      ['NoSpace', 'Corrupt', 'Shut'],
      'The type of the alarm. NoSpace: writes are refused. Corrupt: members have different data. Shut: the operator keeps clients out while it replaces the data.',
    ),
    member: text('The member that raised the alarm: its name, its ID if it has no name, or unknown.', 253),
    message: text('What the alarm means, and what to do.', 1024),
  },
  { description: 'An active alarm.' },
);

const certificatesChecked = Type.Object(
  {
    hash: text('A hash of the Secrets and of all else that decides whether the certificates are right.', 64),
    trust: text('A hash of the CAs that members trust.', 64),
    since: time('The time when the operator checked the certificates.'),
    until: time('The time when the operator renews the first certificate.'),
  },
  {
    description:
      'Certificates that the operator has checked, and in which it has nothing to do. An operator that starts does not check them again.',
  },
);

const clientCertificates = Type.Object(
  {
    refused: listOf(
      Type.Object(
        {
          address: text('The IP address of the client.', 1024),
          reason: text('Why its certificate is refused.', 1024),
        },
        { description: 'One client.' },
      ),
      {
        description: 'The first few clients that members keep refusing.',
        maxItems: 32,
        keys: ['address'],
      },
    ),
    expiringUsers: listOf(text('The common name in the certificate, or else the address of the client.', 1024), {
      description: 'The first few users who are connected with a certificate that ends within a week, or has ended.',
      maxItems: 32,
    }),
  },
  { description: 'Client certificates that embedded members refuse, or will refuse soon. Absent if there are none.' },
);

const memberWithoutQuorum = Type.Object(
  {
    name: memberName('The name of the member.'),
    answers: flag('Whether the member still answers the operator.'),
    diverged: Type.Optional(
      flag('It has writes that the others lack. A recovery takes its data only as a last resort.'),
    ),
    lastSeen: Type.Optional(time('The last time when the member answered, if it no longer does. Absent: unknown.')),
    index: Type.Optional(count('The index of the last log entry that the member is known to have applied.')),
    hasAllUntil: Type.Optional(
      time(
        'The data of the member have all writes that were acknowledged before this time. Later ones may be lost if the cluster goes on with these data alone. Absent: unknown.',
      ),
    ),
  },
  { description: 'What is known of one voting member.' },
);

const quorumLoss = Type.Object(
  {
    since: Type.Optional(
      time(
        'The time when the operator found that a majority no longer answers. Writes may have been acknowledged until then. Absent: it was lost before the operator started.',
      ),
    ),
    lack: Type.Optional(
      choice(
        ['Memory', 'DiskSpace'],
        'What members ran out of. They return with their data once they have more of it.',
      ),
    ),
    allDataLost: Type.Optional(
      flag('Whether every member has started without data that it can use. Only a restore helps then.'),
    ),
    damaged: Type.Optional(
      flag('Whether the only member still has its files, but they are damaged. A restore puts them aside.'),
    ),
    message: text('Which members are missing, and what to do.', 4096),
    members: listOf(memberWithoutQuorum, { description: 'The voting members.', maxItems: 32, keys: ['name'] }),
  },
  {
    description:
      'Set while a majority of the members does not answer, so that the cluster cannot serve. If they do not return, a RaftRecovery brings it back with the data of a member that still answers.',
  },
);

const lineageNumber = (description: string) => integer(description, { minimum: 1, maximum: 1_000_000 });

const keptAside = Type.Object(
  {
    lineage: lineageNumber('The lineage of the data. Each member that had them keeps them in a folder before-N.'),
    lastLineage: Type.Optional(lineageNumber('The last lineage that this entry stands for, if there are several.')),
    revision: Type.Optional(count('The last revision of the data.')),
    sizeBytes: Type.Optional(count('The size of the data in bytes, on each volume that has them.')),
    version: Type.Optional(text('The version of the members that wrote the data, as in status.version.', 256)),
    since: time('The time when other data took their place.'),
    until: Type.Optional(
      time(
        'Members keep the data until this time, and delete them when they next start. Absent: until a user confirms with the annotation raftsman.dev/confirmed.',
      ),
    ),
    record: Type.Optional(text('The RaftRestore or RaftRecovery that replaced the data, as Kind/name.', 512)),
    uid: Type.Optional(text('The UID of that object.', 64)),
    members: Type.Optional(
      listOf(text('The name of a member.', 253), {
        description: 'The members that have kept aside every acknowledged write. Only their data can be restored.',
        maxItems: 32,
      }),
    ),
  },
  { description: 'Earlier data that the members keep on their volumes.' },
);

const pastRestore = Type.Object(
  {
    name: text('The name of the RaftRestore.', 253),
    uid: text('The UID of the RaftRestore.', 64),
    time: time('The time when the restore ended.'),
    source: text('A hash of its spec.source.', 64),
    lineage: lineageNumber('The lineage that it began.'),
    revision: Type.Optional(count('The revision that it restored, in the history that it came from.')),
    from: Type.Object(
      {
        lineage: lineageNumber('The lineage of the data.'),
        revision: count('The last revision of the data.'),
        usersOn: Type.Optional(flag('Whether they had authentication on.')),
      },
      { description: 'The data that it replaced.' },
    ),
    keptUsers: Type.Optional(flag('Whether it kept the users and roles that the cluster had.')),
  },
  { description: 'A RaftRestore that replaced the data of this cluster.' },
);

const health = Type.Object(
  {
    state: choice(
      ['Down', 'NeedsYou', 'Changing', 'Healthy', 'Hibernated'],
      'Down: clients are refused, and it needs you. NeedsYou: something does not end without you, such as a missing backup. Changing: it ends by itself.',
    ),
    summary: Type.Optional(text('What is wrong or changing, in a few words.', 512)),
    command: Type.Optional(text('What to type next, if the cluster needs you.', 1024)),
    about: Type.Optional(text('The other object that the summary is about, as Kind/name.', 512)),
  },
  { description: 'Whether the cluster is all right. The web UI and kubectl raftsman status give the same answer.' },
);

export const MAX_PAST_RESTORES = 32;

const autoRestore = Type.Object(
  {
    askedTime: Type.Optional(time('The time when the status first asked you to choose the data.')),
    offeredStores: Type.Optional(
      listOf(nameOf('The name of a RaftSnapshotStore.'), {
        description: 'Stores that no policy names, and that had a backup when the status asked you.',
        maxItems: MAX_SEARCHED_STORES,
      }),
    ),
    restoreName: Type.Optional(
      nameOf('The last RaftRestore for the first data. Once it is set, the operator creates none.'),
    ),
    from: Type.Optional(
      Type.Object(
        {
          restoreUid: text('The UID of the RaftRestore that has verified these data.', 64),
          storeName: nameOf('The RaftSnapshotStore with the archive.'),
          key: archiveKey('The key of the archive in the store.'),
          checksum: Type.Optional(checksum('The SHA-256 checksum of the archive, in hex.')),
          changes: Type.Optional(archiveKey('The folder with the archived changes that follow the archive.')),
          until: Type.Optional(count('The last revision that members take. Default: the newest one in the archive.')),
          revision: Type.Optional(count('The revision of the data.')),
          firstRevision: Type.Optional(count('The revision at which the cluster begins. Default: a billion above.')),
        },
        { description: 'The data that the members start with. Until it is set, no member starts.' },
      ),
    ),
  },
  {
    description:
      'The choice of the first data of a new cluster. Absent if the cluster has started empty, or on earlier disks.',
  },
);

export const clusterStatus = Type.Object(
  {
    observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
    conditions,
    health: Type.Optional(health),
    commands: Type.Optional(
      listOf(text('A command for a shell.', 4096), {
        description: 'The commands that the messages of the conditions Progressing and UsersReady advise.',
        maxItems: 64,
      }),
    ),
    advice: adviceStatus,
    replicas: Type.Optional(integer('The number of members.', { minimum: 0, maximum: 1000 })),
    readyReplicas: Type.Optional(integer('The number of members that serve clients.', { minimum: 0, maximum: 1000 })),
    membersReady: Type.Optional(
      text('The number of members that serve clients, out of the desired number, such as 3/3.', 16),
    ),
    selector: Type.Optional(text("The label selector for the members' pods, for the scale subresource.", 1024)),
    leader: Type.Optional(text('The name of the leader.', 253)),
    clusterId: Type.Optional(
      text('The ID of the Raft cluster, in hex. It changes only if a restore replaces the data of this cluster.', 64),
    ),
    kubernetesId: Type.Optional(
      text(
        'For an external etcd: which Kubernetes it holds, by the uid of the namespace kube-system. The operator accepts another clusterId only for members that hold the same one.',
        64,
      ),
    ),
    lineage: Type.Optional(
      integer(
        'Which data this cluster holds: 1 more whenever a RaftRestore has replaced its data. Absent: they were never replaced.',
        { minimum: 2, maximum: 1_000_000 },
      ),
    ),
    keptAside: Type.Optional(
      listOf(keptAside, {
        description: 'The earlier data that members keep, oldest first. They delete all others when they next start.',
        maxItems: 1000,
        keys: ['lineage'],
      }),
    ),
    pastRestores: Type.Optional(
      listOf(pastRestore, {
        description: 'The last RaftRestores that replaced the data of this cluster, oldest first.',
        maxItems: MAX_PAST_RESTORES,
      }),
    ),
    term: Type.Optional(count('The current Raft term.')),
    revision: Type.Optional(count('The current revision of the data.')),
    index: Type.Optional(
      count('The Raft index of the last log entry. Only for Vault, Nomad and Consul, which have no revision.'),
    ),
    sizeBytes: Type.Optional(
      count('The size of the data in bytes, free space included, in the member with the largest data.'),
    ),
    dataSize: withUnit('sizeBytes'),
    versions: Type.Optional(
      count(
        'The number of keys and older versions that a member holds. For etcd, only keys count. Absent below 4 MiB of data.',
      ),
    ),
    heapBytes: Type.Optional(count('The heap that keys, versions and leases take in an embedded member, in bytes.')),
    versionsPercent: Type.Optional(
      count(
        'How much of its limit on versions the fullest embedded member uses, in percent. At 100, writes are refused. The limit is 45 % of the heap, after a reserve of up to 128 MiB. A version counts as 128 bytes, a key as 160 more plus its name, and a lease as 320.',
      ),
    ),
    quotaBytes: Type.Optional(count('The smallest quota that the members of an external etcd report, in bytes.')),
    fullTime: Type.Optional(
      time(
        'The time when the data reach the quota at their present rate. Absent unless they grow steadily, and it is within a week. The estimate starts over after a large compaction, and when the operator restarts.',
      ),
    ),
    version: Type.Optional(
      text(
        "The version of the members. For the engine Embedded it is the etcd version whose protocol they speak, and not Raftsman's release.",
        64,
      ),
    ),
    image: Type.Optional(text("The image of the members' pods. During an update it lists several.", 1024)),
    formed: Type.Optional(
      flag(
        'Whether all members have served clients together once. After that, a member with an empty volume counts as lost.',
      ),
    ),
    servedWithoutUsers: Type.Optional(
      flag(
        'Whether authentication was still off when the cluster last served, because `UsersReady` waited for you. A restore then admits clients without it.',
      ),
    ),
    size: Type.Optional(
      integer('The number of members that the cluster has, or had before it was hibernated.', {
        minimum: 0,
        maximum: 1000,
      }),
    ),
    diskSize: Type.Optional(text("The size of the members' largest volume, such as 10Gi.", 64)),
    operation: Type.Optional(operation),
    operatorUpdate: Type.Optional(operatorUpdate),
    lastTemplate: Type.Optional(lastTemplate),
    openWatches: Type.Optional(openWatches),
    operator: Type.Optional(
      text('The operator that manages this cluster, as the namespace and name of its Helm release.', 253),
    ),
    certificatesExpire: Type.Optional(
      time('The time when the first certificate of the cluster expires, unless it is renewed.'),
    ),
    certificatesChecked: Type.Optional(certificatesChecked),
    clientCertificates: Type.Optional(clientCertificates),
    clients: Type.Optional(clientList),
    alarms: Type.Optional(listOf(alarm, { description: 'The active alarms.', maxItems: 64, keys: ['type', 'member'] })),
    members: Type.Optional(
      listOf(memberStatus, { description: 'The members of the cluster.', maxItems: 32, keys: ['name'] }),
    ),
    quorumLoss: Type.Optional(quorumLoss),
    operatorClockAheadSeconds: Type.Optional(
      integer(
        "How far the clock of the operator's node is ahead of the API server's, or behind it if negative. Absent below five seconds.",
        { minimum: -(2 ** 31), maximum: 2 ** 31 - 1 },
      ),
    ),
    comparison: Type.Optional(comparison),
    nearQuota: Type.Optional(defaultCompactionStatus),
    lastSnapshot: Type.Optional(
      Type.Object(
        {
          name: nameOf('The name of the RaftSnapshot.'),
          time: time('The time when the snapshot was complete.'),
          revision: Type.Optional(count('The revision of the data in the archive.')),
          beforeRestore: Type.Optional(
            flag('Whether a RaftRestore or a RaftRecovery has replaced the data of this cluster since the snapshot.'),
          ),
        },
        {
          description:
            'The last successful snapshot of this cluster. If the cluster has policies, only snapshots in their stores count.',
        },
      ),
    ),
    nextSnapshotTime: Type.Optional(time("The time when the next snapshot of this cluster's policies is due.")),
    snapshotDueTime: Type.Optional(
      time(
        'The time when its policies were, or are, due for a snapshot after the last good one. An hour later, that one is overdue.',
      ),
    ),
    autoRestore: Type.Optional(autoRestore),
    firstStart: Type.Optional(firstStart),
    restoredFrom: Type.Optional(
      Type.Object(
        {
          storeName: nameOf('The RaftSnapshotStore with the archive.'),
          key: archiveKey('The key of the archive in the store.'),
          revision: Type.Optional(count('The revision of the data in the archive.')),
        },
        {
          description: 'The archive that this cluster was restored from. It is set once a member has started from it.',
        },
      ),
    ),
  },
  { description: 'The last known state of the cluster.' },
);

export type RaftClusterStatus = Type.Static<typeof clusterStatus>;
export type MemberStatus = Type.Static<typeof memberStatus>;
export type MemberState = NonNullable<MemberStatus['state']>;
export type QuorumLoss = NonNullable<RaftClusterStatus['quorumLoss']>;
export type ClusterOperation = Type.Static<typeof operation>;
export type Alarm = Type.Static<typeof alarm>;
export type KeptAside = Type.Static<typeof keptAside>;
export type PastRestore = Type.Static<typeof pastRestore>;
