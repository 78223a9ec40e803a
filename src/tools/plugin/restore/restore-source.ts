/** Turns a moment into the source of a RaftRestore, for `restore` and `undelete`. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftSnapshot, raftSnapshotPolicy } from '../../../api/kinds.ts';
import { isFleet } from '../../../api/policy.ts';
import type { RaftRestoreSpec } from '../../../api/restore.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import { DAMAGED_WORDS, OUTVOTED_WORDS } from '../../../archives/stores/judge-use.ts';
import { capitalize } from '../../../base/capitalize.ts';
import { findLastMoment } from '../../../operator/health/changes-words.ts';
import { describeKeyDrops } from '../../../operator/health/key-drop-words.ts';
import { snapshotRows } from '../../../operator/health/rows.ts';
import type { ChangesRow } from '../../../operator/health/shown.ts';
import { takenAt } from '../../../operator/resources/backups/cluster-backups.ts';
import { isAbsent, isDamaged, isOutvoted, isSound } from '../../../operator/resources/backups/restorable.ts';
import { describeDropBefore } from '../../../operator/resources/key-drops/drop-before.ts';
import { listReportedDrops } from '../../../operator/resources/key-drops/holds.ts';
import { notFound } from '../../../operator/resources/words/not-found.ts';
import { describeContents } from '../../../operator/resources/words/units.ts';
import { findArchivedChanges } from '../changes-policy.ts';
import { describeTime } from '../consent.ts';
import type { PastMoment } from '../flags/moment-words.ts';
import { refuseClusterId } from '../flags/plugin-flags.ts';
import { adviseOtherStores } from '../other-stores.ts';
import { storeFor } from '../runs.ts';
import { Failure, type Session } from '../session.ts';
import { otherNamespace } from './clone.ts';

const FOUND_LATER = 'not known yet: the operator looks it up';

/** Where the data come from, and what the user is told about them. */
export interface DescribedSource {
  readonly source: RaftRestoreSpec['source'];
  readonly data: string;
  readonly time?: string | undefined;
  /** In the history of the cluster that the user has named. */
  readonly revision?: number | undefined;
  /** Said in place of that number. */
  readonly revisionText?: string | undefined;
  /** What clients have written since, in words. */
  readonly laterWrites?: string;
  /** Set if the data may be a snapshot with archived changes. */
  readonly mayUseChanges?: boolean;
  /** The user was told that the data lack many keys, and how to get these back. */
  readonly isAfterDrop?: boolean;
}

/**
 * A time, a revision or a deletion is looked for in `--store`, or else in the history of the members and then in the
 * archived changes.
 * `cluster`: undefined if its members cannot be the source.
 */
export async function findSource(
  session: Session,
  clusterName: string,
  moment: PastMoment,
  cluster: AnyCluster | undefined,
): Promise<DescribedSource> {
  if ('snapshot' in moment) return snapshotNamed(session, moment.snapshot, clusterName);
  const found = await findMoment(session, clusterName, moment, cluster);
  const isAfterDrop = ('newest' in moment || 'last' in moment) && (await tellOfDrop(session, found.source));
  return { ...found, isAfterDrop };
}

async function tellOfDrop(session: Session, source: RaftRestoreSpec['source']): Promise<boolean> {
  const policies = (await session.visible(raftSnapshotPolicy)).filter((policy) => !isFleet(policy));
  if (policies.every((policy) => listReportedDrops(policy).length === 0)) return false;
  const snapshots = await session.visible(raftSnapshot);
  const found = describeDropBefore(source, policies, snapshots);
  if (found === undefined) return false;
  const own = snapshots.filter(({ spec }) => spec.clusterName === found.policy.spec.clusterName);
  session.screen.tell(`${capitalize(found.words)}.`);
  for (const { words, command } of describeKeyDrops(found.policy, own)?.steps ?? [])
    session.screen.tell(words ?? '', command);
  return true;
}

