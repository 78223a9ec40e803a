import { etcdImage } from '../../hack/kubernetes/etcd-image.ts';
import type { EtcdVersion } from '../../hack/kubernetes/parts.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { localName } from './namespace.ts';

/** Loads images of these etcds into this worker's node. By itself, it has only the newest. */
export async function bringEtcd(versions: readonly EtcdVersion[]): Promise<void> {
  for (const version of versions) await etcdImage(localName(), version, toStderr());
}
