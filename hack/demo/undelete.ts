/**
 * The demo's second story, only on its own Kubernetes: a namespace is deleted, and comes back. It throws if something
 * is wrong.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Kubectl } from '../../test/e2e/kubectl.ts';
import { deleteShop, openShop, readShop } from '../../test/e2e/shop.ts';
import type { Cluster } from '../kubernetes/cluster.ts';
import { run } from '../kubernetes/command.ts';
import { CONTROL_PLANE, readStorageAccess } from '../kubernetes/storage-access.ts';

export const shopName = 'shop';

/** The words after `kubectl raftsman`. */
export const undeleteWords = ['undelete', CONTROL_PLANE, `namespace/${shopName}`];

/**
 * `kubectl`: in the namespace for the RaftCluster that describes this Kubernetes. Resolves to the number of objects
 * that came back.
 */
export async function deleteAndUndelete(
  { name, kubeconfig }: Pick<Cluster, 'name' | 'kubeconfig'>,
  kubectl: Kubectl,
  image: string,
): Promise<number> {
  const shop = kubectl.in(shopName);
  await kubectl.apply(readStorageAccess(name).manifest);
  // An earlier demo has left its shop.
  if (await shop.get('namespace', shopName)) await deleteShop(shop);
  const before = await openShop(shop, image);
  await deleteShop(shop);
  const flags = [`--kubeconfig=${kubeconfig}`, `--namespace=${kubectl.namespace}`, '--yes'];
  await run(join(import.meta.dirname, '../../bin/raftsman'), [...undeleteWords, ...flags]);
  const after = await readShop(shop);
  if (!isDeepStrictEqual(after, before))
    throw new Error(`${shopName} was ${JSON.stringify(before)}, and came back as ${JSON.stringify(after)}`);
  return Object.keys(after.uids).length;
}
