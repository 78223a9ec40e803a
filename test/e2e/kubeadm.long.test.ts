/**
 * One life of a real kubeadm with one node. Its user types the commands of "Kubernetes itself is down", with the
 * archive of `make standalone`. Each test continues where the one before it has ended.
 * @needs go root debian conda tar
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { newEncryption } from '../../hack/kubernetes/kubeadm/control-plane.ts';
import {
  AUDIT_LOG,
  addPublicNetwork,
  ENCRYPTION_FILE,
  ENCRYPTION_FOLDER,
} from '../../hack/kubernetes/kubeadm/edits-by-hand.ts';
import type { KubeadmMachine } from '../../hack/kubernetes/kubeadm/machine.ts';
import { Site } from '../../hack/kubernetes/kubeadm/site.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { connect } from '../../src/kube/api-connection.ts';
import { createClient } from '../../src/kube/client.ts';
import { configMaps } from '../../src/kube/kinds.ts';
import { until } from '../setup/until.ts';
import { backUpByTimer } from './backup-timer.ts';
import {
  blockOf,
  goBackTo,
  KubeadmCluster,
  printedAfter,
  rehearsal,
  type,
  typeCancelled,
  typeRefused,
} from './kubeadm-cluster.ts';
import { Judge, slowly } from './kubeadm-judge.ts';
import type { Printed } from './kubectl.ts';
import { awaitImage } from './setup.ts';
import { followYourEtcd } from './your-etcd.ts';

let site: Site;
let cluster: KubeadmCluster;
let machine: KubeadmMachine;
let judge: Judge;
const times = { first: '', second: '' };

beforeAll(async () => {
  site = await Site.start(`kubeadm-${process.pid}`, { ephemeral: true, progress: toStderr() });
  cluster = await KubeadmCluster.start(site, [1], await awaitImage(), async (first) => {
    await followYourEtcd(first);
    await backUpByTimer(site, first);
  });
  machine = site.machine(1);
  judge = await Judge.of(cluster);
  await judge.backUp('first');
  times.first = await judge.markTime();
});

afterAll(() => site?.remove());

/**
 * Until `reconnect`, no write reaches the bucket, as in the last seconds before a disaster. Only pods use etcd over a
 * veth.
 */
const cutBackups = () =>
  machine.run(`nft 'table ip cut {
    chain out { type filter hook output priority 0; oifname "veth*" tcp sport 2379 tcp flags & rst == 0 reject with tcp reset; }
  }'`);
const reconnect = () => machine.run('nft delete table ip cut');

/** Types a restore while the machine has an encryption configuration with another key. */
async function expectStaleKeyRefused(command: string): Promise<void> {
  const look = () =>
    machine.run(`pgrep --list-name 'etcd|kube-' || true
      find /etc/kubernetes /var/lib -maxdepth 2 -not -path '/var/lib/*/*' -o -path '/var/lib/etcd/*' | sort`);
  const right = await machine.run(`cat ${ENCRYPTION_FILE}`);
  await machine.run(`cat > ${ENCRYPTION_FILE}`, { input: newEncryption() });
  const before = await look();
  await expect(type(machine, command)).rejects.toThrow(/✗ Secrets .*aescbc:key1.*KUBEADM_FILES_DIFFER/s);
  expect(await look()).toBe(before);
  await machine.run(`cat > ${ENCRYPTION_FILE}`, { input: right });
}

async function writeOften(count: number): Promise<void> {
  const client = createClient(await connect({ kubeconfig: site.kubeconfig }));
  const write = async (name: string, times: number) => {
    const metadata = { name, namespace: 'default' };
    for (let at = 0; at < times; at++)
      await client.apply(configMaps, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { at: String(at) } });
  };
  const writers = Array.from({ length: 10 }, (_, at) => write(`busy-${at}`, count / 10));
  await Promise.all(writers).finally(() => client.close());
}

