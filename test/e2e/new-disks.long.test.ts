/**
 * Members get new disks under a writer and a watcher that know only the Service. Prints how long the writer has waited.
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { NODE_NAME } from '../../hack/kubernetes/credentials.ts';
import { etcdArchive } from '../../hack/kubernetes/etcd-image.ts';
import { FurtherNode, furtherTaint, placeVolume } from '../../hack/kubernetes/further-nodes.ts';
import { versions } from '../../hack/kubernetes/parts.ts';
import { silent } from '../../hack/kubernetes/progress.ts';
import { storageClass } from '../../hack/kubernetes/storage.ts';
import { findCondition } from '../../src/api/conditions.ts';
import { apiVersion } from '../../src/api/meta.ts';
import { memberSelector } from '../../src/operator/resources/labels.ts';
import { patienceMs } from '../setup/until.ts';
import { policyWithChanges } from './archiving.ts';
import type { Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, localName, newNamespace, removeNamespace } from './namespace.ts';
import { commandsOf, pageOf, recipe } from './pages.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { pinnedEngine } from './released.ts';
import { expectData, runRestore, writeBatch } from './restoring.ts';
import { underClients } from './service-clients.ts';
import { imageArchive } from './setup.ts';

const changeStorage = recipe('change-storage');
const moveMember = commandsOf(pageOf('docs/run/disks.md'), 'New disks')[1]!;
const engines = ['Embedded', 'Etcd'];
let kubectl: Kubectl;
let user: PluginUser;

beforeAll(async () => {
  kubectl = await newNamespace('e2e-new-disks');
  user = await newPluginUser(kubectl);
  await kubectl.apply(example('store-s3.yaml'));
  const byHand = { provisioner: 'kubernetes.io/no-provisioner', volumeBindingMode: 'WaitForFirstConsumer' };
  for (const name of ['fast', 'empty', 'of-nodes', 'scarce', 'strict', 'plenty', 'crowded'])
    await kubectl.apply(JSON.stringify({ ...storageClass, metadata: { name }, ...(name !== 'fast' && byHand) }));
}, patienceMs);

afterAll(async () => {
  user?.reader.leave();
  await removeNamespace(kubectl);
}, patienceMs);

async function create(name: string, type: string, replicas: number, more = {}) {
  const spec = { replicas, engine: pinnedEngine(type), storage: { size: '1Gi' }, ...more };
  await kubectl.apply(JSON.stringify({ apiVersion, kind: 'RaftCluster', metadata: { name }, spec }));
  const cluster = await LiveCluster.of(kubectl, name);
  await cluster.calm(replicas);
  const remove = async () => {
    await cluster.close();
    await kubectl.run(['delete', 'raftcluster', name, '--cascade=foreground']);
  };
  return Object.assign(cluster, { [Symbol.asyncDispose]: remove });
}

const paste = ({ name }: LiveCluster, block: string) =>
  user.reader.type(`PATH=$PWD/bin:$PATH\n${block.replaceAll('demo', name)}`);
const readDiskIds = async (cluster: LiveCluster) => (await cluster.disks()).map(({ metadata }) => metadata.uid);

/** The extra member and its disk are gone too. */
async function untilDisks(cluster: LiveCluster, count: number, wanted = 'fast 900Mi'): Promise<void> {
  await cluster.until(`to have ${count} disks of ${wanted}`, 600_000, async () => {
    const disks = await cluster.disks();
    return (
      disks.length === count &&
      disks.every(({ spec, status }) => `${spec.storageClassName} ${status?.capacity?.['storage']}` === wanted)
    );
  });
  await cluster.calm(count);
}

async function followAdvice(cluster: LiveCluster, reason: string, message: RegExp): Promise<void> {
  const { status } = await cluster.untilCondition('Stalled', { reason, message }, patienceMs);
  await paste(cluster, /kubectl annotate .*/.exec(findCondition(status?.conditions, 'Stalled')!.message)![0]);
}

