/** What a restore reads: which archive, and where it looks for a moment that the members lack. */

import type { KeptAside } from '../../../api/cluster-status.ts';
import { findCondition, upTo } from '../../../api/conditions.ts';
import { baseKeyOf, storeNameIn, storeNameOf } from '../../../api/restore.ts';
import type { AppliedChanges } from '../../../archives/contract/job-result.ts';
import type { VolumeReport } from '../../../base/lineage.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import type { RunExplanation } from '../../resources/conditions/run-reasons.ts';
import type { JobInput } from '../../resources/jobs/job-manifest.ts';
import { diskOf } from '../../resources/names.ts';
import { podReady } from '../../resources/pods/pods.ts';
import { losesArchive } from '../../resources/stores/expired-snapshots.ts';
import { notFound } from '../../resources/words/not-found.ts';
import { planEnd, planWait, type RestoreFacts } from '../restore-status.ts';
import type { Archive, RestoreObserved, RestorePlan } from '../restore-types.ts';

export type SourceLookup =
  | ({ readonly kind: 'waits' } & RunExplanation)
  | { readonly kind: 'rejected'; readonly message: string }
  | { readonly kind: 'archive'; readonly archive: Archive };

/** Once the archive is in the status it stays, whatever happens to the snapshot that named it. */
export function lookUpSource({ restore, snapshot, copies = [], others }: RestoreObserved): SourceLookup {
  const known = restore.status?.archive;
  if (known && storeNameOf(known) !== undefined && baseKeyOf(known) !== undefined)
    return { kind: 'archive', archive: known };
  const { source } = restore.spec;
  if (source.archive) return { kind: 'archive', archive: source.archive };
  // The Job that reads the archive finds out which one it is.
  const storeName = storeNameIn(source) ?? (source.moment && known?.storeName);
  if (storeName !== undefined) return { kind: 'archive', archive: { storeName } };
  const name = source.snapshotName ?? '';
  // A copy may outlive the original.
  if (!snapshot && copies[0]) return { kind: 'archive', archive: copies[0] };
  if (!snapshot)
    return {
      kind: 'waits',
      reason: 'SnapshotNotFound',
      message: `spec.source.snapshotName: ${notFound('RaftSnapshot', { ...restore.metadata, name }, others)}: create it, or name the archive in spec.source.archive of another RaftRestore`,
    };
  const { status, spec, metadata } = snapshot;
  if (metadata.deletionTimestamp !== undefined && losesArchive(snapshot))
    return { kind: 'rejected', message: `RaftSnapshot "${name}" is being deleted, and its archive with it` };
  const complete = findCondition(status?.conditions, 'Complete');
  if (complete?.status !== 'True' && status?.completionTime !== undefined)
    return {
      kind: 'rejected',
      message: `RaftSnapshot "${name}" holds no archive: ${complete?.message ?? 'it failed'}`,
    };
  // The snapshot of a cluster that is lost never completes.
  const instead = ['ClusterNotFound', 'ClusterNotReady', 'ClusterHibernated'].includes(complete?.reason ?? '')
    ? '. To restore earlier data now, create another RaftRestore with an older RaftSnapshot, or with an archive in spec.source.archive'
    : '';
  if (complete?.status !== 'True' || status?.key === undefined)
    return {
      kind: 'waits',
      reason: 'SnapshotNotComplete',
      message: `RaftSnapshot "${name}" is not complete yet: ${complete?.message ?? 'it has not begun'}. The restore continues once it is${instead}`,
    };
  const { checksum } = status;
  return {
    kind: 'archive',
    archive: { storeName: spec.storeName, key: status.key, checksum },
  };
}

export function planWithoutArchive(
  observed: RestoreObserved,
  source: Exclude<SourceLookup, { kind: 'archive' }>,
  now: Date,
): RestorePlan {
  return source.kind === 'waits'
    ? planWait(observed, source.reason, source.message, now)
    : planEnd(observed, 'Rejected', source.message, now);
}

interface WithVolumes extends RestoreObserved {
  readonly memberPods?: readonly Live<Pod>[];
  readonly volumes?: { readonly reports: ReadonlyMap<string, VolumeReport> };
}

/** `why`: the refusal of the source that was tried. Undefined if none is left. */
export function nextSource(observed: WithVolumes, tried: 'members' | 'keptAside', why: string) {
  return tried === 'members' && asideToRead(observed) ? 'keptAside' : turnToStore(observed, why);
}

/**
 * What a restore records to go on in that store. `why`: the refusal of the members. Undefined if there is no such
 * store.
 */
export function turnToStore({ restore, changesStoreName: storeName }: RestoreObserved, why: string) {
  if (storeName === undefined || restore.spec.source.moment === undefined) return undefined;
  const facts: RestoreFacts = { archive: { storeName }, notInMembers: upTo(2048, why) };
  return {
    message: `the members do not have the moment, so it is looked for in RaftSnapshotStore "${storeName}"`,
    facts,
  };
}

/** The volume of the ready member that keeps most earlier data. The Job has to run on that member's node. */
export function asideToRead(observed: WithVolumes): JobInput['aside'] {
  const { target, memberPods = [] } = observed;
  const entries = target?.status?.keptAside?.toReversed() ?? [];
  // A kubelet starts no pod whose claim is being deleted.
  const mountable = { ...observed, disks: observed.disks.filter(({ metadata }) => !metadata.deletionTimestamp) };
  const volumes = memberPods.filter(podReady).flatMap(({ metadata: { name }, spec: { nodeName } }) => {
    const lineages = entries
      .filter((entry) => keepersOf(mountable, entry).includes(name))
      .map(({ lineage }) => lineage);
    return nodeName === undefined || lineages.length === 0 ? [] : [{ lineages, claim: diskOf(name), nodeName }];
  });
  return volumes.sort((a, b) => b.lineages.length - a.lineages.length || a.claim.localeCompare(b.claim))[0];
}

/** The members that still have these data. A volume that is newer than the entry has none of them. */
export function keepersOf({ disks, volumes }: WithVolumes, { lineage, since, members = [] }: KeptAside): string[] {
  return members.filter((member) => {
    const disk = disks.find(({ metadata }) => metadata.name === diskOf(member));
    const isReported = volumes?.reports.get(member)?.aside.some((kept) => kept.lineage === lineage) ?? true;
    return disk !== undefined && disk.metadata.creationTimestamp <= since && isReported;
  });
}

/**
 * The record of an archive in `storeName`, with the key and the changes that a Job has read. See `archivedChanges` in
 * api/restore.ts.
 */
export function withSource(
  { storeName = '', key: _, changes: __, ...facts }: Archive,
  { key, changes }: { readonly key: string; readonly changes?: AppliedChanges },
): Archive {
  if (!changes) return { ...facts, storeName, key };
  return { ...facts, changes: { storeName, baseKey: key, folder: changes.folder, count: changes.count } };
}
