/** Manifests as users type them, with what kubectl and the API server must answer. */
import { apiVersion } from '../../src/api/meta.ts';

/** What is typed, and the words that the answer must contain. `true`: it is accepted. */
export type Typed = readonly [text: string, said: string | true];

const parts = {
  RaftCluster: { storage: '{size: 1Gi}' },
  RaftSnapshotStore: { volume: '{claimName: archives}' },
  RaftSnapshot: { clusterName: 'demo', storeName: 'archives' },
  RaftSnapshotPolicy: { clusterName: 'demo', storeName: 'archives', schedule: '"30 2 * * *"' },
  RaftRestore: {
    source: '{snapshotName: demo-29000000}',
    target: '{newCluster: {name: again, spec: {storage: {size: 1Gi}}}}',
  },
  RaftRecovery: { clusterName: 'demo' },
  RaftCompaction: { clusterName: 'demo', keepRevisions: '1000' },
  RaftClient: { cluster: '{name: demo}', access: '[{prefix: /shop/, permission: Read}]' },
  RaftCompactionPolicy: { clusterName: 'demo', schedule: '"15 3 * * *"', keepSeconds: '3600' },
} as const;

/**
 * A valid manifest of this kind, with these lines in its spec. They replace fields of the same name. `NAME` is filled
 * in later.
 */
function manifest(kind: keyof typeof parts, lines: string): string {
  const names = lines.split('\n').map((line) => line.split(':')[0]);
  const rest = Object.entries(parts[kind]).flatMap(([name, value]) =>
    names.includes(name) ? [] : [`${name}: ${value}`],
  );
  const spec = [...rest, ...lines.split('\n')].map((line) => `  ${line}`).join('\n');
  return `apiVersion: ${apiVersion}\nkind: ${kind}\nmetadata: {name: NAME}\nspec:\n${spec}\n`;
}

const of = (kind: keyof typeof parts, rows: readonly Typed[]): Typed[] =>
  rows.map(([lines, said]) => [manifest(kind, lines), said]);

const whole = manifest('RaftCluster', 'replicas: 3');

