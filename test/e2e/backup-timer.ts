/** Types "Without the operator" on a control plane node, and restores from the timer's snapshot. */
import { join } from 'node:path';
import { expect } from '@jest/globals';
import type { KubeadmMachine } from '../../hack/kubernetes/kubeadm/machine.ts';
import type { Site } from '../../hack/kubernetes/kubeadm/site.ts';
import { blockOf, describeBucket, rehearsal, type } from './kubeadm-cluster.ts';
import { recipe } from './pages.ts';

export async function backUpByTimer(site: Site, machine: KubeadmMachine): Promise<void> {
  const kubectl = (words: string) => type(machine, `${recipe('kubeconfig-of-node')}kubectl ${words}`);
  const save = (name: string) => kubectl(`create configmap ${name} --from-literal=of=${name}`);
  await machine.copyIn(join(import.meta.dirname, '../../examples'), '/root/examples');
  // The machine has no systemd, so the test starts the service's command itself, as bare as systemd would.
  await machine.run('mkdir -p /etc/systemd/system');
  const setUp = recipe('back-up-by-timer').replace(/^systemctl .*\n/m, '');
  const night = `cd /; env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin $(sed -n s/^ExecStart=//p /etc/systemd/system/back-up-etcd.service)`;

  await type(machine, recipe('describe-store-for-timer'));
  // The operator's backups come later, and must not meet these.
  for (const [from, to] of Object.entries({ ...describeBucket(site), 'prefix: demo': 'prefix: timer' }))
    await machine.run(`sed -i 's|${from}|${to}|' secrets.yaml`);
  const secrets = await machine.run('cat secrets.yaml');
  await type(machine, recipe('describe-store-for-timer'));
  expect(await machine.run('cat secrets.yaml')).toBe(secrets);
  await type(machine, setUp);
  expect(await machine.run('stat --format=%a secrets.yaml')).toBe('600\n');
  await save('before-the-night');
  await type(machine, night);
  await save('after-the-night');

  await machine.run('head -n -5 secrets.yaml > without-key.yaml');
  await expect(type(machine, rehearsal.replace('secrets.yaml', 'without-key.yaml'))).rejects.toThrow(/ARCHIVE_KEY/);
  expect(await type(machine, rehearsal)).toMatch(/✓ Secrets.*Nothing was changed/s);
  // With the page's very words, the flow's next restore would count as a repetition of this one.
  await type(machine, blockOf('A lost folder').replace('secrets.yaml', './secrets.yaml'));
  await save('after-the-restore');
  const found = await kubectl("get configmaps -o jsonpath='{.items[*].data.of}'");
  expect(found).toBe('after-the-restore before-the-night');
  await machine.run('rm -r secrets.yaml without-key.yaml examples');
}
