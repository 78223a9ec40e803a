apiVersion: batch/v1
kind: Job
metadata:
  name: c-archive-be4e53
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: c
    app.kubernetes.io/component: restore
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: c
    app.kubernetes.io/version: VERSION
    raftsman.dev/archive-server: c-archive-be4e53
    raftsman.dev/restore: r
    velero.io/exclude-from-backup: "true"
  annotations:
    raftsman.dev/store: s
    raftsman.dev/next-resources: '[{"requests":{"cpu":"100m","memory":"128Mi"},"limits":{"memory":"512Mi"}},{"requests":{"cpu":"100m","memory":"128Mi"}},{}]'
    raftsman.dev/runs: 6ed0e9286c20ddf2
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftRestore
      name: r
      uid: uid-of-r
      controller: true
      blockOwnerDeletion: true
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 7200
  podFailurePolicy:
    rules:
      - action: FailJob
        onExitCodes:
          containerName: job
          operator: In
          values:
            - 2
            - 3
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: "True"
  template:
    metadata:
      labels:
        app.kubernetes.io/name: raftsman
        app.kubernetes.io/instance: c
        app.kubernetes.io/component: restore
        app.kubernetes.io/part-of: raftsman
        app.kubernetes.io/managed-by: raftsman
        raftsman.dev/cluster: c
        raftsman.dev/archive-server: c-archive-be4e53
        raftsman.dev/restore: r
        velero.io/exclude-from-backup: "true"
      annotations:
        karpenter.sh/do-not-disrupt: "true"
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
      restartPolicy: Never
      containers:
        - name: job
          image: raftsman:test
          imagePullPolicy: IfNotPresent
          args:
            - job
            - serve
            - '{"key":"default/c/n.snap","changes":{"folder":"default.changes/c/cafe/","until":40},"accessDir":"/etc/raftsman/access"}'
          env:
            - name: RAFTSMAN_STORE
              value: '{"volume":{"claimName":"archives","path":"raftsman"}}'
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
            - name: archive
              containerPort: 6443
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
            - name: store
              mountPath: /store
              readOnly: true
            - name: job-access
              mountPath: /etc/raftsman/access
              readOnly: true
          readinessProbe:
            tcpSocket:
              port: 6443
            periodSeconds: 1
            failureThreshold: 10
      volumes:
        - name: job-tmp
          emptyDir: {}
        - name: store
          persistentVolumeClaim:
            claimName: archives
        - name: job-access
          secret:
            secretName: c-archive-be4e53
  ttlSecondsAfterFinished: 120
---
apiVersion: v1
kind: Service
metadata:
  name: c-archive-be4e53
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: c
    app.kubernetes.io/component: restore
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: c
    app.kubernetes.io/version: VERSION
    raftsman.dev/archive-server: c-archive-be4e53
    velero.io/exclude-from-backup: "true"
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftRestore
      name: r
      uid: uid-of-r
      controller: true
      blockOwnerDeletion: true
spec:
  selector:
    raftsman.dev/archive-server: c-archive-be4e53
  ports:
    - name: tls
      port: 6443
      protocol: TCP
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: c-archive-be4e53
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: c
    app.kubernetes.io/component: restore
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: c
    app.kubernetes.io/version: VERSION
    raftsman.dev/archive-server: c-archive-be4e53
    velero.io/exclude-from-backup: "true"
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftRestore
      name: r
      uid: uid-of-r
      controller: true
      blockOwnerDeletion: true
spec:
  podSelector:
    matchLabels:
      raftsman.dev/archive-server: c-archive-be4e53
  policyTypes:
    - Ingress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: raftsman
              app.kubernetes.io/instance: c
              app.kubernetes.io/component: member
      ports:
        - protocol: TCP
          port: 6443
---
env:
  - name: RAFTSMAN_STORE
    value: '{"s3":{"bucket":"restore","endpoint":"https://c-archive-be4e53.default.svc:6443","region":"local","forcePathStyle":true,"ca":{"secret":{"name":"c-archive-be4e53","key":"ca.crt"}}},"encryption":{"secretName":"keys"}}'
  - name: AWS_ACCESS_KEY_ID
    value: member
  - name: AWS_SECRET_ACCESS_KEY
    value: unused
  - name: AWS_SESSION_TOKEN
    valueFrom:
      secretKeyRef:
        name: c-archive-be4e53
        key: token
  - name: NO_PROXY
    value: "*"
volumes:
  - name: store-ca
    secret:
      secretName: c-archive-be4e53
      items:
        - key: ca.crt
          path: ca.crt
      optional: true
  - name: store-keys
    secret:
      secretName: keys
      optional: true
