/** Records which data a new cluster has started with, and looks for data that a store shows only afterwards. */

import type { AnyCluster, RaftCluster } from '../../api/cluster.ts';
import { isTrue, upTo } from '../../api/conditions.ts';
import { type FirstStart, MAX_SEARCHED_STORES, type MissedData, nameLoss, UNREAD } from '../../api/first-start.ts';
import { findFork } from '../../api/fork.ts';
import type { RaftRestore } from '../../api/restore.ts';
import { locationOf, type RaftSnapshotStore } from '../../api/store.ts';
import { timestamp } from '../../api/timestamp.ts';
import type { FoundBackups, HistorySpan } from '../../archives/contract/found-backups.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../base/time-units.ts';
import type { JobAction } from '../resources/jobs/job-state.ts';
import { ACCEPT_LOSS, acceptsAnyLoss } from '../resources/labels.ts';
import { hashOf } from '../runtime/manifests.ts';
import { type ChosenBackup, hasWrites, isRival, mayBeLater } from './choose-backup.ts';
import { createdAt, isRehearsal, listActions, type Survey, type Surveyor, surveyStore } from './survey-store.ts';

/** After the start, stores are asked again at these times: a bucket may still have been filling, as from a replica. */
const AGAIN_AFTER_MS = [HOUR_MS, DAY_MS];

const timeOf = (ms: number) => timestamp(new Date(ms));
const hashSpec = ({ spec }: RaftSnapshotStore) => hashOf(spec).slice(0, 16);

/** A refusal to list counts as an answer, since another Job would get it too. */
function noteAnswer({ store, job, found, silence }: Survey, dueAt = 0) {
  if (!store || !job || !(found || silence?.isDenied)) return undefined;
  // The API server dates the Job. If its clock is behind, the answer would be too old at once, and Jobs would never
  // end.
  return { answeredFor: hashSpec(store), answerTime: timeOf(Math.max(createdAt(job), dueAt)) };
}

/** Without `chosen`, the cluster starts empty. */
export function recordStart(
  { status }: RaftCluster,
  surveys: readonly Survey[],
  chosen: ChosenBackup | undefined,
  now: Date,
): FirstStart {
  const stores = surveys.slice(0, MAX_SEARCHED_STORES).map((survey) => {
    const { name, store, found, silence } = survey;
    return {
      name,
      ...(store && { location: upTo(1024, locationOf(store)) }),
      ...(found?.kind === 'None' && found.otherNames && { otherNames: [...found.otherNames] }),
      ...(silence && { message: upTo(512, silence.message) }),
      ...noteAnswer(survey),
    };
  });
  return { time: status?.firstStart?.time ?? timestamp(now), ...(chosen && { taken: describeTaken(chosen) }), stores };
}

/** The annotation has started the cluster empty. What the stores had until then stays accepted without it. */
export function recordAcceptedStart(cluster: RaftCluster, now: Date): FirstStart {
  const record = recordStart(cluster, [], undefined, now);
  return { ...record, acceptedUntil: record.time };
}

/** Whether the store has answered since its last change. */
export const hasAnswered = ({ stores }: FirstStart, store: RaftSnapshotStore): boolean =>
  stores.some(({ name, answeredFor }) => name === store.metadata.name && answeredFor === hashSpec(store));

/** Whether the store has shown data that the cluster lacks, or has yet to answer. */
export function mayHaveMissedData(cluster: AnyCluster, store: RaftSnapshotStore): boolean {
  const record = cluster.status?.firstStart;
  if (!record || acceptsAnyLoss(cluster)) return false;
  return record.missed !== undefined || !hasAnswered(record, store);
}

const describeData = (storeName: string, { id, revision, until }: HistorySpan): MissedData => ({
  storeName,
  clusterId: id,
  revision,
  time: timeOf(until),
});

const describeTaken = ({ storeName, history }: ChosenBackup): FirstStart['taken'] => ({
  ...describeData(storeName, history),
  since: timeOf(history.from),
  ...(history.createdAt !== undefined && { createdTime: timeOf(history.createdAt) }),
  isRestored: history.isRestored === true,
});

export interface Watch {
  readonly firstStart?: FirstStart | undefined;
  readonly actions: readonly JobAction[];
  readonly recheckMs?: number | undefined;
}

