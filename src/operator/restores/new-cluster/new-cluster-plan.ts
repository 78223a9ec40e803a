/**
 * A restore into a new cluster: the archive is verified, the cluster is created, its data are compared, and a write is
 * tried.
 */

import type { NewClusterSpec, RaftCluster } from '../../../api/cluster.ts';
import { type Condition, findCondition, isTrue } from '../../../api/conditions.ts';
import { apiVersion } from '../../../api/meta.ts';
import { baseKeyOf, type RaftRestoreStatus, targetName, toOrigin } from '../../../api/restore.ts';
import type { AsWritten } from '../../../api/schema.ts';
import { capitalize } from '../../../base/capitalize.ts';
import { OPERATOR_USER } from '../../../engines/engine.ts';
import { lettingIn } from '../../../engines/missing-rights.ts';
import { profileOf } from '../../../engines/register.ts';
import { type Live, ownedBy } from '../../../kube/objects.ts';
import type { ManifestOf } from '../../../kube/shapes.ts';
import { describeRenewed, findDataTime } from '../../health/restore-words.ts';
import { adviseRestart, nameClients } from '../../resources/clients/affected-clients.ts';
import { isRunReason } from '../../resources/conditions/run-reasons.ts';
import { expiries } from '../../resources/jobs/job-state.ts';
import {
  NO_CLAIM,
  NODE_DISK,
  NOT_BACKED_UP,
  RESTORE,
  RESTORE_REVISION,
  RESTORE_UID,
  VERIFIED_SNAPSHOT,
} from '../../resources/labels.ts';
import { memberNames } from '../../resources/names.ts';
import { type Ancestor, withMarksCure } from '../../resources/pods/inheritance.ts';
import { sizeRestoreTest } from '../../resources/pods/sizing.ts';
import { chooseLeaseEnds, describeEndedKeys, isOfOwnName } from '../../resources/replacement/restore-rules.ts';
import { counted, listedMember } from '../../resources/words/units.ts';
import { note } from '../../runtime/event-words.ts';
import {
  allBytesOf,
  describeAppliedChanges,
  describeOutcome,
  planEnd,
  planProgress,
  planWait,
  restoreStatus,
  SERVING_PERCENT,
  VERIFIED_PERCENT,
} from '../restore-status.ts';
import type { Archive, RestoreObserved, RestorePlan, TargetPhrases } from '../restore-types.ts';
import { archivedVersion, restoredSpec } from '../source/archive-fits.ts';
import { lookUpSource, planWithoutArchive } from '../source/named-archive.ts';
import { planVerification } from '../source/verifying-archive.ts';
import { isOfRestore, takenTarget } from './cluster-name.ts';
import type { MemberFingerprint, NewClusterObserved } from './new-cluster-types.ts';
import { newClusterOf } from './new-cluster-types.ts';

/** Members that have not served after this time usually do not start by themselves. */
const STUCK_MS = 300_000;
/** No watch reports that the answers of members have changed. */
const LOOK_AGAIN_MS = 15_000;

export const phrasesOfNew: TargetPhrases = {
  specField: 'spec.target.newCluster.spec',
  done: 'created',
  next: 'its cluster is created',
};

export function planNewCluster(observed: NewClusterObserved, now: Date): RestorePlan {
  const { restore } = observed;
  const target = { ...newClusterOf(restore), phrases: phrasesOfNew };
  const source = lookUpSource(observed);
  if (source.kind !== 'archive') return planWithoutArchive(observed, source, now);
  if (isTrue(restore.status?.conditions, 'Verified')) return planRestoredCluster(observed, source.archive, now);
  const problem = orderProblem(target.spec);
  if (problem !== undefined) return planEnd(observed, 'Rejected', `${problem}. Nothing was created`, now);
  return planIfTaken(observed, now) ?? planVerification(observed, target, source.archive, now);
}

function planIfTaken(observed: NewClusterObserved, now: Date): RestorePlan | undefined {
  const taken = takenTarget(observed);
  if (!taken) return undefined;
  return taken.final
    ? planEnd(observed, 'Rejected', taken.message, now)
    : planWait(observed, taken.reason, taken.message, now);
}

