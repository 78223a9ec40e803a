{{- with (.Values.monitoring).rules }}
{{- if .enabled }}
{{- $page := "docs/operations/alerts.md" }}
{{- $disabled := .disabled | default list }}
{{- $labels := .alertLabels | default dict }}
{{- $file := $.Files.Get "files/monitoring/alerts.yaml" | replace "raftsman-system" (include "raftsman.namespace" $) }}
{{- range $name := $disabled }}
{{- if not (contains (printf "- alert: %s\n" $name) $file) }}
{{- fail (printf "monitoring.rules.disabled: there is no alert %s: %s lists them" $name $page) }}
{{- end }}
{{- end }}
{{- /* Receivers show runbook_url as a link, and a path in the source is none. */}}
{{- if eq (.runbookUrl | default $page) $page }}
{{- $file = replace "runbook_url:" "runbook:" $file }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "raftsman.name" $ }}
  namespace: {{ $.Values.monitoring.namespace | default (include "raftsman.namespace" $) }}
  {{- include "raftsman.metadata" (dict "root" $ "labels" $.Values.monitoring.labels) | nindent 2 }}
spec:
  groups:
    {{- range ($file | replace $page (.runbookUrl | default $page) | fromYaml).groups }}
    - name: {{ .name }}
      rules:
        {{- range .rules }}
        {{- if not (has .alert $disabled) }}
        {{- $_ := set . "labels" (merge dict $labels .labels) }}
        {{- toYaml (list .) | nindent 8 }}
        {{- end }}
        {{- end }}
    {{- end }}
{{- end }}
{{- end }}
