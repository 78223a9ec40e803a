/**
 * Has a store's encryption keys tried on its archives, whenever the Secret changes. The operator does that for buckets
 * whose credentials it may use, and the store's Job for the others.
 *
 * Each archive is read once for each version of the Secret, so trials keep no archive out of a tier that goes by last
 * access. A cold or refused archive keeps the state that it had.
 */
import { raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore } from '../../../api/store.ts';
import { type KeyResult, tryKeys } from '../../../archives/stores/key-trial.ts';
import { backoffMs } from '../../../base/backoff.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import { judgeWithKey, usesWithKey } from '../../resources/backups/restorable.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { FOUND_BY } from '../../resources/labels.ts';
import { isUsable } from '../../resources/stores/store-readiness.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { Polls } from '../../runtime/polls.ts';
import { writeStatus } from '../../runtime/writes.ts';
import { readKeys } from './encryption-keys.ts';
import { planKeyMarks, planKeyStatus } from './key-marks.ts';
import type { StoreSecrets } from './store-credentials.ts';
import { openBucket } from './store-look.ts';
import type { KeyQuestion, TriedKeys } from './store-plan.ts';
import { TriedArchives } from './tried-archives.ts';
import { writeMarks } from './write-marks.ts';

const CONCURRENCY = 4;
const TIMEOUT_MS = 10 * MINUTE_MS;
/** A kubelet may give a new pod the Secret's previous version for this long. */
const STALE_SECRET_MS = 2 * MINUTE_MS;

interface Followed {
  readonly version: string;
  readonly isEncrypted: boolean;
  readonly hasSecret: boolean;
  /** Pods that are created after this time get this version of the Secret. */
  readonly freshAfter: number;
  /** Snapshots that begin after this time have a key of this version. */
  readonly trustedAfter: number;
  readonly archives: TriedArchives;
  needsTrial?: boolean;
  access?: string;
  byJob?: TriedKeys;
  /** A Job has ended without a result for this version, and another was asked for. */
  isRepeated?: boolean;
}

const isReadable = (snapshot: RaftSnapshot): boolean =>
  judgeWithKey(snapshot) !== undefined && !usesWithKey(snapshot).isAbsent && snapshot.status?.key !== undefined;

export class KeyChecks {
  readonly #deps: Dependencies;
  readonly #secrets: StoreSecrets;
  readonly #polls: Polls<TriedKeys | undefined>;
  readonly #followed = new Map<Key, Followed>();

