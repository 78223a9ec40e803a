{{- if include "raftsman.isOn" (.Values.rbac).create }}
{{- $name := include "raftsman.name" . }}
{{- $namespaces := include "raftsman.namespaces" . | splitList "," | compact }}
{{- if $namespaces }}
{{- range $namespaces }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  {{- include "raftsman.metadata" (dict "root" $) | nindent 2 }}
rules:
  {{- include "raftsman.rules" $ | nindent 2 }}
  # This Lease tells other operators that the namespace has one of its own. It is deleted when the release is uninstalled.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [raftsman-this-namespace]
    verbs: [get, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ . }}
  {{- include "raftsman.metadata" (dict "root" $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "raftsman.serviceAccount" $ }}
    namespace: {{ include "raftsman.namespace" $ }}
---
{{- end }}
{{- else }}
{{- $clusterWide := include "raftsman.clusterWide" (dict "name" $name "root" .) }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterWide }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
rules:
  {{- include "raftsman.rules" . | nindent 2 }}
  # Read before volumes grow, to report in time that their StorageClass does not allow it. A Role in a namespace cannot grant this:
  # there, the API server reports it. Listed before a restore test, which gets a claim only if its class deletes volumes.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get, list]
  # With these Leases, several operators agree on which one manages which namespace. The Lease of a removed operator is deleted.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [raftsman-this-namespace]
    verbs: [get, list, watch, delete]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [raftsman-all-namespaces]
    verbs: [get, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterWide }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $clusterWide }}
subjects:
  - kind: ServiceAccount
    name: {{ include "raftsman.serviceAccount" . }}
    namespace: {{ include "raftsman.namespace" . }}
---
{{- end }}
# The Lease for the leader election of the operator's pods, in their namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-leader
  namespace: {{ include "raftsman.namespace" . }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: {{ list (printf "%s-operator" $name) | toJson }}
    verbs: [get, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-leader
  namespace: {{ include "raftsman.namespace" . }}
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-leader
subjects:
  - kind: ServiceAccount
    name: {{ include "raftsman.serviceAccount" . }}
    namespace: {{ include "raftsman.namespace" . }}
{{- if (.Values.rbac).leaseReaders }}
{{- $scope := ternary "" "Cluster" (not (empty $namespaces)) }}
{{- $readers := printf "%s-lease" $name }}
{{- if $scope }}{{ $readers = include "raftsman.clusterWide" (dict "name" $readers "root" .) }}{{ end }}
{{- range $namespaces | default (list "") }}
---
# By this one Lease, the kubectl plugin tells whether an operator still stands behind a status.
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $scope }}Role
metadata:
  name: {{ $readers }}
  {{- with . }}
  namespace: {{ . }}
  {{- end }}
  {{- include "raftsman.metadata" (dict "root" $) | nindent 2 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ if . }}raftsman-this-namespace{{ else }}raftsman-all-namespaces{{ end }}]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ $scope }}RoleBinding
metadata:
  name: {{ $readers }}
  {{- with . }}
  namespace: {{ . }}
  {{- end }}
  {{- include "raftsman.metadata" (dict "root" $) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: {{ $scope }}Role
  name: {{ $readers }}
subjects:
  - apiGroup: rbac.authorization.k8s.io
    kind: Group
    name: system:authenticated
{{- end }}
{{- end }}
{{- if include "raftsman.isOn" (.Values.rbac).aggregate }}
{{- $kinds := list "raftclusters" "raftsnapshotstores" "raftsnapshots" "raftsnapshotpolicies" "raftrestores" "raftrecoveries" "raftcompactions" "raftcompactionpolicies" "raftclients" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "raftsman.clusterWide" (dict "name" (printf "%s-view" $name) "root" .) }}
  {{- $edit := dict "rbac.authorization.k8s.io/aggregate-to-edit" "true" "rbac.authorization.k8s.io/aggregate-to-admin" "true" }}
  {{- $view := merge (dict "rbac.authorization.k8s.io/aggregate-to-view" "true") $edit }}
  {{- include "raftsman.metadata" (dict "root" . "labels" $view) | nindent 2 }}
rules:
  - apiGroups: [raftsman.dev]
    resources: [raftclusters/scale{{ range $kinds }}, {{ . }}, {{ . }}/status{{ end }}]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "raftsman.clusterWide" (dict "name" (printf "%s-edit" $name) "root" .) }}
  {{- include "raftsman.metadata" (dict "root" . "labels" $edit) | nindent 2 }}
rules:
  - apiGroups: [raftsman.dev]
    resources: [raftclusters/scale{{ range $kinds }}, {{ . }}{{ end }}]
    verbs: [create, update, patch, delete, deletecollection]
{{- end }}
{{- end }}