async function findMoment(
  session: Session,
  clusterName: string,
  moment: Exclude<PastMoment, { snapshot: unknown }>,
  cluster: AnyCluster | undefined,
): Promise<DescribedSource> {
  const namespace = otherNamespace(session);
  if (namespace !== undefined) return findInNamespace(session, namespace, clusterName, moment);
  const changes = await findArchivedChanges(session, clusterName);
  if ('newest' in moment) return findNewestArchive(session, clusterName, moment.newest, changes);
  // The policy's status is about the living cluster, which may have another history.
  if (session.flags['cluster-id'] !== undefined) {
    const storeName = changes?.store ?? (await storeFor(session, clusterName));
    return { ...describeMoment(session, clusterName, moment, storeName), mayUseChanges: true };
  }
  if ('time' in moment || 'revision' in moment) await adviseOtherStores(session, clusterName, changes?.store, moment);
  const mayUseChanges = changes !== undefined;
  // The operator would wait for the members before it turns to the store.
  const isDown = findCondition(cluster?.status?.conditions, 'Available')?.status === 'False';
  if (cluster && session.flags.store === undefined && !('last' in moment) && !(isDown && changes)) {
    const found = describeMoment(session, clusterName, moment);
    const data = changes ? `${found.data}, or else from the archived changes in store ${changes.store}` : found.data;
    return { ...found, data, mayUseChanges };
  }
  const found = describeMoment(session, clusterName, moment, changes?.store ?? (await storeFor(session, clusterName)));
  const last = changes && 'last' in moment ? findLastMoment(changes) : undefined;
  const time = last === undefined ? found.time : `${describeTime(session, Date.parse(last))} or later`;
  return { ...found, time, mayUseChanges };
}

/**
 * Only the store knows that cluster. The members and the status of a local one with the same name say nothing about it.
 */
async function findInNamespace(
  session: Session,
  namespace: string,
  clusterName: string,
  wanted: Exclude<PastMoment, { snapshot: unknown }>,
): Promise<DescribedSource> {
  const found =
    'newest' in wanted
      ? await findNewestArchive(session, clusterName, wanted.newest, undefined)
      : describeMoment(session, clusterName, wanted, await storeFor(session, clusterName));
  const { moment, newest } = found.source;
  return {
    ...found,
    source: moment ? { moment: { ...moment, namespace } } : { newest: { ...newest!, namespace } },
    data: `of ${clusterName} in namespace ${namespace}: ${found.data}`,
    mayUseChanges: moment !== undefined,
  };
}

/** Without a store, the source is the members' history. */
function describeMoment(
  session: Session,
  clusterName: string,
  moment: Exclude<PastMoment, { snapshot: unknown } | { newest: unknown }>,
  storeName?: string,
): DescribedSource {
  const { 'cluster-id': clusterId } = session.flags;
  const found = (what: object, when: string) => ({
    source: { moment: { clusterName, ...(storeName && { storeName }), ...(clusterId && { clusterId }), ...what } },
    data: `as they were ${when}, from ${storeName ? describeStore(storeName, clusterId) : "the members' old revisions"}`,
  });
  if ('last' in moment)
    return { ...found(moment, 'at the last archived revision'), time: FOUND_LATER, revisionText: FOUND_LATER };
  if ('revision' in moment) return { ...found(moment, 'at this revision'), revision: moment.revision };
  if ('time' in moment)
    return {
      ...found({ time: timestamp(new Date(moment.time)) }, 'at this time'),
      time: describeTime(session, moment.time, moment.zone),
      revisionText: FOUND_LATER,
    };
  // The layout would make one space of several.
  const key = JSON.stringify(moment.deletionOf).replace(/(?<= ) /g, '\\u0020');
  return { ...found({ before: moment }, `right before ${key} was last deleted`), revisionText: FOUND_LATER };
}

const describeStore = (name: string, clusterId: string | undefined): string =>
  `${clusterId === undefined ? '' : `history ${clusterId} in `}store ${name}`;

