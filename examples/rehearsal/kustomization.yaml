# Makes production's manifests safe for a rehearsal in a second Kubernetes: docs/recover/rebuild.md#rehearse-a-rebuild.
# On production itself, it stops all backups.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [production.yaml]
patches:
  - target: {kind: RaftSnapshotStore}
    patch: |
      kind: RaftSnapshotStore
      metadata: {name: all}
      spec: {readOnly: true}
  # The rehearsal's heartbeat would hide that production's has stopped.
  - target: {kind: RaftSnapshotPolicy}
    patch: |
      kind: RaftSnapshotPolicy
      metadata: {name: all}
      spec: {suspend: true, heartbeat: null}
  # HEALTH then asks for no backup. Leave this patch out if a policy has a clusterSelector, which would skip the cluster.
  - target: {kind: RaftCluster}
    patch: |
      kind: RaftCluster
      metadata: {name: all, annotations: {raftsman.dev/skip-snapshots: "true"}}
