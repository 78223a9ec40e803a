/**
 * Every field that the chart's guards for authors judge, as plain or as guarded. A narrow account may create these
 * kinds and get the Secret `own`, and nothing else.
 *
 * A new field is guarded until charts/raftsman/templates/authors.yaml names it. Make it plain only if its author
 * reaches no Secret, identity or CA by it, and gets no say over pods or over who may connect.
 */
import { raftRestore, raftSnapshotPolicy, raftSnapshotStore } from '../../../src/api/kinds.ts';

export interface Fields {
  readonly properties?: Readonly<Record<string, Fields>>;
  readonly items?: Fields;
}

interface Judged {
  readonly kind: 'restore' | 'store' | 'policy';
  /** The path of the part that is judged. The paths and examples below begin there. */
  readonly root: string;
  readonly schema: Fields;
  /** A whole spec with this part. */
  wrap(part: object): object;
  /** A field is plain if one of these examples sets it. */
  readonly plain: readonly object[];
  /**
   * An example for each guarded field, which includes all fields inside it. A field that is also plain is guarded for
   * this value.
   */
  readonly guarded: Readonly<Record<string, object>>;
}

const fieldOf = (schema: unknown, name: string): Fields => (schema as Fields).properties![name]!;

const into = (spec: object) => ({ newCluster: { name: 'copy', spec: { storage: { size: '1Gi' }, ...spec } } });
const timing = { heartbeatMilliseconds: 50, electionMilliseconds: 500 };
const users = { enabled: true };

const guardedInCluster = {
  'engine.image': { engine: { image: 'mine:1' } },
  'engine.flags': { engine: { flags: { 'log-level': 'debug' } } },
  'engine.embedded.users.enabled': { engine: { embedded: { users: { enabled: false } } } },
  'engine.etcd.users.enabled': { engine: { type: 'Etcd', etcd: { users: { enabled: false } } } },
  'tls.mode': { tls: { mode: 'Disabled' } },
  'tls.extraNames': { tls: { extraNames: ['a.example.org'] } },
  'tls.clientWithoutName': { tls: { clientWithoutName: true } },
  'tls.managed.seedSecret': { tls: { managed: { seedSecret: 'demo-ca' } } },
  'tls.certManager': { tls: { mode: 'CertManager', certManager: { issuerRef: { name: 'of-another' } } } },
  'tls.secrets': { tls: { mode: 'Secrets', secrets: { server: 'a', peer: 'b', client: 'c' } } },
  podTemplate: { podTemplate: { serviceAccountName: 'editor' } },
  'networkPolicy.enabled': { networkPolicy: { enabled: false } },
  'networkPolicy.clients': { networkPolicy: { clients: [{ namespaceSelector: {} }] } },
  clientService: { clientService: { type: 'NodePort' } },
  inheritedMetadata: { inheritedMetadata: { labels: { team: 'shop' } } },
  endLeasesOnRestore: { endLeasesOnRestore: true },
};

const restore: Judged = {
  kind: 'restore',
  root: 'spec.target',
  schema: fieldOf(raftRestore.spec, 'target'),
  wrap: (target) => ({
    source: 'newCluster' in target ? { snapshotName: 'n' } : { moment: { clusterName: 'demo', revision: 5 } },
    target,
  }),
  plain: [
    into({
      replicas: 1,
      engine: { type: 'Embedded', quotaBytes: 2 ** 28, embedded: { ...timing, users, compareMembers: false } },
      storage: { size: '1Gi', storageClassName: 'fast', retention: { whenScaled: 'Delete', whenDeleted: 'Delete' } },
      log: { snapshotThreshold: 100, snapshotPeriodSeconds: 0, trailingLogs: 0 },
      tls: {
        mode: 'Managed',
        managed: { caDays: 2, caOverlapDays: 0, caGeneration: 2, certificateDays: 1, renewBeforeDays: 0 },
      },
      networkPolicy: { enabled: true },
      maintenanceWindow: { schedule: '@daily', timeZone: 'Europe/Berlin', durationMinutes: 180 },
      paused: true,
    }),
    into({ engine: { type: 'Etcd', version: '3.6.8', etcd: { ...timing, users } } }),
  ],
  guarded: {
    cluster: { cluster: { name: 'demo' } },
    keys: { keys: { clusterName: 'demo', prefix: '/shop/' } },
    objects: { objects: { clusterName: 'demo', namespaces: ['shop'] } },
    ...Object.fromEntries(
      Object.entries(guardedInCluster).map(([path, spec]) => [`newCluster.spec.${path}`, into(spec)]),
    ),
  },
};