const clusters: readonly Typed[] = [
  ['replicas: "3"', 'spec.replicas'],
  ['replicas: three', 'spec.replicas'],
  ['replicas: 2.5', 'spec.replicas'],
  ['replicas: 3.0', true],
  ['replicas: -1', 'spec.replicas'],
  ['replicas: 10', 'spec.replicas'],
  ['replicas:', true],
  ['replica: 3', 'unknown field "spec.replica"'],
  ['Replicas: 3', 'unknown field "spec.Replicas"'],
  ['size: 3', 'unknown field "spec.size"'],
  ['storage: 10Gi', 'spec.storage'],
  ['storage: {}', 'spec.storage.size'],
  ['storage: {size: 10GB}', 'spec.storage.size must be an amount'],
  ['storage: {size: 10 Gi}', 'spec.storage.size must be an amount'],
  ['storage: {size: 10gi}', 'spec.storage.size must be an amount'],
  ['storage: {size: "10,5Gi"}', 'spec.storage.size must be an amount'],
  ['storage: {size: 10GiB}', 'spec.storage.size must be an amount'],
  ['storage: {size: ten}', 'spec.storage.size must be an amount'],
  ['storage: {size: ""}', 'spec.storage.size must be an amount'],
  ['storage: {size: 10}', 'spec.storage.size must be at least 16Mi'],
  ['storage: {size: 10m}', 'spec.storage.size must be at least 16Mi'],
  ['storage: {size: 10G}', true],
  ['storage: {size: "10Gi"}', true],
  ['storage: {size: 10737418240}', true],
  ['storage: {size: 1.5Ti}', true],
  ['storage: {size: 1Gi, storageClass: fast}', 'unknown field "spec.storage.storageClass"'],
  ['storage: {size: 1Gi, storageClassName: Fast_SSD}', 'spec.storage.storageClassName'],
  ['storage: {size: 1Gi, storageClassName: ""}', 'spec.storage.storageClassName'],
  ['storage: {size: 1Gi, retention: Delete}', 'spec.storage.retention'],
  ['storage: {size: 1Gi, retention: {whenDeleted: delete}}', 'spec.storage.retention.whenDeleted'],
  ['engine: Etcd', 'spec.engine'],
  ['engine: {type: etcd}', 'spec.engine.type'],
  ['engine: {type: ETCD}', 'spec.engine.type'],
  ['engine: {kind: Etcd}', 'unknown field "spec.engine.kind"'],
  ['engine: {type: Etcd, version: 3.6}', 'spec.engine.version'],
  ['engine: {type: Etcd, version: 3}', 'spec.engine.version'],
  ['engine: {type: Etcd, version: 3.6.18}', true],
  ['engine: {flags: {max-txn-ops: 256}}', 'spec.engine.flags.max-txn-ops'],
  ['engine: {flags: {pre-vote: true}}', 'spec.engine.flags.pre-vote'],
  ['engine: {flags: ["--max-txn-ops=256"]}', 'spec.engine.flags'],
  ['engine: {flags: "--max-txn-ops=256"}', 'spec.engine.flags'],
  ['engine: {image: "etcd image"}', 'spec.engine.image'],
  ['engine: {image: " etcd:3.6"}', 'spec.engine.image'],
  ['engine: {quotaBytes: 8Gi}', 'spec.engine.quotaBytes'],
  ['engine: {quotaBytes: "8589934592"}', 'spec.engine.quotaBytes'],
  ['engine: {quotaBytes: 8}', 'spec.engine.quotaBytes'],
  ['engine: {quotaBytes: 8589934592}', true],
  ['engine: {quota: 8589934592}', 'unknown field "spec.engine.quota"'],
  ['engine: {embedded: {heartbeatMilliseconds: 100ms}}', 'spec.engine.embedded.heartbeatMilliseconds'],
  ['engine: {embedded: {heartbeatMilliseconds: 500}}', 'spec.engine.embedded.electionMilliseconds must be at least'],
  ['engine: {etcd: {users: true}}', 'spec.engine.etcd.users'],
  ['engine: {etcd: {users: {enabled: "yes"}}}', 'spec.engine.etcd.users.enabled'],
  ['tls: true', 'spec.tls'],
  ['tls: Disabled', 'spec.tls'],
  ['tls: {mode: disabled}', 'spec.tls.mode'],
  ['tls: {mode: cert-manager}', 'spec.tls.mode'],
  ['tls: {enabled: false}', 'unknown field "spec.tls.enabled"'],
  ['tls: {mode: CertManager}', 'spec.tls.certManager is required with'],
  ['tls: {certManager: {issuerRef: {name: ours}}}', 'spec.tls.certManager is required with'],
  ['tls: {mode: CertManager, certManager: {issuerRef: ours}}', 'spec.tls.certManager.issuerRef'],
  ['tls: {mode: CertManager, certManager: {issuer: ours}}', 'spec.tls.certManager'],
  ['tls: {mode: Secrets, secrets: {server: a, peer: b}}', 'spec.tls.secrets.client'],
  ['tls: {mode: Secrets, secrets: {server: other/a, peer: b, client: c}}', 'spec.tls.secrets.server'],
  ['tls: {managed: {certificateDays: 90d}}', 'spec.tls.managed.certificateDays'],
  ['tls: {managed: {certificateDays: 20}}', 'spec.tls.managed.renewBeforeDays must be less than'],
  ['tls: {managed: {caDays: 90}}', 'spec.tls.managed.caDays must be at least 2 *'],
  ['tls: {extraNames: db.example.com}', 'spec.tls.extraNames'],
  ['tls: {extraNames: [{name: db.example.com}]}', 'spec.tls.extraNames[0]'],
  ['tls: {extraNames: ["https://db.example.com:2379"]}', 'spec.tls.extraNames must be DNS names'],
  ['tls: {extraNames: [*.example.com]}', 'yaml'],
  ['tls: {extraName: [db.example.com]}', 'unknown field "spec.tls.extraName"'],
  ['maintenanceWindow: "0 2 * * *"', 'spec.maintenanceWindow'],
  ['maintenanceWindow: {schedule: "2:00"}', 'spec.maintenanceWindow.schedule must be five cron fields'],
  ['maintenanceWindow: {schedule: "0 2 * * *", duration: 2h}', 'unknown field "spec.maintenanceWindow.duration"'],
  ['maintenanceWindow: {schedule: "0 2 * * *", durationMinutes: 5}', 'spec.maintenanceWindow.durationMinutes'],
  ['maintenanceWindow: {schedule: "0 2 * * *", timeZone: Berlin time}', 'spec.maintenanceWindow.timeZone must be'],
  ['bootstrap: {restore: {storeName: archives}}', 'spec.bootstrap.restore.key'],
  ['bootstrap: {restore: {storeName: archives, key: ../a}}', 'spec.bootstrap.restore.key must have no line breaks'],
  ['bootstrap: {restore: {storeName: archives, key: a, checksum: sha256}}', 'spec.bootstrap.restore.checksum'],
  ['paused: "true"', 'spec.paused'],
  ['paused: 1', 'spec.paused'],
  ['pause: true', 'unknown field "spec.pause"'],
  ['networkPolicy: false', 'spec.networkPolicy'],
  ['networkPolicy: {enabled: "false"}', 'spec.networkPolicy.enabled'],
  ['networkPolicy: {clients: {podSelector: {}}}', 'spec.networkPolicy.clients'],
  ['networkPolicy: {clients: [{ipBlock: 10.0.0.0/8}]}', 'spec.networkPolicy.clients[0].ipBlock'],
  ['networkPolicy: {clients: [{ipBlock: {cidr: 10.0.0.1}}]}', 'spec.networkPolicy.clients[0].ipBlock.cidr'],
  ['networkPolicy: {clients: [{namespace: shop}]}', 'unknown field "spec.networkPolicy.clients[0].namespace"'],
  ['log: {snapshotThreshold: 10k}', 'spec.log.snapshotThreshold'],
  ['log: {snapshotPeriodSeconds: 1h}', 'spec.log.snapshotPeriodSeconds'],
  ['log: debug', 'spec.log'],
  ['podTemplate: {resources: {limits: {memory: 1GB}}}', 'spec.podTemplate.resources.limits must be an amount'],
  ['podTemplate: {resources: {memory: 1Gi}}', 'unknown field "spec.podTemplate.resources.memory"'],
  ['podTemplate: {nodeSelector: {ssd: true}}', 'spec.podTemplate.nodeSelector.ssd'],
  ['podTemplate: {nodeSelector: [ssd]}', 'spec.podTemplate.nodeSelector'],
  ['podTemplate: {tolerations: {key: db}}', 'spec.podTemplate.tolerations'],
  ['podTemplate: {annotations: {port: 8080}}', 'unknown field "spec.podTemplate.annotations"'],
  ['resources: {limits: {memory: 1Gi}}', 'unknown field "spec.resources"'],
  ['nodeSelector: {ssd: "true"}', 'unknown field "spec.nodeSelector"'],
];

