# Each section is the `spec` of one object: `kubectl explain raftcluster.spec` lists its fields. The chart fills in the
# names by which the objects refer to each other. Helm merges your values into these, and `null` removes a field.

# The cluster's name. Default: that of the release, or RELEASE-CHART if this chart is a dependency.
# Never change it: the disks and backups of the old name would not be found.
name: ""

# The RaftCluster.
cluster:
  storage: {size: 13Gi}

# The RaftSnapshotStore NAME-backups. Without one, backups go to a volume, which is lost with this Kubernetes cluster.
# A later change of its place moves no backup: the earlier ones stay where they are, and restores no longer find them.
store: {}

# That volume's PersistentVolumeClaim, NAME-archives. It stays after `helm uninstall`.
claim:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 10Gi}}

# The RaftSnapshotPolicy. `changes` is continuous backup.
snapshotPolicy:
  schedule: "@daily"
  changes: {}

# The RaftCompactionPolicy, if you give one.
compactionPolicy: {}

# RaftClients by name. Each gets a Secret of that name. The cluster needs users, as in values-production.yaml.
clients: {}
