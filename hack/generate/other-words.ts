/**
 * Strings in the source that have the form of a reason or an error code, and are neither. One that ends with `*` is a
 * prefix.
 */

const groups = {
  'types and values of conditions': `Available BackedUp CertificatesReady Copied Degraded Deleting Progressing Ready Reconciling Stalled
    KeysDropped Stored Undersized UsersReady Verified True False Unknown`,
  'our kinds, and values of their fields': `RaftCluster RaftCompaction RaftRestore RaftSnapshot RaftSnapshotPolicy RaftSnapshotStore Allow
    Awaited Candidate CannotStart CertManager Checksum Confirm Consul Dead Defragmented Delete DiskSpace Done Embedded Etcd Exact Follower Hung Ignored Leader
    Learner Learning Lost Managed Memory Missing OwnNamespace Owned Password PodRefused Proven PutBack Retain Returned Secrets Serving Skipped Slow
    Stuck Unproven Unseen Update Vault Deleted Overwritten`,
  'states and causes that reach no status': `Any Assigned Beginning ClusterDeleted ClusterRecovered Labelled MomentGone MomentInFuture
    NothingToUndo Rechecking Reviving TargetExists Uninitialized Unusable Usable
    Kept Trusting Switching Issuing Following Hashing Users Times Size RestartNeeded BackendNotReady Good Unconfirmed Cold WrongSize Bad Unfit Unclear Outvoted Changing NoKey Yes`,
  'verdicts on archived changes': 'Damaged Different Equal NoBase NoChanges',
  'faults in the trial of a store': 'Saves',
  'answers of stores, and choices of autoRestore': 'Denied Empty One Silent Wait',
  'states of a restore in place': 'Abandoned Cancelled FallingBack KeepingWrites RollingBack',
  'why a restore takes the users of its backup': 'Asked CreatedAgain NoData OnlyThenOn Undo',
  'verdicts on members': 'Agreed Differ NoMajority',
  'reasons of events': `AddingMember AlarmEnded AlarmStands ArchiveLeft ArchiveProven ArchivesElsewhere ArchivesFound CertificateAuthority ChangesFound
    CertificatesRenewed Compacted CompactionCompleted CompactionReturned CompactionScheduled CompactionStarted Created DowngradeCancelled
    DowngradeEnabled EngineWarning EvenReplicas FactsNotWritten Formed GrowingDisk LeaderChanged LeaderMoved LettingClientsIn MarkIgnored
    ManagedElsewhere MemberDefragmented MemberReturned MissedSchedule MovingLeader NodeSilent NoSnapshot NotScaled PodStuck PromotingMember ProofAbandoned
    ProofFailed RecordsRewound RecoveryReturned RemovingMember RenewingDisk RenewingStatefulSet ReplacingMember RestoreCompleted Restored RestoreFailed
    RestoreMayNeedYou RestoreRejected RestoreReturned RestoreStarted RestoreTakesCopy RestoreVerified RootPasswordNotRecorded RootPasswordSet SnapshotCompleted
    SeedNotUsed SnapshotFound SnapshotRejected SnapshotReturned SnapshotScheduled SnapshotStarted StoreReady StoreUnavailable TakesWrites
    TakingSnapshot UnknownProof UserAdded UsersDisabled UsersEnabled UsersWereDisabled UserWasDeleted
    ArchiveBack ChangesGap ChangesStopped InvalidAnnotation KeysBack PrefixLikePattern SecretEmptied CertificateAuthorityLost SnapshotsSpared`,
  'actions of events': `AddMember CheckStore Compact CompareData CompareMembers CreateMembers DeclareUser Defragment DeleteArchive Disarm Downgrade FormCluster KeepCA KeepOff
    LetIn MoveLeader NoteArchive Open PromoteMember Prove ReadSpec Recover RemoveMember RenewCertificates RenewDisk ReturnRecords RotateCA
    Scale Schedule SetRootPassword TakeSnapshot TurnUsersOff TurnUsersOn VerifyArchive WatchBackups WatchCertificates WatchMembers WatchUsers
    ArchiveChanges`,
  'words of Kubernetes and cert-manager': `Always AlwaysAllow Background Certificate ClusterIP ConfigMap ContainerCreating CrashLoopBackOff DeadlineExceeded
    DisruptionTarget Eviction FailJob FailedCreate FailureTarget FallbackToLogsOnError File FileSystemResizePending Honor Ignore In
    Ingress Job Lease NetworkPolicy Never None Normal OnDelete OnRootMismatch Opaque Orphan Parallel Pending PersistentVolumeClaim
    ContainersReady NoSchedule ReadWriteMany ReadWriteOnce ReadWriteOncePod
    PodDisruptionBudget PodInitializing PodScheduled RuntimeDefault NotIn ScheduleAnyway Secret Service StatefulSet
    SuccessfulCreate Unschedulable Warning
    Exists NoExecute OnFailure FailedAttachVolume FailedMount Pulled Pulling Started SuccessfulAttachVolume`,
  'other names': 'AnyNamespace KiB MiB GiB TiB OpenBao ManagedElsewhereError NameTakenError TimeoutError OLD_KEY',
  'environment variables, or their ends': `RAFTSMAN_* AWS_* AZURE_* GOOGLE_* ETCDCTL_* HTTP_* POD_* AGENT_ADDR CACERT_BYTES CLIENT_CERT
    CLIENT_KEY CONFIG_PATH DISABLE_REDIRECTS ETCD_CONFIG_FILE ETCD_INITIAL_CLUSTER ETCD_INITIAL_CLUSTER_STATE GCE_METADATA_HOST HTTPS_PROXY
    KUBECTL_KUBERC KUBERNETES_SERVICE_HOST LD_LIBRARY_PATH NODE_OPTIONS NOTIFY_SOCKET NO_PROXY PROXY_ADDR SKIP_VERIFY SRV_LOOKUP
    TLS_SERVER_NAME CLOUDSDK_CONFIG TOKEN_PATH UV_THREADPOOL_SIZE`,
  'words of Node.js, libraries and protocols': `ERR_* TLS_AES_* TLS_CHACHA20_* ABORT_ERR CERT_HAS_EXPIRED EAI_AGAIN QUOTE_DOUBLE RST_STREAM WHEN_REQUIRED
    WINDOW_UPDATE INTELLIGENT_TIERING DEEP_ARCHIVE`,
};

export const others: readonly string[] = Object.values(groups).flatMap((words) => words.split(/\s+/));