const policies: readonly Typed[] = [
  ['schedule: 30 2 * * *', true],
  ['schedule: "  30 2 * * *  "', true],
  ['schedule: "30 2 * * 7"', true],
  ['schedule: "@daily"', true],
  ['schedule: * * * * *', 'yaml'],
  ['schedule: @daily', 'yaml'],
  ['schedule: "0 30 2 * * *"', 'spec.schedule must be five cron fields'],
  ['schedule: "30 2 * *"', 'spec.schedule must be five cron fields'],
  ['schedule: "2:30"', 'spec.schedule must be five cron fields'],
  ['schedule: 02:30', 'spec.schedule'],
  ['schedule: daily', 'spec.schedule must be five cron fields'],
  ['schedule: "@Daily"', 'spec.schedule must be five cron fields'],
  ['schedule: "@every 6h"', 'spec.schedule must be five cron fields'],
  ['schedule: "every 6 hours"', 'spec.schedule must be five cron fields'],
  ['schedule: ""', 'spec.schedule'],
  ['schedule: 30', 'spec.schedule'],
  ['schedule: ["30 2 * * *"]', 'spec.schedule'],
  ['schedule: "TZ=Europe/Berlin 30 2 * * *"', 'put the time zone into spec.timeZone'],
  ['timeZone: Europe/Berlin', true],
  ['timeZone: CET', true],
  ['timeZone: "+02:00"', 'spec.timeZone must be the IANA name'],
  ['timeZone: "Europe/Berlin "', 'spec.timeZone must be the IANA name'],
  ['timeZone: Central European Time', 'spec.timeZone must be the IANA name'],
  ['timeZone: 2', 'spec.timeZone'],
  ['timezone: Europe/Berlin', 'unknown field "spec.timezone"'],
  ['retention: 7', 'spec.retention'],
  ['retention: {last: "7"}', 'spec.retention.last'],
  ['retention: {last: 0}', 'spec.retention.last'],
  ['retention: {days: 7}', 'unknown field "spec.retention.days"'],
  ['retention: {daily: "7"}', 'spec.retention.daily'],
  ['retention: {weekly: -1}', 'spec.retention.weekly'],
  ['retention: {keepDaily: 7}', 'unknown field "spec.retention.keepDaily"'],
  ['retention: {maxAgeDays: 30d}', 'spec.retention.maxAgeDays'],
  ['retention: {maxTotalSize: 500 GB}', 'spec.retention.maxTotalSize must be an amount such as 10Gi'],
  ['retention: {maxTotalSize: 500}', 'spec.retention.maxTotalSize must be at least 1Mi'],
  ['keepLast: 7', 'unknown field "spec.keepLast"'],
  ['startingDeadlineSeconds: 10m', 'spec.startingDeadlineSeconds'],
  ['startingDeadlineSeconds: "600"', 'spec.startingDeadlineSeconds'],
  ['startingDeadlineSeconds: 1', 'spec.startingDeadlineSeconds'],
  ['changes: {}', true],
  ['changes: true', 'spec.changes'],
  ['changes: {everySeconds: 10s}', 'spec.changes.everySeconds'],
  ['changes: {keepDays: 0}', 'spec.changes.keepDays'],
  ['changes: {enabled: true}', 'unknown field "spec.changes.enabled"'],
  ['suspend: "false"', 'spec.suspend'],
  ['suspended: true', 'unknown field "spec.suspended"'],
  ['concurrencyPolicy: forbid', 'spec.concurrencyPolicy'],
  ['failedHistoryLimit: none', 'spec.failedHistoryLimit'],
  ['failedJobsHistoryLimit: 3', 'unknown field "spec.failedJobsHistoryLimit"'],
  ['clusterName: Demo', 'spec.clusterName'],
  ['clusterName: team/demo', 'spec.clusterName'],
  ['clusterName: demo_1', 'spec.clusterName'],
  ['clusterName: ""', 'spec.clusterName'],
  ['clusterName: 1', 'spec.clusterName'],
  ['clusterName: {name: demo}', 'spec.clusterName'],
  ['clusterName:', 'spec must have exactly one of clusterName and clusterSelector'],
  ['cluster: demo', 'unknown field "spec.cluster"'],
  ['clusterSelector: {team: shop}', 'unknown field "spec.clusterSelector.team"'],
  ['clusterSelector: {matchLabels: {team: shop}}', 'spec must have exactly one of clusterName and clusterSelector'],
  ['storeName: s3://archives', 'spec.storeName'],
  ['storeName: archives.backup', true],
  ['store: archives', 'unknown field "spec.store"'],
];

