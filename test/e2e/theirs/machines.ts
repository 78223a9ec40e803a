/** Starts three members of etcd outside of Kubernetes, with certificates. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { newFolder } from '../../setup/folder.ts';
import { freePorts } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import { localNode, type Theirs, trusting, writePair } from './local.ts';

export async function startMachines(kubeconfig: string): Promise<Theirs> {
  // Pods reach the host at this address, like any other machine.
  const address = localNode(kubeconfig).addresses.host;
  const etcd = await tool('etcd');
  const folder = newFolder();
  const ports = await freePorts(9);
  const authority = newAuthority('machines');
  writeFileSync(join(folder, 'ca.crt'), authority.certificate);
  writePair(folder, 'member', authority, { commonName: 'member', hosts: [address] });
  const client = writePair(folder, 'client', authority, { commonName: 'client' });
  const machines = [1, 2, 3].map((n, at) => {
    const [clients, peers, metrics] = ports.slice(3 * at, 3 * at + 3);
    return { name: `machine${n}`, clients, peer: `http://127.0.0.1:${peers}`, metrics: `http://127.0.0.1:${metrics}` };
  });
  const cluster = machines.map(({ name, peer }) => `${name}=${peer}`).join();
  const children = machines.map(({ name, clients, peer, metrics }): ChildProcess => {
    const url = `https://${address}:${clients}`;
    const flags = {
      name,
      'data-dir': join(folder, name),
      'listen-client-urls': url,
      'advertise-client-urls': url,
      'listen-peer-urls': peer,
      'initial-advertise-peer-urls': peer,
      'initial-cluster': cluster,
      'listen-metrics-urls': metrics,
      'cert-file': join(folder, 'member.crt'),
      'key-file': join(folder, 'member.key'),
      'trusted-ca-file': join(folder, 'ca.crt'),
      'client-cert-auth': 'true',
    };
    const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
    return spawn(etcd, args, { stdio: 'ignore' });
  });
  const stop = async () => {
    await Promise.all(children.map(async (child) => child.exitCode === null && child.kill() && once(child, 'exit')));
    rmSync(folder, { recursive: true, force: true });
  };
  const ready = async () => {
    const answers = machines.map(({ metrics }) =>
      fetch(`${metrics}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    return (await Promise.all(answers)).every(Boolean);
  };
  await until('three machines with etcd', ready, { withinMs: 60_000 }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return {
    files: ['ca.crt', 'client.crt', 'client.key'].map((name) => join(folder, name)),
    target: { url: `https://${address}:${machines[0]!.clients}`, ...trusting(authority, client) },
    places: Object.fromEntries(machines.map(({ clients }, at) => [`MACHINE${at + 1}:2379`, `${address}:${clients}`])),
    stop,
  };
}
