/**
 * A real kubeadm with three control plane nodes and two networks goes back in time and loses two of them, as
 * "Kubernetes itself is down" says.
 * @needs go root debian conda tar
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { addPublicNetwork } from '../../hack/kubernetes/kubeadm/edits-by-hand.ts';
import { Site } from '../../hack/kubernetes/kubeadm/site.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import {
  blockOf,
  goBackTo,
  KubeadmCluster,
  printedAfter,
  type,
  typeCancelled,
  typeRefused,
} from './kubeadm-cluster.ts';
import { Judge } from './kubeadm-judge.ts';
import { recipe } from './pages.ts';
import { awaitImage } from './setup.ts';

let site: Site;
let cluster: KubeadmCluster;
let judge: Judge;

beforeAll(async () => {
  site = await Site.start(`kubeadm-three-${process.pid}`, { ephemeral: true, progress: toStderr() });
  cluster = await KubeadmCluster.start(site, [1, 2, 3], await awaitImage());
  for (const machine of cluster.machines) await addPublicNetwork(site, machine);
  judge = await Judge.of(cluster);
});

afterAll(() => site?.remove());

test('a rollback waits until the other members are out of the way, and then they join again', async () => {
  const [first, ...others] = cluster.machines;
  await judge.backUp('good');
  const restore = goBackTo(await judge.markTime());
  const confirmed = restore.replace('--yes', '--others-moved-away --yes');
  for (const machine of cluster.machines) await judge.startPod(`bad-${machine.name}`, machine);
  await judge.backUp('mistake');

  const refusal = await typeRefused(first!, confirmed);
  expect(refusal).toContain('✗ other members etcd still runs');
  const moveAway = printedAfter(refusal, 'To stop another node');
  expect(moveAway).toBe(recipe('move-control-plane-away'));
  await Promise.all(others.map((machine) => type(machine, moveAway)));
  await expect(type(first!, restore)).rejects.toThrow('add --others-moved-away');

  const moveBack = printedAfter(await typeCancelled(first!, confirmed), 'Kubernetes needs them back');
  await Promise.all(others.map((machine) => type(machine, moveBack)));
  await judge.startPod('after-cancel', others[0]);
  expect(await judge.listSaved()).toEqual(['good', 'mistake']);

  await Promise.all(others.map((machine) => type(machine, moveAway)));
  let said = '';
  await judge.timeRestore('after-rollback', async () => {
    said = await type(first!, confirmed);
  });
  for (const machine of others) {
    const join = printedAfter(said, `On ${machine.address}:`);
    expect(join).toBe(recipe('join-control-plane-again').replaceAll('ADDRESS', machine.address));
    await type(machine, join);
    expect(await machine.run('cat /etc/kubernetes/manifests/etcd.yaml')).toContain(
      `peer-urls=https://${machine.address}:`,
    );
  }

  for (const machine of cluster.machines) {
    await judge.startPod(`new-${machine.name}`, machine);
    await judge.expectPodEnds(`bad-${machine.name}`, machine);
  }
  expect(await judge.listSaved()).toEqual(['good']);
});

test('backups continue, although etcd has a new cluster ID', () => judge.backUp('later'));

test('the joined members are a majority without the restored one', async () => {
  await site.machine(1).switchOff();
  await judge.startPod('without-the-first', site.machine(2));
});

test('a new machine takes the place of the lost one', async () => {
  const [lost, other] = [site.machine(1), site.machine(2)];
  await cluster.replace(lost);
  const said = await other.run(recipe('remove-control-plane-node').replaceAll('NODE', lost.name));
  await lost.run('cp -a --parents kubernetes/enc /etc');
  await type(lost, /^kubeadm join .*/m.exec(said)![0]);
  await lost.run(
    `kubectl --kubeconfig=/etc/kubernetes/admin.conf taint node ${lost.name} node-role.kubernetes.io/control-plane-`,
  );
  await judge.startPod('on-the-new-one', lost);
  expect(
    await other.run(
      'raftsman archive save --endpoints https://127.0.0.1:2379 --tls-dir /etc/kubernetes/pki/etcd now.snap >&2; raftsman archive inspect now.snap | grep -c 2380',
    ),
  ).toBe('3\n');
  await lost.switchOff();
});

test('one survivor continues alone', async () => {
  const survivor = site.machine(2);
  await site.machine(3).switchOff();
  await type(survivor, blockOf('One survivor'));
  await judge.startPod('on-the-survivor', survivor);
  expect(await judge.listSaved()).toEqual(['good', 'later']);
});
