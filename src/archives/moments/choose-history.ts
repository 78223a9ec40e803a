/** Chooses the history that a user means, before any moment is looked for in it. If two fit, it refuses. */
import { cureWords } from '../../base/cure-words.ts';
import { givenUpBy, parseRestores, type Restores } from '../../base/given-up.ts';
import { revisionStep } from '../../base/lineage.ts';
import type { RevisionTime } from '../../base/revision-times.ts';
import { describeNearest } from '../changes/nearest-moments.ts';
import type { RunningCluster } from '../contract/running-cluster.ts';
import { type Moment, momentMissing } from '../format/moment.ts';
import { ArchiveError } from '../format/types.ts';
import { type ClusterHistory, clusterIdIn, isBlank, RAISED_BY } from './histories.ts';
import { describeEmptyStarts, withoutContinued, withoutEmptyStarts } from './kubernetes-histories.ts';
import { haveOverlapped, withoutOtherClusters } from './other-clusters.ts';

export interface HistoryHints {
  /** The history that the user has named. */
  readonly clusterId?: string | undefined;
  /** What the cluster remembers, if it still exists. */
  readonly restores?: Restores | undefined;
  /** When the RaftCluster was created, if the user has asked for its own past. */
  readonly createdAt?: number | undefined;
  readonly running?: RunningCluster | undefined;
}

/** A whole archive in place of a moment. `notAfter` is in milliseconds. */
export interface NewestArchive {
  readonly kind: 'newest';
  readonly notAfter: number;
}

export interface ChosenHistory {
  readonly history: ClusterHistory;
  /** Those that may have given up a part of it. */
  readonly restores: Restores | undefined;
  /** For `last`: the revision that a restore has brought back, after which the store has nothing. */
  readonly revision?: number;
  /** The history of another cluster that has written later. */
  readonly passedOver?: string | undefined;
  /** What the data of a Kubernetes have decided. */
  readonly notes?: readonly string[];
}

type Histories = readonly ClusterHistory[];

/** The result of a Job has little room. */
const MAX_LISTED = 8;

/**
 * `all`: as `groupHistories` gives them, with at least one snapshot. A time, a revision and `last` get one history. The
 * search for a deletion or a good archive may get several, to try in their order. Throws `ARCHIVE_HISTORY_AMBIGUOUS` or
 * `ARCHIVE_MOMENT_MISSING`.
 */
export function chooseHistory(all: Histories, wanted: Moment | NewestArchive, hints: HistoryHints): ChosenHistory[] {
  const { running, clusterId } = hints;
  if (clusterId !== undefined) return chooseAmong(all, wanted, hints);
  if (running === undefined) return chooseByData(all, wanted, hints);
  const isForNewest = wanted.kind === 'last' || (wanted.kind === 'newest' && wanted.notAfter >= running.createdAt);
  const own = withoutOtherClusters(all, running, isForNewest);
  if (own.every(({ snapshots }) => snapshots.length === 0))
    throw ambiguous('the store has only snapshots of another cluster with this name', all);
  const passedOver = own.includes(all[0]!) ? undefined : all[0]!.id;
  return chooseByData(own, wanted, hints).map((history) => ({ ...history, passedOver }));
}

function chooseByData(all: Histories, wanted: Moment | NewestArchive, hints: HistoryHints): ChosenHistory[] {
  if (wanted.kind !== 'last' && wanted.kind !== 'newest') return chooseAmong(all, wanted, hints);
  return chooseAmong(withoutEmptyStarts(all), wanted, hints).map((chosen) => {
    const { id, kubernetes } = chosen.history;
    const before = listEarlier(all, chosen.history).find(
      (history) => kubernetes?.id && history.kubernetes?.id === kubernetes.id,
    );
    const continues = before ? [`history ${id} continues ${before.id}: both are of the same Kubernetes`] : [];
    const notes = [...describeEmptyStarts(all), ...continues];
    return notes.length === 0 ? chosen : { ...chosen, notes };
  });
}

