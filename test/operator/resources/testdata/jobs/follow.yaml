apiVersion: batch/v1
kind: Job
metadata:
  name: n-follow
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
    raftsman.dev/runs: 985ac15e9c46251f
  ownerReferences:
    - apiVersion: raftsman.dev/v1alpha1
      kind: RaftSnapshot
      name: "n"
      uid: uid-of-n
      controller: true
      blockOwnerDeletion: true
spec:
  backoffLimit: 2147483647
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
      restartPolicy: OnFailure
      containers:
        - name: job
          image: raftsman:test
          imagePullPolicy: IfNotPresent
          args:
            - job
            - follow
            - '{"clusters":[{"name":"c","prefix":"default.changes/c/","endpoints":["https://c:2379"],"everySeconds":10,"keepDays":7,"engine":"Embedded"}],"spool":"/spool"}'
          env:
            - name: RAFTSMAN_STORE
              value: '{"volume":{"claimName":"archives"}}'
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
            - name: store
              mountPath: /store
      volumes:
        - name: job-tmp
          emptyDir: {}
        - name: store
          persistentVolumeClaim:
            claimName: archives
