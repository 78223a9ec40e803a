/**
 * From a clone to backups with alerts, on a company's Kubernetes: a registry with a password, a tainted node, quotas on
 * limits, and user IDs that the platform assigns. The commands come unchanged from the README and from the page about
 * installation.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { type Cluster, startNode } from '../../hack/kubernetes/cluster.ts';
import { run } from '../../hack/kubernetes/command.ts';
import { tool } from '../../hack/kubernetes/go-build.ts';
import { buildImage, pushImage, type Registry } from '../../hack/kubernetes/image-build.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { registry, startRegistry } from '../../hack/kubernetes/registry.ts';
import { version as raftsmanVersion } from '../../src/base/version.ts';
import { newFolder } from '../setup/folder.ts';
import { type Prometheus, startPrometheus } from './company/prometheus.ts';
import { differences, readData, writeData } from './data.ts';
import { condition, Kubectl, type Printed } from './kubectl.ts';
import { ready, root } from './namespace.ts';
import { commandsOf, recipe } from './pages.ts';
import { onCluster } from './target.ts';

const progress = toStderr();
const clone = newFolder();
const place = { REGISTRY: registry.name, USER: registry.user, PASSWORD: registry.password };
let company: Cluster;
let kubectl: Kubectl;
let pushedTo: Registry;
let programs: string;
let prometheus: Prometheus | undefined;

beforeAll(async () => {
  company = await startNode(`company-${process.pid}`, progress);
  const tools = [await tool('kubectl'), await tool('helm')];
  programs = tools.map((path) => dirname(path)).join(':');
  kubectl = new Kubectl({ kubectl: tools[0]!, kubeconfig: company.kubeconfig, namespace: 'default' });
  pushedTo = await startRegistry(company, progress);
  await kubectl.run(['taint', 'nodes', '--all', 'dedicated=data:NoSchedule']);
  // The files that a user gets by cloning the repository.
  const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: root });
  for (const file of files.toString().split('\0').filter(Boolean)) cpSync(join(root, file), join(clone, file));
  // This Kubernetes has the Prometheus operator, so the values that need it are turned on.
  const values = join(clone, 'charts/raftsman/values-company.yaml');
  writeFileSync(
    values,
    readFileSync(values, 'utf8').replace(/^# (monitoring:| {2}(labels|serviceMonitor|rules): .*)$/gm, '$1'),
  );
});

afterAll(async () => {
  await prometheus?.stop();
  await company?.stop();
});

const withPlaces = (text: string) =>
  text.replace(/\b(REGISTRY|USER|PASSWORD)\b/g, (word) => place[word as keyof typeof place]);

/** The commands below a heading of a page. */
function blocksOf(page: string, heading: string): string[] {
  return commandsOf(readFileSync(join(clone, page), 'utf8'), heading).map(withPlaces);
}

/** buildah replaces Docker. All other commands go to a shell at once, as users paste them. */
async function type(block: string): Promise<string> {
  const lines = block.split('\n');
  const docker = lines.filter((line) => line.startsWith('docker '));
  for (const line of docker) {
    // A reader names the platform of the nodes. Here that is this machine's, which is the default.
    const built = /^docker build --platform linux\/\w+ -t (\S+) \.$/.exec(line)?.[1];
    const pushed = /^docker push (\S+)$/.exec(line)?.[1];
    if (built) await buildImage({ file: join(clone, 'Dockerfile'), tag: built }, progress);
    else if (pushed) await pushImage(pushed, pushedTo, progress);
    else throw new Error(`the page has a command that this test does not know: ${line}`);
  }
  const rest = lines.filter((line) => !docker.includes(line)).join('\n');
  const env = { ...process.env, PATH: `${programs}:${process.env['PATH']}`, KUBECONFIG: company.kubeconfig };
  return run('bash', ['-euc', rest], { cwd: clone, env });
}

test('from a clone to a cluster', async () => {
  const image = withPlaces(recipe('install-with-docker'))
    .split('\n')
    .filter((line) => line.startsWith('docker '));
  await type(image.join('\n'));
  const [password, install, ...more] = blocksOf('docs/start/install.md', 'Private registries, taints and quotas');
  expect(more).toEqual([]);
  await type(password!);
  await type(`kubectl apply -f '${join(import.meta.dirname, 'company/rules.yaml')}'`);
  await type(install!);
  await type('kubectl apply -f examples/cluster.yaml');
  await ready(kubectl, 'demo', 180_000);
  const images = await kubectl.run(['get', 'pods', '--output=jsonpath={.items[*].spec.containers[*].image}']);
  expect(new Set(images.split(' '))).toEqual(new Set([`${registry.name}/raftsman:${raftsmanVersion}`]));
});