function chooseAmong(all: Histories, wanted: Moment | NewestArchive, hints: HistoryHints): ChosenHistory[] {
  const named = findNamed(all, hints.clusterId);
  const choose = (history: ClusterHistory) => ({ history, restores: findRestores(all, history, hints) });
  if (wanted.kind === 'last') return [chooseLast(all, named, hints)];
  if (named !== undefined || all.length === 1) return [choose(named ?? all[0]!)];
  switch (wanted.kind) {
    case 'beforeDeletion':
      return all.map(choose);
    case 'newest':
      return listForNewest(all, wanted, hints).map(choose);
    case 'revision': {
      const begun = all.filter(({ first }) => wanted.revision > first.revision - RAISED_BY);
      const reached = begun.filter(({ last }) => wanted.revision <= last.revision);
      return [choose(pickOnly(reached, `revision ${wanted.revision}`, hints) ?? begun[0] ?? all.at(-1)!)];
    }
    case 'time': {
      const { time } = wanted;
      const running = all.filter(({ first, last }) => first.time <= time && time <= last.time);
      return [choose(pickOnly(running, new Date(time).toISOString(), hints) ?? findNext(all, time))];
    }
  }
}

export function findNamed(all: Histories, id: string | undefined): ClusterHistory | undefined {
  const named = all.find((history) => history.id === id?.toLowerCase());
  if (id === undefined || named !== undefined) return named;
  throw momentMissing(`the store has no history ${JSON.stringify(id)} of this cluster. ${describeHistories(all)}`);
}

function pickOnly(fitting: Histories, what: string, { createdAt }: HistoryHints): ClusterHistory | undefined {
  const own = fitting.filter(({ last }) => createdAt !== undefined && last.time >= createdAt);
  if (own.length === 1) return own[0];
  if (fitting.length > 1) throw ambiguous(`${what} is in ${fitting.length} histories of this cluster`, fitting);
  return fitting[0];
}

/**
 * For a time between two histories. The next one may have begun by then, which only the times in its snapshots tell.
 */
function findNext(all: Histories, time: number): ClusterHistory {
  const next = all.findLast(({ first }) => first.time > time) ?? all[0]!;
  // Under one ID, those times may be of either history.
  if (
    next.first.time > time &&
    all.some((history) => history.last.time < time && clusterIdIn(history) === clusterIdIn(next))
  )
    throw refuseBetween(all, time);
  return next;
}

export function refuseBetween(all: Histories, time: number): ArchiveError {
  const readable = all.filter(({ snapshots }) => snapshots.length > 0);
  const before = readable.find(({ last }) => last.time < time);
  const after = readable.findLast(({ first }) => first.time > time);
  const nearest = describeNearest({
    before: before && { ...before.last, history: before.id },
    after: after && { ...after.snapshots.at(-1)!, history: after.id },
  });
  return momentMissing(
    `${new Date(time).toISOString()} is in no history that the store has. ${nearest}. ${describeHistories(all)}`,
  );
}

function chooseLast(all: Histories, named: ClusterHistory | undefined, hints: HistoryHints): ChosenHistory {
  const newest = named ?? findPresent(all)!;
  const line = listAncestry(all, newest, hints);
  if (named === undefined && newest.snapshots.length > 0) expectNoRival(all, newest, hints);
  let restored: number | undefined;
  for (const history of line) {
    const { snapshots, folder, origin, first, last } = history;
    const chosen = { history, restores: findRestores(all, history, hints) };
    const isKept = (record: RevisionTime) => findGivingUp(chosen.restores, record) === undefined;
    if (snapshots.length > 0) {
      if (restored !== undefined) return { ...chosen, revision: restored };
      if (named !== undefined || history === line.at(-1) || snapshots.some(isKept)) return chosen;
      continue;
    }
    // Without a change of its own, it has the data that the restore brought back.
    const isUnchanged = origin ? (restored ?? last.revision) <= origin.revision : !folder?.end?.hasChanges;
    if (origin?.from && isUnchanged) restored = origin.from.revision;
    else if (restored !== undefined || chosen.restores === undefined || (!isUnchanged && isKept(first))) break;
  }
  const other = [...line, ...all].find(({ snapshots }) => snapshots.length > 0)!;
  const { revision } = line[line.indexOf(other) - 1]?.origin?.from ?? other.last;
  const nearest = { ...(revision < other.last.revision ? { revision } : other.last), history: other.id };
  const what = newest.folder ? `changes, in ${newest.folder.folder}` : `data, those of history ${newest.id}`;
  // The end of a history that was left on purpose has the very change that the user has undone.
  const wasLeft = newest.kubernetes?.id !== undefined && newest.first.revision >= RAISED_BY;
  const advice = wasLeft
    ? `A restore has left history ${other.id}: name the moment of that restore again, with --at and --cluster-id. If it has just ended, wait a minute for the new snapshot instead`
    : describeNearest({ before: nearest });
  throw momentMissing(`no snapshot leads to the newest ${what}. ${advice}. ${describeHistories(all)}`);
}

