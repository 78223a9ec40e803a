/** Decides when a cluster takes its CAs from its seed, and what becomes of the operator's copy of them. */

import type { RaftCluster } from '../../api/cluster.ts';
import type { Secret, StatefulSet } from '../../kube/kinds.ts';
import { controllerOf, type Live } from '../../kube/objects.ts';
import type { Progress } from '../resources/conditions/progress-reasons.ts';
import { CA_GENERATION, clusterMarks } from '../resources/labels.ts';
import { clusterNames } from '../resources/names.ts';
import {
  copyOf,
  dataOutlive,
  FIRST_START,
  isOwnSeed,
  isSeedCurrent,
  isSeedOfName,
  markFirstStart,
  readCaFiles,
  wantsCopy,
} from '../resources/tls/ca-seed.ts';
import { isOrphan } from '../runtime/adoption.ts';
import { same } from '../runtime/manifests.ts';
import { type AuthorityState, readAuthority } from './authority.ts';
import { certificatesOf, textAt } from './inspect-secret.ts';

/**
 * Whether a seed decides the CAs. It does until members are created, because a user may apply saved Secrets after the
 * manifest, while the cluster waits for its store. `hasMemberSecrets`: the Secrets that members mount exist, so
 * lost-authority.ts can check the operator's own seed against them.
 */
export function takesSeed(
  cluster: Live<RaftCluster>,
  authority: Secret | undefined,
  statefulSet: StatefulSet | undefined,
  hasMemberSecrets = false,
): boolean {
  if (statefulSet && controllerOf(statefulSet)?.uid === cluster.metadata.uid) return false;
  const hasRun = hasMemberSecrets && cluster.status?.formed === true;
  if (authority === undefined) return !hasRun || cluster.spec.tls.managed.seedSecret !== undefined;
  return (
    !cluster.status?.formed && !!authority.metadata.annotations?.[FIRST_START]?.startsWith(markFirstStart(cluster))
  );
}

export type Seeding =
  | { readonly kind: 'none' }
  | { readonly kind: 'take'; readonly state: AuthorityState; readonly mark: string }
  | ({ readonly kind: 'fault' } & Progress);

/** For a cluster that `takesSeed`. */
export function planSeeding(
  cluster: Live<RaftCluster>,
  authority: Secret | undefined,
  seed: Secret | undefined,
): Seeding {
  const { seedSecret, caGeneration } = cluster.spec.tls.managed;
  const forNew = seedSecret ? 'remove spec.tls.managed.seedSecret' : 'delete the Secret';
  const cure = `For a new CA, which clients have to read again, ${forNew}`;
  if (seed === undefined) {
    const message = `spec.tls.managed.seedSecret: Secret "${seedSecret}" does not exist. Create it from the saved CA. ${cure}`;
    return seedSecret ? { kind: 'fault', reason: 'SeedNotFound', message } : { kind: 'none' };
  }
  const { name, annotations = {} } = seed.metadata;
  if (!seedSecret && !isSeedOfName(cluster, seed)) return { kind: 'none' };
  const mark = markFirstStart(cluster, seed);
  if (authority?.metadata.annotations?.[FIRST_START] === mark) return { kind: 'none' };
  // A secret store keeps no annotations, and that must not begin a replacement of the CA.
  const metadata = { ...seed.metadata, annotations: { [CA_GENERATION]: String(caGeneration), ...annotations } };
  try {
    return { kind: 'take', state: readAuthority({ ...seed, metadata, data: readCaFiles(seed) }), mark };
  } catch (error) {
    const message = `Secret "${name}": ${(error as Error).message}. Correct it. ${cure}`;
    return { kind: 'fault', reason: 'SeedInvalid', message };
  }
}

export interface CopyFacts {
  readonly cluster: Live<RaftCluster>;
  readonly authority: Secret;
  /** The Secret with the name of the operator's copy, whichever side has written it. */
  readonly there: Secret | undefined;
  /** The Secret that `seedSecret` names. Read only while the operator still has a copy. */
  readonly given: Secret | undefined;
}

/** `watch`: nothing to do now, but that depends on a user's Secret, which no watch reports. */
export function planCopy({ cluster, authority, there, given }: CopyFacts): 'none' | 'watch' | 'write' | 'delete' {
  if (!cluster.status?.formed) return 'none';
  if (there === undefined) return wantsCopy(cluster) ? 'write' : 'none';
  if (!isOwnSeed(cluster, there)) return wantsCopy(cluster) ? 'watch' : 'none';
  const isReplaced = given !== undefined && isSeedCurrent(given, authority);
  // A field that this operator does not know may ask for the copy.
  if ((isReplaced || !dataOutlive(cluster)) && cluster.metadata.unknownFields === undefined) return 'delete';
  const { data, metadata } = copyOf(cluster, authority);
  const hasNotes = Object.entries(metadata.annotations!).every(([key, is]) => there.metadata.annotations?.[key] === is);
  if (!hasNotes || !same(data, there.data)) return 'write';
  return cluster.spec.tls.managed.seedSecret === undefined ? 'none' : 'watch';
}

/** Whether the seed has a CA that the cluster does not trust. */
export function isOtherCa(seed: Secret, authority: Secret): boolean {
  const trusted = Object.values(readCaFiles(authority));
  const { 'client-ca.crt': current = '', 'next-client-ca.crt': next = '' } = readCaFiles(seed);
  return !trusted.includes(current) && !trusted.includes(next);
}

/**
 * Blocks a cluster whose Secrets have come back into another namespace. With that CA, its certificates would open the
 * original too.
 * `server`: the Secret with the members' certificate, whose names have the namespace.
 */
export function findOtherNamespace(cluster: RaftCluster, server: Secret | undefined): Progress | undefined {
  const { name, namespace = 'default' } = cluster.metadata;
  if (server === undefined || !isOrphan(server, clusterMarks(name))) return undefined;
  if (isIssuedFor(server, `${clusterNames(name).client}.${namespace}.svc`) !== false) return undefined;
  return {
    reason: 'NameTaken',
    message: `Secret "${server.metadata.name}" is of a cluster in another namespace, whose CA this one must not share. For a clone of that cluster, delete this one with all its objects, disks and Secrets, and restore a backup into a new cluster`,
  };
}

/** Undefined if the certificate cannot be read. It is then issued again. */
function isIssuedFor(secret: Secret, host: string): boolean | undefined {
  try {
    return certificatesOf(textAt(secret, 'tls.crt') ?? '')[0]!.checkHost(host) !== undefined;
  } catch {
    return undefined;
  }
}
