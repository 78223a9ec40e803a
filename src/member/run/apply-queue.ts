/**
 * Applies committed entries to the state machine, in order, while disk and network go on working. A long run is applied
 * in slices, so that heartbeats can be sent in between.
 */
import { turn } from '../../base/turn.ts';
import { growthBy } from '../raft/compaction.ts';
import type { Entry, EntryKind, Index, SnapshotMeta } from '../raft/types.ts';

const sliceMs = 8;
const checkEvery = 64;

interface StateMachine {
  /** Reads what the entry needs from the disk, if anything. The entry is applied after that. */
  prefetch?(index: number, data: Uint8Array): Promise<void> | undefined;
  /** Must copy what it keeps of `data`. */
  apply(index: number, term: number, data: Uint8Array, kind: EntryKind): void;
}

export interface ApplyQueueOptions {
  readonly stateMachine: StateMachine;
  readonly onEntry: (entry: Entry) => void;
  /** `growth`: how much the entries since the last call add to the log. */
  readonly onApplied: (index: Index, growth: number) => void;
  /** Loads the stored snapshot into the state machine, once its record is durable. */
  readonly install: (meta: SnapshotMeta, durable: Promise<void>) => Promise<void>;
  readonly onInstalled: (meta: SnapshotMeta) => void;
  /** The state machine failed: the member must stop. */
  readonly onFailure: (error: unknown) => void;
  /** A slice of entries, from this one on, was applied in one go. */
  readonly onSlice?: (first: Index, tookMs: number) => void;
}

type Task =
  | { readonly type: 'apply'; readonly entries: readonly Entry[] }
  | { readonly type: 'install'; readonly meta: SnapshotMeta; readonly durable: Promise<void> };

export class ApplyQueue {
  /** Called with the duration of each slice. */
  onTime: ((seconds: number) => void) | undefined;
  readonly #options: ApplyQueueOptions;
  readonly #tasks: Task[] = [];
  #running = false;
  #ended: Promise<void> = Promise.resolve();
  #stopped = false;
  #prefetching: Promise<void> | undefined;

  constructor(options: ApplyQueueOptions) {
    this.#options = options;
  }

  push(task: Task): void {
    this.#tasks.push(task);
    if (this.#running || this.#stopped) return;
    this.#running = true;
    this.#ended = this.#run().catch((error: unknown) => {
      this.#stopped = true;
      this.#options.onFailure(error);
    });
  }

  /** Resolves when the work under way has ended. The state machine is not used after that. */
  stop(): Promise<void> {
    this.#stopped = true;
    return this.#ended;
  }

  /**
   * Does not wait unless something takes long, so that the usual batch is applied in the turn of the event loop in
   * which it came.
   */
  async #run(): Promise<void> {
    for (let task = this.#tasks.shift(); task && !this.#stopped; task = this.#tasks.shift()) {
      if (task.type === 'apply') {
        const rest = this.#apply(task.entries);
        if (rest) await rest;
      } else {
        await this.#options.install(task.meta, task.durable);
        if (!this.#stopped) this.#options.onInstalled(task.meta);
      }
    }
    this.#running = false;
  }

  #apply(entries: readonly Entry[]): Promise<void> | undefined {
    const at = this.#slice(entries, 0);
    return at < entries.length ? this.#continue(entries, at) : undefined;
  }

  async #continue(entries: readonly Entry[], from: number): Promise<void> {
    for (let at = from; at < entries.length; at = this.#slice(entries, at)) {
      await (this.#prefetching ?? turn());
      if (this.#stopped) return;
    }
  }

  /** Applies for one slice of time; returns where it stopped. */
  #slice(entries: readonly Entry[], from: number): number {
    const { stateMachine, onEntry, onApplied, onSlice } = this.#options;
    const began = performance.now();
    const until = began + sliceMs;
    let growth = 0;
    let at = from;
    while (at < entries.length) {
      const entry = entries[at]!;
      const { index, term, kind } = entry;
      const data = entry.lendData?.() ?? entry.data;
      this.#prefetching = kind === 'normal' ? stateMachine.prefetch?.(index, data) : undefined;
      if (this.#prefetching) break;
      stateMachine.apply(index, term, data, kind);
      at++;
      onEntry(entry);
      growth += growthBy(entry);
      if (at % checkEvery === 0 && performance.now() > until) break;
    }
    if (at === from) return at;
    const tookMs = performance.now() - began;
    this.onTime?.(tookMs / 1000);
    onSlice?.(entries[from]!.index, tookMs);
    onApplied(entries[at - 1]!.index, growth);
    return at;
  }
}