const runs: readonly Typed[] = [
  ...of('RaftSnapshot', [
    ['clusterName: Demo', 'spec.clusterName'],
    ['clusterName:', 'spec.clusterName'],
    ['clustername: demo', 'unknown field "spec.clustername"'],
    ['storeName: team/archives', 'spec.storeName'],
    ['deletionPolicy: delete', 'spec.deletionPolicy'],
    ['deletionPolicy: true', 'spec.deletionPolicy'],
    ['retention: {last: 7}', 'unknown field "spec.retention"'],
  ]),
  ...of('RaftRestore', [
    ['source: demo-29000000', 'spec.source'],
    ['source: {}', 'spec.source must have exactly one of'],
    ['source: {snapshot: demo-29000000}', 'spec.source'],
    ['source: {snapshotName: Demo}', 'spec.source.snapshotName'],
    ['source: {archive: {key: a/b.snap}}', 'spec.source.archive.storeName'],
    ['source: {archive: {storeName: archives}}', 'spec.source.archive.key'],
    ['source: {archive: {storeName: archives, key: a.snap, checksum: abc}}', 'spec.source.archive.checksum'],
    ['source: {moment: {storeName: archives, clusterName: demo, time: 14:03}}', 'spec.source.moment.time'],
    ['source: {moment: {storeName: archives, clusterName: demo, revision: last}}', 'spec.source.moment.revision'],
    ['source: {moment: {storeName: archives, clusterName: demo, last: false}}', 'spec.source.moment.last'],
    ['source: {moment: {storeName: archives, clusterName: demo, before: /a}}', 'spec.source.moment.before'],
    ['target: again', 'spec.target'],
    ['target: {newCluster: again}', 'spec.target.newCluster'],
    ['target: {clusterName: demo}', 'spec.target'],
    ['target: {newCluster: {name: Again, spec: {storage: {size: 1Gi}}}}', 'spec.target.newCluster.name'],
    ['target: {newCluster: {name: 2nd, spec: {storage: {size: 1Gi}}}}', 'spec.target.newCluster.name'],
    ['target: {newCluster: {name: again}}', 'spec.target.newCluster.spec'],
    ['target: {newCluster: {name: again, spec: {storage: {size: 10GB}}}}', 'spec.target.newCluster.spec.storage.size'],
    ['target: {newCluster: {name: again, storage: {size: 1Gi}}}', 'spec.target.newCluster'],
  ]),
  ...of('RaftRecovery', [
    ['clusterName: Demo', 'spec.clusterName'],
    ['cluster: demo', 'unknown field "spec.cluster"'],
    ['acknowledge: true', 'spec.acknowledge'],
    ['acknowledged: lose-4s-9f3c1a', 'unknown field "spec.acknowledged"'],
  ]),
  ...of('RaftCompaction', [
    ['keepRevisions: 1k', 'spec.keepRevisions'],
    ['keepRevisions: "1000"', 'spec.keepRevisions'],
    ['keepRevisions: -1', 'spec.keepRevisions'],
    ['clusterName: Demo', 'spec.clusterName'],
    ['retention: 1h', 'unknown field "spec.retention"'],
  ]),
  ...of('RaftCompactionPolicy', [
    ['keepSeconds: 1h', 'spec.keepSeconds'],
    ['keepSeconds: "3600"', 'spec.keepSeconds'],
    ['schedule: "0 15 3 * * *"', 'spec.schedule must be five cron fields'],
    ['timeZone: "Europe/Berlin,"', 'spec.timeZone must be the IANA name'],
    ['defragment: "yes"', 'spec.defragment'],
  ]),
  ...of('RaftSnapshotStore', [
    ['volume: archives', 'spec.volume'],
    ['volume: {claim: archives}', 'spec.volume'],
    ['volume: {claimName: Archives}', 'spec.volume.claimName'],
    ['pvc: archives', 'unknown field "spec.pvc"'],
    ['volume: {claimName: archives, path: /backups}', 'spec.volume.path must be a path such as'],
    ['volume: {claimName: archives, path: ../backups}', 'spec.volume.path must be a path such as'],
    ['s3: {bucket: archives}', 'spec must have exactly one of volume, s3, azure, gcs'],
  ]),
];

