/** Manifests of every kind: valid ones, and invalid ones with the answer that the API server must give. */
import type { Manifest } from '../../src/api/kinds.ts';
import { apiVersion } from '../../src/api/meta.ts';

export interface Example {
  readonly title: string;
  readonly manifest: Manifest;
}

const of = (kind: string, spec: unknown, name = 'demo'): Manifest => ({ apiVersion, kind, metadata: { name }, spec });

export const cluster = (spec: object = {}, name?: string) =>
  of('RaftCluster', { storage: { size: '1Gi' }, ...spec }, name);
export const store = (spec: object = { volume: { claimName: 'archives' } }, name?: string) =>
  of('RaftSnapshotStore', spec, name);
export const snapshot = (spec: object = {}, name?: string) =>
  of('RaftSnapshot', { clusterName: 'demo', storeName: 'archives', ...spec }, name);
export const policy = (spec: object = {}, name?: string) =>
  of('RaftSnapshotPolicy', { clusterName: 'demo', storeName: 'archives', schedule: '30 2 * * *', ...spec }, name);
export const restore = (spec: object = {}, name?: string) =>
  of(
    'RaftRestore',
    {
      source: { snapshotName: 'demo-29000000' },
      target: { newCluster: { name: 'again', spec: { storage: { size: '1Gi' } } } },
      ...spec,
    },
    name,
  );
const recovery = (spec: object = {}, name?: string) => of('RaftRecovery', { clusterName: 'demo', ...spec }, name);
export const compaction = (spec: object = {}, name?: string) =>
  of('RaftCompaction', { clusterName: 'demo', keepRevisions: 1000, ...spec }, name);
export const compactionPolicy = (spec: object = {}, name?: string) =>
  of('RaftCompactionPolicy', { clusterName: 'demo', schedule: '30 2 * * *', keepSeconds: 3600, ...spec }, name);
const shop = { prefix: '/shop/', permission: 'Read' };
const application = (spec: object = {}, name?: string) =>
  of('RaftClient', { cluster: { name: 'demo' }, access: [shop], ...spec }, name);
const s3 = (spec: object) => store({ s3: { bucket: 'archives', ...spec } });
const azure = (spec: object) => store({ azure: { container: 'archives', ...spec } });
const gcs = (spec: object) => store({ gcs: { bucket: 'archives', ...spec } });
const everyRule = {
  last: 30,
  hourly: 24,
  daily: 7,
  weekly: 4,
  monthly: 12,
  yearly: 0,
  maxAgeDays: 730,
  maxTotalSize: '500Gi',
  dryRun: true,
};
const external = (spec: object = {}) =>
  of('RaftCluster', { external: { endpoints: ['https://etcd.default.svc:2379'], ...spec } });
const pods = (podTemplate: object) => cluster({ podTemplate });

const schedules = [
  '0 0 * * 0',
  '0 0 * * 7',
  '0 0,12 * * *',
  '0 0 * * MON',
  '00 02 * * *',
  '*/60 * * * *',
  '5/15 * * * *',
  '0 */6 * JAN-JUN,dec MON-FRI',
  '0 9-17/2 1,15 * ?',
  '@hourly',
  '@daily',
  '@midnight',
  '@weekly',
  '@monthly',
  '@yearly',
  '@annually',
];

const furniture = {
  securityContext: {
    runAsUser: 1001,
    runAsGroup: 0,
    fsGroup: 1001,
    fsGroupChangePolicy: 'Always',
    supplementalGroups: [2000],
    supplementalGroupsPolicy: 'Strict',
    seLinuxOptions: { level: 's0:c1,c2', type: 'container_t' },
    seccompProfile: { type: 'Localhost', localhostProfile: 'profiles/raft.json' },
  },
  env: [
    { name: 'RAFTSMAN_STORE_PATIENCE', value: '120' },
    { name: 'HTTPS_PROXY', value: 'http://proxy.example.org:3128' },
    { name: 'TOKEN', valueFrom: { secretKeyRef: { name: 'proxy', key: 'token', optional: true } } },
    { name: 'REGION', valueFrom: { configMapKeyRef: { name: 'site', key: 'region', optional: false } } },
    { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
  ],
  envFrom: [
    { prefix: 'SITE_', configMapRef: { name: 'site', optional: true } },
    { secretRef: { name: 'site', optional: true } },
  ],
  volumes: [
    {
      name: 'ca',
      secret: {
        secretName: 'ca',
        items: [{ key: 'ca.crt', path: 'ca.crt', mode: 0o440 }],
        defaultMode: 288,
        optional: true,
      },
    },
    {
      name: 'site',
      configMap: { name: 'site', items: [{ key: 'a', path: 'b', mode: 292 }], defaultMode: 292, optional: true },
    },
    { name: 'scratch', emptyDir: { medium: 'Memory', sizeLimit: '1Gi' } },
    {
      name: 'identity',
      projected: {
        defaultMode: 288,
        sources: [
          { serviceAccountToken: { audience: 'sts.example.org', expirationSeconds: 3600, path: 'token' } },
          { secret: { name: 'a', items: [{ key: 'a', path: 'a', mode: 256 }], optional: true } },
          { configMap: { name: 'b', items: [{ key: 'b', path: 'b', mode: 256 }], optional: true } },
        ],
      },
    },
    { name: 'files', persistentVolumeClaim: { claimName: 'files', readOnly: true } },
    {
      name: 'vault',
      csi: {
        driver: 'secrets-store.csi.k8s.io',
        readOnly: true,
        fsType: 'ext4',
        volumeAttributes: { secretProviderClass: 'site' },
        nodePublishSecretRef: { name: 'vault' },
      },
    },
  ],
  volumeMounts: [{ name: 'ca', mountPath: '/etc/ssl/site', subPath: 'x', readOnly: true }],
};

const everything = cluster({
  replicas: 5,
  engine: {
    type: 'Embedded',
    version: '0.1.0',
    image: 'example.org/raftsman:0.1.0',
    flags: { 'max-txn-ops': '256' },
    quotaBytes: 4_294_967_296,
    embedded: {
      users: { enabled: false },
      compareMembers: false,
      heartbeatMilliseconds: 50,
      electionMilliseconds: 500,
    },
  },
  storage: {
    size: 1073741824,
    storageClassName: 'fast.ssd',
    retention: { whenScaled: 'Delete', whenDeleted: 'Retain' },
  },
  log: { snapshotThreshold: 100, snapshotPeriodSeconds: 0, trailingLogs: 0 },
  bootstrap: {
    restore: {
      storeName: 'archives',
      key: 'demo/2026/07/a_b-c.snap',
      checksum: 'ab'.repeat(32),
      until: 7,
      firstRevision: 9,
      changes: 'shop.changes/demo/cafe/',
    },
  },
  paused: true,
  endLeasesOnRestore: true,
  maintenanceWindow: { schedule: '0 2 * * SAT,SUN', timeZone: 'Europe/Berlin', durationMinutes: 180 },
  inheritedMetadata: {
    labels: { team: 'data', 'example.org/cost-centre': '4711', 'app.kubernetes.io/tier': '' },
    annotations: { 'example.org/owner': 'Zoë <zoe@example.org>' },
  },
  clientService: {
    type: 'LoadBalancer',
    externalTrafficPolicy: 'Local',
    labels: { team: 'data' },
    annotations: { 'example.org/note': 'anything: at all' },
  },
  networkPolicy: {
    enabled: true,
    clients: [
      { podSelector: { matchLabels: { app: 'api' } }, namespaceSelector: { matchLabels: { team: 'a' } } },
      { podSelector: { matchExpressions: [{ key: 'app', operator: 'In', values: ['web'] }] }, namespaceSelector: {} },
      { namespaceSelector: { matchExpressions: [{ key: 'team', operator: 'In', values: ['a', 'b'] }] } },
      { ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] } },
      { ipBlock: { cidr: 'fd00::/8' } },
    ],
  },
  podTemplate: {
    metadata: { labels: { team: 'data' }, annotations: { 'example.org/note': 'anything: at all' } },
    resources: {
      requests: { cpu: '100m', memory: '128Mi', 'ephemeral-storage': 1e9 },
      limits: { cpu: 2, memory: '1.5Gi' },
    },
    nodeSelector: { 'kubernetes.io/arch': 'amd64' },
    tolerations: [
      { operator: 'Exists' },
      { key: 'dedicated', value: 'raft', effect: 'NoExecute', tolerationSeconds: 30 },
    ],
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: {
          nodeSelectorTerms: [{ matchExpressions: [{ key: 'disk', operator: 'In', values: ['ssd'] }] }],
        },
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 5, preference: { matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['old'] }] } },
        ],
      },
      podAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          { weight: 1, podAffinityTerm: { topologyKey: 'zone', namespaces: ['default'], labelSelector: {} } },
        ],
      },
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { 'raftsman.dev/cluster': 'demo' } } },
        ],
      },
    },
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'zone',
        whenUnsatisfiable: 'DoNotSchedule',
        minDomains: 2,
        matchLabelKeys: ['x'],
        labelSelector: {
          matchLabels: { app: 'api' },
          matchExpressions: [{ key: 'tier', operator: 'In', values: ['db'] }],
        },
        nodeAffinityPolicy: 'Honor',
        nodeTaintsPolicy: 'Ignore',
      },
    ],
    priorityClassName: 'high',
    imagePullSecrets: [{ name: 'registry' }],
    serviceAccountName: 'members',
    runtimeClassName: 'gvisor',
    schedulerName: 'own-scheduler',
    ...furniture,
  },
});

