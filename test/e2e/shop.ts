/**
 * A namespace to delete by mistake: a Deployment, a StatefulSet with a file on its volume, and what such programs have
 * around them.
 */
import { patienceMs } from '../setup/until.ts';
import type { Kubectl } from './kubectl.ts';

/** How many objects an undelete brings back, with the Namespace and what Kubernetes adds to the manifests. */
export const SHOP_OBJECTS = 30;

/** The value of each Secret begins with this text. Its length is a multiple of three, so its Base64 is a prefix too. */
export const SECRET_VALUE = 'never-shown-';

const FILE = '/data/orders';

/** All kinds of the shop but Pods, EndpointSlices and Events, which an undelete leaves to Kubernetes. */
const KINDS =
  'deployments,replicasets,statefulsets,controllerrevisions,persistentvolumeclaims,services,serviceaccounts,roles,rolebindings,secrets,configmaps';

/** What must be the same after an undelete. */
export interface ShopState {
  /** By `Kind/name`. */
  readonly uids: Readonly<Record<string, string>>;
  /** The text of the file, as the StatefulSet's pod reads it. */
  readonly file: string;
}

/** Creates the shop in the namespace of `kubectl`. `image` needs sh, cat and sleep. */
export async function openShop(kubectl: Kubectl, image: string): Promise<ShopState> {
  await kubectl.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items: manifests(kubectl.namespace, image) }));
  await untilPodsRun(kubectl);
  const volume = String((await kubectl.get('persistentvolumeclaim', 'data-db-0'))?.spec?.['volumeName']);
  await kubectl.run([
    'patch',
    'persistentvolume',
    volume,
    '--patch={"spec":{"persistentVolumeReclaimPolicy":"Retain"}}',
  ]);
  // No manifest has this text, so a new pod can only get it from the old volume.
  await kubectl.run(['exec', 'db-0', '--', 'sh', '-c', `echo the orders on ${volume} > ${FILE}`]);
  return readShop(kubectl);
}

/** Waits until the shop's pods run, and reads its state. */
export async function readShop(kubectl: Kubectl): Promise<ShopState> {
  await untilPodsRun(kubectl);
  const objects = [(await kubectl.get('namespace', kubectl.namespace))!, ...(await kubectl.list(KINDS))];
  return {
    uids: Object.fromEntries(objects.map(({ kind, metadata }) => [`${kind}/${metadata.name}`, metadata.uid])),
    file: await kubectl.run(['exec', 'db-0', '--', 'cat', FILE]),
  };
}

/** Resolves when the namespace is gone. Its volume stays, as `Released`. */
export async function deleteShop(kubectl: Kubectl): Promise<void> {
  await kubectl.run(['delete', 'namespace', kubectl.namespace, `--timeout=${patienceMs}ms`]);
}

/** The status of a Deployment or StatefulSet that was put back is the old one at first, so this looks at the pods. */
function untilPodsRun(kubectl: Kubectl): Promise<unknown> {
  return kubectl.until(
    `the pods of ${kubectl.namespace} to run`,
    patienceMs,
    async () => (await kubectl.list('pods', '--field-selector=status.phase=Running')).length === 2,
    () => kubectl.run(['get', 'pods,persistentvolumeclaims,events']),
  );
}

function manifests(namespace: string, image: string): object[] {
  const object = (apiVersion: string, kind: string, name: string, fields: object = {}) => ({
    apiVersion,
    kind,
    metadata: { name },
    ...fields,
  });
  const pods = (app: string, volumeMounts: readonly object[] = []) => ({
    selector: { matchLabels: { app } },
    template: {
      metadata: { labels: { app } },
      spec: {
        serviceAccountName: 'shop',
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: app,
            image,
            command: ['sleep', '86400'],
            envFrom: [{ secretRef: { name: 'password-0' } }, { configMapRef: { name: 'settings-0' } }],
            volumeMounts,
          },
        ],
      },
    },
  });
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Mi' } } };
  const rbac = 'rbac.authorization.k8s.io';
  const several = (length: number, make: (n: number) => object) => Array.from({ length }, (_, n) => make(n));
  return [
    object('v1', 'Namespace', namespace),
    object('v1', 'ServiceAccount', 'shop'),
    object(`${rbac}/v1`, 'Role', 'shop', { rules: [{ apiGroups: [''], resources: ['configmaps'], verbs: ['get'] }] }),
    object(`${rbac}/v1`, 'RoleBinding', 'shop', {
      roleRef: { apiGroup: rbac, kind: 'Role', name: 'shop' },
      subjects: [{ kind: 'ServiceAccount', name: 'shop', namespace }],
    }),
    ...several(5, (n) => object('v1', 'Secret', `password-${n}`, { stringData: { PASSWORD: `${SECRET_VALUE}${n}` } })),
    ...several(12, (n) => object('v1', 'ConfigMap', `settings-${n}`, { data: { SETTING: `${n}` } })),
    ...['web', 'db'].map((app) => object('v1', 'Service', app, { spec: { selector: { app }, ports: [{ port: 80 }] } })),
    object('apps/v1', 'Deployment', 'web', { spec: pods('web') }),
    object('apps/v1', 'StatefulSet', 'db', {
      spec: {
        ...pods('db', [{ name: 'data', mountPath: '/data' }]),
        serviceName: 'db',
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
      },
    }),
  ];
}
