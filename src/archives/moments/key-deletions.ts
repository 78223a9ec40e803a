/**
 * Finds the deletions of one key in a history. Kubernetes deletes a namespace in steps: it marks the object, deletes
 * all that is in it, and deletes its key last. So a deletion begins with the first value that has a
 * `deletionTimestamp`.
 */
import { classifyValue } from '../kubernetes/kubernetes-value.ts';
import { runYielding } from '../state/digest/digest-file.ts';
import type { IsWanted } from '../state/records-at.ts';
import type { ChangeHistory, OnChange } from '../state/state-history.ts';

export interface Deletion {
  /**
   * The revision of its first change. The moment before the deletion is one less. If that is compacted, it may have
   * begun earlier.
   */
  readonly began: number;
  /** The revision that deleted the key. Undefined while the object is still `Terminating`. */
  readonly ended: number | undefined;
  /** The revision that created the key. Undefined if its value is compacted. */
  readonly created: number | undefined;
  /** The last value, if it cannot be read. Then the deletion may have begun earlier. */
  readonly unreadable: UnreadableValue | undefined;
}

export interface UnreadableValue {
  readonly revision: number;
}

export class KeyDeletions {
  readonly #key: Buffer;
  readonly #oldest: number;
  readonly #ended: Deletion[] = [];
  #created: number | undefined;
  #markedAt: number | undefined;
  #unreadable: UnreadableValue | undefined;

  /** `oldest`: the revision of the history's last compaction. */
  constructor(key: Buffer, oldest: number) {
    this.#key = key;
    this.#oldest = oldest;
  }

  /** Takes all changes of the history, in their order. */
  readonly note: OnChange = (buffer, { keyAt, keyEnd, version, createRevision }, revision, isDeletion, readValue) => {
    const key = this.#key;
    if (keyEnd - keyAt !== key.length || buffer.compare(key, 0, key.length, keyAt, keyEnd) !== 0) return;
    if (isDeletion) {
      // Of the deletions until the last compaction, only some are left.
      if (revision > this.#oldest) this.#ended.push(this.#describe(this.#markedAt ?? revision, revision));
      this.#created = this.#markedAt = this.#unreadable = undefined;
      return;
    }
    const state = classifyValue(readValue());
    this.#created = createRevision;
    this.#markedAt = state === 'terminating' ? (this.#markedAt ?? revision) : undefined;
    // Kubernetes creates no object with a `deletionTimestamp`, so a first version needs no reading.
    const isUnknown = state === 'encrypted' && version > 1;
    this.#unreadable = isUnknown ? { revision } : undefined;
  };

  /** The newest last. That one may not have ended. */
  get all(): readonly Deletion[] {
    return this.#markedAt === undefined ? this.#ended : [...this.#ended, this.#describe(this.#markedAt, undefined)];
  }

  /** The present value of the key, if it cannot be read. Its object may be `Terminating`. */
  get unreadable(): UnreadableValue | undefined {
    return this.#unreadable;
  }

  #describe(began: number, ended: number | undefined): Deletion {
    return { began, ended, created: this.#created, unreadable: this.#unreadable };
  }
}

/**
 * For each wanted key, its deletions that had not ended by the revision `after`, the newest last. Keys without one are
 * left out. The first may have begun by then, and the last may not have ended.
 */
export async function findDeletions(
  history: ChangeHistory,
  after: number,
  isWanted: IsWanted,
  signal?: AbortSignal,
): Promise<Map<string, readonly Deletion[]>> {
  const ofKeys = new Map<string, KeyDeletions>();
  const changes = history.changes((buffer, record, revision, isDeletion, readValue) => {
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    if (!isWanted(key)) return;
    if (isDeletion && revision <= after) return void ofKeys.delete(key);
    const ofKey = ofKeys.get(key) ?? new KeyDeletions(Buffer.from(key, 'latin1'), history.oldest);
    ofKeys.set(key, ofKey);
    ofKey.note(buffer, record, revision, isDeletion, readValue);
  });
  await runYielding(changes, signal);
  return new Map([...ofKeys].flatMap(([key, { all }]) => (all.length === 0 ? [] : [[key, all] as const])));
}

/** One sentence for people, without its full stop. */
export const describeUnreadable = (key: string, { revision }: UnreadableValue): string =>
  `the value of key ${key} at revision ${revision} is encrypted, so it is not known whether Kubernetes had begun to delete the object by then`;
