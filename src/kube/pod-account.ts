/** What every pod is told about its Kubernetes. */
import { isIPv6 } from 'node:net';

export const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/** The address of the API server. Undefined outside a pod. */
export function findPodServer(env: Readonly<Record<string, string | undefined>>): string | undefined {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = env;
  return host ? `https://${isIPv6(host) ? `[${host}]` : host}:${port}` : undefined;
}
