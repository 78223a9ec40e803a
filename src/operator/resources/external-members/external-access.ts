/**
 * The certificates and the user with which the operator connects to external clusters, from the Secrets that their
 * RaftCluster names.
 */

import type { ExternalCluster } from '../../../api/cluster.ts';
import type { Explanation } from '../../../api/conditions.ts';
import { CLUSTER_CREDENTIALS, isProduct } from '../../../api/external.ts';
import { decodeText } from '../../../base/saved-text.ts';
import {
  type Access,
  accessIn,
  type CredentialKey,
  credentialKeys,
  firstWith,
  type Given,
  has,
  identitiesIn,
  productKeys,
} from '../../../engines/connection-credentials.ts';
import type { ProductIdentity } from '../../../engines/products/product.ts';
import type { Secret } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';

export type AccessFound =
  { readonly access: Access; readonly identities?: readonly ProductIdentity[] } | { readonly obstacle: Explanation };

const no = (reason: string, message: string): AccessFound => ({
  obstacle: { reason, message: `spec.external.secretNames: ${message}` },
});

/** `secrets`: those of the named Secrets that exist. */
export function findExternalAccess({ metadata, spec }: ExternalCluster, secrets: readonly Live<Secret>[]): AccessFound {
  const { secretNames: names = [], serverName, engine, login } = spec.external;
  const keys = isProduct(engine) ? productKeys : credentialKeys;
  const files = isProduct(engine) ? '--from-file=token' : '--from-file=ca.crt --from-file=tls.crt --from-file=tls.key';
  const from = `--namespace=${metadata.namespace ?? 'default'}`;
  const all: (Given & { readonly name: string })[] = [];
  for (const name of names) {
    const secret = secrets.find((secret) => secret.metadata.name === name);
    if (secret === undefined)
      return no(
        'SecretNotFound',
        `Secret "${name}" does not exist. Create it: kubectl create secret generic ${name} ${from} ${files}`,
      );
    // Otherwise, a user who may write a RaftCluster could have any Secret sent anywhere.
    if (secret.metadata.labels?.[CLUSTER_CREDENTIALS] !== 'true')
      return no(
        'SecretNotMeant',
        `Secret "${name}" lacks the label that allows its use for clusters. Add it: kubectl label secret ${name} ${from} ${CLUSTER_CREDENTIALS}=true`,
      );
    const given = keys.map((key) => [key, Buffer.from(secret.data?.[key] ?? '', 'base64')]);
    all.push({ ...Object.fromEntries(given), name });
  }
  const wrong = faultIn(all, keys);
  if (wrong !== undefined) return no('SecretIncomplete', wrong);
  const access = accessIn(all, serverName);
  const path = login?.kubernetesRole === undefined ? login?.path : undefined;
  return isProduct(engine) ? { access, identities: identitiesIn(all, path) } : { access };
}

function faultIn(
  all: readonly (Given & { readonly name: string })[],
  keys: readonly CredentialKey[],
): string | undefined {
  const bare = all.find((given) => !keys.some((key) => has(given, key)));
  if (bare) return `Secret "${bare.name}" has none of the keys ${keys.join(', ')}: use these names`;
  for (const [needing, other] of [
    ['tls.crt', 'tls.key'],
    ['username', 'password'],
    ['role_id', 'secret_id'],
  ] as const) {
    if (firstWith(all, needing, other)) continue;
    const half = firstWith(all, needing) ?? firstWith(all, other);
    if (half === undefined) continue;
    const [there, missing] = has(half, needing) ? [needing, other] : [other, needing];
    return `Secret "${half.name}" has ${there}, but not ${missing}: put both into one Secret`;
  }
  for (const [file, given] of [
    ['ca.crt', firstWith(all, 'ca.crt')],
    ['tls.crt', firstWith(all, 'tls.crt', 'tls.key')],
  ] as const)
    if (given && !decodeText(given[file]!).includes('-----BEGIN CERTIFICATE-----'))
      return `${file} in Secret "${given.name}" is not a certificate in PEM form, which begins with -----BEGIN CERTIFICATE-----`;
  return undefined;
}
