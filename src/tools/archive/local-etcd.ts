/** `--local`: finds the address and the certificates of the etcd on this node. */
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { findHostPath, readStaticPods } from './kubeadm/static-pods.ts';
import { KUBERNETES_FOLDER } from './kubeadm-flags.ts';
import type { MembersNamed } from './source-flags.ts';

const USUAL_ADDRESS = 'https://127.0.0.1:2379';
const rancherFolders = { k3s: '/var/lib/rancher/k3s/server', RKE2: '/var/lib/rancher/rke2/server' };

export interface LocalEtcd extends Pick<MembersNamed, 'endpoints' | 'tlsFolder'> {
  /** What has installed it. */
  readonly distribution: string;
}

/** `root`: the folder that stands for `/`. */
export async function findLocalEtcd(root = '/'): Promise<LocalEtcd> {
  try {
    const found = (await findOfKubeadm(root)) ?? (await findOfRancher(root));
    if (found) return found;
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException;
    throw code === 'EACCES' ? new Error(`--local may not read ${path}: run it as root`) : error;
  }
  throw new Error(
    'this machine has no etcd of kubeadm, k3s or RKE2. Run it on a control plane node, or name the members in --endpoints or --into, with --tls-dir',
  );
}

async function findOfKubeadm(root: string): Promise<LocalEtcd | undefined> {
  const { etcd } = await readStaticPods(join(root, KUBERNETES_FOLDER));
  if (etcd === undefined) return undefined;
  const urls = etcd.flags.get('listen-client-urls')?.split(',') ?? [USUAL_ADDRESS];
  const url = urls.find((url) => /\/\/(127\.0\.0\.1|\[::1\]):/.test(url)) ?? urls[0]!;
  const authority = findHostPath(etcd, 'trusted-ca-file');
  return {
    distribution: 'kubeadm',
    endpoints: url.replace('//0.0.0.0:', '//127.0.0.1:').replace('//[::]:', '//[::1]:'),
    tlsFolder: authority && join(root, dirname(authority)),
  };
}

async function findOfRancher(root: string): Promise<LocalEtcd | undefined> {
  for (const [distribution, folder] of Object.entries(rancherFolders)) {
    const tlsFolder = join(root, folder, 'tls/etcd');
    if ((await listNames(tlsFolder)).length === 0) continue;
    // It writes the certificates in any case.
    if ((await listNames(join(root, folder, 'db'))).includes('etcd'))
      return { distribution, endpoints: USUAL_ADDRESS, tlsFolder };
    throw new Error(
      `this server of ${distribution} runs no etcd: it keeps its data in SQLite, or in an external database. Raftsman reads only etcd, which k3s starts with --cluster-init`,
    );
  }
  return undefined;
}

const listNames = (folder: string): Promise<string[]> =>
  readdir(folder).catch((error) => (error.code === 'ENOENT' ? [] : Promise.reject(error)));
