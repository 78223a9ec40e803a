# Generated from the schemas by `make generate`.
nameReference:
  - kind: Secret
    version: v1
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/managed/seedSecret
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/secrets/server
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/secrets/peer
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/secrets/client
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/secrets/operator
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/imagePullSecrets/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/env/valueFrom/secretKeyRef/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/envFrom/secretRef/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/volumes/secret/secretName
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/volumes/projected/sources/secret/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/volumes/csi/nodePublishSecretRef/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/external/secretNames
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/external/verification/unsealSecretName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/s3/credentialsSecret/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/s3/ca/secret/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/azure/credentialsSecret/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/gcs/credentialsSecret/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/encryption/secretName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/imagePullSecrets/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/env/valueFrom/secretKeyRef/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/envFrom/secretRef/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/volumes/secret/secretName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/volumes/projected/sources/secret/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/volumes/csi/nodePublishSecretRef/name
      - group: raftsman.dev
        kind: RaftSnapshotPolicy
        path: spec/heartbeat/secretName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/managed/seedSecret
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/secrets/server
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/secrets/peer
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/secrets/client
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/secrets/operator
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/imagePullSecrets/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/env/valueFrom/secretKeyRef/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/envFrom/secretRef/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/volumes/secret/secretName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/volumes/projected/sources/secret/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/volumes/csi/nodePublishSecretRef/name
  - kind: ConfigMap
    version: v1
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/env/valueFrom/configMapKeyRef/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/envFrom/configMapRef/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/volumes/configMap/name
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/volumes/projected/sources/configMap/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/s3/ca/configMap/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/env/valueFrom/configMapKeyRef/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/envFrom/configMapRef/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/volumes/configMap/name
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/volumes/projected/sources/configMap/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/env/valueFrom/configMapKeyRef/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/envFrom/configMapRef/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/volumes/configMap/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/volumes/projected/sources/configMap/name
  - kind: PersistentVolumeClaim
    version: v1
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/volumes/persistentVolumeClaim/claimName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/volume/claimName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/volumes/persistentVolumeClaim/claimName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/volumes/persistentVolumeClaim/claimName
  - kind: ServiceAccount
    version: v1
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/serviceAccountName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/serviceAccountName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/serviceAccountName
  - kind: StorageClass
    group: storage.k8s.io
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/storage/storageClassName
      - group: raftsman.dev
        kind: RaftSnapshotPolicy
        path: spec/verification/storage/storageClassName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/storage/storageClassName
  - kind: PriorityClass
    group: scheduling.k8s.io
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/priorityClassName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/priorityClassName
      - group: raftsman.dev
        kind: RaftSnapshotPolicy
        path: spec/verification/priorityClassName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/priorityClassName
  - kind: RuntimeClass
    group: node.k8s.io
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/podTemplate/runtimeClassName
      - group: raftsman.dev
        kind: RaftSnapshotStore
        path: spec/podTemplate/runtimeClassName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/podTemplate/runtimeClassName
  - kind: Issuer
    group: cert-manager.io
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/certManager/issuerRef/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/certManager/issuerRef/name
  - kind: ClusterIssuer
    group: cert-manager.io
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/tls/certManager/issuerRef/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/newCluster/spec/tls/certManager/issuerRef/name
  - kind: RaftCluster
    group: raftsman.dev
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftSnapshot
        path: spec/clusterName
      - group: raftsman.dev
        kind: RaftSnapshotPolicy
        path: spec/clusterName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/newest/clusterName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/moment/clusterName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/cluster/name
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/keys/clusterName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/objects/clusterName
      - group: raftsman.dev
        kind: RaftRecovery
        path: spec/clusterName
      - group: raftsman.dev
        kind: RaftCompaction
        path: spec/clusterName
      - group: raftsman.dev
        kind: RaftCompactionPolicy
        path: spec/clusterName
      - group: raftsman.dev
        kind: RaftClient
        path: spec/cluster
  - kind: RaftSnapshotStore
    group: raftsman.dev
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/bootstrap/restore/storeName
      - group: raftsman.dev
        kind: RaftCluster
        path: spec/autoRestore/storeName
      - group: raftsman.dev
        kind: RaftSnapshot
        path: spec/storeName
      - group: raftsman.dev
        kind: RaftSnapshotPolicy
        path: spec/storeName
      - group: raftsman.dev
        kind: RaftSnapshotPolicy
        path: spec/copies/storeName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/archive/storeName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/newest/storeName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/moment/storeName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/cluster/safetyStoreName
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/target/keys/safetyStoreName
  - kind: RaftSnapshot
    group: raftsman.dev
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftSnapshot
        path: spec/copyOf
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/snapshotName
  - kind: RaftRestore
    group: raftsman.dev
    fieldSpecs:
      - group: raftsman.dev
        kind: RaftRestore
        path: spec/source/undoOf
  - kind: RaftClient
    group: raftsman.dev
    fieldSpecs:
      - path: spec/volumes/secret/secretName
      - path: spec/volumes/projected/sources/secret/name
      - path: spec/containers/env/valueFrom/secretKeyRef/name
      - path: spec/containers/envFrom/secretRef/name
      - path: spec/initContainers/env/valueFrom/secretKeyRef/name
      - path: spec/initContainers/envFrom/secretRef/name
      - path: spec/template/spec/volumes/secret/secretName
      - path: spec/template/spec/volumes/projected/sources/secret/name
      - path: spec/template/spec/containers/env/valueFrom/secretKeyRef/name
      - path: spec/template/spec/containers/envFrom/secretRef/name
      - path: spec/template/spec/initContainers/env/valueFrom/secretKeyRef/name
      - path: spec/template/spec/initContainers/envFrom/secretRef/name
      - path: spec/jobTemplate/spec/template/spec/volumes/secret/secretName
      - path: spec/jobTemplate/spec/template/spec/volumes/projected/sources/secret/name
      - path: spec/jobTemplate/spec/template/spec/containers/env/valueFrom/secretKeyRef/name
      - path: spec/jobTemplate/spec/template/spec/containers/envFrom/secretRef/name
      - path: spec/jobTemplate/spec/template/spec/initContainers/env/valueFrom/secretKeyRef/name
      - path: spec/jobTemplate/spec/template/spec/initContainers/envFrom/secretRef/name
images:
  - kind: Deployment
    path: spec/template/metadata/annotations/raftsman.dev\/member-image
