{{- $everywhere := not (include "raftsman.namespaces" .) }}
{{- $restores := and (include "raftsman.isOn" .Values.restoreNeedsUpdate) $everywhere }}
{{- if or .Values.admissionPolicy .Values.allowedImages $restores }}
{{- $name := include "raftsman.clusterWide" (dict "name" (include "raftsman.name" .) "root" .) }}
{{- if .Values.admissionPolicy }}
# Restricts the operator's account further than its role can: a role allows all objects of a kind, or none.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-operator
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["", apps, batch, policy, networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [services, configmaps, secrets, pods, persistentvolumeclaims, statefulsets, jobs, poddisruptionbudgets, networkpolicies]
  matchConditions:
    - name: operator
      expression: request.userInfo.username == 'system:serviceaccount:{{ include "raftsman.namespace" . }}:{{ include "raftsman.serviceAccount" . }}'
  variables:
    # The existing object counts, not the new one: otherwise the change itself could add the label.
    - name: metadata
      expression: "oldObject == null ? object.metadata : oldObject.metadata"
    - name: labelled
      expression: has(variables.metadata.labels) && variables.metadata.labels[?'app.kubernetes.io/managed-by'].orValue('') == 'raftsman'
    - name: owned
      expression: has(variables.metadata.ownerReferences) && variables.metadata.ownerReferences.exists(owner, owner.apiVersion.startsWith('raftsman.dev/'))
  validations:
    - expression: "!(request.namespace in ['kube-system', 'kube-public', 'kube-node-lease'])"
      message: Raftsman's operator must not change anything in Kubernetes' own namespaces.
    - expression: variables.labelled || variables.owned
      message: Raftsman's operator must change only objects that it created, which have the label app.kubernetes.io/managed-by=raftsman.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-operator
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  policyName: {{ $name }}-operator
  validationActions: [Deny]
{{- end }}
{{- if .Values.allowedImages }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-images
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [raftsman.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [raftclusters]
  variables:
    - name: image
      expression: object.spec.?engine.?image.orValue('')
    - name: server
      expression: object.spec.?external.?verification.?image.orValue('')
  validations:
    # A cluster from before this policy keeps its image, and can still be changed.
    - expression: >-
        variables.image == ''
        || (oldObject != null && variables.image == oldObject.spec.?engine.?image.orValue(''))
        || {{ .Values.allowedImages | toJson }}.exists(start, variables.image.startsWith(start))
      messageExpression: "'spec.engine.image: ' + variables.image + ' is not allowed here. Use an image that begins with {{ join ", " .Values.allowedImages }}'"
    - expression: >-
        variables.server == ''
        || (oldObject != null && variables.server == oldObject.spec.?external.?verification.?image.orValue(''))
        || {{ .Values.allowedImages | toJson }}.exists(start, variables.server.startsWith(start))
      messageExpression: "'spec.external.verification.image: ' + variables.server + ' is not allowed here. Use an image that begins with {{ join ", " .Values.allowedImages }}'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-images
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  policyName: {{ $name }}-images
  validationActions: [Deny]
  {{- with include "raftsman.namespaces" . }}
  matchResources:
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: In
          values: {{ splitList "," . | toJson }}
  {{- end }}
{{- end }}
{{- if $restores }}
---
# A role cannot allow restores into new clusters alone. So the API server asks whether the user may change the cluster, too.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-restores
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [raftsman.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [raftrestores]
  matchConditions:
    - name: replaces-data
      expression: has(object.spec.target.cluster) || has(object.spec.target.keys) || has(object.spec.target.objects)
    - name: orders-it
      expression: oldObject == null || object.spec.?acknowledge != oldObject.spec.?acknowledge
  variables:
    - name: field
      expression: "has(object.spec.target.cluster) ? 'cluster' : has(object.spec.target.keys) ? 'keys' : 'objects'"
    - name: cluster
      expression: object.spec.target.?cluster.?name.or(object.spec.target.?keys.?clusterName).or(object.spec.target.?objects.?clusterName).orValue('')
  validations:
    - expression: >-
        authorizer.group('raftsman.dev').resource('raftclusters').namespace(request.namespace)
        .name(variables.cluster).check('update').allowed()
      reason: Forbidden
      messageExpression: "'spec.target.' + variables.field + (variables.field == 'cluster' ? ': this replaces the data of' : ': this writes into') + ' RaftCluster ' + variables.cluster + ', which you are not allowed to update'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-restores
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  policyName: {{ $name }}-restores
  validationActions: [Deny]
---
# The same for a recovery: the cluster goes on with the data of one member. To acknowledge the loss is a change of the RaftRecovery.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}-recoveries
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [raftsman.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [raftrecoveries]
  matchConditions:
    # The operator changes only metadata.
    - name: changes-spec
      expression: oldObject == null || object.spec != oldObject.spec
  validations:
    - expression: >-
        authorizer.group('raftsman.dev').resource('raftclusters').namespace(request.namespace)
        .name(object.spec.clusterName).check('update').allowed()
      reason: Forbidden
      messageExpression: "'spec.clusterName: this replaces the data of RaftCluster ' + object.spec.clusterName + ', which you are not allowed to update'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}-recoveries
  {{- include "raftsman.metadata" (dict "root" .) | nindent 2 }}
spec:
  policyName: {{ $name }}-recoveries
  validationActions: [Deny]
{{- end }}
{{- end }}
