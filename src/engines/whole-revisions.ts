/** Makes whole revisions out of the events of a watch. Pure. */
import { RecordView } from '../archives/format/etcd/record-view.ts';
import { EngineError } from '../base/engine-error.ts';
import type { EncodedEvent } from '../etcd/watch-call.ts';
import type { WatchedChange } from './change-feed.ts';

export class WholeRevisions {
  readonly #after: number;
  readonly #view = new RecordView();
  /** The last revision that was returned. */
  #whole: number;
  /** The changes of the last revision of a fragment: the next fragment may have more. */
  #open: WatchedChange[] = [];

  /** Events up to the revision `after` are left out. */
  constructor(after: number) {
    this.#after = after;
    this.#whole = after;
  }

  /**
   * The revisions that are whole with these events. A new list begins where a revision is missing. Only the events tell their revisions: the
   * header of an answer is ahead of them while a watch catches up.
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
    };
    for (const { isDeletion, record } of events) {
      const { modRevision: revision, lease } = this.#read(record);
      if (revision !== this.#open[0]?.revision) finish();
      if (revision <= this.#after && this.#whole === this.#after) continue;
      if (revision <= this.#whole)
        throw new EngineError('ENGINE_REFUSED', `the member sends revision ${revision} after revision ${this.#whole}`);
      this.#open.push({ revision, sub: this.#open.length, isDeletion, record, lease });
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
