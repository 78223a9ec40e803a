import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import type { Connection, ConnectOptions, Credentials } from './contract.ts';
import { ConfigurationError } from './errors.ts';

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
/** The kubelet renews a projected token long before it expires; client-go, too, reads it again once a minute. */
const REREAD_MS = 60_000;

/**
 * In a pod without a kubeconfig the operator reads the service account itself: two variables and three files. client-node does everything
 * else (contexts, exec plugins, OIDC, client certificates, proxies). It is imported only for that: it costs 30 to 80 MB of resident memory,
 * which an operator in a pod would hold for nothing.
 */
export async function connect(options: ConnectOptions = {}): Promise<Connection & { readonly context?: string }> {
  const env = options.env ?? process.env;
  const inPod = env['KUBERNETES_SERVICE_HOST'] !== undefined && env['KUBECONFIG'] === undefined;
  if (inPod && options.kubeconfig === undefined && options.context === undefined) return inCluster(options);
  const { fromKubeconfig } = await import('./kubeconfig.ts');
  return fromKubeconfig(options);
}

/** The connection that every pod with a service account has. Throws ConfigurationError when it is not mounted. */
function inCluster(options: ConnectOptions): Connection {
  const env = options.env ?? process.env;
  const folder = options.serviceAccount ?? SERVICE_ACCOUNT;
  const host = env['KUBERNETES_SERVICE_HOST'];
  const port = env['KUBERNETES_SERVICE_PORT'] ?? '443';
  if (!host) {
    throw new ConfigurationError(
      'KUBERNETES_SERVICE_HOST is not set: run in a pod, or point KUBECONFIG at a kubeconfig',
    );
  }
  const read = (name: string): string => {
    try {
      return readFileSync(`${folder}/${name}`, 'utf8');
    } catch (error) {
      throw new ConfigurationError(
        `${folder}/${name} cannot be read: give the pod a service account with automountServiceAccountToken: true`,
        error,
      );
    }
  };
  let cached: { readonly until: number; readonly credentials: Credentials } | undefined;
  return {
    server: new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`),
    namespace: read('namespace').trim() || 'default',
    async credentials() {
      if (cached === undefined || performance.now() >= cached.until) {
        const credentials = {
          headers: { authorization: `Bearer ${read('token').trim()}` },
          tls: { ca: read('ca.crt') },
        };
        cached = { until: performance.now() + REREAD_MS, credentials };
      }
      return cached.credentials;
    },
    forget() {
      cached = undefined;
    },
  };
}