/** All that follows the verification. */
export function planRestoredCluster(observed: NewClusterObserved, archive: Archive, now: Date): RestorePlan {
  const { restore, target } = observed;
  const name = targetName(restore);
  const mine = target && isOfRestore(restore, target) ? target : undefined;
  if (!mine && restore.status?.clusterName === undefined) return createCluster(observed, archive, now);
  if (!mine || mine.metadata.deletionTimestamp !== undefined) {
    const message = `RaftCluster "${name}" was deleted while it was restored: create another RaftRestore`;
    return planEnd(observed, 'Failed', message, now);
  }
  if (!isServing(mine)) return awaitMembers(observed, archive, mine, now);
  // The data are compared once: clients may write and compact from then on.
  return restore.status?.restored === undefined
    ? compareMembers(observed, archive, mine, now)
    : proveWrite(observed, archive, mine, now);
}

/**
 * Whether all members that the spec now asks for have joined and serve. A cluster that hibernates is ready too, but
 * does not serve.
 */
export function isServing({ metadata, spec, status }: Live<RaftCluster>): boolean {
  const ready = findCondition(status?.conditions, 'Ready');
  return (
    spec.replicas > 0 &&
    status?.formed === true &&
    ready?.status === 'True' &&
    ready.observedGeneration === metadata.generation
  );
}

function createCluster(observed: NewClusterObserved, archive: Archive, now: Date): RestorePlan {
  const { restore, refused } = observed;
  const taken = planIfTaken(observed, now);
  if (taken) return taken;
  const create = { kind: 'createCluster', cluster: restoredCluster(observed, archive) } as const;
  if (refused === undefined) return { actions: [create] };
  const { name } = newClusterOf(restore);
  const message = `Kubernetes refuses RaftCluster "${name}", and the operator tries again: ${withLabelsCure(refused)}`;
  return { actions: [...planWait(observed, 'ClusterRefused', message, now).actions, create] };
}

function awaitMembers(
  observed: NewClusterObserved,
  archive: Archive,
  target: Live<RaftCluster>,
  now: Date,
): RestorePlan {
  const { metadata, status } = target;
  // With that reason, the cluster still quotes this restore.
  const conditions = status?.conditions?.filter(({ reason }) => reason !== 'AutoRestoring');
  const ready = findCondition(conditions, 'Ready');
  const progressing = findCondition(conditions, 'Progressing');
  const words = [ready?.message ?? 'its members are being created'];
  // What keeps the cluster from being changed is not always what its members wait for.
  const blocked =
    progressing?.status === 'False' && progressing.reason !== 'UpToDate' ? progressing.message : undefined;
  if (blocked !== undefined && !words[0]!.includes(blocked)) words.push(blocked);
  words.push(...describeInherited(observed));
  // A RaftCluster that asked for its data may have waited long before its members could start.
  const verifiedAt = Date.parse(
    findCondition(observed.restore.status?.conditions, 'Verified')?.lastTransitionTime ?? '',
  );
  const stuckMs = Math.max(Date.parse(metadata.creationTimestamp), verifiedAt || 0) + STUCK_MS - now.getTime();
  if (stuckMs <= 0)
    words.push(
      `if this does not pass, correct what it names in the RaftCluster, and the restore continues; or delete the RaftCluster and its disks, and create another RaftRestore`,
    );
  const message = `RaftCluster "${metadata.name}": ${words.join('; ')}`;
  const facts = {
    archive,
    ...allBytesOf(archive),
    percent: restoringPercent(observed, target),
    clusterName: metadata.name,
  };
  const shut = shutOut(target);
  const plan = shut
    ? planWait(observed, isRunReason(shut.reason) ? shut.reason : 'NeedsYou', `${message}; ${shut.message}`, now, facts)
    : planProgress(observed, 'Restoring', message, now, facts);
  return { ...plan, requeueAfterMs: stuckMs > 0 ? stuckMs : LOOK_AGAIN_MS };
}

