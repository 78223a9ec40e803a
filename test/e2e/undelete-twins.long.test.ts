/**
 * Of equal namespaces, all but one lose their objects and get them back. Then all get the same ordinary work, and must
 * end alike.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { CONTROL_PLANE, readStorageAccess } from '../../hack/kubernetes/storage-access.ts';
import { seeded } from '../member/raft/moves.ts';
import { searchSeed } from '../setup/seeds.ts';
import { patienceMs } from '../setup/until.ts';
import { Kubectl } from './kubectl.ts';
import { kubeconfig, localName, removeNamespace } from './namespace.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { image } from './setup.ts';
import { deleteShop, openShop, readShop } from './shop.ts';

let kubectl: Kubectl;
let user: PluginUser;
let unharmed: unknown[];

const KINDS = 'shops,deployments,replicasets,statefulsets,cronjobs,persistentvolumeclaims';
const run = (twin: Kubectl, line: string) => twin.run(line.split(' '));
const patch = (twin: Kubectl, name: string, change: object) =>
  twin.run(['patch', name, '--type=merge', `--patch=${JSON.stringify(change)}`]);
const untilPods = (twin: Kubectl, count: number) =>
  twin.until(
    `${count} pods in ${twin.namespace}`,
    patienceMs,
    async () => {
      const pods = await twin.list('pods');
      return (
        pods.length === count &&
        pods.every((one) => one.status?.['phase'] === 'Running' && !('deletionTimestamp' in one.metadata))
      );
    },
    () => run(twin, `get pods,${KINDS}`),
  );

/** A custom resource owns the workloads, as with an operator. Returns the text on the volume. */
async function open(twin: Kubectl): Promise<string> {
  const { file } = await openShop(twin, image);
  await twin.run(['create', 'cronjob', 'report', `--image=${image}`, '--schedule=0 0 29 2 *']);
  const owner = { apiVersion: 'twins.test/v1', kind: 'Shop' };
  await twin.apply(JSON.stringify({ ...owner, metadata: { name: 'shop', labels: { app: 'db' } } }));
  const { uid } = (await twin.get('shop', 'shop'))!.metadata;
  const ownerReferences = [{ ...owner, name: 'shop', uid, controller: true, blockOwnerDeletion: true }];
  for (const name of ['statefulset/db', 'deployment/web', 'cronjob/report'])
    await patch(twin, name, { metadata: { ownerReferences } });
  return file;
}

/** Returns what the namespace had after each step. */
async function work(twin: Kubectl, file: string): Promise<unknown[]> {
  await untilPods(twin, 2);
  const first = new Set((await twin.list(KINDS)).map(({ metadata }) => metadata.uid));
  const seen: unknown[] = [];
  const look = async (pods: number) => {
    await untilPods(twin, pods);
    seen.push(
      (await twin.list(KINDS)).map(
        ({ kind, metadata }) => `${kind}/${metadata.name} ${first.has(metadata.uid) ? 'old' : 'new'}`,
      ),
    );
    expect(await run(twin, 'exec db-0 -- cat /data/orders')).toBe(file);
  };
  await run(twin, 'label pods --selector=app=web app=debug --overwrite');
  await look(3);
  await run(twin, 'scale statefulset/db --replicas=2');
  await look(4);
  await patch(twin, 'statefulset/db', {
    spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Delete', whenScaled: 'Delete' } },
  });
  await run(twin, 'wait --for=jsonpath={.metadata.ownerReferences[0].kind}=StatefulSet pvc/data-db-1');
  await run(twin, 'scale statefulset/db --replicas=1');
  await run(twin, `wait --for=delete pvc/data-db-1 --timeout=${patienceMs}ms`);
  await look(3);
  await run(twin, 'set env deployment/web VERSION=2');
  await run(twin, 'rollout status deployment/web');
  await look(3);
  await run(twin, 'delete statefulset/db --cascade=orphan');
  await look(3);
  await run(twin, 'delete shop/shop --cascade=foreground');
  await look(2);
  await deleteShop(twin);
  return seen;
}

beforeAll(async () => {
  kubectl = new Kubectl({
    kubeconfig: kubeconfig(),
    kubectl: process.env['RAFTSMAN_E2E_KUBECTL']!,
    namespace: 'e2e-twins',
  });
  await run(kubectl, 'create namespace e2e-twins');
  await kubectl.apply(readStorageAccess(localName()).manifest);
  await kubectl.apply(`
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shops.twins.test}
spec:
  group: twins.test
  scope: Namespaced
  names: {kind: Shop, plural: shops}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]`);
  user = await newPluginUser(kubectl);
  const twin = kubectl.in('e2e-twin');
  unharmed = await work(twin, await open(twin));
});

