/** Finds the recent archives that were written through one RaftSnapshotStore, and have no RaftSnapshot. */
import { HOUR_MS } from '../../base/time-units.ts';
import type { Store, StoreCallOptions } from './store.ts';
import { type KnownArchive, type StoredArchive, withFacts } from './survey-archives.ts';

/** Each costs a request. */
const MAX_READ = 2000;
/** How far the clock of a store may be behind. */
const SKEW_MS = HOUR_MS;

export interface RecentQuestion {
  /** The UID of the RaftSnapshotStore. */
  readonly store: string;
  /** Only archives whose RaftSnapshots were created at this time or later. */
  readonly since: Date;
}

export class RecentArchives {
  readonly #question: RecentQuestion;
  readonly #listed: StoredArchive[] = [];

  constructor(question: RecentQuestion) {
    this.#question = question;
  }

  /** Returns whether the archive may be one of them, as far as a list can tell. */
  take(stored: StoredArchive): boolean {
    const isOld = (stored.modifiedAt ?? stored.takenAt).getTime() < this.#question.since.getTime() - SKEW_MS;
    if (isOld || this.#listed.length === MAX_READ) return false;
    this.#listed.push(stored);
    return true;
  }

  /** Divides the archives that were taken by their facts. `own`: the oldest first. */
  async read(store: Store, options: StoreCallOptions): Promise<{ own: KnownArchive[]; others: StoredArchive[] }> {
    const own: KnownArchive[] = [];
    for await (const known of withFacts(store, this.#listed, options)) if (this.#isOwn(known)) own.push(known);
    const keys = new Set(own.map(({ held }) => held.key));
    return {
      own: own.sort((a, b) => a.held.takenAt.getTime() - b.held.takenAt.getTime()),
      others: this.#listed.filter(({ key }) => !keys.has(key)),
    };
  }

  #isOwn({ facts: { record } = { sizeBytes: 0 } }: KnownArchive): boolean {
    return record?.store === this.#question.store && new Date(record.time) >= this.#question.since;
  }
}
