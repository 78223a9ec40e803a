# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftrecoveries.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "96"
spec:
  group: raftsman.dev
  names:
    kind: RaftRecovery
    listKind: RaftRecoveryList
    plural: raftrecoveries
    singular: raftrecovery
    shortNames:
      - rrec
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
        - name: State
          type: string
          jsonPath: .status.state
          description: The current step, or the result.
        - name: Best
          type: string
          jsonPath: .status.best
          description: The member whose data the cluster goes on with.
        - name: May-Lose
          type: string
          jsonPath: .status.mayLose
          description: How much may be lost at most.
        - name: Acknowledge
          type: string
          jsonPath: .status.acknowledge
          description: The value for spec.acknowledge.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Message
          type: string
          jsonPath: .status.conditions[?(@.type=="Complete")].message
          description: What happens now, and what to do.
      selectableFields:
        - jsonPath: .spec.clusterName
      schema:
        openAPIV3Schema:
          description: "A RaftRecovery brings back a RaftCluster that has lost the majority of its members, with the data of a
            member that is left. It first says what may be lost, and changes nothing until you accept that. It runs
            once: for another loss, create a RaftRecovery with another name."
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
              description: "The kind of this object: RaftRecovery."
              type: string
            metadata:
              type: object
            spec:
              description: Which cluster to recover.
              type: object
              required:
                - clusterName
              properties:
                clusterName:
                  description: The RaftCluster to recover, in this namespace. It has lost the majority of its members.
                  type: string
                  minLength: 1
                  maxLength: 40
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: 'spec.clusterName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and "."'
                    - rule: self == oldSelf
                      message: "spec.clusterName is immutable: create another RaftRecovery instead"
                      reason: FieldValueForbidden
                acknowledge:
                  description: "The value of status.acknowledge. It says that you accept the loss that the status shows, and the recovery
                    begins. Default: nothing is changed."
                  type: string
                  maxLength: 63
            status:
              description: What each member has, what may be lost, and the progress of the recovery.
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
                  description: The time when the recovery began to change the cluster.
                  type: string
                  format: date-time
                completionTime:
                  description: The time when the recovery ended, whether it succeeded or not.
                  type: string
                  format: date-time
                state:
                  description: "The current step, or the result. Looking: nothing can be done yet, and the condition Complete says why.
                    NeedsAcknowledgement: copy status.acknowledge to spec.acknowledge. Growing: the cluster takes
                    writes, and the other members join it again. NotNeeded: the cluster has a majority."
                  type: string
                  enum:
                    - Looking
                    - NeedsAcknowledgement
                    - Choosing
                    - Applying
                    - Renewing
                    - Opening
                    - Growing
                    - Complete
                    - NotNeeded
                    - Rejected
                    - Failed
                best:
                  description: The member whose data the cluster goes on with.
                  type: string
                  maxLength: 253
                endedKeys:
                  description: The number of keys that were deleted, because the recovery ended their leases.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                mayLose:
                  description: "How much may be lost at most: the writes of the last seconds before the loss."
                  type: string
                  maxLength: 63
                acknowledge:
                  description: The value for spec.acknowledge. It changes whenever the facts do that it stands for.
                  type: string
                  maxLength: 63
                lostAt:
                  description: "Until when writes may have been acknowledged. Absent: unknown."
                  type: string
                  format: date-time
                survivors:
                  description: The members that still have their data.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - member
                  items:
                    description: A member that still has its data.
                    type: object
                    required:
                      - member
                    properties:
                      member:
                        description: The name of the member.
                        type: string
                        minLength: 1
                        maxLength: 253
                      index:
                        description: The index of the last log entry that the member is known to have.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      revision:
                        description: The revision of its data, when it last answered.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      hasAllUntil:
                        description: "The member has all writes that were acknowledged before this time. Absent: unknown."
                        type: string
                        format: date-time
                others:
                  description: The members that do not answer.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - member
                  items:
                    description: A member that does not answer.
                    type: object
                    required:
                      - member
                      - stopped
                    properties:
                      member:
                        description: The name of the member.
                        type: string
                        minLength: 1
                        maxLength: 253
                      lastSeen:
                        description: When the member last answered.
                        type: string
                        format: date-time
                      stopped:
                        description: "Whether Kubernetes has confirmed that the member ended. Unproven: it may still run, and serve clients that
                          reach it."
                        type: string
                        enum:
                          - Proven
                          - Unproven
                      node:
                        description: The node of its pod.
                        type: string
                        maxLength: 253
                      message:
                        description: What is known of the member.
                        type: string
                        maxLength: 1024
                archivedChanges:
                  description: The archived changes of the cluster, if they may have writes that the survivors lack. A RaftRestore of that
                    revision brings them back.
                  type: object
                  required:
                    - storeName
                    - revision
                  properties:
                    storeName:
                      description: The RaftSnapshotStore with the changes.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    revision:
                      description: The newest revision in the store.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    safeUntil:
                      description: All writes until this time are in the store.
                      type: string
                      format: date-time
                returned:
                  description: The members that came back with their old data.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - member
                  items:
                    description: A member that came back with its old data. They stay on its volume, and are not used.
                    type: object
                    required:
                      - member
                      - lineage
                      - revision
                    properties:
                      member:
                        description: The name of the member.
                        type: string
                        minLength: 1
                        maxLength: 253
                      lineage:
                        description: The number of the lineage of these data.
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
                      lacking:
                        description: How many of its revisions the recovered cluster lacks at most.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                replacement:
                  description: The progress of a recovery that has begun.
                  type: object
                  required:
                    - step
                    - since
                    - before
                  properties:
                    step:
                      description: "The current step. Choosing: the members say where their logs end. Applying: the chosen member starts
                        alone, and applies its whole log. Renewing: its data get new IDs and a higher revision. Opening:
                        clients are let in again."
                      type: string
                      enum:
                        - Choosing
                        - Applying
                        - Renewing
                        - Opening
                    since:
                      description: The time when this step began.
                      type: string
                      format: date-time
                    failure:
                      description: Why the recovery cannot succeed. It then only brings the members to rest.
                      type: string
                      maxLength: 4096
                    attempts:
                      description: How often a chosen member did not start in time.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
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
                      description: The data that the cluster had before.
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
                          description: The last revision of these data, as far as it is known.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        hash:
                          description: The hash of the data at that revision. The new data must have it, too.
                          type: string
                          maxLength: 128
              default:
                observedGeneration: 0
