/** Makes the predictions of `kubectl raftsman check` come true. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { isVersion2 } from '../../hack/kubernetes/cgroups.ts';
import { NODE_NAME } from '../../hack/kubernetes/credentials.ts';
import { etcdArchive } from '../../hack/kubernetes/etcd-image.ts';
import { FurtherNode, furtherTaint, placeVolume } from '../../hack/kubernetes/further-nodes.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { silent } from '../../hack/kubernetes/progress.ts';
import { sizedStorageClass, storageClass } from '../../hack/kubernetes/storage.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { ports } from '../../src/engines/member-flags.ts';
import { countSamples, parseHistograms } from '../../src/tools/plugin/check/histograms.ts';
import type { CheckReport } from '../../src/tools/plugin/check/report.ts';
import { ZONE_LABEL } from '../../src/tools/plugin/nodes.ts';
import { patientClient } from '../etcd/client.ts';
import { patienceMs, until } from '../setup/until.ts';
import { policyWithChanges, untilArchived } from './archiving.ts';
import { readData, writeData } from './data.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster, processesOf } from './live-cluster.ts';
import { example, localName, newNamespace, removeNamespace } from './namespace.ts';
import { newPluginUser } from './plugin-user.ts';
import { imageArchive } from './setup.ts';
import { onCluster } from './target.ts';

const engines = ['Embedded', 'Etcd'];

async function begin(namespace: string) {
  const kubectl = await newNamespace(namespace);
  const user = await newPluginUser(kubectl);
  const clusters: LiveCluster[] = [];
  const type = (words: string) =>
    user.reader.type(`PATH=$PWD/bin:$PATH\nkubectl raftsman ${words} && echo 0 || echo $?`);
  return {
    kubectl,
    user,
    type,
    async create(engine: string, more: object) {
      const name = engine.toLowerCase();
      const spec = { engine: { type: engine }, ...more };
      await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata: { name }, spec }));
      const cluster = await LiveCluster.of(kubectl, name);
      clusters.push(cluster);
      await cluster.calm(3);
      return cluster;
    },
    async check({ name }: LiveCluster, flags = '') {
      const printed = (await type(`check ${name} -o json ${flags}`)).trim();
      const { lines, problems }: CheckReport = JSON.parse(printed.slice(0, -1));
      expect(printed.at(-1)).toBe(problems > 0 ? '1' : '0');
      return lines;
    },
    async [Symbol.asyncDispose]() {
      user.reader.leave();
      for (const cluster of clusters) await cluster.close();
      await removeNamespace(kubectl);
    },
  };
}

async function putAt(cluster: LiveCluster, url: string, count = 1): Promise<true> {
  const client = patientClient({ endpoints: [url], ...cluster.connection() });
  try {
    for (let at = 0; at < count; at++)
      await client.put({ key: Buffer.from('k'), value: Buffer.from('v') }, { signal: AbortSignal.timeout(10_000) });
    return true;
  } finally {
    client.close();
  }
}

test('the loss of a zone stops writes after a cross, and not after the printed step has made it a tick', async () => {
  const images = [imageArchive(localName()), await etcdArchive(versions.etcd, silent)];
  await using cleanup = new AsyncDisposableStack();
  const nodes = await Promise.all(([2, 3, 4] as const).map((number) => FurtherNode.start(localName(), number, images)));
  for (const node of nodes) cleanup.defer(() => node.remove());
  const { kubectl, user, create, check, type } = cleanup.use(await begin('e2e-check-zones'));
  const names = [NODE_NAME, ...nodes.map(({ name }) => name)];
  for (const [at, node] of names.entries())
    await kubectl.run(['label', 'node', node, `${ZONE_LABEL}=west-${'abbc'[at]}`]);
  cleanup.defer(async () => void (await kubectl.run(['label', 'node', NODE_NAME, `${ZONE_LABEL}-`])));

  const offer = async (storageClassName: string, on: readonly string[], round: number) => {
    for (const node of on) {
      const name = `${storageClassName}-${node}-${round}`;
      await placeVolume(localName(), node, { namespace: kubectl.namespace, name, size: '1Gi' });
      const patch = JSON.stringify({ spec: { claimRef: null, storageClassName } });
      await kubectl.run(['patch', 'pv', `${kubectl.namespace}-${name}`, '--type=merge', `--patch=${patch}`]);
    }
  };
  const clusters = await Promise.all(
    engines.map(async (engine) => {
      const name = `zoned-${engine.toLowerCase()}`;
      const byHand = { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' };
      await kubectl.apply(JSON.stringify({ ...storageClass, metadata: { name }, ...byHand }));
      await offer(name, names.slice(0, 3), 0);
      const podTemplate = { tolerations: [{ ...furtherTaint, operator: 'Exists' }] };
      const cluster = await create(engine, { storage: { size: '1Gi', storageClassName: name }, podTemplate });
      // From now on, volumes do not decide where a member runs.
      for (const round of [1, 2]) await offer(name, names, round);
      return cluster;
    }),
  );
  const each = <T>(step: (cluster: LiveCluster, at: number) => Promise<T>) => Promise.all(clusters.map(step));
  const withoutZone = async (work: (write: () => Promise<true>, cluster: LiveCluster) => Promise<unknown>) => {
    const urls = await each(async (cluster) => {
      const { members } = (await cluster.calm(3)).status!;
      return (await cluster.urls())[members!.findIndex(({ node }) => node === NODE_NAME)]!;
    });
    await each((cluster, at) => until('a write', () => putAt(cluster, urls[at]!)));
    await Promise.all(nodes.slice(0, 2).map((node) => node.cutOff()));
    try {
      await each((cluster, at) => work(() => putAt(cluster, urls[at]!), cluster));
    } finally {
      await Promise.all(nodes.slice(0, 2).map((node) => node.reconnect()));
    }
    await each((cluster) => cluster.calm(3));
  };

  const before = await each((cluster) => check(cluster));
  const crowded = { result: 'Problem', message: expect.stringMatching(/are in west-b$/) };
  for (const lines of before) expect(lines).toMatchObject({ node: { result: 'Good' }, zone: crowded });
  expect(await type('check -A')).toMatch(/^e2e-check-zones\/etcd +a zone;/m);
  await withoutZone(async (write, cluster) => {
    await cluster.until('to lose its majority', patienceMs, ({ status }) => status?.quorumLoss !== undefined);
    await expect(write()).rejects.toThrow();
    expect((await check(cluster)).member!.message).toMatch(/^writes have stopped already/);
  });

  await each(async (cluster, at) => {
    await user.type(before[at]!.zone!.command!.replace('kubectl raftsman ', ''));
    await cluster.calm(3);
    expect((await check(cluster)).zone).toEqual({
      result: 'Good',
      message: 'clients would keep writing: 3 members in 3 zones',
    });
  });
  await withoutZone((write) => until('a write without the zone', write));
});

test('after the loss of the namespace, the Secrets that were named restore every key', async () => {
  await using scene = await begin('e2e-check-namespace');
  const { kubectl, user, create, check, type } = scene;
  await kubectl.run([
    'create',
    'secret',
    'generic',
    'backup-keys',
    `--from-literal=first=${randomBytes(32).toString('hex')}`,
  ]);
  await kubectl.apply(example('store-s3.yaml', { '\nspec:\n': '\nspec:\n  encryption: {secretName: backup-keys}\n' }));
  const cluster = await create('Embedded', { storage: { size: '1Gi' } });
  await kubectl.apply(policyWithChanges(cluster.name, 2, { verification: { mode: 'Restore' } }));
  await until('a restore test', async () => (await check(cluster)).data!.message.includes('restore test took'));
  const { revision } = await onCluster(kubectl, cluster.name, (target) => writeData(target, '/shop', 300));
  await untilArchived(kubectl, cluster.name, ({ archivedRevision = 0 }) => archivedRevision >= revision);
  const { items } = await onCluster(kubectl, cluster.name, readData);

  const start = performance.now();
  process.stderr.write(`${await type('check embedded')}check took ${Math.round(performance.now() - start)} ms\n`);
  const lines = await check(cluster);
  expect(lines).toMatchObject({
    node: { result: 'Problem' },
    zone: { result: 'Unknown' },
    data: { result: 'Good', message: expect.stringMatching(/A restore test took \d+ /) },
    namespace: { secrets: expect.arrayContaining(['backup-keys']) },
    kubernetes: { result: 'Note', message: expect.stringContaining('keeps them in this Kubernetes') },
    store: { result: 'Good' },
  });
  expect(await user.type('status embedded')).toMatch(
    new RegExp(`Healthy.*writes stop if node ${NODE_NAME} fails`, 's'),
  );

  const needed = [
    ...(await Promise.all(lines.namespace!.secrets!.map(async (name) => (await kubectl.get('secret', name))!))),
    ...(await kubectl.list('raftsnapshotstores')),
  ];
  await removeNamespace(kubectl);
  await newNamespace(kubectl.namespace);
  for (const { metadata, status: _, ...object } of needed)
    await kubectl.apply(JSON.stringify({ ...object, metadata: { name: metadata.name } }));
  await user.type('restore embedded last moment --into embedded --size 1Gi --yes');
  expect((await until('the data', () => onCluster(kubectl, cluster.name, readData))).items).toEqual(items);
});

/** Limits the writes of a member to its own loop device. Returns what lifts the limit. */
async function slowDisk(cluster: LiveCluster, member: string): Promise<Disposable> {
  const limits = processesOf((await cluster.pod(member))!.metadata.uid).flatMap((pid) => {
    const device = /^\d+ \d+ (7:\d+) /m.exec(readFileSync(`/proc/${pid}/mountinfo`, 'utf8'))?.[1];
    const group = (isVersion2() ? /^0::(.*)/m : /:blkio:(.*)/).exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))![1];
    const limit = (writes: number) =>
      isVersion2()
        ? writeFileSync(`/sys/fs/cgroup${group}/io.max`, `${device} wiops=${writes || 'max'}`)
        : writeFileSync(`/sys/fs/cgroup/blkio${group}/blkio.throttle.write_iops_device`, `${device} ${writes}`);
    return device ? [limit] : [];
  });
  for (const limit of limits) limit(5);
  return { [Symbol.dispose]: () => limits.map((limit) => limit(0)) };
}