test.each([1, 3])('clusters of %i change class and size after a snapshot, and clients miss nothing', async (size) => {
  const tell = async (type: string) => {
    await using cluster = await create(`${type.toLowerCase()}${size}`, type, size);
    await kubectl.apply(policyWithChanges(cluster.name, 10));
    const waitMs = await underClients(cluster, async () => {
      await paste(cluster, changeStorage);
      await cluster.untilCondition(
        'Progressing',
        { reason: 'ReplaceMember', message: /still on old disks/ },
        patienceMs,
      );
      const shown = await user.type(`status ${cluster.name}`);
      expect(shown).toMatch(/old\s+disk/);
      await untilDisks(cluster, size);
    });
    expect(await kubectl.run(['get', 'raftsnapshots'])).toMatch(
      new RegExp(`^${cluster.name}-before-\\w+ +\\w+ +True`, 'm'),
    );
    await kubectl.run(['delete', 'raftsnapshotpolicy', `--field-selector=spec.clusterName=${cluster.name}`]);
    process.stderr.write(`${type}, ${size}: the longest write took ${waitMs} ms\n`);
  };
  await Promise.all(engines.map(tell));
});

test('a wrong class or size costs no disk; after a restore and under a quota, the printed commands continue', async () => {
  await using cluster = await create('careful', 'Embedded', 3);
  const disks = await readDiskIds(cluster);
  await underClients(cluster, async () => {
    for (const [storage, reason, message] of [
      [{ size: '20Mi' }, 'DiskTooSmall', /needs 40\d\.\d MiB/],
      [{ size: '1Gi', storageClassName: 'fats' }, 'StorageClassNotFound', /"fats"/],
      [{ storageClassName: 'empty' }, 'NoExtraMember', /"empty" has made no volume/],
    ] as const) {
      await cluster.edit({ storage });
      await cluster.untilCondition('Stalled', { reason, message }, patienceMs);
    }
    await cluster.edit({ storage: { storageClassName: null } });
    await untilDisks(cluster, 3, 'standard 1Gi');
  });
  expect(await readDiskIds(cluster)).toEqual(disks);

  const wanted = await writeBatch(cluster, 'a');
  await writeBatch(cluster, 'b');
  expect(await runRestore(cluster, 'back', wanted.source)).toMatchObject({ reason: 'Succeeded' });
  const claims = (await kubectl.list('pvc')).length;
  await kubectl.run(['create', 'quota', 'full', `--hard=persistentvolumeclaims=${claims}`]);
  try {
    await expect(user.type('replace careful 1')).rejects.toThrow(/status\.keptAside/);
    await followAdvice(cluster, 'DataKeptAside', /give up the undo/);
    await followAdvice(cluster, 'NoExtraMember', /exceeded quota/);
    await cluster.until(
      'to lose the old disk',
      patienceMs,
      async () => !(await readDiskIds(cluster)).includes(disks[1]!),
    );
    await expectData(cluster, wanted);
  } finally {
    await kubectl.run(['delete', 'quota', 'full']);
  }
  expect(await readDiskIds(cluster)).toEqual([disks[0], expect.any(String), disks[2]]);
});

async function offerVolume(node: string, name: string, storageClassName = 'of-nodes'): Promise<void> {
  await placeVolume(localName(), node, { namespace: kubectl.namespace, name, size: '1Gi' });
  const patch = JSON.stringify({ spec: { claimRef: null, storageClassName } });
  await kubectl.run(['patch', 'pv', `${kubectl.namespace}-${name}`, '--type=merge', `--patch=${patch}`]);
}

