/**
 * Follows the pages about an existing etcd, up to a look at the restored data. The commands come unchanged from the
 * pages, and the etcds run as described there.
 */
import { writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { s3, s3Address } from '../../hack/kubernetes/s3.ts';
import { methods } from '../../src/etcd/methods.ts';
import { patientClient } from '../etcd/client.ts';
import { mainFile } from '../setup/program.ts';
import { differences, readData, type Written, writeData } from './data.ts';
import { bringEtcd } from './etcd-images.ts';
import { operatorMetrics } from './install.ts';
import { condition, type Kubectl } from './kubectl.ts';
import { anywhere, kubeconfig, newNamespace, removeNamespace } from './namespace.ts';
import { commandsOf, manifestOn, pageOf, Reader, recipe } from './pages.ts';
import { newPluginUser } from './plugin-user.ts';
import { onCluster, type Target } from './target.ts';
import { installBitnami, installKamaji } from './theirs/charts.ts';
import { DATA, onData, startKubeadmEtcd } from './theirs/kubeadm.ts';
import { localNode, type Theirs } from './theirs/local.ts';
import { startMachines } from './theirs/machines.ts';

const common = 'docs/external/README.md';
const patienceMs = 600_000;

// The version of etcd in the charts.
beforeAll(() => bringEtcd(['3.5.37']), patienceMs);

/** Runs `work` for a reader who has told the operator where `theirs` is, as the page says. */
async function withReader(theirs: Theirs, page: string, work: (reader: Reader) => Promise<void>): Promise<void> {
  const program = `${process.execPath} ${mainFile}`;
  const places = {
    ...theirs.places,
    'raftsman archive': `${program} archive`,
    'raftsman connect': `${program} connect`,
  };
  const reader = await Reader.of(kubeconfig(), places, theirs.files);
  try {
    const heading = /(?<=^## ).*Tell Raftsman where.*/m.exec(pageOf(page))![0];
    for (const block of commandsOf(pageOf(page), heading)) await reader.typeTwice(block);
    await work(reader);
  } finally {
    reader.leave();
    await theirs.stop?.();
  }
}

/** Takes the first snapshot, restores it, and looks at the restored data. */
async function restore(reader: Reader, kubectl: Kubectl, written: Written): Promise<void> {
  await reader.follow(common, 'Check the connection');
  for (const block of commandsOf(pageOf(common), 'A snapshot every night')) await reader.typeTwice(block);
  const cluster = await kubectl.get('raftcluster', 'theirs');
  expect(cluster?.status?.['lastSnapshot']).toMatchObject({ name: expect.stringMatching(/^theirs-nightly-\d+$/) });
  await reader.follow(common, 'A restore');
  const restored = await onCluster(kubectl, 'restored', readData);
  expect(differences(written.expected, restored.items)).toEqual([]);
  const seen = await reader.follow(common, 'Look at the restored data');
  expect(seen.split('\n').filter((line) => written.expected.has(line))).toHaveLength(20);
}

/** Changes the policy so that it verifies archives by a restore, and waits for a result. */
async function prove(kubectl: Kubectl, { expected }: Written): Promise<void> {
  const verification = { mode: 'Restore', expect: [{ prefix: '', atLeast: expected.size }] };
  const patch = JSON.stringify({ spec: { verification } });
  await kubectl.run(['patch', 'raftsnapshotpolicy', 'theirs-nightly', '--type=merge', '-p', patch]);
  await kubectl.until(
    'a proof',
    patienceMs,
    async () => {
      const policy = await kubectl.get('raftsnapshotpolicy', 'theirs-nightly');
      return (policy?.status?.['verification'] as { lastTime?: string } | undefined)?.lastTime !== undefined;
    },
    () => kubectl.run(['describe', 'raftsnapshots']),
  );
}

async function kubeadm(): Promise<void> {
  const page = 'docs/external/kubeadm.md';
  const kubectl = anywhere().in('etcd-backup');
  const theirs = await startKubeadmEtcd(kubectl, 'kubeadm');
  const written = await writeData(theirs.target, '/registry/configmaps/shop', 200);
  await withReader(theirs, page, async (reader) => {
    await restore(reader, kubectl, written);
    await reader.type(recipe('renew-kubeadm-secret'));
    const { labels } = (await kubectl.get('secret', 'etcd-access'))!.metadata;
    expect(labels).toEqual({ 'raftsman.dev/cluster-credentials': 'true' });
    await saveStore(join(reader.folder, 'secrets.yaml'));
    await reader.follow('docs/recover/control-plane.md', 'An etcd that runs as a service');
    const anew = await onData(theirs.places[DATA]!, readData);
    expect(differences(written.expected, anew.items)).toEqual([]);
  });
  await removeNamespace(kubectl);
}

async function chart(): Promise<void> {
  const page = 'docs/external/README.md#a-helm-chart';
  const kubectl = await newNamespace('shop');
  const theirs = await installBitnami(kubectl);
  const written = await writeData(theirs.target, 'orders', 200);
  await theirs.turnUsersOn();
  await withReader(theirs, page, async (reader) => {
    await restore(reader, kubectl, written);
    await prove(kubectl, written);
    await reader.type(recipe('remove-restored'));
    await move(reader, kubectl, { ...theirs.target, user: { name: 'root', password: theirs.password } }, written);
  });
  await removeNamespace(kubectl);
}

/**
 * The clients of an etcd with users and without TLS keep their address. Then that cluster grows, and loses its
 * majority.
 */
async function move(reader: Reader, kubectl: Kubectl, old: Target, { expected }: Written): Promise<void> {
  const page = 'docs/external/moving.md';
  writeFileSync(join(reader.folder, 'move.yaml'), `${manifestOn(page)}        tls: {mode: Disabled}\n`);
  const [givePassword] = commandsOf(pageOf(page), 'Keeping the address');
  const staying = patientClient({ endpoints: [old.url], user: old.user });
  const key = Buffer.from('lock');
  try {
    await staying.range({ key });
    await reader.type(givePassword!);
    await reader.follow(page, 'The pause');
    await reader.type(recipe('stop-old-etcd'));
    await reader.type(recipe('move-service'));
    await expect(staying.put({ key }, { deadlineMs: 5_000 })).rejects.toThrow();
  } finally {
    staying.close();
  }
  expect(condition(await kubectl.get('raftrestore', 'moved'), 'Complete')?.status).toBe('True');
  const expectAllData = async () => {
    const { url, close } = await kubectl.forward('service/my-etcd', 2379);
    const { items } = await readData({ url, user: old.user }).finally(close);
    expect(differences(expected, items)).toEqual([]);
  };
  const untilServing = (members: string) =>
    kubectl.run(['wait', 'raftcluster/moved', `--for=jsonpath={.status.membersReady}=${members}`, '--timeout=5m']);
  await expectAllData();

  // A learner of etcd signs no user in.
  await kubectl.run(['scale', 'raftcluster', 'moved', '--replicas=5']);
  await untilServing('5/5');
  for (const member of ['moved-0', 'moved-1', 'moved-2']) {
    await kubectl.run(['delete', 'persistentvolumeclaim', `data-${member}`, '--wait=false']);
  }
  await kubectl.run(['delete', 'pod', 'moved-0', 'moved-1', 'moved-2']);
  await recoverAsAsked(kubectl, 'moved');
  await untilServing('5/5');
  await expectAllData();
}

async function recoverAsAsked(kubectl: Kubectl, clusterName: string): Promise<void> {
  const recovery = { apiVersion: 'raftsman.dev/v1alpha1', kind: 'RaftRecovery', metadata: { name: 'tonight' } };
  await kubectl.apply(JSON.stringify({ ...recovery, spec: { clusterName } }));
  await kubectl.until(
    'the recovery',
    300_000,
    async () => {
      const found = await kubectl.get('raftrecovery', 'tonight');
      const { acknowledge, startTime } = found?.status ?? {};
      if (acknowledge && !startTime)
        await kubectl.apply(JSON.stringify({ ...recovery, spec: { clusterName, acknowledge } }));
      return condition(found, 'Complete')?.status === 'True';
    },
    () => kubectl.run(['describe', 'raftrecovery,raftcluster']),
  );
}

async function kamaji(): Promise<void> {
  const page = 'docs/external/README.md#kamaji';
  const kubectl = await newNamespace('kamaji-etcd');
  const theirs = await installKamaji(kubectl);
  const written = await writeData(theirs.target, '/tenant-a/registry/configmaps', 200);
  await withReader(theirs, page, async (reader) => {
    await restore(reader, kubectl, written);
    // Soon after the deletion, the policy takes another snapshot.
    const { name } = (await kubectl.get('raftcluster', 'theirs'))!.status!['lastSnapshot'] as { name: string };
    const client = patientClient({ endpoints: [theirs.target.url], tls: theirs.target.tls });
    await client.deleteRange({ key: Buffer.from('/tenant-a/'), rangeEnd: Buffer.from('/tenant-a0') });
    client.close();
    const user = await newPluginUser(kubectl);
    const putBack = () => user.type(`restore theirs snapshot ${name} --prefix /tenant-a/ --yes`);
    await expect(putBack()).rejects.toThrow('allowPutBack');
    await reader.type(recipe('allow-put-back'));
    await putBack();
    expect(differences(written.expected, (await readData(theirs.target)).items)).toEqual([]);
  });
  await removeNamespace(kubectl);
}

async function machines(): Promise<void> {
  const page = 'docs/external/README.md#machines';
  const kubectl = anywhere().in('machines');
  const theirs = await startMachines(kubeconfig());
  const { tls, url } = theirs.target;
  const written = await writeData(theirs.target, 'machines', 1000, 2000);
  const client = patientClient({ endpoints: [url], tls: tls! });
  await client.compact(written.revision).finally(() => client.close());
  await withReader(theirs, page, async (reader) => {
    await reader.follow(common, 'Defragmentation');
    await notOnSunday(kubectl);
    await restore(reader, kubectl, written);
    await defragmented(kubectl);
    const sizes = (await operatorMetrics(kubectl)).filter((line) =>
      /^raftsman_member_database_size_bytes\{namespace="machines",raftcluster="theirs"/.test(line),
    );
    expect(sizes).toHaveLength(3);
    await reader.type(recipe('remove-restored'));
    await movePrefix(reader, kubectl, theirs.target);
    await kubectl.run(['delete', 'raftcluster', 'theirs']);
    expect(differences(written.expected, (await readData(theirs.target)).items)).toEqual([]);
  });
  await removeNamespace(kubectl);
}

/** Clients go on writing after the restore. The pause brings only what they have done below their prefix. */
async function movePrefix(reader: Reader, kubectl: Kubectl, old: Target): Promise<void> {
  const page = 'docs/external/moving.md';
  const client = patientClient({ endpoints: [old.url], tls: old.tls });
  const put = (key: string, value: string, lease?: string) =>
    client.put({ key: Buffer.from(key), value: Buffer.from(value), lease });
  const read = async (target: Target) =>
    (await readData(target, ['/', '0'])).items.map(({ key, value }) => `${key}=${Buffer.from(value, 'hex')}`);
  try {
    for (const key of ['/apisix/same', '/apisix/changed', '/apisix/deleted', '/other']) await put(key, 'old');
    writeFileSync(join(reader.folder, 'move.yaml'), manifestOn(page));
    await reader.type(commandsOf(pageOf(page), 'The pause')[0]!);
    for (const key of ['/apisix/changed', '/apisix/created', '/other']) await put(key, 'new');
    await put('/apisix/leased', 'new', (await client.call(methods.leaseGrant, { ID: '0', TTL: 600 })).ID);
    await client.deleteRange({ key: Buffer.from('/apisix/deleted') });
    const before = await read(old);

    await reader.type('mkdir old; cp ca.crt old; cp client.crt old/tls.crt; cp client.key old/tls.key');
    const began = performance.now();
    const copy = () => reader.type(recipe('move-prefix').replace('OLD_URL', old.url).replace('OLD_TLS', 'old'));
    await copy();
    process.stderr.write(`the pause for one prefix: ${((performance.now() - began) / 1000).toFixed(1)} s\n`);
    expect(await onCluster(kubectl, 'moved', read)).toEqual([
      '/apisix/changed=new',
      '/apisix/created=new',
      '/apisix/same=old',
      '/other=old',
    ]);
    expect(await copy()).toContain('There is nothing to write');
    expect(await read(old)).toEqual(before);
    await onCluster(kubectl, 'moved', (target) => writeData(target, '/apisix', 10));
    await client.deleteRange({ key: Buffer.from('/'), rangeEnd: Buffer.from('0') });
  } finally {
    client.close();
  }
}

/** The policy compacts now instead of on Sunday, and even if it frees only little space. */
async function notOnSunday(kubectl: Kubectl): Promise<void> {
  const spec = { schedule: '* * * * *', defragment: { freeRatioPercent: 1, minReclaimBytes: 1 } };
  await kubectl.run(['patch', 'raftcompactionpolicy', 'theirs-weekly', '--type=merge', '-p', JSON.stringify({ spec })]);
}

async function defragmented(kubectl: Kubectl): Promise<void> {
  const done = await kubectl.until(
    'a defragmentation',
    150_000,
    async () => (await kubectl.list('raftcompactions')).find((one) => condition(one, 'Complete')?.status === 'True'),
    () => kubectl.run(['describe', 'raftcompactions']),
  );
  const members = done.status?.['members'] as readonly { readonly name: string; readonly result: string }[];
  expect(members.map(({ name, result }) => `${name} ${result}`).sort()).toEqual(
    [1, 2, 3].map((n) => `machine${n} Defragmented`),
  );
}

/** The reader's store with its Secret, at the address that it has outside of the Kubernetes. */
function saveStore(file: string): Promise<void> {
  const address = `${s3Address(localNode(kubeconfig()).addresses)}:${s3.port}`;
  return writeFile(file, pageOf('examples/store-s3.yaml').replace('s3.s3.svc:7070', address));
}

test.concurrent(
  'kubeadm: the etcd of its static pods, and an archive of it in a new control plane',
  kubeadm,
  patienceMs,
);
test.concurrent('a chart’s StatefulSet, with root’s password under the chart’s own key, and its clients move', chart);
test.concurrent('Kamaji: two Secrets, users without passwords, and a tenant that is put back', kamaji, patienceMs);
test.concurrent(
  'three machines: also their metrics, a defragmentation of one after the other, and one prefix moves',
  machines,
  patienceMs,
);
