/** Looks after the stored changes of one cluster, beside its follower. */
import type { Keys, Packing } from '../../../archives/format/types.ts';
import type { Store, StoredObject } from '../../../archives/stores/store.ts';
import type { Log } from '../../../base/log.ts';

const DAY_MS = 86_400_000;

/** A store, and how changes are kept in it. */
export interface KeptStore {
  readonly store: Store;
  /** For objects that are encrypted. */
  readonly keys?: Keys | undefined;
  /** How new objects are written. Called for each, since the key for them may be replaced. */
  packing(): Promise<Packing>;
  readonly keepDays: number;
  readonly lockDays?: number | undefined;
}

export interface KeepingOptions {
  /** The cluster's `changesPrefix`. */
  readonly prefix: string;
  /** The store that the follower writes to. */
  readonly home: KeptStore;
  /** `number`: the name of the store in the report. */
  readonly copies?: readonly (KeptStore & { readonly number: number })[];
  readonly log: Log;
}

/** Times are in milliseconds. */
export interface KeepingReport {
  readonly anyMomentSince?: number;
  readonly gapCount: number;
  /** The newest few, the oldest first. */
  readonly gaps: readonly {
    readonly afterRevision: number;
    readonly nextRevision: number;
    readonly from: number;
    readonly until: number;
  }[];
  /** A snapshot of this revision or a later one is needed. */
  readonly needsSnapshotAfter?: number;
  readonly copies?: readonly { readonly store: number; readonly archivedRevision: number; readonly code?: string }[];
}

/** `lockUntil` for an object of the follower. It is merged into a larger one, so two days are enough. */
export function lockSmallUntil(lockDays: number | undefined, now: number): Date | undefined {
  return lockDays === undefined ? undefined : new Date(now + Math.min(lockDays, 2) * DAY_MS);
}

export class Keeping {
  readonly #options: KeepingOptions;

  constructor(options: KeepingOptions) {
    this.#options = options;
  }

  /** The follower calls it for each object and marker that it has stored. The folder of the last one is the present folder. */
  noteStored({ key }: Pick<StoredObject, 'key' | 'sizeBytes'>): void {
    this.#options.log.debug('changes were stored', { key });
  }

  /** Works until the signal fires, and never throws. */
  async run(signal: AbortSignal): Promise<void> {
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  }

  /** Makes no request. */
  report(): KeepingReport {
    return { gapCount: 0, gaps: [] };
  }
}
