/** For pages that install Raftsman: a node already has the images that they name, as if it had pulled them. */
import { type Cluster, type StartOptions, startCluster } from '../../hack/kubernetes/cluster.ts';
import { etcdImage } from '../../hack/kubernetes/etcd-image.ts';
import { tagImage } from '../../hack/kubernetes/image-build.ts';
import type { EtcdVersion } from '../../hack/kubernetes/parts.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { version as raftsmanVersion } from '../../src/base/version.ts';
import { defaultVersion } from '../../src/engines/etcd/releases.ts';
import { localName } from './namespace.ts';
import { bringImage, image, imageArchive } from './setup.ts';

/** The registry in the images' names. */
export const registry = 'registry.example.com';

/** Gives a node's images the names that the manual and the chart have for them. */
export async function nameImages(cluster: string): Promise<void> {
  const progress = toStderr();
  for (const name of ['docker.io/library', registry])
    await tagImage(cluster, image, `${name}/raftsman:${raftsmanVersion}`, progress);
  const etcd = await etcdImage(cluster, defaultVersion as EtcdVersion, progress);
  await tagImage(cluster, etcd, `quay.io/coreos/${etcd}`, progress);
}

/** Starts a second Kubernetes, without Raftsman. */
export async function newKubernetes(options: Pick<StartOptions, 'storage' | 'release'> = {}): Promise<Cluster> {
  const progress = toStderr();
  const cluster = await startCluster(`anew-${process.pid}`, { depth: 'node', ephemeral: true, progress, ...options });
  const { name } = cluster;
  try {
    await bringImage(name, imageArchive(localName()));
    await nameImages(name);
    return cluster;
  } catch (error) {
    await cluster.stop();
    throw error;
  }
}
