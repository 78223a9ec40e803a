/** Archives the changes of one cluster: chooses the member, finds where to go on, and says how far it is. */
import type { ClusterReport } from '../../archives/contract/follow-report.ts';
import type { FollowedCluster } from '../../archives/contract/job-requests.ts';
import { RAISED_BY } from '../../archives/moments/histories.ts';
import { writeOrigin } from '../../archives/stores/history-origins.ts';
import { systemClock } from '../../base/clock.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { Log } from '../../base/log.ts';
import { type ChangeFeed, type ChangeWatch, type Position, TooManyChangesError } from '../../engines/change-feed.ts';
import { readEndpoints } from '../../engines/endpoints.ts';
import type { Endpoint } from '../../engines/engine.ts';
import { whoIsRefused } from '../../engines/missing-rights.ts';
import { readKubernetes } from '../../engines/read-kubernetes.ts';
import { openEngine } from '../../engines/register.ts';
import { beginTail, findTail } from './find-tail.ts';
import { withSurplus, withUsers } from './history-notes.ts';
import type { Keeping, KeptStore } from './keeping/keeping.ts';
import { type Instant, Ledger, type Reading, type Tail } from './ledger.ts';
import { type Delivered, Outbox } from './outbox.ts';
import { FollowSession, type Shared, StalledError } from './session.ts';
import type { SpoolFolder } from './spool-folder.ts';
import type { StoreClock } from './store-clock.ts';
import { describeTrouble, type ReportedTrouble } from './trouble.ts';
import { Bell, computePauseMs } from './waiting.ts';
import { agreesWithWitnesses } from './witnesses.ts';

export interface FollowerOptions {
  readonly cluster: FollowedCluster;
  readonly home: KeptStore;
  readonly keeping: Pick<Keeping, 'noteStored' | 'noteFull' | 'report'>;
  readonly spool: SpoolFolder;
  readonly clock: StoreClock;
  readonly shared: Shared;
  /** The follower stores what it has, and ends. */
  readonly stop: AbortSignal;
  /** It ends without that. */
  readonly giveUp: AbortSignal;
  readonly log: Log;
}

/**
 * How long a member may take to answer: short, so that another one is asked in time, and longer for a cluster that has
 * been slow.
 */
const callMs = { min: 3_000, max: 15_000 };
const longestPauseMs = 5_000;
/** After a session of this length, earlier failures do not count any more. */
const steadyMs = 5_000;
/** Users and the log are read at least this often. */
const INSPECT_MS = 30_000;

const now = (): Instant => ({ time: systemClock.now(), at: performance.now() });

export class Follower {
  readonly #options: FollowerOptions;
  readonly #outbox: Outbox;
  readonly #began = now();
  #ledger: Ledger | undefined;
  /** Of the ledger's folder. */
  #archivedRevision: number | undefined;
  #seenRevision: number | undefined;
  #safe: Instant | undefined;
  #hasStored = false;
  #trouble: ReportedTrouble | undefined;
  #callMs = callMs.min;
  #stallMs: number;
  #needsFragments = false;
  /** An answer was too large even so, since etcd's gRPC proxy sends no fragments, or it had too many changes. */
  #mustSkip = false;