test('the machine has neither Node.js nor etcdutl, and the rehearsal passes', async () => {
  expect(await machine.run('type -p node etcdutl || true')).toBe('');
  const said = await type(machine, rehearsal);
  expect(said).toMatch(/✓ Secrets .* decrypts all \d+ encrypted objects/);
  expect(said).not.toMatch(/[✗!]/);
  expect(said).toContain(`
    address       ${machine.address}, as the node cp-1
    version       kubeadm and kubelet ${(await machine.run('kubeadm version --output=short')).trim()}
    kubelet       your own flags, as in /etc/default/kubelet. The backup has only its address
    CAs           /etc/kubernetes/pki/{ca,sa,front-proxy-ca,etcd/ca}.*
    files         /etc/kubernetes/audit-policy.yaml
                  ${ENCRYPTION_FOLDER}
                  ${ENCRYPTION_FILE}
    static pods   the manifest of virtual-address
Nothing was changed`);
});

test('a restore refuses the copy of the files that a rehearsal takes', async () => {
  await machine.run('mkdir /root/copy; cp -a /etc/kubernetes/pki /root/copy');
  const command = `${blockOf('A lost folder').trim()} --kubernetes-dir /root/copy`;
  await expect(type(machine, command)).rejects.toThrow('leave out --kubernetes-dir');
});

test('K4: a stale encryption key is refused before any change', () => expectStaleKeyRefused(blockOf('A lost folder')));

test('K3: a deleted data folder comes back, although the empty etcd has been archived since', async () => {
  await judge.backUp('second');
  await cutBackups();
  await judge.startPod('unsaved');
  await machine.run('rm -r /var/lib/etcd/member; pkill --signal KILL --exact etcd');
  await reconnect();
  const countHistories = async () =>
    (await type(machine, 'raftsman archive list --store secrets.yaml')).match(/etcd-backup\.changes\//g)?.length;
  await until('the history of the empty etcd', async () => (await countHistories()) === 2, slowly);

  const kubelet = await machine.run('pgrep --exact kubelet');
  const steps = { stopping: Number.NaN, stopped: Number.NaN };
  const onOutput = (text: string) => {
    if (text.includes('stopping the control plane')) steps.stopping = performance.now();
    if (text.includes('has the restored data')) steps.stopped = performance.now();
  };
  let said = '';
  await judge.timeRestore('after-lost-folder', async () => {
    said = await machine.run(blockOf('A lost folder'), { onOutput });
  });
  expect(said).not.toContain('To undo');
  expect(await type(machine, printedAfter(said, 'Check that backups continue'))).toContain('theirs');
  // It waits neither for the grace period of kube-apiserver, nor for the delay that the kubelet has noted for the
  // crashed etcd.
  expect(steps.stopped - steps.stopping).toBeLessThan(30_000);
  expect(await machine.run('pgrep --exact kubelet')).not.toBe(kubelet);
  await judge.expectPodEnds('unsaved');
  expect(await judge.listSaved()).toEqual(['first', 'second']);
  await judge.backUp('third');
  times.second = await judge.markTime();
});

test('K2: a rollback needs no choice of a history', async () => {
  await judge.startPod('bad');
  await judge.backUp('mistake');
  expect(await typeCancelled(machine, goBackTo(times.first))).toContain('the manifests are back');
  await judge.startPod('after-cancel');
  expect(await judge.listSaved()).toContain('mistake');

  await judge.timeRestore('after-rollback', () => type(machine, goBackTo(times.second)));
  await judge.expectPodEnds('bad');
  expect(await judge.listSaved()).toEqual(['first', 'second', 'third']);
  await judge.backUp('fourth');
});

test('K1: after a second rollback, further back and thousands of writes later, the kubelet still hears of pods', async () => {
  await writeOften(5000);
  await judge.startPod('late');

  await judge.timeRestore('after-second-rollback', () => type(machine, goBackTo(times.first)));
  for (const name of ['late', 'after-rollback', 'after-lost-folder']) await judge.expectPodEnds(name);
  expect(await judge.listSaved()).toEqual(['first']);
  await judge.backUp('fifth');
});

test('the printed command undoes a restore', async () => {
  await judge.startPod('spared');
  const said = await type(machine, goBackTo(times.second));
  expect(await judge.listSaved()).toEqual(['first', 'second', 'third']);

  await judge.timeRestore('after-undo', () => type(machine, /^ {2}(raftsman .*)$/m.exec(said)![1]!));
  expect(await judge.listSaved()).toEqual(['fifth', 'first']);
  expect(await cluster.kubectl.get('pod', 'spared')).toBeDefined();
  await judge.backUp('sixth');
});

test('a full database takes writes again', async () => {
  const quota = '/- --data-dir/a\\    - --quota-backend-bytes=16777216';
  await machine.run(`sed -i '${quota}' /etc/kubernetes/manifests/etcd.yaml`);
  const fill = (at: number) =>
    JSON.stringify({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name: 'large' },
      data: { at: `${at}`.repeat(9e5) },
    });
  let writes = 0;
  const write = () => cluster.kubectl.run(['apply', '--server-side', '-f', '-'], fill(writes++ % 10)).catch(String);
  await until('a full database', async () => (await write()).includes('database space exceeded'));

  await judge.timeRestore('after-full-database', () => type(machine, blockOf('A full database')));
  expect(await judge.listSaved()).toEqual(['fifth', 'first', 'sixth']);
  await judge.backUp('seventh');
});

