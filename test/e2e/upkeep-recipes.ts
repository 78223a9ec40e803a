/** The manual's recipes for a cluster in use, typed on the cluster, the store and the policy of production.yaml. */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { apiVersion } from '../../src/api/meta.ts';
import type { RaftSnapshotPolicy } from '../../src/api/policy.ts';
import { S3Store } from '../../src/archives/stores/s3/s3.ts';
import { INTERIM } from '../../src/operator/resources/labels.ts';
import type { S3Server } from '../archives/stores/s3/versitygw.ts';
import { startReceiver } from '../operator/heartbeat/receiver.ts';
import { freePort } from '../setup/ports.ts';
import { mainFile } from '../setup/program.ts';
import { patienceMs, until } from '../setup/until.ts';
import { policyWithChanges, untilArchived, watchArchiving } from './archiving.ts';
import { readData, writeData } from './data.ts';
import { condition, type Kubectl } from './kubectl.ts';
import { LiveCluster } from './live-cluster.ts';
import { example, kubeconfig } from './namespace.ts';
import { withoutOperator } from './operator.ts';
import { recipe } from './pages.ts';
import { newPluginUser, type PluginUser } from './plugin-user.ts';
import { asOperator } from './target.ts';
import { localNode } from './theirs/local.ts';

export function testUpkeepRecipes(findProduction: () => { kubectl: Kubectl; bucket: S3Server }): void {
  let kubectl: Kubectl;
  let bucket: S3Server;
  let user: PluginUser;
  let cluster: LiveCluster;

  beforeAll(async () => {
    ({ kubectl, bucket } = findProduction());
    [user, cluster] = await Promise.all([newPluginUser(kubectl), LiveCluster.of(kubectl, 'demo', 'operator')]);
  });
  afterAll(() => cluster.close());

  const type = (block: string) => user.reader.type(block);
  const read = async (name = 'demo') => (await until('the data', () => asOperator(kubectl, name, readData))).items;
  const write = (prefix: string, count: number) =>
    until('the writes', () => asOperator(kubectl, 'demo', (target) => writeData(target, prefix, count)));
  const create = (kind: string, name: string, spec: object) =>
    kubectl.apply(JSON.stringify({ apiVersion, kind, metadata: { name }, spec }));
  const untilTrue = (kind: string, name: string, type: string) =>
    kubectl.untilCondition(kind, name, { type, status: 'True' }, patienceMs);
  const readPolicy = async (name: string) =>
    ((await kubectl.get('raftsnapshotpolicy', name)) as RaftSnapshotPolicy | undefined)?.status ?? {};

  async function withStore<T>(work: (store: S3Store) => Promise<T>): Promise<T> {
    const place = { bucket: bucket.bucket, endpoint: bucket.endpoint, prefix: 'raftsman', forcePathStyle: true };
    const store = new S3Store(place, bucket);
    return work(store).finally(() => store.close());
  }

  /** Resolves to the key of its archive. */
  async function takeSnapshot(name: string, storeName = 'backups'): Promise<string> {
    await create('RaftSnapshot', name, { clusterName: 'demo', storeName, deletionPolicy: 'Delete' });
    return (await untilTrue('raftsnapshot', name, 'Complete')).status!['key'] as string;
  }

  test('a RaftSnapshot is deleted while no operator runs, and the saved store still lists its archive', async () => {
    const key = await takeSnapshot('kept');
    await withoutOperator(() => type(recipe('remove-finalizer').replaceAll('NAME', 'kept')));
    await cluster.calm(3);
    expect(await kubectl.get('raftsnapshot', 'kept')).toBeUndefined();
    await user.reader.type(recipe('save-store'));
    expect(await user.reader.type('stat -c %a store.yaml')).toContain('600');
    await user.type('save-secrets demo --file keys.yaml');
    const verify = `${process.execPath} ${mainFile} archive verify --store store.yaml --keys keys.yaml --key ${key}`;
    expect(await type(verify)).toContain(`${(await read()).length} keys`);
  });

  test('a marked snapshot is deleted with its archive, and the next one succeeds', async () => {
    const key = await takeSnapshot('marked');
    await type(recipe('expire-snapshot').replace('NAME', 'marked'));
    await kubectl.run(['wait', '--for=delete', 'raftsnapshot/marked', '--timeout=2m']);
    expect(await withStore((store) => store.head(key))).toBeUndefined();
    await takeSnapshot('after-marked');
  });

  test('a check of the store finds a deleted archive', async () => {
    const key = await takeSnapshot('vanishes');
    await withStore((store) => store.delete(key));
    await type(recipe('check-store'));
    // Without the annotation, that takes five minutes.
    await kubectl.untilCondition('raftsnapshot', 'vanishes', { type: 'Stored', status: 'False' }, 60_000);
    await kubectl.run(['delete', 'raftsnapshot', 'vanishes']);
  });

  test('a drop of keys is accepted, and a renamed policy takes over the snapshots', async () => {
    // The drop causes an interim snapshot, which does not count for retention.
    const ofPolicy = async (name: string) =>
      (await kubectl.list('raftsnapshots', `--selector=raftsman.dev/policy=${name}`))
        .filter((one) => !one.metadata.annotations?.[INTERIM] && condition(one, 'Complete')?.status === 'True')
        .map((one) => one.metadata.name);
    const policy = { clusterName: 'demo', storeName: 'backups', retention: { last: 2 } };
    await write('/queue', 1_000);
    await create('RaftSnapshotPolicy', 'nightly', { ...policy, schedule: '* * * * *' });
    await until('a snapshot', async () => (await readPolicy('nightly')).lastSuccessfulTime, { everyMs: 1_000 });
    await until('the deletion', () => user.type('connect demo --root -- etcdctl del --prefix /queue/'));
    const [drop] = await until('the drop', async () => (await readPolicy('nightly')).keyDrops, { everyMs: 1_000 });
    await type(recipe('accept-key-drop').replace('2027-01-12T02:00:09Z', drop!.time));
    await until('the end of the hold', async () => !(await readPolicy('nightly')).keyDrops?.length);
    await until('a second scheduled snapshot', async () => (await ofPolicy('nightly')).length > 1, { everyMs: 1_000 });

    await kubectl.run(['delete', 'raftsnapshotpolicy', 'nightly']);
    await create('RaftSnapshotPolicy', 'renamed', { ...policy, retention: { last: 1 }, schedule: '0 0 29 2 *' });
    expect((await ofPolicy('nightly')).length).toBeGreaterThan(1);
    await type(recipe('hand-over-snapshots').replace('OLD', 'nightly').replace('NEW', 'renamed'));
    await until('the retention of the new policy', async () => (await ofPolicy('renamed')).length === 1);
    expect([await ofPolicy('nightly'), await ofPolicy('renamed')]).not.toContainEqual([drop!.snapshotName]);
    await kubectl.run(['delete', 'raftsnapshotpolicy', 'renamed']);
  });

  test('changes on a volume are deleted in a pod, and the last moment still restores', async () => {
    const onVolume = (block: string) =>
      block.replace('store backups', 'store volume').replace('default/demo', `${kubectl.namespace}/demo`);
    await kubectl.apply(example('store-volume.yaml', { 'name: backups': 'name: volume' }));
    const policy = JSON.parse(policyWithChanges('demo', 1, { storeName: 'volume' }));
    await create('RaftSnapshotPolicy', 'volume', policy.spec);
    await untilArchived(kubectl, 'volume');
    const pod = await watchArchiving(kubectl, 'volume');
    await pod.untilStored((await write('/before', 20)).revision);
    await takeSnapshot('on-volume', 'volume');
    await pod.untilStored((await write('/after', 20)).revision).finally(pod.close);
    await kubectl.run(['delete', 'raftsnapshotpolicy', 'volume']);
    await kubectl.run(['wait', '--for=delete', 'pods', '--selector=raftsman.dev/changes=volume', '--timeout=5m']);
    const claim = await kubectl.get('pvc', 'archives');
    const folder = join(dirname(kubeconfig()), 'volumes', claim!.spec!['volumeName'] as string);
    const countChanges = () => globSync('*/*.changes/**/*.*', { cwd: folder }).length;
    const before = countChanges();

    await user.reader.typeTwice(onVolume(recipe('start-pod-on-volume')));
    await type(onVolume(recipe('preview-changes-on-volume')));
    expect(countChanges()).toBe(before);
    await type(onVolume(recipe('delete-changes-on-volume')));
    expect(countChanges()).toBeLessThan(before);

    const source = { moment: { clusterName: 'demo', storeName: 'volume', last: true } };
    const newCluster = { name: 'from-volume', spec: { replicas: 1, storage: { size: '1Gi' } } };
    await create('RaftRestore', 'from-volume', { source, target: { newCluster } });
    await untilTrue('raftrestore', 'from-volume', 'Complete');
    expect(await read('from-volume')).toEqual(await read());
    await kubectl.run(['delete', 'raftcluster/from-volume', 'raftsnapshot/on-volume']);
  });

  test('a paused cluster keeps its pods, and restarts them with their data once it continues', async () => {
    const listPods = async () => (await cluster.pods()).map(({ metadata }) => metadata.uid);
    const [pods, data] = [await listPods(), await read()];
    const untilReplaced = async (old: readonly string[]) => {
      await cluster.until(
        'to have new pods',
        patienceMs,
        async () => !(await listPods()).some((uid) => old.includes(uid)),
      );
      await cluster.calm(3);
    };
    const [byRollout, byAnnotation] = recipe('restart-members').split('\n');
    await user.reader.typeTwice(recipe('pause'));
    await type(byAnnotation!);
    await cluster.untilCondition('Progressing', { reason: 'Paused' }, patienceMs);
    expect(await listPods()).toEqual(pods);
    await type(recipe('pause').replace('true', 'false'));
    await untilReplaced(pods);
    const second = await listPods();
    await type(byRollout!);
    await untilReplaced(second);
    expect(await read()).toEqual(data);
  });

  test('a cluster hibernates, and wakes with its data', async () => {
    const data = await read();
    const [sleep, wake] = recipe('hibernate').split('\n');
    await type(sleep!);
    await cluster.until('to have no pods', patienceMs, async () => (await cluster.pods()).length === 0);
    await type(wake!);
    await cluster.calm(3);
    expect(await read()).toEqual(data);
  });

  test('a member frees its log when it is asked', async () => {
    await write('/log', 10);
    const port = await freePort();
    const said = await type(recipe('free-the-log').replace(' 2381', ` ${port}:2381`).replace(':2381/', `:${port}/`));
    expect(said).toMatch(/"index":\d+/);
  });

  test('a heartbeat is set up', async () => {
    const receiver = await startReceiver(localNode(kubeconfig()).addresses.host);
    try {
      await kubectl.run(['wait', 'raftcluster/demo', '--for=jsonpath={.status.health.state}=Healthy', '--timeout=5m']);
      const block = recipe('add-heartbeat').replace('https://checks.example.com/ping', `${receiver.url}/200`);
      await user.reader.typeTwice(block.replaceAll('nightly', 'demo'));
      expect(receiver.calls.map(({ url }) => url)).toContain('/200/YOUR-ID');
      await kubectl.run(['patch', 'raftsnapshotpolicy/demo', '--type=merge', '--patch={"spec":{"heartbeat":null}}']);
    } finally {
      receiver.close();
    }
  });

  test('a report without the plugin has objects, events and logs, and no Secret', async () => {
    const block = recipe('report-without-plugin');
    await type(block.replaceAll('--namespace shop', `--namespace ${kubectl.namespace}`));
    const texts = block.match(/(?<=> )\S+/g)!.map((file) => readFileSync(join(user.reader.folder, file), 'utf8'));
    const wanted = ['kind: RaftCluster', 'Events:', 'data-demo-0', '[pod/demo-0/', '[pod/raftsman-'];
    expect(texts).toEqual(wanted.map((words) => expect.stringContaining(words)));
    expect(texts.join()).not.toContain(bucket.credentials.secretAccessKey);
  });
}
