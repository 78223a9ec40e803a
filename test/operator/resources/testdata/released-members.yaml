# Pod templates of members as version 0.1.0 made them: what podTemplate says of them, and their own containers.
etcd:
  metadata:
    labels:
      app.kubernetes.io/name: raftsman
      app.kubernetes.io/instance: demo
      app.kubernetes.io/component: member
      app.kubernetes.io/part-of: raftsman
      app.kubernetes.io/managed-by: raftsman
      raftsman.dev/cluster: demo
    annotations:
      raftsman.dev/template: 7e73d4750473cf12
  spec:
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
    containers:
      - name: member
        image: quay.io/coreos/etcd:v3.6.8
        command:
          - /usr/local/bin/etcd
        args:
          - --name=$(POD_NAME)
          - --data-dir=/var/lib/raftsman/etcd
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
          - --max-learners=2
          - --logger=zap
          - --log-outputs=stderr
          - --feature-gates=CompactHashCheck=true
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
etcd with certificates:
  metadata:
    labels:
      app.kubernetes.io/name: raftsman
      app.kubernetes.io/instance: demo
      app.kubernetes.io/component: member
      app.kubernetes.io/part-of: raftsman
      app.kubernetes.io/managed-by: raftsman
      raftsman.dev/cluster: demo
    annotations:
      raftsman.dev/trust: a
      raftsman.dev/template: 3e23c8ecedf1338c
  spec:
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
    containers:
      - name: member
        image: quay.io/coreos/etcd:v3.5.26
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
          - --snapshot-count=8192
          - --experimental-snapshot-catchup-entries=10240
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
embedded of its own image, restored:
  metadata:
    labels:
      app.kubernetes.io/name: raftsman
      app.kubernetes.io/instance: demo
      app.kubernetes.io/component: member
      app.kubernetes.io/part-of: raftsman
      app.kubernetes.io/managed-by: raftsman
      raftsman.dev/cluster: demo
    annotations:
      raftsman.dev/template: cbaf3f38ef381069
      raftsman.dev/restore-template: b3423dd7499c1464
  spec:
    nodeSelector:
      disk: ssd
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
    containers:
      - name: member
        image: raftsman:0.1.0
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