/** `podTemplate` of a RaftCluster. */
const pods: readonly Typed[] = [
  ['env: {HTTPS_PROXY: "http://proxy:3128"}', 'spec.podTemplate.env'],
  ['env: [{name: HTTPS PROXY, value: a}]', 'spec.podTemplate.env.name must be a name'],
  ['env: [{name: PORT, value: 3128}]', 'spec.podTemplate.env[0].value'],
  ['env: [{name: ETCD_QUOTA_BACKEND_BYTES, value: "1"}]', 'set flags of the engine in spec.engine.flags'],
  ['env: [{name: A, value: "1"}, {name: A, value: "2"}]', 'spec.podTemplate.env[1]'],
  ['env: [{name: A, valueFrom: {secretKeyRef: {name: s, key: "a b"}}}]', 'secretKeyRef.key must be the name of a key'],
  ['env: [{name: A, valueFrom: {secretKeyRef: s}}]', 'spec.podTemplate.env[0].valueFrom.secretKeyRef'],
  ['volumes: [{name: tmp}]', 'spec.podTemplate.volumes must each have exactly one of'],
  ['volumes: [{name: tmp, hostPath: {path: /tmp}}]', 'unknown field "spec.podTemplate.volumes[0].hostPath"'],
  ['volumes: [{name: data, emptyDir: {}}]', 'spec.podTemplate.volumes must not have the names'],
  ['volumes: [{name: Tmp, emptyDir: {}}]', 'spec.podTemplate.volumes.name must be a name'],
  [
    'volumes: [{name: a, secret: {secretName: s, items: [{key: a/b, path: b}]}}]',
    'items.key must be the name of a key',
  ],
  ['volumeMounts: [{name: tmp, mountPath: tmp}]', 'mountPath must be a path that begins with "/"'],
  ['volumeMounts: [{name: tmp, mountPath: /store/tmp}]', 'spec.podTemplate.volumeMounts must not be in'],
  ['securityContext: {runAsUser: 0}', 'spec.podTemplate.securityContext.runAsUser'],
  ['securityContext: {runAsUser: nobody}', 'spec.podTemplate.securityContext.runAsUser'],
  ['securityContext: {privileged: true}', 'unknown field "spec.podTemplate.securityContext.privileged"'],
  ['imagePullSecrets: regcred', 'spec.podTemplate.imagePullSecrets'],
  ['imagePullSecrets: [regcred]', 'spec.podTemplate.imagePullSecrets[0]'],
  ['priorityClassName: High', 'spec.podTemplate.priorityClassName must be the name of an object'],
  ['affinity: {nodeAffinity: {required: []}}', 'unknown field "spec.podTemplate.affinity.nodeAffinity.required"'],
  ['topologySpreadConstraints: [{topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]', 'maxSkew'],
  ['tolerations: [{key: db, operator: Equals}]', 'spec.podTemplate.tolerations[0].operator'],
  ['resources: {requests: {cpu: "0,5"}}', 'spec.podTemplate.resources.requests must be an amount'],
  ['resources: {limits: {memory: 1 GiB}}', 'spec.podTemplate.resources.limits must be an amount'],
];

