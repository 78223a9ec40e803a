/** What the pod of `raftsman job follow` reports at `GET /changes`. It has no keys or values of a cluster. */
import * as Type from 'typebox';
import { Check } from 'typebox/schema';
import { parseJson } from '../../base/parse-json.ts';
import { count, name, time } from './shapes.ts';

/** On the port of `/progress`. */
export const REPORT_PATH = '/changes';
/** The most that waits in the spool while the store is away, for all clusters together. */
export const SPOOL_BYTES = 1024 ** 3;

/**
 * The revisions between `afterRevision` and `nextRevision` cannot be restored. They were written between `from` and
 * `until`.
 */
const gapSchema = Type.Object({ afterRevision: count, nextRevision: count, from: time, until: time });

const copySchema = Type.Object({
  store: Type.Integer(),
  archivedRevision: Type.Optional(count),
  code: Type.Optional(Type.String()),
});
export type ReportedCopy = Type.Static<typeof copySchema>;

/** From `revision` on, `keys` more were deleted than created. The times are milliseconds by the pod's clock. */
const deletionRunSchema = Type.Object({ revision: count, time: count, endTime: count, keys: count });
export type DeletionRun = Type.Static<typeof deletionRunSchema>;

export type SeenDeletions = Pick<Type.Static<typeof clusterSchema>, 'deletionRuns' | 'noLeaseAfter'>;

const clusterSchema = Type.Object({
  name,
  /** Of several that apply, the later one counts. */
  state: Type.Enum(['Starting', 'Following', 'NeedsSnapshot', 'ClusterAway', 'StoreAway']),
  /** The error behind `ClusterAway` and `StoreAway`. */
  code: Type.Optional(Type.String()),
  message: Type.Optional(Type.String()),
  /** Absent until a member has answered. */
  clusterId: Type.Optional(Type.String()),
  folder: Type.Optional(Type.String()),
  /** The last revision that is in the store. Absent while the folder is empty. */
  archivedRevision: Type.Optional(count),
  /** The highest revision that the cluster is known to have. */
  seenRevision: Type.Optional(count),
  /** All that the cluster had acknowledged by then is in the store. It moves on while the cluster is at rest. */
  safeUntil: Type.Optional(time),
  /** Since `safeUntil`. Without one: since the pod began. */
  atRiskSeconds: Type.Number({ minimum: 0 }),
  anyMomentSince: Type.Optional(time),
  /** The newest periods that can be restored from earlier histories, the oldest first. */
  earlier: Type.Optional(Type.Array(Type.Object({ from: time, until: time }))),
  gapCount: count,
  /** The newest few. */
  gaps: Type.Array(gapSchema),
  /** A snapshot of at least this revision is needed: the changes have no base, or there is a gap to close. */
  needsSnapshotAfter: Type.Optional(count),
  /** The newest moment can be restored, but the snapshots lack the present users, or the times of `undated`. */
  wantsSnapshotFor: Type.Optional(Type.Enum(['Users', 'Times'])),
  /** The changes since the newest snapshot are larger than its data. */
  isOutgrown: Type.Optional(Type.Boolean()),
  /** The changes of these stretches are archived, but nothing tells when they happened. */
  undated: Type.Optional(Type.Array(Type.Object({ from: time, until: time }))),
  /**
   * What the last `GET /changes?CLUSTER=STAMP` said. A new one makes the pod list the snapshots. If its part after a
   * dot is new, the pod also reads their facts again. Absent until the pod was asked with one.
   */
  snapshotsStamp: Type.Optional(Type.String()),
  /** The largest of the last hour, the oldest first. */
  deletionRuns: Type.Optional(Type.Array(deletionRunSchema)),
  /** No put after this revision had a lease. Absent: any may have had one. */
  noLeaseAfter: Type.Optional(count),
  /** Received, and not in the store yet. */
  waitingBytes: count,
  /** How far the pod's clock is ahead of the store's, or behind it if negative. Absent below 30 s. */
  clockAheadSeconds: Type.Optional(Type.Number()),
  /** Added by the operator: how far the times of changes are ahead of the API server's. Absent while they agree. */
  datesAheadSeconds: Type.Optional(Type.Number()),
  /** A folder under the cluster's name that another writer continues. */
  foreignFolder: Type.Optional(Type.String()),
  copies: Type.Optional(Type.Array(copySchema)),
});
export type ClusterReport = Type.Static<typeof clusterSchema>;

const reportSchema = Type.Object({
  clusters: Type.Array(clusterSchema),
  /** The time that a change would get now, in milliseconds. */
  now: Type.Number(),
});
export type FollowReport = Type.Static<typeof reportSchema>;

/** Reads an answer of `/changes`; undefined when it is none. */
export function parseFollowReport(body: string): FollowReport | undefined {
  const value = parseJson(body);
  return Check(reportSchema, value) ? (value as FollowReport) : undefined;
}