/** The alarms that came with the data, as phrases. */
function describeInherited({ inherited }: NewClusterObserved): string[] {
  return inherited.map(({ type, memberId, error }) => {
    const why = error === undefined ? '' : `, which has failed so far: ${error}`;
    return `the alarm ${type} of ${listedMember(memberId)} came with the data, and the operator disarms it${why}`;
  });
}

/** Users came with the data, and the operator is none of them. This condition says what gives it access. */
function shutOut({ status }: RaftCluster): Condition | undefined {
  const users = findCondition(status?.conditions, 'UsersReady');
  return users?.status === 'False' ? users : undefined;
}

function restoringPercent({ progress }: RestoreObserved, { status, spec }: RaftCluster): number {
  const span = SERVING_PERCENT - VERIFIED_PERCENT;
  const fetched = (progress?.percent ?? 0) / 200;
  const served = (status?.readyReplicas ?? 0) / Math.max(1, spec.replicas);
  return Math.floor(VERIFIED_PERCENT + span * Math.min(1, Math.max(fetched, served)));
}

function compareMembers(
  observed: NewClusterObserved,
  archive: Archive,
  target: Live<RaftCluster>,
  now: Date,
): RestorePlan {
  const { name } = target.metadata;
  const comparison = compare(archive, memberNames(name, target.spec.replicas), observed.fingerprints);
  if (comparison.kind === 'equal') return proveWrite(observed, archive, target, now);
  const { revision, keys = 0, hash } = archive;
  const facts = { archive, ...allBytesOf(archive), percent: SERVING_PERCENT, clusterName: name };
  const list = (separator: string) => comparison.members.join(separator);
  switch (comparison.kind) {
    case 'differs': {
      const message = `the data of RaftCluster "${name}" differ from those of the archive (revision ${revision}, ${counted(keys, 'key')}, hash ${hash}): ${list('; ')}. Do not use this cluster: delete it and its disks, and create another RaftRestore`;
      return planEnd(observed, 'Failed', message, now, { failureCode: 'DATA_DIFFER' });
    }
    case 'unprovable': {
      const message = `the data of RaftCluster "${name}" cannot be compared with the archive (revision ${revision}, hash ${hash}): ${list('; ')}. No difference was seen. To be sure, restore into another cluster, and let no client compact it before the restore is complete`;
      return planEnd(observed, 'Failed', message, now);
    }
    case 'forbidden': {
      const message = `the data cannot be compared, because members reject the operator: ${list('; ')}. ${shutOut(target)?.message ?? lettingIn(OPERATOR_USER)}`;
      return { ...planWait(observed, 'AuthenticationRequired', message, now, facts), requeueAfterMs: LOOK_AGAIN_MS };
    }
    case 'open': {
      const { hashedShare = 0 } = observed;
      const done = hashedShare > 0 ? ` (${Math.floor(100 * hashedShare)} % done)` : '';
      const message = `the data are compared with the archive${done}: waiting for ${list(', ')}`;
      const percent = SERVING_PERCENT + Math.floor((100 - SERVING_PERCENT) * Math.min(hashedShare, 0.99));
      return {
        ...planProgress(observed, 'Comparing', message, now, { ...facts, percent }),
        requeueAfterMs: LOOK_AGAIN_MS,
      };
    }
  }
}

