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
    raftsman.dev/store: s
    raftsman.dev/next-resources: '[{"requests":{"cpu":"100m","memory":"128Mi"},"limits":{"memory":"512Mi"}},{"requests":{"cpu":"100m","memory":"128Mi"}},{}]'
    raftsman.dev/runs: 11e2786721dd14f2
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
            - save
            - '{"key":"default/c/n-uid-of-n.snap","endpoints":["http://c-0.c-peers.default.svc:2379","http://c-1.c-peers.default.svc:2379","http://c-2.c-peers.default.svc:2379"],"engine":"Embedded","cluster":"c","once":true,"record":{"store":"uid-of-s","time":"2026-11-22T00:00:00Z"},"refuseOthers":"default/c/n-","rootPasswordFile":"/etc/raftsman/tls/0/password"}'
          env:
            - name: RAFTSMAN_STORE
              value: '{"s3":{"bucket":"snaps","region":"us-east-1","forcePathStyle":false}}'
            - name: MALLOC_MMAP_THRESHOLD_
              value: "8388608"
            - name: MALLOC_TRIM_THRESHOLD_
              value: "33554432"
            - name: RAFTSMAN_TEMPORARY_BYTES
              valueFrom:
                resourceFieldRef:
                  resource: limits.ephemeral-storage
            - name: RAFTSMAN_KUBERNETES_CA
              valueFrom:
                configMapKeyRef:
                  name: kube-root-ca.crt
                  key: ca.crt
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
      volumes:
        - name: job-tmp
          emptyDir: {}
        - name: certificates
          projected:
            defaultMode: 288
            sources:
              - secret:
                  name: c-root
                  optional: true
                  items:
                    - key: password
                      path: 0/password
