apiVersion: batch/v1
kind: Job
metadata:
  name: n-note
  namespace: default
  labels:
    app.kubernetes.io/name: raftsman
    app.kubernetes.io/instance: c
    app.kubernetes.io/component: snapshot
    app.kubernetes.io/part-of: raftsman
    app.kubernetes.io/managed-by: raftsman
    raftsman.dev/cluster: c
    app.kubernetes.io/version: VERSION
    velero.io/exclude-from-backup: "true"
  annotations:
    raftsman.dev/store: s
    raftsman.dev/next-resources: '[{"requests":{"cpu":"100m","memory":"128Mi"},"limits":{"memory":"512Mi"}},{"requests":{"cpu":"100m","memory":"128Mi"}},{}]'
    raftsman.dev/runs: 146f98aca55adf37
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
            - note
            - '{"key":"a.snap","facts":{"version":1,"sizeBytes":1}}'
          env:
            - name: RAFTSMAN_STORE
              value: '{"volume":{"claimName":"archives"}}'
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
      volumes:
        - name: job-tmp
          emptyDir: {}
        - name: store
          persistentVolumeClaim:
            claimName: archives
