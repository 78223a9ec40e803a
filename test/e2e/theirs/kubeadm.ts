/** Runs etcd as kubeadm does: in a pod at the node's own address, with kubeadm's flags, labels and certificates. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { newAuthority } from '../../../hack/kubernetes/certificates.ts';
import { NODE_NAME } from '../../../hack/kubernetes/credentials.ts';
import { etcdImageName } from '../../../hack/kubernetes/etcd-image.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { freePorts } from '../../setup/ports.ts';
import { until } from '../../setup/until.ts';
import type { Kubectl } from '../kubectl.ts';
import type { Target } from '../target.ts';
import { localNode, type Theirs, trusting, writePair } from './local.ts';

const pki = '/etc/kubernetes/pki';
export const DATA = '/var/lib/etcd';
const podName = `etcd-${NODE_NAME}`;

/** `folder`: the name of a new folder below /tmp of the node. */
export async function startKubeadmEtcd(
  kubectl: Kubectl,
  folder: string,
): Promise<Theirs & Required<Pick<Theirs, 'places'>>> {
  const node = localNode(kubectl.kubeconfig!);
  const address = node.addresses.node;
  const own = join(node.folder, 'tmp', folder);
  const etcd = join(own, 'pki/etcd');
  const authority = newAuthority('etcd-ca');
  const hosts = [NODE_NAME, 'localhost', address, '127.0.0.1'];
  for (const name of ['server', 'peer']) writePair(etcd, name, authority, { commonName: NODE_NAME, hosts });
  const client = writePair(etcd, 'healthcheck-client', authority, { commonName: 'kube-etcd-healthcheck-client' });
  writeFileSync(join(etcd, 'ca.crt'), authority.certificate);
  mkdirSync(join(own, 'data'), { recursive: true, mode: 0o700 });
  const url = `https://${address}:2379`;
  const system = kubectl.in('kube-system');
  await system.apply(JSON.stringify(podOf(address, url, `/tmp/${folder}`)));
  await system.run(['wait', '--for=condition=Ready', `pod/${podName}`, '--timeout=120s']);
  return {
    target: { url, ...trusting(authority, client) },
    places: {
      [pki]: join(own, 'pki'),
      '/etc/kubernetes/admin.conf': '$KUBECONFIG',
      // The data folder of the machine that replaces the lost one.
      [DATA]: join(own, 'anew'),
      DATA_DIR: join(own, 'anew'),
      NAME: NODE_NAME,
      ADDRESS: address,
      MEMBERS: `${NODE_NAME}=https://${address}:2380`,
    },
    async stop() {
      await system.run(['delete', 'pod', podName, '--grace-period=1']);
      rmSync(own, { recursive: true, force: true });
    },
  };
}

/** Runs `work` with an etcd on the data of a folder. */
export async function onData<T>(folder: string, work: (target: Target) => Promise<T>): Promise<T> {
  const [clients, peers] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`) as [string, string];
  const urls = [`--listen-client-urls=${clients}`, `--advertise-client-urls=${clients}`, `--listen-peer-urls=${peers}`];
  const child = spawn(await tool('etcd'), [`--name=${NODE_NAME}`, `--data-dir=${folder}`, ...urls], {
    stdio: 'ignore',
  });
  try {
    const serves = () =>
      fetch(`${clients}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      );
    await until('etcd over the restored folder', serves, { withinMs: 60_000 });
    return await work({ url: clients });
  } finally {
    if (child.exitCode === null && child.kill()) await once(child, 'exit');
  }
}

function podOf(address: string, url: string, folder: string): object {
  const peer = `https://${address}:2380`;
  const path = (name: string, mountPath: string, where: string) => ({
    mount: { name, mountPath },
    volume: { name, hostPath: { path: where, type: 'Directory' } },
  });
  const paths = [path('etcd-data', DATA, `${folder}/data`), path('etcd-certs', `${pki}/etcd`, `${folder}/pki/etcd`)];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: podName,
      labels: { component: 'etcd', tier: 'control-plane' },
      annotations: { 'kubeadm.kubernetes.io/etcd.advertise-client-urls': url },
    },
    spec: {
      hostNetwork: true,
      priorityClassName: 'system-node-critical',
      containers: [
        {
          name: 'etcd',
          image: etcdImageName(versions.etcd),
          command: [
            'etcd',
            `--advertise-client-urls=${url}`,
            `--cert-file=${pki}/etcd/server.crt`,
            '--client-cert-auth=true',
            `--data-dir=${DATA}`,
            '--feature-gates=InitialCorruptCheck=true',
            `--initial-advertise-peer-urls=${peer}`,
            `--initial-cluster=${NODE_NAME}=${peer}`,
            `--key-file=${pki}/etcd/server.key`,
            // kubeadm also listens at 127.0.0.1. Here, the etcd of the node's own Kubernetes has that address.
            `--listen-client-urls=${url}`,
            `--listen-metrics-urls=http://127.0.0.1:2381`,
            `--listen-peer-urls=${peer}`,
            `--name=${NODE_NAME}`,
            `--peer-cert-file=${pki}/etcd/peer.crt`,
            '--peer-client-cert-auth=true',
            `--peer-key-file=${pki}/etcd/peer.key`,
            `--peer-trusted-ca-file=${pki}/etcd/ca.crt`,
            '--snapshot-count=10000',
            `--trusted-ca-file=${pki}/etcd/ca.crt`,
            '--watch-progress-notify-interval=5s',
          ],
          readinessProbe: { httpGet: { host: '127.0.0.1', path: '/readyz', port: 2381 }, periodSeconds: 1 },
          volumeMounts: paths.map(({ mount }) => mount),
        },
      ],
      volumes: paths.map(({ volume }) => volume),
    },
  };
}
