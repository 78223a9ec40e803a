{{- if include "raftsman.isOn" (.Values.page).enabled }}
{{- $name := include "raftsman.name" . }}
{{- $home := include "raftsman.namespace" . }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-page
  namespace: {{ $home }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  selector:
    {{- omit (include "raftsman.own" . | fromYaml) "app.kubernetes.io/component" | toYaml | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
{{- if include "raftsman.isOn" (.Values.rbac).create }}
---
# kubectl raftsman ui shows the page what this account may see. No pod runs under it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-reader
  namespace: {{ $home }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
automountServiceAccountToken: false
{{- range include "raftsman.namespaces" . | splitList "," }}
{{- $kind := ternary "ClusterRole" "Role" (empty .) }}
{{- $role := printf "%s-reader" $name }}
{{- if empty . }}
{{- $role = include "raftsman.clusterWide" (dict "name" $role "root" $) }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}
metadata:
  name: {{ $role }}
  {{- with . }}
  namespace: {{ . }}
  {{- end }}
  {{- include "raftsman.metadata" (dict "root" $) | nindent 2 }}
rules:
  - apiGroups: [raftsman.dev]
    resources: [raftclusters, raftsnapshotstores, raftsnapshots, raftsnapshotpolicies, raftrestores, raftrecoveries, raftcompactions, raftcompactionpolicies]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $kind }}Binding
metadata:
  name: {{ $role }}
  {{- with . }}
  namespace: {{ . }}
  {{- end }}
  {{- include "raftsman.metadata" (dict "root" $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $kind }}
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-reader
    namespace: {{ $home }}
{{- end }}
---
# With this Role, kubectl raftsman ui shows all namespaces. The chart binds it, and the next two, to no user.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-page
  namespace: {{ $home }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services/proxy]
    resourceNames: ["{{ $name }}-page:http"]
    verbs: [get]
  - apiGroups: [""]
    resources: [serviceaccounts/token]
    resourceNames: [{{ $name }}-reader]
    verbs: [create]
---
# Only the way to the page. kubectl raftsman ui --account then shows what a ServiceAccount of the user's own namespace may see.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-page-narrow
  namespace: {{ $home }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services/proxy]
    resourceNames: ["{{ $name }}-page:http"]
    verbs: [get]
---
# In addition to one of those, where the API server cannot reach pods. Kubernetes cannot limit it to the operator's pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-page-forward
  namespace: {{ $home }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames: [{{ $name }}-page]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods/portforward]
    verbs: [get, create]
{{- end }}
{{- end }}
