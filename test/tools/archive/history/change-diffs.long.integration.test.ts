/**
 * `log --diff` on the etcd of a real Kubernetes. The tests type its patches into kubectl.
 * @needs root conda go
 */
import { writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Cluster, startCluster } from '../../../../hack/kubernetes/cluster.ts';
import { run } from '../../../../hack/kubernetes/command.ts';
import type { StartStorage } from '../../../../hack/kubernetes/control-plane-parts.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { cachedInside, inside } from '../../../../hack/kubernetes/places.ts';
import { startPart } from '../../../../hack/kubernetes/sandbox.ts';
import { raftCluster } from '../../../../src/api/kinds.ts';
import { newFolder } from '../../../setup/folder.ts';
import { launchWith } from '../../plugin/launch.ts';
import { archive } from '../run.ts';

const keys = [{ name: 'one', secret: Buffer.alloc(32, 1).toString('base64') }];
const encryption = JSON.stringify({
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  resources: [{ resources: ['secrets'], providers: [{ aescbc: { keys } }] }],
});
const storage: StartStorage = async (sandbox, folder) => {
  const url = 'http://127.0.0.1:2379';
  const etcd = [cachedInside(await tool('etcd')), '--unsafe-no-fsync', `--data-dir=${inside.state}/etcd/m0`];
  const urls = ['--listen-client-urls=http://0.0.0.0:2379', `--advertise-client-urls=${url}`];
  writeFileSync(join(folder, 'encryption.json'), encryption);
  const flags = [`--encryption-provider-config=${inside.state}/encryption.json`];
  return { endpoints: [url], flags, parts: [startPart(sandbox, folder, 'member', [...etcd, ...urls])] };
};

let cluster: Cluster;
let url: string;
let type: (line: string) => Promise<string>;
const root = join(import.meta.dirname, '../../../..');
const cwd = newFolder();
const keyFile = join(cwd, 'encryption.json');

beforeAll(async () => {
  cluster = await startCluster(`diffs-${process.pid}`, { depth: 'control-plane', ephemeral: true, storage });
  url = `http://${cluster.addresses.node}:2379`;
  const PATH = [dirname(await cluster.programs.path('kubectl')), join(root, 'bin'), process.env['PATH']].join(':');
  type = (line) =>
    run('bash', ['-euo', 'pipefail', '-c', line], { cwd, env: { PATH, HOME: cwd, KUBECONFIG: cluster.kubeconfig } });
  writeFileSync(keyFile, encryption);
}, 15 * 60_000);
afterAll(() => cluster?.stop());

const apply = (object: object, flags = '') =>
  type(`kubectl apply ${flags} -f - <<'END'\n${JSON.stringify(object)}\nEND`);
const log = (...words: string[]) => archive('log', '--endpoints', url, '--diff', '--in=default', ...words);
const listAuthors = async (name: string) =>
  JSON.parse((await log(name, '-ojson')).out).changes.map(({ author }: { author?: string }) => author);
const findUndo = async (...words: string[]) => (await log(...words)).out.trimEnd().split('\n').at(-1)!;
const read = async (name: string) => JSON.parse(await type(`kubectl get ${name} -o json`));

/** No kubelet runs, so no image is pulled. */
function deployment(name: string, container: object = {}) {
  const labels = { app: name };
  const containers = [{ name: 'web', image: 'none', args: ['a && <b>', "it's ü"], ...container }];
  const spec = {
    replicas: 2,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name }, spec };
}

test.each([
  ['', 'kubectl-client-side-apply'],
  ['--server-side', 'kubectl'],
])('kubectl scale after "apply %s" is not put down to that apply', async (flags, manager) => {
  const name = `scaled${flags.length}`;
  await apply(deployment(name), `${flags} --field-manager=${manager}-of-ci`);
  // Only the first leaves a trace in managedFields.
  for (const replicas of [3, 4, 0, 1]) await type(`kubectl scale deployment/${name} --replicas=${replicas}`);
  await type(`kubectl set image deployment/${name} web=other`);
  expect(await listAuthors(`deploy/${name}`)).toEqual([
    `${manager}-of-ci`,
    'kubectl',
    undefined,
    undefined,
    undefined,
    'kubectl-set',
  ]);
});

