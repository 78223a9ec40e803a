apiVersion: batch/v1
kind: Job
metadata:
  name: n-save
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: c
    app.kubernetes.io/component: snapshot
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: c
    app.kubernetes.io/version: VERSION
    raftsman.dev/snapshot: "n"
    velero.io/exclude-from-backup: "true"
  annotations:
    raftsman.dev/store: away
    raftsman.dev/next-resources: '[{"requests":{"cpu":"100m","memory":"128Mi"},"limits":{"cpu":"500m","memory":"512Mi"}},{"requests":{"cpu":"100m","memory":"128Mi"}},{}]'
    raftsman.dev/runs: 4187494a1f638fb0
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshot
      name: "n"
      uid: uid-of-n
      controller: true
      blockOwnerDeletion: true
spec:
  backoffLimit: 2
  activeDeadlineSeconds: 3600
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
        app.kubernetes.io/component: snapshot
        app.kubernetes.io/part-of: raftsman
        app.kubernetes.io/managed-by: raftsman
        raftsman.dev/cluster: c
        raftsman.dev/snapshot: "n"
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
            - copy
            - '{"from":"default/c/first-uid-of-f.snap","key":"default/c/n-uid-of-n.snap","checksum":"abababababababababababababababababababababababababababababababab","sizeBytes":4096,"record":{"store":"uid-of-away","time":"2026-11-22T00:00:00Z","copyOf":"default/c/first-uid-of-f.snap"}}'
          env:
            - name: SOURCE_RAFTSMAN_STORE_ROOT
              value: /source
            - name: SOURCE_RAFTSMAN_STORE
              value: '{"s3":{"bucket":"near","region":"us-east-1","forcePathStyle":false}}'
            - name: SOURCE_AWS_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef:
                  name: near
                  key: AWS_ACCESS_KEY_ID
            - name: SOURCE_AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  name: near
                  key: AWS_SECRET_ACCESS_KEY
            - name: TARGET_RAFTSMAN_STORE_ROOT
              value: /target
            - name: TARGET_RAFTSMAN_STORE
              value: '{"s3":{"bucket":"away","region":"us-east-1","forcePathStyle":false}}'
            - name: TARGET_AWS_ACCESS_KEY_ID
              valueFrom:
                secretKeyRef:
                  name: away
                  key: AWS_ACCESS_KEY_ID
            - name: TARGET_AWS_SECRET_ACCESS_KEY
              valueFrom:
                secretKeyRef:
                  name: away
                  key: AWS_SECRET_ACCESS_KEY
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
          terminationMessagePolicy: File
          resources:
            requests:
              cpu: 10m
              memory: 128Mi
            limits:
              cpu: 500m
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
      volumes:
        - name: job-tmp
          emptyDir: {}