async function countSlowSyncs(kubectl: Kubectl, member: string): Promise<number> {
  const path = `/api/v1/namespaces/${kubectl.namespace}/pods/${member}:${ports.metrics}/proxy/metrics`;
  const metrics = await kubectl.run(['get', '--raw', path]);
  const syncs = parseHistograms(metrics, 'etcd_disk_wal_fsync_duration_seconds').get('')!;
  return countSamples(syncs) - syncs.find(([limit]) => limit > 0.05)![1];
}

test.each(engines)(
  '%s: only the member with a slow disk is named, with either right to its metrics',
  async (engine) => {
    await using scene = await begin(`e2e-check-${engine.toLowerCase()}`);
    const { kubectl, create, check } = scene;
    await kubectl.apply(JSON.stringify(sizedStorageClass));
    const cluster = await create(engine, { storage: { size: '1Gi', storageClassName: 'sized' } });
    const { members, leader } = (await cluster.calm(3)).status!;
    const slowed = members!.find(({ name }) => name !== leader)!.name;
    const url = (await cluster.urls())[members!.findIndex(({ name }) => name === leader)]!;
    {
      using _ = await slowDisk(cluster, slowed);
      await until('the writes', () => putAt(cluster, url, 1500));
      // On a fast machine, these writes end before the slow member has synced often.
      await until(
        'slow syncs',
        async () => (await putAt(cluster, url, 10)) && (await countSlowSyncs(kubectl, slowed)) >= 5,
      );
    }
    const expectNamed = ({ disks }: CheckReport['lines']) => {
      expect(disks).toMatchObject({ result: 'Problem', message: expect.stringContaining(slowed) });
      expect(disks!.message.match(/\w+-\d/g)).toEqual([slowed]);
    };
    expectNamed(await check(cluster));
    await until('round trips', async () => (await check(cluster)).network!.result === 'Good');

    const allow = async (role: string, verbs: string, resources: string) => {
      await kubectl.run(['create', 'role', role, `--verb=${verbs}`, `--resource=${resources}`]);
      await kubectl.run(['create', 'rolebinding', role, `--role=${role}`, '--user=ann']);
    };
    await allow('reads', 'get,list', 'raftclusters,pods');
    expect(await until('the role', () => check(cluster, '--as ann'))).toMatchObject({
      member: { result: 'Good' },
      zone: { result: 'Unknown', message: 'you may not list nodes' },
      data: { result: 'Unknown' },
      disks: { result: 'Unknown', message: expect.stringContaining('pods/proxy') },
    });
    await allow('forwards', 'get,create', 'pods/portforward');
    expectNamed(await check(cluster, '--as ann'));
  },
);