  constructor(deps: Dependencies, secrets: StoreSecrets, wake: (key: Key) => void) {
    this.#deps = deps;
    this.#secrets = secrets;
    this.#polls = new Polls({
      clock: deps.clock,
      everyMs: ({ failures }) => (failures > 0 ? backoffMs(5_000, 5 * MINUTE_MS, failures - 1) : undefined),
      timeoutMs: TIMEOUT_MS,
      concurrency: CONCURRENCY,
      wake,
    });
  }

  /**
   * Returns whether a trial is due now. `secretVersion`: that of the Secret with the keys, empty if it does not exist.
   */
  follow(key: Key, store: Live<RaftSnapshotStore>, secretVersion: string | undefined): boolean {
    const { metadata, spec, status } = store;
    const version = hashOf([metadata.uid, spec.encryption && [spec.encryption.secretName, secretVersion]]);
    const before = this.#followed.get(key);
    const isChanged = (before ?? status?.triedKeys)?.version !== version;
    const followed = before && !isChanged ? before : this.#begin(key, store, version, secretVersion, isChanged);
    this.#followed.set(key, followed);
    const hasNew = followed.archives.follow(this.#listUntrusted(key, followed.trustedAfter));
    // A store without `spec.encryption` may still have encrypted archives.
    followed.needsTrial =
      spec.encryption !== undefined || status?.triedKeys !== undefined || !followed.archives.isEmpty;
    if (hasNew) this.#polls.refresh(key);
    return followed.needsTrial && (isChanged || hasNew);
  }

  /**
   * Refused reads are repeated when they may succeed. `references`: the versions of all objects that the store names.
   */
  followAccess(key: Key, store: Live<RaftSnapshotStore>, references: string): void {
    const followed = this.#followed.get(key);
    const access = `${store.metadata.generation} ${references} ${isUsable(store)}`;
    if (!followed || followed.access === access) return;
    followed.access = access;
    followed.archives.forgetRefused();
  }

  /** Undefined if the store needs no trial. */
  questionOf(key: Key): KeyQuestion | undefined {
    const followed = this.#followed.get(key);
    return followed?.needsTrial ? { version: followed.version, archives: followed.archives.listUnread() } : undefined;
  }

  /** For a bucket that the operator reads itself. */
  poll(key: Key, store: Live<RaftSnapshotStore>): void {
    const followed = this.#followed.get(key);
    if (!followed?.needsTrial) {
      this.#polls.ask(key, []);
      return;
    }
    const of = `${followed.version} ${store.metadata.generation}`;
    const ask = (signal: AbortSignal) => this.#tryBucket(store, followed, signal);
    this.#polls.ask(key, [{ id: 'keys', of, again: followed.access, ask }]);
  }

  /** For the other stores: call it with each result of a Job, and without one before that. */
  leaveToJob(key: Key, tried?: TriedKeys): void {
    this.#polls.ask(key, []);
    const followed = this.#followed.get(key);
    if (!followed || tried?.version !== followed.version || tried === followed.byJob) return;
    followed.byJob = tried;
    const mayBeStale = followed.isEncrypted && (tried.lookedAt ?? 0) < followed.freshAfter;
    const results = new Map(tried.results.map((result, at) => [tried.archives[at] ?? '', result]));
    followed.archives.record(results, !mayBeStale);
  }

  /** Whether another Job is due, because the last one has left no result. True once for each version. */
  needsAnotherJob(key: Key, { status }: RaftSnapshotStore): boolean {
    const followed = this.#followed.get(key);
    if (
      !followed?.needsTrial ||
      followed.byJob ||
      followed.isRepeated ||
      status?.triedKeys?.version === followed.version
    )
      return false;
    followed.isRepeated = true;
    return true;
  }

  /** Has all archives read again, since a user asks for it. */
  readAgain(key: Key): void {
    this.#followed.get(key)?.archives.forgetAll();
    this.#polls.refresh(key);
  }

  /** Writes the last result, and what the store's annotation makes of it. */
  async report(key: Key, now: Date): Promise<void> {
    const { client, views, events } = this.#deps;
    const followed = this.#followed.get(key);
    const store = views.stores.get(key);
    if (!followed?.needsTrial || !store) return;
    const last = this.#polls.answer(key, 'keys')?.value ?? followed.byJob;
    const { version, hasSecret, archives } = followed;
    // A Job sees an empty folder where the Secret does not exist.
    const entries = hasSecret ? last?.entries : undefined;
    const tried =
      last?.version === version
        ? { version, entries, untilTime: archives.readUntilTime(), ...archives.listResults() }
        : undefined;
    if (tried) await writeMarks(this.#deps, planKeyMarks(store, this.#listSnapshots(key), tried, now));
    for (const action of planKeyStatus(store, this.#listSnapshots(key), tried, now))
      if (action.kind === 'status') await writeStatus(client, raftSnapshotStore, views.stores, store, action.status);
      else events.record(store, action.event);
  }

  forget(key: Key): void {
    this.#polls.ask(key, []);
    this.#followed.delete(key);
  }

  close(): void {
    this.#polls.close();
  }

  #listSnapshots(key: Key): readonly Live<RaftSnapshot>[] {
    return this.#deps.views.snapshots.byIndex('store', key);
  }

  /** The archives that may have been written with other keys. */
  #listUntrusted(key: Key, trustedAfter: number): Live<RaftSnapshot>[] {
    const isTrusted = ({ metadata, status }: RaftSnapshot) =>
      metadata.annotations?.[FOUND_BY] === undefined && Date.parse(status?.startTime ?? '') >= trustedAfter;
    return this.#listSnapshots(key).filter((snapshot) => isReadable(snapshot) && !isTrusted(snapshot));
  }

  #begin(
    key: Key,
    { metadata, spec, status }: Live<RaftSnapshotStore>,
    version: string,
    secretVersion: string | undefined,
    isChanged: boolean,
  ): Followed {
    const isEncrypted = spec.encryption !== undefined;
    const wasAlwaysPlain = !isEncrypted && metadata.generation === 1;
    const freshAfter = this.#deps.clock.now() + (isChanged ? STALE_SECRET_MS : 0);
    const trustedAfter = wasAlwaysPlain ? Date.parse(metadata.creationTimestamp) : freshAfter;
    const untilTime = isChanged ? undefined : status?.triedKeys?.untilTime;
    const archives = new TriedArchives(this.#listUntrusted(key, trustedAfter), untilTime);
    return { version, isEncrypted, hasSecret: isEncrypted && secretVersion !== '', freshAfter, trustedAfter, archives };
  }

  async #tryBucket(store: Live<RaftSnapshotStore>, { version, archives }: Followed, signal: AbortSignal) {
    const keys = await readKeys(this.#deps.client, store, signal);
    const opened = await openBucket(this.#deps, store, this.#secrets, signal);
    if (!opened) return undefined;
    const answered = new Map<string, KeyResult>();
    try {
      const unread = archives.listUnread();
      const keySource = { place: '', held: async () => keys };
      const trial = await tryKeys(opened, unread, keySource, { signal }, (key, result) => answered.set(key, result));
      return { ...trial, version, archives: unread };
    } finally {
      archives.record(answered);
      opened.close();
    }
  }
}
