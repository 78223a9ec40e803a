apiVersion: v1
kind: ConfigMap
metadata:
  name: demo-config
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: demo
    app.kubernetes.io/version: VERSION
  annotations:
    raftsman.dev/cluster-token: default-demo-uid
    raftsman.dev/asked: 2713fb6c1a6ef836
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      name: demo
      uid: uid-of-demo
      controller: true
      blockOwnerDeletion: true
data:
  initial-cluster-state: new
  initial-cluster: demo-0=http://demo-0.demo-peers.default.svc:2380
  joining: ""
---
apiVersion: v1
kind: Service
metadata:
  name: demo-peers
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: demo
    app.kubernetes.io/version: VERSION
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      name: demo
      uid: uid-of-demo
      controller: true
      blockOwnerDeletion: true
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    raftsman.dev/cluster: demo
  ports:
    - name: client
      port: 2379
      targetPort: client
      protocol: TCP
    - name: peer
      port: 2380
      targetPort: peer
      protocol: TCP
    - name: metrics
      port: 2381
      targetPort: metrics
      protocol: TCP
---
apiVersion: v1
kind: Service
metadata:
  name: demo-client
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: demo
    app.kubernetes.io/version: VERSION
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      name: demo
      uid: uid-of-demo
      controller: true
      blockOwnerDeletion: true
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/managed-by: raftsman
  ports:
    - name: client
      port: 2379
      targetPort: client
      protocol: TCP
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: demo
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: demo
    app.kubernetes.io/version: VERSION
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      name: demo
      uid: uid-of-demo
      controller: true
      blockOwnerDeletion: true
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: raftsman
      app.kubernetes.io/instance: demo
      app.kubernetes.io/component: member
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: demo
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: demo
    app.kubernetes.io/version: VERSION
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      name: demo
      uid: uid-of-demo
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: raftsman
      app.kubernetes.io/instance: demo
      app.kubernetes.io/component: member
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: raftsman
              app.kubernetes.io/instance: demo
              app.kubernetes.io/component: member
      ports:
        - protocol: TCP
          port: 2380
    - from:
        - podSelector:
            matchLabels:
              raftsman.dev/cluster: demo
        - podSelector: {}
      ports:
        - protocol: TCP
          port: 2379
    - ports:
        - protocol: TCP
          port: 2381
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: demo
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: demo
    app.kubernetes.io/component: member
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: demo
    app.kubernetes.io/version: VERSION
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftCluster
      name: demo
      uid: uid-of-demo
      controller: true
      blockOwnerDeletion: true
spec:
  replicas: 1
  serviceName: demo-peers
  podManagementPolicy: Parallel
  updateStrategy:
    type: OnDelete
  persistentVolumeClaimRetentionPolicy:
    whenScaled: Retain
    whenDeleted: Retain
  revisionHistoryLimit: 3
  selector:
    matchLabels:
      raftsman.dev/cluster: demo
      app.kubernetes.io/component: member
  template:
    metadata:
      labels:
        team: a
        app.kubernetes.io/name: raftsman
        app.kubernetes.io/instance: demo
        app.kubernetes.io/component: member
        app.kubernetes.io/part-of: raftsman
        app.kubernetes.io/managed-by: raftsman
        raftsman.dev/cluster: demo
      annotations:
        note: x
        raftsman.dev/runs: 6928297ae6b13bf6
        raftsman.dev/asked: 2713fb6c1a6ef836
        raftsman.dev/image: raftsman:test
        raftsman.dev/restore-template: 58bdc755ecd5d18d
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 20
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: raftsman
                    app.kubernetes.io/instance: demo
                    app.kubernetes.io/component: member
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/name: raftsman
              app.kubernetes.io/instance: demo
              app.kubernetes.io/component: member
          maxSkew: 1
          topologyKey: zone
          whenUnsatisfiable: DoNotSchedule
      initContainers:
        - name: fetch
          image: raftsman:test
          args:
            - job
            - fetch
            - --key=default/c/n.snap
            - --output=/var/lib/raftsman/restore.tar.gz
            - --unless-exists=/var/lib/raftsman/member
            - --engine=Embedded
            - --checksum=sha-256=q6urq6urq6urq6urq6urq6urq6urq6urq6urq6urq6s=
          env:
            - name: RAFTSMAN_STORE
              value: '{"s3":{"bucket":"snaps","endpoint":"http://s3:9000","region":"us-east-1","forcePathStyle":false}}'
            - name: AWS_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef:
                  name: cred
                  key: AWS_ACCESS_KEY_ID
                  optional: true
            - name: AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  name: cred
                  key: AWS_SECRET_ACCESS_KEY
                  optional: true
            - name: RAFTSMAN_MADE_FOR_NAMESPACE
              value: default
            - name: RAFTSMAN_RUNS_IN_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
          ports:
            - name: progress
              containerPort: 8082
              protocol: TCP
          resources:
            limits:
              memory: 1Gi
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: File
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /var/lib/raftsman
      containers:
        - name: member
          image: raftsman:test
          args:
            - node
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/raftsman
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD_NAME).demo-peers.default.svc:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).demo-peers.default.svc:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --initial-cluster-token=default-demo-uid
            - --heartbeat-interval=100
            - --election-timeout=1000
            - --snapshot-count=8192
            - --snapshot-catchup-entries=10240
            - --snapshot-period=120s
            - --max-learners=2
            - --restore-archive=/var/lib/raftsman/restore.tar.gz
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: RAFTSMAN_INITIAL_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: initial-cluster
            - name: RAFTSMAN_INITIAL_CLUSTER_STATE
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: initial-cluster-state
            - name: UV_THREADPOOL_SIZE
              value: "8"
            - name: RAFTSMAN_RESTORE_ARCHIVE_ONCE
              value: "true"
            - name: RAFTSMAN_RESTORE_ARCHIVE_VERIFIED
              value: "true"
            - name: RAFTSMAN_MADE_FOR_NAMESPACE
              value: default
            - name: RAFTSMAN_RUNS_IN_NAMESPACE
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.namespace
          ports:
            - name: client
              containerPort: 2379
              protocol: TCP
            - name: peer
              containerPort: 2380
              protocol: TCP
            - name: metrics
              containerPort: 2381
              protocol: TCP
          startupProbe:
            httpGet:
              path: /livez
              port: metrics
              scheme: HTTP
            periodSeconds: 1
            failureThreshold: 1800
          livenessProbe:
            httpGet:
              path: /livez
              port: metrics
              scheme: HTTP
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
              scheme: HTTP
            periodSeconds: 1
            failureThreshold: 3
          lifecycle:
            preStop:
              sleep:
                seconds: 1
          resources:
            limits:
              memory: 1Gi
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /var/lib/raftsman
            - name: raftsman-variables
              mountPath: /var/run/raftsman-variables
              readOnly: true
      volumes:
        - name: raftsman-variables
          projected:
            sources:
              - configMap:
                  name: demo-config
                  optional: true
                  items:
                    - key: raftsman-variables
                      path: configMap-0
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/name: raftsman
          app.kubernetes.io/component: member
          app.kubernetes.io/part-of: raftsman
          app.kubernetes.io/managed-by: raftsman
          raftsman.dev/cluster: demo
        annotations:
          raftsman.dev/cluster-token: default-demo-uid
          argocd.argoproj.io/sync-options: Prune=false,Delete=false
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
