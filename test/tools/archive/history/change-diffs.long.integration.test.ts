/**
 * `log --diff` on the etcd of a real Kubernetes. The tests type its patches into kubectl.
 * @needs root conda go
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { type Cluster, startCluster } from '../../../../hack/kubernetes/cluster.ts';
import { run } from '../../../../hack/kubernetes/command.ts';
import type { StartStorage } from '../../../../hack/kubernetes/control-plane-parts.ts';
import { tool } from '../../../../hack/kubernetes/go-build.ts';
import { oldestHelm, readyPackages } from '../../../../hack/kubernetes/parts.ts';
import { cachedInside, inside } from '../../../../hack/kubernetes/places.ts';
import { toStderr } from '../../../../hack/kubernetes/progress.ts';
import { unpackPackages } from '../../../../hack/kubernetes/ready.ts';
import { startPart } from '../../../../hack/kubernetes/sandbox.ts';
import { raftCluster } from '../../../../src/api/kinds.ts';
import { newFolder } from '../../../setup/folder.ts';
import { until } from '../../../setup/until.ts';
import { launchWith, oneFile } from '../../plugin/launch.ts';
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
  const PATH = [dirname(await cluster.programs.path('kubectl')), join(root, 'bin'), cwd, process.env['PATH']].join(':');
  writeFileSync(join(cwd, 'kubectl-raftsman'), `#!/bin/sh\nexec '${process.execPath}' '${oneFile}' "$@"\n`, {
    mode: 0o700,
  });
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
  await type('kubectl create configmap owner');
  const ownerReferences = [
    { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: (await read('cm/owner')).metadata.uid },
  ];
  const secret = (value: string) => ({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'login' },
    stringData: { word: value },
  });
  await apply(secret('plums'));
  // As a controller does.
  await type(`kubectl patch secret/login -p '${JSON.stringify({ metadata: { ownerReferences } })}'`);
  const { annotations } = (await read('secret/login')).metadata;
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
  const { data, metadata } = await read('secret/login');
  expect([data, metadata.ownerReferences]).toEqual([{ word: btoa('plums') }, ownerReferences]);
  expect(metadata.annotations).toEqual(annotations);
  await apply(secret('figs'));
  expect((await read('secret/login')).metadata.ownerReferences).toEqual(ownerReferences);
});

test('the undo of a Secret that nobody has applied needs the keys, and adds no record', async () => {
  await type('kubectl create secret generic made --from-literal=a=1');
  await type(`kubectl patch secret/made -p '{"stringData":{"a":"2"}}'`);
  expect(await findUndo('secret/made')).toContain('add --encryption-config');
  await type(await findUndo('secret/made', `--encryption-config=${keyFile}`));
  const { data, metadata } = await read('secret/made');
  expect([data, metadata.annotations]).toEqual([{ a: btoa('1') }, undefined]);
});

test('after the undo of a forced replace, the next apply removes what the file lacks', async () => {
  const map = (data: object) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'forced' }, data });
  await apply(map({ a: '1', old: '1' }));
  await type('kubectl delete configmap forced; kubectl create configmap forced');
  await type(await findUndo('configmap/forced'));
  expect((await read('configmap/forced')).data).toEqual({ a: '1', old: '1' });
  await apply(map({ a: '2' }));
  expect((await read('configmap/forced')).data).toEqual({ a: '2' });
});

test('after the undo of an apply, the next apply removes what the file lacks', async () => {
  await apply(deployment('applied', { env: [{ name: 'OLD_DB', value: 'a' }] }));
  await apply(deployment('applied'));
  await type(await findUndo('deployment/applied'));
  const readEnv = async () => (await read('deployment/applied')).spec.template.spec.containers[0].env;
  expect(await readEnv()).toHaveLength(1);
  await apply(deployment('applied'));
  expect(await readEnv()).toBeUndefined();
});

test('after the undo of a server-side apply, the next one works as the list says', async () => {
  for (const image of ['good', 'bad']) await apply(deployment('served', { image }), '--server-side');
  const { out } = await log('deployment/served');
  await type(await findUndo('deployment/served'));
  await apply(deployment('served', { image: 'better' }), `--server-side ${/add (--force\S+)/.exec(out)![1]}`);
});

test('the undo of a cordon passes over the taint that follows it', async () => {
  await apply({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'n1' } });
  await type('kubectl cordon n1');
  await until(async () => JSON.stringify((await read('node/n1')).spec.taints).includes('unschedulable'));
  await type(await findUndo('node/n1'));
  expect((await read('node/n1')).spec.unschedulable).toBeUndefined();
});

test('an object that was replaced by force gets its content back, and a Service its chosen port', async () => {
  await type('kubectl create service nodeport door --tcp=80 --node-port=31307');
  await type('kubectl create service nodeport door --tcp=81 --dry-run=client -o yaml | kubectl replace --force -f -');
  await type(await findUndo('service/door'));
  expect((await read('service/door')).spec.ports).toMatchObject([{ port: 80, nodePort: 31307 }]);
});

describe.each([oldestHelm, readyPackages['kubernetes-helm'].version])('Helm %s', (version) => {
  const name = `cart${version[0]}`;
  const keys = `--encryption-config=${keyFile}`;
  let helm: (line: string) => Promise<string>;
  const upgrade = (image: string) => helm(`helm upgrade --install ${name} ./${name} --set image=${image}`);
  const readImage = async () => (await read(`deployment/${name}`)).spec.template.spec.containers[0].image;

  beforeAll(async () => {
    const folder = await unpackPackages([`kubernetes-helm=${version}`], toStderr(), ['helm']);
    helm = (line) => type(`PATH=${folder}:$PATH; ${line}`);
    mkdirSync(join(cwd, name, 'templates'), { recursive: true });
    writeFileSync(join(cwd, name, 'Chart.yaml'), JSON.stringify({ apiVersion: 'v2', name, version: '1.0.0' }));
    writeFileSync(
      join(cwd, name, 'templates/a.yaml'),
      JSON.stringify(deployment(name, { image: '{{ .Values.image }}' })),
    );
  }, 15 * 60_000);

  test('a bad upgrade is rolled back, and the next one works', async () => {
    for (const image of ['first', 'good', 'bad']) await upgrade(image);
    // Without the keys, the states of the release cannot be read.
    expect(await findUndo(`deployment/${name}`)).toBe(`  helm history ${name} -n default`);
    const undo = await findUndo(`deployment/${name}`, keys);
    expect(undo).toBe(`  helm rollback ${name} 2 -n default`);
    await helm(undo);
    expect(await readImage()).toBe('good');
    await upgrade('better');
    expect(await readImage()).toBe('better');
  });

  test.each([
    ['can be read', 'configmap', 2],
    ['are encrypted, after a rollback', 'secret', 3],
  ])('an uninstalled release is put back, and can be upgraded if its records %s', async (_, driver, next) => {
    const namespace = `${name}-${driver}`;
    const run = (line: string) => helm(`HELM_DRIVER=${driver} helm ${line} -n ${namespace}`);
    await run(`install ${name} ./${name} --set image=good --create-namespace`);
    await run(`uninstall ${name}`);
    const { changes, newestRevision } = JSON.parse(
      (await archive('log', '--endpoints', url, `--in=${namespace}`, '-ojson')).out,
    );
    const { revision } = changes.findLast(
      ({ key, what }: Record<string, string>) => key!.includes('sh.helm') && what === 'put',
    );
    const words = [`--in=${namespace}`, `--at=${revision - 1}`, `--until=${newestRevision}`, '--yes'];
    expect(await archive('put-back', '--endpoints', url, '--into', url, ...words)).toMatchObject({ status: 0 });
    await until(() => run(`status ${name}`), { withinMs: 20_000 });
    if (driver === 'secret') await run(`rollback ${name} 1`);
    expect(await run(`upgrade ${name} ./${name} --set image=better`)).toContain(`REVISION: ${next}`);
  });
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
  const earlier = await plugin(`get theirs configmap/app --in default --at ${resourceVersion} -o json`);
  expect(JSON.parse(earlier.stdout).data).toEqual({ a: '2' });
  for (const word of ['right', 'wrong'])
    await apply({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'piped' }, stringData: { word } });
  const listed = await plugin(`changes theirs secret/piped --in default --diff --encryption-config ${keyFile}`);
  await type(listed.stderr.trimEnd().split('\n').at(-1)!);
  expect((await read('secret/piped')).data).toEqual({ word: btoa('right') });
  expect(await plugin('changes theirs configmap/apq --in default')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('Did you mean configmap/app'),
  });
});
