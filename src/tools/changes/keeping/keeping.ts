/**
 * Looks after the stored changes of one cluster, beside its follower, and tells which moments they can restore.
 *
 * Some servers call a list complete that ends early, which hides the newest changes. So the list is checked against
 * what was stored, and the policy takes a snapshot if changes are missing. The operator also refuses a restore of
 * `last` that finds less than it knows to be archived, but that guard is lost with Kubernetes.
 */
import { MAX_EARLIER_PERIODS, MAX_GAPS } from '../../../api/changes.ts';
import { findRuns, type Link } from '../../../archives/changes/change-chain.ts';
import { isMarker, parseChangeKey, parseFolder } from '../../../archives/changes/change-keys.ts';
import { findReach } from '../../../archives/changes/find-reach.ts';
import type { StoredChanges } from '../../../archives/changes/list-changes.ts';
import type { ClusterReport } from '../../../archives/contract/follow-report.ts';
import { readOrigins } from '../../../archives/stores/history-origins.ts';
import type { StoredObject } from '../../../archives/stores/store.ts';
import { type Clock, keepAliveClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../base/time-units.ts';
import { hasOutgrown } from '../growth.ts';
import type { HistoryNotes, Stretch } from '../history-notes.ts';
import { type Assessment, assessFolder, condenseLinks, listEarlierPeriods, selectBases } from './assess-folder.ts';
import { assessNotes } from './assess-notes.ts';
import { CopyKeeper, type CopyStore } from './copy-keeper.ts';
import type { KeptStore } from './kept-store.ts';
import type { Base } from './list-bases.ts';
import { type ClusterHoldings, findForeignFolders } from './plan-keeping.ts';
import { Rounds } from './rounds.ts';
import { StoreKeeper } from './store-keeper.ts';

export { type KeptStore, lockSmallUntil } from './kept-store.ts';

export interface KeepingOptions {
  /** The cluster's `changesPrefix`. */
  readonly prefix: string;
  /** The store that the follower writes to. */
  readonly home: KeptStore;
  readonly copies?: readonly CopyStore[] | undefined;
  /** A restore reads these folders, so nothing in them expires. */
  readonly heldFolders?: readonly string[] | undefined;
  readonly log: Log;
  readonly clock?: Clock;
}

export type KeepingReport = Pick<
  ClusterReport,
  | 'anyMomentSince'
  | 'earlier'
  | 'gapCount'
  | 'gaps'
  | 'needsSnapshotAfter'
  | 'wantsSnapshotFor'
  | 'isOutgrown'
  | 'undated'
  | 'copies'
  | 'foreignFolder'
>;

/** How often the store is listed while the cluster's data change. At rest, it is once an hour. */
const BUSY_MS = 15 * MINUTE_MS;
/**
 * How often a snapshot is looked for while one is needed: a quarter of the time that it has been needed, within these
 * limits.
 */
const BASE_POLL = { minMs: 2_000, maxMs: 5 * MINUTE_MS } as const;

export type KeyChange = 'added' | 'lost' | 'unknown';

export class Keeping {
  readonly #options: KeepingOptions;
  readonly #clock: Clock;
  readonly #home: StoreKeeper;
  readonly #copies: readonly CopyKeeper[];
  readonly #keeping: Rounds;
  readonly #awaitingBase: Rounds;
  /** The folder that the follower writes to. */
  #folder: string | undefined;
  /** The same for a pod that has found the store full from its start. Empty if it could not even begin a folder. */
  #refusedFolder: string | undefined;
  #foreignFolder: string | undefined;
  /** What each folder has. Undefined until the store has been listed. */
  #folders: Map<string, Link[]> | undefined;
  #bases: readonly Base[] = [];
  /** Those that a restore can use for the follower's folder. */
  #ownBases: readonly Base[] = [];
  /** When further histories under one ID began, by their folders. Undefined for a folder without an origin. */
  readonly #originTimes = new Map<string, number | undefined>();
  /** The last list of the snapshots. Each waits for the one before, so that the newest counts. */
  #listingBases: Promise<unknown> = Promise.resolve();
  #areBasesStale = false;
  /** What has happened to the encryption keys since the objects were last checked against them. */
  readonly #keyChanges: KeyChange[] = ['unknown'];
  /** What the follower has stored in its folder since the last list began. */
  #noted: Link[] = [];
  /** The first object that this pod has seen in that folder. */
  #beginning: (Link & { readonly folder: string | undefined }) | undefined;
  #listedAt: number | undefined;
  /**
   * The last list began before the follower had stored anything. It may lack the last objects of the pod that handed
   * over.
   */
  #isListEarly = false;
  #hasChanged = false;
  /** A stored revision that the list behind the newest snapshot lacks. */
  #unlisted: { readonly folder: string; readonly revision: number } | undefined;
  #assessment: Assessment = { gaps: [] };
  #earlier: readonly Stretch[] = [];
  /** The need for a snapshot that a list of the archives has confirmed, and since when it has. */
  #need: { readonly revision: number; readonly since: number } | undefined;

  constructor(options: KeepingOptions) {
    const { prefix, home, copies = [], heldFolders, log, clock = keepAliveClock } = options;
    const shared = {
      prefix,
      heldFolders,
      log,
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      ownFolder: () => this.#folder ?? this.#refusedFolder,
    };
    this.#options = options;
    this.#clock = clock;
    this.#home = new StoreKeeper(home, shared);
    this.#copies = copies.map((copy) => new CopyKeeper(copy, home, this.#home, shared, clock));
    this.#keeping = new Rounds(clock);
    this.#awaitingBase = new Rounds(clock);
  }

  /**
   * The follower calls it for each object and marker that it has stored. The folder of the last one is the present
   * folder.
   */
  noteStored({ key, sizeBytes }: Pick<StoredObject, 'key' | 'sizeBytes'>): void {
    const name = parseChangeKey(key);
    if (name === undefined) throw new RangeError(`"${key}" is no key of changes`);
    this.#noted = condenseLinks([...(name.folder === this.#folder ? this.#noted : []), name]);
    this.#folder = name.folder;
    this.#home.isFull = false;
    this.#hasChanged ||= !isMarker(name);
    this.#folders?.set(name.folder, condenseLinks([...(this.#folders.get(name.folder) ?? []), name]));
    this.#assess();
    for (const copy of this.#copies) copy.noteStored({ ...name, key, sizeBytes });
  }

  /** The store has no room for the follower's next object. */
  noteFull(folder = ''): void {
    this.#refusedFolder = folder;
    if (this.#home.isFull) return;
    this.#home.isFull = true;
    this.#keeping.wake();
  }

  /** A snapshot was taken or deleted. */
  noteSnapshotsChanged(): void {
    this.#areBasesStale = true;
    this.#awaitingBase.wake();
    for (const copy of this.#copies) copy.lookForOrigins();
  }

  /** The next list reads the facts of all snapshots again. */
  forgetFacts(): void {
    this.#listingBases = this.#listingBases.then(() => this.#home.bases.forget());
    for (const copy of this.#copies) copy.forgetFacts();
  }

  noteKeysChanged(change: KeyChange): void {
    this.#keyChanges.push(change);
    this.forgetFacts();
    this.noteSnapshotsChanged();
    this.#keeping.wake();
  }

  /** Works until the signal fires, and never throws. */
  async run(signal: AbortSignal): Promise<void> {
    const warn = (message: string) => (error: unknown) => this.#options.log.warn(message, { error });
    await Promise.all([
      this.#keeping.run(() => this.#keep(signal), warn('the stored changes cannot be listed'), signal),
      this.#awaitingBase.run(() => this.#lookForBase(signal), warn('the snapshots cannot be listed'), signal),
      ...this.#copies.map((copy) => copy.run(signal)),
    ]);
  }

  /** Makes no request. `notes`: of the follower's folder. */
  report(notes: HistoryNotes = {}): KeepingReport {
    const { anyMomentSince, gaps, needsSnapshotAfter } = this.#assessment;
    const format = (time: number) => new Date(time).toISOString();
    const { undated, ...wanted } =
      anyMomentSince === undefined ? { undated: [] } : assessNotes(notes, this.#ownBases, anyMomentSince);
    return {
      ...wanted,
      ...(hasOutgrown(notes.growth ?? [], this.#ownBases) && { isOutgrown: true }),
      ...(undated.length > 0 && {
        undated: shorten(undated).map(({ from, until }) => ({ from: format(from), until: format(until) })),
      }),
      ...(anyMomentSince !== undefined && { anyMomentSince: format(anyMomentSince) }),
      ...(this.#foreignFolder !== undefined && { foreignFolder: this.#foreignFolder }),
      ...(this.#earlier.length > 0 && {
        earlier: this.#earlier.map(({ from, until }) => ({ from: format(from), until: format(until) })),
      }),
      gapCount: gaps.length,
      gaps: gaps.slice(-MAX_GAPS).map((gap) => ({ ...gap, from: format(gap.from), until: format(gap.until) })),
      ...(needsSnapshotAfter !== undefined && needsSnapshotAfter === this.#need?.revision && { needsSnapshotAfter }),
      ...(this.#copies.length > 0 && { copies: this.#copies.map((copy) => copy.report(this.#folder)) }),
    };
  }

  async #keep(signal: AbortSignal): Promise<number> {
    const now = this.#clock.now();
    const isFirst = this.#listedAt === undefined;
    const isEarly = this.#folder === undefined;
    const keyChanges = [...this.#keyChanges];
    const isDue = this.#hasChanged || this.#home.isFull || keyChanges.length > 0;
    if (!isDue && Math.abs(now - (this.#listedAt ?? 0)) < HOUR_MS - MINUTE_MS) return BUSY_MS;
    this.#noted = this.#noted.slice(-1).map(markEnd);
    const holdings = await this.#home.list(signal);
    await this.#listBases(
      Map.groupBy(holdings.objects, ({ folder }) => folder),
      signal,
    );
    if (keyChanges.length > 0) await this.#findSealed(holdings, keyChanges.includes('lost'), signal);
    this.#keyChanges.splice(0, keyChanges.length);
    const isBusy = this.#hasChanged;
    [this.#listedAt, this.#isListEarly, this.#hasChanged] = [now, isEarly, false];
    this.#takeList(holdings);
    [this.#foreignFolder] = findForeignFolders(holdings.objects, this.#folder);
    const unreadable = new Set(holdings.objects.filter((object) => isUnreadable(holdings, object)));
    const left = await this.#home.tidy(holdings.objects, this.#bases, signal);
    // Tidying reads objects, and may have found damaged ones.
    if (holdings.objects.some((object) => unreadable.has(object) || isUnreadable(holdings, object)))
      this.#takeList(await this.#home.list(signal));
    // Moments whose changes have just expired are no longer offered.
    else this.#takeList({ ...holdings, objects: left });
    if (isBusy) await this.#listAsRestore(signal);
    // Spreads the clusters of a pod over the time.
    return isFirst ? (0.5 + Math.random()) * BUSY_MS : BUSY_MS;
  }

  /**
   * Some servers end a list after a thousand deleted objects. Only a newer snapshot lets a restore begin behind those.
   */
  async #listAsRestore(signal: AbortSignal): Promise<void> {
    const folder = this.#folder;
    const { home, log } = this.#options;
    if (folder === undefined || this.#ownBases.length === 0) return;
    const revision = Math.max(...this.#noted.map(({ last }) => last));
    const base = Math.max(...this.#ownBases.map((base) => base.revision));
    const reach = await findReach(home.store, folder, base, { signal });
    const listed = (reach.beyond.at(-1) ?? reach).last;
    this.#unlisted = listed < revision ? { folder, revision } : undefined;
    if (this.#unlisted) log.warn('the store does not list the newest changes', { folder, listed, stored: revision });
    this.#assess();
  }

  #listBases(folders: ReadonlyMap<string, readonly Link[]>, signal: AbortSignal): Promise<void> {
    const { home, prefix } = this.#options;
    const isNeeded = ({ clusterId, revision }: Base) =>
      [...folders].some(
        ([folder, links]) =>
          parseFolder(folder)?.clusterId === clusterId && links.some(({ first }) => first <= revision + 1),
      );
    const listing = this.#listingBases.then(async () => {
      const further = [...folders.keys()].filter(isFurther);
      const origins = further.length === 0 ? undefined : await readOrigins(home.store, prefix, { signal });
      for (const folder of further) {
        const origin = origins?.get(folder.slice(prefix.length, -1));
        this.#originTimes.set(folder, origin && Date.parse(origin.time));
      }
      this.#bases = await this.#home.bases.list(signal, isNeeded);
    });
    this.#listingBases = listing.catch(() => {});
    return listing;
  }

  /** Unless a key is known to be lost, a few objects stand for all: the newest, and the first after each snapshot. */
  async #findSealed({ objects, troubles }: ClusterHoldings, isKeyLost: boolean, signal: AbortSignal): Promise<void> {
    const opened = this.#bases.filter(({ opens }) => opens !== undefined);
    if (this.#options.home.keys === undefined && opened.every(({ opens }) => opens)) return;
    const changes = objects.filter((object) => !isMarker(object)).sort((a, b) => a.safeUntil - b.safeUntil);
    const samples = changes.filter(
      (object) =>
        object === changes.at(-1) ||
        opened.some(({ revision }) => object.first <= revision + 1 && revision < object.last),
    );
    if (isKeyLost || [...troubles.values()].includes('sealed') || (await this.#home.findSealed(samples, signal)))
      await this.#home.findSealed(objects, signal);
  }

  /** Adds where the folder began and ended, so that the loss of its first or last objects shows as a gap too. */
  #takeList(holdings: ClusterHoldings): void {
    const { objects, troubles } = holdings;
    const whole = objects.filter((object) => !isUnreadable(holdings, object));
    // Without an old key, or with old objects in cold storage, the moments only begin later.
    const beginsLater = objects.some(
      ({ key, folder }) => folder === this.#folder && ['sealed', 'cold'].includes(troubles.get(key) ?? ''),
    );
    const folders = new Map<string, readonly Link[]>(Map.groupBy(whole, ({ folder }: StoredChanges) => folder));
    if (this.#folder !== undefined)
      folders.set(this.#folder, [
        ...(beginsLater ? [] : this.#markBeginning()),
        ...(folders.get(this.#folder) ?? []),
        ...this.#noted,
      ]);
    this.#folders = new Map([...folders].map(([folder, links]) => [folder, condenseLinks(links)]));
    this.#assess();
  }

  /** None once the first objects may have expired. */
  #markBeginning(): Link[] {
    const [opening] = this.#folders?.get(this.#folder!) ?? [];
    if (this.#beginning?.folder !== this.#folder) this.#beginning = opening && { ...opening, folder: this.#folder };
    if (this.#beginning === undefined || this.#beginning.safeUntil <= this.#findKeptSince()) return [];
    return [{ first: this.#beginning.first, last: this.#beginning.first - 1, safeUntil: 0 }];
  }

  #assess(): void {
    if (this.#folder === undefined || this.#folders === undefined) return;
    if (this.#isListEarly && findRuns(this.#folders.get(this.#folder) ?? []).length > 1) {
      // Only a new list shows whether that is a gap.
      this.#hasChanged = true;
      this.#keeping.wake();
      return;
    }
    const before = this.#assessment;
    // No snapshot counts for a further history until its origin has been looked for.
    const isKnown = !isFurther(this.#folder) || this.#originTimes.has(this.#folder);
    const usable = this.#bases.filter(({ opens }) => isKnown && opens);
    const originTime = this.#originTimes.get(this.#folder);
    this.#ownBases = selectBases(this.#folder, this.#folders, usable, originTime);
    this.#assessment = assessFolder(this.#folder, this.#folders, usable, this.#findKeptSince(), originTime);
    this.#earlier = listEarlierPeriods(this.#folder, this.#folders, usable, this.#originTimes).slice(
      -MAX_EARLIER_PERIODS,
    );
    const unlisted = this.#unlisted;
    if (unlisted?.folder === this.#folder && this.#ownBases.every(({ revision }) => revision < unlisted.revision)) {
      const needsSnapshotAfter = Math.max(unlisted.revision, this.#assessment.needsSnapshotAfter ?? 0);
      this.#assessment = { ...this.#assessment, needsSnapshotAfter };
    }
    const { gaps, needsSnapshotAfter } = this.#assessment;
    for (const { afterRevision, nextRevision } of gaps)
      if (!before.gaps.some((gap) => gap.afterRevision === afterRevision))
        this.#options.log.warn('the archived changes have a gap', {
          folder: this.#folder,
          afterRevision,
          nextRevision,
        });
    if (needsSnapshotAfter !== before.needsSnapshotAfter) this.#awaitingBase.wake();
  }

  /** A snapshot is asked for only after a new list of the archives: the last one may be an hour old. */
  async #lookForBase(signal: AbortSignal): Promise<number> {
    if (this.#areBasesStale || this.#assessment.needsSnapshotAfter !== undefined) {
      this.#areBasesStale = false;
      await this.#listBases(this.#folders ?? new Map(), signal).catch((error: unknown) => {
        this.#areBasesStale = true;
        throw error;
      });
      this.#assess();
    }
    const { needsSnapshotAfter: revision } = this.#assessment;
    const now = this.#clock.now();
    if (revision !== this.#need?.revision) this.#need = revision === undefined ? undefined : { revision, since: now };
    if (this.#need === undefined) return Number.POSITIVE_INFINITY;
    return Math.min(Math.max((now - this.#need.since) / 4, BASE_POLL.minMs), BASE_POLL.maxMs);
  }

  #findKeptSince(): number {
    return this.#clock.now() - this.#options.home.keepDays * DAY_MS;
  }
}

const markEnd = ({ last, safeUntil }: Link): Link => ({ first: last + 1, last, safeUntil });

/** The first one stands for all that have no room. */
const shorten = (all: readonly Stretch[]): Stretch[] =>
  all.slice(-MAX_GAPS).map((gap, at) => (at === 0 ? { ...gap, from: all[0]!.from } : gap));

const isUnreadable = ({ troubles }: ClusterHoldings, { key }: StoredChanges): boolean =>
  troubles.has(key) && troubles.get(key) !== 'newer';

const isFurther = (folder: string): boolean => parseFolder(folder)?.beginning !== 1;