test('in three zones, members move to the one spare node or to the empty zone, and a new class leaves one in each', async () => {
  const images = [imageArchive(localName()), await etcdArchive(versions.etcd, silent)];
  const nodes = await Promise.all(([2, 3, 4] as const).map((number) => FurtherNode.start(localName(), number, images)));
  const first = nodes.map(({ name }) => name);
  const last = [NODE_NAME, ...first.slice(1)];
  const zone = 'topology.kubernetes.io/zone';
  const membersOf = async (cluster: LiveCluster) => (await cluster.calm(3)).status!.members!;
  const expectSpread = async (cluster: LiveCluster, storageClassName: string) => {
    await untilDisks(cluster, 3, `${storageClassName} 1Gi`);
    expect((await membersOf(cluster)).map(({ node }) => node).sort()).toEqual(last);
  };
  const offer = (type: string, on: readonly string[]) =>
    Promise.all(on.map((node, at) => offerVolume(node, `${type}-${node}-${at}`, type)));
  const createOnNodes = async (name: string, type: string, rules = {}, on = first) => {
    await offer(name, on);
    const podTemplate = { tolerations: [{ ...furtherTaint, operator: 'Exists' }], ...rules };
    return create(name, type, 3, { storage: { size: '1Gi', storageClassName: name }, podTemplate });
  };
  const move = async (cluster: LiveCluster, spare: readonly string[]) => {
    await offer(cluster.name, spare);
    const { name } = (await membersOf(cluster)).find(({ node }) => node === first[0])!;
    await paste(cluster, moveMember.replace('NODE', first[0]!).replace('demo-0', name));
    await expectSpread(cluster, cluster.name);
  };
  try {
    for (const [at, node] of [...first, NODE_NAME].entries())
      await kubectl.run(['label', 'node', node, `${zone}=z${at % 3}`]);
    {
      await using crowded = await createOnNodes('crowded', 'Etcd', {}, [NODE_NAME, ...first.slice(0, 2)]);
      // The member's own node stays open, and has a volume for it.
      await offer('crowded', [...first, ...first].reverse());
      const { name } = (await membersOf(crowded)).find(({ node }) => node === first[0])!;
      await underClients(crowded, async () => {
        expect(await user.type(`replace crowded ${name}`)).toContain('crowded-3');
        await expectSpread(crowded, 'crowded');
      });
    }
    const apart = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: memberSelector('strict') } };
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } };
    const both = await Promise.all([
      createOnNodes('scarce', 'Embedded'),
      createOnNodes('strict', 'Etcd', { affinity }),
    ]);
    await using scarce = both[0];
    await using strict = both[1];
    await Promise.all([
      // The spare node has volumes for two, but takes only one member.
      underClients(strict, () => move(strict, [NODE_NAME, NODE_NAME])),
      underClients(scarce, async () => {
        await move(scarce, [NODE_NAME]);
        await offer('plenty', [...last, ...last, ...last]);
        await scarce.edit({ storage: { storageClassName: 'plenty' } });
        await expectSpread(scarce, 'plenty');
      }),
    ]);
  } finally {
    await Promise.all(nodes.map((node) => node.remove()));
    await kubectl.run(['label', 'node', NODE_NAME, `${zone}-`]);
  }
});

test('a member leaves a cordoned node with local disks, and only once', async () => {
  const node = await FurtherNode.start(localName(), 2, [imageArchive(localName())]);
  try {
    for (const name of ['a', 'b']) await offerVolume(node.name, name);
    await using cluster = await create('moving', 'Embedded', 1, {
      storage: { size: '1Gi', storageClassName: 'of-nodes' },
      podTemplate: { tolerations: [{ ...furtherTaint, operator: 'Exists' }] },
    });
    for (const name of ['c', 'd']) await offerVolume(NODE_NAME, name);
    await underClients(cluster, async () => {
      expect(await paste(cluster, moveMember.replace('NODE', node.name))).toContain(
        `moving-0 serves from a new disk, on node ${NODE_NAME}`,
      );
      await untilDisks(cluster, 1, 'of-nodes 1Gi');
    });
    // The annotation is still there, as GitOps would keep it.
    expect((await cluster.calm(1)).metadata.annotations).toHaveProperty(['raftsman.dev/replace-moving-0']);
  } finally {
    await node.remove();
  }
});
