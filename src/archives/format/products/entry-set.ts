/**
 * The lasting entries of a state, to compare them with those of another one. It keeps eight bytes of each, and no
 * secret.
 */
import { createHash } from 'node:crypto';
import type { ProductEntry } from '../types.ts';

/** The lowest bit of a digest says whether its entry is stamped. */
const STAMPED = 1n;

export class EntrySet {
  readonly #byKind = new Map<string, Digests>();

  get size(): number {
    return [...this.#byKind.values()].reduce((sum, { size }) => sum + size, 0);
  }

  get kinds(): readonly string[] {
    return [...this.#byKind.keys()].sort();
  }

  readonly add = (entry: ProductEntry): void => {
    const stored = entry.lasting();
    if (stored === undefined) return;
    const hash = createHash('sha256');
    for (const part of stored.parts) hash.update(`${part.length}:`).update(part);
    const digest = hash.digest().readBigUInt64BE();
    this.#push(entry.kind, stored.isStamped ? digest | STAMPED : digest & ~STAMPED);
  };

  /** The entries that the other one does not have, or has with another value. */
  without(other: EntrySet): EntrySet {
    const rest = new EntrySet();
    for (const [kind, digests] of this.#byKind) {
      const theirs = other.#byKind.get(kind)?.sorted() ?? [];
      let at = 0;
      for (const digest of digests.sorted()) {
        while (at < theirs.length && theirs[at]! < digest) at += 1;
        if (theirs[at] !== digest) rest.#push(kind, digest);
      }
    }
    return rest;
  }

  onlyStamped(): EntrySet {
    const stamped = new EntrySet();
    for (const [kind, digests] of this.#byKind)
      for (const digest of digests.sorted()) if (digest & STAMPED) stamped.#push(kind, digest);
    return stamped;
  }

  #push(kind: string, digest: bigint): void {
    const digests = this.#byKind.get(kind) ?? new Digests();
    if (digests.size === 0) this.#byKind.set(kind, digests);
    digests.push(digest);
  }
}

class Digests {
  #all = new BigUint64Array(8);
  size = 0;

  sorted(): BigUint64Array {
    return this.#all.subarray(0, this.size).sort();
  }

  push(digest: bigint): void {
    if (this.size === this.#all.length) {
      const larger = new BigUint64Array(2 * this.size);
      larger.set(this.#all);
      this.#all = larger;
    }
    this.#all[this.size++] = digest;
  }
}
