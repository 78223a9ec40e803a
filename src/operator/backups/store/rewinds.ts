/**
 * Keeps the ledger of each store, and brings its RaftSnapshots in line with its archives after they went back in time.
 */
import { raftSnapshot, raftSnapshotStore } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { RaftSnapshotStore, RaftSnapshotStoreStatus, RecordLedger } from '../../../api/store.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { RecentQuestion } from '../../../archives/stores/compare-listing.ts';
import type { Log } from '../../../base/log.ts';
import { MINUTE_MS } from '../../../base/time-units.ts';
import { isNotFound } from '../../../kube/errors.ts';
import { type Key, keyOf, type Live, refOf } from '../../../kube/objects.ts';
import { judgeArchive } from '../../resources/backups/restorable.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { INHERITED_IN } from '../../resources/labels.ts';
import { counted } from '../../resources/words/units.ts';
import { note } from '../../runtime/event-words.ts';
import { same } from '../../runtime/manifests.ts';
import { deleteCascading, writeStatus } from '../../runtime/writes.ts';
import { awaitedSince, awaitsDeleted, createRecords } from './existing-archives.ts';
import { buildDeletedRecords } from './lost-records.ts';
import { enterRecords, hasGoneBack, needsArchiveCheck } from './record-ledger.ts';
import { planRewind, type RewindPlan } from './rewind-plan.ts';
import type { ReadyFinding } from './store-plan.ts';

type Store = Live<RaftSnapshotStore>;

/** A look can miss an archive that is still being written, and clocks differ. */
const OVERLAP_MS = 10 * MINUTE_MS;

interface Watched {
  readonly uid: string;
  /** When this operator first saw the store, or saw it go back. */
  readonly since: number;
  ledger?: RecordLedger | undefined;
  comparedUntil?: string;
  /** The store has gone back, and the cache may still hold RaftSnapshots of the time that is lost. */
  isUnsettled?: boolean;
  /** The UIDs of the doubted snapshots for which a look was ordered. */
  asked?: ReadonlySet<string>;
}

export interface Settled {
  readonly store: Store;
  /** The keys of the archives that have a record again. */
  readonly returned: readonly string[];
  /** The UIDs of the deleted records. */
  readonly dropped: ReadonlySet<string>;
}

export class Rewinds {
  readonly #deps: Dependencies;
  readonly #lookAgain: (key: Key) => void;
  readonly #watched = new Map<Key, Watched>();

  /** `lookAgain` discards the last count of a store, and orders another. */
  constructor(deps: Dependencies, lookAgain: (key: Key) => void) {
    this.#deps = deps;
    this.#lookAgain = lookAgain;
  }

