/**
 * Whether the requested cluster can hold and run what is in the archive, checked before anything is created. A misfit
 * is refused only if it is certain, since this restore may be the only way back. Likely ones are reported.
 */

import type { AnyCluster, NewClusterSpec } from '../../../api/cluster.ts';
import { quotaOf } from '../../../api/cluster.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { ArchiveResult, ChangesReach } from '../../../archives/contract/job-result.ts';
import { OPERATOR_USER } from '../../../engines/engine.ts';
import { lettingIn } from '../../../engines/missing-rights.ts';
import { profileOf } from '../../../engines/register.ts';
import { orderedVersion } from '../../../engines/versions.ts';
import type { Live } from '../../../kube/objects.ts';
import { COPIES_IN_RESTORE_TEST, sizeMember } from '../../resources/pods/sizing.ts';
import { holdsData, type RestoreDisk } from '../../resources/space/restore-disk.ts';
import { rootSecretName } from '../../resources/tls/certificates.ts';
import { formatSize } from '../../resources/words/units.ts';
import type { RestoreTarget } from '../restore-types.ts';

/** What an archive holds, as its verification found it. A stored status may lack some of these fields. */
export interface ArchiveHoldings {
  readonly engine?: string;
  readonly engineVersion?: string;
  readonly stateBytes?: number;
  readonly dbSizeInUse?: number;
  readonly users?: { readonly enabled: boolean; readonly root: readonly string[] };
  /** Set if archived changes are added to it. */
  readonly changes?: unknown;
}

/**
 * The largest size of the frame around the state, which is the embedded engine's header (`member/mvcc/snapshot.ts`). It
 * does not count towards the quota.
 */
const FRAME_BYTES = 1024 * 1024;
/** Why members could not serve with what is in the archive, and what to request instead. */
export function findIncompatibility(target: RestoreTarget, holdings: ArchiveHoldings): string | undefined {
  return versionMisfit(target.spec, holdings) ?? quotaMisfit(target, holdings) ?? diskMisfit(target, holdings);
}

/** Undefined if the new cluster has another engine: the version of the old one then says nothing. */
export function archivedVersion(spec: NewClusterSpec, { engine, engineVersion }: ArchiveHoldings): string | undefined {
  return engine === undefined || engine === spec.engine.type ? engineVersion : undefined;
}

function versionMisfit(spec: NewClusterSpec, holdings: ArchiveHoldings): string | undefined {
  const archived = archivedVersion(spec, holdings);
  if (archived === undefined) return undefined;
  const profile = profileOf(spec.engine.type);
  const target = orderedVersion(restoredSpec(spec, archived).engine, profile);
  return target && profile.cannotRestore(archived, target);
}

/** If no version was requested, the cluster runs one that can read the archive, whatever the default is now. */
export function restoredSpec(spec: NewClusterSpec, archived: string | undefined): NewClusterSpec {
  const { engine } = spec;
  if (archived === undefined || engine.version !== undefined || engine.image !== undefined) return spec;
  const version = profileOf(engine.type).restoredVersion(archived);
  return version === undefined ? spec : { ...spec, engine: { ...engine, version } };
}

/** How many bytes of the data count towards the quota; undefined if the stored status does not say. */
function boundedBytes(
  { engine }: NewClusterSpec,
  { stateBytes, dbSizeInUse, changes }: ArchiveHoldings,
): number | undefined {
  const countsFreePages = profileOf(engine.type).quotaBounds === 'sizeBytes' && changes === undefined;
  return countsFreePages ? stateBytes : stateBytes && (dbSizeInUse ?? stateBytes);
}

function quotaMisfit({ spec, phrases }: RestoreTarget, holdings: ArchiveHoldings): string | undefined {
  const bounded = boundedBytes(spec, holdings);
  const quota = quotaOf({ spec });
  if (bounded === undefined || bounded - FRAME_BYTES < quota) return undefined;
  const verb = spec.engine.quotaBytes === undefined ? 'is not set, which means' : 'is';
  return `${phrases.specField}.engine.quotaBytes ${verb} ${quota} (${formatSize(quota)}), and the data in the archive take ${bounded} bytes (${formatSize(bounded)}): every write would be refused. Set it to ${suggestQuota(bounded)} or more`;
}

const diskOfTarget = ({ disk, spec }: RestoreTarget): RestoreDisk => disk ?? { size: spec.storage.size };

function describeDisk(target: RestoreTarget): string {
  const { size, member } = diskOfTarget(target);
  return member === undefined
    ? `${target.phrases.specField}.storage.size is ${size}`
    : `the volume of ${member} has ${size}`;
}

function diskMisfit(target: RestoreTarget, { stateBytes = 0 }: ArchiveHoldings): string | undefined {
  const { spec, phrases } = target;
  const { size, member } = diskOfTarget(target);
  // A volume that is smaller than the spec may be growing. The restore waits for that (`roomObstacle`).
  if (holdsData(size, stateBytes) || holdsData(spec.storage.size, stateBytes)) return undefined;
  const cure =
    member === undefined
      ? `${target.isInPlace ? 'a disk of that size could not' : 'no member could'} hold them. Set it`
      : `it could not hold them. Set ${phrases.specField}.storage.size`;
  return `${describeDisk(target)}, and the data in the archive take ${stateBytes} bytes (${formatSize(stateBytes)}): ${cure} to ${sizeMember(spec, { dataBytes: stateBytes }).disk.suggested} or more`;
}

/**
 * What may go wrong, for users to know while there is time. `isRestoreTest`: no client will ever write to this cluster.
 */
