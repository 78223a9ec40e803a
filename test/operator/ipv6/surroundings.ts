/** Runs a test program without IPv4, not even 127.0.0.1, as on a Kubernetes that has only IPv6. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { newFolder } from '../../setup/folder.ts';
import { here } from './pods.ts';

/** Mounts, network devices and processes belong to the namespaces, and disappear with their first process. */
const apart = ['--mount', '--propagation', 'private', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];

/** Names of pods are written to /etc/hosts, and there is no DNS server. */
const prepare = `
set -e
mount -t tmpfs tmpfs /run
echo '::1 localhost' > "$0/hosts"
: > "$0/resolv.conf"
mount --bind "$0/hosts" /etc/hosts
mount --bind "$0/resolv.conf" /etc/resolv.conf
ip link set lo up
ip addr del 127.0.0.1/8 dev lo
ip link add br0 type bridge mcast_snooping 0
ip addr add ${here}/64 dev br0 nodad
ip link set br0 up
exec "$@"
`;

/** Resolves to the exit status and the output. */
export async function runWithoutIPv4(
  program: string,
  ...args: string[]
): Promise<{ code: number | null; output: string }> {
  const folder = newFolder();
  const words = [process.execPath, '--disable-warning=ExperimentalWarning', program, ...args];
  const child = spawn('unshare', [...apart, 'sh', '-c', prepare, folder, ...words], {
    // Clusters of the machine cannot be seen from there. With the usual folder, they would be taken for dead and
    // removed.
    env: { ...process.env, NODE_OPTIONS: '', RAFTSMAN_KUBERNETES_STATE: join(folder, 'state') },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  try {
    const [code] = (await once(child, 'close')) as [number | null];
    return { code, output };
  } finally {
    child.kill('SIGKILL');
    await rm(folder, { recursive: true, force: true });
  }
}