export const examples: readonly Example[] = [
  {
    title: 'an external etcd',
    manifest: external({ engine: 'Etcd', serverName: 'etcd', secretNames: ['etcd-ca', 'etcd-client'] }),
  },
  {
    title: 'an external Vault',
    manifest: external({
      engine: 'Vault',
      login: { kubernetesRole: 'raftsman', path: 'kubernetes/eu/' },
      verification: { image: 'openbao/openbao', unsealSecretName: 'unseal' },
    }),
  },
  {
    title: 'a restore that a user has agreed to',
    manifest: restore({ target: { cluster: { name: 'vault' } }, acknowledge: 'replace-9f3c1a' }),
  },
  { title: 'the least cluster', manifest: cluster() },
  { title: 'a cluster with every field', manifest: everything },
  { title: 'a cluster of one', manifest: cluster({ replicas: 1 }) },
  { title: 'an even number of members', manifest: cluster({ replicas: 4 }) },
  { title: 'a hibernated cluster', manifest: cluster({ replicas: 0 }) },
  { title: 'a cluster with certificates of its own', manifest: cluster({ tls: { mode: 'Managed' } }) },
  {
    title: 'certificates that last a day and a CA that is replaced at once',
    manifest: cluster({
      tls: {
        mode: 'Managed',
        managed: {
          caDays: 2,
          caOverlapDays: 0,
          caGeneration: 2,
          certificateDays: 1,
          renewBeforeDays: 0,
          seedSecret: 'saved-ca',
        },
      },
    }),
  },
  {
    title: 'certificates of cert-manager',
    manifest: cluster({ tls: { mode: 'CertManager', certManager: { issuerRef: { name: 'own-ca' } } } }),
  },
  {
    title: 'certificates of an issuer for all namespaces',
    manifest: cluster({
      tls: {
        mode: 'CertManager',
        certManager: {
          issuerRef: { name: 'own-ca', kind: 'ClusterIssuer', group: 'cert-manager.io' },
          certificateDays: 30,
          renewBeforeDays: 10,
          keyAlgorithm: 'RSA',
        },
      },
    }),
  },
  { title: 'clients that sign in with passwords alone', manifest: cluster({ tls: { clientWithoutName: true } }) },
  {
    title: 'names for clients outside of Kubernetes, as people write them',
    manifest: cluster({
      tls: {
        extraNames: [
          'db',
          'DB.Example.com',
          'db.example.com.',
          '*.db.example.com',
          'xn--mller-kva.example',
          '_my-db.10.example',
          '3com.example.3m',
          '203.0.113.7',
          '2001:db8::1',
          '[2001:DB8::1]',
          '::1',
          '1:2:3:4:5:6:7:8',
          'fe80::',
        ],
      },
    }),
  },
  {
    title: 'certificates in given Secrets',
    manifest: cluster({ tls: { mode: 'Secrets', secrets: { server: 'a', peer: 'b', client: 'c.d', operator: 'e' } } }),
  },
  {
    title: 'etcd with every setting',
    manifest: cluster({
      engine: {
        type: 'Etcd',
        etcd: { users: { enabled: true }, heartbeatMilliseconds: 50, electionMilliseconds: 500 },
      },
    }),
  },
  { title: 'plain text', manifest: cluster({ tls: { mode: 'Disabled' } }) },
  { title: 'a cluster with the longest name', manifest: cluster({}, 'c'.repeat(40)) },
  ...['16Mi', '1.5Gi', '20000000', '1e9', 17_000_000].map((size) => ({
    title: `storage of ${size}`,
    manifest: cluster({ storage: { size } }),
  })),
  { title: 'a volume store', manifest: store() },
  {
    title: 'a store whose Jobs are like the members of a cluster with every field',
    manifest: store({
      volume: { claimName: 'archives' },
      podTemplate: (everything.spec as { podTemplate: object }).podTemplate,
      inheritedMetadata: { labels: { team: 'data' }, annotations: { 'example.org/note': 'anything: at all' } },
    }),
  },
  {
    title: 'a store of this namespace alone',
    manifest: store({
      volume: { claimName: 'archives' },
      archives: 'OwnNamespace',
      compression: 'Zstd',
      encryption: { secretName: 'archive-keys', keyId: '2026-12' },
      earlierArchives: 'Owned',
      readOnly: false,
    }),
  },
  { title: 'a folder of a volume', manifest: store({ volume: { claimName: 'archives', path: 'raft/prod.1' } }) },
  { title: 'the least bucket', manifest: s3({}) },
  {
    title: 'a bucket with every field',
    manifest: s3({
      prefix: 'backups/prod',
      endpoint: 'https://s3.example.org:9000',
      region: 'eu-central-1',
      forcePathStyle: true,
      credentialsSecret: { name: 's3', accessKeyIdKey: 'id', secretAccessKeyKey: 'secret', sessionTokenKey: 'token' },
      ca: { configMap: { name: 'company-ca', key: 'root.pem' } },
      proxy: { url: 'http://proxy.example.org:3128', noProxy: ['.svc', '10.0.0.0/8'] },
      encryption: { algorithm: 'aws:kms', kmsKeyId: 'alias/backups', bucketKey: true },
    }),
  },
  { title: 'the least container of Azure', manifest: azure({}) },
  {
    title: 'a container of Azure with every field',
    manifest: azure({
      account: 'archives',
      prefix: 'backups/prod',
      endpoint: 'https://archives.blob.core.usgovcloudapi.net',
      credentialsSecret: { name: 'azure' },
    }),
  },
  { title: 'the least bucket of Google', manifest: gcs({}) },
  {
    title: 'a bucket of Google with every field',
    manifest: gcs({
      bucket: 'archives.example.org',
      prefix: 'backups/prod',
      endpoint: 'https://storage-backups.p.googleapis.com',
      credentialsSecret: { name: 'gcs', key: 'mycompany-1f2e3d.json' },
    }),
  },
  {
    title: 'a bucket as S3 named them once, trusted by a Secret',
    manifest: s3({
      bucket: 'Old_Bucket.2009',
      prefix: 'My Backups/über',
      ca: { secret: { name: 's3-tls', key: 'tls-ca.crt' } },
    }),
  },
  {
    title: 'a restore of an archive that others wrote',
    manifest: restore({
      source: { archive: { storeName: 'archives', key: '.nightly/db@prod 2026-01-01T02:30.snap' } },
    }),
  },
  {
    title: 'a restore of the newest archive',
    manifest: restore({
      source: {
        newest: {
          storeName: 'archives',
          clusterName: 'demo',
          clusterId: '8e9e',
          namespace: 'production',
          notAfter: '2026-12-21T03:00:00Z',
          verified: true,
        },
      },
    }),
  },
  {
    title: 'a restore of a revision',
    manifest: restore({
      source: { moment: { storeName: 'archives', clusterName: 'demo', clusterId: '8e9e-2', revision: 812_344 } },
    }),
  },
  {
    title: 'a clone from another namespace',
    manifest: restore({
      source: { moment: { storeName: 'archives', namespace: 'production', clusterName: 'demo', last: true } },
    }),
  },
  {
    title: 'a restore of a time',
    manifest: restore({
      source: { moment: { storeName: 'archives', clusterName: 'demo', time: '2026-12-22T14:03:17Z' } },
    }),
  },
  {
    title: 'a restore of what was there before a key was deleted',
    manifest: restore({
      source: { moment: { storeName: 'archives', clusterName: 'demo', before: { deletionOf: '/registry/a' } } },
    }),
  },
  {
    title: 'a restore of the newest revision',
    manifest: restore({ source: { moment: { storeName: 'archives', clusterName: 'demo', last: true } } }),
  },
  {
    title: 'a restore into an existing cluster, after a snapshot of it',
    manifest: restore({
      target: { cluster: { name: 'demo', safetyStoreName: 'archives', undoHours: 48, restoreUsers: true } },
    }),
  },
  {
    title: 'keys of a prefix that are put back from the history of the members',
    manifest: restore({
      source: { moment: { clusterName: 'demo', revision: 7 } },
      target: { keys: { clusterName: 'demo', prefix: '/shop/', mode: 'Exact', safetyStoreName: 'archives' } },
    }),
  },
  {
    title: 'two keys that are put back',
    manifest: restore({ target: { keys: { clusterName: 'demo', names: ['a', 'b'] } } }),
  },
  {
    title: 'objects that are put back',
    manifest: restore({
      target: {
        objects: {
          clusterName: 'demo',
          namespaces: ['shop'],
          kinds: ['deploy'],
          names: ['deployment/web'],
          deletedUntil: '2026-07-01T14:05:00Z',
          deletedUntilRevision: 900,
          etcdPrefix: '/registry',
        },
      },
    }),
  },
  {
    title: 'an etcd that allows keys to be put back',
    manifest: of('RaftCluster', { external: { endpoints: ['http://e:2379'], allowPutBack: true } }),
  },
  {
    title: 'the undoing of a restore',
    manifest: restore({ source: { undoOf: 'oops' }, target: { cluster: { name: 'demo' } } }),
  },
  { title: 'the least snapshot', manifest: snapshot() },
  {
    title: 'a copy of a snapshot',
    manifest: snapshot({ storeName: 'away', copyOf: 'demo-29000000', lockDays: 30, held: true }, 'copy'),
  },
  { title: 'a snapshot with the longest name', manifest: snapshot({ deletionPolicy: 'Delete' }, 's'.repeat(52)) },
  ...schedules.map((schedule) => ({ title: `a policy at ${schedule}`, manifest: policy({ schedule }) })),
  { title: 'a recovery whose loss is accepted', manifest: recovery({ acknowledge: 'lose-4s-9f3c1a' }) },
  { title: 'a compaction by revisions', manifest: compaction({ keepRevisions: 0 }) },
  {
    title: 'a compaction by time',
    manifest: compaction({
      keepRevisions: undefined,
      keepSeconds: 3600,
      defragment: { freeRatioPercent: 50, minReclaimBytes: 0 },
      disarm: true,
    }),
  },
  {
    title: 'a compaction policy by revisions',
    manifest: compactionPolicy({ keepSeconds: undefined, keepRevisions: 1000 }),
  },
  {
    title: 'a cluster that restores itself, and allows clients',
    manifest: cluster({
      autoRestore: { storeName: 'archives', mode: 'Confirm', whenEmpty: 'Wait' },
      allowedClients: [{ namespace: 'shop', ...shop }],
    }),
  },
  {
    title: 'a client with every field',
    manifest: application({
      cluster: { name: 'demo', namespace: 'data' },
      authentication: 'Password',
      restoreMarker: true,
      secretTemplate: {
        labels: { team: 'shop', [`${'a'.repeat(253)}/team`]: 'shop' },
        annotations: { 'example.org/copy-to': 'a, b' },
      },
    }),
  },
  { title: 'a compaction that only defragments', manifest: compaction({ keepRevisions: undefined, defragment: {} }) },
  {
    title: 'a compaction policy with every field',
    manifest: compactionPolicy({
      timeZone: 'Europe/Berlin',
      suspend: true,
      startingDeadlineSeconds: 600,
      concurrencyPolicy: 'Forbid',
      successfulHistoryLimit: 1,
      failedHistoryLimit: 0,
      defragment: { freeRatioPercent: 50, minReclaimBytes: 0 },
      disarm: false,
      nearQuota: { percent: 70, keepSeconds: 300 },
    }),
  },
  {
    title: 'a policy that keeps revisions near the quota',
    manifest: compactionPolicy({ nearQuota: { keepRevisions: 0 } }),
  },
  { title: 'an urgent compaction', manifest: compaction({ urgentBecause: 'the alarm NoSpace is active' }) },
  {
    title: 'a policy with every field',
    manifest: policy({
      timeZone: 'America/Argentina/Buenos_Aires',
      suspend: true,
      startingDeadlineSeconds: 600,
      concurrencyPolicy: 'Replace',
      retention: everyRule,
      failedHistoryLimit: 0,
      deletionPolicy: 'Retain',
      verification: { mode: 'Checksum', every: 7, priorityClassName: 'low' },
      lockDays: 30,
      holdBelowPercent: 80,
      heartbeat: { secretName: 'heartbeat' },
      copies: [{ storeName: 'away', retention: everyRule, lockDays: 90 }, { storeName: 'farther' }],
      changes: { everySeconds: 5, keepDays: 14 },
    }),
  },
  {
    title: 'a policy that has clusters started from its archives',
    manifest: policy({
      verification: {
        mode: 'Restore',
        priorityClassName: 'low',
        resources: { requests: { cpu: '100m' }, limits: { memory: '1Gi' } },
        storage: { size: '5Gi', storageClassName: 'cheap' },
        timeoutMinutes: 30,
        expect: [{ key: 'a' }, { prefix: '', atLeast: 100 }],
      },
    }),
  },
  { title: 'a policy with a schedule for its proofs', manifest: policy({ verification: { schedule: '@weekly' } }) },
  {
    title: 'a policy for many clusters',
    manifest: policy({
      clusterName: undefined,
      clusterSelector: {
        matchLabels: { team: 'shop' },
        matchExpressions: [{ key: 'stage', operator: 'In', values: ['prod'] }],
      },
      spreadMinutes: 60,
      maxConcurrent: 5,
    }),
  },
  { title: 'a policy for all clusters', manifest: policy({ clusterName: undefined, clusterSelector: {} }) },
  { title: 'a restore of a snapshot', manifest: restore() },
  {
    title: 'a restore of an archive',
    manifest: restore({ source: { archive: { storeName: 'archives', key: 'a/b.snap', checksum: 'ab'.repeat(32) } } }),
  },
];