afterAll(async () => {
  user?.reader.leave();
  await run(kubectl, 'delete crd shops.twins.test');
  await removeNamespace(kubectl);
}, patienceMs);

/** `SEED=` repeats a run. */
const seed = Number(process.env['SEED'] || searchSeed());
const random = seeded(seed);

/** The owner is always among them: its loss is what the garbage collector remembers. */
function drawObjects(): string[] {
  const drawn = ['shop/shop'];
  const workloads = ['deployment/web', 'statefulset/db', 'cronjob/report'];
  const needs = ['pvc/data-db-0', 'secret/password-0', 'configmap/settings-0', 'service/db', 'serviceaccount/shop'];
  for (const name of [...workloads, ...needs])
    if (random() < 0.6) drawn.splice(Math.floor(random() * (drawn.length + 1)), 0, name);
  return drawn;
}

const drawCascade = () => (random() < 0.5 ? 'background' : 'foreground');

async function deleteObjects(twin: Kubectl, way: string, names: readonly string[], cascade: string): Promise<void> {
  // A claim stays as long as its pod does, and an owner may have taken a later object along.
  const flags = `--cascade=${cascade} --wait=false --ignore-not-found`;
  if (way === 'by-label') {
    await run(twin, `label ${names.join(' ')} stage=old`);
    await run(twin, `delete ${names.map((name) => name.split('/')[0]).join(',')} --selector=stage=old ${flags}`);
  } else for (const name of names) await run(twin, `delete ${name} ${flags}`);
  const listLeft = () => run(twin, `get ${names.join(' ')} --ignore-not-found --output=name`);
  await twin.until('the objects to go', patienceMs, async () => (await listLeft()) === '', listLeft);
  await untilPods(twin, 0);
}

test.each([
  ['by-label', drawObjects(), drawCascade()],
  ['one-by-one', drawObjects(), drawCascade()],
  ['whole', ['namespace/e2e-whole'], drawCascade()],
])(
  `a twin that was deleted %s and undeleted ends like the unharmed one (seed ${seed}: %j in the %s)`,
  async (way, names, cascade) => {
    const twin = kubectl.in(`e2e-${way}`);
    const file = await open(twin);
    const since = await run(twin, 'create configmap last --output=jsonpath={.metadata.resourceVersion}');
    const before = await readShop(twin);
    await deleteObjects(twin, way, names, cascade);
    const selection = way === 'whole' ? names[0] : `--in ${twin.namespace} --since ${since}`;
    const said = await user.type(`undelete ${CONTROL_PLANE} ${selection} --yes`);
    expect(said).toContain('is done');
    expect(await run(kubectl, 'get roles --all-namespaces')).not.toContain('probe');
    expect(await user.type(`undelete ${CONTROL_PLANE}`)).not.toContain('probe');
    const { uids } = await readShop(twin);
    expect(Object.keys(uids)).toEqual(Object.keys(before.uids));
    // In a namespace that stayed, a controller may be quicker. The result has to name what it made.
    for (const name of Object.keys(uids).filter((one) => uids[one] !== before.uids[one])) {
      expect(`${way} ${name}`).toMatch(/^(by-label|one-by-one) (ReplicaSet|ControllerRevision)\//);
      expect(said.split('is done')[1]).toContain(name.toLowerCase());
    }
    expect(await work(twin, file)).toEqual(unharmed);
  },
);

test('a webhook without a pod stays out, and the printed command brings it later', async () => {
  const hooked = kubectl.in('e2e-hooked');
  const name = 'validatingwebhookconfiguration/hooked';
  await run(kubectl, 'create namespace e2e-hooked');
  await kubectl.apply(`
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: hooked}
webhooks:
  - name: hooked.twins.test
    sideEffects: None
    admissionReviewVersions: [v1]
    clientConfig: {service: {namespace: e2e-hooked, name: missing}}`);
  const since = await run(hooked, 'create configmap last --output=jsonpath={.metadata.resourceVersion}');
  await run(hooked, `delete ${name} configmap/last`);
  const said = await user.type(`undelete ${CONTROL_PLANE} --since ${since} --yes`);
  expect(await kubectl.get('validatingwebhookconfiguration', 'hooked')).toBeUndefined();
  await user.type(`${said.match(/(?<=kubectl raftsman )undelete .*configuration\/hooked.*/)![0]} --yes`);
  expect(await run(kubectl, `delete ${name} namespace/e2e-hooked`)).toContain('"hooked" deleted');
});
