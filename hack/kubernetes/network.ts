import { isIPv6 } from 'node:net';
import type { Addresses } from './addresses.ts';
import { run } from './command.ts';
import { runInside, type Sandbox } from './sandbox.ts';

/**
 * Connects the cluster's network namespace to the host with a veth pair, and routes all addresses of the cluster over
 * it. So the API server, services and pods can be reached from the host. The host's own network does not change.
 */
export async function connect(sandbox: Sandbox, addresses: Addresses): Promise<void> {
  const { link, host, node, dns, whole, onLink } = addresses;
  if (isIPv6(node)) await runInside(sandbox, ['sh', '-c', 'echo 1 > /proc/sys/net/ipv6/conf/all/forwarding']);
  // An existing link of this name belongs to a cluster that is being removed.
  await run('ip', ['link', 'delete', link]).catch(() => {});
  await run('ip', ['link', 'add', link, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', String(sandbox.pid)]);
  await Promise.all([
    run('ip', ['-batch', '-'], {
      input: [
        `addr add ${host}${onLink} dev ${link}`,
        `link set ${link} up`,
        `route replace ${whole} via ${node}`,
        '',
      ].join('\n'),
    }),
    runInside(sandbox, ['ip', '-batch', '-'], {
      input: [
        `addr add ${node}${onLink} dev eth0`,
        `addr add ${dns}${onLink} dev eth0`,
        'link set eth0 up',
        `route replace default via ${host}`,
        '',
      ].join('\n'),
    }),
  ]);
}
