{{- if or .Values.admissionPolicy .Values.allowedImages }}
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
{{- end }}
