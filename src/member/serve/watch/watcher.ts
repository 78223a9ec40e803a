/** One watch, with what its stream and the hub know about it. */
import { WatchCreateRequest_FilterType as Filter, type WatchCreateRequest } from '../../../etcd/gen/rpc.ts';
import type { KeyRange } from '../../mvcc/types.ts';
import type { Events, WantedEvents } from './watch-events.ts';

/**
 * The states of a watch:
 *
 * - `current`: it has been told everything, and is found by its range when a key changes.
 * - `behind`: the hub reads the history for it.
 * - `held`: its stream accepts no more at the moment. Only the revision from which to go on is kept.
 * - `over`: ended by the client, with its stream, or by a compaction.
 */
export type WatcherState = 'current' | 'behind' | 'held' | 'over';

export class Watcher {
  readonly reader: Reader;
  /** In decimal, because clients may choose any 64 bits. */
  readonly id: string;
  readonly range: KeyRange;
  readonly wanted: WantedEvents;
  /** 0: from its creation on. */
  readonly startRevision: number;
  readonly isFragmented: boolean;
  readonly progressNotify: boolean;
  /** It has been told nothing since the stream last looked. */
  isQuiet = true;
  /** Who has opened it. Undefined while authentication is off. */
  user: string | undefined;
  state: WatcherState = 'over';
  /**
   * The first revision of which it has not been told. Not kept up to date while it is `current`: it then has all that
   * the hub has told since.
   */
  next: number;

  constructor(reader: Reader, id: string, range: KeyRange, next: number, request: WatchCreateRequest) {
    const { filters, prevKv: previous, startRevision, fragment, progressNotify } = request;
    this.reader = reader;
    this.id = id;
    this.range = range;
    this.next = next;
    this.wanted = { puts: !filters.includes(Filter.NOPUT), deletes: !filters.includes(Filter.NODELETE), previous };
    this.startRevision = startRevision;
    this.isFragmented = fragment;
    this.progressNotify = progressNotify;
  }
}

/** A watcher's stream, as the hub sees it. */
export interface Reader {
  /** False: the stream accepts no more at the moment. It calls the hub's `resume` when it does again. */
  readonly isReady: boolean;
  /** Sends events to the client. The watcher has then been told everything up to `revision`. */
  tell(watcher: Watcher, events: Events, revision: number): void;
  /** Keeps the watcher until the stream accepts more again. */
  hold(watcher: Watcher): void;
  /** Changes of which the watcher has not been told yet are compacted, so it is over. */
  tellCompacted(watcher: Watcher, compactRevision: number): void;
  /**
   * Watchers that are `current` have been told everything up to `revision`. Returns true if the stream does not wait
   * for more.
   */
  onUpToDate(revision: number): boolean;
}
