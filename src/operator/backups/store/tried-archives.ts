/** Remembers which archives were tried with one version of a store's encryption keys, so that each is read once. */
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { KeyResult } from '../../../archives/stores/key-trial.ts';
import type { Live } from '../../../kube/objects.ts';

type Snapshot = Live<RaftSnapshot>;

const archiveOf = ({ status }: Snapshot): string => status?.key ?? '';

/** Since when the snapshot is known and complete. RFC 3339. */
const knownSince = ({ metadata, status }: Snapshot): string =>
  [metadata.creationTimestamp, status?.completionTime ?? ''].sort()[1]!;

export class TriedArchives {
  /** The snapshots whose archives may have other keys, by their UIDs. */
  #doubted = new Map<string, Snapshot>();
  /** The UIDs of those that need no further read. */
  readonly #done = new Set<string>();
  readonly #results = new Map<string, KeyResult>();

  /** `untilTime`: what `readUntilTime` has returned for these keys before the operator started. */
  constructor(doubted: readonly Snapshot[], untilTime = '') {
    for (const snapshot of doubted) if (knownSince(snapshot) <= untilTime) this.#done.add(snapshot.metadata.uid);
    this.follow(doubted);
  }

  /** Returns whether one of them is new. An archive that was missing or cold is new when it returns. */
  follow(doubted: readonly Snapshot[]): boolean {
    const before = this.#doubted;
    this.#doubted = new Map(doubted.map((snapshot) => [snapshot.metadata.uid, snapshot]));
    for (const uid of before.keys()) if (!this.#doubted.has(uid)) this.#forget(uid);
    return doubted.some(({ metadata }) => !before.has(metadata.uid));
  }

  get isEmpty(): boolean {
    return this.#doubted.size === 0;
  }

  /** The keys of the archives that are still to be read. */
  listUnread(): string[] {
    return [...this.#doubted].flatMap(([uid, snapshot]) => (this.#done.has(uid) ? [] : archiveOf(snapshot)));
  }

  /** `results`: by the keys of the archives. Without `isFinal`, they count, but the archives are read once more. */
  record(results: ReadonlyMap<string, KeyResult>, isFinal = true): void {
    for (const [uid, snapshot] of this.#doubted) {
      const result = results.get(archiveOf(snapshot));
      if (result === undefined) continue;
      this.#results.set(uid, result);
      if (isFinal) this.#done.add(uid);
    }
  }

  listResults(): { archives: string[]; results: KeyResult[] } {
    const archives = [...this.#results.keys()].map((uid) => archiveOf(this.#doubted.get(uid)!));
    return { archives, results: [...this.#results.values()] };
  }

  /** Undefined while an archive lacks its result. */
  readUntilTime(): string | undefined {
    if (this.#done.size < this.#doubted.size || [...this.#results.values()].includes(null)) return undefined;
    return [...this.#doubted.values()].map(knownSince).sort().at(-1);
  }

  forgetRefused(): void {
    for (const [uid, result] of this.#results) if (result === null) this.#forget(uid);
  }

  forgetAll(): void {
    this.#done.clear();
  }

  #forget(uid: string): void {
    this.#done.delete(uid);
    this.#results.delete(uid);
  }
}
