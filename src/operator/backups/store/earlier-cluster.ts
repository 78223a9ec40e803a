/** Whether a store's namespace had a cluster that does not run now, and whose archives may need an old key. */
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { eachClusterName } from '../../../archives/stores/cluster-names.ts';
import type { Store } from '../../../archives/stores/store.ts';
import { keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { CLUSTER } from '../../resources/labels.ts';
import { secretNames } from '../../resources/tls/certificates.ts';

const LIST_TIMEOUT_MS = 5_000;

/** `open`: gives the bucket, if the operator may read it itself. */
export async function showsEarlierCluster(
  { views }: Dependencies,
  store: Live<RaftSnapshotStore>,
  open: () => Promise<Store | undefined>,
  signal: AbortSignal,
): Promise<boolean> {
  const { namespace = '' } = store.metadata;
  const isGone = (name: string) => {
    const key = keyBeside(store, name);
    return !views.clusters.get(key)?.status?.formed && !views.external.get(key);
  };
  const ofSeeds = views.secrets.cache.list().flatMap(({ metadata }) => {
    const name = metadata.labels?.[CLUSTER] ?? '';
    return metadata.namespace === namespace && metadata.name === secretNames.seed(name) ? name : [];
  });
  const waiting = views.clusters.cache
    .byIndex('store', keyOf(store))
    .flatMap(({ metadata, spec }) => (spec.autoRestore?.whenEmpty === 'Wait' ? metadata.name : []));
  const recorded = views.snapshots.cache
    .byIndex('store', keyOf(store))
    .flatMap(({ spec, status }) => (status?.checksum ? spec.clusterName : []));
  if ([...ofSeeds, ...waiting, ...recorded].some(isGone)) return true;
  let bucket: Store | undefined;
  try {
    bucket = await open();
    const options = { signal: AbortSignal.any([signal, AbortSignal.timeout(LIST_TIMEOUT_MS)]) };
    if (bucket) for await (const name of eachClusterName(bucket, namespace, options)) if (isGone(name)) return true;
  } catch {
    // The store's check reports a bucket that cannot be listed, once the key exists.
    signal.throwIfAborted();
  } finally {
    bucket?.close();
  }
  return false;
}
