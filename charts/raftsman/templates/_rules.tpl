{{- /* The operator's rights in the namespaces that it watches: only what its controllers use. */ -}}
{{- define "raftsman.rules" -}}
- apiGroups: [raftsman.dev]
  resources: [raftclusters, raftsnapshotstores, raftsnapshots, raftsnapshotpolicies, raftrestores, raftrecoveries, raftcompactions, raftcompactionpolicies, raftclients]
  verbs: [list, watch]
- apiGroups: [raftsman.dev]
  # Read by name if an object that was to be created or changed exists already, and before an object gets its owner back.
  resources: [raftclusters, raftsnapshotstores, raftsnapshots, raftsnapshotpolicies, raftrestores, raftrecoveries, raftclients]
  verbs: [get]
- apiGroups: [raftsman.dev]
  resources: [raftclusters/status, raftsnapshotstores/status, raftsnapshots/status, raftsnapshotpolicies/status, raftrestores/status, raftrecoveries/status, raftcompactions/status, raftcompactionpolicies/status, raftclients/status]
  verbs: [update]
- apiGroups: [raftsman.dev]
  # A restore creates a cluster. A policy creates and deletes snapshots or compactions, and one for many clusters a policy for each.
  # Verifying a backup creates a restore and deletes it.
  resources: [raftclusters, raftsnapshots, raftsnapshotpolicies, raftrestores, raftcompactions]
  verbs: [create]
- apiGroups: [raftsman.dev]
  # A single snapshot can have a finalizer, and retention marks a policy's as expired. Snapshots, restores, recoveries and compactions keep their result in an annotation.
  resources: [raftsnapshots, raftsnapshotpolicies, raftrestores, raftrecoveries, raftcompactions]
  verbs: [patch]
- apiGroups: [raftsman.dev]
  resources: [raftsnapshots, raftsnapshotpolicies, raftrestores, raftcompactions]
  verbs: [delete]
- apiGroups: [raftsman.dev]
  # Needed for owner references with blockOwnerDeletion if OwnerReferencesPermissionEnforcement is on.
  resources: [raftclusters/finalizers, raftsnapshotstores/finalizers, raftsnapshots/finalizers, raftsnapshotpolicies/finalizers, raftrestores/finalizers, raftclients/finalizers]
  verbs: [update]
- apiGroups: [apps]
  # Deleted without its pods after volumes have grown, and created again with the larger size in its template.
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  # The operator deletes only the Services of its Jobs, and no ConfigMaps, budgets or Certificates.
  # But with OwnerReferencesPermissionEnforcement, as in OpenShift, it needs that right to give them their owner back.
  resources: [services, configmaps]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [networking.k8s.io]
  # Deleted when spec.networkPolicy is turned off.
  resources: [networkpolicies]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  # Members are updated by ending their pods, one at a time. The pod of a failed Job is deleted if a sidecar keeps it running.
  # A member's pod that needs no restart gets the label of its StatefulSet's present revision.
  resources: [pods]
  verbs: [list, watch, patch, delete]
- apiGroups: [""]
  # A member that serves is evicted, so that an update and a drain never take two at once.
  resources: [pods/eviction]
  verbs: [create]
- apiGroups: [""]
  # Patched to record the cluster and member that the volume belongs to, so that a lost volume is never mistaken for a new cluster.
  # Deleted only if that member was removed from its cluster and another one takes its place.
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  # For the certificates of clusters. The operator lists and watches only Secrets with its own label, which Kubernetes cannot enforce.
  # It reads other Secrets only if one of its kinds names them. It deletes only the Secret of a RaftClient that has lost its rights,
  # that of a Job that has given an archive to members, and its copy of a CA that is no longer needed.
  resources: [secrets]
  verbs: [get, list, watch, create, update, patch, delete]
{{- if include "raftsman.isOn" .Values.certManager }}
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  # When one certificate of a cluster has a new CA, it orders the renewal of the others.
  resources: [certificates/status]
  verbs: [patch]
{{- end }}
- apiGroups: [events.k8s.io]
  # Listed while a pod is missing: only an event says why Kubernetes does not create it.
  resources: [events]
  verbs: [get, list, create, patch]
{{- end -}}
