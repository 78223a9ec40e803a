/** Prepares the shell for the time after the demo: programs on the PATH, and the settings for kubectl and etcdctl. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connect } from 'node:tls';
import { secretNames } from '../../src/operator/resources/tls/certificates.ts';
import type { Kubectl } from '../../test/e2e/kubectl.ts';
import type { Cluster } from '../kubernetes/cluster.ts';

/**
 * Writes a file for the shell, and returns its path. This machine cannot resolve the cluster's DNS names. So the
 * certificate of `raftCluster` also gets the address of its Service.
 */
export async function writeEnvironment(
  { kubeconfig }: Cluster,
  kubectl: Kubectl,
  raftCluster: string,
  programs: readonly string[],
): Promise<string> {
  const service = (await kubectl.get('service', `${raftCluster}-client`)) as unknown as { spec: { clusterIP: string } };
  const host = service.spec.clusterIP;
  const patch = JSON.stringify({ spec: { tls: { extraNames: [host] } } });
  await kubectl.run(['patch', 'raftcluster', raftCluster, '--type=merge', `--patch=${patch}`]);
  const secret = await kubectl.get('secret', secretNames.client(raftCluster));
  const file = (name: string) => Buffer.from(secret?.data?.[name] ?? '', 'base64');
  const tls = { ca: file('ca.crt'), cert: file('tls.crt'), key: file('tls.key') };
  await kubectl.until('members to show a certificate with their address', 60_000, () => accepts(host, tls));

  const folder = dirname(kubeconfig);
  const certificates = join(folder, 'client');
  mkdirSync(certificates, { recursive: true });
  for (const name of ['ca.crt', 'tls.crt', 'tls.key'])
    writeFileSync(join(certificates, name), file(name), { mode: 0o600 });
  const folders = [...programs].map((program) => dirname(program));
  const environment = join(folder, 'env');
  writeFileSync(
    environment,
    `export KUBECONFIG='${kubeconfig}'
export PATH='${[...new Set(folders)].join(':')}':"$PATH"
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS='https://${host}:2379'
export ETCDCTL_CACERT='${certificates}/ca.crt' ETCDCTL_CERT='${certificates}/tls.crt' ETCDCTL_KEY='${certificates}/tls.key'
`,
  );
  return environment;
}

/** Whether a TLS client that checks the address can connect. */
function accepts(host: string, tls: { ca: Buffer; cert: Buffer; key: Buffer }): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port: 2379, ...tls }, () => {
      resolve(socket.authorized);
      socket.destroy();
    });
    socket.on('error', () => resolve(false)).setTimeout(2_000, () => socket.destroy());
    socket.on('close', () => resolve(false));
  });
}
