# Values of version 0.1.0: all that there are after `helm upgrade --reuse-values`.
image:
  repository: raftsman
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
etcd:
  repository: quay.io/coreos/etcd
replicas: 1
watchNamespace: ""
workers: 4
logFormat: json
crds:
  install: true
rbac:
  create: true
  aggregate: true
certManager: true
serviceAccount:
  create: true
  name: ""
  annotations: {}
resources:
  requests:
    cpu: 20m
    memory: 96Mi
  limits:
    memory: 384Mi
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
podLabels: {}
podAnnotations: {}
metrics:
  service: true
