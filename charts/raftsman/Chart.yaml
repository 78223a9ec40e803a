apiVersion: v2
name: raftsman
description: Runs Raft clusters on Kubernetes, with backups and restores. Also backs up an etcd that you already have
type: application
version: 0.12.0
appVersion: 0.12.0
kubeVersion: ">=1.30.0-0"
keywords: [raft, etcd, operator, backup, snapshot, restore, disaster-recovery]
annotations:
  category: Database
  artifacthub.io/category: database
  artifacthub.io/license: Apache-2.0
  artifacthub.io/operator: "true"
  artifacthub.io/operatorCapabilities: Deep Insights
  # `make generate` writes the next two, from src/api and examples.
  artifacthub.io/crds: |
    - kind: RaftCluster
      version: v1alpha1
      name: raftclusters.raftsman.dev
      displayName: RaftCluster
      description: A RaftCluster is a Raft cluster with its members, volumes and Services. To back it up, create a RaftSnapshotPolicy, or a RaftSnapshot for a single backup.
    - kind: RaftSnapshotStore
      version: v1alpha1
      name: raftsnapshotstores.raftsman.dev
      displayName: RaftSnapshotStore
      description: "A RaftSnapshotStore is a place for snapshots: a bucket in S3 or Google Cloud Storage, a container in Azure Blob Storage, or a volume. Each snapshot is stored as one file, its archive."
    - kind: RaftSnapshot
      version: v1alpha1
      name: raftsnapshots.raftsman.dev
      displayName: RaftSnapshot
      description: "A RaftSnapshot takes one snapshot of a RaftCluster and stores it in a RaftSnapshotStore. It runs once: to take another snapshot, create a RaftSnapshot with another name."
    - kind: RaftSnapshotPolicy
      version: v1alpha1
      name: raftsnapshotpolicies.raftsman.dev
      displayName: RaftSnapshotPolicy
      description: A RaftSnapshotPolicy takes snapshots of a RaftCluster on a schedule, and deletes old ones.
    - kind: RaftRestore
      version: v1alpha1
      name: raftrestores.raftsman.dev
      displayName: RaftRestore
      description: "A RaftRestore creates a new RaftCluster from a snapshot, replaces the data of an existing one, or puts some keys or objects back into it. It verifies what it restores before it changes anything, and compares the data of all members with it afterwards. It runs once: to try again, create a RaftRestore with another name."
    - kind: RaftRecovery
      version: v1alpha1
      name: raftrecoveries.raftsman.dev
      displayName: RaftRecovery
      description: "A RaftRecovery brings back a RaftCluster that has lost the majority of its members, with the data of a member that is left. It first says what may be lost, and changes nothing until you accept that. It runs once: for another loss, create a RaftRecovery with another name."
    - kind: RaftCompaction
      version: v1alpha1
      name: raftcompactions.raftsman.dev
      displayName: RaftCompaction
      description: "A RaftCompaction deletes old revisions of a RaftCluster, and defragments its members. It runs once: to run it again, create a RaftCompaction with another name."
    - kind: RaftCompactionPolicy
      version: v1alpha1
      name: raftcompactionpolicies.raftsman.dev
      displayName: RaftCompactionPolicy
      description: A RaftCompactionPolicy deletes old revisions of a RaftCluster on a schedule, and defragments its members.
    - kind: RaftClient
      version: v1alpha1
      name: raftclients.raftsman.dev
      displayName: RaftClient
      description: A RaftClient gives an application its own user in a RaftCluster, and a Secret with the name of the RaftClient.
  artifacthub.io/crdsExamples: |
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      metadata:
        name: demo
      spec:
        replicas: 3
        storage:
          size: 10Gi
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshotStore
      metadata:
        name: backups
      spec:
        volume:
          claimName: archives
          path: raftsman
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshot
      metadata:
        name: demo-first
      spec:
        clusterName: demo
        storeName: backups
        deletionPolicy: Retain
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshotPolicy
      metadata:
        name: demo-nightly
      spec:
        clusterName: demo
        storeName: backups
        schedule: 30 2 * * *
        timeZone: Europe/Berlin
        startingDeadlineSeconds: 3600
        concurrencyPolicy: Forbid
        retention:
          last: 14
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftRestore
      metadata:
        name: demo-restored
      spec:
        source:
          snapshotName: demo-first
        target:
          newCluster:
            name: demo-restored
            spec:
              replicas: 3
              storage:
                size: 10Gi
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftRecovery
      metadata:
        name: tonight
      spec:
        clusterName: demo
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCompaction
      metadata:
        name: demo-now
      spec:
        clusterName: demo
        keepRevisions: 1000
        defragment:
          freeRatioPercent: 10
          minReclaimBytes: 1048576
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCompactionPolicy
      metadata:
        name: demo-nightly
      spec:
        clusterName: demo
        schedule: 15 3 * * *
        timeZone: Europe/Berlin
        keepSeconds: 3600
        nearQuota:
          percent: 80
          keepSeconds: 300
        defragment:
          freeRatioPercent: 40
          minReclaimBytes: 268435456
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftClient
      metadata:
        name: api
      spec:
        cluster:
          name: demo
        access:
          - prefix: /shop/
            permission: ReadWrite
