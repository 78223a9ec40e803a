/** The Jobs of a RaftSnapshot, and the key of its archive. */

import { engineOf, isExternal } from '../../../api/cluster.ts';
import { findFork } from '../../../api/fork.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore, RaftSnapshotStoreSpec } from '../../../api/store.ts';
import { archiveKey } from '../../../archives/contract/archive-key.ts';
import type { JobRequest } from '../../../archives/contract/job-requests.ts';
import { type ArchiveFacts, type Descent, toStoredFacts } from '../../../archives/stores/archive-facts.ts';
import { DAY_MS } from '../../../base/time-units.ts';
import type { Job } from '../../../kube/kinds.ts';
import { type Live, type OwnerReference, ownedBy } from '../../../kube/objects.ts';
import type { JobManifest } from '../../../kube/shapes.ts';
import { isArchiveKept, keyOfArchive } from '../../resources/backups/archive-ownership.ts';
import { isRestored } from '../../resources/backups/cluster-backups.ts';
import { isDamaged, isOutvoted } from '../../resources/backups/restorable.ts';
import { clientUrls } from '../../resources/clients/client-urls.ts';
import { isAsMade } from '../../resources/conditions/outcome.ts';
import { jobManifest, packTimes } from '../../resources/jobs/job-manifest.ts';
import { readRequest } from '../../resources/jobs/job-state.ts';
import { readHold } from '../../resources/key-drops/holds.ts';
import { SNAPSHOT } from '../../resources/labels.ts';
import { jobNames } from '../../resources/names.ts';
import { pastRestores } from '../../resources/replacement/kept-aside.ts';
import { describeRecord } from './describe-record.ts';
import type { CopySource } from './snapshot-obstacles.ts';
import type { SnapshotObserved } from './snapshot-types.ts';

function urlsOf({ cluster, urls = [] }: SnapshotObserved): readonly string[] {
  return cluster === undefined || isExternal(cluster) ? urls : clientUrls(cluster);
}

/** The common prefix of the archives of all snapshots that ever had this name. */
function prefixOfArchives({ metadata, spec }: Live<RaftSnapshot>): string {
  const { namespace = 'default', name } = metadata;
  return archiveKey({ namespace, cluster: spec.clusterName, name, uid: '' }).slice(0, -'.snap'.length);
}

/**
 * Until when the archive that the snapshot writes now is locked, as far as the operator knows; undefined if it is not.
 */
export function lockOf({ spec, status }: Live<RaftSnapshot>, now: Date): Date | undefined {
  if (spec.lockDays === undefined) return undefined;
  return new Date(status?.lockedUntil ?? now.getTime() + spec.lockDays * DAY_MS);
}

/** The first history of a cluster that began empty continues none. */
function describeDescent({ cluster, restores = [] }: SnapshotObserved): Descent | undefined {
  if (cluster === undefined) return undefined;
  // The cluster's status lists a restore only a moment after its end, and a script takes a snapshot at once.
  const restored = isRestored(cluster) || (!isExternal(cluster) && pastRestores({ cluster, restores }) !== undefined);
  if (cluster.status?.lineage === undefined && !restored) return undefined;
  // After a person has accepted a loss, the next rebuild must not ask about it again.
  const fork = cluster.status?.firstStart?.acceptedUntil === undefined ? findFork(cluster) : undefined;
  return { since: cluster.metadata.creationTimestamp, isRestored: restored, fork };
}

export function saveJob(observed: SnapshotObserved, store: Live<RaftSnapshotStore>): JobManifest {
  const { snapshot, cluster } = observed;
  return job(observed, store, jobNames.save(snapshot.metadata.name), {
    verb: 'save',
    key: keyOfArchive(snapshot),
    endpoints: urlsOf(observed),
    engine: cluster === undefined ? 'Embedded' : engineOf(cluster),
    cluster: snapshot.spec.clusterName,
    once: true,
    times: packTimes(observed.revisions),
    descent: describeDescent(observed),
    lockDays: snapshot.spec.lockDays,
    record: describeRecord(observed, store),
    // A snapshot that its policy has just made is certainly new, even if two Kubernetes clusters share a store and have
    // the same schedules.
    refuseOthers: isAsMade(snapshot) ? undefined : prefixOfArchives(snapshot),
  });
}

/** Copies the archive of `first`, as its status tells it. */
export function copyJob(
  observed: SnapshotObserved,
  store: Live<RaftSnapshotStore>,
  { first, source }: CopySource,
): JobManifest {
  const { snapshot } = observed;
  const { key: from = '', checksum, sizeBytes } = first.status ?? {};
  const { lockDays } = snapshot.spec;
  const record = describeRecord({ ...observed, first }, store);
  const request = { verb: 'copy', from, key: keyOfArchive(snapshot), checksum, sizeBytes, lockDays, record } as const;
  return job(observed, store, jobNames.save(snapshot.metadata.name), request, { source: source.spec });
}

