/**
 * The Secret from which a cluster takes its CAs at its first start, so that clients still trust it when it is created
 * again. It is the operator's copy of `<cluster>-ca`, or a Secret of the user's.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import type { Secret } from '../../../kube/kinds.ts';
import { keyOf, type Live } from '../../../kube/objects.ts';
import { isOrphan } from '../../runtime/adoption.ts';
import { hashOf, same } from '../../runtime/manifests.ts';
import { CA_GENERATION, CA_OF, CA_SINCE, clusterMarks, KEPT, ownerlessLabels } from '../labels.ts';
import { secretNames } from './certificates.ts';

export const seedNameOf = ({ metadata, spec }: RaftCluster): string =>
  spec.tls.managed.seedSecret ?? secretNames.seed(metadata.name);

/** Whether the data stay, or come back by themselves, when the RaftCluster is deleted and created again. */
export const dataOutlive = ({ spec }: RaftCluster): boolean =>
  spec.storage.retention.whenDeleted === 'Retain' || spec.autoRestore !== undefined;

/** Before the cluster has formed, its own CA may still give way to a seed. */
export const wantsCopy = (cluster: RaftCluster): boolean =>
  cluster.status?.formed === true && dataOutlive(cluster) && cluster.spec.tls.managed.seedSecret === undefined;

/** Whether the operator may write this Secret. A saved copy that is applied again is the operator's too. */
export function isOwnSeed({ metadata, spec }: RaftCluster, secret: Secret): boolean {
  const { name } = secret.metadata;
  if (name !== secretNames.seed(metadata.name) || name === spec.tls.managed.seedSecret) return false;
  return isOrphan(secret, clusterMarks(metadata.name));
}

/** With the CA of production, a clone's certificates would open production too. */
export const isSeedOfName = (cluster: RaftCluster, { metadata }: Secret): boolean =>
  (metadata.annotations?.[CA_OF] ?? keyOf(cluster)) === keyOf(cluster);

/**
 * The certificates and keys of CAs in a Secret, in Base64. Secret stores and editors change the ends of lines, so these
 * are made plain.
 */
export function readCaFiles({ data = {} }: Secret): Record<string, string> {
  const files = Object.entries(data).filter(([key]) => /^(next-|previous-)?(client|peer)-ca\.(crt|key)$/.test(key));
  const plain = (encoded: string) => `${Buffer.from(encoded, 'base64').toString().trim().replaceAll('\r\n', '\n')}\n`;
  return Object.fromEntries(files.sort().map(([key, text]) => [key, Buffer.from(plain(text)).toString('base64')]));
}

/** Whether the seed would give a cluster exactly the CAs in `authority`, its Secret `<cluster>-ca`. */
export const isSeedCurrent = (seed: Secret, authority: Secret): boolean =>
  same(readCaFiles(seed), readCaFiles(authority));

/** The operator's seed for the CAs in a cluster's Secret `<cluster>-ca`. */
export function copyOf(cluster: RaftCluster, { data = {}, metadata: { annotations = {} } }: Secret): Secret {
  const { name, namespace = 'default' } = cluster.metadata;
  const steps = Object.entries(annotations).filter(([key]) => key === CA_GENERATION || key === CA_SINCE);
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: secretNames.seed(name),
      namespace,
      labels: ownerlessLabels(name),
      annotations: { ...KEPT, ...Object.fromEntries(steps), [CA_OF]: keyOf(cluster) },
    },
    type: 'Opaque',
    data,
  };
}

/**
 * On `<cluster>-ca`: the UID of the cluster at whose first start it was written, and a hash of its seed. A CA that has
 * come back from a backup has another UID, so no seed replaces it.
 */
export const FIRST_START = 'raftsman.dev/ca-first-start';

export const markFirstStart = ({ metadata }: Live<RaftCluster>, seed?: Secret): string =>
  `${metadata.uid}/${seed ? hashOf(readCaFiles(seed)) : ''}`;

export const hasNewCa = (cluster: Live<RaftCluster>, authority: Secret | undefined): boolean =>
  authority?.metadata.annotations?.[FIRST_START] === markFirstStart(cluster);
