/** Makes the images that kubeadm asks for, from the programs in the cache. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseLdd } from '../base-image.ts';
import { run } from '../command.ts';
import { debianEnvironment } from '../debian.ts';
import { etcdArchive, etcdImageName } from '../etcd-image.ts';
import { cachedImage, type ImageFile, PAUSE_IMAGE, pauseArchive, writeImage } from '../images.ts';
import { guestProxy } from '../node.ts';
import { versions } from '../parts.ts';
import { cacheRoot } from '../places.ts';
import type { Progress } from '../progress.ts';
import { systemPath } from '../sandbox.ts';
import { kubernetesVersion, type Supplies } from './supplies.ts';

/** The fields of kubeadm's ClusterConfiguration that name the images. No registry has them. */
export const imageSettings = {
  kubernetesVersion: `v${kubernetesVersion}`,
  imageRepository: 'local.raftsman.dev',
  etcd: { local: { imageTag: `${versions.etcd}-0` } },
} as const;

export interface KubeadmImage {
  /** The name under which kubeadm looks for it. */
  readonly wanted: string;
  readonly archive: string;
  /** The name in the archive. */
  readonly name: string;
}

type Part = 'kube-apiserver' | 'kube-controller-manager' | 'kube-scheduler' | 'kube-proxy' | 'coredns';

const script = (path: string, file: string): ImageFile => ({ path, from: join(import.meta.dirname, file) });

/** Debian's nft, with the linker and the libraries that it loads. conda-forge's Kubernetes needs only the linker. */
async function nftFiles(debian: string): Promise<ImageFile[]> {
  const nft = join(debian, 'usr/sbin/nft');
  const linker = process.arch === 'arm64' ? '/lib/ld-linux-aarch64.so.1' : '/lib64/ld-linux-x86-64.so.2';
  const { LD_LIBRARY_PATH } = debianEnvironment(debian);
  const listed = await run(linker, ['--library-path', LD_LIBRARY_PATH, '--list', nft]);
  return [
    { path: '/usr/sbin/nft', from: nft },
    ...parseLdd(listed).map((from) => ({ path: from.replace(debian, ''), from })),
  ];
}

async function filesOf(part: Part, { debian, programs }: Supplies): Promise<ImageFile[]> {
  const from = await programs.path(part);
  const busybox = { path: '/busybox', from: join(debian, 'bin/busybox') };
  const start = `/usr/local/bin/${part}`;
  const system = await nftFiles(debian);
  if (part === 'coredns') return [busybox, { path: '/coredns', from }, script(start, 'coredns.sh')];
  if (part !== 'kube-proxy') return [...system.filter(({ path }) => path.includes('/ld-linux')), { path: start, from }];
  const config = { ...guestProxy, clientConnection: { kubeconfig: '/var/lib/kube-proxy/kubeconfig.conf' } };
  const own = [
    { path: '/kube-proxy', from },
    { path: '/kube-proxy.yaml', text: JSON.stringify(config) },
  ];
  return [busybox, ...system, ...own, script(start, 'kube-proxy.sh')];
}

/** The programs have their versions in their paths, but the scripts have not. */
function keyOf(name: string, files: readonly ImageFile[]): string {
  const hash = createHash('sha256').update(name);
  for (const file of files)
    hash.update('from' in file && file.from.endsWith('.sh') ? readFileSync(file.from) : JSON.stringify(file));
  return hash.digest('hex').slice(0, 12);
}

async function imageOf(wanted: string, supplies: Supplies, progress: Progress): Promise<KubeadmImage> {
  const part = /\/([^/]+):/.exec(wanted)![1] as Part | 'etcd' | 'pause';
  if (part === 'pause') return { wanted, archive: await pauseArchive(supplies.debian), name: PAUSE_IMAGE };
  if (part === 'etcd') {
    const name = `docker.io/library/${etcdImageName(versions.etcd)}`;
    return { wanted, archive: await etcdArchive(versions.etcd, progress), name };
  }
  const files = await filesOf(part, supplies);
  const archive = join(cacheRoot(), 'images', `kubeadm-${part}-${keyOf(wanted, files)}.tar`);
  const config = { Entrypoint: [`/usr/local/bin/${part}`], Env: [`PATH=${systemPath}`] };
  await cachedImage(archive, () => writeImage(archive, wanted, files, config));
  return { wanted, archive, name: wanted };
}

export async function controlPlaneImages(supplies: Supplies, progress: Progress): Promise<KubeadmImage[]> {
  const config = JSON.stringify({
    apiVersion: 'kubeadm.k8s.io/v1beta4',
    kind: 'ClusterConfiguration',
    ...imageSettings,
  });
  // kubeadm opens the file by its name, which works for a pipe, but not for the socket that Node gives to a child.
  const list = 'cat | "$0" config images list --config=/dev/stdin';
  const names = (await run('sh', ['-c', list, supplies.kubeadm], { input: config })).trim().split('\n');
  const images: KubeadmImage[] = [];
  for (const wanted of names) images.push(await imageOf(wanted, supplies, progress));
  return images;
}
