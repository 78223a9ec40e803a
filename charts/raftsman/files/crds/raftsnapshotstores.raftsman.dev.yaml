# Generated from src/api by `make generate`. Do not edit: change the schema and generate again.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: raftsnapshotstores.raftsman.dev
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
    helm.sh/resource-policy: keep
    raftsman.dev/extent: "516"
spec:
  group: raftsman.dev
  names:
    kind: RaftSnapshotStore
    listKind: RaftSnapshotStoreList
    plural: raftsnapshotstores
    singular: raftsnapshotstore
    shortNames:
      - rsstore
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
        - name: Ready
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].status
          description: Whether the store can be used.
        - name: Reason
          type: string
          jsonPath: .status.conditions[?(@.type=="Ready")].reason
          description: The reason for Ready.
        - name: Bucket
          type: string
          jsonPath: .spec.s3.bucket
          description: The bucket in S3.
        - name: Claim
          type: string
          jsonPath: .spec.volume.claimName
          description: The PersistentVolumeClaim.
        - name: Archives
          type: integer
          jsonPath: .status.archives.count
          description: The number of archives of this namespace in the store.
        - name: Newest
          type: date
          jsonPath: .status.archives.newestTime
          description: The time since the newest of these archives was taken.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
          description: The time since the object was created.
        - name: Size
          type: string
          jsonPath: .status.archives['size','bytes']
          description: The size of these archives and of archived changes.
          priority: 1
        - name: Endpoint
          type: string
          jsonPath: .spec.s3.endpoint
          description: The URL of the S3 server.
          priority: 1
        - name: Changes
          type: string
          jsonPath: .status.archives['changesSize','changesBytes']
          description: The size of archived changes.
          priority: 1
      schema:
        openAPIV3Schema:
          description: "A RaftSnapshotStore is a place for snapshots: a bucket in S3 or Google Cloud Storage, a container in Azure
            Blob Storage, or a volume. Each snapshot is stored as one file, its archive."
          type: object
          required:
            - spec
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && self.metadata.name.size() <= 63
              message: "metadata.name must have at most 63 lower-case letters, digits and hyphens: the name is also used as a label"
          properties:
            apiVersion:
              description: "The version of the schema of this object: raftsman.dev/v1alpha1."
              type: string
            kind:
              description: "The kind of this object: RaftSnapshotStore."
              type: string
            metadata:
              type: object
            spec:
              description: "Where archives are stored: exactly one of volume, s3, azure, gcs."
              type: object
              x-kubernetes-validations:
                - rule: "[has(self.volume), has(self.s3), has(self.azure), has(self.gcs)].exists_one(set, set)"
                  message: spec must have exactly one of volume, s3, azure, gcs
              properties:
                volume:
                  description: A volume in this Kubernetes cluster.
                  type: object
                  required:
                    - claimName
                  properties:
                    claimName:
                      description: The PersistentVolumeClaim for the archives, in this namespace.
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.volume.claimName must be the name of an object, as kubectl prints it: lower-case letters, digits, "-" and
                            "."'
                    path:
                      description: "The folder in the volume, such as raftsman/prod. Default: the root of the volume."
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9_-][A-Za-z0-9._=+-]*(/[A-Za-z0-9_-][A-Za-z0-9._=+-]*)*$')
                          message: spec.volume.path must be a path such as raftsman/prod, without a slash at either end. Names in it may have
                            letters, digits, "-", "_", ".", "=" and "+", and begin with a letter, a digit, "-" or "_"
                s3:
                  description: A bucket in S3, or in any server with its protocol.
                  type: object
                  required:
                    - bucket
                  properties:
                    bucket:
                      description: The name of the bucket. It must exist.
                      type: string
                      minLength: 1
                      maxLength: 255
                      x-kubernetes-validations:
                        - rule: "!self.matches(r'^[A-Za-z][A-Za-z0-9+.-]*://|^arn:')"
                          message: "spec.s3.bucket must be only the name of the bucket: put the URL of the server into spec.s3.endpoint, and a
                            path in the bucket into spec.s3.prefix"
                        - rule: "!self.matches(r'/')"
                          message: "spec.s3.bucket must be only the name of the bucket: put a path in the bucket into spec.s3.prefix"
                        - rule: self.matches(r'^[A-Za-z0-9._:/-]+$')
                          message: "spec.s3.bucket must be the name of a bucket: letters, digits, dots, hyphens and underscores"
                    prefix:
                      description: "A prefix for the keys of all archives, such as backups/prod, without a slash at either end. Default:
                        none."
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[^/\x00-\x1f]+(/[^/\x00-\x1f]+)*$')
                          message: spec.s3.prefix must be a path such as backups/prod, with single slashes, and without a slash at either end
                        - rule: "!self.matches(r'(^|/)[.][.]?(/|$)')"
                          message: spec.s3.prefix must have no part that is . or ..
                    endpoint:
                      description: "The URL of the server, such as https://s3.example.org:9000, without the bucket. Default: AWS, in the
                        region."
                      type: string
                      minLength: 1
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.matches(r'^https?://[^\s/?#@]+(/[^\s?#]*)?$')
                          message: spec.s3.endpoint must be a URL that begins with https:// or http://, such as https://s3.example.org:9000,
                            without credentials or a query
                    region:
                      description: "The region of the bucket, such as eu-central-1. Default: us-east-1."
                      type: string
                      minLength: 1
                      maxLength: 64
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[A-Za-z0-9-]+$')
                          message: spec.s3.region must be the short name of a region, such as eu-central-1
                      default: us-east-1
                    forcePathStyle:
                      description: "Whether requests have the bucket in the path of the URL, not in the host name. Most servers other than AWS
                        need true. Default: false."
                      type: boolean
                      default: false
                    credentialsSecret:
                      description: "The credentials for the bucket. Default: the cloud identity of the pods."
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The name of the Secret, in this namespace.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.s3.credentialsSecret.name must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        accessKeyIdKey:
                          description: "The key in the Secret that has the access key ID. Default: AWS_ACCESS_KEY_ID."
                          type: string
                          minLength: 1
                          maxLength: 253
                          default: AWS_ACCESS_KEY_ID
                          x-kubernetes-validations:
                            - rule: self.matches('^[-.\\w]+$')
                              message: 'spec.s3.credentialsSecret.accessKeyIdKey must be the name of a key, as kubectl describe prints it: letters,
                                digits, "-", "_" and "."'
                        secretAccessKeyKey:
                          description: "The key in the Secret that has the secret access key. Default: AWS_SECRET_ACCESS_KEY."
                          type: string
                          minLength: 1
                          maxLength: 253
                          default: AWS_SECRET_ACCESS_KEY
                          x-kubernetes-validations:
                            - rule: self.matches('^[-.\\w]+$')
                              message: 'spec.s3.credentialsSecret.secretAccessKeyKey must be the name of a key, as kubectl describe prints it:
                                letters, digits, "-", "_" and "."'
                        sessionTokenKey:
                          description: "The key in the Secret that has a session token, as temporary credentials do. Renew them before they
                            expire. Default: none."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[-.\\w]+$')
                              message: 'spec.s3.credentialsSecret.sessionTokenKey must be the name of a key, as kubectl describe prints it: letters,
                                digits, "-", "_" and "."'
                    ca:
                      description: "The private CA of the server's certificate: exactly one of configMap and secret. It is trusted in addition
                        to public CAs. Default: only public CAs."
                      type: object
                      x-kubernetes-validations:
                        - rule: "[has(self.configMap), has(self.secret)].exists_one(set, set)"
                          message: spec.s3.ca must have exactly one of configMap, secret
                      properties:
                        configMap:
                          description: A ConfigMap with CA certificates in PEM format.
                          type: object
                          required:
                            - name
                          properties:
                            name:
                              description: The name of the ConfigMap, in this namespace.
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'spec.s3.ca.configMap.name must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                                    and "."'
                            key:
                              description: "The key in the ConfigMap that has the certificates. Default: ca.crt."
                              type: string
                              minLength: 1
                              maxLength: 253
                              default: ca.crt
                              x-kubernetes-validations:
                                - rule: self.matches('^[-.\\w]+$')
                                  message: 'spec.s3.ca.configMap.key must be the name of a key, as kubectl describe prints it: letters, digits, "-", "_"
                                    and "."'
                        secret:
                          description: A Secret with CA certificates in PEM format.
                          type: object
                          required:
                            - name
                          properties:
                            name:
                              description: The name of the Secret, in this namespace.
                              type: string
                              minLength: 1
                              maxLength: 253
                              x-kubernetes-validations:
                                - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                  message: 'spec.s3.ca.secret.name must be the name of an object, as kubectl prints it: lower-case letters, digits, "-"
                                    and "."'
                            key:
                              description: "The key in the Secret that has the certificates. Default: ca.crt."
                              type: string
                              minLength: 1
                              maxLength: 253
                              default: ca.crt
                              x-kubernetes-validations:
                                - rule: self.matches('^[-.\\w]+$')
                                  message: 'spec.s3.ca.secret.key must be the name of a key, as kubectl describe prints it: letters, digits, "-", "_" and
                                    "."'
                    proxy:
                      description: "A proxy on the way to the server. Default: the environment variables HTTPS_PROXY, HTTP_PROXY and NO_PROXY
                        of the operator and of the pods."
                      type: object
                      required:
                        - url
                      properties:
                        url:
                          description: The URL of the proxy, such as http://proxy.example.org:3128. All who may read the store see it, so set
                            HTTPS_PROXY from a Secret if it needs a password.
                          type: string
                          minLength: 8
                          maxLength: 1024
                          x-kubernetes-validations:
                            - rule: self.matches(r'^https?://[^\s/?#]+/?$')
                              message: spec.s3.proxy.url must be a URL that begins with http:// or https://, without a path, such as
                                http://proxy.example.org:3128
                        noProxy:
                          description: "Servers to connect to directly, without the proxy: hosts, domains with all hosts in them, addresses, and
                            address ranges such as 10.0.0.0/8."
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: set
                          items:
                            type: string
                            minLength: 1
                            maxLength: 253
                    encryption:
                      description: "Server-side encryption, which each upload requests. Set it only if the bucket's policy requires that. The
                        parts of a large archive lack the header, so use StringNotEqualsIfExists in that policy, and
                        turn on the bucket's default encryption. SSE-C is not supported. Default: the bucket's own
                        settings."
                      type: object
                      x-kubernetes-validations:
                        - rule: self.algorithm != 'AES256' || !has(self.kmsKeyId)
                          message: spec.s3.encryption.kmsKeyId needs algorithm aws:kms or aws:kms:dsse
                          fieldPath: .kmsKeyId
                        - rule: self.algorithm == 'aws:kms' || !has(self.bucketKey)
                          message: spec.s3.encryption.bucketKey needs algorithm aws:kms
                          fieldPath: .bucketKey
                      required:
                        - algorithm
                      properties:
                        algorithm:
                          description: "How the server encrypts archives. AES256: with the server's own keys. aws:kms: with a key in AWS KMS.
                            aws:kms:dsse: twice, with a key in AWS KMS."
                          type: string
                          enum:
                            - AES256
                            - aws:kms
                            - aws:kms:dsse
                        kmsKeyId:
                          description: "The ID, ARN or alias of the KMS key. Default: the account's key for S3."
                          type: string
                          minLength: 1
                          maxLength: 2048
                        bucketKey:
                          description: "Whether to use an S3 Bucket Key, which needs fewer requests to KMS. Default: the bucket's own setting."
                          type: boolean
                azure:
                  description: A container in Azure Blob Storage.
                  type: object
                  required:
                    - container
                  properties:
                    account:
                      description: "The name of the storage account. Default: the one in endpoint, or in AZURE_STORAGE_ACCOUNT or the
                        connection string of the Secret."
                      type: string
                      minLength: 3
                      maxLength: 24
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9]+$')
                          message: "spec.azure.account must be the name of a storage account: lower-case letters and digits"
                    container:
                      description: The name of the container. It must exist.
                      type: string
                      minLength: 3
                      maxLength: 63
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9](-?[a-z0-9])*$')
                          message: 'spec.azure.container must be the name of a container, without a URL or a folder: lower-case letters, digits
                            and single "-"'
                    prefix:
                      description: "A prefix for the names of all blobs, such as backups/prod, without a slash at either end. Default: none."
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9_-][A-Za-z0-9._=+-]*(/[A-Za-z0-9_-][A-Za-z0-9._=+-]*)*$')
                          message: spec.azure.prefix must be a path such as raftsman/prod, without a slash at either end. Names in it may have
                            letters, digits, "-", "_", ".", "=" and "+", and begin with a letter, a digit, "-" or "_"
                    endpoint:
                      description: "The URL of the Blob service, such as https://ACCOUNT.blob.core.usgovcloudapi.net. For an emulator it ends
                        with the name of the account. Default: https://ACCOUNT.blob.core.windows.net."
                      type: string
                      minLength: 8
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.matches('^https?://[^\\s/?#@]+(/[^\\s?#]*)?$')
                          message: spec.azure.endpoint must be a URL that begins with https:// or http://, without a user, a password or
                            parameters
                    credentialsSecret:
                      description: "The credentials for the container. Default: the workload identity of the pods."
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The name of the Secret, in this namespace. It has one of the keys AZURE_STORAGE_KEY,
                            AZURE_STORAGE_SAS_TOKEN and AZURE_STORAGE_CONNECTION_STRING, and optionally
                            AZURE_STORAGE_ACCOUNT.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.azure.credentialsSecret.name must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                gcs:
                  description: A bucket in Google Cloud Storage.
                  type: object
                  required:
                    - bucket
                  properties:
                    bucket:
                      description: The name of the bucket. It must exist.
                      type: string
                      minLength: 3
                      maxLength: 222
                      x-kubernetes-validations:
                        - rule: self.matches(r'^[a-z0-9][a-z0-9._-]*[a-z0-9]$')
                          message: 'spec.gcs.bucket must be the name of a bucket, without gs:// or a folder: lower-case letters, digits, "-", "_"
                            and "."'
                    prefix:
                      description: "A prefix for the names of all objects, such as backups/prod, without a slash at either end. Default:
                        none."
                      type: string
                      minLength: 1
                      maxLength: 512
                      x-kubernetes-validations:
                        - rule: self.matches('^[A-Za-z0-9_-][A-Za-z0-9._=+-]*(/[A-Za-z0-9_-][A-Za-z0-9._=+-]*)*$')
                          message: spec.gcs.prefix must be a path such as raftsman/prod, without a slash at either end. Names in it may have
                            letters, digits, "-", "_", ".", "=" and "+", and begin with a letter, a digit, "-" or "_"
                    endpoint:
                      description: "The URL of the service, for a private endpoint, another Google cloud or an emulator. Default:
                        https://storage.googleapis.com."
                      type: string
                      minLength: 8
                      maxLength: 1024
                      x-kubernetes-validations:
                        - rule: self.matches('^https?://[^\\s/?#@]+(/[^\\s?#]*)?$')
                          message: spec.gcs.endpoint must be a URL that begins with https:// or http://, without a user, a password or parameters
                    credentialsSecret:
                      description: "The credentials for the bucket. Default: the workload identity of the pods."
                      type: object
                      required:
                        - name
                      properties:
                        name:
                          description: The name of the Secret, in this namespace.
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                              message: 'spec.gcs.credentialsSecret.name must be the name of an object, as kubectl prints it: lower-case letters,
                                digits, "-" and "."'
                        key:
                          description: "The key in the Secret that has the JSON key file of a service account. Default: key.json."
                          type: string
                          minLength: 1
                          maxLength: 253
                          default: key.json
                          x-kubernetes-validations:
                            - rule: self.matches('^[-.\\w]+$')
                              message: 'spec.gcs.credentialsSecret.key must be the name of a key, as kubectl describe prints it: letters, digits, "-",
                                "_" and "."'
                archives:
                  description: "Which archives can be restored from this store, if several namespaces share a bucket or volume.
                    AnyNamespace: all. OwnNamespace: only archives that were taken in this namespace. Their keys begin
                    with its name. Default: AnyNamespace."
                  type: string
                  enum:
                    - AnyNamespace
                    - OwnNamespace
                  default: AnyNamespace
                compression:
                  description: "The compression of new archives. Gzip: HashiCorp's programs can read them too. Zstd: faster. Existing
                    archives can be restored either way. Default: Zstd, but Gzip for Vault, Nomad and Consul."
                  type: string
                  enum:
                    - Gzip
                    - Zstd
                encryption:
                  description: "Encryption of archives before they are uploaded. An archive whose key is lost cannot be restored: save the
                    Secret outside this Kubernetes cluster. Default: no encryption."
                  type: object
                  required:
                    - secretName
                  properties:
                    secretName:
                      description: "The Secret with the encryption keys, in this namespace. Each entry is one key: its name is the ID of the
                        key, and its value is 32 bytes, raw or in Base64 or hex."
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                          message: 'spec.encryption.secretName must be the name of an object, as kubectl prints it: lower-case letters, digits,
                            "-" and "."'
                    keyId:
                      description: "The ID of the key for new archives. Existing archives still open with their own key. Default: the only key
                        in the Secret."
                      type: string
                      minLength: 1
                      maxLength: 253
                      x-kubernetes-validations:
                        - rule: self.matches('^[-.\\w]+$')
                          message: 'spec.encryption.keyId must be the name of a key, as kubectl describe prints it: letters, digits, "-", "_" and
                            "."'
                earlierArchives:
                  description: "What to do with archives of this namespace that are older than this RaftSnapshotStore, for example after
                    the loss of a Kubernetes cluster. Kept: the newest 500 of each cluster, and 2,000 in all, get a
                    RaftSnapshot again. Their archives are never deleted, because the old Kubernetes cluster may still
                    need them. Archived changes from that time stay too. Owned: as Kept, but retention and the
                    annotation raftsman.dev/expired delete such archives, and changes expire by keepDays. Choose this if
                    the old Kubernetes cluster is gone for good. It does not cover a bucket or prefix that you set
                    later. Ignored: they get no RaftSnapshots. Default: Kept."
                  type: string
                  enum:
                    - Kept
                    - Owned
                    - Ignored
                readOnly:
                  description: "If true, Raftsman neither writes nor deletes in this store, and policies that would write to it rest.
                    Restores work as usual. Jobs that have begun finish, except the one for changes. Use it to rehearse
                    a rebuild with the backups of production. Default: false."
                  type: boolean
                podTemplate:
                  description: "Extra settings for the pods of Jobs that use this store, such as resources or a ServiceAccount with a
                    cloud identity. These are merged with podTemplate of the RaftCluster: maps are merged, lists are
                    replaced. A Job that restores a moment unpacks the data in /tmp, on the disk of its node: mount a
                    volume there if that is too small. The pod of a copy gets the settings of both stores, and those of
                    the second win."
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
                  description: Labels and annotations for every object that Raftsman makes for this store, such as Jobs, snapshots and
                    restore tests. A change reaches the existing objects, and restarts no member. For the same key, the
                    store wins over the cluster, and podTemplate.metadata and clientService win over both. On claims and
                    Secrets, the field takes over a key that you had set by hand. Existing Jobs keep an entry that you
                    remove. Keys of Raftsman, Argo CD, Flux and Velero are refused.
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
            status:
              description: The last known state of the store.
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
                reachedGeneration:
                  description: The metadata.generation that had reached its bucket or claim before the store failed. If that place is then
                    not found, its archives count as missing.
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                accessMode:
                  description: "For a volume: which pods can mount its claim together. ReadWriteMany: all. ReadWriteOnce: those of one
                    node. ReadWriteOncePod: only one."
                  type: string
                  enum:
                    - ReadWriteMany
                    - ReadWriteOnce
                    - ReadWriteOncePod
                trial:
                  description: How the server behaved with three test objects, after the last change of the store or its Secrets. Absent
                    for a volume.
                  type: object
                  required:
                    - id
                  properties:
                    id:
                      description: A hash of the spec and the credentials that were tried.
                      type: string
                      maxLength: 64
                    lists:
                      description: Whether a list has the objects that were just written.
                      type: boolean
                    ranges:
                      description: Whether the server sends a part of an object, so that a broken download can continue.
                      type: boolean
                    writeOnce:
                      description: Whether the server refuses to replace an object that must be new.
                      type: boolean
                    keepsVersions:
                      description: True if a bucket of S3 keeps deleted objects as versions.
                      type: boolean
                    fault:
                      description: "Saves: a request that every snapshot needs has failed. LargeSaves: an upload in parts has failed.
                        Unfinished: that upload was too slow, or broke off."
                      type: string
                      enum:
                        - Saves
                        - LargeSaves
                        - Unfinished
                    message:
                      description: The error behind the fault, or why the trial has no result, such as a missing right.
                      type: string
                      maxLength: 1024
                triedKeys:
                  description: The encryption keys that were last tried on the archives.
                  type: object
                  required:
                    - version
                  properties:
                    version:
                      description: A hash of the name and the version of the Secret.
                      type: string
                      maxLength: 64
                    entries:
                      description: The first 100 entries of the Secret. Absent if it does not exist.
                      type: array
                      maxItems: 100
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 253
                    untilTime:
                      description: The archives of RaftSnapshots that were complete at this time are not read again for this version.
                      type: string
                      format: date-time
                archives:
                  description: The archives of this namespace in the store. Archives that other programs write or delete are noticed at
                    the next count.
                  type: object
                  required:
                    - count
                    - bytes
                  properties:
                    count:
                      description: The number of archives.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    bytes:
                      description: The total size of the archives and the archived changes, in bytes.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    changesBytes:
                      description: The part of that size that archived changes take. It is updated when it is off by 5 % and by 64 KiB.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    size:
                      description: The field bytes for people, such as 12.5 MiB.
                      type: string
                      maxLength: 32
                    changesSize:
                      description: The field changesBytes for people, such as 12.5 MiB.
                      type: string
                      maxLength: 32
                    newestTime:
                      description: The time when the newest archive was taken.
                      type: string
                      format: date-time
                earlierArchives:
                  description: "Whether archives that are older than this RaftSnapshotStore got their RaftSnapshots back. Awaited: not
                    yet. Returned: yes. Empty: they get none."
                  type: string
                  enum:
                    - Awaited
                    - Returned
                earlierSearch:
                  description: The last search for archives that are older than this RaftSnapshotStore.
                  type: object
                  required:
                    - place
                  properties:
                    place:
                      description: A hash of the place. Another place is searched again.
                      type: string
                      maxLength: 64
                    request:
                      description: A hash of the annotation raftsman.dev/find-archives.
                      type: string
                      maxLength: 64
                    owned:
                      description: Whether spec.earlierArchives was Owned.
                      type: boolean
                    moved:
                      description: The place has changed after Owned was set, so the archives that were found are kept.
                      type: boolean
                    left:
                      description: The number of archives that further Jobs have yet to report.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                records:
                  description: The list by which the operator notices that RaftSnapshots were restored to an earlier time.
                  type: object
                  required:
                    - since
                  properties:
                    since:
                      description: The list has every RaftSnapshot that was created at this time or later.
                      type: string
                      format: date-time
                    seen:
                      description: The recent RaftSnapshots of this store, including deleted ones.
                      type: array
                      maxItems: 256
                      x-kubernetes-list-type: atomic
                      items:
                        description: A RaftSnapshot.
                        type: object
                        required:
                          - id
                          - time
                        properties:
                          id:
                            description: The eight digits that end the key of its archive.
                            type: string
                            maxLength: 8
                          time:
                            description: When it was created.
                            type: string
                            format: date-time
                    doubted:
                      description: The RaftSnapshots that a restore has brought back, and whose archives have not been seen since.
                      type: array
                      maxItems: 2000
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 8
                unrecorded:
                  description: Archives without a RaftSnapshot, as of the last count, for up to 20 clusters.
                  type: array
                  maxItems: 20
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - clusterName
                  items:
                    description: The archives under one cluster's name that have no RaftSnapshot.
                    type: object
                    required:
                      - clusterName
                      - earlier
                    properties:
                      clusterName:
                        description: The name of the cluster.
                        type: string
                        maxLength: 253
                      earlier:
                        description: The number of those that are older than this RaftSnapshotStore. No retention deletes them.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      newer:
                        description: The number of the others, such as those whose RaftSnapshots you have deleted. No retention deletes them.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      otherWriter:
                        description: Another cluster with this name that has written here while this one existed.
                        type: object
                        required:
                          - clusterId
                          - time
                        properties:
                          clusterId:
                            description: The ID of that cluster.
                            type: string
                            maxLength: 64
                          time:
                            description: The time of its newest snapshot.
                            type: string
                            format: date-time
                earlierChanges:
                  description: The clusters whose archived changes go on after their newest earlier archive, as found when this
                    RaftSnapshotStore was new. A RaftRestore with spec.source.moment.last restores them.
                  type: array
                  maxItems: 1000
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys:
                    - clusterName
                  items:
                    description: How far the archived changes of a cluster go.
                    type: object
                    required:
                      - clusterName
                      - revision
                    properties:
                      clusterName:
                        description: The name of the cluster.
                        type: string
                        maxLength: 253
                      revision:
                        description: The newest revision that can be restored.
                        type: integer
                        format: int64
                        minimum: 0
                        maximum: 9007199254740991
                      safeUntil:
                        description: All writes until this time are in the store.
                        type: string
                        format: date-time
              default:
                observedGeneration: 0
