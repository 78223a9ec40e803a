# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftcompactionpolicies.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "55"
spec:
  group: raftsman.dev
  names:
    kind: RaftCompactionPolicy
    listKind: RaftCompactionPolicyList
    plural: raftcompactionpolicies
    singular: raftcompactionpolicy
    shortNames:
      - rcp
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
          description: The schedule for compactions.
        - name: Time-Zone
          type: string
          jsonPath: .spec.timeZone
          description: The time zone of the schedule.
        - name: Suspend
          type: string
          jsonPath: .spec.suspend
          description: Whether the policy starts no new compactions.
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
          description: The time since the last successful compaction.
        - name: Next
          type: string
          jsonPath: .status.nextScheduleTime
          description: The time when the next compaction is due.
          priority: 1
        - name: Failures
          type: integer
          jsonPath: .status.consecutiveFailures
          description: The number of compactions that have failed since the last successful one.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Keep-Revisions
          type: integer
          jsonPath: .spec.keepRevisions
          description: The number of revisions that are kept.
          priority: 1
        - name: Keep-Seconds
          type: integer
          jsonPath: .spec.keepSeconds
          description: The age up to which revisions are kept, in seconds.
          priority: 1
        - name: Last-Compaction
          type: string
          jsonPath: .status.lastCompactionName
          description: The last RaftCompaction that was started.
          priority: 1
      selectableFields:
        - jsonPath: .spec.clusterName
      schema:
        openAPIV3Schema:
          description: A RaftCompactionPolicy deletes old revisions of a RaftCluster on a schedule, and defragments its members.
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && self.metadata.name.size() <= 43
              message: "metadata.name must have at most 43 lower-case letters, digits and hyphens: its compactions are named after it"
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftCompactionPolicy."
              type: string
            metadata:
              type: object
            spec:
              description: When to compact, which old revisions to keep, and which members to defragment.
              type: object
              x-kubernetes-validations:
                - rule: "!(has(self.keepRevisions) && has(self.keepSeconds))"
                  message: spec must have at most one of keepRevisions and keepSeconds
                - rule: has(self.keepRevisions) || has(self.keepSeconds) || has(self.defragment)
                  message: "spec must have keepRevisions, keepSeconds or defragment: without any of them there is nothing to do"
              required:
                - clusterName
                - schedule
              properties:
                clusterName:
                  description: The RaftCluster to compact, in this namespace.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.clusterName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                schedule:
                  description: 'When compactions are taken: five cron fields (minute, hour, day of month, month, day of week), such as "30
                    2 * * *" or "0 */6 * * MON-FRI", or one of @hourly, @daily, @weekly, @monthly, @yearly. It works as
                    in a CronJob, but 7 is also Sunday, and a time that clocks skip or repeat when they change runs
                    exactly once.'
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
                  description: "Whether to start no new compactions. Running ones continue. Default: false."
                  type: boolean
                  default: false
                startingDeadlineSeconds:
                  description: "The time after its scheduled time at which a compaction may still start, in seconds. Later it counts as
                    missed. Default: no limit."
                  type: integer
                  format: int32
                  minimum: 10
                  maximum: 31536000
                concurrencyPolicy:
                  description: "What to do when a compaction is due while another one is running. Allow: run both. Forbid: start the new
                    one when the old one has ended. Replace: stop the old one. Default: Forbid."
                  type: string
                  enum:
                    - Allow
                    - Forbid
                    - Replace
                  default: Forbid
                failedHistoryLimit:
                  description: "The number of failed compactions to keep. Older ones are deleted. Default: 3."
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 100
                  default: 3
                successfulHistoryLimit:
                  description: "The number of successful RaftCompactions to keep. Older ones are deleted. Default: 3."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 100
                  default: 3
                keepRevisions:
                  description: "The number of revisions to keep. Older revisions are deleted. Cannot be combined with keepSeconds.
                    Default: no revision is deleted."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                keepSeconds:
                  description: "The age up to which revisions are kept, in seconds. Older revisions are deleted. If the operator does not
                    know yet which revisions are older, it deletes none. Cannot be combined with keepRevisions. Default:
                    no revision is deleted."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 31536000
                defragment:
                  description: "Which members to defragment, so that free space in their data files returns to the file system. Members
                    are defragmented one at a time, the leader last. Default: none."
                  type: object
                  properties:
                    freeRatioPercent:
                      description: "Skip members with less free space in their data file than this, in percent. Default: 30."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 100
                      default: 30
                    minReclaimBytes:
                      description: "Skip members that would free less than this, in bytes. Default: 67108864, which is 64 MiB."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                      default: 67108864
                disarm:
                  description: "Whether to end the alarm NoSpace, because of which writes are refused, once every member is below 90 % of
                    its quota. For etcd without old revisions, 98 % are enough. Default: true."
                  type: boolean
                  default: true
                nearQuota:
                  description: "The compaction that starts at once when a member nears its quota, or the alarm NoSpace is raised. It also
                    defragments members of etcd. Default: {}. An external cluster gets it only if this field is set. If
                    a cluster has several policies, one acts: first one with this field, then one that deletes old
                    revisions, then the oldest."
                  type: object
                  x-kubernetes-validations:
                    - rule: "!(has(self.keepRevisions) && has(self.keepSeconds))"
                      message: spec.nearQuota must have at most one of keepRevisions and keepSeconds
                  properties:
                    percent:
                      description: "The share of a member's quota at which a compaction starts, in percent. Default: 80."
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 95
                    keepRevisions:
                      description: "The number of revisions that such a compaction keeps. Default: what the policy keeps."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    keepSeconds:
                      description: "The age up to which such a compaction keeps revisions, in seconds. Default: what the policy keeps, or else
                        five minutes."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 31536000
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
                  description: The scheduled time of the last compaction that was started.
                  type: string
                  format: date-time
                nextScheduleTime:
                  description: The time when the next compaction is due.
                  type: string
                  format: date-time
                lastSuccessfulTime:
                  description: The time when the last successful compaction was complete.
                  type: string
                  format: date-time
                lastFailedTime:
                  description: The time when the last failed compaction ended.
                  type: string
                  format: date-time
                consecutiveFailures:
                  description: The number of compactions that have failed since the last successful one.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                active:
                  description: The RaftCompactions of this policy that are running.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items:
                    type: string
                    maxLength: 253
                lastCompactionName:
                  description: The last RaftCompaction that was started.
                  type: string
                  maxLength: 253
                nearQuota:
                  description: The compactions that were tried near the quota. Absent while the cluster has room.
                  type: object
                  required:
                    - runs
                    - lastRunTime
                    - situation
                    - removable
                  properties:
                    runs:
                      description: The number of compactions since the cluster came near its quota.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lastRunTime:
                      description: The time when the last one was created.
                      type: string
                      format: date-time
                    situation:
                      description: A hash of the settings, members and alarm at that time.
                      type: string
                      maxLength: 64
                    removable:
                      description: A hash of what a compaction could remove at that time.
                      type: string
                      maxLength: 64
                clusterId:
                  description: The ID of the Raft cluster that revisions belongs to, in hex.
                  type: string
                  maxLength: 64
                revisions:
                  description: The newest revision at certain times. The operator needs this to know which revisions are older than
                    keepSeconds.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: atomic
                  items:
                    description: The newest revision at a certain time.
                    type: object
                    required:
                      - time
                      - revision
                    properties:
                      time:
                        description: The time of the observation.
                        type: string
                        format: date-time
                      revision:
                        description: The newest revision at that time.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
              default:
                observedGeneration: 0
