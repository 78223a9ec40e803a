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
  replicas: 3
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
        app.kubernetes.io/name: raftsman
        app.kubernetes.io/instance: demo
        app.kubernetes.io/component: member
        app.kubernetes.io/part-of: raftsman
        app.kubernetes.io/managed-by: raftsman
        raftsman.dev/cluster: demo
      annotations:
        raftsman.dev/runs: a65895bb7311c84e
        raftsman.dev/asked: "1871e53053085710"
        raftsman.dev/image: quay.io/coreos/etcd:v3.5.35
        raftsman.dev/restore-template: a67610181c7e7c3f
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
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          nodeTaintsPolicy: Honor
      initContainers:
        - name: prepare
          image: raftsman:test
          args:
            - job
            - prepare
            - --data-dir=/var/lib/raftsman/etcd
            - --metrics=$(POD_NAME).demo-peers.default.svc:2381
            - --key=default/c/n.snap
            - --checksum=sha-256=q6urq6urq6urq6urq6urq6urq6urq6urq6urq6urq6s=
            - --token=default-demo-uid
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: RAFTSMAN_INITIAL_CLUSTER_STATE
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: initial-cluster-state
            - name: RAFTSMAN_JOINING
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: joining
            - name: RAFTSMAN_INITIAL_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: initial-cluster
            - name: RAFTSMAN_FIRST_INDEX
              value: "179530560000000"
            - name: MALLOC_MMAP_THRESHOLD_
              value: "8388608"
            - name: MALLOC_TRIM_THRESHOLD_
              value: "33554432"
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
            requests:
              cpu: 100m
              memory: 128Mi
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
      containers:
        - name: member
          image: quay.io/coreos/etcd:v3.5.35
          command:
            - /usr/local/bin/etcd
          args:
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/raftsman/etcd
            - --listen-client-urls=https://0.0.0.0:2379
            - --advertise-client-urls=https://$(POD_NAME).demo-peers.default.svc:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --initial-advertise-peer-urls=https://$(POD_NAME).demo-peers.default.svc:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --initial-cluster-token=default-demo-uid
            - --heartbeat-interval=100
            - --election-timeout=1000
            - --quota-backend-bytes=4294967296
            - --logger=zap
            - --log-outputs=stderr
            - --cert-file=/etc/raftsman/tls/server/tls.crt
            - --key-file=/etc/raftsman/tls/server/tls.key
            - --trusted-ca-file=/etc/raftsman/tls/server/ca.crt
            - --client-cert-auth=true
            - --peer-cert-file=/etc/raftsman/tls/peer/tls.crt
            - --peer-key-file=/etc/raftsman/tls/peer/tls.key
            - --peer-trusted-ca-file=/etc/raftsman/tls/peer/ca.crt
            - --peer-client-cert-auth=true
            - --experimental-peer-skip-client-san-verification=true
            - --experimental-compact-hash-check-enabled=true
            - --max-request-bytes=2097152
            - --snapshot-count=5000
            - --experimental-snapshot-catchup-entries=5000
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  apiVersion: v1
                  fieldPath: metadata.name
            - name: ETCD_INITIAL_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: initial-cluster
            - name: ETCD_INITIAL_CLUSTER_STATE
              valueFrom:
                configMapKeyRef:
                  name: demo-config
                  key: initial-cluster-state
            - name: GOTRACEBACK
              value: none
            - name: NO_PROXY
              value: "*"
            - name: no_proxy
              value: "*"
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
            failureThreshold: 72
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
              scheme: HTTP
            periodSeconds: 1
            failureThreshold: 3
            timeoutSeconds: 2
          lifecycle:
            preStop:
              sleep:
                seconds: 1
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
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
            - name: certificates
              mountPath: /etc/raftsman/tls
              readOnly: true
            - name: raftsman-variables
              mountPath: /var/run/raftsman-variables
              readOnly: true
      volumes:
        - name: certificates
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: demo-server-tls
                  items:
                    - key: tls.crt
                      path: server/tls.crt
                    - key: tls.key
                      path: server/tls.key
                    - key: ca.crt
                      path: server/ca.crt
              - secret:
                  name: demo-peer-tls
                  items:
                    - key: tls.crt
                      path: peer/tls.crt
                    - key: tls.key
                      path: peer/tls.key
                    - key: ca.crt
                      path: peer/ca.crt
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
