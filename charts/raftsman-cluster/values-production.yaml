# A cluster for production: users, an encrypted bucket, restore tests and compaction. Put in your bucket and its region.
# First create the Secrets archive-credentials and archive-keys. docs/start/production.md has the commands, and lists
# what is left to do. examples/production.yaml is the same without Helm, and explains each field.
cluster:
  replicas: 3
  # For upstream etcd, install with {type: Etcd, etcd: {users: {enabled: true}}}.
  engine: {embedded: {users: {enabled: true}}}
  autoRestore: {mode: Automatic}
  storage: {size: 16Gi}
  podTemplate:
    resources:
      requests: {cpu: 100m, memory: 1Gi}
      limits: {memory: 1Gi}
    # With fewer than three nodes, remove these. Keep minDomains equal to replicas.
    topologySpreadConstraints:
      - {topologyKey: kubernetes.io/hostname, maxSkew: 1, minDomains: 3, whenUnsatisfiable: DoNotSchedule, nodeTaintsPolicy: Honor}
      - {topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, nodeTaintsPolicy: Honor}

store:
  s3:
    bucket: mycompany-backups
    prefix: raftsman
    region: us-east-1
    # For a server other than AWS:
    # endpoint: https://s3.example.com
    # forcePathStyle: true
    credentialsSecret: {name: archive-credentials}
  # Save this Secret outside this Kubernetes cluster: no archive opens without it.
  encryption: {secretName: archive-keys, keyId: "2026-12"}

snapshotPolicy:
  changes: {everySeconds: 10, keepDays: 7}
  schedule: "0 */6 * * *"
  retention: {last: 4, daily: 7, weekly: 4, monthly: 12}
  verification: {mode: Restore}

compactionPolicy:
  schedule: "15 * * * *"
  keepSeconds: 3600
  nearQuota: {percent: 80, keepSeconds: 300}
  defragment: {freeRatioPercent: 40, minReclaimBytes: 268435456}

clients:
  api:
    access:
      - {prefix: /shop/, permission: ReadWrite}
