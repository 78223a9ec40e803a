apiVersion: raftsman.dev/v1alpha1
kind: RaftCluster
metadata:
  name: c2
  namespace: default
  annotations:
    raftsman.dev/restore: r
    raftsman.dev/restore-uid: uid-of-r
    raftsman.dev/restore-revision: "7"
spec:
  storage:
    size: 1Gi
    retention:
      whenScaled: Retain
      whenDeleted: Retain
  tls:
    mode: Disabled
    managed:
      caDays: 3650
      caOverlapDays: 30
      caGeneration: 1
      certificateDays: 90
      renewBeforeDays: 30
  replicas: 3
  engine:
    type: Embedded
    embedded:
      heartbeatMilliseconds: 100
      electionMilliseconds: 1000
    etcd:
      heartbeatMilliseconds: 100
      electionMilliseconds: 1000
  log:
    snapshotThreshold: 8192
    snapshotPeriodSeconds: 120
    trailingLogs: 10240
  networkPolicy:
    enabled: true
  paused: false
  bootstrap:
    restore:
      storeName: s
      key: default/c/n.snap
      checksum: abababababababababababababababababababababababababababababababab