const isScheduled = (name: string) => name.startsWith('demo-nightly-');
const isComplete = (object: Printed) => condition(object, 'Complete')?.status === 'True';

test('snapshots by schedule, and a restore with the same data', async () => {
  const written = await onCluster(kubectl, 'demo', (target) => writeData(target, 'company', 300));
  for (const example of ['store-s3', 'policy-nightly', 'snapshot', 'restore'])
    await type(`kubectl apply -f examples/${example}.yaml`);
  // The policy runs every minute, so that the test need not wait for the night.
  await kubectl.run([
    'patch',
    'raftsnapshotpolicy',
    'demo-nightly',
    '--type=merge',
    '-p',
    '{"spec":{"schedule":"* * * * *"}}',
  ]);
  await kubectl.untilCondition('raftrestore', 'demo-restored', { type: 'Complete', status: 'True' }, 180_000);
  const restored = await onCluster(kubectl, 'demo-restored', readData);
  expect(differences(written.expected, restored.items)).toEqual([]);
  const snapshot = await kubectl.until(
    'a scheduled snapshot to complete',
    150_000,
    async () => (await kubectl.list('raftsnapshots')).find((one) => isScheduled(one.metadata.name) && isComplete(one)),
    () => kubectl.run(['describe', 'raftsnapshotpolicy,raftsnapshot']),
  );
  // The name contains the scheduled minute. So a second run for the same time cannot take a second snapshot.
  const minute = Number(/^demo-nightly-(\d+)$/.exec(snapshot.metadata.name)?.[1]);
  expect(Math.abs(minute - Date.now() / 60_000)).toBeLessThan(4);
  const cluster = await kubectl.until('the cluster to show it', 30_000, async () => {
    const object = await kubectl.get('raftcluster', 'demo');
    const last = object?.status?.['lastSnapshot'] as { name: string } | undefined;
    return last !== undefined && isScheduled(last.name) && object;
  });
  expect(Date.parse(String(cluster.status?.['nextSnapshotTime'])) % 60_000).toBe(0);
});

test('an alert for a bucket that refuses writes', async () => {
  const system = kubectl.in('raftsman-system');
  const object = async (kind: string) => (await system.get(kind, 'raftsman'))!.spec as never;
  prometheus = await startPrometheus(kubectl, await object('servicemonitor'), await object('prometheusrule'));
  const tolerations = [{ operator: 'Exists' }];
  const s3 = { op: 'add', path: '/spec/template/spec/containers/0/args/-', value: '-readonly' };
  const anywhere = { op: 'add', path: '/spec/template/spec/tolerations', value: tolerations };
  const firing = async () => (await prometheus!.alerts()).filter(({ state }) => state === 'firing');
  const listFiring = async () =>
    (await firing())
      .map(({ labels }) => `${labels['alertname']} ${labels['raftcluster']}`)
      .sort()
      .join();
  const untilFiring = (wanted: string) =>
    kubectl.until(`exactly the alerts "${wanted}"`, 60_000, async () => (await listFiring()) === wanted, listFiring);
  // The restored cluster has no backup, and this Kubernetes has one node.
  await untilFiring('RaftClusterNeedsYou demo-restored,RaftMajorityOnOneNode demo,RaftMajorityOnOneNode demo-restored');
  await type('kubectl delete raftcluster demo-restored');
  await untilFiring('RaftMajorityOnOneNode demo');
  await kubectl.in('s3').run(['patch', 'deployment', 's3', '--type=json', '-p', JSON.stringify([s3, anywhere])]);
  const alert = await kubectl.until(
    'an alert',
    300_000,
    // With the chart's waiting times, RaftClusterNeedsYou comes an hour later.
    async () =>
      (await firing()).find(
        ({ labels }) =>
          labels['namespace'] === 'default' &&
          !['RaftClusterNeedsYou', 'RaftMajorityOnOneNode'].includes(labels['alertname']!),
      ),
    () => kubectl.run(['describe', 'raftsnapshotpolicy,raftsnapshotstore,raftsnapshot']),
  );
  expect(alert.labels).toMatchObject({ alertname: 'RaftSnapshotsFail', policy: 'demo-nightly' });
});
