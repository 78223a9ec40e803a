/**
 * Lets pods and the host reach the storage of a local Kubernetes, as kubeadm does: at the node's address, with a client
 * certificate. Without a certificate, every user of this machine could become the cluster's administrator.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { CLUSTER_CREDENTIALS } from '../../src/api/external.ts';
import { apiVersion } from '../../src/api/meta.ts';
import type { Addresses } from './addresses.ts';
import { issue, newAuthority } from './certificates.ts';
import { Failure } from './failure.ts';
import { clusterFolder, inside } from './places.ts';

/** Tests run etcds of their own at the node's port 2379. */
const PORT = 12379;
const FOLDER = 'storage-access';

/** The name of the RaftCluster in `StorageAccess.manifest`. */
export const CONTROL_PLANE = 'control-plane';

export interface StorageAccess {
  readonly engine: 'Etcd' | 'Embedded';
  readonly url: string;
  /** The folder with a client's ca.crt, tls.crt and tls.key. */
  readonly tlsFolder: string;
  /** A RaftCluster that describes the storage and allows putting back, and its Secret. */
  readonly manifest: string;
}

export interface PreparedAccess {
  readonly url: string;
  /** With these, the storage asks its clients for a certificate. Both engines take the same flags. */
  readonly storageFlags: readonly string[];
  /** With these, kube-apiserver shows one. */
  readonly apiServerFlags: readonly string[];
}

/** Issues the certificates. */
export function prepareStorageAccess(
  folder: string,
  { node }: Addresses,
  engine: StorageAccess['engine'],
): PreparedAccess {
  const url = `https://${isIPv6(node) ? `[${node}]` : node}:${PORT}`;
  const authority = newAuthority('storage-ca');
  const server = issue(authority, { commonName: 'storage', hosts: [node] });
  const client = issue(authority, { commonName: 'raftsman' });
  const files = {
    'ca.crt': authority.certificate,
    'server.crt': server.certificate,
    'server.key': server.key,
    'tls.crt': client.certificate,
    'tls.key': client.key,
    'storage.json': JSON.stringify({ engine, url }),
  };
  mkdirSync(join(folder, FOLDER), { mode: 0o700 });
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, FOLDER, name), text, { mode: 0o600 });
  const tls = `${inside.state}/${FOLDER}`;
  return {
    url,
    storageFlags: [
      `--advertise-client-urls=${url}`,
      '--client-cert-auth=true',
      `--trusted-ca-file=${tls}/ca.crt`,
      `--cert-file=${tls}/server.crt`,
      `--key-file=${tls}/server.key`,
    ],
    apiServerFlags: [`--etcd-cafile=${tls}/ca.crt`, `--etcd-certfile=${tls}/tls.crt`, `--etcd-keyfile=${tls}/tls.key`],
  };
}

export function readStorageAccess(cluster: string): StorageAccess {
  const tlsFolder = join(clusterFolder(cluster), FOLDER);
  if (!existsSync(tlsFolder))
    throw new Failure(
      'NO_CLUSTER',
      `pods cannot reach the storage of cluster ${cluster}: run make down, and try again`,
    );
  const read = (file: string) => readFileSync(join(tlsFolder, file), 'utf8');
  const { engine, url } = JSON.parse(read('storage.json')) as Pick<StorageAccess, 'engine' | 'url'>;
  const secretName = `${CONTROL_PLANE}-access`;
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: secretName, labels: { [CLUSTER_CREDENTIALS]: 'true' } },
    stringData: Object.fromEntries(['ca.crt', 'tls.crt', 'tls.key'].map((file) => [file, read(file)])),
  };
  const raftCluster = {
    apiVersion,
    kind: 'RaftCluster',
    metadata: { name: CONTROL_PLANE },
    spec: { external: { engine, endpoints: [url], secretNames: [secretName], allowPutBack: true } },
  };
  const manifest = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [secret, raftCluster] });
  return { engine, url, tlsFolder, manifest };
}
