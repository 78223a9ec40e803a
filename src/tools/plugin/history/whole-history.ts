/**
 * The history that `changes` and `undelete` list: that of the members, and the archived changes for what they have
 * compacted.
 */
import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import { raftSnapshotPolicy } from '../../../api/kinds.ts';
import type { Span } from '../../../archives/moments/sample-snapshots.ts';
import type { HistoryOptions } from '../../../archives/state/open-history.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';
import { joinTimes } from '../../../base/revision-times.ts';
import type { Live } from '../../../kube/objects.ts';
import { kubectlCommand, namedAs } from '../../../operator/health/cluster-state.ts';
import { declaredNameOf } from '../../../operator/resources/labels.ts';
import { spanOf } from '../../archive/history/list-changes.ts';
import { findArchivedChanges } from '../changes-policy.ts';
import { UsageError } from '../flags/flag.ts';
import { storeFor } from '../runs.ts';
import { Failure, type Session } from '../session.ts';
import { fetchHistory, type MemberHistory } from './member-history.ts';
import type { StoreHistory } from './store-history.ts';

export interface WholeHistory extends MemberHistory, Pick<StoreHistory, 'changes'> {
  /** Absent: it is gone. */
  readonly cluster: Live<AnyCluster> | undefined;
  /** The store that was read, if any. */
  readonly store?: string;
  /** The store with the cluster's archived changes, whether it was read or not. */
  readonly changesStore: string | undefined;
  /** The store that may have older revisions, if this machine cannot read it. */
  readonly unreadStore?: string;
}

/** The archive of the snapshot after a drop in the number of keys. */
export interface DropArchive {
  readonly store: string;
  readonly key: string;
  /** The revisions of the snapshot before the drop, and of this one. */
  readonly after: number;
  readonly until: number;
  /**
   * When the drop was noticed, in milliseconds since 1970. If retention has deleted the snapshot of that time, this one
   * is later.
   */
  readonly time: number;
}

type ReadStore = (store: string, wanted: Span | DropArchive) => Promise<StoreHistory>;

/** `onlyStore`: set if the members are not asked, as with `--store` or `--cluster-id`, or if they do not serve. */
export async function chooseSources(session: Session, name: string) {
  const { flags, screen } = session;
  const storeFlag = (['store', 'cluster-id'] as const).find((flag) => flags[flag] !== undefined);
  if (storeFlag !== undefined && flags.member !== undefined)
    throw new UsageError(`use --member or --${storeFlag}, not both`);
  const [found, changes] = await Promise.all([session.findCluster(name), findArchivedChanges(session, name)]);
  const changesStore = changes?.store;
  const isSilent = !found || findCondition(found.status?.conditions, 'Available')?.status === 'False';
  if (storeFlag === undefined && !(changesStore !== undefined && isSilent && flags.member === undefined))
    return { found, changesStore };
  const onlyStore = changesStore ?? (await storeFor(session, name));
  if (storeFlag === undefined)
    screen.tell(`${name} ${found ? 'does not serve' : 'does not exist'}. Looking in store ${onlyStore}.`);
  return { found, changesStore, onlyStore };
}

/**
 * `verb`: the command that needs it. Without `span.since`, the members' history is enough.
 * `archive`: has older revisions than the members, for a drop that the archived changes lack.
 */
export async function openWholeHistory(
  session: Session,
  name: string,
  verb: string,
  span: Span & Pick<HistoryOptions, 'onlyKeys'>,
  archive?: DropArchive,
): Promise<WholeHistory> {
  const { flags, screen } = session;
  const { found, changesStore, onlyStore } = await chooseSources(session, name);
  const readStore: ReadStore = async (store, wanted) =>
    (await import('./store-history.ts')).readStoreHistory(session, { cluster: name, found, store, verb }, wanted);
  if (onlyStore !== undefined) {
    const store = onlyStore;
    const isOfArchive = store === archive?.store && flags['cluster-id'] === undefined;
    const stored = await readSpan(readStore, store, span, isOfArchive ? archive : undefined);
    if (span.until === undefined && verb !== 'usage')
      screen.tell(`The list ends with revision ${stored.history.newest}, as the store has it.`);
    return { ...stored, cluster: found, store, changesStore };
  }
  const cluster = found ?? (await session.cluster(name));
  const recent = await fetchHistory(session, cluster, verb);
  const alone = { ...recent, cluster, changesStore };
  const { isShort, to } = spanOf(span, recent.history, recent);
  const store = changesStore ?? archive?.store;
  if (store === undefined || !isShort) return alone;
  let stored: StoreHistory;
  try {
    stored = await (changesStore === undefined && archive
      ? readStore(store, archive)
      : readSpan(readStore, store, span, archive));
  } catch (error) {
    if (!(error instanceof Failure)) return recent.close().then(() => Promise.reject(error));
    screen.tell(`Only the members' revisions are listed, because ${error.message}`, ...error.commands);
    return { ...alone, unreadStore: store };
  }
  return combineHistories(session, alone, { ...stored, cluster, store, changesStore }, to, archive);
}

