/**
 * What a cluster's status remembers of the replacements of its data: which earlier data the members keep, and which
 * restores there were. Members delete by this record, and undo reads it. So nothing depends on a RaftRestore or
 * RaftRecovery that a user may delete.
 */

import type { RaftCluster } from '../../../api/cluster.ts';
import type { KeptAside, PastRestore } from '../../../api/cluster-status.ts';
import { MAX_PAST_RESTORES } from '../../../api/cluster-status.ts';
import { isTrue } from '../../../api/conditions.ts';
import { raftRecovery, raftRestore } from '../../../api/kinds.ts';
import type { RaftRecovery } from '../../../api/recovery.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { HOUR_MS } from '../../../base/time-units.ts';
import type { ClusterConfig, StoredConfig } from '../../../engines/profile.ts';
import type { Live } from '../../../kube/objects.ts';
import { keyOf } from '../../../kube/objects.ts';
import { hashOf } from '../../runtime/manifests.ts';
import type { Views } from '../dependencies.ts';
import { CONFIRMED } from '../labels.ts';
import { holderName, holdsLock } from './lock.ts';
import { decodeRestoreState, hadNoData } from './restore-state.ts';

/** The RaftRestores and RaftRecoveries that name a cluster. */
export interface Replacers {
  readonly restores: readonly Live<RaftRestore>[];
  readonly recoveries: readonly Live<RaftRecovery>[];
}

export const replacersOf = ({ restores, recoveries }: Views, cluster: Live<RaftCluster>): Replacers => ({
  restores: restores.byIndex('target', keyOf(cluster)),
  recoveries: recoveries.byIndex('cluster', keyOf(cluster)),
});

type Replacer = Live<RaftRestore> | Live<RaftRecovery>;

export interface Remembered extends Replacers {
  readonly cluster: Live<RaftCluster>;
  /** The lineage of the cluster from now on. */
  readonly lineage: number | undefined;
  /**
   * By how much the clock of the operator's machine is ahead of `now`, which is the API server's. A time is over only
   * by both.
   */
  readonly clockAheadMs?: number | undefined;
  /** What the ConfigMap has told the members so far. It counts for data that no record speaks of. */
  readonly configured: Pick<StoredConfig, 'keepAside' | 'keepAsideUntil'>;
}

/** Until when the members keep the data that this restore has replaced, if it ends at `endedAt`. */
export const undoTime = ({ spec }: RaftRestore, endedAt: Date): string =>
  timestamp(new Date(endedAt.getTime() + (spec.target.cluster?.undoHours ?? 24) * HOUR_MS));

export const lastLineageOf = ({ lineage, lastLineage = lineage }: KeptAside): number => lastLineage;

/** A restore onto empty disks has an entry too, but no member whose data an undo could take. */
export const holdsData = ({ members }: KeptAside): boolean => members?.length !== 0;

export const isOfRecovery = ({ record }: KeptAside): boolean => record?.startsWith(`${raftRecovery.kind}/`) ?? false;

/** The next `status.keptAside`. Undefined while the data were never replaced. */
export function keptAside(input: Remembered, now: Date): KeptAside[] | undefined {
  const { cluster, lineage } = input;
  if (lineage === undefined) return undefined;
  const records = [...input.restores, ...input.recoveries].filter((record) => hasReplaced(cluster, record));
  const surely = new Date(now.getTime() + Math.min(0, input.clockAheadMs ?? 0));
  return withNewEntries(input, records, now).flatMap((entry) => {
    const record = records.find(({ metadata }) => metadata.uid === entry.uid);
    const until = entry.until ?? (record && untilOf(record));
    // Members that take their untouched folders back have nothing aside. One that is late still has.
    const { members: _, sizeBytes: __, ...bare } = entry;
    const { lineage: last, before } = record?.status?.replacement ?? {};
    const isTakenBack = before !== undefined && last?.origin?.untouched === before.lineage;
    const dated = { ...(isTakenBack ? bare : entry), ...(until !== undefined && { until }) };
    return isOver(cluster, dated, record, surely) ? [] : [dated];
  });
}

/** A record that is older than the cluster was made for another cluster of this name. */
function hasReplaced({ metadata }: Live<RaftCluster>, record: Replacer): boolean {
  const { replacement, startTime = '' } = record.status ?? {};
  if (replacement?.lineage === undefined || replacement.before === undefined) return false;
  if (startTime < metadata.creationTimestamp) return false;
  if (record.kind === raftRecovery.kind) return true;
  const { orderedFor, replacement: own } = record.status!;
  return (orderedFor?.uid ?? metadata.uid) === metadata.uid && decodeRestoreState(own!).kind !== 'Abandoned';
}

/** Adds the lineages that the cluster has left since its status was last written. */
function withNewEntries(
  { cluster, lineage = 1, configured }: Remembered,
  records: readonly Replacer[],
  now: Date,
): KeptAside[] {
  const { keptAside: known, lineage: present = 1, sizeBytes, version } = cluster.status ?? {};
  const entries = [...(known ?? [])];
  const newestFirst = records.toSorted((a, b) => b.status!.startTime!.localeCompare(a.status!.startTime!));
  for (let left = known ? present : 1; left < lineage; left++) {
    const record = newestFirst.find((replacer) => spans(replacer, left));
    const { before } = record?.status?.replacement ?? {};
    // The later lineages of a restore are attempts that no client has written to.
    if (record?.kind === raftRestore.kind && left !== before?.lineage) continue;
    if (configured.keepAside && left < configured.keepAside.below && !configured.keepAside.keep.includes(left))
      continue;
    const last = entries.at(-1);
    if (last && last.uid === record?.metadata.uid && lastLineageOf(last) === left - 1)
      entries[entries.length - 1] = { ...last, lastLineage: left };
    else if (record)
      entries.push({
        ...findFirstSpan(before!.lineage, left, last),
        ...factsOf(record),
        ...(sizeBytes !== undefined && !hadNoData({ before }) && { sizeBytes }),
        ...(version !== undefined && { version }),
      });
    else
      entries.push({
        lineage: left,
        since: timestamp(now),
        ...(left < present && configured.keepAsideUntil !== undefined && { until: configured.keepAsideUntil }),
      });
  }
  return entries;
}

