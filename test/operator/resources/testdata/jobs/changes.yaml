apiVersion: batch/v1
kind: Job
metadata:
  name: s-changes-2b2c6074
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: ""
    app.kubernetes.io/component: changes
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: ""
    app.kubernetes.io/version: VERSION
    raftsman.dev/changes: s
    changes.raftsman.dev/c: "true"
    changes.raftsman.dev/d: "true"
    velero.io/exclude-from-backup: "true"
  annotations:
    raftsman.dev/store: s
    raftsman.dev/next-resources: '[{"requests":{"cpu":"100m","memory":"128Mi"},"limits":{"memory":"512Mi"}},{"requests":{"cpu":"100m","memory":"128Mi"}},{}]'
    raftsman.dev/runs: 880c3902f023a373
    raftsman.dev/refusals: "0"
    raftsman.dev/began: "2026-11-22T02:14:00Z"
    raftsman.dev/clusters: c,d
    raftsman.dev/copies: away/1
    raftsman.dev/attempt: "0"
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshotStore
      name: s
      uid: uid-of-s
      controller: true
      blockOwnerDeletion: true
spec:
  backoffLimit: 2147483647
  template:
    metadata:
      labels:
        app.kubernetes.io/name: raftsman
        app.kubernetes.io/instance: ""
        app.kubernetes.io/component: changes
        app.kubernetes.io/part-of: raftsman
        app.kubernetes.io/managed-by: raftsman
        raftsman.dev/cluster: ""
        raftsman.dev/changes: s
        changes.raftsman.dev/c: "true"
        changes.raftsman.dev/d: "true"
        velero.io/exclude-from-backup: "true"
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict: "true"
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
      tolerations:
        - key: node.kubernetes.io/not-ready
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 20
        - key: node.kubernetes.io/unreachable
          operator: Exists
          effect: NoExecute
          tolerationSeconds: 20
      restartPolicy: OnFailure
      containers:
        - name: job
          image: raftsman:test
          imagePullPolicy: IfNotPresent
          args:
            - job
            - follow
            - '{"clusters":[{"name":"c","prefix":"default.changes/c/","engine":"Embedded","endpoints":["https://c-0.c-peers.default.svc:2379","https://c-1.c-peers.default.svc:2379","https://c-2.c-peers.default.svc:2379"],"tlsDirs":["/etc/raftsman/clusters/c/access/operator","/etc/raftsman/clusters/c/access/client"],"everySeconds":10,"keepDays":7,"lockDays":3,"keepsBefore":"2026-11-22T00:00:00Z","copies":[{"store":1,"keepDays":7,"lockDays":30,"keepsBefore":"2026-11-22T00:00:00Z"}]},{"name":"d","prefix":"default.changes/d/","engine":"Embedded","endpoints":["http://d-0.d-peers.default.svc:2379"],"rootPasswordFile":"/etc/raftsman/clusters/d/access/0/password","everySeconds":10,"keepDays":7,"keepsBefore":"2026-11-22T00:00:00Z"}],"spool":"/spool"}'
          env:
            - name: COPY1_RAFTSMAN_STORE_ROOT
              value: /copy1
            - name: COPY1_RAFTSMAN_STORE
              value: '{"s3":{"bucket":"away","region":"us-east-1","forcePathStyle":false}}'
            - name: COPY1_AWS_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef:
                  name: away
                  key: AWS_ACCESS_KEY_ID
                  optional: true
            - name: COPY1_AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  name: away
                  key: AWS_SECRET_ACCESS_KEY
                  optional: true
            - name: TARGET_RAFTSMAN_STORE_ROOT
              value: /target
            - name: TARGET_RAFTSMAN_STORE
              value: '{"volume":{"claimName":"archives"}}'
            - name: RAFTSMAN_KUBERNETES_CA
              valueFrom:
                configMapKeyRef:
                  name: kube-root-ca.crt
                  key: ca.crt
                  optional: true
            - name: MALLOC_MMAP_THRESHOLD_
              value: "16384"
            - name: MALLOC_TOP_PAD_
              value: "0"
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
          livenessProbe:
            httpGet:
              path: /progress
              port: progress
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 12
          terminationMessagePolicy: File
          resources:
            requests:
              cpu: 10m
              memory: 128Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: job-tmp
              mountPath: /tmp
            - name: target-store
              mountPath: /target/store
            - name: job-spool
              mountPath: /spool
            - name: job-cluster-0
              mountPath: /etc/raftsman/clusters/c/access
              readOnly: true
            - name: job-cluster-1
              mountPath: /etc/raftsman/clusters/d/access
              readOnly: true
      volumes:
        - name: job-tmp
          emptyDir: {}
        - name: target-store
          persistentVolumeClaim:
            claimName: archives
        - name: job-spool
          emptyDir: {}
        - name: job-cluster-0
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: c-operator-tls
                  items:
                    - key: tls.crt
                      path: operator/tls.crt
                    - key: tls.key
                      path: operator/tls.key
                    - key: ca.crt
                      path: operator/ca.crt
                  optional: true
              - secret:
                  name: c-client-tls
                  items:
                    - key: tls.crt
                      path: client/tls.crt
                    - key: tls.key
                      path: client/tls.key
                    - key: ca.crt
                      path: client/ca.crt
                  optional: true
        - name: job-cluster-1
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: d-root
                  optional: true
                  items:
                    - key: password
                      path: 0/password
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: s.changes
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: ""
    app.kubernetes.io/component: changes
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: ""
    app.kubernetes.io/version: VERSION
    raftsman.dev/changes: s
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshotStore
      name: s
      uid: uid-of-s
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      raftsman.dev/changes: s
  policyTypes:
    - Ingress
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: raftsman-system
          podSelector:
            matchLabels:
              app.kubernetes.io/name: raftsman
              app.kubernetes.io/component: operator
      ports:
        - protocol: TCP
          port: 8082
