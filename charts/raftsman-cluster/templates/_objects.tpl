{{/* A parent chart often has a StatefulSet or a Service with the name of the release. So a dependency adds its own. */}}
{{- define "raftsman-cluster.name" -}}
{{- .Values.name | default (ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) .Chart.IsRoot) -}}
{{- end -}}

{{/* Helm removes a null only if values.yaml has that field, and a server-side apply refuses the others. */}}
{{- define "raftsman-cluster.removeNulls" -}}
{{- range $field, $value := . -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $ $field }}
{{- else if kindIs "map" $value }}{{ include "raftsman-cluster.removeNulls" $value }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Takes a list: the chart's context, a kind, a name, the user's spec, and the references that it may lack. */}}
{{- define "raftsman-cluster.object" }}
{{- $spec := index . 3 | deepCopy }}
{{- include "raftsman-cluster.removeNulls" $spec }}
---
apiVersion: raftsman.dev/v1alpha1
kind: {{ index . 1 }}
metadata:
  name: {{ index . 2 | quote }}
  namespace: {{ (first .).Release.Namespace | quote }}
spec: {{- merge $spec (index . 4) | toYaml | nindent 2 }}
{{- end -}}
