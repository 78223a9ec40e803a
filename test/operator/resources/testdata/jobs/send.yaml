apiVersion: batch/v1
kind: Job
metadata:
  name: n-send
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
    raftsman.dev/runs: 0b18043523e32af2
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshot
      name: "n"
      uid: uid-of-n
      controller: true
      blockOwnerDeletion: true
spec:
  backoffLimit: 0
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
        cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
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
            - send
            - '{"key":"a.snap","engine":"Vault","endpoints":["https://c:2379"],"login":{"role":"backup","tokenFile":"/etc/raftsman/tls/login-token"}}'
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
            - name: certificates
              mountPath: /etc/raftsman/tls
              readOnly: true
            - name: store
              mountPath: /store
              readOnly: true
      volumes:
        - name: job-tmp
          emptyDir: {}
        - name: certificates
          projected:
            defaultMode: 288
            sources:
              - serviceAccountToken:
                  audience: raftsman
                  path: login-token
        - name: store
          persistentVolumeClaim:
            claimName: archives