test('K4: a lost machine comes back from the kept files, with the data of the newest history', async () => {
  await cutBackups();
  await judge.startPod('lost');
  const readPrograms = () =>
    machine.run(`cd /etc/kubernetes/manifests; grep -oE '(- --|mountPath: ).*' {etcd,kube-*}.yaml | sort`);
  const programs = await readPrograms();
  const readConfiguration = async () =>
    parse((await cluster.kubectl.in('kube-system').get('configmap', 'kubeadm-config'))!.data!['ClusterConfiguration']!);
  const configuration = await readConfiguration();
  await cluster.replace(machine);
  // As on Debian, the host name does not tell the kubelet its address.
  await machine.run(`printf '127.0.0.1 localhost\\n127.0.1.1 ${machine.name}\\n' > /etc/hosts`);
  await addPublicNetwork(site, machine);
  const restore = blockOf('A lost machine');

  await machine.run('cp -a kubernetes /etc');
  const refusal = await typeRefused(machine, restore);
  expect(refusal).toContain('its kubelet was never configured');
  await type(machine, printedAfter(refusal, 'Move yours away'));
  expect(await machine.run('cd /etc/kubernetes; ls -d *.conf manifests/* || true')).toBe(
    'manifests/virtual-address.yaml\n',
  );

  await machine.run(`rm -r /etc/kubernetes/* && mkdir /etc/kubernetes/manifests
    cp -a --parents kubernetes/{enc,pki/{ca,sa,front-proxy-ca,etcd/ca}.*} /etc`);
  await expectStaleKeyRefused(restore);
  let init = '';
  await judge.timeRestore('after-lost-machine', async () => {
    const said = await type(machine, restore);
    expect(said.match(/^\d\. .*/gm)).toEqual([
      '1. Put your saved /etc/kubernetes/audit-policy.yaml back. The control plane needs it.',
      '2. Put your saved manifest of the static pod virtual-address into /etc/kubernetes/manifests.',
      expect.stringMatching(/^3\. If the old kubelet had flags of its own/),
      "4. Start the control plane with the backup's configuration:",
    ]);
    await machine.run('cp -a --parents kubernetes/{audit-policy.yaml,manifests/virtual-address.yaml} /etc');
    init = printedAfter(said, 'Start the control plane').trim();
    await type(machine, init);
  });
  expect(await readPrograms()).toBe(programs);
  expect(await machine.run(`cat ${AUDIT_LOG}`)).toContain('after-lost-machine');
  expect((await cluster.kubectl.get('node', machine.name))?.status?.['addresses']).toContainEqual({
    type: 'InternalIP',
    address: machine.address,
  });
  configuration.apiServer = {
    extraArgs: expect.arrayContaining([{ name: 'encryption-provider-config', value: ENCRYPTION_FILE }]),
    extraVolumes: expect.any(Array),
  };
  configuration.etcd.local.extraArgs = [{ name: 'quota-backend-bytes', value: '16777216' }];
  expect(await readConfiguration()).toEqual(configuration);
  await type(machine, init.replace('\n', ' --skip-phases=preflight\n'));
  expect(await readConfiguration()).toEqual(configuration);
  await judge.expectPodEnds('lost');
  expect(await judge.listSaved()).toEqual(['fifth', 'first', 'seventh', 'sixth']);
  await judge.backUp('eighth');
});