/** Specs of stores. They have no `volume`. */
const stores: readonly Typed[] = [
  ['s3:', 'spec must have exactly one of volume, s3, azure, gcs'],
  ['s3: {bucket: Archives_2}', true],
  ['s3: {bucket: "s3://archives"}', 'spec.s3.bucket must be only the name of the bucket'],
  ['s3: {bucket: archives/prod}', 'put a path in the bucket into spec.s3.prefix'],
  ['s3: {bucket: archives, region: eu central 1}', 'spec.s3.region must be the short name'],
  ['s3: {bucket: archives, endpoint: "minio:9000"}', 'spec.s3.endpoint must be a URL'],
  ['s3: {bucket: archives, prefix: /backups/}', 'spec.s3.prefix must be a path'],
  ['s3: {bucket: archives, forcePathStyle: "true"}', 'spec.s3.forcePathStyle'],
  ['s3: {bucket: archives, pathStyle: true}', 'unknown field "spec.s3.pathStyle"'],
  ['s3: {bucket: archives, accessKey: AKIA}', 'unknown field "spec.s3.accessKey"'],
  ['s3: {bucket: archives, credentialsSecret: s3}', 'spec.s3.credentialsSecret'],
  ['s3: {bucket: archives, credentialsSecret: {name: team/s3}}', 'spec.s3.credentialsSecret.name must be the name'],
  [
    's3: {bucket: archives, credentialsSecret: {name: s3, accessKeyIdKey: access key}}',
    'spec.s3.credentialsSecret.accessKeyIdKey must be the name of a key',
  ],
  ['s3: {bucket: archives, ca: company}', 'spec.s3.ca'],
  [
    's3: {bucket: archives, ca: {secret: {name: company, key: ca crt}}}',
    'spec.s3.ca.secret.key must be the name of a key',
  ],
  ['s3: {bucket: archives, proxy: {url: "proxy:3128"}}', 'spec.s3.proxy.url must be a URL'],
  ['s3: {bucket: archives, encryption: {algorithm: AES256, kmsKeyId: a}}', 'spec.s3.encryption.kmsKeyId needs'],
  ['azure: {container: "https://a.blob.core.windows.net/archives"}', 'spec.azure.container'],
  ['azure: {container: archives/prod}', 'spec.azure.container must be the name of a container'],
  ['azure: {container: Archives}', 'spec.azure.container must be the name of a container'],
  ['azure: {container: archives, account: my-account}', 'spec.azure.account must be the name of a storage account'],
  ['azure: {container: archives, prefix: /prod}', 'spec.azure.prefix must be a path such as'],
  ['azure: {container: archives, endpoint: a.blob.core.windows.net}', 'spec.azure.endpoint must be a URL'],
  ['azure: {container: archives, key: abc=}', 'unknown field "spec.azure.key"'],
  ['gcs: {bucket: "gs://archives"}', 'spec.gcs.bucket must be the name of a bucket'],
  ['gcs: {bucket: archives/prod}', 'spec.gcs.bucket must be the name of a bucket'],
  ['gcs: {bucket: archives, prefix: prod/}', 'spec.gcs.prefix must be a path such as'],
  [
    'gcs: {bucket: archives, credentialsSecret: {name: gcs, key: key file.json}}',
    'credentialsSecret.key must be the name',
  ],
  ['gcs: {bucket: archives, project: backup}', 'unknown field "spec.gcs.project"'],
  ['s3: {bucket: archives}\ngcs: {bucket: archives}', 'spec must have exactly one of volume, s3, azure, gcs'],
  ['s3: {bucket: archives}\narchives: Own', 'spec.archives'],
];

