/** Types "Start with the etcd that you have" on a control plane node without an operator. */
import { expect } from '@jest/globals';
import type { KubeadmMachine } from '../../hack/kubernetes/kubeadm/machine.ts';
import { until } from '../setup/until.ts';
import { printedAfter, type, typeRefused } from './kubeadm-cluster.ts';
import { commandsOf, pageOf, recipe } from './pages.ts';
import { image } from './setup.ts';

const page = pageOf('docs/start/your-etcd.md');
const kubeconfig = recipe('kubeconfig-of-node');

const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
const definition = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'widgets.shop.test' },
  spec: {
    ...{ group: 'shop.test', scope: 'Namespaced', names: { plural: 'widgets', kind: 'Widget' } },
    versions: [{ name: 'v1', served: true, storage: true, schema }],
  },
};
const widget = {
  apiVersion: 'shop.test/v1',
  kind: 'Widget',
  metadata: { name: 'blue' },
  spec: { size: 1, tags: ['a'] },
};

/** Times and revisions differ in each run, and the pages cut the patch short. */
const generalize = (text: string) =>
  text
    .replace(/after \S+ {2}revision \d+/g, 'after TIME')
    .replace(/^(To undo an earlier .*\. )?To undo the change of revision \d+/m, 'To undo')
    .replace(/-p '\[.*\]'/, '-p PATCH');

export async function followYourEtcd(machine: KubeadmMachine): Promise<void> {
  const run = (commands: string) => type(machine, kubeconfig + commands);
  const apply = (object: object) => run(`kubectl apply -n shop -f - <<'END'\n${JSON.stringify(object)}\nEND`);
  const read = (object: string) => run(`kubectl get ${object} -n shop -o jsonpath='{.metadata.uid} {.spec}'`);
  const edit = (object: string, script: string) => run(`KUBE_EDITOR="sed -i ${script}" kubectl edit ${object} -n shop`);
  const [ofObject, ofNamespace] = commandsOf(page, '2. See what changed') as [string, string];
  const findPatch = async (object: string) =>
    printedAfter(await run(ofObject.replace('deployment/web', object)), 'To undo the change of revision');

  await run('kubectl create namespace shop');
  // The times come from the Lease of kube-controller-manager, which starts late in a new control plane.
  await run('kubectl wait --for=create serviceaccount/default -n shop --timeout=3m');
  await apply(definition);
  await run('kubectl wait --for=condition=Established crd/widgets.shop.test --timeout=2m');
  await apply(widget);
  // No node has that label, so no pod starts.
  const containers = [{ name: 'web', image, imagePullPolicy: 'Never', env: [{ name: 'MODE', value: 'safe' }] }];
  const labels = { app: 'web' };
  const template = { metadata: { labels }, spec: { nodeSelector: { nowhere: 'true' }, containers } };
  const spec = { replicas: 6, selector: { matchLabels: labels }, template };
  await apply({ apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'web' }, spec });
  const before = [await read('deployment/web'), await read('widget/blue')];

  await edit('deployment/web', "'s/^  replicas: 6/  replicas: 0/'");
  await run('kubectl rollout status deployment/web -n shop --timeout=2m');
  const said = await run(ofObject);
  expect(said).toContain('changed only the status');
  expect(said).toContain(
    'using the etcd of kubeadm at https://127.0.0.1:2379, with the certificates in /etc/kubernetes/pki/etcd',
  );
  const named = '/etc/kubernetes/pki/etcd/../etcd';
  expect(await run(`raftsman archive log --local --tls-dir ${named} deployment/web --in shop`)).toContain(
    `with the certificates in ${named}`,
  );
  // The pages leave out the notes, which go to stderr.
  const listed = await run(`${ofObject.trim()} 2>/dev/null`);
  for (const shown of [page, pageOf('README.md')])
    expect(generalize(listed)).toContain(generalize(/^after 20.*?^ {2}kubectl patch.*?\n/ms.exec(shown)![0]));
  await run(printedAfter(listed, 'To undo the change of revision'));

  await edit('deployment/web', "'s/value: safe/value: wild/'");
  await edit('widget/blue', "'s/size: 1/size: 2/'");
  expect(await run(ofNamespace)).toMatch(
    /Deployment\/web in shop {2}changed by kubectl-edit.*\+ +value: wild.*\+ {2}size: 2/s,
  );
  const patches = [await findPatch('deployment/web'), await findPatch('widget/blue')];
  await edit('widget/blue', "'s/size: 2/size: 3/'");
  expect(await typeRefused(machine, kubeconfig + patches[1])).toContain('rejected');
  await edit('widget/blue', "'s/size: 3/size: 2/'");
  for (const patch of patches) await run(patch);
  expect([await read('deployment/web'), await read('widget/blue')]).toEqual(before);

  await run('kubectl delete namespace shop --timeout=5m');
  await run(commandsOf(page, '1. Save a snapshot')[0]!);
  expect(await run(recipe('put-back-local'))).toMatch(/Nothing was written.*Done:/s);
  await until('the objects', async () => (await read('widget/blue')) === before[1]);
  expect(await read('deployment/web')).toBe(before[0]);
  expect(await run(commandsOf(page, '4. Rehearse a restore')[0]!)).toMatch(/✓ Secrets.*Nothing was changed/s);
  await run('kubectl delete namespace/shop crd/widgets.shop.test --timeout=5m; rm now.snap');
}
