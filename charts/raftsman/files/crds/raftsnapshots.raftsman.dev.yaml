# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftsnapshots.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "92"
spec:
  group: raftsman.dev
  names:
    kind: RaftSnapshot
    listKind: RaftSnapshotList
    plural: raftsnapshots
    singular: raftsnapshot
    shortNames:
      - rsnap
    categories:
      - raftsman
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: Cluster
          type: string
          jsonPath: .spec.clusterName
          description: The RaftCluster.
        - name: Complete
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].status
          description: Whether the whole archive is in its store.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].reason
          description: The current step, or the result.
        - name: Progress
          type: integer
          jsonPath: .status.progress.percent
          description: The progress, in percent.
        - name: Revision
          type: integer
          jsonPath: .status.revision
          description: The revision of the data in the archive.
          priority: 1
        - name: Size
          type: string
          jsonPath: .status['size','sizeBytes']
          description: The size of the archive.
        - name: Deleting
          type: string
          jsonPath: .status.conditions[?(@.type=="Deleting")].reason
          description: Why a deleted RaftSnapshot and its archive still exist.
          priority: 1
        - name: Verified
          type: string
          jsonPath: .status.conditions[?(@.type=="Verified")].status
          description: "Whether the archive was verified successfully after it was taken. Unknown: the verification is not
            finished."
        - name: Problem
          type: string
          jsonPath: .status.conditions[?(@.status=="False")].reason
          description: Why it has failed, or why its archive is of no use, as when it is missing, cold or without its encryption
            key.
        - name: Copy-Of
          type: string
          jsonPath: .spec.copyOf
          description: The RaftSnapshot that this one is a copy of.
          priority: 1
        - name: Kept-For
          type: string
          jsonPath: .status.keptFor
          description: The fields of its policy's retention that keep it.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Store
          type: string
          jsonPath: .spec.storeName
          description: The RaftSnapshotStore.
          priority: 1
        - name: Keys
          type: integer
          jsonPath: .status.keys
          description: The number of keys in the archive.
        - name: Key
          type: string
          jsonPath: .status.key
          description: The key of the archive in the store.
          priority: 1
        - name: Taken
          type: date
          jsonPath: .*['annotations.raftsman\.dev/taken-at','completionTime']
          description: "The time since the snapshot ended. For a copy: since its original ended."
        - name: Lacks-Key
          type: string
          jsonPath: .status.lackingKeyId
          description: The encryption key that it needs, if none opens it.
          priority: 1
      selectableFields:
        - jsonPath: .spec.clusterName
        - jsonPath: .spec.storeName
      schema:
        openAPIV3Schema:
          description: "A RaftSnapshot takes one snapshot of a RaftCluster and stores it in a RaftSnapshotStore. It runs once: to
            take another snapshot, create a RaftSnapshot with another name."
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && self.metadata.name.size() <= 52
              message: "metadata.name must have at most 52 lower-case letters, digits and hyphens: Jobs are named after it"
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftSnapshot."
              type: string
            metadata:
              type: object
            spec:
              description: What to take a snapshot of, and where to store it. Immutable, except for held.
              type: object
              x-kubernetes-validations:
                - rule: has(self.copyOf) == has(oldSelf.copyOf)
                  message: "spec.copyOf is immutable: create another RaftSnapshot instead"
                  reason: FieldValueForbidden
                  fieldPath: .copyOf
                - rule: has(self.lockDays) == has(oldSelf.lockDays)
                  message: "spec.lockDays is immutable: create another RaftSnapshot instead"
                  reason: FieldValueForbidden
                  fieldPath: .lockDays
              required:
                - clusterName
                - storeName
              properties:
                clusterName:
                  description: The RaftCluster to take the snapshot of, in this namespace.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.clusterName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                    - rule: self == oldSelf
                      message: "spec.clusterName is immutable: create another RaftSnapshot instead"
                      reason: FieldValueForbidden
                storeName:
                  description: The RaftSnapshotStore for the snapshot, in this namespace.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                    - rule: self == oldSelf
                      message: "spec.storeName is immutable: create another RaftSnapshot instead"
                      reason: FieldValueForbidden
                deletionPolicy:
                  description: "What happens to the archive when this RaftSnapshot is deleted. Retain: it stays in the store. Delete: it
                    is deleted too. But the archive of a policy's snapshot is deleted only if retention or you set the
                    annotation raftsman.dev/expired. Default: Retain."
                  type: string
                  enum:
                    - Retain
                    - Delete
                  default: Retain
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "spec.deletionPolicy is immutable: create another RaftSnapshot instead"
                      reason: FieldValueForbidden
                copyOf:
                  description: "A RaftSnapshot to copy, of the same cluster, in this namespace and in another store. Its archive is
                    copied, and no member is involved. Default: a new snapshot is taken."
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.copyOf must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                    - rule: self == oldSelf
                      message: "spec.copyOf is immutable: create another RaftSnapshot instead"
                      reason: FieldValueForbidden
                lockDays:
                  description: "How long the store locks the archive, in days from the start of its snapshot. Until then it cannot be
                    deleted or replaced, whatever credentials are used. The bucket must have Object Lock or its
                    equivalent. Default: no lock."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 36500
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "spec.lockDays is immutable: create another RaftSnapshot instead"
                      reason: FieldValueForbidden
                held:
                  description: Whether retention holds this snapshot after a drop in the number of keys. The operator sets and removes it.
                  type: boolean
            status:
              description: The progress and result of the snapshot, and what is in the archive.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that this status describes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                conditions:
                  description: The conditions of this resource, by type.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                  items:
                    description: One condition of this resource.
                    type: object
                    required:
                      - type
                      - status
                      - lastTransitionTime
                      - reason
                      - message
                    properties:
                      type:
                        description: The type of the condition, in CamelCase, such as Ready or Complete.
                        type: string
                        maxLength: 316
                        pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      status:
                        description: "The status of the condition: True, False or Unknown."
                        type: string
                        enum:
                          - "True"
                          - "False"
                          - Unknown
                      observedGeneration:
                        description: The metadata.generation that this condition describes. If it is lower than that of the resource, the
                          condition is out of date.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      lastTransitionTime:
                        description: The time when status last changed.
                        type: string
                        format: date-time
                      reason:
                        description: The reason for the status, in CamelCase, for programs.
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      message:
                        description: "The reason for the status, for people: what is wrong, and what to do about it."
                        type: string
                        maxLength: 32768
                startTime:
                  description: The time when the Job started.
                  type: string
                  format: date-time
                completionTime:
                  description: The time when the snapshot ended, whether it succeeded or not.
                  type: string
                  format: date-time
                progress:
                  description: The progress of the transfer.
                  type: object
                  required:
                    - percent
                    - bytes
                  properties:
                    percent:
                      description: The progress, in percent.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100
                    bytes:
                      description: The work so far, in bytes. It can exceed the size of the data, which are read more than once.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    totalBytes:
                      description: The total work in bytes, once it is known.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                key:
                  description: The key of the archive in the store, without the store's prefix.
                  type: string
                  minLength: 1
                  maxLength: 1024
                sizeBytes:
                  description: The size of the archive, in bytes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                size:
                  description: The field sizeBytes for people, such as 12.5 MiB.
                  type: string
                  maxLength: 32
                index:
                  description: The Raft index of the last log entry in the archive.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                term:
                  description: The Raft term of that entry.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                revision:
                  description: The revision of the data in the archive.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                keys:
                  description: "The number of keys in the archive. For Vault, Nomad and Consul: of entries."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                hash:
                  description: The hash of the data at that revision, as the engine computes it.
                  type: string
                  maxLength: 128
                checksum:
                  description: The SHA-256 checksum of the archive file, in hex, as sha256sum prints it.
                  type: string
                  minLength: 64
                  maxLength: 64
                  pattern: ^[0-9a-f]{64}$
                engine:
                  description: The engine that the data come from.
                  type: string
                  maxLength: 63
                engineVersion:
                  description: The version of that engine.
                  type: string
                  maxLength: 64
                clusterId:
                  description: The ID of the Raft cluster that the data come from, in hex.
                  type: string
                  maxLength: 64
                kinds:
                  description: What an archive of Vault, Nomad or Consul holds, the largest kind first.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: The entries of one kind.
                    type: object
                    required:
                      - kind
                      - entries
                      - bytes
                    properties:
                      kind:
                        description: The kind of the entries, such as logical for the secrets of Vault.
                        type: string
                        maxLength: 64
                      entries:
                        description: The number of these entries.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      bytes:
                        description: Their size, in bytes.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                leasedKeys:
                  description: How many of the keys have a lease. Empty if none has, or the archive does not tell.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                kubernetes:
                  description: True if the Job that took the snapshot has found the data of a Kubernetes.
                  type: boolean
                kubernetesId:
                  description: "Which Kubernetes the data are of: the uid of its namespace kube-system, or a hash if that is encrypted.
                    Empty if it has no Deployment. Snapshots with the same value continue one another."
                  type: string
                  maxLength: 64
                heldFor:
                  description: The drop in the number of keys for which this snapshot is held, as noted in the store.
                  type: object
                  required:
                    - snapshotName
                    - time
                    - keysBefore
                    - keysAfter
                  properties:
                    snapshotName:
                      description: The RaftSnapshot from before the drop.
                      type: string
                      maxLength: 253
                    time:
                      description: The time when the snapshot after the drop was complete.
                      type: string
                      format: date-time
                    keysBefore:
                      description: The number of keys before the drop, without those that are known to have a lease.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    keysAfter:
                      description: That number after the drop.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    revision:
                      description: The revision of the snapshot from before the drop.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    began:
                      description: When the drop began. Absent if nothing but the two snapshots tells.
                      type: object
                      required:
                        - revision
                        - time
                        - endTime
                        - keys
                      properties:
                        revision:
                          description: No key of this drop was deleted before this revision.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        time:
                          description: No key of this drop was deleted before this time.
                          type: string
                          format: date-time
                        endTime:
                          description: By this time, the keys were gone.
                          type: string
                          format: date-time
                        keys:
                          description: The number of keys just before, without those that are known to have a lease.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        isExact:
                          description: Whether the Job for changes saw the deletions, and ended leases cannot explain them. Otherwise these are
                            bounds.
                          type: boolean
                    byRestore:
                      description: Whether a restore that a person asked for explains the drop. It then raises no alert.
                      type: boolean
                keptFor:
                  description: 'Why its policy keeps this snapshot, such as "last,daily". last, hourly, daily, weekly, monthly, yearly and
                    maxAgeDays are fields of the retention. moments: archived changes build on it. interim: it keeps the
                    restores of a busy cluster short, or shows a drop in the number of keys. held: most keys were gone
                    in the next one. proven: it was the last one to be verified. earlier: it is the last one of an
                    earlier cluster with the same name. in-use: it is being restored or copied. locked: the store has
                    locked it. undated: its time is in the future. missing: its archive is lost, and it stays until you
                    delete it. cold: its archive is in cold storage, and has not expired. outvoted: it comes from a
                    member whose data differ, and has not expired. dry-run: only retention.dryRun keeps it.'
                  type: string
                  maxLength: 128
                givenUpBy:
                  description: The RaftRestore that took writes out of the cluster that this archive has. spec.source.newest passes over
                    such an archive.
                  type: string
                  maxLength: 253
                memberId:
                  description: The ID of the embedded member that has sent the data, in hex.
                  type: string
                  maxLength: 64
                outvoted:
                  description: Whether the store has a note that the archive comes from a member whose data differ. Restores then skip it,
                    unless they name it.
                  type: boolean
                damaged:
                  description: Whether the store has a note that a verification could not restore the archive. No offered moment then
                    builds on it.
                  type: boolean
                lackingKeyId:
                  description: The encryption key that the archive names, while no entry of the Secret opens it.
                  type: string
                  maxLength: 253
                kept:
                  description: Whether the store has a note that a user keeps the archive. It then stays even if a restore of Kubernetes
                    loses the annotation raftsman.dev/keep-archive.
                  type: boolean
                lockedUntil:
                  description: "The time until which the archive is locked: it cannot be deleted or replaced before."
                  type: string
                  format: date-time
                failureCode:
                  description: The reason for the failure, as one word for programs, such as STORE_FULL.
                  type: string
                  maxLength: 63
                verification:
                  description: How the archive was verified since it was written.
                  type: object
                  properties:
                    mode:
                      description: How the archive was last verified successfully.
                      type: string
                      enum:
                        - Checksum
                        - Restore
                    time:
                      description: The time when the archive was last verified successfully.
                      type: string
                      format: date-time
                    restoreSeconds:
                      description: How long that verification took, if it was a restore test.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    running:
                      description: The verification that has no result yet.
                      type: object
                      required:
                        - mode
                        - since
                      properties:
                        mode:
                          description: "How the archive is verified. Checksum: a Job reads the whole archive from the store and checks it.
                            Restore: a restore test. A cluster with one member, or one server of Vault, Nomad or Consul,
                            is started from the archive, its data are compared, and it is deleted again."
                          type: string
                          enum:
                            - Checksum
                            - Restore
                        since:
                          description: The time when this verification became due.
                          type: string
                          format: date-time
                        tried:
                          description: The time when the last attempt began.
                          type: string
                          format: date-time
                        next:
                          description: The time of the next attempt.
                          type: string
                          format: date-time
                        changes:
                          description: How far the verification of archived changes is. It comes first.
                          type: string
                          enum:
                            - Running
                            - Done
                        failure:
                          description: Why the last attempt had no result. It says nothing about the archive.
                          type: object
                          required:
                            - message
                            - since
                            - time
                          properties:
                            message:
                              description: The cause.
                              type: string
                              maxLength: 2048
                            since:
                              description: The time of the first failure.
                              type: string
                              format: date-time
                            time:
                              description: The time of the last failure.
                              type: string
                              format: date-time
                            needsYou:
                              description: Whether it was more than an interruption. HEALTH then reports it.
                              type: boolean
                    request:
                      description: The last value of the annotation raftsman.dev/verify that was acted on.
                      type: string
                      maxLength: 253
              default:
                observedGeneration: 0