/** The data are right. But a cluster that accepts no writes is of no use to its clients, so a write is tried. */
function proveWrite(observed: NewClusterObserved, archive: Archive, target: Live<RaftCluster>, now: Date): RestorePlan {
  const { restore, write } = observed;
  const { name } = target.metadata;
  const { keys = 0, hash = '' } = archive;
  const archived = archive.revision ?? 0;
  const compared = [...observed.fingerprints.values()].find(({ fingerprint }) => fingerprint)?.fingerprint;
  const revision = restore.status?.restored?.revision ?? compared?.revision ?? archived;
  const { endedKeys } = write ?? {};
  const facts = { archive, ...allBytesOf(archive), clusterName: name, restored: { revision, keys, hash }, endedKeys };
  const { replicas } = target.spec;
  const hold =
    replicas === 1
      ? `the member of RaftCluster "${name}" holds`
      : `all ${replicas} members of RaftCluster "${name}" hold`;
  const holds = `${hold} the data of revision ${archived}`;
  if (write?.taken) {
    // RaftClients of a new cluster may have used a lost one of the same name.
    const names = nameClients(target.status?.clients);
    const renewed = findRenewed(observed, archive, target);
    const message = [
      ...describeOutcome(observed, keys),
      `${capitalize(holds)}, and it takes writes`,
      ...(revision === archived ? [] : [`Revisions continue from ${revision}`]),
      ...describeAppliedChanges(archive),
      ...(archive.changes ? ['Users and roles are those of the archive'] : []),
      ...describeEndedKeys(endedKeys, chooseLeaseEnds(target.spec)),
      ...describeRenewed(renewed),
      ...(names === '' ? [] : [adviseRestart(names)]),
    ].join('. ');
    const status = restoreStatus(restore, [{ type: 'Complete', status: 'True', reason: 'Succeeded', message }], now, {
      ...facts,
      renewed,
      completed: true,
      percent: 100,
    });
    return {
      actions: [
        { kind: 'status', status },
        { kind: 'event', event: note('RestoreCompleted', 'CompareData', message) },
        ...expiries(observed.jobs, now),
      ],
    };
  }
  const going = { ...facts, percent: Math.max(SERVING_PERCENT, restore.status?.progress?.percent ?? 0) };
  const lifts = describeInherited(observed);
  if (write?.error === undefined || lifts.length > 0) {
    const tried = ['the operator is trying a write', ...lifts].join('; ');
    return {
      ...planProgress(observed, 'ProvingWrite', `${holds}; ${tried}`, now, going),
      requeueAfterMs: LOOK_AGAIN_MS,
    };
  }
  const alarms = target.status?.alarms?.map(({ type, message }) => `${type}: ${message}`) ?? [];
  const cure = shutOut(target)?.message ?? (alarms.join('; ') || 'See its conditions and the logs of its members');
  const message = `${holds}, but it takes no writes: ${write.error}. ${cure}. The restore is complete as soon as a write goes through`;
  return { ...planWait(observed, 'WritesRefused', message, now, going), requeueAfterMs: LOOK_AGAIN_MS };
}

/** A clone has had no applications. A RaftClient that was created again has another user, since its UID names that. */
function findRenewed(
  { restore, inStore = [], hasNewCa: ca = false, targetClients = [] }: NewClusterObserved,
  archive: Archive,
  target: RaftCluster,
): RaftRestoreStatus['renewed'] {
  const dataAt = Date.parse(findDataTime(restore, inStore) ?? '');
  const users = targetClients.filter(({ metadata }) => !(Date.parse(metadata.creationTimestamp) <= dataAt)).length;
  return isOfOwnName(target, baseKeyOf(archive)) && (ca || users > 0) ? { ca, users } : undefined;
}

export type MemberComparison =
  | { readonly kind: 'equal' }
  /** `members`: one phrase for each, in words. */
  | { readonly kind: 'differs' | 'unprovable' | 'forbidden' | 'open'; readonly members: readonly string[] };

/**
 * Compares the data of every member with what the archive says of itself, at the revision that the archive's became.
 */
