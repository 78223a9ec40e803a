/** What the Secret of a RaftClient has to hold. */
import type { RaftClient } from '../../../api/client.ts';
import type { RaftCluster } from '../../../api/cluster.ts';
import { CERTIFICATE_DAYS } from '../../../api/tls.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import type { DeclaredUser } from '../../../engines/engine.ts';
import { commonNameOf } from '../../../engines/missing-rights.ts';
import { profileOf } from '../../../engines/register.ts';
import type { Secret } from '../../../kube/kinds.ts';
import { controllerOf, type KubeObject, keyBeside, type Live, ownedBy } from '../../../kube/objects.ts';
import { clientUrl } from '../../resources/clients/client-urls.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { CLUSTER, MANAGED_BY } from '../../resources/labels.ts';
import { clusterNames } from '../../resources/names.ts';
import { secretNames } from '../../resources/tls/certificates.ts';
import { isOrphan } from '../../runtime/adoption.ts';
import { same } from '../../runtime/manifests.ts';
import { bundleOf, encode } from '../../tls/authority.ts';
import { textAt } from '../../tls/inspect-secret.ts';
import { issueOrKeep, readable, withData } from '../../tls/issue-certificates.ts';
import { planLeaf } from '../../tls/managed-certificates.ts';
import { templateMarks } from './secret-template.ts';

export interface Admitted {
  readonly client: Live<RaftClient>;
  readonly cluster: Live<RaftCluster>;
  readonly user: DeclaredUser;
  /** The Secret that the client owns. Never an orphan, whose credentials may be those of a deleted RaftClient. */
  readonly there: Live<Secret> | undefined;
}

type Texts = Readonly<Record<string, string>>;

const labels = { [MANAGED_BY]: 'raftsman' };

/**
 * Whether the Secret was a RaftClient's, and has lost its owner. The Secrets of a cluster that have no owner name their
 * cluster.
 */
export const isClientOrphan = (secret: KubeObject): boolean =>
  isOrphan(secret, labels) && secret.metadata.labels?.[CLUSTER] === undefined;

interface Certificates {
  readonly files: Texts;
  /** In milliseconds since 1970. Absent if the operator issues none. */
  readonly expiresAt?: number;
  readonly renewAt?: number;
}

/** Issues a certificate if the present one does not do. Undefined while the cluster's CA cannot be read. */
export async function certify(
  deps: Dependencies,
  { cluster, user, there }: Admitted,
  now: Date,
  signal: AbortSignal,
): Promise<Certificates | undefined> {
  const { mode, managed } = cluster.spec.tls;
  if (mode === 'Disabled') return { files: {} };
  if (mode !== 'Managed') {
    const state = deps.certificates.of(cluster);
    return state?.kind === 'on' && state.credentials ? { files: { 'ca.crt': state.credentials.ca } } : undefined;
  }
  const cached = deps.views.secrets.get(keyBeside(cluster, secretNames.authority(cluster.metadata.name)));
  const secret = await withData(deps, cached, signal);
  const authority = secret && controllerOf(secret)?.uid === cluster.metadata.uid && readable(secret);
  if (!authority) return undefined;
  // etcd refuses JSON requests with a certificate that has a name.
  const leaf = {
    commonName: user.password === undefined ? user.name : undefined,
    hosts: [],
    usages: ['client'],
  } as const;
  // Many applications read their certificate only once. Deleting its user revokes it.
  const certificateDays = managed.certificateDays === CERTIFICATE_DAYS ? Infinity : managed.certificateDays;
  const plan = (secret?: Secret) =>
    planLeaf({ role: 'client', leaf, secret, spec: { ...managed, certificateDays }, now }, authority);
  const kept = plan(there && certifies(there, leaf.commonName) ? there : undefined);
  // Otherwise a shorter lifetime would take effect only with the next CA. One day allows for clocks that differ.
  const isTooLong = kept.expiresAt > now.getTime() + (certificateDays + 1) * DAY_MS;
  const { write, expiresAt, renewAt } = isTooLong ? plan() : kept;
  const { certificate, key } = await issueOrKeep(write?.issue, there);
  return {
    files: { 'ca.crt': bundleOf(authority, 'client'), 'tls.crt': certificate, 'tls.key': key },
    expiresAt,
    renewAt,
  };
}

/** A tenant can write its Secret, and the name in a certificate decides whose rights it has. */
function certifies(secret: Secret, user: string | undefined): boolean {
  try {
    return commonNameOf(textAt(secret, 'tls.crt') ?? '') === user;
  } catch {
    return false;
  }
}

export function clientSecret({ client, cluster, user: { name: username, password } }: Admitted, files: Texts): Secret {
  const { name, namespace } = client.metadata;
  const host = `${clusterNames(cluster.metadata.name).client}.${cluster.metadata.namespace}.svc`;
  const port = String(profileOf(cluster.spec.engine.type).ports.client);
  const texts = {
    endpoints: clientUrl(cluster, host),
    host,
    port,
    address: `${host}:${port}`,
    ...files,
    ...(password !== undefined && { username, password }),
  };
  const template = templateMarks(client);
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name,
      namespace,
      ...template,
      labels: { ...template.labels, ...labels },
      ownerReferences: [ownedBy(client)],
    },
    data: Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, encode(text)])),
  };
}

/**
 * A stored Secret may lack `host`, `port` and `address`. A change of the data can restart the application, so these
 * keys wait for another change.
 */
export function withoutNeedlessChange(wanted: Secret, there: Secret | undefined): Secret {
  const { host: _host, port: _port, address: _address, ...earlier } = wanted.data ?? {};
  return there && same(earlier, there.data) ? { ...wanted, data: earlier } : wanted;
}
