{{- include "raftsman.checkValues" . -}}
{{- $running := lookup "apps/v1" "Deployment" (include "raftsman.namespace" .) (include "raftsman.name" .) | default dict -}}
{{- $installed := dig "metadata" "labels" "app.kubernetes.io/version" "" $running -}}
{{- if regexMatch `^0\.([0-9]|10)\.` $installed -}}
{{- fail (printf "Raftsman %s is installed, and cannot be upgraded to this version directly. First upgrade to 0.11.0, which is commit c01cdc09. Wait until every cluster is UpToDate with that version: so unpin, resume and wake pinned, paused and hibernated ones. Then upgrade again. The steps are in docs/start/upgrade-notes.md#from-a-release-before-0110" $installed) -}}
{{- end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "raftsman.name" . }}
  namespace: {{ include "raftsman.namespace" . }}
  {{- include "raftsman.metadata" (dict "root" . "annotations" .Values.deploymentAnnotations) | nindent 2 }}
spec:
  {{- if not (kindIs "invalid" .Values.replicas) }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  {{- with .Values.strategy }}
  strategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if not (kindIs "invalid" .Values.revisionHistoryLimit) }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "raftsman.selector" . | nindent 6 }}
  template:
    metadata:
      {{- $annotations := dict "kubectl.kubernetes.io/default-container" "operator" }}
      {{- /* `kubectl describe pod` shows this above the events of an image that cannot be pulled. */ -}}
      {{- with include "raftsman.imageAdvice" . }}
      {{- $_ := set $annotations "raftsman.dev/image" . }}
      {{- end }}
      {{- include "raftsman.podMetadata" (dict "root" . "labels" (include "raftsman.own" . | fromYaml) "annotations" $annotations) | nindent 6 }}
    spec:
      {{- include "raftsman.podSpec" (dict "root" . "spec" (include "raftsman.operatorPod" .)) | nindent 6 }}

{{- define "raftsman.operatorPod" -}}
terminationGracePeriodSeconds: 20
containers:
  - name: operator
    {{- include "raftsman.container" (dict "root" . "env" (include "raftsman.env" .)) | nindent 4 }}
    args:
      - operator
      - --http-address=:8080
      {{- with .Values.workers }}
      - --workers={{ . }}
      {{- end }}
      {{- if not (kindIs "invalid" .Values.clustersAtOnce) }}
      - --clusters-at-once={{ .Values.clustersAtOnce }}
      {{- end }}
      {{- include "raftsman.logging" . | trim | nindent 6 }}
      {{- with .Values.clusterDomain }}
      - --cluster-domain={{ . }}
      {{- end }}
      {{- if eq (toString .Values.userIds) "assigned" }}
      - --user-ids=assigned
      {{- end }}
      {{- with .Values.storeSecrets }}
      - --store-secrets={{ . }}
      {{- end }}
      {{- if not (include "raftsman.isOn" (.Values.page).enabled) }}
      - --page=off
      {{- else if (.Values.page).prometheus }}
      - {{ printf "--prometheus=%s" .Values.page.prometheus | quote }}
      {{- end }}
      {{- include "raftsman.installation" . | nindent 6 }}
      {{- with .Values.extraArgs }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    ports:
      - name: http
        containerPort: 8080
    # Generous, because a restart would only slow down a busy node further.
    startupProbe:
      httpGet:
        path: /healthz
        port: http
      periodSeconds: 1
      timeoutSeconds: 5
      failureThreshold: 180
    readinessProbe:
      httpGet:
        path: /readyz
        port: http
      periodSeconds: 2
      timeoutSeconds: 5
    livenessProbe:
      httpGet:
        path: /healthz
        port: http
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 3
{{- with .Values.affinity | default (pick ((.Values.pods).affinity | default dict) "nodeAffinity") }}
affinity:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.topologySpreadConstraints }}
topologySpreadConstraints:
  {{- toYaml . | nindent 2 }}
{{- else }}
{{- /* AKS refuses several pods without a rule that spreads them. */}}
{{- if and (gt (int .Values.replicas) 1) (not (.Values.affinity).podAntiAffinity) }}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- include "raftsman.own" . | nindent 8 }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "raftsman.env" -}}
- name: POD_NAME
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: POD_NAMESPACE
  valueFrom:
    fieldRef:
      fieldPath: metadata.namespace
- name: RAFTSMAN_IMAGE
  value: {{ include "raftsman.image" . }}
- name: RAFTSMAN_IMAGE_PULL_POLICY
  value: {{ include "raftsman.pullPolicy" . }}
- name: RAFTSMAN_ETCD_REPOSITORY
  value: {{ (.Values.etcd).repository | default "" | quote }}
{{- with .Values.pods }}
# Escaped, or Kubernetes would replace $(NAME) with the operator's own variables.
- name: RAFTSMAN_PODS
  value: {{ toJson . | replace "$(" "$$(" | quote }}
{{- end }}
# Data do not pass through the operator: a small heap is enough for many clusters, and so is a small part of it for new objects.
- name: NODE_OPTIONS
  value: --max-old-space-size=256 --max-semi-space-size=2
# Node takes 64 KiB for each connection to a member, and uses few of them. Memory that is mapped for it alone counts only where it is used.
- name: MALLOC_MMAP_THRESHOLD_
  value: "16384"
# Otherwise the C library keeps spare memory at the end of its heap, and puts half of the connections there.
- name: MALLOC_TOP_PAD_
  value: "0"
{{- end -}}
