/** Asks a member which Kubernetes it holds. */
import { identifyKubernetes, type KubernetesTraits } from '../archives/kubernetes/kubernetes-traits.ts';
import { formatLandmark, usualPrefixes } from '../archives/kubernetes/object-keys.ts';
import { EtcdClient } from '../etcd/client.ts';
import { rangeOf } from './count-keys.ts';
import type { Endpoint } from './engine.ts';

const deadlineMs = 2_000;

/**
 * Only below the usual prefixes. Undefined if the member does not tell in time, or may not: the archives have the
 * answer too.
 */
export async function readKubernetes(
  { url, tls = {}, user }: Endpoint,
  signal: AbortSignal,
): Promise<KubernetesTraits | undefined> {
  const client = new EtcdClient({ endpoints: [url], tls, user });
  const options = { signal, deadlineMs };
  try {
    let [id, hasDeployments]: [string | undefined, boolean] = [undefined, false];
    for (const prefix of usualPrefixes) {
      const [namespace] = (await client.range(rangeOf({ key: formatLandmark(prefix) }), options)).kvs;
      const { count } = await client.range(
        { ...rangeOf({ prefix: `${prefix}deployments/` }), countOnly: true },
        options,
      );
      id ??= namespace && identifyKubernetes(Buffer.from(namespace.value));
      hasDeployments ||= Number(count) > 0;
    }
    return { id, hasDeployments };
  } catch {
    return undefined;
  } finally {
    client.close();
  }
}
