/** The names and uses of certificates. */
import { isIPv6 } from 'node:net';
import { OPERATOR_USER } from '../../engines/engine.ts';
import { clusterNames } from '../resources/names.ts';
import type { Role } from '../resources/tls/certificates.ts';
import type { Leaf } from './x509.ts';

/** One wildcard name for all members: a member that is added or removed needs no new certificate. */
function memberHosts(cluster: string, namespace: string): string {
  return `*.${clusterNames(cluster).peers}.${namespace}.svc`;
}

/** The domain of most Kubernetes clusters. Certificates have names in it even if the cluster has another domain. */
const DOMAIN = 'cluster.local';

/** What spec and the operator's settings say about names. */
export interface MoreNames {
  /** `spec.tls.extraNames`. */
  readonly extraNames?: readonly string[] | undefined;
  /** `spec.tls.clientWithoutName`. */
  readonly clientWithoutName?: boolean | undefined;
  /** The domain of Kubernetes' DNS. */
  readonly clusterDomain?: string | undefined;
}

/**
 * The form that certificates use: without the brackets of a URL or the dot that ends a full name, and always spelled
 * alike.
 */
export function plainName(name: string): string {
  const plain = name.toLowerCase().replace(/^\[|\]$|\.$/g, '');
  return isIPv6(plain) ? new URL(`http://[${plain}]`).hostname.slice(1, -1) : plain;
}

export function leafOf(role: Role, cluster: string, namespace: string, more: MoreNames = {}): Leaf {
  const members = memberHosts(cluster, namespace);
  const service = `${clusterNames(cluster).client}.${namespace}.svc`;
  const domains = [DOMAIN, more.clusterDomain ?? DOMAIN];
  switch (role) {
    case 'server':
      return {
        commonName: cluster,
        hosts: [
          ...new Set([
            members,
            ...domains.map((domain) => `${members}.${domain}`),
            service,
            ...domains.map((domain) => `${service}.${domain}`),
            `${clusterNames(cluster).client}.${namespace}`,
            clusterNames(cluster).client,
            'localhost',
            ...(more.extraNames ?? []).map(plainName),
          ]),
        ],
        // etcd is also a client with this certificate, for its HTTP gateway.
        usages: ['server', 'client'],
      };
    case 'peer':
      return { commonName: `${cluster}-peer`, hosts: [members], usages: ['server', 'client'] };
    case 'client':
      // Without a host name: etcd would look its address up.
      return { commonName: more.clientWithoutName ? undefined : `${cluster}-client`, hosts: [], usages: ['client'] };
    case 'operator':
      return { commonName: OPERATOR_USER, hosts: [], usages: ['client'] };
  }
}
