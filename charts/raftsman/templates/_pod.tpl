{{- /* The spec of a pod: the common spec of the operator and its uninstall Job, with the fields of `spec` and then of extraPodSpec, which
     replace it field by field. */ -}}
{{- define "raftsman.podSpec" -}}
{{- $spec := include "raftsman.pod" .root | fromYaml -}}
{{- range $more := list (.spec | fromYaml) (.root.Values.extraPodSpec | default dict) -}}
{{- range $field, $value := $more -}}
{{- $_ := set $spec $field $value -}}
{{- end -}}
{{- end -}}
{{ toYaml $spec }}
{{- end -}}

{{- /* The metadata of a pod: its own `labels` and `annotations` override those in the values. */ -}}
{{- define "raftsman.podMetadata" -}}
{{- $values := .root.Values -}}
{{- $pods := ($values.pods).metadata | default dict -}}
{{- $labels := merge .labels ($values.podLabels | default dict) ($pods.labels | default dict) -}}
{{- $annotations := merge .annotations ($values.podAnnotations | default dict) ($pods.annotations | default dict) -}}
{{- include "raftsman.metadata" (dict "root" .root "labels" $labels "annotations" $annotations) -}}
{{- end -}}

{{- /* The common spec. `pods` has the defaults for values that are not set. */ -}}
{{- define "raftsman.pod" -}}
{{- if hasKey (.Values.extraPodSpec | default dict) "containers" -}}
{{- fail "extraPodSpec.containers would replace the operator: put a sidecar into extraPodSpec.initContainers, with restartPolicy: Always" -}}
{{- end -}}
{{- $pods := .Values.pods | default dict -}}
serviceAccountName: {{ include "raftsman.serviceAccount" . }}
automountServiceAccountToken: true
{{- $secrets := concat (.Values.imagePullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
{{- with $secrets | default $pods.imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ kindIs "map" . | ternary (get (kindIs "map" . | ternary . dict) "name") . }}
  {{- end }}
{{- end }}
{{- $context := deepCopy (.Values.podSecurityContext | default dict) }}
{{- $ids := dict }}
{{- range $id := list "runAsUser" "runAsGroup" }}
{{- if eq (get $context $id | toString) "65532" }}
{{- $_ := set $ids $id 65532 }}
{{- $_ := unset $context $id }}
{{- end }}
{{- end }}
{{- with merge $context (deepCopy ($pods.securityContext | default dict)) (eq (toString .Values.userIds) "assigned" | ternary dict $ids) }}
securityContext:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName | default $pods.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.runtimeClassName | default $pods.runtimeClassName }}
runtimeClassName: {{ . }}
{{- end }}
{{- with .Values.nodeSelector | default $pods.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations | default $pods.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "raftsman.joined" (list "name" .Values.extraVolumes $pods.volumes) | fromYamlArray }}
volumes:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $pods.schedulerName }}
schedulerName: {{ . }}
{{- end }}
{{- end -}}

{{- /* Joins two lists. If two items have the same value in the field KEY, the first one wins. */ -}}
{{- define "raftsman.joined" -}}
{{- $key := index . 0 -}}
{{- $all := list -}}
{{- $names := list -}}
{{- range concat (index . 1 | default list) (index . 2 | default list) -}}
{{- if not (has (get . $key) $names) -}}
{{- $all = append $all . -}}
{{- $names = append $names (get . $key) -}}
{{- end -}}
{{- end -}}
{{ toYaml $all }}
{{- end -}}

{{- /* The common part of the containers. `env`: the chart's own variables, which extraEnv can replace. */ -}}
{{- define "raftsman.container" -}}
{{- $values := .root.Values -}}
{{- $pods := $values.pods | default dict -}}
image: {{ include "raftsman.image" .root }}
imagePullPolicy: {{ include "raftsman.pullPolicy" .root }}
{{- $names := list }}
{{- range $values.extraEnv }}{{ $names = append $names .name }}{{ end }}
env:
  {{- range .env | fromYamlArray }}
  {{- if not (has .name $names) }}
  {{- list . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
  {{- with $values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- range .env | fromYamlArray }}{{ $names = append $names .name }}{{ end }}
  {{- range $pods.env }}
  {{- if not (has .name $names) }}
  {{- list . | toYaml | nindent 2 }}
  {{- end }}
  {{- end }}
{{- with $values.extraEnvFrom | default $pods.envFrom }}
envFrom:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "raftsman.joined" (list "mountPath" $values.extraVolumeMounts $pods.volumeMounts) | fromYamlArray }}
volumeMounts:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $values.resources }}
resources:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $values.containerSecurityContext }}
securityContext:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- /* Flags of the operator and its uninstall Job. */ -}}
{{- define "raftsman.logging" -}}
{{- with .Values.logFormat }}
- --log-format={{ . }}
{{- end }}
{{- with .Values.logLevel }}
- --log-level={{ . }}
{{- end }}
{{- end -}}
