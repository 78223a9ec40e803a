# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftsnapshotpolicies.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "193"
spec:
  group: raftsman.dev
  names:
    kind: RaftSnapshotPolicy
    listKind: RaftSnapshotPolicyList
    plural: raftsnapshotpolicies
    singular: raftsnapshotpolicy
    shortNames:
      - rsp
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
        - name: Schedule
          type: string
          jsonPath: .spec.schedule
          description: The schedule for snapshots.
        - name: Time-Zone
          type: string
          jsonPath: .spec.timeZone
          description: The time zone of the schedule.
        - name: Suspend
          type: string
          jsonPath: .spec.suspend
          description: Whether the policy starts no new snapshots.
          priority: 1
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the policy is active.
          priority: 1
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Scheduled, or why the policy starts nothing.
        - name: Last-Success
          type: date
          jsonPath: .status.lastSuccessfulTime
          description: The time since the last successful snapshot.
        - name: Next
          type: string
          jsonPath: .status.nextScheduleTime
          description: The time when the next snapshot is due.
          priority: 1
        - name: Failures
          type: integer
          jsonPath: .status.consecutiveFailures
          description: The number of snapshots that have failed since the last successful one.
        - name: Last-Proof
          type: date
          jsonPath: .status.verification.lastTime
          description: The time since an archive was last verified successfully.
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
        - name: Last-Snapshot
          type: string
          jsonPath: .status.lastSnapshotName
          description: The last RaftSnapshot that was started.
          priority: 1
        - name: Clusters
          type: integer
          jsonPath: .status.clusters.matching
          description: The number of RaftClusters that the policy selects by their labels.
          priority: 1
        - name: Backed-Up
          type: integer
          jsonPath: .status.clusters.backedUp
          description: The number of them whose last snapshot succeeded.
          priority: 1
        - name: At-Risk
          type: string
          jsonPath: .status.changes.atRisk
          description: The period whose changes may not be in the store yet.
        - name: Any-Moment-Since
          type: string
          jsonPath: .status.changes['earliestMoment','anyMomentSince']
          description: The earliest moment that can be restored.
          priority: 1
        - name: Gaps
          type: integer
          jsonPath: .status.changes.gaps
          description: The number of periods since then whose changes are missing.
          priority: 1
      selectableFields:
        - jsonPath: .spec.clusterName
        - jsonPath: .spec.storeName
      schema:
        openAPIV3Schema:
          description: A RaftSnapshotPolicy takes snapshots of a RaftCluster on a schedule, and deletes old ones.
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && self.metadata.name.size() <= 43
              message: "metadata.name must have at most 43 lower-case letters, digits and hyphens: its snapshots are named after it"
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftSnapshotPolicy."
              type: string
            metadata:
              type: object
            spec:
              description: When to take snapshots, and which of them to keep.
              type: object
              x-kubernetes-validations:
                - rule: has(self.clusterName) != has(self.clusterSelector)
                  message: spec must have exactly one of clusterName and clusterSelector
                  reason: FieldValueRequired
                - rule: "!has(self.maxConcurrent) || has(self.clusterSelector)"
                  message: "spec.maxConcurrent needs spec.clusterSelector: for a single cluster, use spec.concurrencyPolicy"
                - rule: "!has(self.copies) || self.copies.all(copy, copy.storeName != self.storeName)"
                  message: spec.copies must name other stores than spec.storeName
                  fieldPath: .copies
                - rule: "!has(self.changes) || !has(self.retention) || !has(self.retention.maxAgeDays) || self.retention.maxAgeDays >
                    (has(self.changes.keepDays) ? self.changes.keepDays : 7)"
                  message: "spec.retention.maxAgeDays must be greater than spec.changes.keepDays (default: 7): changes cannot be restored
                    without the snapshot before them"
                  fieldPath: .retention.maxAgeDays
              required:
                - storeName
                - schedule
              properties:
                clusterName:
                  description: The RaftCluster to take snapshots of, in this namespace. Set either this or clusterSelector.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.clusterName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                clusterSelector:
                  description: The RaftClusters to take snapshots of, in this namespace, by their labels. {} selects all. The operator
                    creates a RaftSnapshotPolicy for each of them, with the settings of this one. The snapshots of a
                    cluster that is no longer selected stay. Set either this or clusterName.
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
                spreadMinutes:
                  description: "The period after the scheduled time in which snapshots start, in minutes. Each cluster has its own fixed
                    time within it. Default: 0."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1440
                maxConcurrent:
                  description: "The number of selected clusters whose snapshots may be taken at the same time. Default: all."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 10000
                storeName:
                  description: The RaftSnapshotStore for the snapshots, in this namespace.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                schedule:
                  description: 'When snapshots are taken: five cron fields (minute, hour, day of month, month, day of week), such as "30 2
                    * * *" or "0 */6 * * MON-FRI", or one of @hourly, @daily, @weekly, @monthly, @yearly. It works as in
                    a CronJob, but 7 is also Sunday, and a time that clocks skip or repeat when they change runs exactly
                    once.'
                  type: string
                  minLength: 1
                  maxLength: 128
                  x-kubernetes-validations:
                    - rule: "!self.contains('TZ=')"
                      message: "spec.schedule must not contain TZ= or CRON_TZ=: put the time zone into spec.timeZone"
                    - rule: self.contains('TZ=') ||
                        self.matches('^\\s*([0-9A-Za-z*?][0-9A-Za-z*?,/-]*(\\s+[0-9A-Za-z*?][0-9A-Za-z*?,/-]*){4}|@(yearly|annually|monthly|weekly|daily|midnight|hourly))\\s*$')
                      message: spec.schedule must be five cron fields (minute, hour, day of month, month, day of week), such as "30 2 * * *",
                        or one of @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually
                    - rule: oldSelf.orValue('') == self ||
                        !self.matches(r'^\s*((\S+\s+){0}(\S*[,-])?0*([6-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){4}|(\S+\s+){1}(\S*[,-])?0*(2[4-9]|[3-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){3}|(\S+\s+){2}(\S*[,-])?0*(0|3[2-9]|[4-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){2}|(\S+\s+){3}(\S*[,-])?0*(0|1[3-9]|[2-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){1}|(\S+\s+){4}(\S*[,-])?0*([89]|[1-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){0})\s*$')
                      optionalOldSelf: true
                      message: "spec.schedule has a number out of range: write minute (0-59), hour (0-23), day of month (1-31), month (1-12),
                        day of week (0-7)"
                timeZone:
                  description: "The time zone of the schedule, as an IANA name such as Europe/Berlin. Default: Etc/UTC."
                  type: string
                  minLength: 1
                  maxLength: 64
                  default: Etc/UTC
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')
                      message: spec.timeZone must be the IANA name of a time zone, such as Europe/Berlin
                suspend:
                  description: "Whether to start no new snapshots. Running ones continue. Default: false."
                  type: boolean
                  default: false
                startingDeadlineSeconds:
                  description: "The time after its scheduled time at which a snapshot may still start, in seconds. Later it counts as
                    missed. Default: no limit."
                  type: integer
                  format: int32
                  minimum: 10
                  maximum: 31536000
                concurrencyPolicy:
                  description: "What to do when a snapshot is due while another one is running. Allow: run both. Forbid: start the new one
                    when the old one has ended. Replace: stop the old one. Default: Forbid."
                  type: string
                  enum:
                    - Allow
                    - Forbid
                    - Replace
                  default: Forbid
                failedHistoryLimit:
                  description: "The number of failed snapshots to keep. Older ones are deleted. Default: 3."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 100
                  default: 3
                retention:
                  description: Which snapshots of this policy to keep. A snapshot stays if any of last, hourly, daily, weekly, monthly and
                    yearly keeps it. The others are deleted.
                  type: object
                  default: {}
                  properties:
                    last:
                      description: "The number of newest successful snapshots to keep, whatever else is set. The last successful snapshot is
                        never deleted. If the cluster was created again under the same name, the last successful
                        snapshot of each earlier cluster is kept too, up to this many. That of a cluster whose data no
                        restore has continued is kept for at least seven such clusters. Default: 7."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                    hourly:
                      description: "The number of hourly snapshots to keep: the newest successful one of each hour. Hours without a snapshot
                        do not count. All periods are in the time zone of spec.timeZone."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10000
                    daily:
                      description: "The number of daily snapshots to keep: the newest successful one of each day. Days without a snapshot do
                        not count. A snapshot belongs to the day on which it was due."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10000
                    weekly:
                      description: "The number of weekly snapshots to keep: the newest successful one of each week. Weeks without a snapshot
                        do not count, and weeks begin on Monday."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10000
                    monthly:
                      description: "The number of monthly snapshots to keep: the newest successful one of each month. Months without a
                        snapshot do not count."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10000
                    yearly:
                      description: "The number of yearly snapshots to keep: the newest successful one of each year. Years without a snapshot
                        do not count."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 10000
                    maxAgeDays:
                      description: "The largest age of snapshots, in days. Without last, hourly, daily, weekly, monthly and yearly, all
                        younger ones are kept. Older ones are deleted, even if another field keeps them. The last
                        successful and the last verified snapshot are never deleted. Default: no limit."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 36500
                    maxTotalSize:
                      description: "The largest total size of a cluster's archives, such as 500Gi. Beyond it, the oldest are deleted, even if
                        another field keeps them. Interim snapshots are deleted first. The last successful and the last
                        verified snapshot are never deleted. Default: no limit."
                      anyOf:
                        - type: integer
                        - type: string
                      maxLength: 64
                      x-kubernetes-int-or-string: true
                      x-kubernetes-validations:
                        - rule: (type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                            self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' && self <
                            '-.:') && (type(self) in [int] || isQuantity(self))
                          message: spec.retention.maxTotalSize must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and without
                            B
                        - rule: "type(self) in [int] ? self >= 1048576 : !isQuantity(self) || quantity(self).compareTo(quantity('1Mi')) >= 0"
                          message: "spec.retention.maxTotalSize must be at least 1Mi: write an amount with its unit, such as 500Gi"
                    dryRun:
                      description: "Whether to delete no successful snapshot, and only list those that would be deleted in status.retention.
                        Use this to try new settings. Default: false."
                      type: boolean
                holdBelowPercent:
                  description: "If a snapshot has less than this share of the keys of the one before, and at least 10 fewer, retention
                    holds the earlier one and its copies for 30 days. At most 3 snapshots are held. Keys with a lease do
                    not count. 0 turns this off, and ends all holds. Default: 50."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 100
                deletionPolicy:
                  description: "What happens to an archive when retention deletes its RaftSnapshot. Delete: it is deleted too. Retain: it
                    stays in the store. If you delete the RaftSnapshot yourself, the archive always stays. Existing
                    snapshots do not change. Default: Delete."
                  type: string
                  enum:
                    - Retain
                    - Delete
                  default: Delete
                verification:
                  description: "How and when to verify archives of this policy. They are verified one at a time. With spec.changes, so are
                    the changes that lead to them. Default: never."
                  type: object
                  x-kubernetes-validations:
                    - rule: "!has(self.every) || !has(self.schedule)"
                      message: spec.verification must have at most one of every and schedule
                    - rule: "!has(self.expect) || self.mode == 'Restore'"
                      message: "spec.verification.expect needs spec.verification.mode Restore: only a running cluster can count keys"
                  properties:
                    mode:
                      description: "How archives are verified. Checksum: a Job reads the whole archive from the store and checks it. Restore:
                        a restore test. A cluster with one member, or one server of Vault, Nomad or Consul, is started
                        from the archive, its data are compared, and it is deleted again. Default: Checksum."
                      type: string
                      enum:
                        - Checksum
                        - Restore
                      default: Checksum
                    every:
                      description: "Verify every Nth successful snapshot, such as 7 for every seventh. Cannot be combined with schedule.
                        Default: 1, unless schedule is set."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 10000
                    schedule:
                      description: 'When the newest successful snapshot is verified: five cron fields (minute, hour, day of month, month, day
                        of week), such as "30 2 * * *" or "0 */6 * * MON-FRI", or one of @hourly, @daily, @weekly,
                        @monthly, @yearly. It works as in a CronJob, but 7 is also Sunday, and a time that clocks skip
                        or repeat when they change runs exactly once.'
                      type: string
                      minLength: 1
                      maxLength: 128
                      x-kubernetes-validations:
                        - rule: "!self.contains('TZ=')"
                          message: "spec.verification.schedule must not contain TZ= or CRON_TZ=: put the time zone into spec.timeZone"
                        - rule: self.contains('TZ=') ||
                            self.matches('^\\s*([0-9A-Za-z*?][0-9A-Za-z*?,/-]*(\\s+[0-9A-Za-z*?][0-9A-Za-z*?,/-]*){4}|@(yearly|annually|monthly|weekly|daily|midnight|hourly))\\s*$')
                          message: spec.verification.schedule must be five cron fields (minute, hour, day of month, month, day of week), such as
                            "30 2 * * *", or one of @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually
                        - rule: oldSelf.orValue('') == self ||
                            !self.matches(r'^\s*((\S+\s+){0}(\S*[,-])?0*([6-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){4}|(\S+\s+){1}(\S*[,-])?0*(2[4-9]|[3-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){3}|(\S+\s+){2}(\S*[,-])?0*(0|3[2-9]|[4-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){2}|(\S+\s+){3}(\S*[,-])?0*(0|1[3-9]|[2-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){1}|(\S+\s+){4}(\S*[,-])?0*([89]|[1-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){0})\s*$')
                          optionalOldSelf: true
                          message: "spec.verification.schedule has a number out of range: write minute (0-59), hour (0-23), day of month (1-31),
                            month (1-12), day of week (0-7)"
                    priorityClassName:
                      description: "The PriorityClass of the pods for verification. Default: the default PriorityClass of the Kubernetes
                        cluster, and not that of the members."
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.verification.priorityClassName must be the name of an object, as kubectl prints it: lower-case letters,
                            digits, "-" and "."'
                    resources:
                      description: CPU and memory of the main container. Init containers get the same. Jobs do not use the values of their
                        cluster. The exception is the CPU limit of the members, which most Jobs get up to 500m.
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
                                  self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' && self
                                  < '-.:') && (type(self) in [int] || isQuantity(self))
                                message: spec.verification.resources.requests must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space
                                  and without B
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
                                  self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' && self
                                  < '-.:') && (type(self) in [int] || isQuantity(self))
                                message: spec.verification.resources.limits must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and
                                  without B
                    storage:
                      description: The volume of the cluster that a restore test starts. It is deleted with that cluster. If its StorageClass
                        would retain it, the test uses the disk of its node instead. It does so too if the operator
                        cannot read the class, unless you name that here.
                      type: object
                      properties:
                        size:
                          description: "The size of the volume. Default: that of the cluster's members. For an external etcd: three times the
                            data, and at least 10Gi."
                          anyOf:
                            - type: integer
                            - type: string
                          maxLength: 64
                          x-kubernetes-int-or-string: true
                          x-kubernetes-validations:
                            - rule: (type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                                self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' && self <
                                '-.:') && (type(self) in [int] || isQuantity(self))
                              message: spec.verification.storage.size must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and
                                without B
                        storageClassName:
                          description: "The StorageClass of the volume. Default: that of the cluster's members."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.verification.storage.storageClassName must be the name of an object, as kubectl prints it: lower-case
                                letters, digits, "-" and "."'
                    timeoutMinutes:
                      description: "The timeout for a restore test, in minutes. After it, everything is cleaned up, and the verification is
                        tried again later. Default: 60."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1440
                      default: 60
                    expect:
                      description: "Keys that the restored data must have in a restore test (mode Restore). They are only counted: no key or
                        value leaves the cluster."
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        description: "Keys that must exist: a single key, or a number of keys with a prefix."
                        type: object
                        x-kubernetes-validations:
                          - rule: has(self.key) != has(self.prefix)
                            message: spec.verification.expect must each have either key or prefix
                        properties:
                          key:
                            description: A key that must exist.
                            type: string
                            maxLength: 1024
                          prefix:
                            description: "A prefix of keys that must exist. Empty: all keys."
                            type: string
                            maxLength: 1024
                          atLeast:
                            description: "The smallest number of keys with this prefix. Default: 1."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000000000
                lockDays:
                  description: "How long the store locks an archive, in days from the start of its snapshot. Until then it cannot be
                    deleted or replaced, whatever credentials are used. The bucket must have Object Lock or its
                    equivalent. Default: no lock."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 36500
                copies:
                  description: Further stores, which get a copy of each successful snapshot.
                  type: array
                  maxItems: 8
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - storeName
                  items:
                    description: A store for copies, and how long they are kept.
                    type: object
                    required:
                      - storeName
                    properties:
                      storeName:
                        description: The RaftSnapshotStore for the copies, in this namespace. It must be different from the policy's own store.
                        type: string
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: 'spec.copies.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and
                              "."'
                      retention:
                        description: "Which copies to keep. The others are deleted. Default: the newest 7, and those that spec.retention would
                          keep. Its limits on age and size delete no copy."
                        type: object
                        properties:
                          last:
                            description: "The number of newest successful snapshots to keep, whatever else is set. The last successful snapshot is
                              never deleted. If the cluster was created again under the same name, the last successful
                              snapshot of each earlier cluster is kept too, up to this many. That of a cluster whose
                              data no restore has continued is kept for at least seven such clusters. Default: 7."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 10000
                          hourly:
                            description: "The number of hourly snapshots to keep: the newest successful one of each hour. Hours without a snapshot
                              do not count. All periods are in the time zone of spec.timeZone."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 10000
                          daily:
                            description: "The number of daily snapshots to keep: the newest successful one of each day. Days without a snapshot do
                              not count. A snapshot belongs to the day on which it was due."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 10000
                          weekly:
                            description: "The number of weekly snapshots to keep: the newest successful one of each week. Weeks without a snapshot
                              do not count, and weeks begin on Monday."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 10000
                          monthly:
                            description: "The number of monthly snapshots to keep: the newest successful one of each month. Months without a
                              snapshot do not count."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 10000
                          yearly:
                            description: "The number of yearly snapshots to keep: the newest successful one of each year. Years without a snapshot
                              do not count."
                            type: integer
                            format: int32
                            minimum: 0
                            maximum: 10000
                          maxAgeDays:
                            description: "The largest age of snapshots, in days. Without last, hourly, daily, weekly, monthly and yearly, all
                              younger ones are kept. Older ones are deleted, even if another field keeps them. The last
                              successful and the last verified snapshot are never deleted. Default: no limit."
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 36500
                          maxTotalSize:
                            description: "The largest total size of a cluster's archives, such as 500Gi. Beyond it, the oldest are deleted, even if
                              another field keeps them. Interim snapshots are deleted first. The last successful and the
                              last verified snapshot are never deleted. Default: no limit."
                            anyOf:
                              - type: integer
                              - type: string
                            maxLength: 64
                            x-kubernetes-int-or-string: true
                            x-kubernetes-validations:
                              - rule: (type(self) in [int] || self >= '0' && self < ':' || self >= '.0' && self < '.:' || self >= '+0' && self < '+:' ||
                                  self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' && self
                                  < '-.:') && (type(self) in [int] || isQuantity(self))
                                message: spec.copies.retention.maxTotalSize must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and
                                  without B
                              - rule: "type(self) in [int] ? self >= 1048576 : !isQuantity(self) || quantity(self).compareTo(quantity('1Mi')) >= 0"
                                message: "spec.copies.retention.maxTotalSize must be at least 1Mi: write an amount with its unit, such as 500Gi"
                          dryRun:
                            description: "Whether to delete no successful snapshot, and only list those that would be deleted in status.retention.
                              Use this to try new settings. Default: false."
                            type: boolean
                      lockDays:
                        description: "How long the store locks a copy, in days from the start of its snapshot. Until then it cannot be deleted
                          or replaced, whatever credentials are used. The bucket must have Object Lock or its
                          equivalent. Default: no lock."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 36500
                changes:
                  description: Archives every change between snapshots, so that any moment can be restored. {} turns it on, and
                    spec.suspend pauses it. It works with the embedded engine and etcd, but not with Vault, Nomad or
                    Consul. Two policies for one cluster and store share the shortest everySeconds and the longest
                    keepDays.
                  type: object
                  properties:
                    everySeconds:
                      description: "The interval at which changes are written to the store, in seconds. While the store answers, at most twice
                        this time is at risk. Default: 10."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3600
                    keepDays:
                      description: "The number of days for which changes are kept, with the snapshots that they build on. With
                        spec.retention.dryRun, no changes are deleted. Default: 7."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 3650
                heartbeat:
                  description: "A URL that the operator calls every five minutes while the cluster is healthy and its backups are on time.
                    With clusterSelector: while all selected clusters are. Default: none."
                  type: object
                  required:
                    - secretName
                  properties:
                    secretName:
                      description: 'A Secret in this namespace with the URL under the key url. It needs the label raftsman.dev/heartbeat:
                        "true".'
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.heartbeat.secretName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                            and "."'
            status:
              description: The last and next runs of the policy.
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
                schedule:
                  description: The schedule and time zone that the operator last saw in spec.
                  type: string
                  maxLength: 256
                scheduleEditTime:
                  description: When the operator saw their last edit. No earlier time is made up for.
                  type: string
                  format: date-time
                lastScheduleTime:
                  description: The scheduled time of the last snapshot that was started.
                  type: string
                  format: date-time
                nextScheduleTime:
                  description: The time when the next snapshot is due.
                  type: string
                  format: date-time
                lastSuccessfulTime:
                  description: The time when the last successful snapshot was complete.
                  type: string
                  format: date-time
                lastFailedTime:
                  description: The time when the last failed snapshot ended.
                  type: string
                  format: date-time
                consecutiveFailures:
                  description: The number of snapshots that have failed since the last successful one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                active:
                  description: The RaftSnapshots of this policy that are running.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 253
                lastSnapshotName:
                  description: The last RaftSnapshot that was started.
                  type: string
                  maxLength: 253
                firstSnapshotFor:
                  description: The cluster and the store for which the policy has started a first snapshot, or has found one.
                  type: string
                  maxLength: 320
                restoredClusterId:
                  description: The ID that a restore or a recovery last gave the cluster. The policy takes one extra snapshot for each
                    such ID.
                  type: string
                  maxLength: 64
                verification:
                  description: The last verifications of the policy.
                  type: object
                  properties:
                    lastTime:
                      description: The time when an archive was last verified successfully.
                      type: string
                      format: date-time
                    lastScheduleTime:
                      description: The last scheduled time of spec.verification.schedule that was acted on.
                      type: string
                      format: date-time
                    nextScheduleTime:
                      description: The next time of spec.verification.schedule.
                      type: string
                      format: date-time
                retention:
                  description: The effect of spec.retention. The field status.keptFor of each RaftSnapshot says why it is kept.
                  type: object
                  required:
                    - snapshots
                    - sizeBytes
                  properties:
                    snapshots:
                      description: The number of successful snapshots of this policy.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    sizeBytes:
                      description: The total size of their archives, in bytes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    next:
                      description: The next successful snapshot that will be deleted. Empty if none will be for a long time.
                      type: object
                      required:
                        - name
                        - time
                      properties:
                        name:
                          description: The name of the RaftSnapshot.
                          type: string
                          maxLength: 253
                        time:
                          description: The time when it will be deleted, if all snapshots until then succeed.
                          type: string
                          format: date-time
                    wouldDelete:
                      description: The snapshots that would be deleted now without spec.retention.dryRun.
                      type: object
                      required:
                        - snapshots
                        - names
                      properties:
                        snapshots:
                          description: The number of these snapshots.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        names:
                          description: The names of the oldest of them, up to 20.
                          type: array
                          maxItems: 20
                          x-kubernetes-list-type: atomic
                          items:
                            type: string
                            maxLength: 253
                keyDrops:
                  description: The drops in the number of keys that are neither accepted nor expired, oldest first.
                  type: array
                  maxItems: 3
                  x-kubernetes-list-type: atomic
                  items:
                    description: One drop.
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
                returnedKeyDrops:
                  description: The drops whose keys are back. They are no longer reported, and their snapshots stay held.
                  type: array
                  maxItems: 3
                  x-kubernetes-list-type: atomic
                  items:
                    description: One drop whose keys are back.
                    type: object
                    required:
                      - snapshotName
                      - counted
                    properties:
                      snapshotName:
                        description: The RaftSnapshot from before the drop.
                        type: string
                        maxLength: 253
                      counted:
                        description: Whether a later snapshot has the keys. Otherwise a RaftRestore has put them back since the last one.
                        type: boolean
                missingKeys:
                  description: How many keys of the newest reported drop are still missing, after a put-back of others.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                snapshotsForFalls:
                  description: The interim snapshots that the policy took because the number of keys fell. While it keeps falling, the
                    pauses between them grow, up to an hour.
                  type: object
                  required:
                    - firstTime
                    - lastTime
                  properties:
                    firstTime:
                      description: The time of the first snapshot in the present series.
                      type: string
                      format: date-time
                    lastTime:
                      description: The time of the last one.
                      type: string
                      format: date-time
                snapshotsForGrowth:
                  description: The interim snapshots that the policy took because the number of keys doubled. While it keeps doubling, the
                    pauses between them grow, up to an hour.
                  type: object
                  required:
                    - firstTime
                    - lastTime
                  properties:
                    firstTime:
                      description: The time of the first snapshot in the present series.
                      type: string
                      format: date-time
                    lastTime:
                      description: The time of the last one.
                      type: string
                      format: date-time
                snapshotsNearQuota:
                  description: The interim snapshots that the policy took before compactions near the quota. While these keep coming, the
                    pauses between them grow, up to an hour.
                  type: object
                  required:
                    - firstTime
                    - lastTime
                  properties:
                    firstTime:
                      description: The time of the first snapshot in the present series.
                      type: string
                      format: date-time
                    lastTime:
                      description: The time of the last one.
                      type: string
                      format: date-time
                keysComparedTime:
                  description: The snapshots up to this time were compared with the ones before them.
                  type: string
                  format: date-time
                clusters:
                  description: A summary of the selected RaftClusters, with spec.clusterSelector.
                  type: object
                  required:
                    - matching
                    - backedUp
                    - troubled
                  properties:
                    matching:
                      description: The number of selected RaftClusters.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    backedUp:
                      description: The number of them whose last snapshot succeeded.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    troubled:
                      description: RaftClusters whose last snapshot did not succeed, up to 20 of them.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: atomic
                      items:
                        description: A RaftCluster whose last snapshot did not succeed.
                        type: object
                        required:
                          - name
                          - reason
                        properties:
                          name:
                            description: The name of the RaftCluster.
                            type: string
                            maxLength: 63
                          reason:
                            description: The reason, in one word.
                            type: string
                            maxLength: 1024
                changes:
                  description: "How far changes are archived, with spec.changes. The figures are updated once a minute, and every ten
                    minutes for a cluster at rest: the metrics and the web UI have newer ones."
                  type: object
                  properties:
                    storeName:
                      description: The RaftSnapshotStore that these figures describe.
                      type: string
                      maxLength: 63
                    clusterId:
                      description: The ID of the cluster whose changes are being archived.
                      type: string
                      maxLength: 64
                    historyId:
                      description: The folder of the changes, such as ID-2, if an external etcd was restored and has kept its ID.
                      type: string
                      maxLength: 80
                    archivedRevision:
                      description: The newest revision in the store.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    safeUntil:
                      description: All writes until this time are in the store.
                      type: string
                      format: date-time
                    atRiskSeconds:
                      description: "The period whose writes were not known to be in the store when this status was written, in seconds. With
                        spec.clusterSelector: the longest of all clusters."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    atRisk:
                      description: What a restore would lose, for people, such as 6s or 12m. It leaves out the time without a majority, in
                        which no client could write.
                      type: string
                      maxLength: 32
                    anyMomentSince:
                      description: The earliest moment since the last restore or recovery that can be restored. Every later one can be too,
                        unless it lies in a gap.
                      type: string
                      format: date-time
                    earliestMoment:
                      description: The earliest moment that can be restored, also from before a restore.
                      type: string
                      format: date-time
                    earlier:
                      description: The moments from before the last restore or recovery, oldest first. Absent while no Job archives changes.
                      type: array
                      maxItems: 20
                      x-kubernetes-list-type: atomic
                      items:
                        description: A period whose moments can be restored.
                        type: object
                        required:
                          - from
                          - until
                        properties:
                          from:
                            description: The first moment.
                            type: string
                            format: date-time
                          until:
                            description: The last moment.
                            type: string
                            format: date-time
                    gaps:
                      description: The number of periods since then whose changes are missing.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lastGaps:
                      description: The newest gaps, up to 5.
                      type: array
                      maxItems: 5
                      x-kubernetes-list-type: atomic
                      items:
                        description: A period whose moments cannot be restored.
                        type: object
                        required:
                          - afterRevision
                          - nextRevision
                        properties:
                          afterRevision:
                            description: The last revision before the gap.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          nextRevision:
                            description: The first revision after the gap that can be restored.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          from:
                            description: The last moment before the gap.
                            type: string
                            format: date-time
                          until:
                            description: The first moment after the gap.
                            type: string
                            format: date-time
                    needsSnapshotAfter:
                      description: The policy is about to take a snapshot, because the changes need one of at least this revision to build on.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    wantsSnapshotFor:
                      description: The policy is about to take a snapshot because of changed Users, the Times of undated changes, or the Size
                        of the changes since the last one.
                      type: string
                      maxLength: 32
                    undated:
                      description: The periods whose moments can be restored by revision, but not by time, because no snapshot has their
                        times.
                      type: array
                      maxItems: 5
                      x-kubernetes-list-type: atomic
                      items:
                        description: A period whose changes were archived late.
                        type: object
                        required:
                          - from
                          - until
                        properties:
                          from:
                            description: The last time before the period.
                            type: string
                            format: date-time
                          until:
                            description: The first time after it.
                            type: string
                            format: date-time
                    updateTime:
                      description: The time when these figures were written.
                      type: string
                      format: date-time
                    job:
                      description: The Job that archives the changes.
                      type: string
                      maxLength: 63
                snapshotsForChanges:
                  description: The extra snapshots that the policy took for spec.changes. While changes keep needing one, the pauses
                    between them grow, up to an hour.
                  type: object
                  required:
                    - firstTime
                    - lastTime
                  properties:
                    firstTime:
                      description: The time of the first snapshot in the present series.
                      type: string
                      format: date-time
                    lastTime:
                      description: The time of the last one.
                      type: string
                      format: date-time
                    historyId:
                      description: The history of the cluster that they were for. A new one begins a new series.
                      type: string
                      maxLength: 80
                    wanted:
                      description: The separate series for Users and Times in status.changes.wantsSnapshotFor.
                      type: object
                      required:
                        - firstTime
                        - lastTime
                      properties:
                        firstTime:
                          description: The time of the first snapshot in the present series.
                          type: string
                          format: date-time
                        lastTime:
                          description: The time of the last one.
                          type: string
                          format: date-time
              default:
                observedGeneration: 0
