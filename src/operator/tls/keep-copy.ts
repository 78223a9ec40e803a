/** Keeps the operator's copy of a cluster's CAs, as seed-plan.ts says. */
import type { RaftCluster } from '../../api/cluster.ts';
import { raftCluster } from '../../api/kinds.ts';
import { namespaceEnds } from '../../kube/errors.ts';
import { type Secret, secrets } from '../../kube/kinds.ts';
import { keyBeside, keyOf, type Live, refOf } from '../../kube/objects.ts';
import type { Dependencies } from '../resources/dependencies.ts';
import { copyOf, wantsCopy } from '../resources/tls/ca-seed.ts';
import { secretNames } from '../resources/tls/certificates.ts';
import { messageOf, warning } from '../runtime/event-words.ts';
import { readAgain } from '../runtime/latest.ts';
import { isApiRefusal } from '../runtime/refusals.ts';
import { deleteCascading } from '../runtime/writes.ts';
import { type OwnSecrets, writeSecret } from './issue-certificates.ts';
import { isOtherCa, planCopy } from './seed-plan.ts';

/** Resolves to whether nothing is left to do until a watch reports a change. */
export async function keepCopy(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  { authority, seed }: OwnSecrets,
  signal: AbortSignal,
): Promise<boolean> {
  if (authority === undefined) return false;
  const { client, views } = deps;
  const { seedSecret } = cluster.spec.tls.managed;
  const name = secretNames.seed(cluster.metadata.name);
  const find = (wanted: string) => client.find<Secret>(secrets, refOf(keyBeside(cluster, wanted)), { signal });
  const there = seed ?? (wantsCopy(cluster) ? await find(name) : undefined);
  const given = seed && seedSecret !== undefined ? await find(seedSecret) : undefined;
  const step = planCopy({ cluster, authority, there, given });
  if (step === 'none') return true;
  if (step === 'watch' || cluster.spec.paused) return false;
  // The copy is all that a deleted cluster leaves of its CA, and a cache may still show that cluster.
  if (!(await readAgain(client, raftCluster, cluster, signal))) return false;
  try {
    if (step === 'write') await writeSecret(deps, cluster, copyOf(cluster, authority), there);
    else {
      await deleteCascading(client, secrets, refOf(keyOf(there!)), there!.metadata.uid, signal);
      views.secrets.gone(keyOf(there!));
    }
  } catch (error) {
    // The cluster works without the copy, so this holds up nothing.
    if (!isApiRefusal(error)) throw error;
    const message = `Kubernetes refuses to ${step} Secret "${name}", which keeps the CA after the cluster is deleted: ${messageOf(error)}`;
    if (!namespaceEnds(error)) deps.events.record(cluster, warning('Refused', 'KeepCA', message));
    return false;
  }
  if (step === 'write' && there && isOtherCa(there, authority)) {
    const message = `Secret "${name}" had a CA that this cluster does not use, and now has the cluster's own. A saved CA counts only before the first start, and only in the same namespace`;
    deps.events.record(cluster, warning('SeedNotUsed', 'KeepCA', message));
  }
  // The watch reports the change, and the next look finds nothing to do.
  return false;
}
