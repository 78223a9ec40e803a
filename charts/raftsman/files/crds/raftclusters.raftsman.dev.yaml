# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftclusters.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "822"
spec:
  group: raftsman.dev
  names:
    kind: RaftCluster
    listKind: RaftClusterList
    plural: raftclusters
    singular: raftcluster
    shortNames:
      - raft
    categories:
      - raftsman
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether all members serve clients.
        - name: Members
          type: string
          jsonPath: .status.membersReady
          description: The number of members that serve clients, out of the desired number.
        - name: Leader
          type: string
          jsonPath: .status.leader
          description: The name of the leader.
        - name: Health
          type: string
          jsonPath: .status.health.state
          description: Healthy, Changing by itself, Hibernated, NeedsYou or Down.
        - name: Last-Snapshot
          type: date
          jsonPath: .status.lastSnapshot.time
          description: The time since the last successful snapshot. If the cluster has policies, only snapshots in their stores
            count.
        - name: Next-Snapshot
          type: string
          jsonPath: .status.nextSnapshotTime
          description: The time when the next snapshot is due.
          priority: 1
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Progress
          type: string
          jsonPath: .status.conditions[?(@.type=="Progressing")].reason
          description: The change that is being carried out, or what it is waiting for.
          priority: 1
        - name: Revision
          type: integer
          jsonPath: .status.revision
          description: The current revision of the data.
          priority: 1
        - name: Version
          type: string
          jsonPath: .status.version
          description: The version of the members.
          priority: 1
        - name: Operator
          type: string
          jsonPath: .status.operator
          description: The operator that manages the cluster.
          priority: 1
        - name: Size
          type: string
          jsonPath: .status['dataSize','sizeBytes']
          description: The size of the data in the largest member.
          priority: 1
        - name: Why
          type: string
          jsonPath: .status.health.summary
          description: What is wrong or changing.
        - name: Next-Step
          type: string
          jsonPath: .status.health.command
          description: What to type, if the cluster needs you.
          priority: 1
      schema:
        openAPIV3Schema:
          description: A RaftCluster is a Raft cluster with its members, volumes and Services. To back it up, create a
            RaftSnapshotPolicy, or a RaftSnapshot for a single backup.
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')
              message: "metadata.name must begin with a letter, and have at most 40 lower-case letters, digits and hyphens: Services
                and pods are named after it"
            - rule: (!(has(self.spec.bootstrap) != has(oldSelf.spec.bootstrap)) && (!has(self.spec.bootstrap) || self.spec.bootstrap
                == oldSelf.spec.bootstrap)) || (has(self.spec.bootstrap) && has(oldSelf.spec.bootstrap) &&
                !(has(self.status) && has(self.status.formed) && self.status.formed) && !has(self.status.restoredFrom)
                && !has(self.status.clusterId)) || ((has(self.status) && has(self.status.formed) && self.status.formed)
                && !has(self.spec.bootstrap)) || ((has(self.status) && has(self.status.formed) && self.status.formed) &&
                has(self.status.restoredFrom) && self.spec.bootstrap.restore.storeName ==
                self.status.restoredFrom.storeName && self.spec.bootstrap.restore.key == self.status.restoredFrom.key)
              message: "spec.bootstrap cannot change once members have started from it: create another RaftCluster to start from
                another archive"
              fieldPath: .spec.bootstrap
              reason: FieldValueForbidden
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftCluster."
              type: string
            metadata:
              type: object
            spec:
              description: The desired state of the cluster.
              type: object
              x-kubernetes-validations:
                - rule: has(self.storage) || has(self.external)
                  message: "spec.storage is required: set the size of each member's volume, such as storage: {size: 10Gi}"
                  fieldPath: .storage
                  reason: FieldValueRequired
                - rule: "!has(self.external) || (!has(self.storage) && !has(self.bootstrap))"
                  message: "spec.external is for members that this operator does not run: remove spec.storage and spec.bootstrap, which
                    are for new members"
                  fieldPath: .external
                - rule: "!has(self.external) || !has(self.clientService)"
                  message: "spec.clientService has no effect with spec.external, for which the operator creates no Service: remove it"
                  fieldPath: .clientService
                - rule: "!has(self.external) || !has(self.autoRestore)"
                  message: "spec.autoRestore has no effect with spec.external, whose members the operator does not start: remove it"
                  fieldPath: .autoRestore
                - rule: "!has(self.external) || !has(self.endLeasesOnRestore)"
                  message: "spec.endLeasesOnRestore has no effect with spec.external, whose data the operator does not replace: remove it"
                  fieldPath: .endLeasesOnRestore
                - rule: "!has(self.external) || !has(self.allowedClients)"
                  message: "spec.allowedClients has no effect with spec.external, whose users the operator does not change: remove it"
                  fieldPath: .allowedClients
                - rule: has(self.external) == has(oldSelf.external)
                  message: "spec.external cannot be added to or removed from a RaftCluster: create another RaftCluster instead"
                  fieldPath: .external
                  reason: FieldValueForbidden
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
                  x-kubernetes-validations:
                    - rule: "oldSelf.hasValue() || (self.type == 'Etcd' ? has(self.etcd.users) ||
                        !self.embedded.?users.?enabled.orValue(false) : has(self.embedded.users) ||
                        !self.etcd.?users.?enabled.orValue(false))"
                      optionalOldSelf: true
                      message: "spec.engine has users only for the engine that it does not run, so clients would need no login: use
                        spec.engine.etcd.users with type Etcd, and spec.engine.embedded.users with type Embedded"
                  properties:
                    type:
                      description: "The engine that the members run. Embedded: Raftsman's own engine, which speaks etcd's v3 protocol. Etcd:
                        upstream etcd. Default: Embedded."
                      type: string
                      enum:
                        - Embedded
                        - Etcd
                      default: Embedded
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: "spec.engine.type is immutable: restore a snapshot into a new cluster to change the engine"
                          reason: FieldValueForbidden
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
                          message: spec.engine.image must be the name of an image, without spaces
                    flags:
                      description: 'Extra command-line flags for the members, by name without dashes, with the value as a string, such as
                        max-request-bytes: "3145728". Etcd accepts the flags of its version, except those that the
                        operator sets itself. Embedded accepts cipher-suites, lease-reads, log-format, log-level,
                        max-request-bytes, max-txn-ops, peer-cert-allowed-cn, peer-cert-allowed-hostname,
                        tls-max-version and tls-min-version.'
                      type: object
                      maxProperties: 64
                      additionalProperties:
                        type: string
                        maxLength: 4096
                    quotaBytes:
                      description: "The largest size of the data with their old revisions, in bytes. Beyond it, writes are refused. Default: 2
                        GiB. Embedded counts the space in use. Etcd counts the size of its file, which only a
                        defragmentation reduces. A change restarts the members once all serve. A lower quota that the
                        data do not fit holds back all updates."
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
                                creates the user root, with a password in the Secret NAME-root, and a user for itself.
                                false: the operator turns authentication off. Users and roles stay."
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
                                creates the user root, with a password in the Secret NAME-root, and a user for itself.
                                false: the operator turns authentication off. Users and roles stay."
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
                  description: The volume of each member. Required, unless external is set.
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
                            self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' && self <
                            '-.:') && (type(self) in [int] || isQuantity(self))
                          message: spec.storage.size must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and without B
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
                          message: 'spec.storage.storageClassName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                            "-" and "."'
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
                            with the same name uses them again. Delete: they are deleted with their data. Default:
                            Retain."
                          type: string
                          enum:
                            - Retain
                            - Delete
                          default: Retain
                log:
                  description: "When members save snapshots to their own volumes, and how much log they keep. These snapshots are not
                    backups. etcd keeps its log in memory. So while snapshotThreshold and trailingLogs both have their
                    defaults, the engine Etcd uses a lower number for both: 2 for each MiB of the quota, from 500 to
                    5000."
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
                        entry. This is for the engine Embedded only: etcd always checks after every entry. Default:
                        120."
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
                    In the modes Managed and CertManager, members use the Secret NAME-server-tls towards clients and
                    NAME-peer-tls among themselves, and the operator uses NAME-operator-tls. The flags
                    peer-cert-allowed-cn and peer-cert-allowed-hostname change which peers a member accepts.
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
                        cert-manager. Secrets: you, in Secrets that you create and renew. Disabled: there are none.
                        Traffic is plain text, and any client that can connect to a member can read and write all data.
                        Immutable. Default: Managed."
                      type: string
                      enum:
                        - Managed
                        - CertManager
                        - Secrets
                        - Disabled
                      default: Managed
                      x-kubernetes-validations:
                        - rule: self == oldSelf
                          message: "spec.tls.mode is immutable: restore a snapshot into a new cluster with the other mode"
                          reason: FieldValueForbidden
                    extraNames:
                      description: "Extra names for the members' certificates, such as that of a load balancer: DNS names, which may begin
                        with \"*.\", and IP addresses. In the modes Managed and CertManager, certificates are renewed
                        with these names, without a restart. In mode Secrets, the condition CertificatesReady lists
                        names that your certificate lacks. Certificates that the operator orders always cover localhost,
                        MEMBER.NAME-peers.NAMESPACE.svc, and all names of the Service NAME-client."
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
                        client signs in with a password. With users on, etcd refuses JSON requests, such as Patroni's,
                        from a certificate that has one. For the modes Managed and CertManager. Default: false."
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
                            trusted for this long before the new one signs certificates, and for this long again before
                            the old one is removed. 0: only until all members have the new CA. Default: 30."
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
                            and takes its CAs. The operator never writes it. Default: the operator saves the CAs in
                            <cluster>-ca-seed, if the disks are retained or spec.autoRestore is set."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.tls.managed.seedSecret must be the name of an object, as kubectl prints it: lower-case letters, digits,
                                "-" and "."'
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
                                  message: 'spec.tls.certManager.issuerRef.name must be the name of an object, as kubectl prints it: lower-case letters,
                                    digits, "-" and "."'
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
                              message: 'spec.tls.secrets.server must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                                and "."'
                        peer:
                          description: The Secret that members use among themselves. Its CA should sign certificates for these members only,
                            because any certificate from it can be used to pose as a member.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.tls.secrets.peer must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and
                                "."'
                        client:
                          description: The Secret that clients use.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.tls.secrets.client must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                                and "."'
                        operator:
                          description: "The Secret that the operator and its Jobs use. Default: the one in client."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.tls.secrets.operator must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                                and "."'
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
                                message: spec.podTemplate.resources.requests must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and
                                  without B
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
                                message: spec.podTemplate.resources.limits must be an amount such as 10Gi, 500M or (for CPU) 250m, without a space and
                                  without B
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
                        if possible. Jobs take only the rules of their RaftSnapshotStore. An empty list removes the
                        default."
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
                          message: 'spec.podTemplate.priorityClassName must be the name of an object, as kubectl prints it: lower-case letters,
                            digits, "-" and "."'
                    runtimeClassName:
                      description: The RuntimeClass of the pods.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.podTemplate.runtimeClassName must be the name of an object, as kubectl prints it: lower-case letters,
                            digits, "-" and "."'
                    schedulerName:
                      description: "The scheduler for the pods. Default: the default scheduler."
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.podTemplate.schedulerName must be the name of an object, as kubectl prints it: lower-case letters,
                            digits, "-" and "."'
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
                                message: 'spec.podTemplate.imagePullSecrets.name must be the name of an object, as kubectl prints it: lower-case
                                  letters, digits, "-" and "."'
                    serviceAccountName:
                      description: "The ServiceAccount of the pods. Default: default. Pods get no API token, so you need another one only for
                        a cloud identity or for its image pull secrets. Jobs for a store without credentials use the
                        ServiceAccount in the store's podTemplate."
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.podTemplate.serviceAccountName must be the name of an object, as kubectl prints it: lower-case letters,
                            digits, "-" and "."'
                    securityContext:
                      description: "The user, groups and security profiles of the containers. Default: user, group and fsGroup 65532, or the
                        IDs that the platform assigns if the chart was installed with userIds: assigned. Containers
                        never run as root, cannot gain privileges, and can write only to volumes."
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
                        variables. Names that begin with ETCD_ or RAFTSMAN_ are refused, because flags of the engine
                        belong into spec.engine.flags. The exception is RAFTSMAN_STORE_PATIENCE: how long pods wait for
                        a store that does not answer, in seconds. Default: 60. etcd itself never uses a proxy, but its
                        init container and embedded members do."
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
                                message: spec.podTemplate.env.name must be a name of letters, digits, "-", "_" and ".", and not begin with a digit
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
                                        message: 'spec.podTemplate.env.valueFrom.secretKeyRef.name must be the name of an object, as kubectl prints it:
                                          lower-case letters, digits, "-" and "."'
                                  key:
                                    description: The key in the Secret.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[-.\\w]+$')
                                        message: 'spec.podTemplate.env.valueFrom.secretKeyRef.key must be the name of a key, as kubectl describe prints it:
                                          letters, digits, "-", "_" and "."'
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
                                        message: 'spec.podTemplate.env.valueFrom.configMapKeyRef.name must be the name of an object, as kubectl prints it:
                                          lower-case letters, digits, "-" and "."'
                                  key:
                                    description: The key in the ConfigMap.
                                    type: string
                                    minLength: 1
                                    maxLength: 253
                                    x-kubernetes-validations:
                                      - rule: self.matches('^[-.\\w]+$')
                                        message: 'spec.podTemplate.env.valueFrom.configMapKeyRef.key must be the name of a key, as kubectl describe prints it:
                                          letters, digits, "-", "_" and "."'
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
                                    message: 'spec.podTemplate.envFrom.secretRef.name must be the name of an object, as kubectl prints it: lower-case
                                      letters, digits, "-" and "."'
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
                                    message: 'spec.podTemplate.envFrom.configMapRef.name must be the name of an object, as kubectl prints it: lower-case
                                      letters, digits, "-" and "."'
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
                            || !has(self[i].emptyDir.sizeLimit) || type(self[i].emptyDir.sizeLimit) in [int] ||
                            isQuantity(self[i].emptyDir.sizeLimit))"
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
                                message: spec.podTemplate.volumes.name must be a name of lower-case letters, digits and "-"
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
                                    message: 'spec.podTemplate.volumes.secret.secretName must be the name of an object, as kubectl prints it: lower-case
                                      letters, digits, "-" and "."'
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
                                          message: 'spec.podTemplate.volumes.secret.items.key must be the name of a key, as kubectl describe prints it: letters,
                                            digits, "-", "_" and "."'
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
                                    message: 'spec.podTemplate.volumes.configMap.name must be the name of an object, as kubectl prints it: lower-case
                                      letters, digits, "-" and "."'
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
                                          message: 'spec.podTemplate.volumes.configMap.items.key must be the name of a key, as kubectl describe prints it:
                                            letters, digits, "-", "_" and "."'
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
                                      self >= '+.0' && self < '+.:' || self >= '-0' && self < '-:' || self >= '-.0' &&
                                      self < '-.:'
                                    message: spec.podTemplate.volumes.emptyDir.sizeLimit must be an amount such as 10Gi, 500M or (for CPU) 250m, without a
                                      space and without B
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
                                              message: 'spec.podTemplate.volumes.projected.sources.secret.name must be the name of an object, as kubectl prints it:
                                                lower-case letters, digits, "-" and "."'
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
                                              message: 'spec.podTemplate.volumes.projected.sources.configMap.name must be the name of an object, as kubectl prints it:
                                                lower-case letters, digits, "-" and "."'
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
                                    message: 'spec.podTemplate.volumes.persistentVolumeClaim.claimName must be the name of an object, as kubectl prints it:
                                      lower-case letters, digits, "-" and "."'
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
                                    message: 'spec.podTemplate.volumes.csi.driver must be the name of an object, as kubectl prints it: lower-case letters,
                                      digits, "-" and "."'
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
                                        message: 'spec.podTemplate.volumes.csi.nodePublishSecretRef.name must be the name of an object, as kubectl prints it:
                                          lower-case letters, digits, "-" and "."'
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
                                message: spec.podTemplate.volumeMounts.mountPath must be a path that begins with "/" and has no ":"
                          subPath:
                            description: "The file or folder of the volume to mount. Default: the whole volume."
                            type: string
                            maxLength: 512
                          readOnly:
                            description: "Whether the volume is mounted read-only. Default: false."
                            type: boolean
                inheritedMetadata:
                  description: Labels and annotations for every object that Raftsman makes for this cluster, such as pods, claims,
                    Services, Secrets, Jobs, snapshots and restore tests. A change reaches the existing objects, and
                    restarts no member. For the same key, the store wins over the cluster, and podTemplate.metadata and
                    clientService win over both. On claims and Secrets, the field takes over a key that you had set by
                    hand. Existing Jobs keep an entry that you remove. Keys of Raftsman, Argo CD, Flux and Velero are
                    refused.
                  type: object
                  x-kubernetes-validations:
                    - rule: "!has(self.labels) || self.labels.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-\
                        9])?$'))"
                      message: "spec.inheritedMetadata.labels has a key that Kubernetes refuses: write one such as team or example.com/team"
                      fieldPath: .labels
                    - rule: "!has(self.labels) || self.labels.all(key,
                        !key.matches('^([^/]*[.])?(argoproj[.]io|fluxcd[.]io|velero[.]io)/|^app[.]kubernetes[.]io/insta\
                        nce$'))"
                      message: "spec.inheritedMetadata.labels must not have app.kubernetes.io/instance, or keys of Argo CD, Flux or Velero:
                        such a tool could delete the claims. Remove the key"
                      fieldPath: .labels
                      reason: FieldValueForbidden
                    - rule: "!has(self.labels) || self.labels.all(key,
                        !key.matches('^([^/]*[.])?raftsman[.]dev/|^app[.]kubernetes[.]io/(name|component|part-of|manage\
                        d-by|version)$|^(kubectl|batch|apps|statefulset)[.]kubernetes[.]io/|^(controller-revision-hash|\
                        controller-uid|job-name)$'))"
                      message: spec.inheritedMetadata.labels must not have keys that Raftsman or Kubernetes set themselves, such as
                        raftsman.dev/…, or name, component, part-of, managed-by and version after app.kubernetes.io/.
                        Remove the key
                      fieldPath: .labels
                      reason: FieldValueForbidden
                    - rule: "!has(self.annotations) || self.annotations.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-\
                        9])?$'))"
                      message: "spec.inheritedMetadata.annotations has a key that Kubernetes refuses: write one such as team or
                        example.com/team"
                      fieldPath: .annotations
                    - rule: "!has(self.annotations) || self.annotations.all(key,
                        !key.matches('^([^/]*[.])?(argoproj[.]io|fluxcd[.]io|velero[.]io)/|^app[.]kubernetes[.]io/insta\
                        nce$'))"
                      message: "spec.inheritedMetadata.annotations must not have app.kubernetes.io/instance, or keys of Argo CD, Flux or
                        Velero: such a tool could delete the claims. Remove the key"
                      fieldPath: .annotations
                      reason: FieldValueForbidden
                    - rule: "!has(self.annotations) || self.annotations.all(key,
                        !key.matches('^([^/]*[.])?raftsman[.]dev/|^app[.]kubernetes[.]io/(name|component|part-of|manage\
                        d-by|version)$|^(kubectl|batch|apps|statefulset)[.]kubernetes[.]io/|^(controller-revision-hash|\
                        controller-uid|job-name)$'))"
                      message: spec.inheritedMetadata.annotations must not have keys that Raftsman or Kubernetes set themselves, such as
                        raftsman.dev/…, or name, component, part-of, managed-by and version after app.kubernetes.io/.
                        Remove the key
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
                            message: spec.inheritedMetadata.labels must have only letters, digits, "-", "_" and ".", and begin and end with a letter
                              or digit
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
                        connect to port 2380, and only those in clients to connect to port 2379. Default: true."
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
                                    message: spec.networkPolicy.clients.ipBlock.cidr must be an address range in CIDR notation, such as 10.0.0.0/8, or
                                      10.0.0.1/32 for a single address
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
                                      message: spec.networkPolicy.clients.ipBlock.except must be an address range in CIDR notation, such as 10.0.0.0/8, or
                                        10.0.0.1/32 for a single address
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
                            message: spec.clientService.labels must have only letters, digits, "-", "_" and ".", and begin and end with a letter or
                              digit
                    annotations:
                      description: Annotations of the Service.
                      type: object
                      maxProperties: 32
                      additionalProperties:
                        type: string
                        maxLength: 4096
                maintenanceWindow:
                  description: "The time window in which members may be restarted after an update of the operator. Default: at any time.
                    Changes to spec and repairs do not wait for this window. A member that they replace also gets the
                    update. When the window closes, the remaining members wait for the next one."
                  type: object
                  required:
                    - schedule
                  properties:
                    schedule:
                      description: 'When the window opens: five cron fields (minute, hour, day of month, month, day of week), such as "30 2 *
                        * *" or "0 */6 * * MON-FRI", or one of @hourly, @daily, @weekly, @monthly, @yearly. It works as
                        in a CronJob, but 7 is also Sunday, and a time that clocks skip or repeat when they change runs
                        exactly once.'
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
                            as "30 2 * * *", or one of @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually
                        - rule: oldSelf.orValue('') == self ||
                            !self.matches(r'^\s*((\S+\s+){0}(\S*[,-])?0*([6-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){4}|(\S+\s+){1}(\S*[,-])?0*(2[4-9]|[3-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){3}|(\S+\s+){2}(\S*[,-])?0*(0|3[2-9]|[4-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){2}|(\S+\s+){3}(\S*[,-])?0*(0|1[3-9]|[2-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){1}|(\S+\s+){4}(\S*[,-])?0*([89]|[1-9]\d|[1-9]\d\d+)([,/-]\S*)?(\s+\S+){0})\s*$')
                          optionalOldSelf: true
                          message: "spec.maintenanceWindow.schedule has a number out of range: write minute (0-59), hour (0-23), day of month
                            (1-31), month (1-12), day of week (0-7)"
                    timeZone:
                      description: "The time zone of the schedule, as an IANA name such as Europe/Berlin. Default: Etc/UTC."
                      type: string
                      minLength: 1
                      maxLength: 64
                      default: Etc/UTC
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$')
                          message: spec.maintenanceWindow.timeZone must be the IANA name of a time zone, such as Europe/Berlin
                    durationMinutes:
                      description: "The length of the window, in minutes. Default: 60."
                      type: integer
                      format: int32
                      minimum: 10
                      maximum: 10080
                      default: 60
                endLeasesOnRestore:
                  description: "Which leases a restore, an undo or a recovery ends, so that no former leader finds its lock again. Their
                    keys are deleted. true: all. false: only those that lose or gain a key. Default: also those of up to
                    ten minutes, except in a move or a clone. A restore in place spares those that still live with the
                    same keys."
                  type: boolean
                paused:
                  description: "Whether the operator stops changing anything in this cluster. Members keep running. Default: false."
                  type: boolean
                  default: false
                bootstrap:
                  description: "The data that a new cluster starts with. Usually set by a RaftRestore. Default: no data."
                  type: object
                  required:
                    - restore
                  properties:
                    restore:
                      description: The archive with the data that all members start with.
                      type: object
                      x-kubernetes-validations:
                        - rule: "!has(self.changes) || has(self.until)"
                          message: "spec.bootstrap.restore.until is required with changes: name the last revision to restore"
                          reason: FieldValueRequired
                      required:
                        - storeName
                        - key
                      properties:
                        storeName:
                          description: The RaftSnapshotStore with the archive.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.bootstrap.restore.storeName must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        key:
                          description: The key of the archive in the store, without the store's prefix.
                          type: string
                          minLength: 1
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: "!self.matches(r'[\\x00-\\x1f\\x7f]|(^|/)[.][.]?(/|$)')"
                              message: spec.bootstrap.restore.key must have no line breaks, and no part that is . or ..
                        checksum:
                          description: The SHA-256 checksum of the archive, in hex. An archive with another checksum is rejected.
                          type: string
                          minLength: 64
                          maxLength: 64
                          x-kubernetes-validations:
                            - rule: self.matches('^[0-9a-f]{64}$')
                              message: "spec.bootstrap.restore.checksum must be a SHA-256 checksum as sha256sum prints it: 64 digits and letters from
                                a to f"
                        until:
                          description: "The revision of the data that the members start with. Default: the newest one in the archive."
                          type: integer
                          format: int64
                          minimum: 1
                          maximum: 9007199254740991
                        firstRevision:
                          description: "The revision at which the cluster begins. It must be above all that clients have seen. Default: a billion
                            above that of the data."
                          type: integer
                          format: int64
                          minimum: 2
                          maximum: 9007199254740991
                        changes:
                          description: "The folder in the store with the archived changes that lead from the archive to the revision in until.
                            Default: none are read."
                          type: string
                          minLength: 1
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: "!self.matches(r'[\\x00-\\x1f\\x7f]|(^|/)[.][.]?(/|$)')"
                              message: spec.bootstrap.restore.changes must have no line breaks, and no part that is . or ..
                autoRestore:
                  description: "The store that gives this cluster its data back when it is created again without disks. It has no effect
                    on a cluster that has started, or that has spec.bootstrap. Default: if a store of its namespace has
                    backups of it, a new cluster waits until you restore one, or accept their loss."
                  type: object
                  required:
                    - storeName
                  properties:
                    storeName:
                      description: The RaftSnapshotStore in which the operator looks for backups with the name of this cluster. It also looks
                        in the stores in which its policies keep snapshots or copies. It only offers a backup from
                        another store of the namespace.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.autoRestore.storeName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                            "-" and "."'
                    mode:
                      description: "What happens if a store has a backup. Automatic restores its last moment. Confirm waits until you create a
                        RaftRestore. Default: Automatic."
                      type: string
                      enum:
                        - Automatic
                        - Confirm
                      default: Automatic
                    whenEmpty:
                      description: "What happens if no store has a backup. Start starts the cluster empty, unless the seed of the CA shows an
                        earlier cluster. With Wait, no member starts. Default: Start."
                      type: string
                      enum:
                        - Start
                        - Wait
                allowedClients:
                  description: "What RaftClients of other namespaces may ask for. The NetworkPolicy admits all pods of these namespaces.
                    Default: only this namespace has RaftClients."
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - namespace
                    - prefix
                  items:
                    description: The most that RaftClients of one namespace get below one prefix.
                    type: object
                    required:
                      - namespace
                      - prefix
                      - permission
                    properties:
                      namespace:
                        description: The namespace of the RaftClients.
                        type: string
                        minLength: 1
                        maxLength: 63
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: 'spec.allowedClients.namespace must be the name of one namespace: lower-case letters, digits and "-"'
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
                external:
                  description: An etcd, Vault, Nomad or Consul that you already run. The operator takes snapshots of it and compacts an
                    etcd, but never creates, changes, restarts or removes its members. Deleting this RaftCluster does
                    not affect them. Of the other fields in spec, only podTemplate and paused have an effect.
                  type: object
                  x-kubernetes-validations:
                    - rule: "!has(self.login) || self.engine == 'Vault'"
                      message: "spec.external.login is only for spec.external.engine Vault: give others their credentials in
                        spec.external.secretNames"
                      fieldPath: .login
                    - rule: "!has(self.verification) || !(self.engine in ['Etcd', 'Embedded'])"
                      message: "spec.external.verification is only for spec.external.engine Vault, Nomad and Consul: remove it"
                      fieldPath: .verification
                    - rule: "!has(self.allowPutBack) || !self.allowPutBack || self.engine in ['Etcd', 'Embedded']"
                      message: "spec.external.allowPutBack is only for spec.external.engine Etcd and Embedded: Vault, Nomad and Consul take
                        only whole archives"
                      fieldPath: .allowPutBack
                  required:
                    - endpoints
                  properties:
                    engine:
                      description: "The engine of the members. Etcd: etcd 3.4 or newer. Embedded: members of Raftsman's own engine that were
                        started with raftsman node. Vault: Vault or OpenBao on integrated storage. Nomad, Consul: their
                        servers. Default: Etcd."
                      type: string
                      enum:
                        - Etcd
                        - Embedded
                        - Vault
                        - Nomad
                        - Consul
                      default: Etcd
                    endpoints:
                      description: The URLs of the members, such as https://etcd.default.svc:2379. One is enough if the members announce
                        addresses that the operator can reach. A URL can also be that of a Service or load balancer.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      minItems: 1
                      items:
                        type: string
                        minLength: 8
                        maxLength: 512
                        x-kubernetes-validations:
                          - rule: self.matches('^https?://[^\\s/?#@,]+/?$')
                            message: "spec.external.endpoints must be a URL that begins with https:// or http://, such as
                              https://etcd.default.svc:2379: one URL for each item, without a path"
                    serverName:
                      description: "The name in the members' certificates. Default: the host name in the endpoint."
                      type: string
                      minLength: 1
                      maxLength: 253
                    secretNames:
                      description: "The Secrets with the credentials for the members, in this namespace. Supported keys: ca.crt, the CA of the
                        members' certificates; tls.crt and tls.key, a client certificate; username and password, a user
                        of etcd; token, a token of Vault, Nomad or Consul; role_id and secret_id, an AppRole of Vault.
                        If several Secrets have the same key, the first one wins. Each Secret needs the label
                        raftsman.dev/cluster-credentials: \"true\"."
                      type: array
                      maxItems: 8
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: 'spec.external.secretNames must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                              and "."'
                    login:
                      description: How to log in to Vault, without a token in a Secret.
                      type: object
                      properties:
                        kubernetesRole:
                          description: "The role of Vault's Kubernetes auth method with which Jobs log in. They send a token of their
                            ServiceAccount, with the audience raftsman. Default: they use only the Secrets."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[-.\\w]+$')
                              message: 'spec.external.login.kubernetesRole must be the name of a role: letters, digits, "-", "_" and "."'
                        path:
                          description: "The path of the auth method below auth/. Default: kubernetes with kubernetesRole, and otherwise approle."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^\\w[-.\\w]*(/\\w[-.\\w]*)*/?$')
                              message: spec.external.login.path must be a path as vault auth list prints it, such as kubernetes-eu/
                    verification:
                      description: The server that is started for a restore test of Vault, Nomad or Consul.
                      type: object
                      properties:
                        image:
                          description: "The image of the server. If it has no tag, it gets the version that wrote the archive. Default:
                            hashicorp/vault, openbao/openbao, hashicorp/nomad or hashicorp/consul."
                          type: string
                          minLength: 1
                          maxLength: 512
                          x-kubernetes-validations:
                            - rule: self.matches('^[^\\s]+$')
                              message: spec.external.verification.image must be the name of an image, without spaces
                        unsealSecretName:
                          description: "A Secret with what unseals Vault: unseal-keys, with one key a line, or seal.hcl, with the seal block of an
                            auto-unseal. For Nomad: seal.hcl, with its keyring blocks. Default: the server takes the
                            archive, and stays sealed."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.external.verification.unsealSecretName must be the name of an object, as kubectl prints it: lower-case
                                letters, digits, "-" and "."'
                    allowPutBack:
                      description: "Whether a RaftRestore with spec.target.keys or spec.target.objects may write into this etcd. For the etcd
                        of a Kubernetes, that equals the rights of cluster-admin there. Default: false."
                      type: boolean
            status:
              description: The last known state of the cluster.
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
                health:
                  description: Whether the cluster is all right. The web UI and kubectl raftsman status give the same answer.
                  type: object
                  required:
                    - state
                  properties:
                    state:
                      description: "Down: clients are refused, and it needs you. NeedsYou: something does not end without you, such as a
                        missing backup. Changing: it ends by itself."
                      type: string
                      enum:
                        - Down
                        - NeedsYou
                        - Changing
                        - Healthy
                        - Hibernated
                    summary:
                      description: What is wrong or changing, in a few words.
                      type: string
                      maxLength: 512
                    command:
                      description: What to type next, if the cluster needs you.
                      type: string
                      maxLength: 1024
                    about:
                      description: The other object that the summary is about, as Kind/name.
                      type: string
                      maxLength: 512
                commands:
                  description: The commands that the messages of the conditions Progressing and UsersReady advise.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  items:
                    type: string
                    maxLength: 4096
                advice:
                  description: The parts of the messages of the conditions Progressing and UsersReady, for programs.
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - condition
                  items:
                    description: The advice of one condition.
                    type: object
                    required:
                      - condition
                    properties:
                      condition:
                        description: The type of the condition. Stalled and Reconciling share the entry of Progressing.
                        type: string
                        maxLength: 316
                      words:
                        description: "The message without its commands. Absent: it has none."
                        type: string
                        maxLength: 4096
                      steps:
                        description: The commands.
                        type: array
                        maxItems: 16
                        x-kubernetes-list-type: atomic
                        items:
                          description: One command.
                          type: object
                          required:
                            - command
                          properties:
                            words:
                              description: The words that introduce the command.
                              type: string
                              maxLength: 1024
                            command:
                              description: A command for a shell. It is made of names alone.
                              type: string
                              maxLength: 4096
                      about:
                        description: The object whose status the message quotes, as Kind/name.
                        type: string
                        maxLength: 512
                replicas:
                  description: The number of members.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                readyReplicas:
                  description: The number of members that serve clients.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                membersReady:
                  description: The number of members that serve clients, out of the desired number, such as 3/3.
                  type: string
                  maxLength: 16
                selector:
                  description: The label selector for the members' pods, for the scale subresource.
                  type: string
                  maxLength: 1024
                leader:
                  description: The name of the leader.
                  type: string
                  maxLength: 253
                clusterId:
                  description: The ID of the Raft cluster, in hex. It changes only if a restore replaces the data of this cluster.
                  type: string
                  maxLength: 64
                kubernetesId:
                  description: "For an external etcd: which Kubernetes it holds, by the uid of the namespace kube-system. The operator
                    accepts another clusterId only for members that hold the same one."
                  type: string
                  maxLength: 64
                lineage:
                  description: "Which data this cluster holds: 1 more whenever a RaftRestore has replaced its data. Absent: they were
                    never replaced."
                  type: integer
                  format: int32
                  minimum: 2
                  maximum: 1000000
                keptAside:
                  description: The earlier data that members keep, oldest first. They delete all others when they next start.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - lineage
                  items:
                    description: Earlier data that the members keep on their volumes.
                    type: object
                    required:
                      - lineage
                      - since
                    properties:
                      lineage:
                        description: The lineage of the data. Each member that had them keeps them in a folder before-N.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1000000
                      lastLineage:
                        description: The last lineage that this entry stands for, if there are several.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1000000
                      revision:
                        description: The last revision of the data.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      sizeBytes:
                        description: The size of the data in bytes, on each volume that has them.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      version:
                        description: The version of the members that wrote the data, as in status.version.
                        type: string
                        maxLength: 256
                      since:
                        description: The time when other data took their place.
                        type: string
                        format: date-time
                      until:
                        description: "Members keep the data until this time, and delete them when they next start. Absent: until a user confirms
                          with the annotation raftsman.dev/confirmed."
                        type: string
                        format: date-time
                      record:
                        description: The RaftRestore or RaftRecovery that replaced the data, as Kind/name.
                        type: string
                        maxLength: 512
                      uid:
                        description: The UID of that object.
                        type: string
                        maxLength: 64
                      members:
                        description: The members that have kept aside every acknowledged write. Only their data can be restored.
                        type: array
                        maxItems: 32
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          maxLength: 253
                pastRestores:
                  description: The last RaftRestores that replaced the data of this cluster, oldest first.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: atomic
                  items:
                    description: A RaftRestore that replaced the data of this cluster.
                    type: object
                    required:
                      - name
                      - uid
                      - time
                      - source
                      - lineage
                      - from
                    properties:
                      name:
                        description: The name of the RaftRestore.
                        type: string
                        maxLength: 253
                      uid:
                        description: The UID of the RaftRestore.
                        type: string
                        maxLength: 64
                      time:
                        description: The time when the restore ended.
                        type: string
                        format: date-time
                      source:
                        description: A hash of its spec.source.
                        type: string
                        maxLength: 64
                      lineage:
                        description: The lineage that it began.
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 1000000
                      revision:
                        description: The revision that it restored, in the history that it came from.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      from:
                        description: The data that it replaced.
                        type: object
                        required:
                          - lineage
                          - revision
                        properties:
                          lineage:
                            description: The lineage of the data.
                            type: integer
                            format: int32
                            minimum: 1
                            maximum: 1000000
                          revision:
                            description: The last revision of the data.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          usersOn:
                            description: Whether they had authentication on.
                            type: boolean
                      keptUsers:
                        description: Whether it kept the users and roles that the cluster had.
                        type: boolean
                term:
                  description: The current Raft term.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                revision:
                  description: The current revision of the data.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                index:
                  description: The Raft index of the last log entry. Only for Vault, Nomad and Consul, which have no revision.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                sizeBytes:
                  description: The size of the data in bytes, free space included, in the member with the largest data.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                dataSize:
                  description: The field sizeBytes for people, such as 12.5 MiB.
                  type: string
                  maxLength: 32
                versions:
                  description: The number of keys and older versions that a member holds. For etcd, only keys count. Absent below 4 MiB of
                    data.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                heapBytes:
                  description: The heap that keys, versions and leases take in an embedded member, in bytes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                versionsPercent:
                  description: How much of its limit on versions the fullest embedded member uses, in percent. At 100, writes are refused.
                    The limit is 45 % of the heap, after a reserve of up to 128 MiB. A version counts as 128 bytes, a
                    key as 160 more plus its name, and a lease as 320.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                quotaBytes:
                  description: The smallest quota that the members of an external etcd report, in bytes.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                fullTime:
                  description: The time when the data reach the quota at their present rate. Absent unless they grow steadily, and it is
                    within a week. The estimate starts over after a large compaction, and when the operator restarts.
                  type: string
                  format: date-time
                version:
                  description: The version of the members. For the engine Embedded it is the etcd version whose protocol they speak, and
                    not Raftsman's release.
                  type: string
                  maxLength: 64
                image:
                  description: The image of the members' pods. During an update it lists several.
                  type: string
                  maxLength: 1024
                formed:
                  description: Whether all members have served clients together once. After that, a member with an empty volume counts as
                    lost.
                  type: boolean
                servedWithoutUsers:
                  description: Whether authentication was still off when the cluster last served, because `UsersReady` waited for you. A
                    restore then admits clients without it.
                  type: boolean
                size:
                  description: The number of members that the cluster has, or had before it was hibernated.
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 1000
                diskSize:
                  description: The size of the members' largest volume, such as 10Gi.
                  type: string
                  maxLength: 64
                operation:
                  description: The operation that is running on this cluster. Others wait until it has ended.
                  type: object
                  required:
                    - type
                    - since
                  properties:
                    type:
                      description: The type of the operation.
                      type: string
                      enum:
                        - ScaleUp
                        - ScaleDown
                        - ReplaceMember
                        - Update
                        - Snapshot
                        - Restore
                        - Compaction
                        - GrowDisk
                        - Rotation
                        - PutBack
                    holder:
                      description: "The object that the operation belongs to, as Kind/name. Empty: the RaftCluster itself."
                      type: string
                      maxLength: 512
                    member:
                      description: The member that is being changed.
                      type: string
                      maxLength: 253
                    message:
                      description: A description of the current step.
                      type: string
                      maxLength: 1024
                    since:
                      description: The time when the operation began.
                      type: string
                      format: date-time
                operatorUpdate:
                  description: The progress of the last operator update that replaced members of this cluster.
                  type: object
                  required:
                    - update
                    - state
                    - since
                  properties:
                    update:
                      description: An identifier of the update.
                      type: string
                      maxLength: 64
                    state:
                      description: "The state of the update. Waiting: other clusters are updated first. Replacing: members are being replaced.
                        Stuck: a replaced member does not become ready. Done: all members were replaced, and serve
                        clients."
                      type: string
                      enum:
                        - Waiting
                        - Replacing
                        - Stuck
                        - Done
                    since:
                      description: The time when the update entered this state.
                      type: string
                      format: date-time
                lastTemplate:
                  description: The members' pod template from before the present update. The cluster's ConfigMap holds it.
                  type: object
                  required:
                    - checksum
                  properties:
                    checksum:
                      description: Its checksum.
                      type: string
                      maxLength: 64
                    refusal:
                      description: Set if Kubernetes has refused a pod of the update. New pods then get this template again.
                      type: object
                      required:
                        - update
                        - message
                      properties:
                        update:
                          description: An identifier of the update.
                          type: string
                          maxLength: 64
                        message:
                          description: The refusal.
                          type: string
                          maxLength: 2048
                openWatches:
                  description: Members of etcd that may still serve the watches of a RaftClient that has lost a right to read.
                  type: object
                  required:
                    - pods
                  properties:
                    pods:
                      description: The pods that ran when the right ended, and still do.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 64
                    restarting:
                      description: Those that the operator restarts now, one at a time.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 64
                    restartTime:
                      description: When it last restarted one. The next round begins an hour later at the earliest.
                      type: string
                      format: date-time
                operator:
                  description: The operator that manages this cluster, as the namespace and name of its Helm release.
                  type: string
                  maxLength: 253
                certificatesExpire:
                  description: The time when the first certificate of the cluster expires, unless it is renewed.
                  type: string
                  format: date-time
                certificatesChecked:
                  description: Certificates that the operator has checked, and in which it has nothing to do. An operator that starts does
                    not check them again.
                  type: object
                  required:
                    - hash
                    - trust
                    - since
                    - until
                  properties:
                    hash:
                      description: A hash of the Secrets and of all else that decides whether the certificates are right.
                      type: string
                      maxLength: 64
                    trust:
                      description: A hash of the CAs that members trust.
                      type: string
                      maxLength: 64
                    since:
                      description: The time when the operator checked the certificates.
                      type: string
                      format: date-time
                    until:
                      description: The time when the operator renews the first certificate.
                      type: string
                      format: date-time
                clientCertificates:
                  description: Client certificates that embedded members refuse, or will refuse soon. Absent if there are none.
                  type: object
                  required:
                    - refused
                    - expiringUsers
                  properties:
                    refused:
                      description: The first few clients that members keep refusing.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - address
                      items:
                        description: One client.
                        type: object
                        required:
                          - address
                          - reason
                        properties:
                          address:
                            description: The IP address of the client.
                            type: string
                            maxLength: 1024
                          reason:
                            description: Why its certificate is refused.
                            type: string
                            maxLength: 1024
                    expiringUsers:
                      description: The first few users who are connected with a certificate that ends within a week, or has ended.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 1024
                clients:
                  description: The cluster's RaftClients in its own namespace and in those of spec.allowedClients.
                  type: object
                  required:
                    - total
                    - ready
                    - listed
                  properties:
                    total:
                      description: The number of RaftClients.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    ready:
                      description: The number of those that are ready.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    listed:
                      description: At most 50 of them. Those that are not ready come first.
                      type: array
                      maxItems: 50
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - namespace
                        - name
                      items:
                        description: One RaftClient.
                        type: object
                        required:
                          - namespace
                          - name
                        properties:
                          namespace:
                            description: The namespace of the RaftClient.
                            type: string
                            maxLength: 63
                          name:
                            description: Its name.
                            type: string
                            maxLength: 253
                          reason:
                            description: Why it is not ready. Absent if it is ready.
                            type: string
                            maxLength: 1024
                    message:
                      description: Which namespaces in spec.allowedClients this operator does not manage.
                      type: string
                      maxLength: 1024
                alarms:
                  description: The active alarms.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - type
                    - member
                  items:
                    description: An active alarm.
                    type: object
                    required:
                      - type
                      - member
                      - message
                    properties:
                      type:
                        description: "The type of the alarm. NoSpace: writes are refused. Corrupt: members have different data. Shut: the
                          operator keeps clients out while it replaces the data."
                        type: string
                        enum:
                          - NoSpace
                          - Corrupt
                          - Shut
                      member:
                        description: "The member that raised the alarm: its name, its ID if it has no name, or unknown."
                        type: string
                        maxLength: 253
                      message:
                        description: What the alarm means, and what to do.
                        type: string
                        maxLength: 1024
                members:
                  description: The members of the cluster.
                  type: array
                  maxItems: 32
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - name
                  items:
                    description: The last known state of one member.
                    type: object
                    required:
                      - name
                      - ready
                    properties:
                      name:
                        description: The name of the member. If the operator runs the members, it is the name of the pod.
                        type: string
                        minLength: 1
                        maxLength: 253
                      id:
                        description: The ID of the member, in hex.
                        type: string
                        maxLength: 64
                      role:
                        description: The current role of the member.
                        type: string
                        enum:
                          - Leader
                          - Follower
                          - Candidate
                          - Learner
                      ready:
                        description: Whether the member serves clients.
                        type: boolean
                      state:
                        description: "The state of the member. Learning: it is catching up with the others. Waiting: it answers, but knows no
                          leader. Slow: it answers late or is far behind. Unseen: Kubernetes reports it as ready, but
                          the operator cannot reach it; message says why. Hung: its port is open, but it does not
                          answer. Dead: it does not run, but its volume exists. Lost: its data are gone or corrupt."
                        type: string
                        enum:
                          - Serving
                          - Starting
                          - Learning
                          - Waiting
                          - Slow
                          - Unseen
                          - Hung
                          - Dead
                          - Lost
                      message:
                        description: Why the member does not serve clients.
                        type: string
                        maxLength: 1024
                      obstacle:
                        description: "What keeps its pod from running. PodRefused: Kubernetes does not create the pod, as with a full quota.
                          Unschedulable: no node fits. CannotStart: a container lacks its image or a Secret, or keeps
                          crashing."
                        type: string
                        enum:
                          - PodRefused
                          - Unschedulable
                          - CannotStart
                      node:
                        description: The node of its pod.
                        type: string
                        maxLength: 253
                      nodeSilent:
                        description: Its deleted pod does not end, and Kubernetes has found that the node does not answer.
                        type: boolean
                      podStuck:
                        description: Its deleted pod does not end. The node may be dead, or only slow.
                        type: boolean
                      diverged:
                        description: It has stopped, because it has writes that the others lack. It keeps its disk until you replace it.
                        type: boolean
                      volumeFull:
                        description: Its volume has too little free space, so all members refuse writes.
                        type: boolean
                      hungSince:
                        description: Since when this member of etcd has hung while the others serve. A restart does not change this time.
                        type: string
                        format: date-time
                      claimDeletedTime:
                        description: When its claim was deleted. It loses its data when its pod ends.
                        type: string
                        format: date-time
                quorumLoss:
                  description: Set while a majority of the members does not answer, so that the cluster cannot serve. If they do not
                    return, a RaftRecovery brings it back with the data of a member that still answers.
                  type: object
                  required:
                    - message
                    - members
                  properties:
                    since:
                      description: "The time when the operator found that a majority no longer answers. Writes may have been acknowledged
                        until then. Absent: it was lost before the operator started."
                      type: string
                      format: date-time
                    lack:
                      description: What members ran out of. They return with their data once they have more of it.
                      type: string
                      enum:
                        - Memory
                        - DiskSpace
                    allDataLost:
                      description: Whether every member has started without data that it can use. Only a restore helps then.
                      type: boolean
                    damaged:
                      description: Whether the only member still has its files, but they are damaged. A restore puts them aside.
                      type: boolean
                    message:
                      description: Which members are missing, and what to do.
                      type: string
                      maxLength: 4096
                    members:
                      description: The voting members.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                      items:
                        description: What is known of one voting member.
                        type: object
                        required:
                          - name
                          - answers
                        properties:
                          name:
                            description: The name of the member.
                            type: string
                            minLength: 1
                            maxLength: 253
                          answers:
                            description: Whether the member still answers the operator.
                            type: boolean
                          diverged:
                            description: It has writes that the others lack. A recovery takes its data only as a last resort.
                            type: boolean
                          lastSeen:
                            description: "The last time when the member answered, if it no longer does. Absent: unknown."
                            type: string
                            format: date-time
                          index:
                            description: The index of the last log entry that the member is known to have applied.
                            type: integer
                            format: int64
                            minimum: 0
                            maximum: 9007199254740991
                          hasAllUntil:
                            description: "The data of the member have all writes that were acknowledged before this time. Later ones may be lost if
                              the cluster goes on with these data alone. Absent: unknown."
                            type: string
                            format: date-time
                operatorClockAheadSeconds:
                  description: How far the clock of the operator's node is ahead of the API server's, or behind it if negative. Absent
                    below five seconds.
                  type: integer
                  format: int32
                  minimum: -2147483648
                  maximum: 2147483647
                comparison:
                  description: The daily comparison of embedded members with each other, and with a snapshot.
                  type: object
                  required:
                    - snapshotName
                    - snapshotTime
                  properties:
                    snapshotName:
                      description: The RaftSnapshot of the last attempt.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    snapshotTime:
                      description: The time when that snapshot was complete.
                      type: string
                      format: date-time
                    obstacle:
                      description: Why that attempt had no result. The next snapshot gets another.
                      type: string
                      maxLength: 1024
                    agreedTime:
                      description: The time of the last snapshot at which all members had the same data.
                      type: string
                      format: date-time
                    verdict:
                      description: The last comparison that had a result.
                      type: object
                      required:
                        - result
                        - time
                        - clusterId
                        - revision
                        - message
                      properties:
                        result:
                          description: "Agreed: all members have the same data. Differ: a majority has, and oddMembers have not. NoMajority: the
                            operator cannot tell which data are right."
                          type: string
                          enum:
                            - Agreed
                            - Differ
                            - NoMajority
                        time:
                          description: The time of the snapshot that was compared.
                          type: string
                          format: date-time
                        clusterId:
                          description: The ID that the Raft cluster had then, in hex.
                          type: string
                          maxLength: 64
                        revision:
                          description: The revision of that snapshot.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        hash:
                          description: The hash of the majority's data at that revision.
                          type: string
                          maxLength: 128
                        oddMembers:
                          description: The members that are in no majority.
                          type: array
                          maxItems: 32
                          x-kubernetes-list-type: map
                          x-kubernetes-list-map-keys:
                            - name
                          items:
                            description: A member whose data differ.
                            type: object
                            required:
                              - name
                              - id
                            properties:
                              name:
                                description: The name of the member.
                                type: string
                                minLength: 1
                                maxLength: 253
                              id:
                                description: The ID of the member, in hex.
                                type: string
                                maxLength: 64
                        message:
                          description: What the operator has found.
                          type: string
                          maxLength: 2048
                nearQuota:
                  description: What the operator does near the quota of a cluster without a RaftCompactionPolicy.
                  type: object
                  properties:
                    tried:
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
                    trouble:
                      description: Why compaction does not make room.
                      type: object
                      required:
                        - reason
                        - message
                      properties:
                        reason:
                          description: The reason, in CamelCase.
                          type: string
                          maxLength: 64
                        message:
                          description: What is wrong, and what to do.
                          type: string
                          maxLength: 1024
                lastSnapshot:
                  description: The last successful snapshot of this cluster. If the cluster has policies, only snapshots in their stores
                    count.
                  type: object
                  required:
                    - name
                    - time
                  properties:
                    name:
                      description: The name of the RaftSnapshot.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    time:
                      description: The time when the snapshot was complete.
                      type: string
                      format: date-time
                    revision:
                      description: The revision of the data in the archive.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    beforeRestore:
                      description: Whether a RaftRestore or a RaftRecovery has replaced the data of this cluster since the snapshot.
                      type: boolean
                nextSnapshotTime:
                  description: The time when the next snapshot of this cluster's policies is due.
                  type: string
                  format: date-time
                snapshotDueTime:
                  description: The time when its policies were, or are, due for a snapshot after the last good one. An hour later, that
                    one is overdue.
                  type: string
                  format: date-time
                autoRestore:
                  description: The choice of the first data of a new cluster. Absent if the cluster has started empty, or on earlier
                    disks.
                  type: object
                  properties:
                    askedTime:
                      description: The time when the status first asked you to choose the data.
                      type: string
                      format: date-time
                    offeredStores:
                      description: Stores that no policy names, and that had a backup when the status asked you.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        minLength: 1
                        maxLength: 253
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    restoreName:
                      description: The last RaftRestore for the first data. Once it is set, the operator creates none.
                      type: string
                      minLength: 1
                      maxLength: 253
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    from:
                      description: The data that the members start with. Until it is set, no member starts.
                      type: object
                      required:
                        - restoreUid
                        - storeName
                        - key
                      properties:
                        restoreUid:
                          description: The UID of the RaftRestore that has verified these data.
                          type: string
                          maxLength: 64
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
                          description: The folder with the archived changes that follow the archive.
                          type: string
                          minLength: 1
                          maxLength: 1024
                        until:
                          description: "The last revision that members take. Default: the newest one in the archive."
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        revision:
                          description: The revision of the data.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        firstRevision:
                          description: "The revision at which the cluster begins. Default: a billion above."
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                firstStart:
                  description: "How a new cluster has started: empty, or with the data that spec.autoRestore has chosen. Absent once a
                    user has chosen a backup."
                  type: object
                  required:
                    - time
                    - stores
                  properties:
                    time:
                      description: The time of the choice.
                      type: string
                      format: date-time
                    taken:
                      description: The data that the operator has chosen. Absent if the cluster has started empty.
                      type: object
                      required:
                        - storeName
                        - clusterId
                        - revision
                        - time
                        - since
                        - isRestored
                      properties:
                        storeName:
                          description: The RaftSnapshotStore with these data.
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        clusterId:
                          description: The ID of their history, or "unread".
                          type: string
                          maxLength: 128
                        revision:
                          description: Their last revision.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        time:
                          description: The time of their last backup.
                          type: string
                          format: date-time
                        since:
                          description: The time of the first backup of their history.
                          type: string
                          format: date-time
                        createdTime:
                          description: When the RaftCluster was created that had them.
                          type: string
                          format: date-time
                        isRestored:
                          description: Whether that cluster had its data from a restore.
                          type: boolean
                    stores:
                      description: Where the operator has looked.
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        description: A store that the operator has asked for backups of this cluster.
                        type: object
                        required:
                          - name
                        properties:
                          name:
                            description: The name of the RaftSnapshotStore.
                            type: string
                            minLength: 1
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          location:
                            description: Its bucket and prefix, or its volume, at the start.
                            type: string
                            maxLength: 1024
                          otherNames:
                            description: Other clusters of this namespace with backups there, if this one had none.
                            type: array
                            maxItems: 5
                            x-kubernetes-list-type: atomic
                            items:
                              type: string
                              maxLength: 253
                          message:
                            description: Why it gave no answer at the start.
                            type: string
                            maxLength: 512
                          answeredFor:
                            description: A hash of the spec with which it last answered.
                            type: string
                            maxLength: 64
                          answerTime:
                            description: The time of that answer.
                            type: string
                            format: date-time
                    missed:
                      description: Data that a store has shown since, and that this cluster lacks.
                      type: object
                      required:
                        - storeName
                        - clusterId
                        - revision
                        - time
                      properties:
                        storeName:
                          description: The RaftSnapshotStore with these data.
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        clusterId:
                          description: The ID of their history, or "unread".
                          type: string
                          maxLength: 128
                        revision:
                          description: Their last revision.
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 9007199254740991
                        time:
                          description: The time of their last backup.
                          type: string
                          format: date-time
                    acceptedUntil:
                      description: A user has accepted the loss of missed data up to this time.
                      type: string
                      format: date-time
                restoredFrom:
                  description: The archive that this cluster was restored from. It is set once a member has started from it.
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
                    revision:
                      description: The revision of the data in the archive.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
              default:
                observedGeneration: 0
