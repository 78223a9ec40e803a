/** The chart's notes and the manual's recipe, typed by a user who has applied the CRDs with kubectl. */
import { dirname, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { apiVersion } from '../../../src/api/meta.ts';
import { CLUSTER } from '../../../src/operator/resources/labels.ts';
import { REPLACING_FINALIZER } from '../../../src/operator/resources/replacement/lock.ts';
import { ARCHIVE_FINALIZER } from '../../../src/operator/resources/stores/expired-snapshots.ts';
import { recipe } from '../../e2e/pages.ts';
import { type ApiServer, apiServer } from '../../kube/api-server.ts';
import { newFolder } from '../../setup/folder.ts';

let server: ApiServer;
let type: (commands: string, input?: string) => Promise<string>;
beforeAll(async () => {
  server = await apiServer('crds-by-kubectl', { alone: true });
  const folders = [await tool('helm'), await tool('kubectl')].map(dirname);
  const env = { PATH: [...folders, process.env['PATH']].join(':'), KUBECONFIG: server.kubeconfig, HOME: newFolder() };
  const cwd = resolve(import.meta.dirname, '../../..');
  // Like a user's shell, it continues after a command that fails.
  type = (commands, input = '') => run('sh', ['-c', commands], { cwd, env, input, timeoutMs: 120_000 });
});
afterAll(() => server?.stop());

const applyCrds = () => type('kubectl apply --server-side -f crds && kubectl wait --for=condition=Established -f crds');

test('"Remove everything" removes the CRDs, and deletes no CA as long as they exist', async () => {
  await applyCrds();
  const blocks = [recipe('remove-all-finalizers'), recipe('remove-everything')];
  await expect(type(blocks[0]!)).rejects.toThrow('no objects passed to patch');
  const namespace = await server.namespace('shop');
  const createHeld = (kind: string, finalizer: string, spec: object) => {
    const metadata = { name: 'n', namespace, finalizers: [finalizer] };
    return type('kubectl create -f -', JSON.stringify({ apiVersion, kind, metadata, spec }));
  };
  await createHeld('RaftSnapshot', ARCHIVE_FINALIZER, { clusterName: 'c', storeName: 's' });
  await createHeld('RaftRecovery', REPLACING_FINALIZER, { clusterName: 'c' });
  await createHeld('RaftRestore', REPLACING_FINALIZER, {
    source: { snapshotName: 'n' },
    target: { cluster: { name: 'c' } },
  });
  const ca = { name: 'c-ca', namespace, labels: { [CLUSTER]: 'c' } };
  await type('kubectl create -f -', JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: ca }));
  const listLeft = () => type(`kubectl get crd,secret --namespace ${namespace} -o name`);
  const both = blocks.join('');

  // This user may delete Secrets and claims, but no CRDs.
  await type(`kubectl create clusterrole tidy --verb=get,list,watch,delete --resource=pvc,secret
    kubectl create clusterrole look --verb=get,list --resource=crd
    for role in tidy look; do kubectl create clusterrolebinding $role --clusterrole=$role --user=ann; done
    until kubectl auth can-i list crd --as=ann; do :; done`);
  await expect(type(both.replaceAll('kubectl ', 'kubectl --as=ann '))).rejects.toThrow(/forbidden/);
  expect(await listLeft()).toContain('secret/c-ca');

  await type(both);
  expect(await listLeft()).toBe('');
});

// Helm 4 applies on the client's side if Helm 3 has installed the release.
test.each([true, false])("the chart's notes let a release with --server-side=%s take over older CRDs", async (side) => {
  await applyCrds();
  const crd = 'crd/raftclusters.raftsman.dev';
  const readExtent = () => type(`kubectl get ${crd} -o 'jsonpath={.metadata.annotations.raftsman\\.dev/extent}'`);
  const extent = await readExtent();
  await type(`sed 's,extent: .*,extent: "1",' crds/raftclusters.raftsman.dev.yaml | kubectl apply --server-side -f -`);
  expect(await readExtent()).toBe('1');

  const notes = await type(`helm install ours charts/raftsman --server-side=${side}`);
  const [, flags = '', commands] = /The CRDs belong to no release.*helm upgrade again(?: with (--.*?))?:\n(.*)/s.exec(
    notes,
  )!;
  await type(`${commands}\nhelm upgrade ours charts/raftsman ${flags}`);
  expect(await readExtent()).toBe(extent);
  await type('helm uninstall ours --no-hooks && kubectl delete -f crds');
});
