# Replaces the data of staging's cluster `demo` with production's last moment, every night. Apply it in staging: see
# docs/recover/restore.md#every-night.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: clone
spec:
  schedule: "0 4 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The operator goes on without this pod, so a second try would order a second restore.
      backoffLimit: 0
      template:
        spec:
          serviceAccountName: clone
          restartPolicy: Never
          containers:
            - name: clone
              image: raftsman:dev # the operator's image
              args: [restore, demo, last, moment, --from-namespace=production, --store=backups, --yes]
              securityContext:
                runAsNonRoot: true
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                seccompProfile: {type: RuntimeDefault}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: clone
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: clone
rules:
  - apiGroups: [raftsman.dev]
    resources: [raftclusters, raftrestores, raftsnapshots, raftsnapshotpolicies, raftsnapshotstores]
    verbs: [get, list, watch]
  - apiGroups: [raftsman.dev]
    resources: [raftrestores]
    verbs: [create]
  - apiGroups: [raftsman.dev]
    resources: [raftclusters]
    resourceNames: [demo]
    verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: clone
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: clone}
subjects: [{kind: ServiceAccount, name: clone}]
