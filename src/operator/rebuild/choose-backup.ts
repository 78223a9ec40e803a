/**
 * Which data a cluster gets when it is created again without disks. The one rule for the operator and `check`.
 *
 * Of several histories it takes the newest, if that began with a restore: those data were chosen to replace the earlier
 * ones. It leaves the choice to a person if two ran at the same time, if the later one started empty, or if
 * `autoRestore` began the later one and a store now shows writes that it did not get.
 *
 * An unnamed store counts only with later data than the named ones have, and is passed over if it is silent.
 *
 * The backup is not verified here. If its changes have a gap, the restore fails, and names the other stores.
 */
import type { RaftCluster } from '../../api/cluster.ts';
import { type FoundBackups, type HistorySpan, OVERLAP_MS } from '../../archives/contract/found-backups.ts';
import { MINUTE_MS } from '../../base/time-units.ts';
import { isNamed, type SearchedStore } from './searched-stores.ts';

interface Silence {
  readonly reason: 'StoreNotFound' | 'StoreNotReady' | 'StoreNotListed';
  readonly message: string;
  /** Its credentials may not list, so waiting does not help. */
  readonly isDenied?: boolean;
  /** Kubernetes refuses the Job that would list it, or its pod. */
  readonly isRefused?: boolean;
  /** It has had its time to answer. */
  readonly isOverdue?: boolean;
}

/** With neither `found` nor `silence`, its answer is under way. */
export interface StoreAnswer extends Pick<SearchedStore, 'name' | 'field' | 'policyName' | 'copyOf' | 'wasOffered'> {
  readonly found?: FoundBackups | undefined;
  readonly silence?: Silence | undefined;
}

export function toAnswer(found: FoundBackups | undefined): Pick<StoreAnswer, 'found' | 'silence'> {
  return found?.kind === 'Denied'
    ? { silence: { reason: 'StoreNotListed', message: found.why, isDenied: true } }
    : { found };
}

export type SilentStore = StoreAnswer & { readonly silence: Silence };

/** Data that a person could restore. Without an ID: the store's last moment. */
export interface Offer {
  readonly storeName: string;
  readonly clusterId?: string;
}

export interface ChosenBackup {
  readonly kind: 'Restore';
  readonly storeName: string;
  /** Such a store's backup is only offered. */
  readonly isUnnamed: boolean;
  readonly found: Extract<FoundBackups, { kind: 'One' }>;
  readonly history: HistorySpan;
}

type Verdict =
  | ChosenBackup
  | { readonly kind: 'Empty' }
  | { readonly kind: 'Unclear'; readonly why: string; readonly offers: readonly Offer[] };

export type Choice =
  | (Verdict & { readonly passedOver: readonly SilentStore[] })
  | { readonly kind: 'Looking'; readonly storeName: string }
  | { readonly kind: 'Silent'; readonly store: SilentStore; readonly offers: readonly Offer[] };

interface Holder extends Pick<SearchedStore, 'name' | 'field'> {
  readonly found: Extract<FoundBackups, { kind: 'One' | 'Unclear' }>;
  readonly spans: readonly HistorySpan[];
}

export const MAX_OFFERS = 4;
/** An archive that cannot be read is dated by its upload, and a copy is uploaded after its original. */
const COPY_LAG_MS = 30 * MINUTE_MS;

/** Whether an archive that cannot be read may have data from after `until`. */
export const mayBeLater = (unreadAt: number, until: number, isCopy: boolean): boolean =>
  unreadAt > until + (isCopy ? COPY_LAG_MS : OVERLAP_MS);

/** Whether the cluster must not start empty by itself. `hasSeed`: the operator has kept an earlier cluster's CA. */
export const expectsData = ({ spec }: RaftCluster, hasSeed: boolean): boolean =>
  hasSeed || spec.autoRestore?.whenEmpty === 'Wait';

