# Lets Flux install the operator from a release. Put in your registry.
apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: raftsman
  namespace: flux-system
spec:
  url: oci://REGISTRY/charts/raftsman
  ref:
    tag: 0.12.0
  interval: 1h
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: raftsman
  namespace: flux-system
spec:
  chartRef: {kind: OCIRepository, name: raftsman}
  releaseName: raftsman
  targetNamespace: raftsman-system
  storageNamespace: raftsman-system
  install: {createNamespace: true}
  interval: 1h
  values:
    logFormat: json
