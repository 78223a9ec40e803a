/** A newcomer's machine: a Debian from debootstrap, with only the packages that the README lists, and a clone. */
import { copyFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { getCACertificates } from 'node:tls';
import { run } from '../../../hack/kubernetes/command.ts';
import { unpackDebian } from '../../../hack/kubernetes/debian.ts';
import { debianMirror } from '../../../hack/kubernetes/debian-mirror.ts';
import { lockFile, stateRoot } from '../../../hack/kubernetes/places.ts';
import { silent } from '../../../hack/kubernetes/progress.ts';
import { commitWorkTree } from '../release/clone.ts';

/** The CAs that the host trusts. */
const AUTHORITIES = '/usr/local/share/ca-certificates/host.crt';

/**
 * `chroot` would not do, since a process that enters a cluster's mount namespace gets that namespace's root. The
 * folders after the first argument stay those of the host.
 */
const ENTER = `root=$0 shared=$1; shift
mount --bind "$root" "$root"
for folder in $shared; do mkdir -p "$folder" "$root$folder"; mount --rbind "$folder" "$root$folder"; done
cd "$root"; pivot_root . mnt; umount -l /mnt
exec "$@"`;

/** Runs a script of the shell in the clone. */
export async function runInDebian(folder: string, user: 'root' | 'newcomer', script: string): Promise<string> {
  // Clusters share the host's addresses, so they also share its records and locks.
  const shared = ['/proc', '/sys', '/dev', stateRoot(), join(lockFile('addresses'), '..')];
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => /_proxy$|^DEBIAN_MIRROR$/i.test(name))),
    PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin',
    DEBIAN_FRONTEND: 'noninteractive',
    npm_config_registry: (await run('npm', ['config', 'get', 'registry'])).trim(),
    NODE_EXTRA_CA_CERTS: AUTHORITIES,
    MAMBA_SSL_VERIFY: AUTHORITIES,
  };
  const command = ['runuser', '-u', user, '--', 'sh', '-ec', `cd /srv/raftsman; ${script}`];
  return run('unshare', ['--mount', 'sh', '-ec', ENTER, folder, shared.join(' '), ...command], { env });
}

export const installPackages = (folder: string, packages: string): Promise<string> =>
  runInDebian(
    folder,
    'root',
    `apt-get install -qy --no-install-recommends -o Dpkg::Options::=--force-unsafe-io ${packages}`,
  );

export async function makeBareDebian(folder: string, suite: string): Promise<void> {
  const tools = await unpackDebian('debootstrap', silent);
  const flags = ['--variant=minbase', `--keyring=${tools}/usr/share/keyrings/debian-archive-keyring.gpg`];
  const env = { ...process.env, DEBOOTSTRAP_DIR: `${tools}/usr/share/debootstrap` };
  // If debootstrap is killed, its mounts must not stay below a folder that the test deletes.
  await run('unshare', ['--mount', `${tools}/usr/sbin/debootstrap`, ...flags, suite, folder, debianMirror()], { env });
  // The way to the registries is that of the host.
  mkdirSync(join(folder, AUTHORITIES, '..'), { recursive: true });
  writeFileSync(join(folder, AUTHORITIES), [...getCACertificates(), ...getCACertificates('system')].join('\n'));
  writeFileSync(join(folder, 'etc/apt/apt.conf.d/host'), `Acquire::https::CaInfo "${AUTHORITIES}";\n`);
  copyFileSync('/etc/hosts', join(folder, 'etc/hosts'));
  cpSync(await commitWorkTree(), join(folder, 'srv/raftsman'), { recursive: true });
  await runInDebian(folder, 'root', 'chmod 755 /; useradd --create-home newcomer; chown -R newcomer: .');
}
