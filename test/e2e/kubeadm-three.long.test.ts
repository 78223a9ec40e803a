/**
 * A real kubeadm with three control plane nodes behind a load balancer goes back in time and loses two of them, as "Kubernetes itself is down" says.
 * @needs go root debian conda tar
 */
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { Site } from '../../hack/kubernetes/kubeadm/site.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { blockOf, goBackTo, KubeadmCluster, type } from './kubeadm-cluster.ts';
import { Judge } from './kubeadm-judge.ts';
import { awaitImage } from './setup.ts';

let site: Site;
let cluster: KubeadmCluster;
let judge: Judge;

beforeAll(async () => {
  site = await Site.start(`kubeadm-three-${process.pid}`, { ephemeral: true, progress: toStderr() });
  cluster = await KubeadmCluster.start(site, [1, 2, 3], await awaitImage());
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

  await expect(type(first!, confirmed)).rejects.toThrow('✗ other members etcd still runs');
  await Promise.all(others.map((machine) => type(machine, blockOf('Three control plane nodes'))));
  await expect(type(first!, restore)).rejects.toThrow('add --others-moved-away');
  await judge.timeRestore('after-rollback', () => type(first!, confirmed));
  for (const machine of others) await type(machine, blockOf('Three control plane nodes', 1));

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

test('one survivor continues alone', async () => {
  const survivor = site.machine(2);
  await site.machine(3).switchOff();
  await type(survivor, blockOf('One survivor'));
  await judge.startPod('on-the-survivor', survivor);
  expect(await judge.listSaved()).toEqual(['good', 'later']);
});
