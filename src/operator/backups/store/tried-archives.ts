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
  #untrusted = new Map<string, Snapshot>();
  /** The UIDs of those that need no further read. */
  readonly #done = new Set<string>();
  readonly #results = new Map<string, KeyResult>();

  /** `untilTime`: what `readUntilTime` has returned for these keys before the operator started. */
  constructor(untrusted: readonly Snapshot[], untilTime = '') {
    for (const snapshot of untrusted) if (knownSince(snapshot) <= untilTime) this.#done.add(snapshot.metadata.uid);
    this.follow(untrusted);
  }

  /** Returns whether one of them is new. An archive that was missing or cold is new when it returns. */
  follow(untrusted: readonly Snapshot[]): boolean {
    const before = this.#untrusted;
    this.#untrusted = new Map(untrusted.map((snapshot) => [snapshot.metadata.uid, snapshot]));
    for (const uid of before.keys()) if (!this.#untrusted.has(uid)) this.#forget(uid);
    return untrusted.some(({ metadata }) => !before.has(metadata.uid));
  }

  get isEmpty(): boolean {
    return this.#untrusted.size === 0;
  }

  /** The keys of the archives that are still to be read. */
  listUnread(): string[] {
    return [...this.#untrusted].flatMap(([uid, snapshot]) => (this.#done.has(uid) ? [] : archiveOf(snapshot)));
  }

  /** `results`: by the keys of the archives. Without `isFinal`, they count, but the archives are read once more. */
  record(results: ReadonlyMap<string, KeyResult>, isFinal = true): void {
    for (const [uid, snapshot] of this.#untrusted) {
      const result = results.get(archiveOf(snapshot));
      if (result === undefined) continue;
      this.#results.set(uid, result);
      if (isFinal) this.#done.add(uid);
    }
  }

  listResults(): { archives: string[]; results: KeyResult[] } {
    const archives = [...this.#results.keys()].map((uid) => archiveOf(this.#untrusted.get(uid)!));
    return { archives, results: [...this.#results.values()] };
  }

  /** Undefined while an archive lacks its result. */
  readUntilTime(): string | undefined {
    if (this.#done.size < this.#untrusted.size || [...this.#results.values()].includes(null)) return undefined;
    return [...this.#untrusted.values()].map(knownSince).sort().at(-1);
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
