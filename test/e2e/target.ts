/** The address of a cluster and its certificates for clients, from the Secret. */

import type { PasswordUser } from '../../src/etcd/client.ts';
import type { ClientTls } from '../../src/etcd/security.ts';
import { secretNames } from '../../src/operator/resources/tls/certificates.ts';
import type { Kubectl } from './kubectl.ts';

export interface Target {
  readonly url: string;
  readonly tls?: ClientTls;
  readonly user?: PasswordUser;
}

/** The members' certificates all have this name, so it is valid at every address of the cluster. */
const serverName = (cluster: string, namespace: string): string => `${cluster}-client.${namespace}.svc`;

/** Reads the certificates for a client of this cluster from a Secret. */
export function clientTls(
  data: Readonly<Record<string, string>>,
  cluster: string,
  namespace: string,
): ClientTls | undefined {
  const file = (name: string) => Buffer.from(data[name] ?? '', 'base64');
  if (!data['tls.crt'] || !data['ca.crt']) return undefined;
  return {
    ca: file('ca.crt'),
    cert: file('tls.crt'),
    key: file('tls.key'),
    serverName: serverName(cluster, namespace),
  };
}

/** Runs `work` with a port of this machine that is forwarded to the cluster's Service for clients. */
export async function onCluster<T>(
  kubectl: Kubectl,
  cluster: string,
  work: (target: Target) => Promise<T>,
  secretName = secretNames.client(cluster),
): Promise<T> {
  const secret = await kubectl.get('secret', secretName);
  const tls = secret?.data && clientTls(secret.data, cluster, kubectl.namespace);
  const forward = await kubectl.forward(`service/${cluster}-client`, 2379);
  try {
    return await work(tls ? { url: forward.url.replace('http:', 'https:'), tls } : { url: forward.url });
  } finally {
    forward.close();
  }
}

/** The same for a cluster with users: the operator's certificate opens all keys. */
export const asOperator: typeof onCluster = (kubectl, cluster, work) =>
  onCluster(kubectl, cluster, work, secretNames.operator(cluster));