const endpoint = 'http://127.0.0.1:1';
const s3 = (name = 'own') => ({ bucket: 'snaps', endpoint, credentialsSecret: { name } });
const azure = (name = 'own') => ({ container: 'snaps', endpoint, credentialsSecret: { name } });

const store: Judged = {
  kind: 'store',
  root: 'spec',
  schema: raftSnapshotStore.spec as Fields,
  wrap: (spec) => spec,
  plain: [
    {
      s3: {
        ...s3(),
        prefix: 'a',
        region: 'eu-central-1',
        forcePathStyle: true,
        credentialsSecret: { name: 'own', accessKeyIdKey: 'a', secretAccessKeyKey: 'b', sessionTokenKey: 'c' },
        ca: { configMap: { name: 'other', key: 'a' } },
        proxy: { url: 'http://127.0.0.1:2', noProxy: ['127.0.0.2'] },
        encryption: { algorithm: 'aws:kms', kmsKeyId: 'a', bucketKey: true },
      },
      archives: 'OwnNamespace',
      compression: 'Zstd',
      encryption: { secretName: 'own', keyId: 'a' },
      earlierArchives: 'Ignored',
      readOnly: true,
    },
    // The store only trusts the certificates in this Secret. It sends nothing of them, and uses no private key.
    { s3: { ...s3(), ca: { secret: { name: 'other', key: 'a' } } }, readOnly: false },
    { azure: { ...azure(), account: 'account', prefix: 'a' } },
    { gcs: { ...s3(), prefix: 'a', credentialsSecret: { name: 'own', key: 'a' } } },
  ],
  guarded: {
    volume: { volume: { claimName: 'of-another' } },
    podTemplate: { s3: s3(), podTemplate: { serviceAccountName: 'editor' } },
    inheritedMetadata: { s3: s3(), inheritedMetadata: { annotations: { 'example.com/copy-to': 'mine' } } },
    's3.credentialsSecret.name': { s3: s3('other') },
    'azure.credentialsSecret.name': { azure: azure('other') },
    'gcs.credentialsSecret.name': { gcs: s3('other') },
    'encryption.secretName': { s3: s3(), encryption: { secretName: 'other' } },
  },
};

const policy: Judged = {
  kind: 'policy',
  root: 'spec.verification',
  schema: fieldOf(raftSnapshotPolicy.spec, 'verification'),
  wrap: (verification) => ({ clusterName: 'demo', storeName: 's', schedule: '@daily', verification }),
  plain: [
    {
      mode: 'Restore',
      every: 7,
      storage: { size: '1Gi', storageClassName: 'fast' },
      timeoutMinutes: 10,
      expect: [{ key: '/a' }, { prefix: '/b/', atLeast: 2 }],
    },
    { schedule: '@daily' },
  ],
  guarded: {
    priorityClassName: { priorityClassName: 'high' },
    resources: { resources: { limits: { memory: '1Gi' } } },
  },
};

export const judged = [restore, store, policy];

/** The paths of all fields that an example sets, also of those that have fields inside. */
export function listPaths(value: unknown, before = ''): string[] {
  if (Array.isArray(value)) return value.flatMap((item) => listPaths(item, before));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, inner]) => [before + name, ...listPaths(inner, `${before}${name}.`)]);
}
