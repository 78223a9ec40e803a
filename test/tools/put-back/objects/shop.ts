/** A namespace as teams have them. */
import { until } from '../../../setup/until.ts';
import { type AnyObject, ownedBy, type RealKubernetes } from './real-kubernetes.ts';

export const podTemplate = (app: string, more = {}) => ({
  metadata: { labels: { app } },
  spec: { containers: [{ name: 'a', image: 'none' }], ...more },
});
const selecting = (app: string) => ({ selector: { matchLabels: { app } }, template: podTemplate(app) });

export const claimSpec = {
  accessModes: ['ReadWriteOnce'],
  storageClassName: '',
  resources: { requests: { storage: '1Gi' } },
};

export const describeVolume = (namespace: string, name: string, policy = 'Retain') => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: `${namespace}-${name}` },
  spec: {
    accessModes: claimSpec.accessModes,
    capacity: { storage: '1Gi' },
    persistentVolumeReclaimPolicy: policy,
    claimRef: { namespace, name },
    csi: { driver: 'none.test', volumeHandle: `${namespace}-${name}` },
  },
});

type Make = Awaited<ReturnType<RealKubernetes['namespace']>>['make'];

/** A Database owns a Secret and a StatefulSet, and that owns a claim. */
export async function createDatabase(kubernetes: RealKubernetes, make: Make, name: string): Promise<AnyObject> {
  const database = await make('shop.test/v1', 'Database', name, { spec: { size: 1 } });
  const { namespace } = database.metadata;
  await kubernetes.patch(database, { status: { cloudId: 'vol-123' } }, '/status');
  await kubernetes.create(describeVolume(namespace, `data-${name}-0`));
  const spec = {
    ...selecting(name),
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete' },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claimSpec }],
  };
  await make('apps/v1', 'StatefulSet', name, { spec }, ownedBy(database));
  await until('its claim, pod and password', async () => {
    const read = (path: string) => kubernetes.call('GET', `/api/v1/namespaces/${namespace}/${path}`);
    const { status, metadata } = await read(`persistentvolumeclaims/data-${name}-0`);
    const isBound = status.phase === 'Bound' && metadata.ownerReferences;
    return isBound && (await read(`pods/${name}-0`)) && read(`secrets/${name}-password`);
  });
  return database;
}

export async function createShop(kubernetes: RealKubernetes, namespace: string): Promise<AnyObject> {
  const { self, make } = await kubernetes.namespace(namespace);
  const rbac = 'rbac.authorization.k8s.io';
  await make('v1', 'ConfigMap', 'config', { data: { a: 'yes' } });
  await make('v1', 'Secret', 'pull', { stringData: { a: 'b' } });
  await make('v1', 'ServiceAccount', 'ci');
  const annotations = { 'kubernetes.io/service-account.name': 'ci' };
  const token = await make(
    'v1',
    'Secret',
    'ci-token',
    { type: 'kubernetes.io/service-account-token' },
    { annotations },
  );
  await make(`${rbac}/v1`, 'Role', 'ci', { rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }] });
  await make(`${rbac}/v1`, 'RoleBinding', 'ci', {
    roleRef: { kind: 'Role', name: 'ci', apiGroup: rbac },
    subjects: [{ kind: 'ServiceAccount', name: 'ci' }],
  });
  await make('v1', 'LimitRange', 'limits', { spec: { limits: [{ type: 'Container', default: { memory: '1Gi' } }] } });
  await kubernetes.create(describeVolume(namespace, 'files'));
  const files = await make('v1', 'PersistentVolumeClaim', 'files', { spec: claimSpec });
  await make('apps/v1', 'Deployment', 'web', { spec: { replicas: 2, ...selecting('web') } });
  const database = await createDatabase(kubernetes, make, 'db');
  const ports = [{ port: 80 }];
  await make('v1', 'Service', 'web', { spec: { selector: { app: 'web' }, ports } });
  await make('v1', 'Service', 'outside', { spec: { type: 'NodePort', selector: { app: 'web' }, ports } });
  await make('v1', 'Service', 'db', { spec: { clusterIP: 'None' } }, ownedBy(database));
  const defaultBackend = { service: { name: 'web', port: { number: 80 } } };
  await make('networking.k8s.io/v1', 'Ingress', 'web', { spec: { defaultBackend } });
  await make('networking.k8s.io/v1', 'NetworkPolicy', 'shut', { spec: { podSelector: {} } });
  await make('policy/v1', 'PodDisruptionBudget', 'web', {
    spec: { minAvailable: 1, selector: selecting('web').selector },
  });
  const once = { spec: { template: podTemplate('migrate', { restartPolicy: 'Never' }) } };
  const job = await make('batch/v1', 'Job', 'migrate', once);
  await make('batch/v1', 'CronJob', 'report', { spec: { schedule: '0 3 1 1 *', suspend: true, jobTemplate: once } });
  await make('coordination.k8s.io/v1', 'Lease', 'leader');
  await make('v1', 'Pod', 'bare', { spec: podTemplate('bare').spec });
  const pod = await until(async () =>
    (await kubernetes.list('v1', 'Pod', namespace)).find(({ metadata }) => metadata.labels?.app === 'migrate'),
  );
  await kubernetes.patch(pod, { status: { phase: 'Succeeded' } }, '/status');
  await until(async () => (await kubernetes.get(job)).status.completionTime);
  await until(async () => (await kubernetes.get(files)).status.phase === 'Bound');
  await until(async () => (await kubernetes.get(token)).data.token);
  return self;
}

const kinds = {
  v1: ['ConfigMap', 'Secret', 'ServiceAccount', 'LimitRange', 'PersistentVolumeClaim', 'Service'],
  'apps/v1': ['Deployment', 'ReplicaSet', 'StatefulSet', 'ControllerRevision'],
  'batch/v1': ['Job', 'CronJob'],
  'networking.k8s.io/v1': ['Ingress', 'NetworkPolicy'],
  'policy/v1': ['PodDisruptionBudget'],
  'rbac.authorization.k8s.io/v1': ['Role', 'RoleBinding'],
  'shop.test/v1': ['Database'],
};

/** All that has to be the same after an undelete, as the API server answers it. */
export async function readShop(kubernetes: RealKubernetes, namespace: string): Promise<Record<string, AnyObject>> {
  const found: Record<string, AnyObject> = {};
  for (const [apiVersion, some] of Object.entries(kinds))
    for (const kind of some)
      for (const { metadata, spec, data, status } of await kubernetes.list(apiVersion, kind, namespace)) {
        const { name, uid, deletionTimestamp, ownerReferences } = metadata;
        const { phase, cloudId, completionTime } = status ?? {};
        found[`${kind}/${name}`] = {
          uid,
          deletionTimestamp,
          ownerReferences,
          spec,
          data,
          phase,
          cloudId,
          completionTime,
        };
      }
  return found;
}
