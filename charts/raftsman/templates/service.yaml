{{- if include "raftsman.isOn" (.Values.metrics).service }}
apiVersion: v1
kind: Service
metadata:
  name: {{ include "raftsman.name" . }}-metrics
  namespace: {{ include "raftsman.namespace" . }}
  {{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" }}
  {{- $annotations := merge dict ((.Values.metrics).annotations | default dict) $scrape }}
  {{- $labels := merge dict ((.Values.metrics).labels | default dict) (include "raftsman.own" . | fromYaml) }}
  {{- include "raftsman.metadata" (dict "root" . "labels" $labels "annotations" $annotations) | nindent 2 }}
spec:
  selector:
    {{- /* AKS refuses two Services with the same selector. This one and the page's each omit another label, so either can change first. */}}
    {{- omit (include "raftsman.own" . | fromYaml) "app.kubernetes.io/name" | toYaml | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
{{- end }}