async function findNewestArchive(
  session: Session,
  clusterName: string,
  { notAfter, zone }: Extract<PastMoment, { newest: unknown }>['newest'],
  changes: ChangesRow | undefined,
): Promise<DescribedSource> {
  const storeName = await storeFor(session, clusterName);
  const { 'cluster-id': clusterId } = session.flags;
  const newest = {
    storeName,
    clusterName,
    ...(clusterId && { clusterId }),
    verified: false,
    ...(notAfter !== undefined && { notAfter: timestamp(new Date(notAfter)) }),
  };
  if (changes)
    session.screen.tell(
      `The changes of ${clusterName} are archived, and this leaves out those after the snapshot. To get them too, say ${notAfter === undefined ? '"last moment"' : 'only the time'} instead.`,
    );
  return {
    source: { newest },
    data: `those in the newest good archive in ${describeStore(storeName, clusterId)}${await nameNewest(session, newest)}`,
    time: notAfter === undefined ? FOUND_LATER : `${describeTime(session, notAfter, zone)} or earlier`,
  };
}

/** Empty unless a RaftSnapshot tells. The store may have newer archives than those. */
async function nameNewest(
  session: Session,
  { clusterName, storeName, clusterId, notAfter }: NonNullable<RaftRestoreSpec['source']['newest']>,
): Promise<string> {
  const snapshots = otherNamespace(session) === undefined ? await session.visible(raftSnapshot) : [];
  const [newest] = snapshots
    .filter(({ spec }) => spec.clusterName === clusterName && spec.storeName === storeName)
    .filter((snapshot) => isSound(snapshot) && (clusterId === undefined || clusterId === snapshot.status?.clusterId))
    .filter((snapshot) => notAfter === undefined || takenAt(snapshot) <= Date.parse(notAfter))
    .sort((a, b) => takenAt(b) - takenAt(a));
  const contents = describeContents(newest?.status ?? {});
  return newest ? `, probably snapshot ${newest.metadata.name}${contents && ` (${contents})`}` : '';
}

/** Empty unless archived changes go on after the snapshot. */
function describeLaterMoments(session: Session, { status }: RaftSnapshot, changes: ChangesRow | undefined): string {
  const last = changes && findLastMoment(changes);
  if (!last || status?.revision === undefined || (changes.archivedRevision ?? 0) <= status.revision) return '';
  return `. Store ${changes.store} also has later moments, until ${describeTime(session, Date.parse(last))}. To get newer values, name a time or "before deletion of KEY" instead`;
}

async function snapshotNamed(session: Session, name: string, clusterName: string): Promise<DescribedSource> {
  refuseClusterId(session.flags, 'a named snapshot');
  const snapshot = await session.client.find(raftSnapshot, session.ref(name));
  if (!snapshot) throw new Failure(notFound('RaftSnapshot', session.ref(name), await session.visible(raftSnapshot)));
  // The row of a copy has the time of its original.
  const { outcome, message, time } = snapshotRows([snapshot])[0]!;
  if (outcome === 'Failed') throw new Failure(`RaftSnapshot ${name} has failed, and has no archive: ${message}`);
  // No refusal: the archive may have come back since the last check of its store.
  if (isAbsent(snapshot))
    session.screen.tell(`RaftSnapshot ${name}: ${message}. The restore looks again, and then tries its copies.`);
  if (isOutvoted(snapshot)) session.screen.tell(`RaftSnapshot ${name} ${OUTVOTED_WORDS}, so it may have wrong values.`);
  if (isDamaged(snapshot)) session.screen.tell(`RaftSnapshot ${name} ${DAMAGED_WORDS}, so it may have wrong values.`);
  const { spec, status = {} } = snapshot;
  const isOwn = spec.clusterName === clusterName;
  const contents = describeContents(status);
  const later = describeLaterMoments(session, snapshot, await findArchivedChanges(session, spec.clusterName));
  return {
    source: { snapshotName: name },
    data: `those in snapshot ${name}${isOwn ? '' : ` of ANOTHER cluster, ${spec.clusterName}`}${contents && ` (${contents})`}${later}`,
    time:
      outcome === 'Succeeded'
        ? describeTime(session, takenAt(snapshot) || Date.parse(time))
        : 'unknown: the snapshot is not complete',
    revision: isOwn ? status.revision : undefined,
  };
}