/**
 * A recovery may begin with data that a failed restore has given up, if clients have written to them. It keeps those
 * too.
 */
function findFirstSpan(
  from: number,
  left: number,
  last: KeptAside | undefined,
): Pick<KeptAside, 'lineage' | 'lastLineage'> {
  const isUnlisted = from < left && (last === undefined || lastLineageOf(last) < from);
  return isUnlisted ? { lineage: from, lastLineage: left } : { lineage: left };
}

function spans({ status }: Replacer, lineage: number): boolean {
  const { before, lineage: next } = status!.replacement!;
  return before!.lineage <= lineage && lineage < next!.number;
}

function factsOf(record: Replacer): Omit<KeptAside, 'lineage'> {
  const { before, since } = record.status!.replacement!;
  const facts = { revision: before!.revision, since, record: holderName(record), uid: record.metadata.uid };
  if (record.kind === raftRecovery.kind) return facts;
  const { replacement } = record.status!;
  // A stored status may name the members only in its lineage.
  return { ...facts, members: replacement!.before!.members ?? replacement!.lineage!.members ?? [] };
}

/** After a RaftRecovery the data may exist nowhere else, so they have no time. */
function untilOf(record: Replacer): string | undefined {
  if (record.kind === raftRecovery.kind || record.status?.completionTime === undefined) return undefined;
  return record.status.replacement?.undoUntil ?? undoTime(record, new Date(record.status.completionTime));
}

function isOver(cluster: Live<RaftCluster>, entry: KeptAside, record: Replacer | undefined, now: Date): boolean {
  const { operation, conditions } = cluster.status ?? {};
  if (record && holdsLock(cluster, record) && record.status?.completionTime === undefined) return false;
  const confirmedUpTo = Number(cluster.metadata.annotations?.[CONFIRMED]);
  if (record?.metadata.annotations?.[CONFIRMED] !== undefined || lastLineageOf(entry) <= confirmedUpTo) return true;
  // The holder of the lock may rely on these data. So may a user whose cluster does not serve.
  const mayBeNeeded = operation?.type === 'Restore' || !isTrue(conditions, 'Available');
  return !mayBeNeeded && Date.parse(entry.until ?? '') <= now.getTime();
}

/** When the next entry ends by itself, in milliseconds from now. */
export function nextExpiryMs(entries: readonly KeptAside[] = [], now: Date): number | undefined {
  // An entry that is over by the operator's clock may not be by the API server's.
  const waits = entries
    .map(({ until = '' }) => Date.parse(until) - now.getTime())
    .flatMap((wait) => (Number.isNaN(wait) ? [] : [wait > 0 ? wait + 1_000 : 60_000]));
  // A timer holds less than a month.
  return waits.length === 0 ? undefined : Math.min(...waits, 24 * HOUR_MS);
}

/**
 * What the members are told. They keep what the stored status still names, too: a restore that takes the lock relies on
 * that one.
 */
export function keepingOrder(
  { cluster, lineage }: Pick<Remembered, 'cluster' | 'lineage'>,
  next: readonly KeptAside[] = [],
): ClusterConfig['keepAside'] {
  if (lineage === undefined) return undefined;
  const stored = cluster.status?.keptAside?.filter((kept) => !next.some(({ lineage }) => lineage === kept.lineage));
  const entries = [...(stored ?? []), ...next];
  const keep = entries.flatMap((entry) =>
    Array.from({ length: lastLineageOf(entry) - entry.lineage + 1 }, (_, at) => entry.lineage + at),
  );
  return { below: lineage, keep: keep.sort((a, b) => a - b) };
}

/** The next `status.pastRestores`. */
export function pastRestores({
  cluster,
  restores,
}: Pick<Remembered, 'cluster' | 'restores'>): PastRestore[] | undefined {
  const known = cluster.status?.pastRestores ?? [];
  const newest = known.at(-1)?.lineage ?? 1;
  const added = restores.flatMap((restore): PastRestore[] => {
    const { replacement, completionTime: time, archive } = restore.status ?? {};
    if (time === undefined || replacement?.undoUntil === undefined || !hasReplaced(cluster, restore)) return [];
    const { name, uid } = restore.metadata;
    const { lineage, revision, usersOn } = replacement.before!;
    const source = hashOf(restore.spec.source);
    const restored = archive?.revision === undefined ? {} : { revision: archive.revision };
    const { number, origin } = replacement.lineage!;
    // After a client has ended the alarm, the last lineage only returns to the restored data, and has no rules.
    const { keepsUsers = origin?.untouched !== undefined && !restore.status?.backupUsers } = replacement.lineage!;
    const from = { lineage, revision, ...(usersOn && { usersOn }) };
    return [{ name, uid, time, source, lineage: number, ...restored, from, ...(keepsUsers && { keptUsers: true }) }];
  });
  const all = [...known, ...added.filter(({ lineage }) => lineage > newest).sort((a, b) => a.lineage - b.lineage)];
  return all.length === 0 ? undefined : all.slice(-MAX_PAST_RESTORES);
}