export function compare(
  archive: Archive,
  members: readonly string[],
  fingerprints: ReadonlyMap<string, MemberFingerprint>,
): MemberComparison {
  const findings: Record<Exclude<MemberComparison['kind'], 'equal'>, string[]> = {
    differs: [],
    unprovable: [],
    forbidden: [],
    open: [],
  };
  for (const member of members) {
    const { fingerprint, code, error = 'no reason given' } = fingerprints.get(member) ?? {};
    if (fingerprint) {
      const { keys, hash } = fingerprint;
      if (keys === archive.keys && hash === archive.hash) continue;
      findings.differs.push(`${member} has ${counted(keys, 'key')} with hash ${hash}`);
    } else if (code === 'ENGINE_REVISION_UNAVAILABLE') {
      // It is no difference if a client has compacted the revision away. It is one if the member never reached it.
      // The word is from etcd's protocol (`ETCD_COMPACTED`), which both engines speak.
      findings[/compacted/.test(error) ? 'unprovable' : 'differs'].push(`${member}: ${error}`);
    } else if (code === 'ENGINE_FORBIDDEN') findings.forbidden.push(`${member}: ${error}`);
    else findings.open.push(fingerprints.get(member)?.error === undefined ? member : `${member} (${error})`);
  }
  for (const kind of ['differs', 'unprovable', 'forbidden', 'open'] as const)
    if (findings[kind].length > 0) return { kind, members: findings[kind] };
  // Without members, nothing is proven.
  return members.length > 0 ? { kind: 'equal' } : { kind: 'open', members: ['members'] };
}

/**
 * The cluster for a verified archive. It has no owner, so that it outlives its RaftRestore, unless it exists only for a
 * proof. The checksum makes sure that members fetch the very archive that was verified.
 */
function restoredCluster(
  { restore, store }: NewClusterObserved,
  archive: NonNullable<RaftRestoreStatus['archive']>,
): ManifestOf<AsWritten<RaftCluster['spec']>> {
  const { name, spec } = newClusterOf(restore);
  const { revision, firstRevision } = archive;
  const { archive: stored, ...until } = toOrigin(restore, archive) ?? {};
  const verifiedSnapshot = restore.metadata.labels?.[VERIFIED_SNAPSHOT];
  const hasNoClaim = verifiedSnapshot !== undefined && restore.metadata.annotations?.[NO_CLAIM] !== undefined;
  return {
    apiVersion,
    kind: 'RaftCluster',
    metadata: {
      name,
      namespace: restore.metadata.namespace ?? 'default',
      ...(verifiedSnapshot === undefined
        ? {}
        : { labels: { [VERIFIED_SNAPSHOT]: verifiedSnapshot, ...NOT_BACKED_UP }, ownerReferences: [ownedBy(restore)] }),
      annotations: {
        [RESTORE]: restore.metadata.name,
        [RESTORE_UID]: restore.metadata.uid,
        ...(revision === undefined ? {} : { [RESTORE_REVISION]: String(revision) }),
        ...(hasNoClaim && { [NODE_DISK]: sizeRestoreTest(archive.stateBytes ?? 0) }),
      },
    },
    spec: {
      ...withStoreLabels(restoredSpec(spec, archivedVersion(spec, archive)), store?.spec),
      bootstrap: { restore: { ...stored, ...until, ...(firstRevision && { firstRevision }) } },
    },
  };
}

/**
 * An admission rule may demand labels that the restore's author may not set, or that were lost with the first cluster.
 * Annotations are never taken: one could make another controller copy the cluster's Secrets.
 */
function withStoreLabels(spec: NewClusterSpec, store: Ancestor): NewClusterSpec {
  const labels = store?.inheritedMetadata?.labels;
  if (labels === undefined || spec.inheritedMetadata?.labels !== undefined) return spec;
  return { ...spec, inheritedMetadata: { ...spec.inheritedMetadata, labels } };
}

/** For a refusal of the new cluster by an admission rule. */
export const withLabelsCure = (refusal: string): string =>
  withMarksCure(refusal, 'spec.inheritedMetadata of the store, or of the new cluster if that has its own');

const NEW_CLUSTER = 'spec.target.newCluster';

/** What is wrong with the request itself, whatever the archive holds. */
function orderProblem(spec: NewClusterSpec): string | undefined {
  if (spec.replicas === 0)
    return `${NEW_CLUSTER}.spec.replicas is 0: no member would hold the data, and nothing could be compared. Set it to 1 or more. The cluster can hibernate once it is restored`;
  const [problem] = profileOf(spec.engine.type).problems(spec.engine);
  return problem && `${NEW_CLUSTER}.${problem}`;
}