/**
 * Reads the archive again, because the result of the Job that wrote it was lost. That Job succeeded, so the archive
 * exists. To save again would overwrite it with today's data, and those may be damaged by now.
 */
export function readAgainJob(observed: SnapshotObserved, store: Live<RaftSnapshotStore>): JobManifest {
  const { snapshot } = observed;
  const name = jobNames.saveAgain(snapshot.metadata.name);
  return job(observed, store, name, { verb: 'verify', key: keyOfArchive(snapshot) });
}

/**
 * Looks for the snapshot's archive, and verifies it whole. A snapshot that has begun knows its key: other archives of
 * its name may come from another Kubernetes cluster that shares the store.
 */
export function findJob(observed: SnapshotObserved, store: Live<RaftSnapshotStore>): JobManifest {
  const { snapshot } = observed;
  const name = jobNames.find(snapshot.metadata.name);
  return snapshot.status?.startTime === undefined
    ? job(observed, store, name, { verb: 'find', prefix: prefixOfArchives(snapshot) })
    : job(observed, store, name, { verb: 'verify', key: snapshot.status.key ?? keyOfArchive(snapshot) });
}

/**
 * Whether the store should note that a user keeps the archive. With `Retain`, the annotation means nothing, and an
 * earlier note stays.
 */
export const wantsKeptNote = (snapshot: RaftSnapshot): true | undefined =>
  (snapshot.spec.deletionPolicy === 'Delete' ? isArchiveKept(snapshot) : snapshot.status?.kept) || undefined;

/**
 * Writes beside the archive which restore has given it up, or that none does any more, and whether it is outvoted,
 * damaged, held or kept.
 */
export function noteJob(observed: SnapshotObserved, store: Live<RaftSnapshotStore>, givenUpBy = ''): JobManifest {
  const { metadata, status: { key = '', sizeBytes = 0, verification: _, ...known } = {} } = observed.snapshot;
  const heldFor = readHold(observed.snapshot);
  const facts = toStoredFacts({
    ...known,
    sizeBytes,
    givenUpBy,
    outvoted: isOutvoted(observed.snapshot) || undefined,
    damaged: isDamaged(observed.snapshot) || (known.damaged ? false : undefined),
    kept: wantsKeptNote(observed.snapshot) ?? (known.kept ? false : undefined),
    heldFor,
    endsHold: known.heldFor && !heldFor ? true : undefined,
  });
  return job(observed, store, jobNames.note(metadata.name), { verb: 'note', key, facts });
}

/** Notes that the archive of a deleted snapshot is kept. */
export function keepJob(
  observed: SnapshotObserved,
  store: Live<RaftSnapshotStore>,
  owner: OwnerReference,
): JobManifest {
  const { metadata, status: { key = '', sizeBytes = 0 } = {} } = observed.snapshot;
  const facts = toStoredFacts({ sizeBytes, kept: true });
  return job(observed, store, jobNames.remove(metadata.name), { verb: 'note', key, facts }, { owner });
}

export type Notes = Pick<ArchiveFacts, 'givenUpBy' | 'outvoted' | 'damaged' | 'heldFor' | 'kept'>;

/** What a Job of `noteJob` writes. Undefined if that cannot be told. */
export function readNotes(noting: Live<Job>): Notes | undefined {
  const request = readRequest(noting, 'note');
  if (!request || !('facts' in request)) return undefined;
  const { givenUpBy, outvoted, damaged, heldFor, kept } = request.facts;
  return {
    givenUpBy: givenUpBy || undefined,
    outvoted,
    damaged: damaged || undefined,
    heldFor,
    kept: kept || undefined,
  };
}

/** `owner`: the snapshot, unless that is deleted. */
export function deleteJob(
  observed: SnapshotObserved,
  store: Live<RaftSnapshotStore>,
  owner: OwnerReference = ownedBy(observed.snapshot),
): JobManifest {
  const { snapshot } = observed;
  // If the object knows of the note that keeps the archive, a user has removed the annotation since.
  const { key = keyOfArchive(snapshot), kept: alsoKept } = snapshot.status ?? {};
  return job(observed, store, jobNames.remove(snapshot.metadata.name), { verb: 'delete', key, alsoKept }, { owner });
}

function job(
  { snapshot, cluster, settings }: SnapshotObserved,
  store: Live<RaftSnapshotStore>,
  name: string,
  request: JobRequest,
  {
    owner = ownedBy(snapshot),
    source,
  }: { readonly owner?: OwnerReference; readonly source?: RaftSnapshotStoreSpec } = {},
): JobManifest {
  return jobManifest({
    name,
    namespace: snapshot.metadata.namespace ?? 'default',
    owner,
    cluster: snapshot.spec.clusterName,
    component: 'snapshot',
    labels: { [SNAPSHOT]: snapshot.metadata.name },
    request,
    store: store.spec,
    storeName: store.metadata.name,
    source,
    worksFor: cluster?.spec,
    speaksWith: request.verb === 'save' ? cluster : undefined,
    settings,
  });
}