/** For a cluster that has started. `restores`: those into it. */
export function watchForMissedData(surveyor: Surveyor, restores: readonly RaftRestore[], now: Date): Watch {
  const { cluster, backups } = surveyor;
  const record = cluster.status?.firstStart;
  if (!record || isOverruled(cluster, record) || restores.some((restore) => bringsBack(restore, cluster, record)))
    return { actions: listActions(backups, []) };
  // In a rehearsal, the real cluster keeps adding to the stores.
  if (backups.stores.length === 0 || acceptsAnyLoss(cluster) || (record.taken && isRehearsal(backups)))
    return { firstStart: noteMissed(cluster, record, []), actions: listActions(backups, []) };
  const times = AGAIN_AFTER_MS.map((ms) => Date.parse(record.time) + ms);
  const dueAt = times.findLast((time) => time <= now.getTime()) ?? 0;
  const surveys = backups.stores
    .slice(0, MAX_SEARCHED_STORES)
    .filter(({ name, store }) => {
      const { answerTime = '' } = record.stores.find((asked) => asked.name === name) ?? {};
      return store && (!hasAnswered(record, store) || Date.parse(answerTime) < dueAt);
    })
    // A wrong prefix leaves records whose archives the right one lacks.
    .map((asked) => surveyStore({ ...surveyor, snapshots: [] }, asked, now));
  const nextAt = times.find((time) => time > now.getTime());
  return {
    firstStart: noteMissed(cluster, { ...record, stores: noteAnswers(record, surveys, dueAt) }, surveys),
    actions: listActions(backups, surveys),
    recheckMs: surveys.some(({ job }) => job) ? MINUTE_MS : nextAt && nextAt - now.getTime(),
  };
}

function noteAnswers({ stores }: FirstStart, surveys: readonly Survey[], dueAt: number): FirstStart['stores'] {
  const byName = new Map(stores.map((store) => [store.name, store]));
  for (const survey of surveys) {
    const { name } = survey;
    const answer = noteAnswer(survey, dueAt);
    if (answer) byName.set(name, { name, ...byName.get(name), ...answer });
  }
  return [...byName.values()].slice(-MAX_SEARCHED_STORES);
}

/** Missed data stay in the record if their store goes away. Only a person ends that. */
function noteMissed(
  cluster: RaftCluster,
  { missed: before, ...record }: FirstStart,
  surveys: readonly Survey[],
): FirstStart {
  const isAccepted =
    before && (acceptsAnyLoss(cluster) || cluster.metadata.annotations?.[ACCEPT_LOSS] === nameLoss(before));
  const acceptedUntil = isAccepted ? before.time : record.acceptedUntil;
  const shown = surveys.flatMap(({ name, found, copyOf }) =>
    listSpans(found)
      .filter((span) => isMissed(cluster, record, span, copyOf !== undefined))
      .map((span) => describeData(name, span)),
  );
  const [missed] = [...(before ? [before] : []), ...shown]
    .filter(({ time }) => time > (acceptedUntil ?? ''))
    .sort((a, b) => b.time.localeCompare(a.time));
  return { ...record, ...(acceptedUntil && { acceptedUntil }), ...(missed && { missed }) };
}

/** An archive that cannot be read, as in cold storage, may have data too. */
function listSpans(found: FoundBackups | undefined): readonly HistorySpan[] {
  if (!found || !('spans' in found)) return [];
  const until = found.kind === 'Unclear' ? found.unknownUntil : undefined;
  return until === undefined ? found.spans : [...found.spans, { id: UNREAD, from: until, until, revision: 0 }];
}

function isMissed(cluster: RaftCluster, { time, taken }: FirstStart, span: HistorySpan, isCopy: boolean): boolean {
  // Histories that began after the choice are this cluster's own, or were restored from it.
  if (span.id === cluster.status?.clusterId || span.from >= Date.parse(time)) return false;
  if (span.id === UNREAD) return taken === undefined || mayBeLater(span.until, Date.parse(taken.time), isCopy);
  if (taken === undefined) return hasWrites(span);
  if (span.id === taken.clusterId) return span.revision > findFork(cluster)!.revision;
  // Retention has left only changes of an older history, which cannot be restored.
  if (span.lacksSnapshot && span.until < Date.parse(taken.since)) return false;
  const { clusterId: id, revision, isRestored, since, createdTime } = taken;
  const times = { from: Date.parse(since), until: Date.parse(taken.time) };
  return isRival(
    { id, revision, isRestored, ...times, createdAt: createdTime ? Date.parse(createdTime) : undefined },
    span,
  );
}

/** A person may restore earlier data before any policy names their store, which must not report them afterwards. */
const isOverruled = ({ status }: RaftCluster, { missed, taken }: FirstStart): boolean =>
  missed === undefined && taken === undefined && (status?.pastRestores ?? []).length > 0;

/** Whether a person's restore has replaced all data with those of the missed history. */
function bringsBack({ metadata, status }: RaftRestore, cluster: RaftCluster, { missed, taken }: FirstStart): boolean {
  const { clusterId, revision = 0 } = status?.archive ?? {};
  if (missed === undefined || clusterId !== missed.clusterId.split('-')[0]) return false;
  if (taken?.clusterId === missed.clusterId && revision <= taken.revision) return false;
  return (
    isTrue(status?.conditions, 'Complete') &&
    (cluster.status?.pastRestores ?? []).some(({ uid }) => uid === metadata.uid)
  );
}
