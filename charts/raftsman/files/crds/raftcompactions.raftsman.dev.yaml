# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftcompactions.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "44"
spec:
  group: raftsman.dev
  names:
    kind: RaftCompaction
    listKind: RaftCompactionList
    plural: raftcompactions
    singular: raftcompaction
    shortNames:
      - rcomp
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
          description: Whether the compaction succeeded.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].reason
          description: The current step, or the result.
        - name: Compacted
          type: integer
          jsonPath: .status.compactedRevision
          description: The oldest revision that can still be read.
        - name: Reclaimed
          type: string
          jsonPath: .status['reclaimed','reclaimedBytes']
          description: The space that was freed in all members together.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Revision
          type: integer
          jsonPath: .status.revision
          description: The newest revision when the compaction began.
          priority: 1
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].message
          description: A description of the current step, or of the result.
          priority: 1
      selectableFields:
        - jsonPath: .spec.clusterName
      schema:
        openAPIV3Schema:
          description: "A RaftCompaction deletes old revisions of a RaftCluster, and defragments its members. It runs once: to run
            it again, create a RaftCompaction with another name."
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && self.metadata.name.size() <= 52
              message: "metadata.name must have at most 52 lower-case letters, digits and hyphens: objects that refer to it have no
                room for a longer name"
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftCompaction."
              type: string
            metadata:
              type: object
            spec:
              description: What to compact, and which old revisions to keep. Immutable.
              type: object
              x-kubernetes-validations:
                - rule: "!(has(self.keepRevisions) && has(self.keepSeconds))"
                  message: spec must have at most one of keepRevisions and keepSeconds
                - rule: has(self.keepRevisions) || has(self.keepSeconds) || has(self.defragment)
                  message: "spec must have keepRevisions, keepSeconds or defragment: without any of them there is nothing to do"
                - rule: self == oldSelf
                  message: "spec is immutable: create another RaftCompaction instead"
                  reason: FieldValueForbidden
              required:
                - clusterName
              properties:
                clusterName:
                  description: The RaftCluster to compact, in this namespace.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.clusterName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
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
                urgentBecause:
                  description: "Why the compaction is urgent. The operator sets this near the quota. An urgent compaction does not wait
                    for a member that is down. It waits for a backup only up to 95 % of the quota. Default: it is not
                    urgent."
                  type: string
                  maxLength: 1024
            status:
              description: The progress and result of the run.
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
                  description: The time when the run began.
                  type: string
                  format: date-time
                completionTime:
                  description: The time when the run ended, whether it succeeded or not.
                  type: string
                  format: date-time
                clusterId:
                  description: The ID of the Raft cluster, in hex.
                  type: string
                  maxLength: 64
                revision:
                  description: The newest revision when the run began.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                compactedRevision:
                  description: "The oldest revision that can still be read. Empty: no revision was deleted."
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                compactedAt:
                  description: The time when old revisions were deleted, or when none were found to delete.
                  type: string
                  format: date-time
                history:
                  description: Which revisions were deleted, and why no more.
                  type: string
                  maxLength: 1024
                reclaimedBytes:
                  description: The space that was freed in all members together, in bytes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                reclaimed:
                  description: The field reclaimedBytes for people, such as 12.5 MiB.
                  type: string
                  maxLength: 32
                disarmed:
                  description: "Whether the alarm NoSpace was ended. False: it had to stay, so members still refuse writes."
                  type: boolean
                members:
                  description: The result for each member.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    description: The result for one member.
                    type: object
                    required:
                      - name
                      - sizeBytesBefore
                      - inUseBytesBefore
                    properties:
                      name:
                        description: The name of the member.
                        type: string
                        minLength: 1
                        maxLength: 253
                      result:
                        description: "The result. Skipped: the member was not defragmented, and message says why."
                        type: string
                        enum:
                          - Defragmented
                          - Skipped
                      sizeBytesBefore:
                        description: The size of its data before the run, free space included, in bytes.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      inUseBytesBefore:
                        description: The part of that size that was in use, in bytes.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      sizeBytesAfter:
                        description: The size of its data after the run, free space included, in bytes.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      inUseBytesAfter:
                        description: The part of that size that is in use, in bytes.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      durationMilliseconds:
                        description: The duration of the defragmentation, in milliseconds.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      message:
                        description: Why the member was defragmented or not.
                        type: string
                        maxLength: 1024
              default:
                observedGeneration: 0
