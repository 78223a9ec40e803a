/** The log in a member's core, durable or not. It is derived from the core's commands. */
import type { Entry, RestoredState, SnapshotMeta } from '../../../src/member/raft/types.ts';

export class CoreLog {
  /** The position before the first entry. */
  base: number;
  baseConfiguration: number;
  /** Positions of configurations in the log, oldest first. */
  configurations: number[] = [];
  /** The entry before the one that is being checked, within a batch. */
  pending: { readonly index: number; readonly term: number } | undefined;
  #terms: (number | undefined)[] = [];

  constructor({ snapshot, entries }: RestoredState) {
    this.base = snapshot.index;
    this.baseConfiguration = snapshot.configurationIndex;
    this.#terms[snapshot.index] = snapshot.term;
    this.append(entries.filter(({ index }) => index > snapshot.index));
  }

  term(index: number): number | undefined {
    return this.#terms[index];
  }

  /** Returns whether another configuration counts now. */
  append(entries: readonly Entry[]): boolean {
    const [first] = entries;
    this.pending = undefined;
    if (!first) return false;
    const before = this.configurations.length;
    this.configurations = this.configurations.filter((index) => index < first.index);
    const isCut = this.configurations.length < before;
    this.#terms.length = Math.min(this.#terms.length, first.index);
    for (const { index, term, kind } of entries) {
      this.#terms[index] = term;
      if (kind === 'configuration') this.configurations.push(index);
    }
    return isCut || entries.some(({ kind }) => kind === 'configuration');
  }

  reset({ index, term, configurationIndex }: SnapshotMeta): void {
    this.#terms = [];
    this.#terms[index] = term;
    this.base = index;
    this.baseConfiguration = configurationIndex;
    this.configurations = [];
  }
}
