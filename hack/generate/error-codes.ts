/**
 * What each error code means, for docs/troubleshoot/codes.md. The texts are Markdown, and links begin at that page.
 * `make lint` fails if the source has a code that is missing here. The codes in the catalogue of src/etcd/errors.ts are
 * read from there.
 */
import type { Vocabulary } from './codes-page.ts';

const BUG = '[Report it](README.md#bug-reports).';

export const families: Vocabulary['families'] = [
  {
    heading: 'Archives',
    appears:
      'These appear in `status.failureCode` and in messages of snapshots and restores, and in the output of `raftsman archive`. If an archive is damaged, use an older one or a [copy](../back-up/encryption.md#copies-and-locks).',
    codes: {
      ARCHIVE_READ_FAILED:
        'The archive could not be read from its source. This says nothing about the archive. Try again.',
      ARCHIVE_NOT_GZIP:
        'The file is neither gzip nor zstd, so it is not an archive. `raftsman archive convert` reads snapshots in other formats.',
      ARCHIVE_NOT_TAR: 'The file is compressed, but has no tar inside, so it is not an archive.',
      ARCHIVE_TRUNCATED: 'The archive ends too early. If you copied it, copy it again.',
      ARCHIVE_GZIP_CORRUPT: 'The archive is damaged: its gzip data or their checksum are wrong.',
      ARCHIVE_ZSTD_CORRUPT: 'The archive is damaged: its zstd data are wrong.',
      ARCHIVE_ENCRYPTION_CORRUPT: 'The key is right, but the encrypted archive is damaged.',
      ARCHIVE_KEY_MISSING:
        "The archive's encryption key is missing. [Add the old key](../back-up/encryption.md#a-replaced-or-removed-key).",
      ARCHIVE_KEY_WRONG:
        'The archive was encrypted with another key of the same ID. [Add the old key](../back-up/encryption.md#a-replaced-or-removed-key) under a new name.',
      ARCHIVE_KEY_INVALID:
        'An entry is not an encryption key, or its ID is not valid. The message has the command that makes a key.',
      ARCHIVE_TAR_CORRUPT: 'The archive is damaged: a tar header is wrong.',
      ARCHIVE_TRAILING_BYTES: 'The archive is damaged: more bytes follow its end.',
      ARCHIVE_UNEXPECTED_FILE: 'The archive has a file that does not belong to [its format](../reference/archives.md).',
      ARCHIVE_DUPLICATE_FILE: 'The archive has the same file twice.',
      ARCHIVE_FILE_MISSING: 'The archive lacks one of its files.',
      ARCHIVE_FILE_TOO_LARGE: '`meta.json` or `SHA256SUMS` is larger than the format allows.',
      ARCHIVE_META_INVALID: '`meta.json` cannot be read, or has a wrong field.',
      ARCHIVE_VERSION_UNSUPPORTED:
        "This release does not know the version of the archive's format. Use the release that wrote it, or a later one.",
      ARCHIVE_SUMS_INVALID: '`SHA256SUMS` cannot be read.',
      ARCHIVE_HASH_MISMATCH:
        'The archive is damaged: a hash in `SHA256SUMS` is missing, differs, or belongs to no file.',
      ARCHIVE_SIZE_MISMATCH: 'The archive is damaged: `state.bin` does not have the size that `meta.json` records.',
      ARCHIVE_CHANGES_INVALID:
        'An object of archived changes has the right checksums, but a revision in it is missing or not what its name says. Restore an earlier moment, or restore from a store for copies.',
      ARCHIVE_CHANGED:
        'The archive is not the one that was verified, or whose checksum you gave. Check the checksum, and what writes to the store.',
      ARCHIVE_MOMENT_MISSING:
        'The source does not contain the moment that you asked for: it was compacted, or has not happened. Choose a revision that the message allows, or an older or newer archive: see [undo](../recover/restore.md#undo-a-wrong-write).',
      ARCHIVE_HISTORY_AMBIGUOUS:
        'The store has several [histories](../recover/histories.md) of this cluster that fit, such as a lost one and its empty successor. Name one from the message with `clusterId` or `--cluster-id`.',
      ARCHIVE_KUBERNETES_MISSING:
        'You selected objects, but the data hold no Kubernetes, or none below the etcd prefix that you named. Select keys, or use a prefix from the message.',
      ARCHIVE_KUBERNETES_AMBIGUOUS:
        'The data hold several Kubernetes clusters. Name one of the etcd prefixes in the message.',
      ARCHIVE_OBJECT_MISSING:
        'The source has no such object. Check kind, name and namespace, or use an archive from before its deletion.',
      ARCHIVE_OBJECT_AMBIGUOUS: 'Several objects have this name. Add the kind with its group, or the namespace.',
      ARCHIVE_OBJECT_NOT_CLEANABLE:
        '`--clean` would lose a part of the object, or no API server would accept the result. Use a newer release, or get the object without `--clean`.',
      ARCHIVE_REVISION_TOO_HIGH: 'A raised revision would have more than 15 digits. Check the clock of the machine.',
      ARCHIVE_ENCRYPTION_CONFIG_INVALID:
        "The file of `--encryption-config` is not a valid EncryptionConfiguration. Use the file that kube-apiserver's `--encryption-provider-config` names.",
      ARCHIVE_FOREIGN:
        "The archive is intact, but the target's engine cannot use its data. Restore it into the program that wrote it.",
      ARCHIVE_SOURCE_UNKNOWN: 'The file or folder to convert is of no known kind, or not of the kind that you named.',
      ARCHIVE_SOURCE_EMPTY: 'The folder to convert has no usable snapshot.',
      ARCHIVE_SOURCE_INVALID: 'The snapshot to convert is damaged, or is not what its program writes.',
      ARCHIVE_NOT_SENT:
        'A restore of Vault, Nomad or Consul failed before any server had a byte of the archive. Their data are unchanged.',
    },
  },
  {
    heading: 'Stores',
    appears:
      'These appear in `status.failureCode` and in messages of snapshots and restores, and in the output of `raftsman archive`. A *key* is the name of a file in the store.',
    codes: {
      STORE_SPEC_INVALID: "The store's spec cannot be used. Correct the field that the message names.",
      STORE_KEY_INVALID: 'The key is empty, is an absolute path, or leads out of the store.',
      STORE_KEY_COLD:
        'The file is in cold storage, such as Glacier or the archive tier of Azure. Thaw it there, and try again.',
      STORE_KEY_MISSING: 'The store has no file with this key. `raftsman archive list` shows its archives.',
      STORE_KEY_TAKEN: 'Another program has already written a file with this key. It was not overwritten.',
      STORE_KEY_ABSENT: 'The key that encrypts new archives is missing. Run the command in the message.',
      STORE_BUCKET_MISSING: 'The bucket or container does not exist. Create it, or correct its name and the endpoint.',
      STORE_FOLDER_MISSING: "The store's folder does not exist. Check the volume and its path.",
      STORE_FOLDER_TAKEN: 'The folder has files of another program. Give the store a folder of its own.',
      STORE_ACCESS_DENIED:
        'The store refuses the credentials, or they lack a right that [your store](../back-up/stores.md) needs.',
      STORE_UNREACHABLE:
        'There is no connection to the store, or it broke. If this lasts, check endpoint, proxy, CA and NetworkPolicies.',
      STORE_NOT_WRITABLE:
        'The store can be read, but not written to. Check `spec.readOnly`, the owner of the folder, and how the volume is mounted.',
      STORE_NOT_LOCKABLE:
        'The store cannot lock archives. Turn on [locks](../back-up/encryption.md#copies-and-locks) for the bucket, or remove `lockDays`.',
      STORE_FULL:
        'The store is full. Make it larger, [delete snapshots with their archives](../back-up/snapshots.md#deleting-a-snapshot-and-its-archive), or lower `spec.changes.keepDays`. `raftsman archive delete-changes` deletes archived changes at once. In a bucket with versions, deleting frees nothing without [a lifecycle rule](../back-up/buckets.md#versions-object-lock-and-lifecycle).',
      STORE_ANSWER_INVALID: 'A login page, a proxy or another service answers in place of the store. Check `endpoint`.',
      STORE_REDIRECTED: 'The server redirects to another address. Set the region or endpoint that the message names.',
      STORE_FAILED: 'The store answered with another error. The message quotes it.',
      STORE_ABORTED: 'The transfer was stopped, for example because its Job was deleted.',
    },
  },
  {
    heading: 'Jobs and commands',
    appears:
      'These appear in `status.failureCode` and in messages of snapshots and restores, and in the output of Jobs and commands.',
    codes: {
      CLI_USAGE: 'The flags or arguments of `raftsman archive` are wrong. See its `--help`.',
      JOB_USAGE: "A Job's request is wrong. Check that the Job runs the same version as the operator.",
      POD_IN_OTHER_NAMESPACE:
        'The pod of a member or a Job was copied from another namespace, and has ended before it could reach the original. Delete the duplicate. See [Velero](../recover/rebuild.md#a-namespace-from-velero).',
      JOB_FAILED: 'A Job failed with an error that has no code of its own. Read the message.',
      JobFailed:
        "A Job failed without a result. If Kubernetes gives a reason, such as `DeadlineExceeded`, that is the code instead. Check the pod's events and memory limit.",
      JOB_STOPPED: 'A Job was stopped before it was done, for example by an eviction. It can be run again.',
      JOB_TAKEN_BEFORE: 'The store already has an archive of a snapshot with this name. Choose another name.',
      JOB_SEVERAL_FOUND: 'Several archives have this name. Restore the one that you want by its key.',
      DATA_DIFFER:
        'The restored data differ from those of the archive. Do not use them, and [report it](README.md#bug-reports).',
      VAULT_STAYS_SEALED:
        'The [unseal keys](../external/products.md#vault-and-openbao) do not open the archive in a restore test.',
      SERVER_CANNOT_DECRYPT:
        'The server of a restore test lacks a setting, or cannot reach its KMS. This says nothing about the archive.',
    },
  },
  {
    heading: 'Restoring a kubeadm cluster',
    appears: 'These appear in the output of [`raftsman archive restore-kubeadm`](../recover/control-plane.md).',
    codes: {
      KUBEADM_UNSUITED:
        'The backup, the machine or a flag does not fit a kubeadm cluster with its own etcd. The message says which.',
      KUBEADM_FILES_DIFFER:
        "The encryption configuration or the CA is not the backup's. Use the files saved at that time.",
      KUBEADM_OTHER_MEMBERS: 'Another member of the old etcd runs, or may return. Stop it, and move its data away.',
      KUBEADM_EARLIER_RESTORE:
        'The data folder has the record of an earlier run. To begin a new restore, add `--again`.',
      KUBEADM_INTERRUPTED:
        'Ctrl-C has ended the restore before it replaced any data. The message says whether a step is left.',
      KUBEADM_NO_ROOM: "etcd's folder lacks 128 MB for its log, beside the old and the new data. Free that room.",
      KUBEADM_NOT_STOPPED: "The control plane still runs, so etcd's data were not replaced. Check the kubelet.",
      KUBEADM_NOT_STARTED:
        'The data are restored, and Kubernetes does not answer, or Ctrl-C has ended the wait. Check the kubelet, and the logs in `/var/log/pods`.',
    },
  },
  {
    heading: 'Putting keys and objects back',
    appears:
      'These appear in `status.failureCode` and in the message of a restore, and in the output of `raftsman archive put-back`.',
    codes: {
      PUT_BACK_NOTHING_SELECTED:
        "The selection matches nothing at that moment. Check the spelling, and name a moment before the deletion. The Job's log has a similar name, if there is one.",
      PUT_BACK_OBJECT_EXISTS:
        "The named object exists. The Job's log has the command that gives it its earlier content.",
      PUT_BACK_NOTHING:
        'All that is selected is there already, or is left out. `status.putBack.leftOut` has the reasons.',
      PUT_BACK_TOO_LARGE:
        'The selection is too large for one put-back, which takes at most 250,000 keys, or for one transaction of these members. Put it back in parts.',
      PUT_BACK_VALUE_TOO_LARGE:
        "A value does not fit into one request. All other keys are done. Raise the members' `--max-request-bytes`.",
      PUT_BACK_NO_ROOM:
        'The keys would fill the cluster, which would then refuse all writes. Raise its quota, or take a snapshot and compact it.',
      PUT_BACK_NOT_WRITABLE:
        'The cluster is full, shut for a restore, or corrupt. `kubectl raftsman status` says which.',
      PUT_BACK_FORBIDDEN: 'The certificate or user may not read or write the selected keys. Grant these rights.',
      PUT_BACK_KUBERNETES_RUNS:
        'The keys belong to a Kubernetes that wrote in the last minute. Undelete its objects instead, or stop its API servers first.',
      PUT_BACK_UNDO_COMPACTED:
        'The members have compacted the revision that the undo needs, and no safety snapshot was taken. Put the keys back from an archive that has it.',
      PUT_BACK_OTHER_KUBERNETES:
        'The source is of another Kubernetes cluster: its `kube-system` has another uid. Use a snapshot of this cluster.',
      PUT_BACK_NAMESPACE_MADE_AGAIN:
        'A client created the namespace between the plan and its writes. Pause that client, and undelete again.',
      PUT_BACK_RESTART_NEEDED:
        'The objects are back, but the garbage collector may remember them as deleted. Restart kube-controller-manager.',
      PUT_BACK_ENCRYPTION_UNPROVEN:
        'No object of a kind is left that shows which encryption the API server reads. Create any object of that kind, and undelete again.',
      PUT_BACK_OBJECTS_ENCRYPTED:
        'Namespaces or claims are encrypted in etcd. Create the objects from the output of `archive get` with `--clean`. A KMS needs [a second API server](../recover/what-changed.md#objects-behind-a-kms).',
      PUT_BACK_SELECTION_INVALID: 'The selection is incomplete or wrong. The message names the field.',
    },
  },
  {
    heading: 'Calls to members',
    appears:
      "These appear in the operator's log, in `status.failureCode`, and in the output of Jobs and of `raftsman archive`.",
    codes: {
      ENGINE_UNAVAILABLE:
        'There is no connection, no majority, or no answer in time. If this lasts, check the members and the network.',
      ENGINE_REFUSED: 'The member refused the call. The message quotes it.',
      ENGINE_FORBIDDEN:
        'The member refuses the certificate, user or token, or that lacks a right. Grant what the message names.',
      ENGINE_UNSAFE:
        'The cluster refuses a change of members that could cost its majority. Repair the members that are down.',
      ENGINE_BUSY: 'The cluster is busy with another change. Nothing was changed, and the operator tries again.',
      ENGINE_MEMBER_EXISTS: 'The member to add is already in the cluster.',
      ENGINE_MEMBER_NOT_FOUND: 'The cluster has no such member.',
      ENGINE_LEARNER_BEHIND: 'A new member has not caught up yet, so it cannot vote. The operator tries again.',
      ENGINE_NOT_LEARNER: 'The member to promote already votes.',
      ENGINE_NOT_LEADER: 'The call needs the leader, and this member does not lead. The operator tries again.',
      ENGINE_SNAPSHOT_CORRUPT:
        "A member sent a snapshot that does not match its checksum or size. Take another. If that fails too, check the member's disk.",
      ENGINE_REVISION_UNAVAILABLE: 'The revision was compacted, or does not exist yet.',
      ENGINE_TOO_LARGE: 'A request or its answer is larger than the members allow.',
      ENGINE_NOT_WRITABLE:
        'The cluster is full, shut for a restore, or corrupt, so it refuses writes. `kubectl raftsman status` says which.',
      ENGINE_MISTAKEN: 'Another program answers than the one that was named. Correct the engine or the endpoints.',
      ENGINE_UNKNOWN: 'This release does not know the engine. Correct its name, or upgrade.',
      ENGINE_ENDPOINT_INVALID: 'An endpoint is not a URL. Write it as `https://host:port`.',
      ETCD_INVALID_ENDPOINT: 'An endpoint is not `http://host:port` or `https://host:port`.',
      ETCD_TLS_INVALID: 'The CA, certificate or key cannot be used. Check the files or the Secret.',
      ETCD_TLS_REFUSED:
        "One side rejects the other's certificate, or only one side uses TLS. Check the CAs, and the endpoint's scheme.",
      ETCD_UNREACHABLE: 'No endpoint can be reached. Check the addresses and the network.',
      ETCD_DEADLINE_EXCEEDED: 'The member did not answer in time.',
      ETCD_CANCELLED: 'The caller cancelled the call.',
      ETCD_UNIMPLEMENTED: 'The server does not offer this call.',
      ETCD_MALFORMED: 'A message cannot be decoded. Check that the other side speaks the protocol of etcd.',
      ETCD_ANSWER_TOO_LARGE: 'An answer is larger than allowed, or than memory holds. It was not read.',
      ETCD_SNAPSHOT_TRUNCATED: "A member's snapshot ended early. Take another.",
      ETCD_SNAPSHOT_CORRUPT: "A member's snapshot does not match its checksum. Take another.",
      ETCD_OTHER: 'The server answered with another error. The message quotes it.',
      CERTIFICATES_UNUSABLE:
        'The CA, certificate or key for Vault, Nomad or Consul cannot be used. Check the files or the Secret.',
      CERTIFICATE_REFUSED: 'Vault, Nomad or Consul verifies its clients, and got no certificate that it accepts.',
      HANDSHAKE_REFUSED: 'Vault, Nomad or Consul refused the TLS handshake. Follow the advice in the message.',
      NOT_KEPT: 'Vault, Nomad or Consul closed a connection between two requests. Nothing was sent on it.',
    },
  },
  {
    heading: 'Starting a member',
    appears:
      "These appear in a member's log, and in its message in `kubectl raftsman status`. The operator replaces a member that has lost its data while the others have a majority. Otherwise see [lost majority](../recover/lost-majority.md).",
    codes: {
      NODE_FLAG_INVALID: 'A flag has a wrong value. Correct it, in `spec.engine.flags` if you set it there.',
      NODE_FLAG_UNKNOWN: 'The member does not know a flag. Correct or remove it.',
      NODE_CERTIFICATE_UNUSABLE: 'A certificate, key or CA cannot be used. The message names its flag.',
      NODE_LISTEN_FAILED: 'The member cannot listen on an address. Check whether another process has the port.',
      NODE_ARCHIVE_UNUSABLE:
        'The member cannot restore from its archive, and has changed nothing. The message has the cause.',
      NODE_DATA_LOST:
        "The member's data are gone or damaged. It does not start empty, because that could lose writes. It must be replaced.",
      NODE_DATA_UNUSABLE: 'The data directory does not record how the cluster began. The member must be replaced.',
      NODE_DATA_DIVERGED:
        'The member has committed other entries than its leader, and does not serve. [See what to do](../recover/lost-majority.md#volumes-from-different-times).',
      NODE_DATA_FOREIGN:
        'The data directory belongs to another member or cluster than the flags name. Check the disk and the flags.',
      NODE_DATA_EXIST:
        'The member has other data than those of `--restore-archive`. To restore, give all members a new `--data-dir`. Otherwise remove that flag.',
      NODE_DATA_OF_ETCD:
        'The data directory is that of an etcd, and stays as it is. The message says how to convert it.',
      NODE_DATA_ASIDE: 'The member has set its old data aside after a restore or recovery. It joins at its next start.',
      NODE_NOT_A_MEMBER: 'The cluster does not list this member. Add it with the command in the message.',
      NODE_NO_ANSWER: 'The member cannot join, because no majority of the others answers.',
      NODE_REMOVED:
        'The member was removed from its cluster, and cannot return. Delete its data, and add a new member.',
      ETCD_DATA_LOST: 'The disk of an etcd member has no data, although its cluster has formed. It must be replaced.',
      ETCD_DATA_DAMAGED: 'The data of an etcd member are damaged. It must be replaced.',
      ETCD_RESTORE_MISSING:
        "An etcd member finds no restored data to start from. Read the log of the pod's earlier init containers.",
      DATA_DIR_LOCKED: 'Another process uses the data directory. Stop it, or choose another directory.',
      DATA_DIR_UNUSABLE:
        'The data directory cannot be created, locked or read. Check its owner, its free space and how it is mounted.',
      LINEAGE_AHEAD:
        "The member's data are from a later restore than the cluster's ConfigMap records. Nothing was changed. The ConfigMap may come from a backup. Once most members say so, the operator corrects it.",
      RECOVERY_WAITS: 'The cluster is being recovered with the data of another member. This one starts afterwards.',
      LOG_ENDS: 'The member has told a recovery where its log ends. This is not a fault.',
      LOG_DAMAGED: 'The member has told a recovery that its log is damaged. Its data stay as they are.',
    },
  },
  {
    heading: 'A running member',
    appears:
      "These appear in the log of a member of the embedded engine. Here a *snapshot* is the member's own file, which shortens its log, and not a RaftSnapshot.",
    codes: {
      WAL_CORRUPT: 'The log is damaged at the file and offset in the message. The member must be replaced.',
      WAL_UNREADABLE: 'The disk does not return what was written to the log. Check the disk.',
      WAL_FAILED: 'A write or sync of the log failed, so the member stops. Check the disk.',
      WAL_MISSING: 'The log is missing. The member must be replaced.',
      WAL_EXISTS: 'A new log was to be created in a folder that has one. The old one stays.',
      WAL_CLOSED: 'A write came after the log was closed, as when the member stops.',
      RECORD_TOO_LARGE: 'An entry is too large for the log. Write smaller values.',
      VALUES_UNREADABLE:
        'Values cannot be read back from the newest snapshot, or from their temporary file. The member ends, and starts again from a whole snapshot and its log. Check the disk.',
      SNAPSHOT_CORRUPT: 'A snapshot is damaged. Check the disk.',
      SNAPSHOT_MISSING: 'A snapshot that the member needs does not exist.',
      SNAPSHOT_UNUSABLE: 'None of the snapshots can be loaded. The member must be replaced.',
      SNAPSHOT_VERSION: "This release does not know the version of a snapshot's format. Run the release that wrote it.",
      SNAPSHOT_EXISTS: 'A snapshot with this ID is already stored.',
      SNAPSHOT_NOT_STARTED: 'The state could not be frozen for a snapshot. The message has the cause.',
      SNAPSHOT_NOT_CREATED: "A snapshot's folder could not be created. Check the disk and its free space.",
      SNAPSHOT_NOT_PERSISTED: 'A snapshot could not be written. Check the disk and its free space.',
      SNAPSHOT_NOT_CLOSED: 'A snapshot could not be completed. Check the disk and its free space.',
      SNAPSHOT_LOG_NOT_COMPACTED: 'The snapshot is stored, but the log before it stays for now.',
      SNAPSHOT_STOPPED: 'The member stopped during a snapshot.',
      SNAPSHOT_STREAM_BROKEN: 'Sending a snapshot to another member was interrupted. The leader tries again.',
      SNAPSHOT_FROM_ELSEWHERE:
        '`POST /snapshot` came from another machine. Send it to 127.0.0.1, in a pod through `kubectl port-forward`.',
      RAFT_SNAPSHOT_REFUSED:
        'There is nothing new for a snapshot, or a change of members is not applied yet. Try again later.',
      RAFT_CHANGE_INVALID: 'A change of members is not valid, and was not made.',
      RAFT_CONFIG_INVALID: "Raft's settings do not fit together. Correct the one that the message names.",
      RAFT_STATE_INVALID: `The stored log, term and snapshot contradict each other. ${BUG}`,
      RAFT_DIVERGED: 'The member then ends with `NODE_DATA_DIVERGED`.',
      RAFT_DRIVER_ORDER: `The member has broken an internal rule, and stops. ${BUG}`,
      KV_OUT_OF_ORDER: `An entry does not follow the one that was applied last, so the member stops. ${BUG}`,
      KV_UNKNOWN_ENTRY:
        'The log has an entry that this release cannot apply, as after a downgrade. Run the newer release.',
      KV_SNAPSHOT_ATTACHMENT:
        'This release does not understand what a snapshot holds beside its keys. Run the release that wrote it.',
      MVCC_COMPACTED: 'The revision was compacted.',
      MVCC_FUTURE_REVISION: 'The revision does not exist yet.',
      MVCC_KEY_NOT_FOUND: 'A put was to keep the value or lease of a key that does not exist.',
      MVCC_LEASE_NOT_FOUND: 'The lease does not exist, or has expired.',
      MVCC_LEASE_EXISTS: 'A lease with this ID already exists.',
      MVCC_SNAPSHOT_CORRUPT: 'The keys in a snapshot or an archive are damaged.',
      MVCC_SNAPSHOT_TRUNCATED: 'The keys in a snapshot or an archive end too early.',
      MVCC_SNAPSHOT_VERSION:
        'This release does not know the format of the keys in a snapshot or an archive. Run the release that wrote it.',
      MVCC_SNAPSHOT_RELEASED: `A snapshot was read after it was released. ${BUG}`,
      PEER_CHANNEL_ENDED: 'A connection to another member has ended. This is normal when a member restarts.',
      PEER_FRAME_BAD: 'Bytes on the port for members cannot be decoded. Check which program connects to it.',
      PEER_NOT_SECURE: 'TLS between two members failed. Check their certificates and CAs.',
      PEER_REFUSED: 'A member refused a connection from another, for example of another cluster. The message says why.',
    },
  },
  {
    heading: 'The operator',
    appears:
      "These appear in the operator's log. Any other code that begins with `KUBE_` is the API server's reason for refusing a request, in capitals. If that is *Forbidden*, check the operator's roles and your admission rules.",
    codes: {
      OPERATOR_USAGE: "A flag or variable of the operator is wrong. Check the chart's `extraArgs` and `extraEnv`.",
      KUBE_CONFIGURATION: 'The kubeconfig or the service account cannot be used. The message says why.',
      KUBE_UNREACHABLE: 'The API server cannot be reached. Check the network, NetworkPolicies and proxy variables.',
      LEADERSHIP_LOST:
        'The operator could not renew its Lease in time, and restarts. If this repeats, check the API server, and the CPU that the operator gets.',
      NOT_LEADING: 'A write was not sent, because this pod does not hold the Lease.',
      MANAGED_ELSEWHERE: 'A write was not sent, because another operator manages the namespace.',
      CONTROLLER_NAME_TAKEN:
        'An object with another owner has a name that the operator needs. Delete it, or choose another name for your object.',
      SCHEDULE_INVALID: 'A schedule is not a valid cron expression. Correct it.',
      SCHEDULE_TIME_ZONE: 'A time zone is not known. Use a name such as `Europe/Berlin`.',
    },
  },
];