/** Whole files: some have a mistake, and others only look wrong. */
const files: readonly Typed[] = [
  [whole, true],
  [whole.replaceAll('\n', '\r\n'), true],
  [`\uFEFF${whole}`, true],
  [`---\n${whole}---\n`, true],
  [`# a cluster\n\n${whole}`, true],
  [
    `{"apiVersion": "${apiVersion}", "kind": "RaftCluster", "metadata": {"name": "NAME"}, "spec": {"storage": {"size": "1Gi"}}}`,
    true,
  ],
  [whole.replace(apiVersion, 'raftsman.dev/v1'), 'no matches for kind "RaftCluster" in version "raftsman.dev/v1"'],
  [whole.replace(apiVersion, 'raftsman/v1alpha1'), 'no matches for kind "RaftCluster" in version "raftsman/v1alpha1"'],
  [whole.replace(apiVersion, 'v1'), 'no matches for kind "RaftCluster" in version "v1"'],
  [whole.replace(/^apiVersion.*\n/, ''), 'apiVersion not set'],
  [whole.replace('kind: RaftCluster\n', ''), 'kind not set'],
  [whole.replace('RaftCluster', 'raftcluster'), 'must be RaftCluster'],
  [whole.replace('RaftCluster', 'RaftClusters'), 'no matches for kind "RaftClusters"'],
  [whole.replace('{name: NAME}', '{name: My-Cluster}'), 'metadata.name'],
  [whole.replace('{name: NAME}', '{name: my_cluster}'), 'metadata.name'],
  [whole.replace('{name: NAME}', '{name: 1st}'), 'metadata.name'],
  [whole.replace('{name: NAME}', '{name: my.cluster}'), 'metadata.name'],
  [whole.replace('{name: NAME}', `{name: ${'long-'.repeat(9)}name}`), 'metadata.name'],
  [whole.replace('{name: NAME}', '{}'), 'name'],
  [whole.replace('{name: NAME}', '{name: 3}'), 'name'],
  [whole.replace('{name: NAME}', '{name: NAME, labels: {team: 7}}'), 'labels'],
  [whole.split('spec:')[0]!, 'spec'],
  [`${whole.split('spec:')[0]}spec: {}`, 'spec.storage'],
  [whole.replace('spec:', 'Spec:'), 'unknown field "Spec"'],
  [whole.replace('  replicas', '\treplicas'), 'yaml'],
  [whole.replace('  replicas', ' replicas'), 'yaml'],
  [whole.replace('replicas: 3', 'replicas:3'), 'yaml'],
  [whole.replace('replicas: 3', 'replicas: “3”'), 'spec.replicas'],
  [whole.replace('replicas: 3', 'replicas: 3 # three'), true],
  [whole.replace('{size: 1Gi}', '{size: 1Gi'), 'yaml'],
];

