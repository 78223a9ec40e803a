/** The Certificates through which cert-manager fills the operator's Secrets. */
import { isIP } from 'node:net';
import type { RaftCluster } from '../../api/cluster.ts';
import { type Condition, findCondition } from '../../api/conditions.ts';
import { timestamp } from '../../api/timestamp.ts';
import type { KubeObject, Live, Manifest, ResourceType } from '../../kube/objects.ts';
import { ownedBy } from '../../kube/objects.ts';
import { KEPT, objectLabels, ownerlessLabels } from '../resources/labels.ts';
import { withInherited } from '../resources/pods/inheritance.ts';
import type { Role } from '../resources/tls/certificates.ts';
import { roles, secretNames } from '../resources/tls/certificates.ts';
import { accepts } from './carry-plan.ts';
import { leafOf } from './certificate-names.ts';
import type { Finding } from './inspect-secret.ts';
import { issued } from './parsed-certificates.ts';

interface Certificate extends KubeObject {
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export const certificates: ResourceType<Certificate> = {
  group: 'cert-manager.io',
  version: 'v1',
  kind: 'Certificate',
  plural: 'certificates',
  namespaced: true,
};

const usageNames = { server: 'server auth', client: 'client auth' } as const;
const keyBits = { ECDSA: 256, RSA: 2048 } as const;

export function buildCertificate(role: Role, cluster: Live<RaftCluster>, clusterDomain?: string): Manifest {
  const { name, namespace = 'default' } = cluster.metadata;
  const { issuerRef, certificateDays, renewBeforeDays, keyAlgorithm = 'ECDSA' } = cluster.spec.tls.certManager!;
  const { extraNames, clientWithoutName } = cluster.spec.tls;
  const { commonName, hosts, usages } = leafOf(role, name, namespace, { extraNames, clientWithoutName, clusterDomain });
  const dnsNames = hosts.filter((host) => !isIP(host));
  const ipAddresses = hosts.filter((host) => isIP(host));
  const secretName = secretNames[role](name);
  const { inheritedMetadata } = cluster.spec;
  const metadata = {
    name: secretName,
    namespace,
    labels: objectLabels(name, 'member'),
    ownerReferences: [ownedBy(cluster)],
  };
  return {
    apiVersion: 'cert-manager.io/v1',
    kind: 'Certificate',
    metadata: withInherited(metadata, inheritedMetadata),
    spec: {
      secretName,
      // The operator finds the Secret by these labels. It has no owner, unless cert-manager is configured to set one.
      secretTemplate: withInherited({ labels: ownerlessLabels(name), annotations: KEPT }, inheritedMetadata),
      // cert-manager issues no certificate without any name. etcd reads no URI.
      ...(commonName === undefined ? { uris: [`urn:raftsman:${namespace}:${secretName}`] } : { commonName }),
      ...(dnsNames.length === 0 ? {} : { dnsNames }),
      ...(ipAddresses.length === 0 ? {} : { ipAddresses }),
      usages: ['digital signature', ...usages.map((usage) => usageNames[usage])],
      duration: `${certificateDays * 24}h0m0s`,
      renewBefore: `${renewBeforeDays * 24}h0m0s`,
      privateKey: { algorithm: keyAlgorithm, size: keyBits[keyAlgorithm], encoding: 'PKCS8', rotationPolicy: 'Always' },
      issuerRef: { ...issuerRef },
    },
  };
}

/** The roles whose certificates are not of the CA that has issued the newest one. */
export function findOfOldCa(secrets: Readonly<Record<Role, Finding>>, now: Date): Role[] {
  const sound = roles.flatMap((role) => {
    const finding = secrets[role];
    return finding.kind === 'sound' ? [{ ...finding, role, since: finding.leaf.validFromDate.getTime() }] : [];
  });
  const [newest] = sound.toSorted((a, b) => b.since - a.since);
  // Self-signed certificates would never agree.
  if (newest === undefined || issued(newest.leaf, newest.leaf)) return [];
  return sound
    .filter((older) => older.since < newest.since && !accepts(newest.material, older.material, now))
    .map(({ role }) => role);
}

/**
 * The patch of the status that orders a renewal, as `cmctl renew` does. Undefined while cert-manager is at it already.
 */
export function renewalOf({ metadata, status }: Live<Certificate>, now: Date): Record<string, unknown> | undefined {
  const { conditions = [] } = status ?? {};
  if (findCondition(conditions, 'Issuing')) return undefined;
  const order = { type: 'Issuing', status: 'True', reason: 'ReplacingCA', message: 'the issuer has a new CA' };
  const stamps = { lastTransitionTime: timestamp(now), observedGeneration: metadata.generation };
  return {
    metadata: { resourceVersion: metadata.resourceVersion },
    status: { conditions: [...conditions, { ...order, ...stamps }] },
  };
}

/** Why cert-manager has not filled the Secret yet, in its own words. */
export function whyNotIssued(certificate: Live<Certificate> | undefined, name: string): string {
  const readyMessage = findCondition(certificate?.status?.conditions, 'Ready')?.message;
  return `cert-manager has not issued Certificate "${name}" yet${readyMessage ? `: ${readyMessage}` : ': check that it runs, and that the issuer in spec.tls.certManager.issuerRef exists'}`;
}