export interface Refused extends Example {
  /** Texts that the message must contain, above all the field. */
  readonly message: readonly string[];
}

const refuse = (manifest: Manifest, ...message: string[]): Refused => ({
  title: message.join(' … '),
  manifest,
  message,
});

const badSchedules = [
  '',
  '* * * *',
  '0 0 * * * *',
  '@reboot',
  '@every 1h',
  '@Daily',
  'daily',
  '0 0 * * $',
  '-5 * * * *',
  '0 0 L * *\n0 0 * * *',
];

export const refused: readonly Refused[] = [
  refuse(of('RaftCluster', undefined), 'spec', 'Required value'),
  refuse(of('RaftCluster', {}), 'spec.storage', 'Required value'),
  refuse(cluster({ storage: {} }), 'spec.storage.size', 'Required value'),
  refuse(
    cluster({ external: { endpoints: ['http://e:2379'] } }),
    'spec.external is for members that this operator does not run',
  ),
  refuse(external({ endpoints: [] }), 'spec.external.endpoints', 'at least 1'),
  refuse(external({ endpoints: ['etcd:2379'] }), 'spec.external.endpoints must be a URL'),
  refuse(external({ endpoints: ['http://a:2379,http://b:2379'] }), 'one URL for each item'),
  refuse(external({ endpoints: ['https://e:2379/v3'] }), 'without a path'),
  refuse(external({ secretNames: 'etcd-access' }), 'spec.external.secretNames', 'must be of type array'),
  refuse(external({ secretNames: Array(9).fill('a') }), 'spec.external.secretNames', 'at most 8 items'),
  refuse(external({ engine: 'etcd' }), 'spec.external.engine', 'Etcd'),
  refuse(
    external({ engine: 'Nomad', login: { path: 'x' } }),
    'spec.external.login is only for spec.external.engine Vault',
  ),
  refuse(external({ engine: 'Vault', login: { path: '../sys' } }), 'spec.external.login.path must be a path'),
  refuse(external({ verification: { image: 'etcd' } }), 'spec.external.verification is only for'),
  refuse(cluster({ replicas: -1 }), 'spec.replicas', 'greater than or equal to 0'),
  refuse(cluster({ replicas: 11 }), 'spec.replicas', 'less than or equal to 9'),
  refuse(cluster({ replicas: '3' }), 'spec.replicas', 'must be of type integer'),
  refuse(cluster({ storage: { size: '15Mi' } }), 'spec.storage.size must be at least 16Mi'),
  refuse(cluster({ storage: { size: 16 } }), 'spec.storage.size must be at least 16Mi'),
  refuse(cluster({ storage: { size: '-1Gi' } }), 'spec.storage.size must be at least 16Mi'),
  refuse(cluster({ storage: { size: '10 GB' } }), 'spec.storage.size must be an amount such as 10Gi'),
  refuse(
    cluster({ storage: { size: '1Gi', storageClassName: 'Fast_SSD' } }),
    'spec.storage.storageClassName must be the name of an object',
  ),
  refuse(cluster({ engine: { type: 'Consul' } }), 'spec.engine.type', 'supported values: "Embedded", "Etcd"'),
  refuse(
    cluster({ clientService: { externalTrafficPolicy: 'Local' } }),
    'spec.clientService.externalTrafficPolicy needs the type',
  ),
  refuse(cluster({ clientService: { labels: { team: 'two words' } } }), 'must have only letters'),
  refuse(cluster({ inheritedMetadata: { labels: { team: 'two words' } } }), 'must have only letters'),
  ...(['labels', 'annotations'] as const).flatMap((field) =>
    Object.entries({
      'cost centre': 'has a key that Kubernetes refuses',
      'argocd.argoproj.io/tracking-id': 'must not have app.kubernetes.io/instance, or keys of Argo CD',
      'kustomize.toolkit.fluxcd.io/name': 'must not have app.kubernetes.io/instance, or keys of Argo CD',
      'velero.io/exclude-from-backup': 'must not have app.kubernetes.io/instance, or keys of Argo CD',
      'app.kubernetes.io/instance': 'must not have app.kubernetes.io/instance, or keys of Argo CD',
      'raftsman.dev/cluster': 'must not have keys that Raftsman or Kubernetes set',
      'app.kubernetes.io/managed-by': 'must not have keys that Raftsman or Kubernetes set',
    }).map(([key, said]) =>
      refuse(cluster({ inheritedMetadata: { [field]: { [key]: 'x' } } }), `spec.inheritedMetadata.${field} ${said}`),
    ),
  ),
  refuse(
    store({ volume: { claimName: 'archives' }, inheritedMetadata: { labels: { 'app.kubernetes.io/instance': 'x' } } }),
    'spec.inheritedMetadata.labels must not have app.kubernetes.io/instance',
  ),
  refuse(
    cluster({ storage: undefined, external: { endpoints: ['http://etcd:2379'] }, clientService: {} }),
    'spec.clientService has no effect',
  ),
  refuse(
    cluster({ networkPolicy: { clients: [{}] } }),
    'spec.networkPolicy.clients must each have either ipBlock, or podSelector',
  ),
  refuse(
    cluster({ networkPolicy: { clients: [{ podSelector: {}, ipBlock: { cidr: '10.0.0.0/8' } }] } }),
    'spec.networkPolicy.clients must each have either ipBlock, or podSelector',
  ),
  refuse(
    cluster({ networkPolicy: { clients: [{ ipBlock: { cidr: '10.0.0.0' } }] } }),
    'spec.networkPolicy.clients.ipBlock.cidr must be an address range',
  ),
  refuse(cluster({ engine: { image: '' } }), 'spec.engine.image', 'at least 1 chars long'),
  refuse(
    cluster({ engine: { embedded: { electionMilliseconds: 499 } } }),
    'spec.engine.embedded.electionMilliseconds must be at least 5 times spec.engine.embedded.heartbeatMilliseconds',
  ),
  refuse(cluster({ log: { snapshotThreshold: 0 } }), 'spec.log.snapshotThreshold', 'greater than or equal to 1'),
  refuse(cluster({ log: { trailingLogs: -1 } }), 'spec.log.trailingLogs', 'greater than or equal to 0'),
  refuse(cluster({ tls: { mode: 'CertManager' } }), 'spec.tls.certManager is required with spec.tls.mode CertManager'),
  refuse(
    cluster({ tls: { mode: 'Managed', certManager: { issuerRef: { name: 'x' } } } }),
    'spec.tls.certManager is required with spec.tls.mode CertManager',
  ),
  ...[
    'https://db.example.com',
    'db.example.com:2379',
    'db.example.com/',
    '203.0.113.7:2379',
    '[2001:db8::1]:2379',
    '203.0.113.0/24',
    '203.0.113.700',
    '203.0.113',
    '1::2::3',
    '1:2:3',
    'a.*.example.com',
    '*',
    'db..example.com',
    '-db.example.com',
    ' db.example.com',
    'a@example.com',
  ].map((name) => ({
    ...refuse(
      cluster({ tls: { extraNames: [name] } }),
      'spec.tls.extraNames[0]',
      'spec.tls.extraNames must be DNS names, such as db.example.com or "*.db.example.com", or IP addresses',
    ),
    title: `a name for certificates: ${JSON.stringify(name)}`,
  })),
  refuse(
    cluster({ tls: { mode: 'Disabled', extraNames: ['db.example.com'] } }),
    'spec.tls.extraNames is not allowed with spec.tls.mode Disabled',
  ),
  refuse(
    cluster({ tls: { mode: 'Disabled', clientWithoutName: true } }),
    'spec.tls.clientWithoutName is allowed only with spec.tls.mode Managed or CertManager',
  ),
  refuse(cluster({ tls: { mode: 'Secrets' } }), 'spec.tls.secrets is required with spec.tls.mode Secrets'),
  refuse(cluster({ tls: { mode: 'Secrets', secrets: { server: 'a', peer: 'b' } } }), 'spec.tls.secrets.client'),
  refuse(
    cluster({ tls: { mode: 'Managed', managed: { certificateDays: 10, renewBeforeDays: 10 } } }),
    'spec.tls.managed.renewBeforeDays must be less than spec.tls.managed.certificateDays',
  ),
  refuse(
    cluster({ tls: { mode: 'Managed', managed: { caDays: 100 } } }),
    'spec.tls.managed.caDays must be at least 2 * certificateDays',
  ),
  refuse(cluster({ bootstrap: {} }), 'spec.bootstrap.restore', 'Required value'),
  refuse(
    cluster({ bootstrap: { restore: { storeName: 's', key: '../other/secret' } } }),
    'spec.bootstrap.restore.key',
    'must have no line breaks',
  ),
  refuse(
    cluster({ bootstrap: { restore: { storeName: 's', key: 'k', checksum: 'abc' } } }),
    'spec.bootstrap.restore.checksum',
  ),
  refuse(
    cluster({ bootstrap: { restore: { storeName: 's', key: 'k', changes: 'shop.changes/demo/cafe/' } } }),
    'spec.bootstrap.restore.until is required with changes',
  ),
  refuse(cluster({}, 'c'.repeat(41)), 'metadata.name must begin with a letter', 'at most 40'),
  refuse(cluster({}, '1st'), 'metadata.name must begin with a letter'),
  refuse(cluster({}, 'a.b'), 'metadata.name must begin with a letter'),
  refuse(pods({ resources: { limits: { memory: 'lots' } } }), 'spec.podTemplate.resources.limits must be an amount'),
  refuse(pods({ tolerations: [{ effect: 'Never' }] }), 'spec.podTemplate.tolerations[0].effect', 'supported values'),
  refuse(
    pods({
      topologySpreadConstraints: [
        { maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' },
        { maxSkew: 2, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' },
      ],
    }),
    'spec.podTemplate.topologySpreadConstraints[1]',
    'Duplicate value',
  ),
  refuse(
    pods({ env: [{ name: 'ETCD_NAME', value: 'x' }] }),
    'spec.podTemplate.env must not have variables that begin with ETCD_',
  ),
  refuse(pods({ securityContext: { runAsUser: 0 } }), 'spec.podTemplate.securityContext.runAsUser', 'greater than'),
  refuse(pods({ volumes: [{ name: 'a' }] }), 'spec.podTemplate.volumes must each have exactly one of'),
  refuse(pods({ volumes: [{ name: 'data', emptyDir: {} }] }), 'spec.podTemplate.volumes must not have the names data'),
  refuse(
    pods({ volumeMounts: [{ name: 'a', mountPath: '/var/lib/raftsman/x' }] }),
    'spec.podTemplate.volumeMounts must not be in',
  ),

  refuse(store({}), 'spec must have exactly one of volume, s3, azure, gcs'),
  refuse(
    store({ volume: { claimName: 'a' }, s3: { bucket: 'archives' } }),
    'spec must have exactly one of volume, s3, azure, gcs',
  ),
  refuse(store({ volume: {} }), 'spec.volume.claimName', 'Required value'),
  refuse(
    store({ volume: { claimName: 'a', path: '../up' } }),
    'spec.volume.path',
    'must be a path such as raftsman/prod',
  ),
  refuse(
    store({ volume: { claimName: 'a', path: '/abs' } }),
    'spec.volume.path',
    'must be a path such as raftsman/prod',
  ),
  refuse(store({ s3: {} }), 'spec.s3.bucket', 'Required value'),
  refuse(s3({ bucket: 's3://archives/prod' }), 'spec.s3.bucket must be only the name of the bucket', 'spec.s3.prefix'),
  refuse(s3({ bucket: 'arn:aws:s3:::archives' }), 'spec.s3.bucket must be only the name of the bucket'),
  refuse(
    s3({ bucket: 'archives/prod' }),
    'spec.s3.bucket must be only the name',
    'put a path in the bucket into spec.s3.prefix',
  ),
  refuse(s3({ bucket: 'my archives' }), 'spec.s3.bucket must be the name of a bucket: letters, digits'),
  refuse(s3({ endpoint: 's3.example.org' }), 'spec.s3.endpoint must be a URL that begins with https://'),
  refuse(s3({ endpoint: 'https://user:pass@s3.example.org' }), 'spec.s3.endpoint must be a URL', 'without credentials'),
  refuse(s3({ region: 'eu central' }), 'spec.s3.region must be the short name of a region'),
  refuse(s3({ prefix: 'a//b' }), 'spec.s3.prefix must be a path such as backups/prod'),
  refuse(s3({ prefix: 'a/../b' }), 'spec.s3.prefix must have no part that is . or ..'),
  refuse(s3({ ca: {} }), 'spec.s3.ca must have exactly one of configMap, secret'),
  refuse(s3({ ca: { secret: {} } }), 'spec.s3.ca.secret.name', 'Required value'),
  refuse(s3({ proxy: { url: 'proxy:3128' } }), 'spec.s3.proxy.url must be a URL that begins with http://'),
  refuse(s3({ encryption: { algorithm: 'AES' } }), 'spec.s3.encryption.algorithm', 'supported values'),
  refuse(
    s3({ encryption: { algorithm: 'AES256', kmsKeyId: 'k' } }),
    'spec.s3.encryption.kmsKeyId needs algorithm aws:kms',
  ),
  refuse(
    s3({ encryption: { algorithm: 'aws:kms:dsse', bucketKey: true } }),
    'spec.s3.encryption.bucketKey needs algorithm aws:kms',
  ),
  refuse(
    restore({ source: { archive: { storeName: 's', key: 'a/../../b' } } }),
    'spec.source.archive.key must have no line breaks, and no part that is . or ..',
  ),
  refuse(s3({ credentialsSecret: {} }), 'spec.s3.credentialsSecret.name', 'Required value'),
  refuse(gcs({ bucket: 'gs://archives' }), 'spec.gcs.bucket must be the name of a bucket'),
  refuse(azure({ container: 'my--container' }), 'spec.azure.container must be the name of a container'),
  refuse(azure({ account: 'my-account' }), 'spec.azure.account must be the name of a storage account'),
  refuse(azure({ endpoint: 'archives.blob.core.windows.net' }), 'spec.azure.endpoint must be a URL'),

  refuse(snapshot({ clusterName: undefined }), 'spec.clusterName', 'Required value'),
  refuse(policy({ copies: [{ storeName: 'archives' }] }), 'spec.copies must name other stores than spec.storeName'),
  refuse(policy({ changes: { everySeconds: 0 } }), 'spec.changes.everySeconds', 'greater than or equal to 1'),
  refuse(
    policy({ changes: {}, retention: { maxAgeDays: 7 } }),
    'spec.retention.maxAgeDays must be greater than spec.changes.keepDays',
  ),
  refuse(policy({ changes: { keepDays: 0 } }), 'spec.changes.keepDays', 'greater than or equal to 1'),
  refuse(snapshot({ clusterName: '' }), 'spec.clusterName', 'at least 1 chars long'),
  refuse(snapshot({ storeName: 'Upper' }), 'spec.storeName must be the name of an object'),
  refuse(snapshot({ deletionPolicy: 'Keep' }), 'spec.deletionPolicy', 'supported values: "Retain", "Delete"'),
  refuse(snapshot({}, 's'.repeat(53)), 'metadata.name must have at most 52'),

  ...badSchedules.map(
    (schedule): Refused => ({
      ...refuse(policy({ schedule }), 'spec.schedule must be five cron fields'),
      title: `spec.schedule: ${JSON.stringify(schedule)}`,
    }),
  ),
  refuse(policy({ schedule: 'TZ=UTC 0 0 * * *' }), 'spec.schedule must not contain TZ=', 'spec.timeZone'),
  refuse(policy({ schedule: 'CRON_TZ=UTC @daily' }), 'spec.schedule must not contain TZ=', 'spec.timeZone'),
  refuse(policy({ clusterName: undefined }), 'spec must have exactly one of clusterName and clusterSelector'),
  refuse(policy({ clusterSelector: {} }), 'spec must have exactly one of clusterName and clusterSelector'),
  refuse(policy({ maxConcurrent: 5 }), 'spec.maxConcurrent needs spec.clusterSelector'),
  refuse(policy({ schedule: undefined }), 'spec.schedule', 'Required value'),
  refuse(policy({ schedule: `0 0 * * ${'1,'.repeat(64)}1` }), 'spec.schedule', 'may not be more than 128'),
  ...[compaction, compactionPolicy].flatMap((either) => [
    refuse(either({ keepRevisions: 1, keepSeconds: 1 }), 'spec must have at most one of keepRevisions and keepSeconds'),
    refuse(
      either({ keepRevisions: undefined, keepSeconds: undefined }),
      'spec must have keepRevisions, keepSeconds or defragment',
    ),
    refuse(either({ keepRevisions: -1, keepSeconds: undefined }), 'spec.keepRevisions', 'greater than or equal to 0'),
    refuse(either({ defragment: { freeRatioPercent: 101 } }), 'spec.defragment.freeRatioPercent'),
  ]),
  refuse(recovery({ clusterName: undefined }), 'spec.clusterName', 'Required value'),
  refuse(compaction({ clusterName: undefined }), 'spec.clusterName', 'Required value'),
  refuse(compactionPolicy({ nearQuota: { percent: 100 } }), 'spec.nearQuota.percent'),
  refuse(compactionPolicy({ nearQuota: { keepSeconds: 1, keepRevisions: 1 } }), 'spec.nearQuota must have at most one'),
  refuse(application({ access: [{ ...shop, prefix: '' }] }), 'spec.access[0].prefix'),
  refuse(
    application({ secretTemplate: { labels: { 'app.kubernetes.io/managed-by': 'me' } } }),
    "spec.secretTemplate.labels must not have the operator's own keys",
  ),
  refuse(
    application({ secretTemplate: { labels: { 'changes.raftsman.dev/demo': 'true' } } }),
    "spec.secretTemplate.labels must not have the operator's own keys",
  ),
  refuse(
    application({ secretTemplate: { annotations: { 'raftsman.dev/set-password': 'true' } } }),
    "spec.secretTemplate.annotations must not have the operator's own keys",
  ),
  refuse(
    application({ secretTemplate: { annotations: { 'my team': 'shop' } } }),
    'spec.secretTemplate.annotations must have keys such as',
  ),
  refuse(
    application({ secretTemplate: { labels: { [`${'a'.repeat(254)}/team`]: 'shop' } } }),
    'spec.secretTemplate.labels must have keys such as',
  ),
  refuse(application({ secretTemplate: { labels: { team: 'a shop' } } }), 'must be the value of a label'),
  refuse(application({ access: [] }), 'spec.access'),
  refuse(application({}, 'demo-root'), 'metadata.name must not end like the Secrets of a RaftCluster'),
  refuse(compactionPolicy({ schedule: 'hourly' }), 'spec.schedule must be five cron fields'),
  refuse(compactionPolicy({}, 'p'.repeat(44)), 'metadata.name must have at most 43'),
  refuse(policy({ timeZone: 'Europe Berlin' }), 'spec.timeZone must be the IANA name'),
  refuse(policy({ concurrencyPolicy: 'forbid' }), 'spec.concurrencyPolicy', 'supported values'),
  refuse(policy({ retention: { last: 0 } }), 'spec.retention.last', 'greater than or equal to 1'),
  refuse(
    policy({ retention: { maxTotalSize: 500 } }),
    'spec.retention.maxTotalSize must be at least 1Mi',
    'such as 500Gi',
  ),
  refuse(policy({ startingDeadlineSeconds: 1 }), 'spec.startingDeadlineSeconds', 'greater than or equal to 10'),
  refuse(
    policy({ verification: { every: 2, schedule: '@weekly' } }),
    'spec.verification must have at most one of every and schedule',
  ),
  refuse(
    policy({ verification: { expect: [{ key: 'a' }] } }),
    'spec.verification.expect needs spec.verification.mode Restore',
  ),
  refuse(
    policy({ verification: { mode: 'Restore', expect: [{ atLeast: 2 }] } }),
    'spec.verification.expect must each have either key or prefix',
  ),
  refuse(policy({ verification: { schedule: 'weekly' } }), 'spec.verification.schedule must be five cron fields'),
  refuse(policy({}, 'p'.repeat(44)), 'metadata.name must have at most 43'),

  refuse(restore({ source: {} }), 'spec.source must have exactly one of snapshotName, archive'),
  refuse(
    restore({ source: { snapshotName: 's', archive: { storeName: 's', key: 'k' } } }),
    'spec.source must have exactly one of snapshotName, archive',
  ),
  refuse(
    restore({
      source: { moment: { namespace: 'production', clusterName: 'demo', last: true } },
      target: { cluster: { name: 'demo' } },
    }),
    'spec.source.moment.namespace names backups in a store: set storeName, too',
  ),
  refuse(
    restore({ source: { newest: { storeName: 's', namespace: 'production/demo', clusterName: 'demo' } } }),
    'spec.source.newest.namespace',
  ),
  refuse(restore({ source: { archive: { storeName: 's' } } }), 'spec.source.archive.key', 'Required value'),
  refuse(
    restore({ source: { moment: { storeName: 's', clusterName: 'demo' } } }),
    'spec.source.moment must have exactly one of revision, time, before, last',
  ),
  refuse(
    restore({ source: { moment: { storeName: 's', clusterName: 'demo', revision: 5, last: true } } }),
    'spec.source.moment must have exactly one of revision, time, before, last',
  ),
  refuse(
    restore({ source: { moment: { clusterName: 'demo', last: true } } }),
    'spec.source.moment.storeName is required for a new cluster: name the RaftSnapshotStore with its archives',
  ),
  refuse(
    restore({ target: { keys: { clusterName: 'demo' } } }),
    'spec.target.keys must have exactly one of prefix, names',
  ),
  refuse(
    restore({ target: { keys: { clusterName: 'demo', prefix: 'a', names: ['a'] } } }),
    'exactly one of prefix, names',
  ),
  refuse(restore({ target: { keys: { clusterName: 'demo', prefix: '' } } }), 'spec.target.keys.prefix', 'at least 1'),
  refuse(
    restore({ target: { objects: { clusterName: 'demo', etcdPrefix: '/registry' } } }),
    'spec.target.objects must have at least one of',
  ),
  refuse(
    restore({ target: { objects: { clusterName: 'demo', namespaces: [] } } }),
    'spec.target.objects.namespaces',
    'at least 1',
  ),
  refuse(
    restore({ target: { objects: { clusterName: 'demo', namespaces: ['namespace/shop'] } } }),
    'must be the name of a namespace',
  ),
  refuse(
    restore({ target: { cluster: { name: 'demo' }, keys: { clusterName: 'demo', prefix: 'a' } } }),
    'spec.target must have exactly one of',
  ),
  refuse(
    restore({
      target: {
        newCluster: { name: 'other', spec: { storage: { size: '1Gi' } } },
        keys: { clusterName: 'demo', prefix: 'a' },
      },
    }),
    'spec.target must have exactly one of',
  ),
  refuse(external({ engine: 'Vault', allowPutBack: true }), 'spec.external.allowPutBack is only for'),
  refuse(restore({ target: {} }), 'spec.target must have exactly one of newCluster, cluster'),
  refuse(
    restore({ target: { newCluster: { name: 'Again', spec: { storage: { size: '1Gi' } } } } }),
    'spec.target.newCluster.name must begin with a letter',
  ),
  refuse(
    restore({ target: { newCluster: { name: 'again', spec: { replicas: 10, storage: { size: '1Gi' } } } } }),
    'spec.target.newCluster.spec.replicas',
    'less than or equal to 9',
  ),
];

export interface Transition {
  readonly title: string;
  readonly manifest: Manifest;
  /** The status that the operator has written before the change. */
  readonly status?: object;
  /** A JSON merge patch of the spec. */
  readonly patch: object;
  /** What the refusal must say. Absent: the change must be accepted. */
  readonly message?: string;
}

const replacement = { newCluster: { name: 'other', spec: { storage: { size: '1Gi' } } } };
const restoredFrom = { storeName: 'archives', key: 'a' };
const bootstrap = { restore: restoredFrom };

export const transitions: readonly Transition[] = [
  {
    title: 'the size of a cluster',
    manifest: cluster(),
    patch: { replicas: 5 },
  },
  {
    title: 'a smaller disk',
    manifest: cluster(),
    status: { formed: true },
    patch: { storage: { size: '512Mi' } },
  },
  { title: 'a disk size before there is a disk', manifest: cluster(), patch: { storage: { size: '512Mi' } } },
  {
    title: 'a size that disks could not grow to, taken back',
    manifest: cluster({ storage: { size: '9Gi' } }),
    status: { formed: true, diskSize: '1Gi' },
    patch: { storage: { size: '1Gi' } },
  },
  { title: 'a larger disk', manifest: cluster(), status: { formed: true }, patch: { storage: { size: '2Gi' } } },
  {
    title: 'the size of a disk in other words',
    manifest: cluster(),
    status: { formed: true },
    patch: { storage: { size: '1024Mi' } },
  },
  ...(
    [
      ['changed', { size: '1Gi', storageClassName: 'a' }, 'b'],
      ['added', { size: '1Gi' }, 'b'],
      ['removed', { size: '1Gi', storageClassName: 'a' }, null],
    ] as const
  ).flatMap(([how, storage, storageClassName]): Transition[] => [
    {
      title: `the class of a disk, ${how}`,
      manifest: cluster({ storage }),
      status: { formed: true },
      patch: { storage: { storageClassName } },
    },
    {
      title: `the class of a disk, ${how} before the cluster has formed`,
      manifest: cluster({ storage }),
      patch: { storage: { storageClassName } },
    },
  ]),
  {
    title: 'encryption, turned on',
    manifest: cluster({ tls: { mode: 'Disabled' } }),
    patch: { tls: { mode: 'Managed' } },
    message: 'spec.tls.mode is immutable',
  },
  {
    title: 'encryption, turned off',
    manifest: cluster({ tls: { mode: 'Managed' } }),
    patch: { tls: { mode: 'Disabled' } },
    message: 'spec.tls.mode is immutable',
  },
  {
    title: 'a new CA',
    manifest: cluster({ tls: { mode: 'Managed' } }),
    patch: { tls: { managed: { caGeneration: 2, caOverlapDays: 0 } } },
  },
  {
    title: 'an archive that cannot be had',
    manifest: cluster({ bootstrap }),
    patch: { bootstrap: { restore: { key: 'b' } } },
  },
  ...(
    [
      [{ restoredFrom }, { restore: { key: 'b' } }],
      [{ clusterId: 'cafe' }, { restore: { key: 'b' } }],
      [{ formed: true, restoredFrom }, { restore: { key: 'b' } }],
      [{}, null],
    ] as const
  ).map(([status, changed]) => ({
    title: `the bootstrap to ${JSON.stringify(changed)} with ${JSON.stringify(status)}`,
    manifest: cluster({ bootstrap }),
    status,
    patch: { bootstrap: changed },
    message: 'spec.bootstrap cannot change',
  })),
  {
    title: 'the bootstrap, left out of the manifest once it has done its work',
    manifest: cluster({ bootstrap }),
    status: { formed: true, restoredFrom },
    patch: { bootstrap: null },
  },
  {
    title: 'the bootstrap, back in the manifest',
    manifest: cluster(),
    status: { formed: true, restoredFrom },
    patch: { bootstrap },
  },
  {
    title: 'the bootstrap, added',
    manifest: cluster(),
    status: { formed: true },
    patch: { bootstrap },
    message: 'spec.bootstrap cannot change',
  },
  {
    title: 'a managed cluster, changed to an external one',
    manifest: cluster(),
    patch: { storage: null, external: { endpoints: ['http://e:2379'] } },
    message: 'spec.external cannot be added',
  },
  {
    title: "somebody else's cluster, taken over",
    manifest: external(),
    patch: { external: null, storage: { size: '1Gi' } },
    message: 'spec.external cannot be added',
  },
  { title: 'where members are', manifest: external(), patch: { external: { endpoints: ['http://other:2379'] } } },
  {
    title: 'settings of a cluster',
    manifest: cluster(),
    patch: { paused: true, log: { trailingLogs: 7 }, podTemplate: { priorityClassName: 'x' } },
  },
  {
    title: 'the cluster of a snapshot',
    manifest: snapshot(),
    patch: { clusterName: 'other' },
    message: 'spec.clusterName is immutable: create another RaftSnapshot instead',
  },
  {
    title: 'the store of a snapshot',
    manifest: snapshot(),
    patch: { storeName: 'other' },
    message: 'spec.storeName is immutable: create another RaftSnapshot instead',
  },
  {
    title: 'whether a snapshot is a copy',
    manifest: snapshot(),
    patch: { copyOf: 'other' },
    message: 'spec.copyOf is immutable: create another RaftSnapshot instead',
  },
  {
    title: 'the lock of a snapshot',
    manifest: snapshot({ lockDays: 30 }),
    patch: { lockDays: null },
    message: 'spec.lockDays is immutable: create another RaftSnapshot instead',
  },
  {
    title: 'the cluster of a recovery',
    manifest: recovery(),
    patch: { clusterName: 'other' },
    message: 'spec.clusterName is immutable: create another RaftRecovery instead',
  },
  { title: 'the loss that is accepted', manifest: recovery(), patch: { acknowledge: 'lose-4s-9f3c1a' } },
  {
    title: 'what a compaction keeps',
    manifest: compaction(),
    patch: { keepRevisions: 10 },
    message: 'spec is immutable: create another RaftCompaction instead',
  },
  { title: 'a compaction policy', manifest: compactionPolicy(), patch: { keepSeconds: null, keepRevisions: 5 } },
  {
    title: 'the deletionPolicy of a snapshot',
    manifest: snapshot(),
    patch: { deletionPolicy: 'Delete' },
    message: 'spec.deletionPolicy is immutable: create another RaftSnapshot instead',
  },
  {
    title: 'the source of a restore',
    manifest: restore(),
    patch: { source: { snapshotName: 'other' } },
    message: 'spec.source is immutable: create another RaftRestore instead',
  },
  {
    title: 'the keys that are put back',
    manifest: restore({ target: { keys: { clusterName: 'demo', prefix: '/shop/' } } }),
    patch: { target: { keys: { prefix: '/' } } },
    message: 'spec.target is immutable: create another RaftRestore instead',
  },
  {
    title: 'the objects that are put back',
    manifest: restore({ target: { objects: { clusterName: 'demo', namespaces: ['shop'] } } }),
    patch: { target: { objects: null, cluster: { name: 'demo' } } },
    message: 'spec.target is immutable: create another RaftRestore instead',
  },
  {
    title: 'the target of a restore',
    manifest: restore(),
    patch: { target: replacement },
    message: 'spec.target is immutable: create another RaftRestore instead',
  },
  {
    title: 'a policy',
    manifest: policy(),
    patch: { schedule: '@weekly', clusterName: 'other', retention: { last: 1 } },
  },
  { title: 'a store', manifest: store(), patch: { volume: null, s3: { bucket: 'archives' } } },
];
