/** Reads the Secrets that hold the CA of a cluster. */
import { type AnyCluster, isOwn } from '../../../api/cluster.ts';
import { type Secret, secrets } from '../../../kube/kinds.ts';
import { secretNames } from '../../../operator/resources/tls/certificates.ts';
import { isForbidden, type Session } from '../session.ts';

/** Each is absent if it does not exist. */
export interface CaSecrets {
  /** The CA in use. */
  readonly authority?: Secret | undefined;
  /** The one that `spec.tls.managed.seedSecret` names. */
  readonly given?: Secret | undefined;
  /** The one with the name of the operator's copy. It may be the user's too. */
  readonly copy?: Secret | undefined;
}

/** Undefined if the cluster has no CA of the operator's, or the user may not read it. */
export async function readCaSecrets({ client, signal }: Session, cluster: AnyCluster): Promise<CaSecrets | undefined> {
  if (!isOwn(cluster) || cluster.spec.tls.mode !== 'Managed') return undefined;
  const { name, namespace } = cluster.metadata;
  const names = [secretNames.authority(name), cluster.spec.tls.managed.seedSecret, secretNames.seed(name)];
  const find = (secretName: string | undefined) =>
    secretName === undefined ? undefined : client.find<Secret>(secrets, { namespace, name: secretName }, { signal });
  try {
    const [authority, given, copy] = await Promise.all(names.map(find));
    return { authority, given, copy };
  } catch (error) {
    if (isForbidden(error)) return undefined;
    throw error;
  }
}
