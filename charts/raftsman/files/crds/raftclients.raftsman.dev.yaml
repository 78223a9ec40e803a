# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftclients.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "35"
spec:
  group: raftsman.dev
  names:
    kind: RaftClient
    listKind: RaftClientList
    plural: raftclients
    singular: raftclient
    shortNames:
      - rcl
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
          jsonPath: .spec.cluster.name
          description: The RaftCluster.
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the Secret works.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: Why the Secret works, or does not.
        - name: Authentication
          type: string
          jsonPath: .spec.authentication
          description: How members recognize the application.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: User
          type: string
          jsonPath: .status.user
          description: The name of its user in the cluster.
          priority: 1
      selectableFields:
        - jsonPath: .spec.cluster.name
      schema:
        openAPIV3Schema:
          description: A RaftClient gives an application its own user in a RaftCluster, and a Secret with the name of the
            RaftClient.
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: "!self.metadata.name.matches('-(root|ca|(server|peer|client|operator|carried)-tls)$')"
              message: "metadata.name must not end like the Secrets of a RaftCluster, such as -root, -ca or -client-tls: its own
                Secret gets this name"
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftClient."
              type: string
            metadata:
              type: object
            spec:
              description: The cluster and the rights of the application.
              type: object
              required:
                - cluster
                - access
              properties:
                cluster:
                  description: The cluster that the application uses.
                  type: object
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: "spec.cluster is immutable: delete this RaftClient, and create it again"
                      reason: FieldValueForbidden
                  required:
                    - name
                  properties:
                    name:
                      description: The name of the RaftCluster.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.cluster.name must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and
                            "."'
                    namespace:
                      description: "Its namespace. Default: that of the RaftClient."
                      type: string
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                          message: 'spec.cluster.namespace must be the name of one namespace: lower-case letters, digits and "-"'
                access:
                  description: The keys that the application may use. In another namespace than its cluster's, it gets the part that the
                    cluster's spec.allowedClients allows. A prefix is plain text, not a pattern. Rights that root adds
                    by hand stay until this field changes or the operator restarts.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - prefix
                  minItems: 1
                  items:
                    description: A right to the keys with one prefix.
                    type: object
                    required:
                      - prefix
                      - permission
                    properties:
                      prefix:
                        description: The text that the keys begin with, such as /shop/. Without its last slash, that would include /shopping.
                        type: string
                        minLength: 1
                        maxLength: 1024
                      permission:
                        description: What a client may do with these keys.
                        type: string
                        enum:
                          - Read
                          - ReadWrite
                authentication:
                  description: "How members recognize the application. Clients of the JSON API, such as Patroni, need Password. So do all
                    clients of a cluster whose spec.tls.mode is not Managed. With Password, the certificate alone opens
                    no key. Default: Certificate."
                  type: string
                  enum:
                    - Certificate
                    - Password
                  default: Certificate
                secretTemplate:
                  description: Labels and annotations of the Secret. An entry that you remove here is removed from the Secret. You need
                    the right to get and update that Secret.
                  type: object
                  properties:
                    labels:
                      description: Labels for the Secret.
                      type: object
                      maxProperties: 32
                      x-kubernetes-validations:
                        - rule: self.all(key, key != 'app.kubernetes.io/managed-by' && !key.matches('^([^/]*[.])?raftsman[.]dev/'))
                          message: "spec.secretTemplate.labels must not have the operator's own keys: app.kubernetes.io/managed-by, and those of
                            raftsman.dev"
                        - rule: self.all(key, !key.matches('^[^/]{254}') &&
                            key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: spec.secretTemplate.labels must have keys such as team or example.org/team, with at most 253 characters before
                            the slash and 63 after it
                      additionalProperties:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$')
                            message: 'spec.secretTemplate.labels must be the value of a label: letters and digits, with "-", "_" or "." between
                              them'
                    annotations:
                      description: Annotations for the Secret.
                      type: object
                      maxProperties: 32
                      x-kubernetes-validations:
                        - rule: self.all(key, key != 'app.kubernetes.io/managed-by' && !key.matches('^([^/]*[.])?raftsman[.]dev/'))
                          message: "spec.secretTemplate.annotations must not have the operator's own keys: app.kubernetes.io/managed-by, and those
                            of raftsman.dev"
                        - rule: self.all(key, !key.matches('^[^/]{254}') &&
                            key.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: spec.secretTemplate.annotations must have keys such as team or example.org/team, with at most 253 characters
                            before the slash and 63 after it
                      additionalProperties:
                        type: string
                        maxLength: 4096
                restoreMarker:
                  description: "Whether the Secret has the key restore-marker. Its value changes after each restore, undo or recovery of
                    the cluster, and after keys below these prefixes are put back. It also changes if the cluster is
                    created again without its disks, or a failed restore has returned to the earlier data. A tool such
                    as Reloader can then restart the application. Default: false."
                  type: boolean
            status:
              description: The state of the user and of the Secret.
              type: object
              properties:
                observedGeneration:
                  description: The generation of the spec that this status describes.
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
                user:
                  description: The name of its user, and of its role, in the cluster.
                  type: string
                  maxLength: 64
                certificateExpires:
                  description: The time when the certificate in the Secret expires. It is renewed before that.
                  type: string
                  format: date-time
                lastPutBack:
                  description: The UID of the last RaftRestore that has put back keys below its prefixes. Only with spec.restoreMarker.
                  type: string
                  maxLength: 64
              default:
                observedGeneration: 0
