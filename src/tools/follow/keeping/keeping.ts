/** Looks after the stored changes of one cluster, beside its follower, and tells which moments they can restore. */
import { MOST_GAPS } from '../../../api/changes.ts';
import type { Link } from '../../../archives/changes/change-chain.ts';
import { isMarker, parseChangeKey } from '../../../archives/changes/change-keys.ts';
import type { StoredChanges } from '../../../archives/changes/list-changes.ts';
import type { ClusterReport } from '../../../archives/follow-report.ts';
import type { StoredObject } from '../../../archives/stores/store.ts';
import type { Log } from '../../../base/log.ts';
import { type Assessment, assessFolder, condenseLinks } from './assess-folder.ts';
import { CopyKeeper, type CopyStore } from './copy-keeper.ts';
import { DAY_MS, HOUR_MS, type KeptStore, MINUTE_MS } from './kept-store.ts';
import type { Base } from './list-bases.ts';
import type { Holdings } from './plan-keeping.ts';
import { type Clock, Rounds, systemClock } from './rounds.ts';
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
  'anyMomentSince' | 'gapCount' | 'gaps' | 'needsSnapshotAfter' | 'copies'
>;

/** How often the store is listed while the cluster's data change. At rest, it is once an hour. */
const BUSY_MS = 15 * MINUTE_MS;
/** How often a snapshot is looked for while one is needed: a quarter of the time that it has been needed, within these limits. */
const BASE_POLL = { leastMs: 2_000, mostMs: 5 * MINUTE_MS } as const;

export class Keeping {
  readonly #options: KeepingOptions;
  readonly #clock: Clock;
  readonly #home: StoreKeeper;
  readonly #copies: readonly CopyKeeper[];
  readonly #awaitingBase: Rounds;
  /** The folder that the follower writes to. */
  #folder: string | undefined;
  /** What each folder has. Undefined until the store has been listed. */
  #folders: Map<string, Link[]> | undefined;
  #bases: readonly Base[] = [];
  /** What the follower has stored in its folder since the last list began. */
  #noted: Link[] = [];
  /** The first object that this pod has seen in that folder. */
  #beginning: (Link & { readonly folder: string | undefined }) | undefined;
  #listedAt: number | undefined;
  #hasChanged = false;
  #assessment: Assessment = { gaps: [] };
  /** The need for a snapshot that a list of the archives has confirmed, and since when it has. */
  #need: { readonly revision: number; readonly since: number } | undefined;

  constructor(options: KeepingOptions) {
    const { prefix, home, copies = [], heldFolders, log, clock = systemClock } = options;
    const shared = { prefix, heldFolders, log, now: () => clock.now() };
    this.#options = options;
    this.#clock = clock;
    this.#home = new StoreKeeper(home, shared);
    this.#copies = copies.map((copy) => new CopyKeeper(copy, home, this.#home, shared, clock));
    this.#awaitingBase = new Rounds(clock);
  }

  /** The follower calls it for each object and marker that it has stored. The folder of the last one is the present folder. */
  noteStored({ key, sizeBytes }: Pick<StoredObject, 'key' | 'sizeBytes'>): void {
    const name = parseChangeKey(key);
    if (name === undefined) throw new RangeError(`"${key}" is no key of changes`);
    this.#noted = condenseLinks([...(name.folder === this.#folder ? this.#noted : []), name]);
    this.#folder = name.folder;
    this.#hasChanged ||= !isMarker(name);
    this.#folders?.set(name.folder, condenseLinks([...(this.#folders.get(name.folder) ?? []), name]));
    this.#assess();
    for (const copy of this.#copies) copy.noteStored({ ...name, key, sizeBytes });
  }

  /** Works until the signal fires, and never throws. */
  async run(signal: AbortSignal): Promise<void> {
    const warn = (message: string) => (error: unknown) => this.#options.log.warn(message, { error });
    await Promise.all([
      new Rounds(this.#clock).run(() => this.#keep(signal), warn('the stored changes cannot be listed'), signal),
      this.#awaitingBase.run(() => this.#lookForBase(signal), warn('the snapshots cannot be listed'), signal),
      ...this.#copies.map((copy) => copy.run(signal)),
    ]);
  }

  /** Makes no request. */
  report(): KeepingReport {
    const { anyMomentSince, gaps, needsSnapshotAfter } = this.#assessment;
    const format = (time: number) => new Date(time).toISOString();
    return {
      ...(anyMomentSince !== undefined && { anyMomentSince: format(anyMomentSince) }),
      gapCount: gaps.length,
      gaps: gaps.slice(-MOST_GAPS).map((gap) => ({ ...gap, from: format(gap.from), until: format(gap.until) })),
      ...(needsSnapshotAfter !== undefined && needsSnapshotAfter === this.#need?.revision && { needsSnapshotAfter }),
      ...(this.#copies.length > 0 && { copies: this.#copies.map((copy) => copy.report(this.#folder)) }),
    };
  }

  async #keep(signal: AbortSignal): Promise<number> {
    const now = this.#clock.now();
    const isFirst = this.#listedAt === undefined;
    if (!this.#hasChanged && Math.abs(now - (this.#listedAt ?? 0)) < HOUR_MS - MINUTE_MS) return BUSY_MS;
    this.#noted = this.#noted.slice(-1).map(markEnd);
    const holdings = await this.#home.list(signal);
    this.#bases = await this.#home.bases.list(signal);
    [this.#listedAt, this.#hasChanged] = [now, false];
    this.#takeList(holdings);
    await this.#home.tidy(holdings.objects, this.#bases, signal);
    // Tidying reads objects, and may have found damaged ones.
    if (holdings.objects.some(({ key }) => holdings.troubles.get(key) === 'damaged'))
      this.#takeList(await this.#home.list(signal));
    // Spreads the clusters of a pod over the time.
    return isFirst ? (0.5 + Math.random()) * BUSY_MS : BUSY_MS;
  }

  /** Adds where the folder began and ended, so that the loss of its first or last objects shows as a gap too. */
  #takeList({ objects, troubles }: Holdings): void {
    const whole = objects.filter(({ key }) => troubles.get(key) !== 'damaged');
    const folders = new Map<string, readonly Link[]>(Map.groupBy(whole, ({ folder }: StoredChanges) => folder));
    if (this.#folder !== undefined)
      folders.set(this.#folder, [...this.#markBeginning(), ...(folders.get(this.#folder) ?? []), ...this.#noted]);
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
    const before = this.#assessment;
    this.#assessment = assessFolder(this.#folder, this.#folders, this.#bases, this.#findKeptSince());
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
    if (this.#assessment.needsSnapshotAfter !== undefined) {
      this.#bases = await this.#home.bases.list(signal);
      this.#assess();
    }
    const { needsSnapshotAfter: revision } = this.#assessment;
    const now = this.#clock.now();
    if (revision !== this.#need?.revision) this.#need = revision === undefined ? undefined : { revision, since: now };
    if (this.#need === undefined) return Number.POSITIVE_INFINITY;
    return Math.min(Math.max((now - this.#need.since) / 4, BASE_POLL.leastMs), BASE_POLL.mostMs);
  }

  #findKeptSince(): number {
    return this.#clock.now() - this.#options.home.keepDays * DAY_MS;
  }
}

const markEnd = ({ last, safeUntil }: Link): Link => ({ first: last + 1, last, safeUntil });