test.each([
  ['a value in a list', 'set image deployment/NAME web=other'],
  ['a new field in a list', 'set env deployment/NAME A=b'],
  [
    'a removed field',
    `patch deployment/NAME --type json -p '[{"op":"remove","path":"/spec/template/spec/containers/0/args"}]'`,
  ],
  ['a removed label', 'label deployment/NAME first-'],
  ['a new annotation', 'annotate deployment/NAME example.com/a=1'],
  ['a restart', 'rollout restart deployment/NAME'],
])('the patch undoes %s, and leaves a later change alone', async (title, change) => {
  const name = title.replaceAll(' ', '-');
  await apply({ ...deployment(name), metadata: { name, labels: { first: '1', second: '2' } } });
  const before = await read(`deployment/${name}`);
  await type(`kubectl ${change.replace('NAME', name)}`);
  const undo = await findUndo(`deployment/${name}`);
  expect(undo).toContain(`kubectl patch deployments.v1.apps/${name} -n default --type json`);
  await type(`kubectl scale deployment/${name} --replicas=5; kubectl annotate deployment/${name} later=1; ${undo}`);
  const { metadata, spec } = await read(`deployment/${name}`);
  expect([metadata.labels, spec]).toEqual([before.metadata.labels, { ...before.spec, replicas: 5 }]);
  expect(Object.keys(metadata.annotations).filter((key) => !key.includes('kubernetes.io'))).toEqual(['later']);
  await expect(type(undo)).rejects.toThrow('rejected');
});

test('the patch fails for an object that was created again', async () => {
  await type(
    'kubectl create configmap again --from-literal=a=1; kubectl patch configmap/again -p \'{"data":{"a":"2"}}\'',
  );
  const undo = await findUndo('cm/again');
  await type('kubectl delete configmap/again; kubectl create configmap again --from-literal=a=2');
  await expect(type(undo)).rejects.toThrow('rejected');
});

test('writes of the status are counted, and shown on request', async () => {
  await apply(deployment('busy'));
  await type('kubectl wait deployment/busy --for=jsonpath={.status.replicas}=2 --timeout=2m');
  const { out, err } = await log('deployment/busy');
  expect([out.match(/revision \d+ {2}/g)?.length, out.includes('status:')]).toEqual([1, false]);
  expect(err).toMatch(/\d+ writes have changed only the status/);
  expect((await log('deployment/busy', '--with-status')).out).toMatch(
    /changed by kube-controller-manager.*\+ {2}replicas: 2/s,
  );
});

test('a Secret stays hidden, and the printed way takes it back', async () => {
  const secret = (value: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'login' },
    stringData: { word: value },
  });
  await apply(secret('plums'));
  await apply(secret('pears'));
  expect((await log('secret/login')).err).toContain('no EncryptionConfiguration was given');
  for (const flags of [[], ['-ojson'], ['--with-status']]) {
    const { out, err } = await log('secret/login', `--encryption-config=${keyFile}`, ...flags);
    expect(out).toContain('word: (hidden, changed)');
    expect(out + err).not.toMatch(
      new RegExp(['plums', 'pears'].flatMap((word) => [word, btoa(word).slice(0, 6)]).join('|')),
    );
  }
  await type(await findUndo('secret/login', `--encryption-config=${keyFile}`));
  expect((await read('secret/login')).data).toEqual({ word: btoa('plums') });
});

test('the plugin selects and compares in the same way, and its patch has no --context', async () => {
  await type(
    `kubectl apply --server-side -f ${root}/crds; kubectl wait crd --all --for=condition=Established --timeout=2m`,
  );
  const spec = { external: { engine: 'Etcd', endpoints: [url] } };
  await apply({ apiVersion: 'raftsman.dev/v1alpha1', kind: raftCluster.kind, metadata: { name: 'theirs' }, spec });
  await type('kubectl create configmap app --from-literal=a=1; kubectl patch configmap/app -p \'{"data":{"a":"2"}}\'');
  const plugin = (line: string) =>
    launchWith(cluster.kubeconfig, [...line.split(' '), `--context=${cluster.context}`]).ended;
  const followHint = async (line: string) =>
    plugin(/kubectl raftsman (changes .* --diff)/.exec((await plugin(line)).stderr)![1]!);
  const { resourceVersion } = (await read('configmap/app')).metadata;
  const { stdout, stderr } = await followHint(`changes theirs configmaps --in default --since ${resourceVersion}`);
  expect(stdout).toMatch(/^revision \d+ {2}changed by kubectl-patch\n data:\n- {2}a: "1"\n\+ {2}a: "2"\n$/);
  const [, undo = ''] = /in the Kubernetes whose data theirs holds:\n(.*)\n$/.exec(stderr) ?? [];
  expect(undo).not.toContain('--context');
  await type(undo);
  expect((await read('configmap/app')).data).toEqual({ a: '1' });
  // The last write of a Deployment is nearly always one of its status.
  await apply(deployment('hinted'));
  await type('kubectl scale deployment/hinted --replicas=3');
  await type('kubectl wait deployment/hinted --for=jsonpath={.status.replicas}=3 --timeout=2m');
  expect((await followHint('changes theirs deployment/hinted --in default')).stdout).toContain('+  replicas: 3');
  expect(await plugin('changes theirs configmap/apq --in default')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('Did you mean configmap/app'),
  });
});
