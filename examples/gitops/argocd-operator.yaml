# Lets Argo CD install the operator from a release. Put in your registry.
# To install from Git, replace `chart` with `path: charts/raftsman`, and set `image.repository`. Leave the release name at the application's name.
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata:
  name: raftsman
  namespace: argocd
spec:
  project: default
  source:
    repoURL: REGISTRY/charts   # without oci://
    chart: raftsman
    targetRevision: 0.12.0
    helm:
      valuesObject:
        logFormat: json
  destination:
    server: https://kubernetes.default.svc
    namespace: raftsman-system
  syncPolicy:
    syncOptions: [CreateNamespace=true]