/** Of stores with the same data, the first is taken. */
export function chooseBackup(answers: readonly StoreAnswer[], cluster: RaftCluster, hasSeed: boolean): Choice {
  const { spec } = cluster;
  const holders = listHolders(answers);
  const hasBackup = (store: string) =>
    holders.some(({ name, found, spans }) => name === store && found.kind === 'One' && spans.some(hasWrites));
  // Credentials that may only write are a sound choice, unless spec.autoRestore promises a restore from their store.
  const isDispensable = ({ copyOf, silence }: SilentStore) =>
    silence.isDenied ? copyOf !== undefined || spec.autoRestore === undefined : copyOf?.every(hasBackup);
  const silent = answers.filter((answer): answer is SilentStore => answer.silence !== undefined);
  const pending = answers.find(({ found, silence }) => !found && !silence);
  if (pending) return { kind: 'Looking', storeName: pending.name };
  // The backup of an earlier empty start would be another empty start.
  const passesOverBlank = spec.autoRestore === undefined || expectsData(cluster, hasSeed);
  const verdict: Verdict = passesOverBlank && holders.every(isBlank) ? { kind: 'Empty' } : compare(holders, answers);
  const needed = silent.find((store) => store.wasOffered || (isNamed(store) && !isDispensable(store)));
  if (needed) return { kind: 'Silent', store: needed, offers: listOffers(verdict) };
  const awaited = silent.filter(isNamed).find(({ silence }) => !silence.isDenied && !silence.isOverdue);
  if (awaited && verdict.kind === 'Restore') return { kind: 'Looking', storeName: awaited.name };
  return { ...verdict, passedOver: silent };
}

function listHolders(answers: readonly StoreAnswer[]): Holder[] {
  const all = answers.flatMap(({ name, field, found }) =>
    found && 'spans' in found ? [{ name, field, found, spans: found.spans }] : [],
  );
  const findEnd = ({ found, spans }: Holder) =>
    Math.max(
      (found.kind === 'Unclear' && found.unknownUntil) || 0,
      ...spans.filter(hasWrites).map(({ until }) => until),
    );
  const namedEnd = Math.max(0, ...all.filter(isNamed).map(findEnd));
  return all.filter((holder) => isNamed(holder) || findEnd(holder) > namedEnd);
}

/** What a record of the operator says of a store's data. `descent`: see `HistorySpan`. */
export function toFound(
  { clusterId, revision = 1, time }: { readonly clusterId?: string; readonly revision?: number; readonly time: number },
  descent?: Pick<HistorySpan, 'createdAt' | 'isRestored'>,
): FoundBackups | undefined {
  if (clusterId === undefined || Number.isNaN(time)) return undefined;
  const spans = [{ id: clusterId, from: time, until: time, revision, ...descent }];
  return { kind: 'One', clusterId, writtenAt: time, datedAt: time, spans };
}

export const hasWrites = ({ revision }: HistorySpan): boolean => revision > 1;

/** An archive that cannot be read, or changes that cannot be listed, may have writes. */
function isBlank({ found, spans }: Holder): boolean {
  if (spans.some(hasWrites)) return false;
  if (found.kind === 'One') return true;
  return found.unknownUntil === undefined && !found.lacksChanges && spans.some(({ lacksSnapshot }) => !lacksSnapshot);
}

function listOffers(verdict: Verdict): readonly Offer[] {
  if (verdict.kind === 'Unclear') return verdict.offers;
  return verdict.kind === 'Restore' ? [{ storeName: verdict.storeName }] : [];
}