function listForNewest(all: Histories, { notAfter }: NewestArchive, hints: HistoryHints): Histories {
  const [newest] = all
    .flatMap((history) =>
      history.snapshots.flatMap((snapshot) => (snapshot.time <= notAfter ? [{ ...snapshot, history }] : [])),
    )
    .sort((a, b) => b.time - a.time);
  if (newest === undefined) return [];
  const restored = all.find(({ origin, snapshots }) => origin?.from && snapshots.length === 0);
  if (restored === all[0] && restored!.first.time <= notAfter) return listAncestry(all, restored!, hints);
  // A time names a history. But a user who gets no key has probably named too late a time.
  if (notAfter === Number.POSITIVE_INFINITY || newest.keys === 0) expectNoRival(all, newest.history, hints);
  return listAncestry(all, newest.history, hints);
}

const findPresent = (all: Histories): ClusterHistory | undefined =>
  all.find((history) => history.snapshots.length > 0 || !isBlank(history));

const hasData = (history: ClusterHistory): boolean =>
  !isBlank(history) && (history.snapshots.length > 0 || history.origin?.from !== undefined);

const listEarlier = (all: Histories, history: ClusterHistory): Histories =>
  all.slice(all.indexOf(history) + 1).filter(hasData);

/**
 * The earlier histories with data that `newest` does not continue, unless a user has chosen between them by a restore.
 */
function listRivals(all: Histories, newest: ClusterHistory, hints: HistoryHints): Histories {
  const line = listAncestry(all, newest, hints);
  if (line.some((history) => isRestored(history, hints))) return [];
  return withoutContinued(all, newest, listEarlier(all, line.at(-1)!));
}

/** The next history whose data may end a doubt about the newest one. Undefined if there is no doubt, or if it stays. */
export function findUnexamined(all: Histories, examined: ReadonlySet<string>): ClusterHistory | undefined {
  const newest = findPresent(withoutEmptyStarts(all));
  if (newest === undefined || isBlank(newest) || listRivals(all, newest, {}).length === 0) return undefined;
  if (!examined.has(newest.id)) return newest;
  return newest.kubernetes && all.find((history) => !examined.has(history.id) && !isBlank(history));
}

/**
 * The histories of a Kubernetes that no screen may advise: those that `last` passes over, and those that a restore has
 * left.
 */
export function listUnwanted(all: Histories): Histories {
  const newest = findPresent(withoutEmptyStarts(all));
  if (newest?.kubernetes === undefined) return [];
  const rivals = listRivals(all, newest, {});
  return all.filter((history) => history !== newest && !rivals.includes(history));
}

/** The history that a user probably wants back, if the cluster was created again. */
export function findLostHistory(all: Histories): ClusterHistory | undefined {
  const kept = withoutEmptyStarts(all);
  const newest = kept.find(({ snapshots, kubernetes }) => snapshots.length > 0 || kubernetes?.hasDeployments);
  if (kept.length < all.length && newest!.snapshots.length > 0) return newest;
  // Revisions are raised by whole steps, so the rest counts the writes.
  return newest && listRivals(all, newest, {}).find(({ last }) => last.revision % revisionStep > 1);
}

function isRestored({ origin, snapshots, first, last }: ClusterHistory, { restores }: HistoryHints): boolean {
  if (origin?.restores !== undefined || snapshots.some(({ descent }) => descent?.isRestored)) return true;
  if (restores === undefined || first.time < restores.since) return false;
  return restores.all.some(({ replaced }) => replaced + RAISED_BY <= last.revision);
}

function expectNoRival(all: Histories, newest: ClusterHistory, hints: HistoryHints): void {
  const beside = all.filter((history) => !isBlank(history) && haveOverlapped(history, newest));
  if (beside.length > 0)
    throw ambiguous('several clusters with this name have run at the same time', [newest, ...beside]);
  const [rival] = listRivals(all, newest, hints);
  if (rival === undefined) return;
  throw ambiguous(
    `the newest history of this cluster, ${newest.id}, does not continue ${rival.id}: the cluster was created again, or the store has no record of its restore`,
    all,
  );
}

