{{- $name := include "raftsman-cluster.name" . }}
{{- $store := printf "%s-backups" $name }}
{{- $claim := printf "%s-archives" $name }}

{{- $restoresFrom := dict }}
{{- if kindIs "map" .Values.cluster.autoRestore }}
{{- $restoresFrom = dict "autoRestore" (dict "storeName" $store) }}
{{- end }}
{{- include "raftsman-cluster.object" (list $ "RaftCluster" $name .Values.cluster $restoresFrom) }}

{{- $place := .Values.store | default (dict "volume" (dict "claimName" $claim)) }}
{{- include "raftsman-cluster.object" (list $ "RaftSnapshotStore" $store $place dict) }}

{{- with .Values.snapshotPolicy }}
{{- include "raftsman-cluster.object" (list $ "RaftSnapshotPolicy" $name . (dict "clusterName" $name "storeName" $store)) }}
{{- end }}

{{- with .Values.compactionPolicy }}
{{- include "raftsman-cluster.object" (list $ "RaftCompactionPolicy" $name . (dict "clusterName" $name)) }}
{{- end }}

{{- range $client, $spec := .Values.clients }}
{{- if kindIs "map" $spec }}
{{- include "raftsman-cluster.object" (list $ "RaftClient" $client $spec (dict "cluster" (dict "name" $name))) }}
{{- end }}
{{- end }}

{{- if not .Values.store }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim | quote }}
  namespace: {{ .Release.Namespace | quote }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- toYaml .Values.claim | nindent 2 }}
{{- end }}