export function listRestoreWarnings(
  target: RestoreTarget,
  holdings: ArchiveHoldings,
  isRestoreTest = false,
  takesUsers = true,
): string[] {
  return [
    isRestoreTest ? undefined : warnOfQuota(target, holdings),
    warnOfDisk(target, holdings, isRestoreTest),
    takesUsers ? warnOfUsers(target, holdings) : undefined,
    isRestoreTest || !takesUsers ? undefined : warnOfAuthentication(target, holdings),
  ].filter((warning) => warning !== undefined);
}

/** From this share of its quota on, a cluster that has just been restored counts as nearly full. */
const NEARLY_FULL = 0.9;

function warnOfQuota({ name: cluster, spec, phrases }: RestoreTarget, holdings: ArchiveHoldings): string | undefined {
  const bounded = boundedBytes(spec, holdings) ?? 0;
  const quota = quotaOf({ spec });
  if (bounded < NEARLY_FULL * quota) return undefined;
  return `the data take ${formatSize(bounded)} of the ${formatSize(quota)} that ${phrases.specField}.engine.quotaBytes allows, and writes are refused once that is full: set spec.engine.quotaBytes of RaftCluster "${cluster}" to ${suggestQuota(bounded)} or more`;
}

/** No reason to refuse: a volume may be larger than requested, and can grow. */
function warnOfDisk(
  target: RestoreTarget,
  { stateBytes = 0 }: ArchiveHoldings,
  isRestoreTest: boolean,
): string | undefined {
  const { spec } = target;
  const { size } = diskOfTarget(target);
  const { fits, suggested } = sizeMember(
    { ...spec, storage: { ...spec.storage, size } },
    { dataBytes: stateBytes },
  ).disk;
  if (fits || (isRestoreTest && holdsData(size, COPIES_IN_RESTORE_TEST * stateBytes))) return undefined;
  return `the data take ${formatSize(stateBytes)} and members should have ${suggested} with snapshots and log, while ${describeDisk(target)}: if members run out of space, raise spec.storage.size of the RaftCluster, and they continue`;
}

/**
 * No reason to refuse: if this archive is all that is left, the operator can only be given access in the restored
 * cluster.
 */
function warnOfUsers(
  { name: cluster, spec: { tls, engine }, phrases }: RestoreTarget,
  { users }: ArchiveHoldings,
): string | undefined {
  // With certificates that users provide, the operator has the name in its certificate, which may well be a user of the
  // cluster.
  if (!users?.enabled || tls.mode === 'Secrets') return undefined;
  const settings = engine.type === 'Etcd' ? 'etcd' : 'embedded';
  // Members then give root the present password.
  if (tls.mode === 'Disabled' && engine[settings]?.users?.enabled) return undefined;
  if (tls.mode === 'Disabled')
    return `users are enabled in the archive, and with ${phrases.specField}.tls.mode Disabled the operator signs in as root to compare the data: Secret "${rootSecretName(cluster)}" must have root's password of that time (key password). If it is lost, restore with ${phrases.specField}.engine.${settings}.users.enabled true`;
  // With a CA of its own, the operator can act as root, and gives itself access (`operator/users/users-actions.ts`).
  const knows = tls.mode === 'Managed' ? [OPERATOR_USER, 'root'] : [OPERATOR_USER];
  if (users.root.some((name) => knows.includes(name))) return undefined;
  return `users are enabled in the archive, and ${OPERATOR_USER} is not one with all rights: the operator cannot compare the data until it is. Put root's password into Secret "${rootSecretName(cluster)}" (username root, password), or run as root once members serve: ${lettingIn(OPERATOR_USER)}`;
}

/** Changes do not carry users, so they may have keys that were written only after authentication was turned on. */
function warnOfAuthentication(
  { name, spec, takesPart }: RestoreTarget,
  { users, changes }: ArchiveHoldings,
): string | undefined {
  const settings = spec.engine.type === 'Etcd' ? 'etcd' : 'embedded';
  const isDecided = spec.engine[settings]?.users?.enabled !== undefined;
  // An embedded cluster that never had users tells none.
  if (changes === undefined || users?.enabled || takesPart || isDecided) return undefined;
  return `authentication is off in the archive, so clients read all restored keys without a login. If it was turned on after that snapshot, set spec.engine.${settings}.users.enabled of RaftCluster "${name}" to true, and create its users again`;
}

function suggestQuota(bytes: number): number {
  return Math.ceil((1.5 * bytes) / FRAME_BYTES) * FRAME_BYTES;
}

/**
 * A store also has the archives of deleted clusters with the same name. A user who has named no store does not mean
 * these.
 */
export function isOfEarlierCluster(
  { metadata, status }: Live<AnyCluster>,
  { clusterId, createdAt }: ArchiveResult,
): boolean {
  return clusterId !== status?.clusterId && Date.parse(createdAt ?? '') < Date.parse(metadata.creationTimestamp);
}

/** For a user who has asked for the newest archive, and could have more. */
export function describeReach({ spec }: RaftRestore, { revision, safeUntil }: ChangesReach): string {
  const { clusterName, storeName, clusterId, namespace } = spec.source.newest!;
  const from = namespace === undefined ? '' : `, namespace: "${namespace}"`;
  const history = clusterId === undefined ? '' : `, clusterId: "${clusterId}"`;
  return `archived changes go on until revision ${revision} (${safeUntil}), and this restore leaves them out. To have them, create a RaftRestore with spec.source: {moment: {clusterName: ${clusterName}${from}, storeName: ${storeName}${history}, last: true}}`;
}
