# Lets Flux apply your clusters. It waits only for RaftClusters, so that a failing bucket blocks no application.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: clusters
  namespace: flux-system
spec:
  dependsOn:
    - name: raftsman   # the operator's Kustomization
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./clusters
  interval: 10m
  prune: true
  healthChecks:
    - {apiVersion: raftsman.dev/v1alpha1, kind: RaftCluster, name: demo, namespace: shop}
