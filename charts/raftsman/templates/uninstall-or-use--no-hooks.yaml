{{- /* Removes the finalizers of RaftSnapshots. Without the operator, nothing else would, and a namespace with RaftSnapshots could not be
     deleted. The name of this file is advice: Helm prints it if the Job cannot run, for example because its image cannot be pulled. */ -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "raftsman.name" . }}-uninstall
  namespace: {{ include "raftsman.namespace" . }}
  {{- $labels := dict "app.kubernetes.io/component" "uninstall" "velero.io/exclude-from-backup" "true" }}
  {{- $hook := dict "helm.sh/hook" "pre-delete" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
  {{- include "raftsman.metadata" (dict "root" . "labels" $labels "annotations" $hook) | nindent 2 }}
spec:
  backoffLimit: 2
  # Includes the time to pull the image. The program itself ends after at most a minute.
  activeDeadlineSeconds: 90
  template:
    metadata:
      {{- include "raftsman.podMetadata" (dict "root" . "labels" $labels "annotations" (dict "karpenter.sh/do-not-disrupt" "true")) | nindent 6 }}
    spec:
      {{- include "raftsman.podSpec" (dict "root" . "spec" (include "raftsman.uninstallPod" .)) | nindent 6 }}

{{- define "raftsman.uninstallPod" -}}
restartPolicy: Never
{{- /* Pod affinity is only for the operator's own pods. */}}
{{- with (.Values.affinity).nodeAffinity | default ((.Values.pods).affinity).nodeAffinity }}
affinity:
  nodeAffinity:
    {{- toYaml . | nindent 4 }}
{{- end }}
containers:
  - name: uninstall
    {{- include "raftsman.container" (dict "root" . "env" (include "raftsman.env" .)) | nindent 4 }}
    args:
      - uninstall
      {{- include "raftsman.logging" . | trim | nindent 6 }}
      {{- include "raftsman.installation" . | nindent 6 }}
{{- end -}}
