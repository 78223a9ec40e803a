# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftrestores.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "762"
spec:
  group: raftsman.dev
  names:
    kind: RaftRestore
    listKind: RaftRestoreList
    plural: raftrestores
    singular: raftrestore
    shortNames:
      - rrestore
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
        - name: Target
          type: string
          jsonPath: .spec.target.*['name','clusterName']
          description: The RaftCluster that gets the data.
        - name: Verified
          type: string
          jsonPath: .status.conditions[?(@.type=="Verified")].status
          description: Whether the archive was verified successfully.
        - name: Complete
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].status
          description: Whether the data were restored, and match the archive.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].reason
          description: The current step, or the result.
        - name: Progress
          type: integer
          jsonPath: .status.progress.percent
          description: The progress, in percent.
          priority: 1
        - name: Revision
          type: integer
          jsonPath: .status.archive.revision
          description: The revision that is restored.
          priority: 1
        - name: Undo-Until
          type: string
          jsonPath: .status.replacement.undoUntil
          description: Until when it can be undone.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Snapshot
          type: string
          jsonPath: .spec.source.snapshotName
          description: The RaftSnapshot that is restored.
          priority: 1
        - name: Keys
          type: integer
          jsonPath: .status.restored.keys
          description: The number of restored keys.
          priority: 1
        - name: Scope
          type: string
          jsonPath: .status.scope
          description: "What is restored: all data, or some keys or objects."
      schema:
        openAPIV3Schema:
          description: "A RaftRestore creates a new RaftCluster from a snapshot, replaces the data of an existing one, or puts
            some keys or objects back into it. It verifies what it restores before it changes anything, and compares the
            data of all members with it afterwards. It runs once: to try again, create a RaftRestore with another name."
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
              description: "The kind of this object: RaftRestore."
              type: string
            metadata:
              type: object
            spec:
              description: What to restore, and where. Immutable, except acknowledge.
              type: object
              x-kubernetes-validations:
                - rule: "!has(self.target.cluster) || !has(self.target.cluster.restoreUsers) || !self.target.cluster.restoreUsers ||
                    !has(self.source.moment) || has(self.source.moment.storeName)"
                  message: "spec.source.moment.storeName is required with restoreUsers: the members' old revisions have no earlier users"
                  reason: FieldValueRequired
                - rule: has(self.target.cluster) || has(self.target.keys) || has(self.target.objects) || !has(self.source.moment) ||
                    has(self.source.moment.storeName)
                  message: "spec.source.moment.storeName is required for a new cluster: name the RaftSnapshotStore with its archives"
                  reason: FieldValueRequired
              required:
                - source
                - target
              properties:
                source:
                  description: "What to restore: exactly one of its fields. Immutable."
                  type: object
                  x-kubernetes-validations:
                    - rule: "[has(self.snapshotName), has(self.archive), has(self.newest), has(self.moment), has(self.undoOf)].exists_one(set,
                        set)"
                      message: spec.source must have exactly one of snapshotName, archive, newest, moment, undoOf
                    - rule: self == oldSelf
                      message: "spec.source is immutable: create another RaftRestore instead"
                      reason: FieldValueForbidden
                  properties:
                    snapshotName:
                      description: The RaftSnapshot to restore, in this namespace. If its store or archive fails, a copy is used.
                      type: string
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.source.snapshotName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                            and "."'
                    archive:
                      description: An archive in a store. It does not need a RaftSnapshot.
                      type: object
                      required:
                        - storeName
                        - key
                      properties:
                        storeName:
                          description: The RaftSnapshotStore with the archive, in this namespace.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.source.archive.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                                "-" and "."'
                        key:
                          description: The key of the archive in the store, with or without the store's prefix.
                          type: string
                          minLength: 1
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: "!self.matches(r'[\\x00-\\x1f\\x7f]|(^|/)[.][.]?(/|$)')"
                              message: spec.source.archive.key must have no line breaks, and no part that is . or ..
                        checksum:
                          description: "The SHA-256 checksum of the archive, in hex, as in status.checksum of its RaftSnapshot or printed by
                            sha256sum. An archive with another checksum is rejected. Default: any checksum is accepted."
                          type: string
                          minLength: 64
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9a-f]{64}$')
                              message: "spec.source.archive.checksum must be a SHA-256 checksum as sha256sum prints it: 64 digits and letters from a
                                to f"
                    newest:
                      description: The newest good archive of a cluster in a store. It does not need a RaftSnapshot.
                      type: object
                      required:
                        - storeName
                        - clusterName
                      properties:
                        storeName:
                          description: The RaftSnapshotStore with the archives, in this namespace.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.source.newest.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                                "-" and "."'
                        clusterName:
                          description: The RaftCluster that the snapshots were taken of. It does not have to exist any longer.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.source.newest.clusterName must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        namespace:
                          description: "The namespace in which that cluster was backed up, for a clone. Only the store is read, so the namespace
                            does not have to exist here. A store with spec.archives: OwnNamespace refuses other
                            namespaces. Default: this namespace."
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$')
                              message: 'spec.source.newest.namespace must be the name of a namespace: lower-case letters, digits and "-"'
                        clusterId:
                          description: "Which history is meant, if the store has several under this name, such as a lost cluster and one that was
                            created again. Default: the only one that fits. Otherwise the restore is rejected, and lists
                            their IDs."
                          type: string
                          maxLength: 80
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9A-Za-z]+(-[0-9]+)?$')
                              message: spec.source.newest.clusterId must be an ID as a rejected restore lists it, such as 8e9e05c52164694d
                        notAfter:
                          description: "Ignore archives that were taken after this time. Default: none are ignored."
                          type: string
                          format: date-time
                        verified:
                          description: "Whether to ignore archives that were never verified before. Either way, the restore verifies the whole
                            archive, and uses the one before it if it is bad. Default: false."
                          type: boolean
                          default: false
                    moment:
                      description: "The data of a cluster as they were at a moment: clusterName, and exactly one of revision, time, before and
                        last. The archive that contains the moment is found in the store, or the archive before it and
                        the archived changes up to it. If the lease of a key has ended since, a new cluster gives that
                        key 60 seconds."
                      type: object
                      x-kubernetes-validations:
                        - rule: "[has(self.revision), has(self.time), has(self.before), has(self.last)].exists_one(set, set)"
                          message: spec.source.moment must have exactly one of revision, time, before, last
                        - rule: "!has(self.clusterId) || has(self.storeName)"
                          message: "spec.source.moment.clusterId names a history in a store: set storeName, too"
                        - rule: "!has(self.__namespace__) || has(self.storeName)"
                          message: "spec.source.moment.namespace names backups in a store: set storeName, too"
                      required:
                        - clusterName
                      properties:
                        clusterName:
                          description: The RaftCluster whose data to restore. It does not have to exist any longer.
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.source.moment.clusterName must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        storeName:
                          description: "The RaftSnapshotStore with archives of that cluster, in this namespace. Required for a new cluster.
                            Default: the old revisions that the members still have, and then the store in which a
                            RaftSnapshotPolicy archives their changes."
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.source.moment.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                                "-" and "."'
                        namespace:
                          description: "The namespace in which that cluster was backed up, for a clone. Only the store is read, so the namespace
                            does not have to exist here. A store with spec.archives: OwnNamespace refuses other
                            namespaces. Default: this namespace."
                          type: string
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$')
                              message: 'spec.source.moment.namespace must be the name of a namespace: lower-case letters, digits and "-"'
                        clusterId:
                          description: "Which history is meant, if the store has several under this name, such as a lost cluster and one that was
                            created again. Default: the only one that fits. Otherwise the restore is rejected, and lists
                            their IDs."
                          type: string
                          maxLength: 80
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9A-Za-z]+(-[0-9]+)?$')
                              message: spec.source.moment.clusterId must be an ID as a rejected restore lists it, such as 8e9e05c52164694d
                        revision:
                          description: The last revision to restore. kubectl raftsman changes lists revisions.
                          type: integer
                          format: int64
                          minimum: 1
                          maximum: 9007199254740991
                        time:
                          description: Restore the newest revision that was certainly reached by this time. The operator saves its notes of times
                            once a minute, in the ConfigMap CLUSTER-revision-times. If its last note is over ten minutes
                            earlier, and the cluster has changed since, the restore is rejected.
                          type: string
                          format: date-time
                        before:
                          description: Restore the data as they were right before a key was deleted.
                          type: object
                          required:
                            - deletionOf
                          properties:
                            deletionOf:
                              description: The key. Its newest deletion counts. For an object of Kubernetes, the deletion begins when it becomes
                                Terminating. With spec.target.objects, it can also be KIND/NAME, such as namespace/shop.
                              type: string
                              maxLength: 4096
                        last:
                          description: Restore the newest revision, with all archived changes. Data that a restore has given up do not count. It
                            is rejected if there is a gap between the last snapshot and the newest changes.
                          type: boolean
                          enum:
                            - true
                    undoOf:
                      description: "A RaftRestore that replaced the data of the same cluster. It does not have to exist any longer. The
                        cluster gets back the data that it had before, from its own volumes. With spec.target.keys: a
                        RaftRestore with the same target, which must still exist. Its writes are taken back."
                      type: string
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.source.undoOf must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and
                            "."'
                target:
                  description: "Where to restore the data: exactly one of newCluster, cluster, keys and objects. Immutable."
                  type: object
                  x-kubernetes-validations:
                    - rule: "has(self.cluster) || has(self.keys) || has(self.objects) ? [has(self.cluster), has(self.keys),
                        has(self.objects)].exists_one(set, set) && (!has(self.newCluster) || self.newCluster.name ==
                        (has(self.cluster) ? self.cluster.name : has(self.keys) ? self.keys.clusterName :
                        self.objects.clusterName)) : has(self.newCluster)"
                      message: spec.target must have exactly one of newCluster, cluster, keys, objects
                    - rule: "has(oldSelf.cluster) ? has(self.cluster) && self.cluster == oldSelf.cluster : has(oldSelf.keys) ? has(self.keys)
                        && self.keys == oldSelf.keys : has(oldSelf.objects) ? has(self.objects) && self.objects ==
                        oldSelf.objects : self == oldSelf"
                      message: "spec.target is immutable: create another RaftRestore instead"
                      reason: FieldValueForbidden
                  properties:
                    newCluster:
                      description: A new RaftCluster. Existing ones stay as they are. The new one never gets the archive's member list or
                        alarms. The version of etcd defaults to the newest known patch release of the archive's minor
                        version. Archives of 3.6 also restore into 3.5.
                      type: object
                      required:
                        - name
                        - spec
                      properties:
                        name:
                          description: The name of the RaftCluster to create. No RaftCluster with this name may exist, and no volumes that one has
                            left behind.
                          type: string
                          minLength: 1
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')
                              message: spec.target.newCluster.name must begin with a letter and have only lower-case letters, digits and "-"
                        spec:
                          description: The spec of the new RaftCluster. It takes every field but allowedClients, autoRestore, bootstrap and
                            external.
                          type: object
                          required:
                            - storage
                          properties:
                            replicas:
                              description: "The number of voting members. Choose an odd number: four members survive no more failures than three. 0
                                hibernates the cluster, and keeps its volumes. Default: 3."
                              type: integer
                              format: int32
                              minimum: 0
                              maximum: 9
                              default: 3
                            engine:
                              description: The engine that the members run, and its settings.
                              type: object
                              default:
                                type: Embedded
                                embedded:
                                  heartbeatMilliseconds: 100
                                  electionMilliseconds: 1000
                                etcd:
                                  heartbeatMilliseconds: 100
                                  electionMilliseconds: 1000
                              properties:
                                type:
                                  description: "The engine that the members run. Embedded: Raftsman's own engine, which speaks etcd's v3 protocol. Etcd:
                                    upstream etcd. Default: Embedded."
                                  type: string
                                  enum:
                                    - Embedded
                                    - Etcd
                                  default: Embedded
                                version:
                                  description: "The version of etcd, such as 3.6.8. Default: the newest version that the operator knows. It has no effect
                                    on the engine Embedded, whose members run the operator's release."
                                  type: string
                                  maxLength: 64
                                image:
                                  description: "The container image of the members. Default: for Embedded, the operator's own image; for Etcd, the image
                                    of the version."
                                  type: string
                                  minLength: 1
                                  maxLength: 512
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[^\\s]+$')
                                      message: spec.target.newCluster.spec.engine.image must be the name of an image, without spaces
                                flags:
                                  description: 'Extra command-line flags for the members, by name without dashes, with the value as a string, such as
                                    max-request-bytes: "3145728". Etcd accepts the flags of its version, except those
                                    that the operator sets itself. Embedded accepts cipher-suites, lease-reads,
                                    log-format, log-level, max-request-bytes, max-txn-ops, peer-cert-allowed-cn,
                                    peer-cert-allowed-hostname, tls-max-version and tls-min-version.'
                                  type: object
                                  maxProperties: 64
                                  additionalProperties:
                                    type: string
                                    maxLength: 4096
                                quotaBytes:
                                  description: "The largest size of the data with their old revisions, in bytes. Beyond it, writes are refused. Default: 2
                                    GiB. Embedded counts the space in use. Etcd counts the size of its file, which only
                                    a defragmentation reduces. A change restarts the members once all serve. A lower
                                    quota that the data do not fit holds back all updates."
                                  type: integer
                                  format: int64
                                  minimum: 16777216
                                  maximum: 1099511627776
                                embedded:
                                  description: Settings for the engine Embedded. They have no effect on other engines.
                                  type: object
                                  default:
                                    heartbeatMilliseconds: 100
                                    electionMilliseconds: 1000
                                  x-kubernetes-validations:
                                    - rule: self.electionMilliseconds >= 5 * self.heartbeatMilliseconds
                                      message: spec.engine.embedded.electionMilliseconds must be at least 5 times spec.engine.embedded.heartbeatMilliseconds
                                      fieldPath: .electionMilliseconds
                                  properties:
                                    users:
                                      description: "Authentication of clients by users and roles. Default: the operator changes nothing."
                                      type: object
                                      required:
                                        - enabled
                                      properties:
                                        enabled:
                                          description: "Whether clients must authenticate as users. true: the operator turns authentication on and keeps it on. It
                                            creates the user root, with a password in the Secret NAME-root, and a user
                                            for itself. false: the operator turns authentication off. Users and roles
                                            stay."
                                          type: boolean
                                    compareMembers:
                                      description: "Whether the operator compares each member's data with a snapshot, at most once a day. Default: true."
                                      type: boolean
                                    heartbeatMilliseconds:
                                      description: "The interval between heartbeats of the leader, in milliseconds. Default: 100."
                                      type: integer
                                      format: int32
                                      minimum: 10
                                      maximum: 10000
                                      default: 100
                                    electionMilliseconds:
                                      description: "The time without a heartbeat after which a member starts an election, in milliseconds. At least 5 times
                                        heartbeatMilliseconds. Default: 1000."
                                      type: integer
                                      format: int32
                                      minimum: 50
                                      maximum: 50000
                                      default: 1000
                                etcd:
                                  description: Settings for the engine Etcd. They have no effect on other engines.
                                  type: object
                                  default:
                                    heartbeatMilliseconds: 100
                                    electionMilliseconds: 1000
                                  x-kubernetes-validations:
                                    - rule: self.electionMilliseconds >= 5 * self.heartbeatMilliseconds
                                      message: spec.engine.etcd.electionMilliseconds must be at least 5 times spec.engine.etcd.heartbeatMilliseconds
                                      fieldPath: .electionMilliseconds
                                  properties:
                                    users:
                                      description: "Authentication of clients by users and roles. Default: the operator changes nothing."
                                      type: object
                                      required:
                                        - enabled
                                      properties:
                                        enabled:
                                          description: "Whether clients must authenticate as users. true: the operator turns authentication on and keeps it on. It
                                            creates the user root, with a password in the Secret NAME-root, and a user
                                            for itself. false: the operator turns authentication off. Users and roles
                                            stay."
                                          type: boolean
                                    heartbeatMilliseconds:
                                      description: "The interval between heartbeats of the leader, in milliseconds. Default: 100."
                                      type: integer
                                      format: int32
                                      minimum: 10
                                      maximum: 10000
                                      default: 100
                                    electionMilliseconds:
                                      description: "The time without a heartbeat after which a member starts an election, in milliseconds. At least 5 times
                                        heartbeatMilliseconds. Default: 1000."
                                      type: integer
                                      format: int32
                                      minimum: 50
                                      maximum: 50000
                                      default: 1000
                            storage:
                              description: The volume of each member.
                              type: object
                              required:
                                - size
                              properties:
                                size:
                                  description: The size of each member's volume, such as 10Gi. At least 16Mi. With a smaller size than before, each member
                                    gets a new volume.
                                  anyOf:
                                    - type: integer
                                    - type: string
                                  maxLength: 64
                                  x-kubernetes-int-or-string: true
                                  x-kubernetes-validations:
                                    - rule: (type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                                        self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' &&
                                        self < '-.:') && (type(self) in [int] || isQuantity(self))
                                      message: spec.target.newCluster.spec.storage.size must be an amount such as 10Gi, 500M or (for CPU) 250m, without a
                                        space and without B
                                    - rule: "type(self) in [int] ? self >= 16777216 : !isQuantity(self) || quantity(self).compareTo(quantity('16Mi')) >= 0"
                                      message: "spec.storage.size must be at least 16Mi: the volume holds the log and two snapshots of all data"
                                storageClassName:
                                  description: "The StorageClass of the volumes. If you change it, each member gets a new volume. Default: the default
                                    StorageClass of the Kubernetes cluster."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'spec.target.newCluster.spec.storage.storageClassName must be the name of an object, as kubectl prints it:
                                        lower-case letters, digits, "-" and "."'
                                retention:
                                  description: Whether volumes are kept when members no longer use them.
                                  type: object
                                  default:
                                    whenScaled: Retain
                                    whenDeleted: Retain
                                  properties:
                                    whenScaled:
                                      description: "What happens to the volume of a member that is removed. Retain: the volume is kept. Delete: it is deleted
                                        with its data. Default: Retain."
                                      type: string
                                      enum:
                                        - Retain
                                        - Delete
                                      default: Retain
                                    whenDeleted:
                                      description: "What happens to the volumes when the RaftCluster is deleted. Retain: they are kept, and a new RaftCluster
                                        with the same name uses them again. Delete: they are deleted with their data.
                                        Default: Retain."
                                      type: string
                                      enum:
                                        - Retain
                                        - Delete
                                      default: Retain
                            log:
                              description: "When members save snapshots to their own volumes, and how much log they keep. These snapshots are not
                                backups. etcd keeps its log in memory. So while snapshotThreshold and trailingLogs both
                                have their defaults, the engine Etcd uses a lower number for both: 2 for each MiB of the
                                quota, from 500 to 5000."
                              type: object
                              default:
                                snapshotThreshold: 8192
                                snapshotPeriodSeconds: 120
                                trailingLogs: 10240
                              properties:
                                snapshotThreshold:
                                  description: "The number of log entries after which a member saves the next snapshot. Default: 8192."
                                  type: integer
                                  format: int32
                                  minimum: 1
                                  maximum: 1000000000
                                  default: 8192
                                snapshotPeriodSeconds:
                                  description: "The interval at which members check whether snapshotThreshold is reached, in seconds. 0: after every
                                    entry. This is for the engine Embedded only: etcd always checks after every entry.
                                    Default: 120."
                                  type: integer
                                  format: int32
                                  minimum: 0
                                  maximum: 86400
                                  default: 120
                                trailingLogs:
                                  description: "The number of log entries that members keep after a snapshot. A member that is further behind than that is
                                    sent the whole snapshot. Default: 10240."
                                  type: integer
                                  format: int32
                                  minimum: 0
                                  maximum: 1000000000
                                  default: 10240
                            tls:
                              description: Encryption and authentication between clients, members, the operator and its Jobs, with TLS 1.2 or newer.
                                In the modes Managed and CertManager, members use the Secret NAME-server-tls towards
                                clients and NAME-peer-tls among themselves, and the operator uses NAME-operator-tls. The
                                flags peer-cert-allowed-cn and peer-cert-allowed-hostname change which peers a member
                                accepts.
                              type: object
                              default:
                                mode: Managed
                                managed:
                                  caDays: 3650
                                  caOverlapDays: 30
                                  caGeneration: 1
                                  certificateDays: 90
                                  renewBeforeDays: 30
                              x-kubernetes-validations:
                                - rule: has(self.certManager) == (self.mode == 'CertManager')
                                  message: spec.tls.certManager is required with spec.tls.mode CertManager, and not allowed with any other mode
                                  fieldPath: .certManager
                                - rule: has(self.secrets) == (self.mode == 'Secrets')
                                  message: spec.tls.secrets is required with spec.tls.mode Secrets, and not allowed with any other mode
                                  fieldPath: .secrets
                                - rule: "!has(self.extraNames) || self.mode != 'Disabled'"
                                  message: spec.tls.extraNames is not allowed with spec.tls.mode Disabled, which has no certificates
                                  fieldPath: .extraNames
                                - rule: "!has(self.clientWithoutName) || self.mode in ['Managed', 'CertManager']"
                                  message: spec.tls.clientWithoutName is allowed only with spec.tls.mode Managed or CertManager, in which the operator
                                    orders the certificates
                                  fieldPath: .clientWithoutName
                              properties:
                                mode:
                                  description: "Who issues the certificates. Managed: the operator, with CAs for this cluster only. CertManager:
                                    cert-manager. Secrets: you, in Secrets that you create and renew. Disabled: there
                                    are none. Traffic is plain text, and any client that can connect to a member can
                                    read and write all data. Immutable. Default: Managed."
                                  type: string
                                  enum:
                                    - Managed
                                    - CertManager
                                    - Secrets
                                    - Disabled
                                  default: Managed
                                extraNames:
                                  description: "Extra names for the members' certificates, such as that of a load balancer: DNS names, which may begin
                                    with \"*.\", and IP addresses. In the modes Managed and CertManager, certificates
                                    are renewed with these names, without a restart. In mode Secrets, the condition
                                    CertificatesReady lists names that your certificate lacks. Certificates that the
                                    operator orders always cover localhost, MEMBER.NAME-peers.NAMESPACE.svc, and all
                                    names of the Service NAME-client."
                                  type: array
                                  maxItems: 64
                                  x-kubernetes-list-type: atomic
                                  items:
                                    type: string
                                    minLength: 1
                                    maxLength: 255
                                    x-kubernetes-validations:
                                      - rule: self.matches('^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])){3}|[[]?(([0-9A-Fa-f]{1,4}:){7}[0-9A-Fa-f]{1,4}|([0-9A-Fa-f]{1,4}:){1,7}:|:(:[0-9A-Fa-f]{1,4}){1,7}|([0-9A-Fa-f]{1,4}:){1}(:[0-9A-Fa-f]{1,4}){1,6}|([0-9A-Fa-f]{1,4}:){2}(:[0-9A-Fa-f]{1,4}){1,5}|([0-9A-Fa-f]{1,4}:){3}(:[0-9A-Fa-f]{1,4}){1,4}|([0-9A-Fa-f]{1,4}:){4}(:[0-9A-Fa-f]{1,4}){1,3}|([0-9A-Fa-f]{1,4}:){5}(:[0-9A-Fa-f]{1,4}){1,2}|([0-9A-Fa-f]{1,4}:){6}(:[0-9A-Fa-f]{1,4}){1,1}|::)[]]?)$')
                                          ||
                                          (self.matches('^([*][.])?([A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?[.])*[A-Za-z0-9_]([A-Za-z0-9_-]{0,61}[A-Za-z0-9_])?[.]?$')
                                          && self.matches('(^|[.])[0-9-]*[A-Za-z_][A-Za-z0-9_-]*[.]?$'))
                                        message: 'spec.tls.extraNames must be DNS names, such as db.example.com or "*.db.example.com", or IP addresses: without
                                          https://, port or path'
                                clientWithoutName:
                                  description: "Whether the clients' certificate is issued without a common name, so that it names no user and every
                                    client signs in with a password. With users on, etcd refuses JSON requests, such as
                                    Patroni's, from a certificate that has one. For the modes Managed and CertManager.
                                    Default: false."
                                  type: boolean
                                managed:
                                  description: Settings for mode Managed, in which the operator runs the CAs.
                                  type: object
                                  default:
                                    caDays: 3650
                                    caOverlapDays: 30
                                    caGeneration: 1
                                    certificateDays: 90
                                    renewBeforeDays: 30
                                  x-kubernetes-validations:
                                    - rule: self.renewBeforeDays < self.certificateDays
                                      message: spec.tls.managed.renewBeforeDays must be less than spec.tls.managed.certificateDays
                                      fieldPath: .renewBeforeDays
                                    - rule: self.caDays >= 2 * (self.certificateDays + 2 * self.caOverlapDays)
                                      message: "spec.tls.managed.caDays must be at least 2 * certificateDays + 4 * caOverlapDays: a CA is replaced in the
                                        second half of its lifetime"
                                      fieldPath: .caDays
                                  properties:
                                    caDays:
                                      description: "The lifetime of the cluster's certificate authorities (CAs), in days. Default: 3650."
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 36500
                                      default: 3650
                                    caOverlapDays:
                                      description: "The time that clients have to read ca.crt again when the CA is replaced, in days. Old and new CA are both
                                        trusted for this long before the new one signs certificates, and for this long
                                        again before the old one is removed. 0: only until all members have the new CA.
                                        Default: 30."
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 3650
                                      default: 30
                                    caGeneration:
                                      description: "A counter: increase it to replace the CA now, without an outage. Default: 1."
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 1000000
                                      default: 1
                                    certificateDays:
                                      description: "The lifetime of certificates, in days. While it is 90, the certificate of a RaftClient lasts as long as
                                        its CA. Default: 90."
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 3650
                                      default: 90
                                    renewBeforeDays:
                                      description: "The time before its end at which a certificate is renewed, in days. Default: 30."
                                      type: integer
                                      format: int32
                                      minimum: 0
                                      maximum: 3650
                                      default: 30
                                    seedSecret:
                                      description: "A Secret of yours with the keys of the Secret <cluster>-ca. At its first start, the cluster waits for it
                                        and takes its CAs. The operator never writes it. Default: the operator saves the
                                        CAs in <cluster>-ca-seed, if the disks are retained or spec.autoRestore is set."
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      x-kubernetes-validations:
                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                          message: 'spec.target.newCluster.spec.tls.managed.seedSecret must be the name of an object, as kubectl prints it:
                                            lower-case letters, digits, "-" and "."'
                                certManager:
                                  description: Settings for mode CertManager. Required in that mode.
                                  type: object
                                  x-kubernetes-validations:
                                    - rule: self.renewBeforeDays < self.certificateDays
                                      message: spec.tls.certManager.renewBeforeDays must be less than spec.tls.certManager.certificateDays
                                      fieldPath: .renewBeforeDays
                                  required:
                                    - issuerRef
                                  properties:
                                    issuerRef:
                                      description: The issuer that signs all certificates. It must also provide the certificate of its CA as ca.crt.
                                      type: object
                                      required:
                                        - name
                                      properties:
                                        name:
                                          description: The name of the issuer.
                                          type: string
                                          minLength: 1
                                          maxLength: 253
                                          x-kubernetes-validations:
                                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                              message: 'spec.target.newCluster.spec.tls.certManager.issuerRef.name must be the name of an object, as kubectl prints
                                                it: lower-case letters, digits, "-" and "."'
                                        kind:
                                          description: "The kind of the issuer, such as Issuer or ClusterIssuer. Default: Issuer."
                                          type: string
                                          minLength: 1
                                          maxLength: 63
                                          default: Issuer
                                        group:
                                          description: "The API group of the issuer. Default: cert-manager.io."
                                          type: string
                                          minLength: 1
                                          maxLength: 253
                                          default: cert-manager.io
                                    certificateDays:
                                      description: "The lifetime of certificates, in days. Default: 90."
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 3650
                                      default: 90
                                    renewBeforeDays:
                                      description: "The time before its end at which cert-manager renews a certificate, in days. Default: 30."
                                      type: integer
                                      format: int32
                                      minimum: 1
                                      maximum: 3650
                                      default: 30
                                    keyAlgorithm:
                                      description: "The kind of the certificates' keys: ECDSA on P-256, or RSA with 2048 bits, which a default role of Vault
                                        requires. A change renews the certificates. Default: ECDSA."
                                      type: string
                                      enum:
                                        - ECDSA
                                        - RSA
                                secrets:
                                  description: "Settings for mode Secrets: the names of Secrets with tls.crt, tls.key and ca.crt, which you create and
                                    renew. Required in that mode."
                                  type: object
                                  required:
                                    - server
                                    - peer
                                    - client
                                  properties:
                                    server:
                                      description: The Secret that members use towards clients. Its certificate must be valid for the names of all members.
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      x-kubernetes-validations:
                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                          message: 'spec.target.newCluster.spec.tls.secrets.server must be the name of an object, as kubectl prints it: lower-case
                                            letters, digits, "-" and "."'
                                    peer:
                                      description: The Secret that members use among themselves. Its CA should sign certificates for these members only,
                                        because any certificate from it can be used to pose as a member.
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      x-kubernetes-validations:
                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                          message: 'spec.target.newCluster.spec.tls.secrets.peer must be the name of an object, as kubectl prints it: lower-case
                                            letters, digits, "-" and "."'
                                    client:
                                      description: The Secret that clients use.
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      x-kubernetes-validations:
                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                          message: 'spec.target.newCluster.spec.tls.secrets.client must be the name of an object, as kubectl prints it: lower-case
                                            letters, digits, "-" and "."'
                                    operator:
                                      description: "The Secret that the operator and its Jobs use. Default: the one in client."
                                      type: string
                                      minLength: 1
                                      maxLength: 253
                                      x-kubernetes-validations:
                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                          message: 'spec.target.newCluster.spec.tls.secrets.operator must be the name of an object, as kubectl prints it:
                                            lower-case letters, digits, "-" and "."'
                            podTemplate:
                              description: "Extra settings for the pods of this cluster: its members, and the Jobs that work for them. These are
                                merged with the operator's defaults for all pods: maps are merged, lists are replaced."
                              type: object
                              properties:
                                metadata:
                                  description: Labels and annotations of the pods. Jobs do not use those of their cluster.
                                  type: object
                                  properties:
                                    labels:
                                      description: Labels for every pod. They cannot replace the operator's own labels.
                                      type: object
                                      maxProperties: 32
                                      additionalProperties:
                                        type: string
                                        maxLength: 63
                                    annotations:
                                      description: Annotations for every pod.
                                      type: object
                                      maxProperties: 32
                                      additionalProperties:
                                        type: string
                                        maxLength: 16384
                                resources:
                                  description: CPU and memory of the main container. Init containers get the same. Jobs do not use the values of their
                                    cluster. The exception is the CPU limit of the members, which most Jobs get up to
                                    500m.
                                  type: object
                                  properties:
                                    requests:
                                      description: "The resources that are reserved for each pod, by name, such as cpu: 500m and memory: 512Mi."
                                      type: object
                                      maxProperties: 16
                                      additionalProperties:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        maxLength: 64
                                        x-kubernetes-int-or-string: true
                                        x-kubernetes-validations:
                                          - rule: (type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                                              self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >=
                                              '-.0' && self < '-.:') && (type(self) in [int] || isQuantity(self))
                                            message: spec.target.newCluster.spec.podTemplate.resources.requests must be an amount such as 10Gi, 500M or (for CPU)
                                              250m, without a space and without B
                                    limits:
                                      description: "The most resources that each pod may use, by name, such as cpu: 500m and memory: 512Mi."
                                      type: object
                                      maxProperties: 16
                                      additionalProperties:
                                        anyOf:
                                          - type: integer
                                          - type: string
                                        maxLength: 64
                                        x-kubernetes-int-or-string: true
                                        x-kubernetes-validations:
                                          - rule: (type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                                              self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >=
                                              '-.0' && self < '-.:') && (type(self) in [int] || isQuantity(self))
                                            message: spec.target.newCluster.spec.podTemplate.resources.limits must be an amount such as 10Gi, 500M or (for CPU)
                                              250m, without a space and without B
                                nodeSelector:
                                  description: Labels that a node must have to run the pods. Jobs for a store on a volume do not use those of their
                                    cluster, nor its nodeAffinity.
                                  type: object
                                  maxProperties: 32
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                tolerations:
                                  description: Taints of nodes that the pods tolerate.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    description: A taint that the pods tolerate.
                                    type: object
                                    properties:
                                      key:
                                        description: "The key of the taint. Empty, with operator Exists: all taints."
                                        type: string
                                        maxLength: 317
                                      operator:
                                        description: "How the value is compared. Exists: any value is tolerated. Equal: only value. Default: Equal."
                                        type: string
                                        enum:
                                          - Exists
                                          - Equal
                                      value:
                                        description: The value of the taint, with operator Equal.
                                        type: string
                                        maxLength: 63
                                      effect:
                                        description: "The effect of the taint. Default: all effects."
                                        type: string
                                        enum:
                                          - NoSchedule
                                          - PreferNoSchedule
                                          - NoExecute
                                      tolerationSeconds:
                                        description: "How long a pod stays on a node with the taint, in seconds, with effect NoExecute. Default: for ever."
                                        type: integer
                                        format: int64
                                        minimum: 0
                                        maximum: 2147483647
                                affinity:
                                  description: "Scheduling rules for the pods. Default: members run on different nodes if possible. podAntiAffinity
                                    replaces that rule, and {} removes it."
                                  type: object
                                  properties:
                                    nodeAffinity:
                                      description: Rules for the nodes that pods run on. They also apply to Jobs.
                                      type: object
                                      properties:
                                        requiredDuringSchedulingIgnoredDuringExecution:
                                          description: Requirements that a node must meet to run a pod.
                                          type: object
                                          required:
                                            - nodeSelectorTerms
                                          properties:
                                            nodeSelectorTerms:
                                              description: Sets of requirements on a node. At least one of them must be met.
                                              type: array
                                              maxItems: 16
                                              x-kubernetes-list-type: atomic
                                              items:
                                                description: A set of requirements on a node.
                                                type: object
                                                properties:
                                                  matchExpressions:
                                                    description: Requirements on the labels of a node. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                            - Gt
                                                            - Lt
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                                  matchFields:
                                                    description: Requirements on the fields of a node. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                            - Gt
                                                            - Lt
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                        preferredDuringSchedulingIgnoredDuringExecution:
                                          description: Preferences for nodes. The scheduler prefers the node with the highest sum of weights.
                                          type: array
                                          maxItems: 16
                                          x-kubernetes-list-type: atomic
                                          items:
                                            description: A preference and its weight.
                                            type: object
                                            required:
                                              - weight
                                              - preference
                                            properties:
                                              weight:
                                                description: The weight of this preference, from 1 to 100.
                                                type: integer
                                                format: int32
                                                minimum: 1
                                                maximum: 100
                                              preference:
                                                description: The preferred labels and fields of a node.
                                                type: object
                                                properties:
                                                  matchExpressions:
                                                    description: Requirements on the labels of a node. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                            - Gt
                                                            - Lt
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                                  matchFields:
                                                    description: Requirements on the fields of a node. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                            - Gt
                                                            - Lt
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                    podAffinity:
                                      description: Pods that members should run close to. This does not apply to Jobs.
                                      type: object
                                      properties:
                                        requiredDuringSchedulingIgnoredDuringExecution:
                                          description: Members run only in topology domains that already have such pods.
                                          type: array
                                          maxItems: 16
                                          x-kubernetes-list-type: atomic
                                          items:
                                            description: A set of pods, and a topology domain.
                                            type: object
                                            required:
                                              - topologyKey
                                            properties:
                                              topologyKey:
                                                description: "The node label that defines a topology domain: nodes with the same value belong to the same domain."
                                                type: string
                                                minLength: 1
                                                maxLength: 317
                                              labelSelector:
                                                description: The pods that this rule is about, by their labels.
                                                type: object
                                                properties:
                                                  matchLabels:
                                                    description: Labels that must have exactly these values.
                                                    type: object
                                                    maxProperties: 32
                                                    additionalProperties:
                                                      type: string
                                                      maxLength: 63
                                                  matchExpressions:
                                                    description: Requirements on labels. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                              namespaceSelector:
                                                description: The namespaces of these pods, by their labels.
                                                type: object
                                                properties:
                                                  matchLabels:
                                                    description: Labels that must have exactly these values.
                                                    type: object
                                                    maxProperties: 32
                                                    additionalProperties:
                                                      type: string
                                                      maxLength: 63
                                                  matchExpressions:
                                                    description: Requirements on labels. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                              namespaces:
                                                description: The namespaces of these pods, by name.
                                                type: array
                                                maxItems: 32
                                                x-kubernetes-list-type: set
                                                items:
                                                  type: string
                                                  maxLength: 63
                                              matchLabelKeys:
                                                description: Label keys. Only pods with the same values as the new pod count. Needs Kubernetes 1.31.
                                                type: array
                                                maxItems: 16
                                                x-kubernetes-list-type: set
                                                items:
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                              mismatchLabelKeys:
                                                description: Label keys. Only pods with other values than the new pod count. Needs Kubernetes 1.31.
                                                type: array
                                                maxItems: 16
                                                x-kubernetes-list-type: set
                                                items:
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                        preferredDuringSchedulingIgnoredDuringExecution:
                                          description: Topology domains that already have such pods are preferred.
                                          type: array
                                          maxItems: 16
                                          x-kubernetes-list-type: atomic
                                          items:
                                            description: A preference and its weight.
                                            type: object
                                            required:
                                              - weight
                                              - podAffinityTerm
                                            properties:
                                              weight:
                                                description: The weight of this preference, from 1 to 100.
                                                type: integer
                                                format: int32
                                                minimum: 1
                                                maximum: 100
                                              podAffinityTerm:
                                                description: A set of pods, and a topology domain.
                                                type: object
                                                required:
                                                  - topologyKey
                                                properties:
                                                  topologyKey:
                                                    description: "The node label that defines a topology domain: nodes with the same value belong to the same domain."
                                                    type: string
                                                    minLength: 1
                                                    maxLength: 317
                                                  labelSelector:
                                                    description: The pods that this rule is about, by their labels.
                                                    type: object
                                                    properties:
                                                      matchLabels:
                                                        description: Labels that must have exactly these values.
                                                        type: object
                                                        maxProperties: 32
                                                        additionalProperties:
                                                          type: string
                                                          maxLength: 63
                                                      matchExpressions:
                                                        description: Requirements on labels. All of them must be met.
                                                        type: array
                                                        maxItems: 32
                                                        x-kubernetes-list-type: atomic
                                                        items:
                                                          description: A requirement on one label or field.
                                                          type: object
                                                          required:
                                                            - key
                                                            - operator
                                                          properties:
                                                            key:
                                                              description: The key of the label or field.
                                                              type: string
                                                              minLength: 1
                                                              maxLength: 317
                                                            operator:
                                                              description: How the label is compared with values.
                                                              type: string
                                                              enum:
                                                                - In
                                                                - NotIn
                                                                - Exists
                                                                - DoesNotExist
                                                            values:
                                                              description: The values to compare with. Empty for Exists and DoesNotExist.
                                                              type: array
                                                              maxItems: 64
                                                              x-kubernetes-list-type: atomic
                                                              items:
                                                                type: string
                                                                maxLength: 63
                                                  namespaceSelector:
                                                    description: The namespaces of these pods, by their labels.
                                                    type: object
                                                    properties:
                                                      matchLabels:
                                                        description: Labels that must have exactly these values.
                                                        type: object
                                                        maxProperties: 32
                                                        additionalProperties:
                                                          type: string
                                                          maxLength: 63
                                                      matchExpressions:
                                                        description: Requirements on labels. All of them must be met.
                                                        type: array
                                                        maxItems: 32
                                                        x-kubernetes-list-type: atomic
                                                        items:
                                                          description: A requirement on one label or field.
                                                          type: object
                                                          required:
                                                            - key
                                                            - operator
                                                          properties:
                                                            key:
                                                              description: The key of the label or field.
                                                              type: string
                                                              minLength: 1
                                                              maxLength: 317
                                                            operator:
                                                              description: How the label is compared with values.
                                                              type: string
                                                              enum:
                                                                - In
                                                                - NotIn
                                                                - Exists
                                                                - DoesNotExist
                                                            values:
                                                              description: The values to compare with. Empty for Exists and DoesNotExist.
                                                              type: array
                                                              maxItems: 64
                                                              x-kubernetes-list-type: atomic
                                                              items:
                                                                type: string
                                                                maxLength: 63
                                                  namespaces:
                                                    description: The namespaces of these pods, by name.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: set
                                                    items:
                                                      type: string
                                                      maxLength: 63
                                                  matchLabelKeys:
                                                    description: Label keys. Only pods with the same values as the new pod count. Needs Kubernetes 1.31.
                                                    type: array
                                                    maxItems: 16
                                                    x-kubernetes-list-type: set
                                                    items:
                                                      type: string
                                                      minLength: 1
                                                      maxLength: 317
                                                  mismatchLabelKeys:
                                                    description: Label keys. Only pods with other values than the new pod count. Needs Kubernetes 1.31.
                                                    type: array
                                                    maxItems: 16
                                                    x-kubernetes-list-type: set
                                                    items:
                                                      type: string
                                                      minLength: 1
                                                      maxLength: 317
                                    podAntiAffinity:
                                      description: Pods that members should run away from. This does not apply to Jobs.
                                      type: object
                                      properties:
                                        requiredDuringSchedulingIgnoredDuringExecution:
                                          description: Members never run in topology domains that have such pods.
                                          type: array
                                          maxItems: 16
                                          x-kubernetes-list-type: atomic
                                          items:
                                            description: A set of pods, and a topology domain.
                                            type: object
                                            required:
                                              - topologyKey
                                            properties:
                                              topologyKey:
                                                description: "The node label that defines a topology domain: nodes with the same value belong to the same domain."
                                                type: string
                                                minLength: 1
                                                maxLength: 317
                                              labelSelector:
                                                description: The pods that this rule is about, by their labels.
                                                type: object
                                                properties:
                                                  matchLabels:
                                                    description: Labels that must have exactly these values.
                                                    type: object
                                                    maxProperties: 32
                                                    additionalProperties:
                                                      type: string
                                                      maxLength: 63
                                                  matchExpressions:
                                                    description: Requirements on labels. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                              namespaceSelector:
                                                description: The namespaces of these pods, by their labels.
                                                type: object
                                                properties:
                                                  matchLabels:
                                                    description: Labels that must have exactly these values.
                                                    type: object
                                                    maxProperties: 32
                                                    additionalProperties:
                                                      type: string
                                                      maxLength: 63
                                                  matchExpressions:
                                                    description: Requirements on labels. All of them must be met.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: atomic
                                                    items:
                                                      description: A requirement on one label or field.
                                                      type: object
                                                      required:
                                                        - key
                                                        - operator
                                                      properties:
                                                        key:
                                                          description: The key of the label or field.
                                                          type: string
                                                          minLength: 1
                                                          maxLength: 317
                                                        operator:
                                                          description: How the label is compared with values.
                                                          type: string
                                                          enum:
                                                            - In
                                                            - NotIn
                                                            - Exists
                                                            - DoesNotExist
                                                        values:
                                                          description: The values to compare with. Empty for Exists and DoesNotExist.
                                                          type: array
                                                          maxItems: 64
                                                          x-kubernetes-list-type: atomic
                                                          items:
                                                            type: string
                                                            maxLength: 63
                                              namespaces:
                                                description: The namespaces of these pods, by name.
                                                type: array
                                                maxItems: 32
                                                x-kubernetes-list-type: set
                                                items:
                                                  type: string
                                                  maxLength: 63
                                              matchLabelKeys:
                                                description: Label keys. Only pods with the same values as the new pod count. Needs Kubernetes 1.31.
                                                type: array
                                                maxItems: 16
                                                x-kubernetes-list-type: set
                                                items:
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                              mismatchLabelKeys:
                                                description: Label keys. Only pods with other values than the new pod count. Needs Kubernetes 1.31.
                                                type: array
                                                maxItems: 16
                                                x-kubernetes-list-type: set
                                                items:
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                        preferredDuringSchedulingIgnoredDuringExecution:
                                          description: Topology domains without such pods are preferred.
                                          type: array
                                          maxItems: 16
                                          x-kubernetes-list-type: atomic
                                          items:
                                            description: A preference and its weight.
                                            type: object
                                            required:
                                              - weight
                                              - podAffinityTerm
                                            properties:
                                              weight:
                                                description: The weight of this preference, from 1 to 100.
                                                type: integer
                                                format: int32
                                                minimum: 1
                                                maximum: 100
                                              podAffinityTerm:
                                                description: A set of pods, and a topology domain.
                                                type: object
                                                required:
                                                  - topologyKey
                                                properties:
                                                  topologyKey:
                                                    description: "The node label that defines a topology domain: nodes with the same value belong to the same domain."
                                                    type: string
                                                    minLength: 1
                                                    maxLength: 317
                                                  labelSelector:
                                                    description: The pods that this rule is about, by their labels.
                                                    type: object
                                                    properties:
                                                      matchLabels:
                                                        description: Labels that must have exactly these values.
                                                        type: object
                                                        maxProperties: 32
                                                        additionalProperties:
                                                          type: string
                                                          maxLength: 63
                                                      matchExpressions:
                                                        description: Requirements on labels. All of them must be met.
                                                        type: array
                                                        maxItems: 32
                                                        x-kubernetes-list-type: atomic
                                                        items:
                                                          description: A requirement on one label or field.
                                                          type: object
                                                          required:
                                                            - key
                                                            - operator
                                                          properties:
                                                            key:
                                                              description: The key of the label or field.
                                                              type: string
                                                              minLength: 1
                                                              maxLength: 317
                                                            operator:
                                                              description: How the label is compared with values.
                                                              type: string
                                                              enum:
                                                                - In
                                                                - NotIn
                                                                - Exists
                                                                - DoesNotExist
                                                            values:
                                                              description: The values to compare with. Empty for Exists and DoesNotExist.
                                                              type: array
                                                              maxItems: 64
                                                              x-kubernetes-list-type: atomic
                                                              items:
                                                                type: string
                                                                maxLength: 63
                                                  namespaceSelector:
                                                    description: The namespaces of these pods, by their labels.
                                                    type: object
                                                    properties:
                                                      matchLabels:
                                                        description: Labels that must have exactly these values.
                                                        type: object
                                                        maxProperties: 32
                                                        additionalProperties:
                                                          type: string
                                                          maxLength: 63
                                                      matchExpressions:
                                                        description: Requirements on labels. All of them must be met.
                                                        type: array
                                                        maxItems: 32
                                                        x-kubernetes-list-type: atomic
                                                        items:
                                                          description: A requirement on one label or field.
                                                          type: object
                                                          required:
                                                            - key
                                                            - operator
                                                          properties:
                                                            key:
                                                              description: The key of the label or field.
                                                              type: string
                                                              minLength: 1
                                                              maxLength: 317
                                                            operator:
                                                              description: How the label is compared with values.
                                                              type: string
                                                              enum:
                                                                - In
                                                                - NotIn
                                                                - Exists
                                                                - DoesNotExist
                                                            values:
                                                              description: The values to compare with. Empty for Exists and DoesNotExist.
                                                              type: array
                                                              maxItems: 64
                                                              x-kubernetes-list-type: atomic
                                                              items:
                                                                type: string
                                                                maxLength: 63
                                                  namespaces:
                                                    description: The namespaces of these pods, by name.
                                                    type: array
                                                    maxItems: 32
                                                    x-kubernetes-list-type: set
                                                    items:
                                                      type: string
                                                      maxLength: 63
                                                  matchLabelKeys:
                                                    description: Label keys. Only pods with the same values as the new pod count. Needs Kubernetes 1.31.
                                                    type: array
                                                    maxItems: 16
                                                    x-kubernetes-list-type: set
                                                    items:
                                                      type: string
                                                      minLength: 1
                                                      maxLength: 317
                                                  mismatchLabelKeys:
                                                    description: Label keys. Only pods with other values than the new pod count. Needs Kubernetes 1.31.
                                                    type: array
                                                    maxItems: 16
                                                    x-kubernetes-list-type: set
                                                    items:
                                                      type: string
                                                      minLength: 1
                                                      maxLength: 317
                                topologySpreadConstraints:
                                  description: "Rules for how members are spread over zones, nodes or other topology domains. Default: evenly over zones
                                    if possible. Jobs take only the rules of their RaftSnapshotStore. An empty list
                                    removes the default."
                                  type: array
                                  maxItems: 16
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - topologyKey
                                    - whenUnsatisfiable
                                  items:
                                    description: A rule for how members are spread over topology domains.
                                    type: object
                                    required:
                                      - maxSkew
                                      - topologyKey
                                      - whenUnsatisfiable
                                    properties:
                                      maxSkew:
                                        description: The largest allowed difference in the number of pods between two topology domains.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 100
                                      topologyKey:
                                        description: "The node label that defines a topology domain: nodes with the same value belong to the same domain."
                                        type: string
                                        minLength: 1
                                        maxLength: 317
                                      whenUnsatisfiable:
                                        description: "What to do with a pod that would exceed maxSkew. DoNotSchedule: it stays pending. ScheduleAnyway: it is
                                          scheduled where it exceeds maxSkew least."
                                        type: string
                                        enum:
                                          - DoNotSchedule
                                          - ScheduleAnyway
                                      labelSelector:
                                        description: "The pods that are counted, by their labels. Default: the members of this cluster."
                                        type: object
                                        properties:
                                          matchLabels:
                                            description: Labels that must have exactly these values.
                                            type: object
                                            maxProperties: 32
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                          matchExpressions:
                                            description: Requirements on labels. All of them must be met.
                                            type: array
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                            items:
                                              description: A requirement on one label or field.
                                              type: object
                                              required:
                                                - key
                                                - operator
                                              properties:
                                                key:
                                                  description: The key of the label or field.
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                                operator:
                                                  description: How the label is compared with values.
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  description: The values to compare with. Empty for Exists and DoesNotExist.
                                                  type: array
                                                  maxItems: 64
                                                  x-kubernetes-list-type: atomic
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                      minDomains:
                                        description: The smallest number of topology domains, with DoNotSchedule.
                                        type: integer
                                        format: int32
                                        minimum: 1
                                        maximum: 1000
                                      nodeAffinityPolicy:
                                        description: "Whether nodes are counted that the pods' node selector and node affinity exclude. Honor: they are not.
                                          Ignore: they are. Default: Honor."
                                        type: string
                                        enum:
                                          - Honor
                                          - Ignore
                                      nodeTaintsPolicy:
                                        description: "Whether nodes are counted whose taints the pods do not tolerate. Honor: they are not. Ignore: they are.
                                          Default: Ignore."
                                        type: string
                                        enum:
                                          - Honor
                                          - Ignore
                                      matchLabelKeys:
                                        description: Label keys. Only pods with the same values as the new pod count.
                                        type: array
                                        maxItems: 16
                                        x-kubernetes-list-type: set
                                        items:
                                          type: string
                                          minLength: 1
                                          maxLength: 317
                                priorityClassName:
                                  description: "The PriorityClass of the pods. Default: the default PriorityClass of the Kubernetes cluster."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'spec.target.newCluster.spec.podTemplate.priorityClassName must be the name of an object, as kubectl prints it:
                                        lower-case letters, digits, "-" and "."'
                                runtimeClassName:
                                  description: The RuntimeClass of the pods.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'spec.target.newCluster.spec.podTemplate.runtimeClassName must be the name of an object, as kubectl prints it:
                                        lower-case letters, digits, "-" and "."'
                                schedulerName:
                                  description: "The scheduler for the pods. Default: the default scheduler."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'spec.target.newCluster.spec.podTemplate.schedulerName must be the name of an object, as kubectl prints it:
                                        lower-case letters, digits, "-" and "."'
                                imagePullSecrets:
                                  description: Secrets in this namespace with credentials for image registries.
                                  type: array
                                  maxItems: 16
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                  items:
                                    description: A Secret with credentials for a registry.
                                    type: object
                                    required:
                                      - name
                                    properties:
                                      name:
                                        description: The name of the Secret.
                                        type: string
                                        minLength: 1
                                        maxLength: 253
                                        x-kubernetes-validations:
                                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                            message: 'spec.target.newCluster.spec.podTemplate.imagePullSecrets.name must be the name of an object, as kubectl prints
                                              it: lower-case letters, digits, "-" and "."'
                                serviceAccountName:
                                  description: "The ServiceAccount of the pods. Default: default. Pods get no API token, so you need another one only for
                                    a cloud identity or for its image pull secrets. Jobs for a store without credentials
                                    use the ServiceAccount in the store's podTemplate."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                      message: 'spec.target.newCluster.spec.podTemplate.serviceAccountName must be the name of an object, as kubectl prints
                                        it: lower-case letters, digits, "-" and "."'
                                securityContext:
                                  description: "The user, groups and security profiles of the containers. Default: user, group and fsGroup 65532, or the
                                    IDs that the platform assigns if the chart was installed with userIds: assigned.
                                    Containers never run as root, cannot gain privileges, and can write only to
                                    volumes."
                                  type: object
                                  properties:
                                    runAsUser:
                                      description: The ID of the user that the containers run as. Not 0, which is root.
                                      type: integer
                                      format: int64
                                      minimum: 1
                                      maximum: 2147483647
                                    runAsGroup:
                                      description: The ID of the primary group of the containers.
                                      type: integer
                                      format: int64
                                      minimum: 0
                                      maximum: 2147483647
                                    fsGroup:
                                      description: The ID of the group that owns the files in volumes.
                                      type: integer
                                      format: int64
                                      minimum: 0
                                      maximum: 2147483647
                                    fsGroupChangePolicy:
                                      description: "When the owner of files in volumes is changed to fsGroup. Always: whenever a pod starts. OnRootMismatch:
                                        only if the root folder has another group. Default: OnRootMismatch."
                                      type: string
                                      enum:
                                        - OnRootMismatch
                                        - Always
                                    supplementalGroups:
                                      description: The IDs of further groups of the user.
                                      type: array
                                      maxItems: 32
                                      x-kubernetes-list-type: atomic
                                      items:
                                        type: integer
                                        format: int64
                                        minimum: 0
                                        maximum: 2147483647
                                    supplementalGroupsPolicy:
                                      description: "Whether groups that the image defines for the user are added. Merge: they are. Strict: they are not. Needs
                                        Kubernetes 1.33. Default: Merge."
                                      type: string
                                      enum:
                                        - Merge
                                        - Strict
                                    seLinuxOptions:
                                      description: "The SELinux context of the containers. Default: that of the container runtime."
                                      type: object
                                      properties:
                                        level:
                                          description: The SELinux level, such as s0:c123,c456.
                                          type: string
                                          maxLength: 256
                                        type:
                                          description: "The SELinux type: one that the Pod Security Standard restricted allows."
                                          type: string
                                          enum:
                                            - container_t
                                            - container_init_t
                                            - container_kvm_t
                                            - container_engine_t
                                    seccompProfile:
                                      description: "The seccomp profile of the containers. Default: RuntimeDefault."
                                      type: object
                                      required:
                                        - type
                                      properties:
                                        type:
                                          description: "The source of the profile. RuntimeDefault: the container runtime. Localhost: a file on the node."
                                          type: string
                                          enum:
                                            - RuntimeDefault
                                            - Localhost
                                        localhostProfile:
                                          description: The path of the profile on the node, with type Localhost.
                                          type: string
                                          maxLength: 1024
                                env:
                                  description: "Environment variables for all containers, such as HTTPS_PROXY. They cannot replace the operator's own
                                    variables. Names that begin with ETCD_ or RAFTSMAN_ are refused, because flags of
                                    the engine belong into spec.engine.flags. The exception is RAFTSMAN_STORE_PATIENCE:
                                    how long pods wait for a store that does not answer, in seconds. Default: 60. etcd
                                    itself never uses a proxy, but its init container and embedded members do."
                                  type: array
                                  maxItems: 64
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                  items:
                                    description: An environment variable.
                                    type: object
                                    x-kubernetes-validations:
                                      - rule: self.name == 'RAFTSMAN_STORE_PATIENCE' || !(self.name.startsWith('ETCD_') || self.name.startsWith('RAFTSMAN_'))
                                        message: "spec.podTemplate.env must not have variables that begin with ETCD_ or RAFTSMAN_: set flags of the engine in
                                          spec.engine.flags"
                                    required:
                                      - name
                                    properties:
                                      name:
                                        description: The name of the variable.
                                        type: string
                                        minLength: 1
                                        maxLength: 253
                                        x-kubernetes-validations:
                                          - rule: self.matches('^[-._a-zA-Z][-._a-zA-Z0-9]*$')
                                            message: spec.target.newCluster.spec.podTemplate.env.name must be a name of letters, digits, "-", "_" and ".", and not
                                              begin with a digit
                                      value:
                                        description: The value. $(NAME) is replaced with the value of a variable that is defined earlier.
                                        type: string
                                        maxLength: 32768
                                      valueFrom:
                                        description: The source of the value, instead of value.
                                        type: object
                                        properties:
                                          secretKeyRef:
                                            description: A key of a Secret in this namespace.
                                            type: object
                                            required:
                                              - name
                                              - key
                                            properties:
                                              name:
                                                description: The name of the Secret.
                                                type: string
                                                minLength: 1
                                                maxLength: 253
                                                x-kubernetes-validations:
                                                  - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                    message: 'spec.target.newCluster.spec.podTemplate.env.valueFrom.secretKeyRef.name must be the name of an object, as
                                                      kubectl prints it: lower-case letters, digits, "-" and "."'
                                              key:
                                                description: The key in the Secret.
                                                type: string
                                                minLength: 1
                                                maxLength: 253
                                                x-kubernetes-validations:
                                                  - rule: self.matches('^[-.\\w]+$')
                                                    message: 'spec.target.newCluster.spec.podTemplate.env.valueFrom.secretKeyRef.key must be the name of a key, as kubectl
                                                      describe prints it: letters, digits, "-", "_" and "."'
                                              optional:
                                                description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                                type: boolean
                                          configMapKeyRef:
                                            description: A key of a ConfigMap in this namespace.
                                            type: object
                                            required:
                                              - name
                                              - key
                                            properties:
                                              name:
                                                description: The name of the ConfigMap.
                                                type: string
                                                minLength: 1
                                                maxLength: 253
                                                x-kubernetes-validations:
                                                  - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                    message: 'spec.target.newCluster.spec.podTemplate.env.valueFrom.configMapKeyRef.name must be the name of an object, as
                                                      kubectl prints it: lower-case letters, digits, "-" and "."'
                                              key:
                                                description: The key in the ConfigMap.
                                                type: string
                                                minLength: 1
                                                maxLength: 253
                                                x-kubernetes-validations:
                                                  - rule: self.matches('^[-.\\w]+$')
                                                    message: 'spec.target.newCluster.spec.podTemplate.env.valueFrom.configMapKeyRef.key must be the name of a key, as
                                                      kubectl describe prints it: letters, digits, "-", "_" and "."'
                                              optional:
                                                description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                                type: boolean
                                          fieldRef:
                                            description: A field of the pod.
                                            type: object
                                            required:
                                              - fieldPath
                                            properties:
                                              fieldPath:
                                                description: The path of the field, such as status.hostIP.
                                                type: string
                                                maxLength: 512
                                envFrom:
                                  description: Secrets and ConfigMaps whose keys become environment variables in all containers.
                                  type: array
                                  maxItems: 16
                                  x-kubernetes-list-type: atomic
                                  items:
                                    description: A Secret or ConfigMap whose keys become variables.
                                    type: object
                                    properties:
                                      prefix:
                                        description: A prefix for the names of the variables, before the key.
                                        type: string
                                        maxLength: 253
                                      secretRef:
                                        description: All keys of a Secret.
                                        type: object
                                        required:
                                          - name
                                        properties:
                                          name:
                                            description: The name of the Secret.
                                            type: string
                                            minLength: 1
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'spec.target.newCluster.spec.podTemplate.envFrom.secretRef.name must be the name of an object, as kubectl
                                                  prints it: lower-case letters, digits, "-" and "."'
                                          optional:
                                            description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                            type: boolean
                                      configMapRef:
                                        description: All keys of a ConfigMap.
                                        type: object
                                        required:
                                          - name
                                        properties:
                                          name:
                                            description: The name of the ConfigMap.
                                            type: string
                                            minLength: 1
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'spec.target.newCluster.spec.podTemplate.envFrom.configMapRef.name must be the name of an object, as kubectl
                                                  prints it: lower-case letters, digits, "-" and "."'
                                          optional:
                                            description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                            type: boolean
                                volumes:
                                  description: Extra volumes for the pods.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - name
                                  x-kubernetes-validations:
                                    - rule: "[0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15].all(i, i >= size(self) || !has(self[i].emptyDir) ||
                                        !has(self[i].emptyDir.sizeLimit) || type(self[i].emptyDir.sizeLimit) in [int] ||
                                        isQuantity(self[i].emptyDir.sizeLimit))"
                                      message: spec.podTemplate.volumes.emptyDir.sizeLimit must be an amount such as 10Gi, 500M or (for CPU) 250m, without a
                                        space and without B
                                    - rule: "[16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31].all(i, i >= size(self) || !has(self[i].emptyDir)
                                        || !has(self[i].emptyDir.sizeLimit) || type(self[i].emptyDir.sizeLimit) in [int]
                                        || isQuantity(self[i].emptyDir.sizeLimit))"
                                      message: spec.podTemplate.volumes.emptyDir.sizeLimit must be an amount such as 10Gi, 500M or (for CPU) 250m, without a
                                        space and without B
                                  items:
                                    description: "A volume: its name, and exactly one of secret, configMap, emptyDir, projected, persistentVolumeClaim,
                                      csi."
                                    type: object
                                    x-kubernetes-validations:
                                      - rule: "[has(self.secret), has(self.configMap), has(self.emptyDir), has(self.projected), has(self.persistentVolumeClaim),
                                          has(self.csi)].exists_one(set, set)"
                                        message: spec.podTemplate.volumes must each have exactly one of secret, configMap, emptyDir, projected,
                                          persistentVolumeClaim, csi
                                      - rule: "!(self.name in ['data', 'store', 'store-ca', 'certificates', 'job-tmp'])"
                                        message: "spec.podTemplate.volumes must not have the names data, store, store-ca, certificates, job-tmp: the operator
                                          uses them for its own volumes"
                                    required:
                                      - name
                                    properties:
                                      name:
                                        description: The name of the volume, for volumeMounts.
                                        type: string
                                        minLength: 1
                                        maxLength: 63
                                        x-kubernetes-validations:
                                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                            message: spec.target.newCluster.spec.podTemplate.volumes.name must be a name of lower-case letters, digits and "-"
                                      secret:
                                        description: A Secret whose keys become files.
                                        type: object
                                        required:
                                          - secretName
                                        properties:
                                          secretName:
                                            description: The name of the Secret.
                                            type: string
                                            minLength: 1
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'spec.target.newCluster.spec.podTemplate.volumes.secret.secretName must be the name of an object, as kubectl
                                                  prints it: lower-case letters, digits, "-" and "."'
                                          items:
                                            description: "The keys that become files. Default: all keys, with the key as the name of the file."
                                            type: array
                                            maxItems: 64
                                            x-kubernetes-list-type: atomic
                                            items:
                                              description: A key, and the file for it.
                                              type: object
                                              required:
                                                - key
                                                - path
                                              properties:
                                                key:
                                                  description: The key.
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 253
                                                  x-kubernetes-validations:
                                                    - rule: self.matches('^[-.\\w]+$')
                                                      message: 'spec.target.newCluster.spec.podTemplate.volumes.secret.items.key must be the name of a key, as kubectl
                                                        describe prints it: letters, digits, "-", "_" and "."'
                                                path:
                                                  description: The path of the file, relative to the volume.
                                                  type: string
                                                  maxLength: 512
                                                mode:
                                                  description: "The permissions of this file. Default: those in defaultMode."
                                                  type: integer
                                                  format: int32
                                                  minimum: 0
                                                  maximum: 511
                                          defaultMode:
                                            description: "The permissions of the files. In YAML write them as an octal number, such as 0440; in JSON as a decimal
                                              one, such as 288. Default: 0644."
                                            type: integer
                                            format: int32
                                            minimum: 0
                                            maximum: 511
                                          optional:
                                            description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                            type: boolean
                                      configMap:
                                        description: A ConfigMap whose keys become files.
                                        type: object
                                        required:
                                          - name
                                        properties:
                                          name:
                                            description: The name of the ConfigMap.
                                            type: string
                                            minLength: 1
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'spec.target.newCluster.spec.podTemplate.volumes.configMap.name must be the name of an object, as kubectl
                                                  prints it: lower-case letters, digits, "-" and "."'
                                          optional:
                                            description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                            type: boolean
                                          items:
                                            description: "The keys that become files. Default: all keys, with the key as the name of the file."
                                            type: array
                                            maxItems: 64
                                            x-kubernetes-list-type: atomic
                                            items:
                                              description: A key, and the file for it.
                                              type: object
                                              required:
                                                - key
                                                - path
                                              properties:
                                                key:
                                                  description: The key.
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 253
                                                  x-kubernetes-validations:
                                                    - rule: self.matches('^[-.\\w]+$')
                                                      message: 'spec.target.newCluster.spec.podTemplate.volumes.configMap.items.key must be the name of a key, as kubectl
                                                        describe prints it: letters, digits, "-", "_" and "."'
                                                path:
                                                  description: The path of the file, relative to the volume.
                                                  type: string
                                                  maxLength: 512
                                                mode:
                                                  description: "The permissions of this file. Default: those in defaultMode."
                                                  type: integer
                                                  format: int32
                                                  minimum: 0
                                                  maximum: 511
                                          defaultMode:
                                            description: "The permissions of the files. In YAML write them as an octal number, such as 0440; in JSON as a decimal
                                              one, such as 288. Default: 0644."
                                            type: integer
                                            format: int32
                                            minimum: 0
                                            maximum: 511
                                      emptyDir:
                                        description: An empty folder that is deleted with the pod.
                                        type: object
                                        properties:
                                          medium:
                                            description: "The storage medium. Memory: the files are kept in memory, and count as memory of the pod. Default: the
                                              disk of the node."
                                            type: string
                                            enum:
                                              - ""
                                              - Memory
                                          sizeLimit:
                                            description: "The largest size of the folder, such as 1Gi. Default: no limit."
                                            anyOf:
                                              - type: integer
                                              - type: string
                                            maxLength: 64
                                            x-kubernetes-int-or-string: true
                                            x-kubernetes-validations:
                                              - rule: type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                                                  self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self
                                                  >= '-.0' && self < '-.:'
                                                message: spec.target.newCluster.spec.podTemplate.volumes.emptyDir.sizeLimit must be an amount such as 10Gi, 500M or (for
                                                  CPU) 250m, without a space and without B
                                      projected:
                                        description: Keys of several Secrets and ConfigMaps, and tokens, in one folder.
                                        type: object
                                        required:
                                          - sources
                                        properties:
                                          defaultMode:
                                            description: "The permissions of the files. In YAML write them as an octal number, such as 0440; in JSON as a decimal
                                              one, such as 288. Default: 0644."
                                            type: integer
                                            format: int32
                                            minimum: 0
                                            maximum: 511
                                          sources:
                                            description: The sources of the files.
                                            type: array
                                            maxItems: 16
                                            x-kubernetes-list-type: atomic
                                            items:
                                              description: One source of files.
                                              type: object
                                              properties:
                                                secret:
                                                  description: Keys of a Secret.
                                                  type: object
                                                  required:
                                                    - name
                                                  properties:
                                                    name:
                                                      description: The name of the Secret.
                                                      type: string
                                                      minLength: 1
                                                      maxLength: 253
                                                      x-kubernetes-validations:
                                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                          message: 'spec.target.newCluster.spec.podTemplate.volumes.projected.sources.secret.name must be the name of an object,
                                                            as kubectl prints it: lower-case letters, digits, "-" and
                                                            "."'
                                                    items:
                                                      description: "The keys that become files. Default: all keys, with the key as the name of the file."
                                                      type: array
                                                      maxItems: 64
                                                      x-kubernetes-list-type: atomic
                                                      items:
                                                        description: A key, and the file for it.
                                                        type: object
                                                        required:
                                                          - key
                                                          - path
                                                        properties:
                                                          key:
                                                            description: The key.
                                                            type: string
                                                            maxLength: 253
                                                          path:
                                                            description: The path of the file, relative to the volume.
                                                            type: string
                                                            maxLength: 512
                                                          mode:
                                                            description: "The permissions of this file. Default: those in defaultMode."
                                                            type: integer
                                                            format: int32
                                                            minimum: 0
                                                            maximum: 511
                                                    optional:
                                                      description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                                      type: boolean
                                                configMap:
                                                  description: Keys of a ConfigMap.
                                                  type: object
                                                  required:
                                                    - name
                                                  properties:
                                                    name:
                                                      description: The name of the ConfigMap.
                                                      type: string
                                                      minLength: 1
                                                      maxLength: 253
                                                      x-kubernetes-validations:
                                                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                          message: 'spec.target.newCluster.spec.podTemplate.volumes.projected.sources.configMap.name must be the name of an
                                                            object, as kubectl prints it: lower-case letters, digits,
                                                            "-" and "."'
                                                    optional:
                                                      description: "Whether the pod also starts if the object or key does not exist. Default: false."
                                                      type: boolean
                                                    items:
                                                      description: "The keys that become files. Default: all keys, with the key as the name of the file."
                                                      type: array
                                                      maxItems: 64
                                                      x-kubernetes-list-type: atomic
                                                      items:
                                                        description: A key, and the file for it.
                                                        type: object
                                                        required:
                                                          - key
                                                          - path
                                                        properties:
                                                          key:
                                                            description: The key.
                                                            type: string
                                                            maxLength: 253
                                                          path:
                                                            description: The path of the file, relative to the volume.
                                                            type: string
                                                            maxLength: 512
                                                          mode:
                                                            description: "The permissions of this file. Default: those in defaultMode."
                                                            type: integer
                                                            format: int32
                                                            minimum: 0
                                                            maximum: 511
                                                serviceAccountToken:
                                                  description: A token of the pod's ServiceAccount, for example for a cloud identity.
                                                  type: object
                                                  required:
                                                    - path
                                                  properties:
                                                    audience:
                                                      description: "The audience of the token, such as the URL of a cloud's token service. Default: the API server."
                                                      type: string
                                                      maxLength: 1024
                                                    expirationSeconds:
                                                      description: "The lifetime of the token, in seconds. It is renewed before it expires. Default: 3600."
                                                      type: integer
                                                      format: int32
                                                      minimum: 600
                                                      maximum: 2147483647
                                                    path:
                                                      description: The path of the file, relative to the volume.
                                                      type: string
                                                      maxLength: 512
                                      persistentVolumeClaim:
                                        description: A PersistentVolumeClaim in this namespace. All pods must be able to mount it at the same time.
                                        type: object
                                        required:
                                          - claimName
                                        properties:
                                          claimName:
                                            description: The name of the PersistentVolumeClaim.
                                            type: string
                                            minLength: 1
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'spec.target.newCluster.spec.podTemplate.volumes.persistentVolumeClaim.claimName must be the name of an object,
                                                  as kubectl prints it: lower-case letters, digits, "-" and "."'
                                          readOnly:
                                            description: "Whether the volume is mounted read-only. Default: false."
                                            type: boolean
                                      csi:
                                        description: A volume that a CSI driver creates for the pod.
                                        type: object
                                        required:
                                          - driver
                                        properties:
                                          driver:
                                            description: The name of the CSI driver, such as secrets-store.csi.k8s.io.
                                            type: string
                                            minLength: 1
                                            maxLength: 253
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                message: 'spec.target.newCluster.spec.podTemplate.volumes.csi.driver must be the name of an object, as kubectl prints
                                                  it: lower-case letters, digits, "-" and "."'
                                          readOnly:
                                            description: "Whether the volume is mounted read-only. Default: false."
                                            type: boolean
                                          fsType:
                                            description: "The type of the file system, such as ext4. Default: that of the driver."
                                            type: string
                                            maxLength: 64
                                          volumeAttributes:
                                            description: Settings for the driver.
                                            type: object
                                            maxProperties: 32
                                            additionalProperties:
                                              type: string
                                              maxLength: 4096
                                          nodePublishSecretRef:
                                            description: The Secret that the driver needs to mount the volume.
                                            type: object
                                            required:
                                              - name
                                            properties:
                                              name:
                                                description: The name of the Secret.
                                                type: string
                                                minLength: 1
                                                maxLength: 253
                                                x-kubernetes-validations:
                                                  - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                                    message: 'spec.target.newCluster.spec.podTemplate.volumes.csi.nodePublishSecretRef.name must be the name of an object,
                                                      as kubectl prints it: lower-case letters, digits, "-" and "."'
                                volumeMounts:
                                  description: Where volumes are mounted in all containers.
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: map
                                  x-kubernetes-list-map-keys:
                                    - mountPath
                                  items:
                                    description: A volume, and the folder where it is mounted.
                                    type: object
                                    x-kubernetes-validations:
                                      - rule: "!['/var/lib/raftsman', '/etc/raftsman', '/store', '/store-ca'].exists(path, self.mountPath == path ||
                                          self.mountPath.startsWith(path + '/'))"
                                        message: "spec.podTemplate.volumeMounts must not be in /var/lib/raftsman, /etc/raftsman, /store, /store-ca: the operator
                                          uses these folders itself"
                                    required:
                                      - name
                                      - mountPath
                                    properties:
                                      name:
                                        description: The name of the volume in volumes.
                                        type: string
                                        maxLength: 63
                                      mountPath:
                                        description: The folder in the container where the volume is mounted.
                                        type: string
                                        minLength: 1
                                        maxLength: 512
                                        x-kubernetes-validations:
                                          - rule: self.matches('^/[^:]*$')
                                            message: spec.target.newCluster.spec.podTemplate.volumeMounts.mountPath must be a path that begins with "/" and has no
                                              ":"
                                      subPath:
                                        description: "The file or folder of the volume to mount. Default: the whole volume."
                                        type: string
                                        maxLength: 512
                                      readOnly:
                                        description: "Whether the volume is mounted read-only. Default: false."
                                        type: boolean
                            inheritedMetadata:
                              description: Labels and annotations for every object that Raftsman makes for this cluster, such as pods, claims,
                                Services, Secrets, Jobs, snapshots and restore tests. A change reaches the existing
                                objects, and restarts no member. For the same key, the store wins over the cluster, and
                                podTemplate.metadata and clientService win over both. On claims and Secrets, the field
                                takes over a key that you had set by hand. Existing Jobs keep an entry that you remove.
                                Keys of Raftsman, Argo CD, Flux and Velero are refused.
                              type: object
                              x-kubernetes-validations:
                                - rule: "!has(self.labels) || self.labels.all(key,
                                    key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,\
                                    61}[A-Za-z0-9])?$'))"
                                  message: "spec.inheritedMetadata.labels has a key that Kubernetes refuses: write one such as team or example.com/team"
                                  fieldPath: .labels
                                - rule: "!has(self.labels) || self.labels.all(key,
                                    !key.matches('^([^/]*[.])?(argoproj[.]io|fluxcd[.]io|velero[.]io)/|^app[.]kubernete\
                                    s[.]io/instance$'))"
                                  message: "spec.inheritedMetadata.labels must not have app.kubernetes.io/instance, or keys of Argo CD, Flux or Velero:
                                    such a tool could delete the claims. Remove the key"
                                  fieldPath: .labels
                                  reason: FieldValueForbidden
                                - rule: "!has(self.labels) || self.labels.all(key,
                                    !key.matches('^([^/]*[.])?raftsman[.]dev/|^app[.]kubernetes[.]io/(name|component|pa\
                                    rt-of|managed-by|version)$|^(kubectl|batch|apps|statefulset)[.]kubernetes[.]io/|^(c\
                                    ontroller-revision-hash|controller-uid|job-name)$'))"
                                  message: spec.inheritedMetadata.labels must not have keys that Raftsman or Kubernetes set themselves, such as
                                    raftsman.dev/…, or name, component, part-of, managed-by and version after
                                    app.kubernetes.io/. Remove the key
                                  fieldPath: .labels
                                  reason: FieldValueForbidden
                                - rule: "!has(self.annotations) || self.annotations.all(key,
                                    key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,\
                                    61}[A-Za-z0-9])?$'))"
                                  message: "spec.inheritedMetadata.annotations has a key that Kubernetes refuses: write one such as team or
                                    example.com/team"
                                  fieldPath: .annotations
                                - rule: "!has(self.annotations) || self.annotations.all(key,
                                    !key.matches('^([^/]*[.])?(argoproj[.]io|fluxcd[.]io|velero[.]io)/|^app[.]kubernete\
                                    s[.]io/instance$'))"
                                  message: "spec.inheritedMetadata.annotations must not have app.kubernetes.io/instance, or keys of Argo CD, Flux or
                                    Velero: such a tool could delete the claims. Remove the key"
                                  fieldPath: .annotations
                                  reason: FieldValueForbidden
                                - rule: "!has(self.annotations) || self.annotations.all(key,
                                    !key.matches('^([^/]*[.])?raftsman[.]dev/|^app[.]kubernetes[.]io/(name|component|pa\
                                    rt-of|managed-by|version)$|^(kubectl|batch|apps|statefulset)[.]kubernetes[.]io/|^(c\
                                    ontroller-revision-hash|controller-uid|job-name)$'))"
                                  message: spec.inheritedMetadata.annotations must not have keys that Raftsman or Kubernetes set themselves, such as
                                    raftsman.dev/…, or name, component, part-of, managed-by and version after
                                    app.kubernetes.io/. Remove the key
                                  fieldPath: .annotations
                                  reason: FieldValueForbidden
                              properties:
                                labels:
                                  description: The labels.
                                  type: object
                                  maxProperties: 32
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                    x-kubernetes-validations:
                                      - rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                        message: spec.target.newCluster.spec.inheritedMetadata.labels must have only letters, digits, "-", "_" and ".", and
                                          begin and end with a letter or digit
                                annotations:
                                  description: The annotations.
                                  type: object
                                  maxProperties: 32
                                  additionalProperties:
                                    type: string
                                    maxLength: 4096
                            networkPolicy:
                              description: Network access to the members. It has an effect only if the network plugin enforces NetworkPolicies. The
                                policy covers only ingress. Members listen on IPv4 and IPv6.
                              type: object
                              default:
                                enabled: true
                              properties:
                                enabled:
                                  description: "Whether the operator creates a NetworkPolicy for the members. It allows only members of this cluster to
                                    connect to port 2380, and only those in clients to connect to port 2379. Default:
                                    true."
                                  type: boolean
                                  default: true
                                clients:
                                  description: "The clients that may connect, in addition to the operator and the Jobs of this cluster. Default: all pods
                                    in this namespace. An empty list: no other clients."
                                  type: array
                                  maxItems: 32
                                  x-kubernetes-list-type: atomic
                                  items:
                                    description: "Clients that may connect: either pods by their labels, or an address range."
                                    type: object
                                    x-kubernetes-validations:
                                      - rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                                        message: spec.networkPolicy.clients must each have either ipBlock, or podSelector, namespaceSelector or both of these
                                    properties:
                                      podSelector:
                                        description: Pods, by their labels. Without namespaceSelector, only pods in this namespace.
                                        type: object
                                        properties:
                                          matchLabels:
                                            description: Labels that must have exactly these values.
                                            type: object
                                            maxProperties: 32
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                          matchExpressions:
                                            description: Requirements on labels. All of them must be met.
                                            type: array
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                            items:
                                              description: A requirement on one label or field.
                                              type: object
                                              required:
                                                - key
                                                - operator
                                              properties:
                                                key:
                                                  description: The key of the label or field.
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                                operator:
                                                  description: How the label is compared with values.
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  description: The values to compare with. Empty for Exists and DoesNotExist.
                                                  type: array
                                                  maxItems: 64
                                                  x-kubernetes-list-type: atomic
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                      namespaceSelector:
                                        description: Namespaces, by their labels. {} selects all namespaces.
                                        type: object
                                        properties:
                                          matchLabels:
                                            description: Labels that must have exactly these values.
                                            type: object
                                            maxProperties: 32
                                            additionalProperties:
                                              type: string
                                              maxLength: 63
                                          matchExpressions:
                                            description: Requirements on labels. All of them must be met.
                                            type: array
                                            maxItems: 32
                                            x-kubernetes-list-type: atomic
                                            items:
                                              description: A requirement on one label or field.
                                              type: object
                                              required:
                                                - key
                                                - operator
                                              properties:
                                                key:
                                                  description: The key of the label or field.
                                                  type: string
                                                  minLength: 1
                                                  maxLength: 317
                                                operator:
                                                  description: How the label is compared with values.
                                                  type: string
                                                  enum:
                                                    - In
                                                    - NotIn
                                                    - Exists
                                                    - DoesNotExist
                                                values:
                                                  description: The values to compare with. Empty for Exists and DoesNotExist.
                                                  type: array
                                                  maxItems: 64
                                                  x-kubernetes-list-type: atomic
                                                  items:
                                                    type: string
                                                    maxLength: 63
                                      ipBlock:
                                        description: An address range, for clients that are not pods.
                                        type: object
                                        required:
                                          - cidr
                                        properties:
                                          cidr:
                                            description: An address range in CIDR notation, such as 10.0.0.0/8.
                                            type: string
                                            minLength: 1
                                            maxLength: 64
                                            x-kubernetes-validations:
                                              - rule: self.matches('^[0-9a-fA-F:.]+/[0-9]{1,3}$')
                                                message: spec.target.newCluster.spec.networkPolicy.clients.ipBlock.cidr must be an address range in CIDR notation, such
                                                  as 10.0.0.0/8, or 10.0.0.1/32 for a single address
                                          except:
                                            description: Address ranges within cidr that may not connect, such as 10.1.0.0/16.
                                            type: array
                                            maxItems: 32
                                            x-kubernetes-list-type: set
                                            items:
                                              type: string
                                              minLength: 1
                                              maxLength: 64
                                              x-kubernetes-validations:
                                                - rule: self.matches('^[0-9a-fA-F:.]+/[0-9]{1,3}$')
                                                  message: spec.target.newCluster.spec.networkPolicy.clients.ipBlock.except must be an address range in CIDR notation,
                                                    such as 10.0.0.0/8, or 10.0.0.1/32 for a single address
                            clientService:
                              description: Settings of the Service for clients. Clients outside of Kubernetes also need tls.extraNames and
                                networkPolicy.clients.
                              type: object
                              x-kubernetes-validations:
                                - rule: '!has(self.externalTrafficPolicy) || (has(self.type) && self.type != "ClusterIP")'
                                  message: "spec.clientService.externalTrafficPolicy needs the type NodePort or LoadBalancer: set one, or remove the
                                    field"
                              properties:
                                type:
                                  description: "How clients reach the Service. ClusterIP: from inside Kubernetes. NodePort: also at a port of each node.
                                    LoadBalancer: also through a load balancer. Default: ClusterIP."
                                  type: string
                                  enum:
                                    - ClusterIP
                                    - NodePort
                                    - LoadBalancer
                                externalTrafficPolicy:
                                  description: "Which nodes take connections from outside. Cluster: all nodes. Local: only those with a member, and the
                                    NetworkPolicy sees the clients' addresses. Default: Cluster."
                                  type: string
                                  enum:
                                    - Cluster
                                    - Local
                                labels:
                                  description: Labels of the Service. They cannot replace the operator's own labels.
                                  type: object
                                  maxProperties: 32
                                  additionalProperties:
                                    type: string
                                    maxLength: 63
                                    x-kubernetes-validations:
                                      - rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                                        message: spec.target.newCluster.spec.clientService.labels must have only letters, digits, "-", "_" and ".", and begin
                                          and end with a letter or digit
                                annotations:
                                  description: Annotations of the Service.
                                  type: object
                                  maxProperties: 32
                                  additionalProperties:
                                    type: string
                                    maxLength: 4096
                            maintenanceWindow:
                              description: "The time window in which members may be restarted after an update of the operator. Default: at any time.
                                Changes to spec and repairs do not wait for this window. A member that they replace also
                                gets the update. When the window closes, the remaining members wait for the next one."
                              type: object
                              required:
                                - schedule
                              properties:
                                schedule:
                                  description: 'When the window opens: five cron fields (minute, hour, day of month, month, day of week), such as "30 2 *
                                    * *" or "0 */6 * * MON-FRI", or one of @hourly, @daily, @weekly, @monthly, @yearly.
                                    It works as in a CronJob, but 7 is also Sunday, and a time that clocks skip or
                                    repeat when they change runs exactly once.'
                                  type: string
                                  minLength: 1
                                  maxLength: 128
                                  x-kubernetes-validations:
                                    - rule: "!self.contains('TZ=')"
                                      message: "spec.maintenanceWindow.schedule must not contain TZ= or CRON_TZ=: put the time zone into
                                        spec.maintenanceWindow.timeZone"
                                    - rule: self.contains('TZ=') ||
                                        self.matches('^\\s*([0-9A-Za-z*?][0-9A-Za-z*?,/-]*(\\s+[0-9A-Za-z*?][0-9A-Za-z*?,/-]*){4}|@(yearly|annually|monthly|weekly|daily|midnight|hourly))\\s*$')
                                      message: spec.maintenanceWindow.schedule must be five cron fields (minute, hour, day of month, month, day of week), such
                                        as "30 2 * * *", or one of @hourly, @daily, @midnight, @weekly, @monthly,
                                        @yearly, @annually
                                timeZone:
                                  description: "The time zone of the schedule, as an IANA name such as Europe/Berlin. Default: Etc/UTC."
                                  type: string
                                  minLength: 1
                                  maxLength: 64
                                  default: Etc/UTC
                                  x-kubernetes-validations:
                                    - rule: self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')
                                      message: spec.target.newCluster.spec.maintenanceWindow.timeZone must be the IANA name of a time zone, such as
                                        Europe/Berlin
                                durationMinutes:
                                  description: "The length of the window, in minutes. Default: 60."
                                  type: integer
                                  format: int32
                                  minimum: 10
                                  maximum: 10080
                                  default: 60
                            endLeasesOnRestore:
                              description: "Which leases a restore, an undo or a recovery ends, so that no former leader finds its lock again. Their
                                keys are deleted. true: all. false: only those that lose or gain a key. Default: also
                                those of up to ten minutes, except in a move or a clone. A restore in place spares those
                                that still live with the same keys."
                              type: boolean
                            paused:
                              description: "Whether the operator stops changing anything in this cluster. Members keep running. Default: false."
                              type: boolean
                              default: false
                    cluster:
                      description: An existing RaftCluster. Only its data are replaced. Members get a pending change of its spec after the
                        restore.
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The RaftCluster whose data are replaced. It keeps its name, its addresses and its certificates, and clients
                            wait for some seconds.
                          type: string
                          minLength: 1
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.target.cluster.name must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                                and "."'
                        safetyStoreName:
                          description: "The RaftSnapshotStore for a snapshot that is taken first, against the loss of volumes. Default: none is
                            taken; for Vault, Nomad and Consul, the store of the archive."
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.target.cluster.safetyStoreName must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        restoreUsers:
                          description: "Whether the users, roles and passwords of the backup replace the present ones, as after they were deleted
                            by mistake. Withdrawn logins then work again. Default: false."
                          type: boolean
                        undoHours:
                          description: "For how many hours the members keep the data that the cluster had before, on their volumes. Until then a
                            RaftRestore with source.undoOf brings them back. They do not expire while the cluster is
                            down. Default: 24."
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 8760
                    keys:
                      description: "Some keys of an existing RaftCluster: clusterName, and exactly one of prefix and names. The cluster goes
                        on serving, and its other keys stay as they are."
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.prefix) != has(self.names)
                          message: spec.target.keys must have exactly one of prefix, names
                      required:
                        - clusterName
                      properties:
                        clusterName:
                          description: The RaftCluster that is written to. An external one needs spec.external.allowPutBack.
                          type: string
                          minLength: 1
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.target.keys.clusterName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                                "-" and "."'
                        prefix:
                          description: Selects all keys that begin with this text, such as /shop/.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        names:
                          description: Selects these keys.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          minItems: 1
                          items:
                            type: string
                            minLength: 1
                            maxLength: 1024
                        mode:
                          description: "What is written. Missing: keys that are gone are created. Overwrite: changed keys also get their old
                            values. Exact: keys that were created since are also deleted. Default: Missing."
                          type: string
                          enum:
                            - Missing
                            - Overwrite
                            - Exact
                        safetyStoreName:
                          description: "The RaftSnapshotStore for a snapshot that is taken first. With it, an undo also works after a compaction.
                            Default: none is taken."
                          type: string
                          minLength: 1
                          maxLength: 63
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.target.keys.safetyStoreName must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                    objects:
                      description: Deleted objects of the Kubernetes that keeps its data in an existing RaftCluster. They come back with their
                        UIDs, and objects that exist stay as they are. An object must match all selectors that are set.
                      type: object
                      x-kubernetes-validations:
                        - rule: has(self.namespaces) || has(self.kinds) || has(self.names) || has(self.deletedUntil) ||
                            has(self.deletedUntilRevision)
                          message: spec.target.objects must have at least one of namespaces, kinds, names, deletedUntil, deletedUntilRevision
                      required:
                        - clusterName
                      properties:
                        clusterName:
                          description: The RaftCluster that is written to. An external one needs spec.external.allowPutBack.
                          type: string
                          minLength: 1
                          maxLength: 40
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.target.objects.clusterName must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        namespaces:
                          description: Selects the objects in these namespaces. Without kinds and names, it also selects the Namespaces
                            themselves.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          minItems: 1
                          items:
                            type: string
                            maxLength: 63
                            x-kubernetes-validations:
                              - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                                message: 'spec.target.objects.namespaces must be the name of a namespace, such as shop: lower-case letters, digits and
                                  "-"'
                        kinds:
                          description: Selects objects of these kinds.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          minItems: 1
                          items:
                            type: string
                            minLength: 1
                            maxLength: 317
                        names:
                          description: Selects objects with these names.
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          minItems: 1
                          items:
                            type: string
                            minLength: 1
                            maxLength: 571
                        deletedUntil:
                          description: "Selects objects whose deletion began after the moment of the source, and by this time. Each comes back as
                            it was right before its deletion. Default: the objects of that moment, as they were then."
                          type: string
                          format: date-time
                        deletedUntilRevision:
                          description: The same as deletedUntil, with a revision. If both are set, the revision counts.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        etcdPrefix:
                          description: "The --etcd-prefix of the API server, such as /registry. Required if the cluster holds more than one
                            Kubernetes. Default: that of the only one."
                          type: string
                          minLength: 1
                          maxLength: 1024
                acknowledge:
                  description: The value of status.acknowledge, or of status.sending.acknowledge for Vault, Nomad and Consul. It says that
                    you accept what the restore replaces, and the restore begins. Set it only when the restore asks for
                    it.
                  type: string
                  maxLength: 63
            status:
              description: The progress and result of the restore.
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
                  description: The time when the restore started.
                  type: string
                  format: date-time
                completionTime:
                  description: The time when the restore ended, whether it succeeded or not.
                  type: string
                  format: date-time
                clusterName:
                  description: The RaftCluster that the data are restored to.
                  type: string
                  maxLength: 63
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
                archive:
                  description: What is restored, as it was verified before anything was changed. Without storeName and changes, it comes
                    from the members of the cluster.
                  type: object
                  properties:
                    storeName:
                      description: The RaftSnapshotStore with the archive. With changes, it is in changes.storeName.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    key:
                      description: The key of the archive in the store. With changes, it is in changes.baseKey.
                      type: string
                      minLength: 1
                      maxLength: 1024
                    changes:
                      description: The archived changes that lead from an archive to the revision that is restored.
                      type: object
                      required:
                        - storeName
                        - baseKey
                        - folder
                        - count
                      properties:
                        storeName:
                          description: The RaftSnapshotStore with the archive and the changes.
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        baseKey:
                          description: The key of the archive that the changes are added to. Changes have no users and roles.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        folder:
                          description: The folder of the changes in the store.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        count:
                          description: The number of changes that are added.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                    sizeBytes:
                      description: The size of the archive, in bytes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    stateBytes:
                      description: The size of the data in the archive, in bytes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    recordsHash:
                      description: A checksum of the data, which members compute faster than hash.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    usersOn:
                      description: Whether the archive has authentication on.
                      type: boolean
                    ofEarlierCluster:
                      description: Whether the target was created again since the archive was taken.
                      type: boolean
                    highestRevision:
                      description: The highest revision that the store or an earlier restore knows of the target's name.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    firstRevision:
                      description: "The revision at which a new cluster begins. Default: a billion above that of the data."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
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
                moment:
                  description: The moment that was found for spec.source.moment.
                  type: object
                  required:
                    - revision
                  properties:
                    revision:
                      description: The revision that is restored.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lineage:
                      description: The lineage of the members' data in which it was found.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    time:
                      description: By when that revision was certainly reached, if it is known. If all data of the last moment are restored
                        from a store, it is the time up to which no write is missing.
                      type: string
                      format: date-time
                    recordsHash:
                      description: A hash of the data at that revision, which the members are compared with.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                notInMembers:
                  description: Why the members do not have the moment. It is then looked for in the store with their archived changes.
                  type: string
                  maxLength: 4096
                passedOver:
                  description: Archives that were tried before this one, and why they were not used.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: atomic
                  items:
                    description: An archive that was not used.
                    type: object
                    required:
                      - storeName
                      - key
                      - message
                    properties:
                      storeName:
                        description: The RaftSnapshotStore with the archive.
                        type: string
                        maxLength: 63
                      key:
                        description: The key of the archive in the store.
                        type: string
                        maxLength: 1024
                      message:
                        description: Why the archive was not used.
                        type: string
                        maxLength: 4096
                restored:
                  description: The data in the members of the cluster, which were compared with what was verified.
                  type: object
                  required:
                    - revision
                    - keys
                    - hash
                  properties:
                    revision:
                      description: The revision that was compared.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    keys:
                      description: The number of keys in each member at that revision.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    hash:
                      description: The hash of the data in each member at that revision.
                      type: string
                      maxLength: 128
                orderedFor:
                  description: The data that the cluster held when the operator first saw this restore.
                  type: object
                  required:
                    - uid
                    - lineage
                  properties:
                    uid:
                      description: The UID of the RaftCluster.
                      type: string
                      maxLength: 64
                    lineage:
                      description: The lineage of its data.
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000
                    revision:
                      description: Its revision.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    firstStart:
                      description: Whether the cluster had no data yet, and waited for them.
                      type: boolean
                acknowledge:
                  description: The value for spec.acknowledge, while the restore asks for it.
                  type: string
                  maxLength: 63
                waitingSince:
                  description: The time since which a restore into a running cluster waits for a repair.
                  type: string
                  format: date-time
                longWaitSince:
                  description: The beginning of its last wait of ten minutes or more. If clients have written, it then asks again.
                  type: string
                  format: date-time
                replacement:
                  description: The progress of a restore that replaces the data of an existing cluster.
                  type: object
                  required:
                    - step
                    - since
                  properties:
                    step:
                      description: "The current step. Saving: a snapshot is taken first. Verifying: the data to restore are read. Shutting:
                        clients are kept out. Replacing: the members start with the restored data. Comparing: the data
                        of all members are compared. Opening: clients are let in again. Returning: the cluster gets back
                        the data that it had before."
                      type: string
                      enum:
                        - Saving
                        - Verifying
                        - Shutting
                        - Replacing
                        - Comparing
                        - Opening
                        - Returning
                    state:
                      description: "Which data the cluster ends with. Restoring: the restored data. Only this state ends in success.
                        KeepingWrites: the restored data without a comparison, since a client has ended the alarm and
                        may have written. Cancelled: its own data, since the restore failed before it asked for others.
                        Abandoned: its own data, since it did not take up the others. RollingBack: its old data, at a
                        higher revision. FallingBack: its old data as the members left them."
                      type: string
                      enum:
                        - Restoring
                        - KeepingWrites
                        - Cancelled
                        - Abandoned
                        - RollingBack
                        - FallingBack
                    since:
                      description: The time when this step began.
                      type: string
                      format: date-time
                    failure:
                      description: Why the cluster gets back the data that it had before.
                      type: string
                      maxLength: 4096
                    server:
                      description: The name of the Job that gives the archive to the members. Absent if they read the store themselves.
                      type: string
                      maxLength: 63
                    lineage:
                      description: The data that the members of the cluster are to hold from now on.
                      type: object
                      required:
                        - number
                      properties:
                        number:
                          description: The number of the lineage.
                          type: integer
                          format: int32
                          minimum: 2
                          maximum: 1000000
                        revision:
                          description: The revision at which the new data begin.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        index:
                          description: The index at which the log of a new etcd begins.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        endsLeases:
                          description: Whether all leases in the new data end (spec.endLeasesOnRestore).
                          type: boolean
                        endsLeasesUpTo:
                          description: The leases of at most so many seconds end in the new data.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        sparesLeases:
                          description: Whether those of them stay that still live with the same keys.
                          type: boolean
                        marksEndedLeases:
                          description: Whether longer leases that had ended since the backup end again.
                          type: boolean
                        keepsUsers:
                          description: Whether the new data get the users and roles of the data that they replace.
                          type: boolean
                        salt:
                          description: A text that gives the new data other IDs than any earlier lineage of this number.
                          type: string
                          maxLength: 8
                        members:
                          description: The members that begin with the new data. Others join them.
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                            maxLength: 253
                        origin:
                          description: What the members make the new data of.
                          type: object
                          properties:
                            aside:
                              description: The lineage whose data, on each member's own disk, the new data are made of.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                            until:
                              description: The revision of these data that is restored.
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 9007199254740991
                            archive:
                              description: The archive that the new data are made of.
                              type: object
                              required:
                                - storeName
                                - key
                              properties:
                                storeName:
                                  description: The RaftSnapshotStore with the archive.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                key:
                                  description: The key of the archive in the store.
                                  type: string
                                  minLength: 1
                                  maxLength: 1024
                                checksum:
                                  description: The SHA-256 checksum of the archive, in hex.
                                  type: string
                                  minLength: 64
                                  maxLength: 64
                                  pattern: ^[0-9a-f]{64}$
                                changes:
                                  description: The folder with the archived changes that lead from the archive to the revision in until.
                                  type: string
                                  minLength: 1
                                  maxLength: 1024
                            survivor:
                              description: The member whose data, all of them, the new data are made of.
                              type: string
                              maxLength: 253
                            untouched:
                              description: The lineage whose data the members start with again, exactly as they left them.
                              type: integer
                              format: int32
                              minimum: 1
                              maximum: 1000000
                            logEnd:
                              description: Whether the members only say where their logs end, and do not start.
                              type: boolean
                    before:
                      description: The data that the cluster held before. Each member keeps them on its disk until undoUntil.
                      type: object
                      required:
                        - lineage
                        - revision
                      properties:
                        lineage:
                          description: The number of the lineage.
                          type: integer
                          format: int32
                          minimum: 1
                          maximum: 1000000
                        revision:
                          description: The last revision of these data.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        usersOn:
                          description: Whether they had authentication on.
                          type: boolean
                        members:
                          description: The members that had all of these data when clients were kept out.
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                            maxLength: 253
                    returnsFrom:
                      description: The restored data that the cluster leaves. It takes them again if a client has ended their alarm.
                      type: object
                      required:
                        - lineage
                        - members
                      properties:
                        lineage:
                          description: The number of the lineage.
                          type: integer
                          format: int32
                          minimum: 2
                          maximum: 1000000
                        members:
                          description: The members that began it.
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                            maxLength: 253
                    expectedHash:
                      description: The hash that the members must report for the restored data, as etcd computes it.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    compared:
                      description: How many members were compared, and had the same data.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    undoUntil:
                      description: Until this time, the members keep the data that the cluster held before.
                      type: string
                      format: date-time
                backupUsers:
                  description: "Why the users and roles of the restored data replace the present ones. Asked: by restoreUsers. NoData: no
                    member had its data. CreatedAgain: the cluster was created again since the backup. OnlyThenOn: only
                    the backup has authentication on. Undo: the restore that is undone had replaced them. OldMembers:
                    the members ran 0.10.0. Absent if the present ones stay."
                  type: string
                  enum:
                    - Asked
                    - NoData
                    - CreatedAgain
                    - OnlyThenOn
                    - Undo
                    - OldMembers
                endedKeys:
                  description: The number of keys that were deleted, because the restore ended their leases.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                renewed:
                  description: What applications must read again, after a restore that has brought a lost cluster back.
                  type: object
                  required:
                    - ca
                    - users
                  properties:
                    ca:
                      description: Whether it has another CA than the lost cluster.
                      type: boolean
                    users:
                      description: The number of its RaftClients that are younger than the data.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                sending:
                  description: The progress of a restore into Vault, Nomad or Consul.
                  type: object
                  required:
                    - step
                    - since
                    - acknowledge
                    - force
                  properties:
                    step:
                      description: "The current step. Asking: copy acknowledge to spec.acknowledge. Saving: a snapshot of the present data is
                        taken. Sending: the servers get the archive. Comparing: their data are compared with it."
                      type: string
                      enum:
                        - Asking
                        - Saving
                        - Sending
                        - Comparing
                    since:
                      description: The time when this step began.
                      type: string
                      format: date-time
                    acknowledge:
                      description: The value for spec.acknowledge.
                      type: string
                      maxLength: 63
                    force:
                      description: Whether Vault is told to take an archive that it cannot check with its present keys.
                      type: boolean
                    keys:
                      description: What unseals Vault afterwards, if its present keys may not.
                      type: string
                      maxLength: 1024
                    job:
                      description: The UID of the Job that sends the archive. No second one is created.
                      type: string
                      maxLength: 64
                    failure:
                      description: What went wrong while the archive was sent. It may have arrived all the same.
                      type: string
                      maxLength: 4096
                scope:
                  description: What is restored, such as "all data" or "3 keys".
                  type: string
                  maxLength: 64
                putBack:
                  description: The plan and the progress of a restore with spec.target.keys or spec.target.objects.
                  type: object
                  required:
                    - step
                    - since
                  properties:
                    step:
                      description: "The current step. Planning: a Job compares the source with the cluster. Asking: copy status.acknowledge to
                        spec.acknowledge. Saving: a snapshot is taken first. Writing: a Job writes the plan. Checking:
                        that Job looks at what became of its writes."
                      type: string
                      enum:
                        - Planning
                        - Asking
                        - Saving
                        - Writing
                        - Checking
                    since:
                      description: The time when this step began.
                      type: string
                      format: date-time
                    job:
                      description: The Job whose log has the names of the keys or objects.
                      type: string
                      maxLength: 63
                    round:
                      description: How many Jobs have ended before the current one. Its name has this number.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lost:
                      description: How many Jobs in a row have ended without a result.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    clusterId:
                      description: The ID of the Raft cluster that the plan is for, in hex.
                      type: string
                      maxLength: 64
                    readsAside:
                      description: Whether the moment is also looked for in the data that a member keeps aside.
                      type: boolean
                    undoBase:
                      description: "For an undo: the base of the restore that is taken back."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    plan:
                      description: The hash of the plan.
                      type: string
                      maxLength: 128
                    base:
                      description: The revision of the cluster that the source was compared with.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    period:
                      description: The end of the selected deletions, as the first plan has fixed it.
                      type: object
                      required:
                        - until
                        - readUntil
                      properties:
                        until:
                          description: The last revision whose deletions count.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        readUntil:
                          description: The last revision that is read from the source. It is lower if the source ends earlier.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                    deletedBefore:
                      description: The revision of the first deletion that is left out as DeletedBefore.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    olderSnapshot:
                      description: The snapshot that the objects come from, since neither the members nor the archived changes have the
                        requested moment.
                      type: object
                      required:
                        - name
                        - time
                        - tried
                      properties:
                        name:
                          description: The name of the RaftSnapshot.
                          type: string
                          maxLength: 253
                        time:
                          description: The time when it was taken.
                          type: string
                          format: date-time
                        tried:
                          description: How many snapshots have been tried, with this one.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                    difference:
                      description: How this plan differs from the one before it, in counts.
                      type: string
                      maxLength: 1024
                    isAtomic:
                      description: Whether one transaction writes all of the plan.
                      type: boolean
                    comesBack:
                      description: What the plan writes.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The count for one kind.
                        type: object
                        required:
                          - kind
                          - count
                        properties:
                          kind:
                            description: "The kind of the objects. For keys: Created, Overwritten or Deleted."
                            type: string
                            maxLength: 317
                          count:
                            description: How many there are.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                    leftOut:
                      description: What is selected, and is not written.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The count for one reason.
                        type: object
                        required:
                          - reason
                          - count
                        properties:
                          reason:
                            description: The reason, as one word for programs.
                            type: string
                            maxLength: 63
                          kind:
                            description: "The kind of the objects. For keys: Created, Overwritten or Deleted."
                            type: string
                            maxLength: 317
                          count:
                            description: How many there are.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                    warnings:
                      description: What to know before you acknowledge the plan.
                      type: array
                      maxItems: 128
                      x-kubernetes-list-type: atomic
                      items:
                        description: The count for one reason.
                        type: object
                        required:
                          - reason
                          - count
                        properties:
                          reason:
                            description: The reason, as one word for programs.
                            type: string
                            maxLength: 63
                          count:
                            description: How many there are.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                    unknownQuota:
                      description: Set if the cluster does not tell its quota, so that the plan may fill it.
                      type: object
                      required:
                        - neededBytes
                      properties:
                        neededBytes:
                          description: About how many bytes the plan needs.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        usedBytes:
                          description: How many bytes the cluster uses.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                    affectedClients:
                      description: The RaftClients whose prefixes overlap the selected keys. Empty if there are none.
                      type: string
                      maxLength: 1024
                    mayHaveWritten:
                      description: Whether a Job was told to write.
                      type: boolean
                    written:
                      description: What became of the plan.
                      type: object
                      required:
                        - count
                        - alreadyThere
                        - keptNewer
                        - goneAgain
                        - changedByOthers
                      properties:
                        count:
                          description: How many keys or objects were written.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        alreadyThere:
                          description: How many were already as the plan wanted them.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        keptNewer:
                          description: How many were not written, because a client had written them since the plan.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        lastRevision:
                          description: The revision of the last write.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        goneAgain:
                          description: How many were deleted again within seconds.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        changedByOthers:
                          description: How many were changed by clients within seconds.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                failureCode:
                  description: The reason for the failure, as one word for programs, such as ARCHIVE_TRUNCATED or DATA_DIFFER.
                  type: string
                  maxLength: 63
              default:
                observedGeneration: 0