/** `to`: the revision at which the list is to end. */
async function combineHistories(
  { screen }: Session,
  recent: WholeHistory,
  stored: WholeHistory & StoreHistory,
  to: number,
  archive: DropArchive | undefined,
): Promise<WholeHistory> {
  const { cluster, store, changesStore } = stored;
  const { oldest, newest } = stored.history;
  const compacted = recent.history.oldest;
  const isOwn = stored.clusterId === cluster?.status?.clusterId;
  if (isOwn && oldest < compacted && compacted <= newest)
    return { ...joinHistories(stored, recent), cluster, store, changesStore };
  // The two do not meet: there is a gap or a restore between them, or the list is to end before the members' history.
  if (to <= compacted || (archive && oldest < Math.min(archive.until, compacted))) {
    if (to > compacted) screen.tell(`The list ends with revision ${newest}, as the store has it.`);
    return recent.close().then(() => stored);
  }
  await stored.close();
  if (changesStore !== undefined && (!isOwn || newest < compacted))
    screen.tell(
      `The archived changes do not lead up to the members' oldest revision. To list them, add --store ${changesStore}.`,
    );
  return recent;
}

/** The archived changes may have a gap at a drop, or begin after it. Its archive then takes their place. */
async function readSpan(readStore: ReadStore, store: string, span: Span, archive?: DropArchive): Promise<StoreHistory> {
  const stored = await readStore(store, span);
  if (archive === undefined) return stored;
  const { oldest, newest } = stored.history;
  const until = Math.min(archive.until, span.until && 'revision' in span.until ? span.until.revision : archive.until);
  const isAfterDrop = (stored.times.at(-1)?.time ?? 0) > archive.time + 1000;
  if (oldest <= archive.after && (newest >= until || isAfterDrop)) return stored;
  // Without an end, the list begins after the newest gap.
  if (span.until === undefined && oldest > archive.after)
    return stored.close().then(() => readSpan(readStore, store, { ...span, until: { revision: until } }, archive));
  const next = await readStore(archive.store, archive).catch((error) =>
    stored.close().then(() => Promise.reject(error)),
  );
  const begins = next.history.oldest;
  if (next.clusterId === stored.clusterId && oldest <= begins && begins <= newest)
    return { ...joinHistories(stored, next), clusterId: next.clusterId };
  await stored.close();
  return next;
}

/** The store lacks the last seconds, in which the mistake may have been made. `newer` has to begin within `older`. */
function joinHistories(older: MemberHistory, newer: MemberHistory): MemberHistory {
  const { oldest, newest: seam } = older.history;
  const newest = Math.max(seam, newer.history.newest);
  const history: ChangeHistory = {
    oldest,
    newest,
    *changes(onChange) {
      yield* older.history.changes(onChange);
      yield* newer.history.changes((buffer, record, revision, isDeletion, readValue) => {
        if (revision > seam) onChange(buffer, record, revision, isDeletion, readValue);
      });
    },
  };
  return {
    history,
    times: joinTimes([...older.times, ...newer.times.filter(({ revision }) => revision > seam)], newest),
    lastDated: Math.max(seam, newer.lastDated ?? 0),
    close: async () => void (await Promise.all([older.close(), newer.close()])),
  };
}

/** For a user who misses compacted history: how to have it next time. */
export async function adviseArchiving(session: Session, cluster: string): Promise<void> {
  const policies = await session.visible(raftSnapshotPolicy);
  const policy = policies.find(({ spec }) => spec.clusterName === cluster);
  if (policy === undefined) return;
  // A policy that selects clusters would take the field out of its parts again.
  const named = { ...namedAs(policy), name: declaredNameOf(policy) };
  session.screen.tell(
    'To keep every change from now on:',
    `${kubectlCommand('patch', policy.kind, named)} --type merge -p '{"spec":{"changes":{}}}'`,
  );
}