  constructor(options: FollowerOptions) {
    const { cluster, home, spool, shared, giveUp, log } = options;
    this.#options = options;
    this.#stallMs = shared.limits.stallMs;
    this.#outbox = new Outbox({
      home,
      spool,
      longestPauseMs: Math.min(longestPauseMs, cluster.everySeconds * 1000),
      signal: giveUp,
      log,
      onStored: (object, since) => this.#noteStored(object, since),
      onFull: () => options.keeping.noteFull(this.#ledger?.folder),
    });
  }

  /** Resolves after `stop`, to whether all that was received is stored. */
  async run(): Promise<boolean> {
    const { cluster, stop, log } = this.#options;
    const count = cluster.endpoints.length;
    const stopped = new Bell();
    stop.addEventListener('abort', () => stopped.ring());
    // A leader has enough to do. But any member is better than none.
    let avoidsLeader = count > 1;
    for (let turn = 0, failures = 0; !stop.aborted;) {
      const began = performance.now();
      try {
        if ((await this.#visit(turn % count, avoidsLeader)) === 'leads') [turn, avoidsLeader] = [turn + 1, false];
      } catch (error) {
        if (stop.aborted) break;
        if (this.#trouble === undefined && performance.now() - began > this.#callMs + steadyMs)
          [failures, avoidsLeader] = [0, count > 1];
        [turn, failures] = [turn + 1, failures + 1];
        const trouble = describeTrouble(error);
        if (this.#trouble === undefined) log.warn('a member tells no changes', { ...trouble });
        if (failures >= count) this.#trouble = trouble;
        if (failures % count === 0)
          await stopped.until(() => stop.aborted, computePauseMs(failures / count, longestPauseMs));
      }
    }
    await this.#outbox.emptied();
    return this.#outbox.isEmpty;
  }

  report(): ClusterReport {
    const { cluster, keeping, clock } = this.#options;
    const kept = keeping.report(this.#hasStored ? this.#ledger?.notes : undefined);
    const trouble = this.#outbox.trouble ?? this.#trouble;
    const working = kept.needsSnapshotAfter === undefined ? 'Following' : 'NeedsSnapshot';
    const away = this.#outbox.trouble ? 'StoreAway' : 'ClusterAway';
    return {
      name: cluster.name,
      state: trouble ? away : this.#hasStored ? working : 'Starting',
      ...trouble,
      clusterId: this.#ledger?.clusterId,
      folder: this.#ledger?.folder,
      archivedRevision: this.#archivedRevision,
      seenRevision: this.#seenRevision,
      safeUntil: this.#safe && new Date(this.#safe.time).toISOString(),
      atRiskSeconds: Math.round(performance.now() - (this.#safe ?? this.#began).at) / 1000,
      waitingBytes: this.#outbox.waitingBytes + (this.#ledger?.bytes ?? 0),
      clockAheadSeconds: clock.aheadSeconds,
      ...this.#ledger?.deletionRuns.report(systemClock.now()),
      ...kept,
    };
  }

  /** Certificates and passwords are read each time: they may have been replaced. */
  async #connect(at: number): Promise<{ readonly feed: ChangeFeed; readonly endpoint: Endpoint }> {
    const { cluster } = this.#options;
    const [endpoint] = (await readEndpoints({ ...cluster, endpoints: [cluster.endpoints[at]!] })) as [Endpoint];
    const feed = openEngine(cluster.engine).openFeed?.(endpoint);
    if (feed === undefined) throw new EngineError('ENGINE_REFUSED', `members of ${cluster.engine} tell no changes`);
    return { feed, endpoint };
  }

  /**
   * If the namespace is being deleted, members confirm writes for a moment after this pod's SIGTERM, and no next pod
   * can ask for those. Any member may be the last to stop, so each one is watched.
   */
  async *#watchToEnd(at: number, ledger: Ledger): ChangeWatch['changes'] {
    const { feed } = await this.#connect(at);
    const { lastMs } = this.#options.shared.limits;
    const timer = setTimeout(() => feed.close(), lastMs);
    try {
      const options = { clusterId: ledger.clusterId, inFragments: false, isLasting: true, timeoutMs: lastMs };
      yield* (await feed.watch(ledger.revision, options)).changes;
    } finally {
      clearTimeout(timer);
      feed.close();
    }
  }

  async #visit(at: number, avoidsLeader: boolean): Promise<'leads' | undefined> {
    const { cluster, stop } = this.#options;
    const { feed, endpoint } = await this.#connect(at);
    const close = () => feed.close();
    stop.addEventListener('abort', close);
    try {
      if (avoidsLeader && (await feed.isLeader(this.#callMs))) return 'leads';
      const session = await this.#begin(feed, endpoint);
      // A session ends by itself, after it has fetched the last changes.
      stop.removeEventListener('abort', close);
      await session();
      return undefined;
    } catch (error) {
      if (error instanceof StalledError) this.#stallMs *= 2;
      else if (error instanceof EngineError && error.reason === 'timeout')
        this.#callMs = Math.min(callMs.max, 2 * this.#callMs);
      if (error instanceof EngineError && error.code === 'ENGINE_TOO_LARGE' && !this.#mustSkip) {
        this.#mustSkip = this.#needsFragments || error instanceof TooManyChangesError;
        this.#needsFragments = !this.#mustSkip;
        return undefined;
      }
      // In Raftsman's own clusters, the operator takes care of the rights.
      const isOurs = (cluster.tlsDirs ?? cluster.rootPasswordFile) !== undefined;
      throw isOurs ? error : whoIsRefused(error, 'watch all keys', endpoint);
    } finally {
      stop.removeEventListener('abort', close);
      close();
    }
  }

  /** Begins a watch. The returned function reads it. */
  async #begin(feed: ChangeFeed, endpoint: Endpoint): Promise<() => Promise<void>> {
    const { cluster, shared, stop, log } = this.#options;
    const ledger = await this.#chooseLedger(feed, endpoint);
    const inspectMs = Math.min(INSPECT_MS, 3000 * cluster.everySeconds);
    let inspectAt = 0;
    const inspect = async () => {
      inspectAt = Number.POSITIVE_INFINITY;
      await this.#inspect(feed, ledger).catch((error: unknown) => log.debug('users or log cannot be read', { error }));
      inspectAt = performance.now() + inspectMs;
    };
    const read = () => {
      if (performance.now() >= inspectAt) void inspect();
      return this.#readSame(feed, ledger);
    };
    await inspect();
    const first = await read();
    const isFromNow = this.#mustSkip;
    this.#mustSkip = false;
    if (isFromNow && first.revision > ledger.revision) {
      this.#noteGap(ledger.revision, first.revision + 1, 'they are too large to be read at once');
      ledger.skipTo(first.revision);
    } else if (first.revision - ledger.revision > feed.maxBehind) {
      this.#noteGap(ledger.revision, first.revision, 'a snapshot costs the members less than catching up');
      ledger.skipTo(first.revision - 1);
    }
    const { clusterId, folder } = ledger;
    const inFragments = this.#needsFragments;
    const watch = await feed.watch(ledger.revision, { clusterId, inFragments, isFromNow, timeoutMs: this.#callMs });
    log.info('following', { endpoint: endpoint.url, folder, afterRevision: ledger.revision, inFragments });
    this.#trouble = undefined;
    const session = new FollowSession({
      engine: cluster.engine,
      everyMs: cluster.everySeconds * 1000,
      feed,
      watch,
      ledger,
      outbox: this.#outbox,
      shared,
      stallMs: this.#stallMs,
      // The answer that was too large is behind it then.
      untilRevision: inFragments ? first.revision : Number.POSITIVE_INFINITY,
      stop,
      // Only our own members keep a watch open while they stop.
      watchToEnd: () =>
        (cluster.engine === 'Embedded' ? cluster.endpoints : []).map((_, at) => this.#watchToEnd(at, ledger)),
      read,
      onSafe: () => this.#noteSafe(),
      onGap: (after, next) => this.#noteGap(after, next, 'the members do not have them any more'),
    });
    return async () => {
      await session.run(first);
      if (ledger.revision > first.revision) this.#needsFragments = false;
    };
  }

  /** Notes what the watch does not carry. */
  async #inspect(feed: ChangeFeed, ledger: Ledger): Promise<void> {
    try {
      const users = await feed.readUsers(this.#callMs);
      ledger.notes = withUsers(ledger.notes, users, systemClock.now());
    } finally {
      // The revision is read after the index, so that the surplus is never too high.
      const log = await feed.readLog(this.#callMs);
      const position = log && (await feed.readPosition(this.#callMs));
      if (log && position?.clusterId === ledger.clusterId && position.memberId === log.memberId)
        ledger.notes = withSurplus(ledger.notes, log.index - position.revision);
    }
  }

  /**
   * The present ledger while the cluster has its history. Else one that goes on where the store ends, or begins a
   * folder.
   */
  async #chooseLedger(feed: ChangeFeed, endpoint: Endpoint): Promise<Ledger> {
    const { cluster, home, stop, log } = this.#options;
    const { prefix } = cluster;
    const known = this.#ledger;
    const position = await this.#readPosition(feed);
    if (known !== undefined && (await this.#hasHistory(feed, position, known))) return known;
    await this.#outbox.emptied();
    const { clusterId } = position;
    const stored = await this.#outbox.persist(async () => {
      await home.store.check({ signal: stop, first: true, within: prefix });
      return findTail({ home, prefix, clusterId, signal: stop, log });
    }, stop);
    // Another pod may have stored later revisions meanwhile.
    const sentAt = now();
    const present = await this.#readPosition(feed);
    const time = new Date(systemClock.now()).toISOString();
    if (present.clusterId !== clusterId) throw otherHistoryError();
    const isSame =
      stored !== undefined && stored.folder !== known?.folder && (await this.#hasHistory(feed, present, stored));
    const tail = isSame ? stored : beginTail(prefix, present, stored);
    const isFurther = !isSame && (stored ?? known) !== undefined;
    if (isFurther) log.warn('the cluster has another history: a new folder begins', { folder: tail.folder });
    const kubernetes = isFurther ? await readKubernetes(endpoint, stop) : undefined;
    if (!isSame && stored !== undefined) {
      const origin = { id: tail.folder.slice(prefix.length, -1), time, revision: present.revision };
      await this.#outbox.persist(() => writeOrigin(home.store, prefix, origin, { signal: stop }), stop);
    }
    this.#archivedRevision = isSame ? tail.revision : undefined;
    if (known === undefined && tail.safeUntil > 0)
      this.#safe = { time: tail.safeUntil, at: performance.now() - Math.max(0, systemClock.now() - tail.safeUntil) };
    this.#hasStored = false;
    this.#ledger = new Ledger(kubernetes ? { ...tail, notes: { kubernetes } } : tail);
    // The cluster was quiet until now, also if it changes before the watch begins.
    if (present.revision === tail.revision) this.#ledger.noteReading({ ...sentAt, revision: tail.revision });
    return this.#ledger;
  }

  async #hasHistory(feed: ChangeFeed, position: Position, tail: Omit<Tail, 'safeUntil'>): Promise<boolean> {
    if (position.clusterId !== tail.clusterId || position.revision < tail.revision) return false;
    // Only a restore raises it that far. It is marked compacted then, so few witnesses could contradict.
    if (position.revision - tail.revision >= RAISED_BY) return false;
    const { surplus = Number.NEGATIVE_INFINITY } = tail.notes ?? {};
    // The member that told `position` has all that was committed before, so its surplus is never too low.
    const log = await feed.readLog(this.#callMs);
    if (log?.memberId === position.memberId && log.index - position.revision < surplus) return false;
    return agreesWithWitnesses(feed, tail.witnesses, this.#callMs);
  }

  async #readSame(feed: ChangeFeed, ledger: Ledger): Promise<Reading> {
    const began = now();
    const received = ledger.revision;
    const { clusterId, revision } = await this.#readPosition(feed);
    if (clusterId !== ledger.clusterId || revision < received) throw otherHistoryError();
    this.#seenRevision = Math.max(revision, ledger.revision);
    return { ...began, revision };
  }

  async #readPosition(feed: ChangeFeed): Promise<Position> {
    const began = performance.now();
    const position = await feed.readPosition(this.#options.stop.aborted ? callMs.min : this.#callMs);
    // It shrinks slowly: on a busy node, new connections after each late answer would make the next ones later still.
    this.#callMs = Math.min(callMs.max, Math.max(callMs.min, 4 * (performance.now() - began), 0.9 * this.#callMs));
    return position;
  }

  #noteStored({ key, sizeBytes, folder, last, safe }: Delivered, since: number): void {
    const { keeping, clock, stop } = this.#options;
    keeping.noteStored({ key, sizeBytes });
    void clock.noteStored(key, since, systemClock.now(), stop);
    if (folder !== this.#ledger?.folder) return;
    [this.#archivedRevision, this.#hasStored] = [last, true];
    if (safe !== undefined && safe.at > (this.#safe?.at ?? Number.NEGATIVE_INFINITY)) this.#safe = safe;
    this.#noteSafe();
  }

  /** A cluster at rest is safe without a new object. */
  #noteSafe(): void {
    const { safe, revision } = this.#ledger!;
    this.#seenRevision = Math.max(this.#seenRevision ?? 0, revision);
    if (safe === undefined) return;
    if (safe.revision === revision) this.#stallMs = this.#options.shared.limits.stallMs;
    if (safe.revision <= (this.#archivedRevision ?? -1)) this.#safe = safe;
  }

  #noteGap(afterRevision: number, nextRevision: number, why: string): void {
    // In an empty folder, the changes only begin later.
    if (this.#archivedRevision === undefined && this.#outbox.isEmpty) return;
    this.#options.log.warn('changes are left out: a snapshot is needed', { afterRevision, nextRevision, why });
  }
}

const otherHistoryError = (): EngineError =>
  new EngineError('ENGINE_UNAVAILABLE', 'the cluster has another history than a moment ago', { reason: 'interrupted' });
