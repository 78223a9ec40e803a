/** Makes whole revisions out of the events of a watch. */
import { RecordView } from '../archives/format/etcd/record-view.ts';
import { EngineError } from '../base/engine-error.ts';
import { type EncodedEvent, MAX_EVENTS } from '../etcd/watch-call.ts';
import type { WatchedChange } from './change-feed.ts';

const MAX_OPEN_BYTES = 128 * 2 ** 20;

export class WholeRevisions {
  readonly #after: number;
  readonly #view = new RecordView();
  /** The last revision that was returned. */
  #whole: number;
  /** The changes of the last revision of a fragment: the next fragment may have more. */
  #open: WatchedChange[] = [];
  #openBytes = 0;

  /** Events up to the revision `after` are left out. */
  constructor(after: number) {
    this.#after = after;
    this.#whole = after;
  }

  /** Whether the revision that is not whole yet takes too much memory. */
  get isOverfull(): boolean {
    return this.#open.length > MAX_EVENTS || this.#openBytes > MAX_OPEN_BYTES;
  }

  /**
   * The revisions that are whole with these events. A new list begins where a revision is missing. Only the events tell
   * their revisions: the header of an answer is ahead of them while a watch catches up.
   */
  add(events: readonly EncodedEvent[], isFragment: boolean): WatchedChange[][] {
    const lists: WatchedChange[][] = [];
    const finish = () => {
      const revision = this.#open[0]?.revision;
      if (revision === undefined) return;
      if (lists.length === 0 || revision !== this.#whole + 1) lists.push([]);
      const list = lists.at(-1)!;
      for (const change of this.#open) list.push(change);
      [this.#whole, this.#open] = [revision, []];
      this.#openBytes = 0;
    };
    for (const { isDeletion, record } of events) {
      const { modRevision: revision, lease } = this.#read(record);
      if (revision !== this.#open[0]?.revision) finish();
      if (revision <= this.#after && this.#whole === this.#after) continue;
      if (revision <= this.#whole)
        throw new EngineError('ENGINE_REFUSED', `the member sends revision ${revision} after revision ${this.#whole}`);
      this.#open.push({ revision, sub: this.#open.length, isDeletion, record, lease });
      this.#openBytes += record.length;
    }
    if (!isFragment) finish();
    return lists;
  }

  #read(record: Buffer): RecordView {
    try {
      this.#view.read(record, 0, record.length);
    } catch (error) {
      const message = `the member sends a change that cannot be read, after revision ${this.#whole}`;
      throw new EngineError('ENGINE_REFUSED', message, { cause: error });
    }
    return this.#view;
  }
}