function compare(holders: readonly Holder[], answers: readonly StoreAnswer[]): Verdict {
  if (holders.length === 0) return { kind: 'Empty' };
  const histories = mergeSpans(holders);
  const newest = histories.find(hasWrites) ?? histories[0];
  const best = newest ? findFurthest(holders, newest)! : holders[0]!;
  const unclear = (why: string): Verdict => ({ kind: 'Unclear', why, offers: offerHistories(holders, histories) });
  const isCopy = (store: string) => answers.some(({ name, copyOf }) => name === store && copyOf);
  for (const { name, found } of [best, ...holders]) {
    if (found.kind !== 'Unclear') continue;
    const isLater = mayBeLater(found.unknownUntil ?? 0, newest?.until ?? 0, isCopy(name));
    if (name === best.name || isLater || (found.lacksChanges && !isCopy(name)))
      return unclear(`RaftSnapshotStore "${name}": ${found.why}`);
  }
  const found = best.found as ChosenBackup['found'];
  if (spanIn(best, newest!)!.lacksSnapshot && !newest!.id.startsWith(found.clusterId))
    return unclear(`RaftSnapshotStore "${best.name}": it has changes of history ${newest!.id}, but no snapshot of it`);
  const rival = histories.find(
    (span) => span !== newest && (isPastFork(newest!, span) || (!hasJudged(best, span) && isRival(newest!, span))),
  );
  if (rival === undefined)
    return { kind: 'Restore', storeName: best.name, isUnnamed: !isNamed(best), found, history: newest! };
  const describe = (span: HistorySpan) =>
    `${span.id} (until ${new Date(span.until).toISOString()}, in "${findFurthest(holders, span)!.name}")`;
  return unclear(`its stores: history ${describe(newest!)} does not continue ${describe(rival)}`);
}

/** Whether `other` has writes that `history` neither continues nor has given up by a restore in place. */
export function isRival(history: HistorySpan, other: HistorySpan): boolean {
  if (!hasWrites(other)) return false;
  if (other.until > history.from + OVERLAP_MS) return true;
  return !isOfSameCluster(history, other) && !history.isRestored;
}

const isOfSameCluster = ({ createdAt }: HistorySpan, other: HistorySpan) =>
  createdAt !== undefined && other.until >= createdAt;

/** Whether `other` has writes that the operator did not see when it rebuilt the cluster of `history`. */
function isPastFork(history: HistorySpan, other: HistorySpan): boolean {
  const { fork } = history;
  if (fork === undefined || !hasWrites(other)) return false;
  if (other.id === fork.id) return other.revision > fork.revision;
  return !isOfSameCluster(history, other) && other.until > Date.parse(fork.time) + OVERLAP_MS;
}

/** A store's survey has judged the histories that it holds whole, and knows more about them. */
function hasJudged(store: Holder, history: HistorySpan): boolean {
  const span = spanIn(store, history);
  return span !== undefined && span.revision >= history.revision && !(span.lacksSnapshot && !history.lacksSnapshot);
}

/** What all stores together know of each history. The one that ended last comes first. */
function mergeSpans(holders: readonly Holder[]): HistorySpan[] {
  const merged = new Map<string, HistorySpan>();
  for (const span of holders.flatMap(({ spans }) => spans)) {
    const known = merged.get(span.id) ?? span;
    merged.set(span.id, {
      id: span.id,
      from: Math.min(known.from, span.from),
      until: Math.max(known.until, span.until),
      revision: Math.max(known.revision, span.revision),
      createdAt: known.createdAt ?? span.createdAt,
      isRestored: known.isRestored || span.isRestored,
      fork: (span.until > known.until && !span.lacksSnapshot) || known.lacksSnapshot ? span.fork : known.fork,
      lacksSnapshot: known.lacksSnapshot && span.lacksSnapshot,
    });
  }
  return [...merged.values()].sort((a, b) => b.until - a.until);
}

const spanIn = ({ spans }: Holder, { id }: HistorySpan) => spans.find((span) => span.id === id);

/** The store that has the most of a history. Among equals, one without doubts. */
function findFurthest(holders: readonly Holder[], history: HistorySpan): Holder | undefined {
  const isUnclear = ({ found }: Holder) => Number(found.kind === 'Unclear');
  return holders
    .filter((holder) => spanIn(holder, history))
    .sort((a, b) => spanIn(b, history)!.revision - spanIn(a, history)!.revision || isUnclear(a) - isUnclear(b))[0];
}

function offerHistories(holders: readonly Holder[], histories: readonly HistorySpan[]): Offer[] {
  const offers = histories.flatMap((history) => {
    const store = findFurthest(
      holders.filter((holder) => !spanIn(holder, history)?.lacksSnapshot),
      history,
    );
    return store ? [{ storeName: store.name, clusterId: history.id }] : [];
  });
  return offers.slice(0, MAX_OFFERS);
}