function listAncestry(all: Histories, history: ClusterHistory, hints: HistoryHints): Histories {
  const parent = findParent(all, history, hints);
  return [history, ...(parent ? listAncestry(all, parent, hints) : [])];
}

/**
 * When the RaftCluster was created that had this history, if this or a later one of its histories has recorded that.
 */
function findCreation(all: Histories, history: ClusterHistory, hints: HistoryHints): number | undefined {
  const recorded = all
    .slice(0, all.indexOf(history) + 1)
    .flatMap(({ origin, snapshots }) => [
      parseRestores(origin?.restores ?? '')?.since,
      ...snapshots.map(({ descent }) => descent && Date.parse(descent.since)),
    ]);
  return [hints.restores?.since, ...recorded].findLast((since) => since !== undefined && since <= history.last.time);
}

/**
 * The history that a restore took its data from. Without an origin: the one before it, if the same RaftCluster had
 * both.
 */
function findParent(all: Histories, history: ClusterHistory, hints: HistoryHints): ClusterHistory | undefined {
  const { from, restores } = history.origin ?? {};
  if (restores === undefined) {
    const [before] = listEarlier(all, history);
    const since = findCreation(all, history, hints);
    if (before === undefined || since === undefined || before.first.time < since) return undefined;
    return history.first.revision >= before.last.revision + RAISED_BY ? before : undefined;
  }
  if (from === undefined) return undefined;
  const since = parseRestores(restores)?.since ?? 0;
  const fitting = all.slice(all.indexOf(history) + 1).filter(({ id, first, last }) => {
    if (from.id !== undefined) return id === from.id;
    // The revisions of one RaftCluster only grow.
    return (
      last.time >= since && first.revision - RAISED_BY < from.revision && from.revision < last.revision + RAISED_BY
    );
  });
  return fitting.length === 1 ? fitting[0] : undefined;
}

/** The last that is known of the RaftCluster which had this history: from itself, or else from the store. */
function findRestores(all: Histories, { first, last }: ClusterHistory, hints: HistoryHints): Restores | undefined {
  const recorded = all.flatMap(({ origin }) =>
    origin?.restores !== undefined && first.time <= Date.parse(origin.time) ? [parseRestores(origin.restores)] : [],
  );
  return [hints.restores, ...recorded].find((restores) => restores !== undefined && restores.since <= last.time);
}

/** The name of the restore that gave up the data of that revision. */
export const findGivingUp = (restores: Restores | undefined, record: RevisionTime): string | undefined =>
  givenUpBy(restores, { ...record, createdAt: new Date(record.time).toISOString() });

const ambiguous = (why: string, fitting: Histories): ArchiveError =>
  new ArchiveError('ARCHIVE_HISTORY_AMBIGUOUS', `${why}. ${describeHistories(fitting)}`);

/** Without its full stop. */
export function describeHistories(all: Histories): string {
  const listed = (all.length > MAX_LISTED ? all.filter((history, at) => at === 0 || hasData(history)) : all).slice(
    0,
    MAX_LISTED,
  );
  const more = listed.length < all.length ? `; and ${all.length - listed.length} more, which a time can name` : '';
  return `Name a history with ${cureWords().historyFields}: ${listed.map(describeHistory).join('; ')}${more}`;
}

function describeHistory(history: ClusterHistory): string {
  const { id, first, last, snapshots, origin, kubernetes, whyUnread } = history;
  const [newest] = snapshots;
  const { keys } = newest ?? {};
  const facts = [
    `${new Date(first.time).toISOString()} to ${new Date(last.time).toISOString()}`,
    `up to revision ${last.revision}`,
    ...(keys === undefined ? [] : [`${keys} ${keys === 1 ? 'key' : 'keys'} in its last snapshot`]),
    ...(origin?.from ? [`restored from revision ${origin.from.revision}`] : newest ? [] : ['no snapshot']),
    ...(kubernetes?.id ? [`Kubernetes ${kubernetes.id.slice(0, 8)}`] : []),
    ...(whyUnread ? [`its data were not compared: ${whyUnread}`] : []),
  ];
  return `${id} (${facts.join(', ')})`;
}
