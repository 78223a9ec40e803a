import { readFileSync } from 'node:fs';
import type { ConnectOptions, Credentials, KubeConnection } from './contract.ts';
import { ConfigurationError } from './errors.ts';
import { findPodServer, SERVICE_ACCOUNT } from './pod-account.ts';

/** The kubelet renews a projected token long before it expires; client-go, too, reads it again once a minute. */
const REREAD_MS = 60_000;

/**
 * The operator's connection. In a pod it takes the service account unless KUBECONFIG is set, whatever ~/.kube/config
 * says. The code for kubeconfigs is imported only if one is used: an operator in a pod would hold it in memory for
 * nothing.
 */
export async function connect(options: ConnectOptions = {}): Promise<KubeConnection> {
  const env = options.env ?? process.env;
  const inPod = env['KUBERNETES_SERVICE_HOST'] !== undefined && env['KUBECONFIG'] === undefined;
  if (inPod && options.kubeconfig === undefined && options.context === undefined) return inCluster(options);
  const { fromKubeconfig } = await import('./kubeconfig.ts');
  return fromKubeconfig({ ...options, orPod: env['KUBECONFIG'] === '' });
}

/** The connection that every pod with a service account has. Throws ConfigurationError when it is not mounted. */
function inCluster(options: ConnectOptions): KubeConnection {
  const env = options.env ?? process.env;
  const folder = options.serviceAccount ?? SERVICE_ACCOUNT;
  const server = findPodServer(env);
  if (server === undefined) {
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
    server: new URL(server),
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
