/** Secrets for external clusters, made as users make them. */
import { CLUSTER_CREDENTIALS } from '../../../../src/api/external.ts';
import { secrets } from '../../../../src/kube/kinds.ts';
import type { Ground } from '../../resources/plane.ts';

/** `stringData`, which the API server encodes. */
export async function credentials(
  { client, namespace }: Ground,
  name: string,
  stringData: Readonly<Record<string, string>>,
  labels: Readonly<Record<string, string>> = { [CLUSTER_CREDENTIALS]: 'true' },
): Promise<void> {
  const metadata = { name, namespace, labels };
  await client.create(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, stringData } as never);
}
