{{- /* The operator acts with its own rights. So the API server asks whether the author of an object may do what that object orders. */}}
{{- define "raftsman.authorPolicy" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  {{- $name := printf "%s-%s" (include "raftsman.clusterWide" (dict "name" (include "raftsman.name" .root) "root" .root)) .name }}
  name: {{ $name }}
  {{- include "raftsman.metadata" (dict "root" .root) | nindent 2 }}
spec:
  policyName: {{ $name }}
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  {{- include "raftsman.metadata" (dict "root" .root) | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [raftsman.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [{{ .resource }}]
{{- end }}

{{- /*
A CEL list with the paths of all fields below "root" that are not plain. "plain" has a line for each object: its path, and its plain fields.
So a new field is guarded at any depth, if each plain field that is an object has its own line. test/operator/start/judged-fields.ts checks that.
*/}}
{{- define "raftsman.notPlain" -}}
[]
{{- range $path, $fields := fromYaml .plain }}
{{- $path = trimSuffix "." (printf "%s%s" $.root $path) }}
+ dyn(object).?{{ replace "." ".?" $path }}.orValue({}).filter(field, !(field in {{ toJson $fields }})).map(field, '{{ $path }}.' + string(field))
{{- end }}
{{- end }}

{{- define "raftsman.plainTarget" }}
.: [newCluster]
.newCluster: [name, spec]
.newCluster.spec: [replicas, engine, storage, log, tls, networkPolicy, maintenanceWindow, paused]
.newCluster.spec.engine: [type, version, quotaBytes, embedded, etcd]
.newCluster.spec.engine.embedded: [heartbeatMilliseconds, electionMilliseconds, users, compareMembers]
.newCluster.spec.engine.embedded.users: [enabled]
.newCluster.spec.engine.etcd: [heartbeatMilliseconds, electionMilliseconds, users]
.newCluster.spec.engine.etcd.users: [enabled]
.newCluster.spec.storage: [size, storageClassName, retention]
.newCluster.spec.storage.retention: [whenScaled, whenDeleted]
.newCluster.spec.log: [snapshotThreshold, snapshotPeriodSeconds, trailingLogs]
.newCluster.spec.tls: [mode, managed]
.newCluster.spec.tls.managed: [caDays, caOverlapDays, caGeneration, certificateDays, renewBeforeDays]
.newCluster.spec.networkPolicy: [enabled]
.newCluster.spec.maintenanceWindow: [schedule, timeZone, durationMinutes]
{{- end }}

{{- define "raftsman.plainStore" }}
.: [s3, azure, gcs, archives, compression, encryption, earlierArchives, readOnly]
.s3: [bucket, prefix, endpoint, region, forcePathStyle, credentialsSecret, ca, proxy, encryption]
.s3.credentialsSecret: [name, accessKeyIdKey, secretAccessKeyKey, sessionTokenKey]
.s3.ca: [configMap, secret]
.s3.ca.configMap: [name, key]
.s3.ca.secret: [name, key]
.s3.proxy: [url, noProxy]
.s3.encryption: [algorithm, kmsKeyId, bucketKey]
.azure: [account, container, prefix, endpoint, credentialsSecret]
.azure.credentialsSecret: [name]
.gcs: [bucket, prefix, endpoint, credentialsSecret]
.gcs.credentialsSecret: [name, key]
.encryption: [secretName, keyId]
{{- end }}

{{- define "raftsman.plainVerification" }}
.: [mode, every, schedule, storage, timeoutMinutes, expect]
.storage: [size, storageClassName]
{{- end }}

{{- if and (include "raftsman.isOn" .Values.restoreNeedsUpdate) (not (include "raftsman.namespaces" .)) }}
{{- $clusters := "authorizer.group('raftsman.dev').resource('raftclusters').namespace(request.namespace)" }}
{{- /* "confirmed" lets members delete the replaced data, and "outcome" becomes the object's status. Only the operator may write a status. */}}
{{- $annotates := "(['raftsman.dev/confirmed', 'raftsman.dev/outcome'].exists(name, dyn(object.metadata).?annotations[?name].hasValue() && dyn(object.metadata).?annotations[?name] != dyn(oldObject.metadata).?annotations[?name]) && !authorizer.requestResource.subresource('status').check('update').allowed())" }}
{{- /* This label marks a restore test: no overview shows it, and the operator deletes the disks of its cluster. */}}
{{- $marksAsTest := "(dyn(object.metadata).?labels[?'raftsman.dev/proof'].hasValue() && (oldObject == null || dyn(object.metadata).?labels[?'raftsman.dev/proof'] != dyn(oldObject.metadata).?labels[?'raftsman.dev/proof']))" }}

{{- include "raftsman.authorPolicy" (dict "root" . "name" "restores" "resource" "raftrestores") }}
  matchConditions:
    - name: replaces-data
      expression: has(object.spec.target.cluster) || has(object.spec.target.keys) || has(object.spec.target.objects)
    - name: orders-it
      expression: oldObject == null || object.spec.?acknowledge != oldObject.spec.?acknowledge || {{ $annotates }} || {{ $marksAsTest }}
  variables:
    - name: field
      expression: "has(object.spec.target.cluster) ? 'cluster' : has(object.spec.target.keys) ? 'keys' : 'objects'"
    - name: cluster
      expression: object.spec.target.?cluster.?name.or(object.spec.target.?keys.?clusterName).or(object.spec.target.?objects.?clusterName).orValue('')
  validations:
    # The operator creates the restores for spec.autoRestore. It may update only the status of a cluster.
    - expression: >-
        {{ $clusters }}.name(variables.cluster).check('update').allowed()
        || {{ $clusters }}.subresource('status').name(variables.cluster).check('update').allowed()
      reason: Forbidden
      messageExpression: "'spec.target.' + variables.field + (variables.field == 'cluster' ? ': this replaces the data of' : ': this writes into') + ' RaftCluster ' + variables.cluster + ', which you are not allowed to update'"

{{- include "raftsman.authorPolicy" (dict "root" . "name" "recoveries" "resource" "raftrecoveries") }}
  matchConditions:
    - name: orders-it
      expression: oldObject == null || object.spec != oldObject.spec || {{ $annotates }}
  validations:
    - expression: {{ $clusters }}.name(object.spec.clusterName).check('update').allowed()
      reason: Forbidden
      messageExpression: "'spec.clusterName: this replaces the data of RaftCluster ' + object.spec.clusterName + ', which you are not allowed to update'"

{{- include "raftsman.authorPolicy" (dict "root" . "name" "new-clusters" "resource" "raftrestores") }}
  matchConditions:
    # Beside another target, a stored newCluster is ignored.
    - name: creates-a-cluster
      expression: "!has(object.spec.target.cluster) && !has(object.spec.target.keys) && !has(object.spec.target.objects)"
    - name: orders-it
      expression: oldObject == null || object.spec != oldObject.spec || {{ $annotates }} || {{ $marksAsTest }}
  variables:
    - name: spec
      expression: dyn(object.spec.target.newCluster.spec)
    - name: mayCreate
      expression: {{ $clusters }}.check('create').allowed()
    - name: guarded
      expression: >-
        {{- include "raftsman.notPlain" (dict "root" "spec.target" "plain" (include "raftsman.plainTarget" .)) | nindent 8 }}
        {{- /* These fields are plain only with the value that protects the data. */}}
        {{- range $path, $value := dict "tls.mode" "Managed" "networkPolicy.enabled" true "engine.embedded.users.enabled" true "engine.etcd.users.enabled" true }}
        + (variables.spec.?{{ replace "." ".?" $path }}.orValue({{ toJson $value }}) == {{ toJson $value }} ? [] : ['spec.target.newCluster.spec.{{ $path }}'])
        {{- end }}
  validations:
    - expression: size(variables.guarded) == 0 || variables.mayCreate
      reason: Forbidden
      messageExpression: "variables.guarded.join(', ') + ': this needs the right to create RaftClusters. Leave it out, or ask for that right'"
    - expression: "!{{ $marksAsTest }} || variables.mayCreate"
      reason: Forbidden
      message: The label raftsman.dev/proof needs the right to create RaftClusters. Leave it out.
    - expression: >-
        !dyn(object.metadata).?annotations[?'raftsman.dev/outcome'].hasValue() || variables.mayCreate || (oldObject != null
        && dyn(object.metadata).?annotations[?'raftsman.dev/outcome'] == dyn(oldObject.metadata).?annotations[?'raftsman.dev/outcome'])
      reason: Forbidden
      message: The annotation raftsman.dev/outcome needs the right to create RaftClusters. Leave it out.

{{- include "raftsman.authorPolicy" (dict "root" . "name" "clients" "resource" "raftclients") }}
  matchConditions:
    - name: changes-spec
      expression: oldObject == null || object.spec != oldObject.spec
    # For other namespaces, the cluster's spec.allowedClients decides.
    - name: beside-its-cluster
      expression: dyn(object.spec.cluster)[?'namespace'].orValue(request.namespace) == request.namespace
  validations:
    # Argo CD's UI may patch, but not update. Both verbs can make the same changes.
    - expression: >-
        {{ $clusters }}.name(object.spec.cluster.name).check('update').allowed()
        || {{ $clusters }}.name(object.spec.cluster.name).check('patch').allowed()
      reason: Forbidden
      messageExpression: "'spec.cluster: this gives rights in RaftCluster ' + object.spec.cluster.name + ', which you are not allowed to update'"

{{- /* An annotation can make another controller copy the Secret to a place that the author reads. */}}
{{- $secret := "authorizer.group('').resource('secrets').namespace(request.namespace).name(object.metadata.name)" }}
{{- include "raftsman.authorPolicy" (dict "root" . "name" "secrets" "resource" "raftclients") }}
  matchConditions:
    - name: changes-template
      expression: "oldObject == null ? has(dyn(object.spec).secretTemplate) : dyn(object.spec).?secretTemplate != dyn(oldObject.spec).?secretTemplate"
  validations:
    - expression: {{ $secret }}.check('get').allowed()
      reason: Forbidden
      messageExpression: "'spec.secretTemplate: this can reveal Secret ' + object.metadata.name + ', which you are not allowed to get'"
    - expression: {{ $secret }}.check('update').allowed() || {{ $secret }}.check('patch').allowed()
      reason: Forbidden
      messageExpression: "'spec.secretTemplate: this changes Secret ' + object.metadata.name + ', which you are not allowed to update'"

{{- include "raftsman.authorPolicy" (dict "root" . "name" "stores" "resource" "raftsnapshotstores") }}
  matchConditions:
    - name: changes-spec
      expression: oldObject == null || object.spec != oldObject.spec
    # Both rights give every Secret, volume and identity of the namespace already.
    - name: may-not-run-pods
      expression: >-
        !{{ $clusters }}.check('create').allowed()
        && !authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
  variables:
    - name: spec
      expression: dyn(object.spec)
    - name: guarded
      expression: >-
        {{- include "raftsman.notPlain" (dict "root" "spec" "plain" (include "raftsman.plainStore" .)) | nindent 8 }}
    - name: place
      expression: "has(variables.spec.s3) ? 's3' : has(variables.spec.azure) ? 'azure' : 'gcs'"
    - name: credentials
      expression: variables.spec.?s3.or(variables.spec.?azure).or(variables.spec.?gcs).?credentialsSecret.?name.orValue('')
    - name: keys
      expression: variables.spec.?encryption.?secretName.orValue('')
    # The same keys open no further archives while the store's place and its limit to a namespace stay.
    - name: opensTheSame
      expression: >-
        oldObject != null && dyn(oldObject.spec).?encryption.?secretName.orValue('') == variables.keys
        && {{ range $at, $field := list "s3" "azure" "gcs" "archives" }}{{ if $at }} && {{ end }}dyn(oldObject.spec).?{{ $field }} == variables.spec.?{{ $field }}{{ end }}
  validations:
    - expression: size(variables.guarded) == 0
      reason: Forbidden
      messageExpression: "variables.guarded.join(', ') + ': this needs the right to create RaftClusters or pods'"
    - expression: variables.credentials != ''
      reason: Forbidden
      message: A store without credentialsSecret uses the identity of pods. That needs the right to create RaftClusters or pods.
    - expression: authorizer.group('').resource('secrets').namespace(request.namespace).name(string(variables.credentials)).check('get').allowed()
      reason: Forbidden
      messageExpression: "'spec.' + variables.place + '.credentialsSecret.name: the store sends Secret ' + string(variables.credentials) + ' to its server, and you are not allowed to get that Secret'"
    - expression: >-
        variables.keys == '' || variables.opensTheSame
        || authorizer.group('').resource('secrets').namespace(request.namespace).name(string(variables.keys)).check('get').allowed()
      reason: Forbidden
      messageExpression: "'spec.encryption.secretName: the store decrypts archives with Secret ' + string(variables.keys) + ', and you are not allowed to get that Secret'"

{{- include "raftsman.authorPolicy" (dict "root" . "name" "policies" "resource" "raftsnapshotpolicies") }}
  matchConditions:
    - name: changes-verification
      expression: has(object.spec.verification) && (oldObject == null || object.spec.?verification != oldObject.spec.?verification)
  variables:
    - name: guarded
      expression: >-
        {{- include "raftsman.notPlain" (dict "root" "spec.verification" "plain" (include "raftsman.plainVerification" .)) | nindent 8 }}
        + dyn(object.spec.verification).?expect.orValue([]).map(item, item.filter(field, !(field in ['key', 'prefix', 'atLeast'])))
        .filter(fields, size(fields) > 0).map(fields, 'spec.verification.expect.' + string(fields[0]))
  validations:
    - expression: size(variables.guarded) == 0 || {{ $clusters }}.check('create').allowed()
      reason: Forbidden
      messageExpression: "variables.guarded.join(', ') + ': this needs the right to create RaftClusters. Leave it out, or ask for that right'"

{{- include "raftsman.authorPolicy" (dict "root" . "name" "snapshots" "resource" "raftsnapshots") }}
  variables:
    - name: before
      expression: "oldObject == null ? dyn({}) : dyn(oldObject.metadata)"
    # With these, a snapshot counts as one of a policy or claims an archive, and so retention deletes others.
    - name: guarded
      expression: >-
        {{- range $at, $part := list "labels" "annotations" }}
        {{ if $at }}+ {{ end }}dyn(object.metadata).?{{ $part }}.orValue({}).filter(name, name.startsWith('raftsman.dev/')
        && !(name in ['raftsman.dev/cluster', 'raftsman.dev/verify']) && dyn(object.metadata).?{{ $part }}[?name] != variables.before.?{{ $part }}[?name])
        {{- end }}
  validations:
    - expression: >-
        size(variables.guarded) == 0
        || authorizer.group('raftsman.dev').resource('raftsnapshots').namespace(request.namespace).check('delete').allowed()
      reason: Forbidden
      messageExpression: "string(variables.guarded[0]) + ': this can make retention delete snapshots, which you are not allowed to do. Leave it out'"
{{- end }}
