/** Writes the disk of a new machine: a small Debian with containerd, kubeadm, the kubelet and kubectl. */
import { randomBytes } from 'node:crypto';
import { chmodSync, copyFileSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { run } from '../command.ts';
import { guestKubelet } from '../node.ts';
import { cachedInside } from '../places.ts';
import { kubernetesVersion, type Supplies } from './supplies.ts';

export const KUBELET_SERVICE = '/usr/lib/kubelet-service';

interface Identity {
  readonly name: string;
  readonly address: string;
  readonly gateway: string;
  readonly cgroup: string;
}

const settingsOf = ({ name, address, gateway, cgroup }: Identity): Record<string, string> => ({
  'etc/hostname': name,
  'etc/hosts': `127.0.0.1 localhost\n${address} ${name}`,
  'etc/machine-id': randomBytes(16).toString('hex'),
  'etc/passwd': 'root:x:0:0:root:/root:/bin/bash',
  'etc/group': 'root:x:0:',
  // CoreDNS needs a server to forward to. None answers there.
  'etc/resolv.conf': `nameserver ${gateway}`,
  // These override kubeadm's file, so that any configuration of kubeadm works, also the one from a backup.
  'etc/kubelet.conf.d/guest.conf': JSON.stringify(guestKubelet(cgroup, Number(kubernetesVersion.split('.')[1]))),
});

export async function writeDisk(root: string, identity: Identity, supplies: Supplies): Promise<void> {
  const { debian, programs, kubeadm } = supplies;
  mkdirSync(dirname(root), { recursive: true });
  await run('cp', ['--archive', '--reflink=auto', debian, root]);
  for (const folder of ['mnt', 'opt', 'usr/local/bin', 'etc/kubelet.conf.d', 'etc/kubernetes/manifests'])
    mkdirSync(join(root, folder), { recursive: true });
  chmodSync(join(root, 'tmp'), 0o1777);
  for (const [path, text] of Object.entries(settingsOf(identity))) writeFileSync(join(root, path), `${text}\n`);
  rmSync(join(root, 'var/run'), { recursive: true });
  symlinkSync('/run', join(root, 'var/run'));
  symlinkSync(cachedInside(kubeadm), join(root, 'usr/bin/kubeadm'));
  for (const name of ['kubelet', 'kubectl'] as const) symlinkSync(programs.inside(name), join(root, 'usr/bin', name));
  for (const [script, path] of Object.entries({
    'systemctl.sh': '/usr/bin/systemctl',
    'kubelet.sh': KUBELET_SERVICE,
  })) {
    copyFileSync(join(import.meta.dirname, script), join(root, path));
    chmodSync(join(root, path), 0o755);
  }
}
