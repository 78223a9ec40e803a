/**
 * A network without IPv4. Each pod has its own network namespace and address, and can be found by its name, as in a
 * cluster.
 */
import { execFileSync } from 'node:child_process';
import { appendFileSync } from 'node:fs';
import type { PodNetwork } from '../resources/stand-in-node.ts';

/** The address of this process: see surroundings.ts. */
export const here = 'fd00:6::1';

const ip = (where: readonly string[], ...commands: string[]): void =>
  void execFileSync('ip', [...where, '-batch', '-'], { input: `${commands.join('\n')}\n` });

export function podNetwork(): PodNetwork {
  const places = new Map<string, string>();
  return {
    join(pod, namespace) {
      const number = (places.size + 2).toString(16);
      const [place, address] = [`pod${number}`, `fd00:6::${number}`];
      places.set(pod, place);
      ip(
        [],
        `netns add ${place}`,
        `link add veth${number} type veth peer name eth0 netns ${place}`,
        `link set veth${number} master br0 up`,
      );
      ip(
        ['-netns', place],
        // Like all pods, it has 127.0.0.1. Without that, Go's programs would use 0.0.0.0 for IPv4 only.
        'link set lo up',
        `addr add ${address}/64 dev eth0 nodad`,
        'link set eth0 up',
      );
      const cluster = pod.replace(/-\d+$/, '');
      appendFileSync('/etc/hosts', `${address} ${pod}.${cluster}-peers.${namespace}.svc\n`);
      return address;
    },
    command: (pod) => ['nsenter', `--net=/run/netns/${places.get(pod)}`],
  };
}