  /** Enters new RaftSnapshots into the ledger. Resolves to the store as it is then. */
  async keepLedger(store: Store): Promise<Store> {
    if (store.spec.readOnly) return store;
    const { views, clock } = this.#deps;
    const key = keyOf(store);
    const watched = this.#follow(store);
    if (watched.isUnsettled) {
      if (await this.#isCacheAhead(store)) return store;
      watched.isUnsettled = false;
      this.#lookAgain(key);
    }
    const own = views.snapshots.byIndex('store', key);
    const written = await this.#write(store, enterRecords(store, own, new Date(clock.now()), watched.comparedUntil));
    const unchecked = own
      .filter((snapshot) => needsArchiveCheck(written, snapshot) && judgeArchive(snapshot))
      .map((snapshot) => snapshot.metadata.uid);
    if (unchecked.some((uid) => !watched.asked?.has(uid))) this.#lookAgain(key);
    watched.asked = new Set(unchecked);
    return written;
  }

  /** Which archives a look at the store should report. */
  ask(store: Store): RecentQuestion | undefined {
    const { uid, ledger, comparedUntil = '', isUnsettled } = this.#watched.get(keyOf(store)) ?? {};
    if (uid === undefined || ledger === undefined || isUnsettled) return undefined;
    if (awaitsDeleted(store)) return { store: uid, since: new Date(0) };
    return { store: uid, since: new Date(Math.max(Date.parse(ledger.since), Date.parse(comparedUntil) || 0)) };
  }

  async settle(store: Store, { sightings, contents, lookedAt }: ReadyFinding, log: Log): Promise<Settled> {
    const { views, settings } = this.#deps;
    const watched = this.#watched.get(keyOf(store));
    const ledger = store.status?.records;
    const { recent = [], recentLeft, earlier = [] } = contents ?? {};
    const untouched = { store, returned: [], dropped: new Set<string>() };
    if (!watched || watched.isUnsettled || !ledger || store.spec.readOnly) return untouched;
    const isBeside = ({ metadata }: Live) => metadata.namespace === store.metadata.namespace;
    const found = awaitedSince(store) ? earlier : [];
    const hasWork = recent.length > 0 || found.length > 0 || ledger.doubted !== undefined;
    const plan =
      hasWork &&
      planRewind({
        store,
        ledger,
        sightings,
        recent,
        earlier: found,
        snapshots: views.snapshots.cache.list().filter(isBeside),
        policies: views.policies.cache.list().filter(isBeside),
        watchedSince: watched.since,
        account: settings.accountUid,
      });
    const settled = plan ? await this.#carryOut(store, plan, log) : untouched;
    // Only a look that began after the request has `earlier`.
    const asked =
      awaitsDeleted(store) && contents?.earlier
        ? recent.filter(({ held }) => !settled.returned.includes(held.key))
        : [];
    const deleted =
      asked.length > 0 ? buildDeletedRecords(store, asked, views.snapshots.cache.list().filter(isBeside)) : [];
    const returned = [...settled.returned, ...(await createRecords(this.#deps, deleted, log)).keys];
    // The count has these as archives without a record, and the result of a Job may have had no room for all.
    if (returned.length > 0) this.#lookAgain(keyOf(store));
    if (contents?.recent && lookedAt !== undefined && !recentLeft)
      watched.comparedUntil = timestamp(new Date(lookedAt - OVERLAP_MS));
    return { ...settled, returned };
  }

  forget(key: Key): void {
    this.#watched.delete(key);
  }

  #follow(store: Store): Watched {
    const key = keyOf(store);
    const { uid } = store.metadata;
    const ledger = store.status?.records;
    const before = this.#watched.get(key);
    const isSame = before?.uid === uid;
    const isUnsettled = isSame && before.ledger !== undefined && (!ledger || hasGoneBack(before.ledger, ledger));
    const watched = isSame && !isUnsettled ? before : { uid, since: this.#deps.clock.now(), isUnsettled };
    this.#watched.set(key, Object.assign(watched, { ledger }));
    return watched;
  }

  /** Each kind is listed again at its own time. The watch of snapshots wakes the store when the cache drops one. */
  async #isCacheAhead(store: Store): Promise<boolean> {
    const { client, views } = this.#deps;
    const { items } = await client.listAll(raftSnapshot, { namespace: store.metadata.namespace });
    const existing = new Set(items.map(({ metadata }) => metadata.uid));
    return views.snapshots.byIndex('store', keyOf(store)).some(({ metadata }) => !existing.has(metadata.uid));
  }

  async #carryOut(store: Store, plan: RewindPlan, log: Log): Promise<Settled> {
    const { client, events } = this.#deps;
    const storeWithChecks = await this.#write(store, plan.withChecks);
    for (const heir of plan.heirs) await this.#markHeir(store, heir);
    const made = await createRecords(this.#deps, plan.returned, log);
    for (const snapshot of plan.dropped)
      await deleteCascading(client, raftSnapshot, refOf(keyOf(snapshot)), snapshot.metadata.uid);
    // If a name was taken meanwhile, the archive must still be unknown at the next try.
    const isWhole = made.taken === 0;
    const written = isWhole ? await this.#write(storeWithChecks, plan.ledger) : storeWithChecks;
    if (made.keys.length + plan.dropped.length > 0) {
      const text = `the objects in Kubernetes were restored to an earlier time: ${counted(made.keys.length, 'RaftSnapshot')} created for newer archives, and ${plan.dropped.length} deleted whose archives were gone`;
      events.record(written, note('RecordsRewound', 'ReturnRecords', text));
    }
    if (!isWhole) throw new Error('the name for the RaftSnapshot of an archive was taken meanwhile');
    return { store: written, returned: made.keys, dropped: new Set(plan.dropped.map(({ metadata }) => metadata.uid)) };
  }

  async #markHeir(store: Store, { metadata }: Live<RaftSnapshot>): Promise<void> {
    const { client, views } = this.#deps;
    if (metadata.annotations?.[INHERITED_IN] === store.metadata.uid) return;
    const patch = { metadata: { uid: metadata.uid, annotations: { [INHERITED_IN]: store.metadata.uid } } };
    try {
      views.snapshots.wrote(await client.patch<RaftSnapshot>(raftSnapshot, metadata, patch));
    } catch (error) {
      if (!isNotFound(error)) throw error;
    }
  }

  async #write(store: Store, records: RecordLedger): Promise<Store> {
    const { client, views } = this.#deps;
    if (same(records, store.status?.records)) return store;
    const status: RaftSnapshotStoreStatus = { ...store.status, records };
    const written = await writeStatus(client, raftSnapshotStore, views.stores, store, status);
    const watched = this.#watched.get(keyOf(store));
    if (watched) watched.ledger = written.status?.records;
    return written;
  }
}