test('K6: after a rollback, the RaftSnapshots follow the bucket', async () => {
  const kubectl = cluster.kubectl.in('etcd-backup');
  const create = (kind: string, name: string, spec: object) =>
    kubectl.apply(
      JSON.stringify({
        apiVersion: 'raftsman.dev/v1alpha1',
        kind,
        metadata: { name },
        spec: { clusterName: 'theirs', storeName: 'backups', ...spec },
      }),
    );
  const listArchives = async (): Promise<string[]> => {
    const said = await type(machine, 'raftsman archive list --store secrets.yaml --last 1000 -o json');
    return JSON.parse(said).archives.map(({ key }: { key: string }) => key);
  };
  const keyOf = ({ status }: Printed) => status?.['key'] as string;
  const nextSnapshot = (before?: Printed) =>
    until(
      'a snapshot of the policy',
      async () => {
        const archives = await listArchives();
        const snapshots = await kubectl.list('raftsnapshots', '--selector=raftsman.dev/policy=often');
        return snapshots.find((one) => archives.includes(keyOf(one)) && one.metadata.uid !== before?.metadata.uid);
      },
      slowly,
    );

  await create('RaftSnapshotPolicy', 'often', { schedule: '* * * * *', retention: { last: 1 } });
  const expired = await nextSnapshot();
  const moment = await judge.markTime();
  await create('RaftSnapshot', 'by-hand', {});
  const kept = await nextSnapshot(expired);
  await kubectl.run(['annotate', 'raftsnapshot', kept.metadata.name, 'raftsman.dev/keep-archive=true']);
  await kubectl.run(['wait', 'raftsnapshot', kept.metadata.name, '--for=jsonpath={.status.kept}=true', '--timeout=2m']);
  await until('retention', async () => !(await listArchives()).includes(keyOf(expired)), slowly);
  const byHand = keyOf((await kubectl.get('raftsnapshot', 'by-hand'))!);

  await judge.timeRestore('after-rewound-records', () => type(machine, goBackTo(moment)));

  let seen = {};
  const agrees = async () => {
    const [archives, records] = [await listArchives(), await kubectl.list('raftsnapshots')];
    const health = (await kubectl.get('raftcluster', 'theirs'))?.status?.['health'] as { state: string };
    const keys = records.map(keyOf);
    seen = { archives, keys, health };
    const areEqual = (one: string[], other: string[]) => String(one.toSorted()) === String(other.toSorted());
    const withoutKept = (all: string[]) => all.filter((key) => key !== keyOf(kept));
    return areEqual(withoutKept(archives), withoutKept(keys)) && health.state === 'Healthy';
  };
  await until('one record for each archive, and a healthy cluster', agrees, {
    ...slowly,
    seen: () => JSON.stringify(seen),
  });
  expect(await listArchives()).toContain(keyOf(kept));
  const returned = (await kubectl.list('raftsnapshots')).find((one) => keyOf(one) === byHand);
  expect(returned?.spec).toMatchObject({ deletionPolicy: 'Retain' });
});