/** A full list of volumes, in which the one at this index has a limit. */
function listVolumes(limited: number, sizeLimit: string): string {
  const volume = (at: number) => `{name: v${at}, emptyDir: {${at === limited ? `sizeLimit: ${sizeLimit}` : ''}}}`;
  return `podTemplate: {volumes: [${Array.from({ length: 32 }, (_, at) => volume(at)).join(', ')}]}`;
}

const limitCopies = (size: string) =>
  manifest('RaftSnapshotPolicy', `copies: [{storeName: far, retention: {maxTotalSize: ${size}}}]`);

/** Manifests with this amount inside a map or a list, each with the name of the field. */
const placeAmount = (amount: string): readonly (readonly [text: string, field: string])[] => [
  [manifest('RaftCluster', `podTemplate: {resources: {limits: {memory: ${amount}}}}`), 'resources.limits'],
  [manifest('RaftSnapshotStore', `podTemplate: {resources: {requests: {memory: ${amount}}}}`), 'resources.requests'],
  [manifest('RaftCluster', listVolumes(0, amount)), 'volumes.emptyDir.sizeLimit'],
  [limitCopies(amount), 'copies.retention.maxTotalSize'],
];

const amounts: readonly Typed[] = [
  ...['1Mi', '1048576', '"1048576"', '0.5Gi', '.5Gi', '9.Gi', '+.5G', '+1G', '"1e9"', '"1E+9"']
    .flatMap(placeAmount)
    .map(([text]): Typed => [text, true]),
  // Kubernetes itself reads a unit without a number as zero.
  ...['1GB', '1 Gi', '1gi', '1.2.3Gi', 'lots', '""', 'Gi', '.Gi', '"-"']
    .flatMap(placeAmount)
    .map(([text, field]): Typed => [text, `${field} must be an amount such as 10Gi`]),
  ...[15, 16, 31].map((at): Typed => [manifest('RaftCluster', listVolumes(at, '1GB')), 'sizeLimit must be an amount']),
  ...['0', '1048575', '"500"', '500m', '1023Ki', '-1Gi'].map(
    (size): Typed => [limitCopies(size), 'spec.copies.retention.maxTotalSize must be at least 1Mi'],
  ),
];

export const mistakes: readonly Typed[] = [
  ...amounts,
  ...of('RaftCluster', clusters),
  ...of('RaftSnapshotPolicy', policies),
  ...runs,
  ...of(
    'RaftCluster',
    pods.map(([line, said]) => [`podTemplate: {${line}}`, said]),
  ),
  ...of(
    'RaftSnapshotStore',
    stores.map(([lines, said]) => [`volume:\n${lines}`, said]),
  ),
  ...files,
];
