/**
 * Finds a key's entry. Many small maps instead of one: a map that grows is copied whole, and with a million keys that
 * alone stalls the process for tens of milliseconds (D17).
 */
import type { Key } from './types.ts';

const shards = 256;
/** Keys differ most at their end. */
const hashedCharacters = 8;

function shardOf(key: Key): number {
  let hash = key.length;
  for (let i = Math.max(0, key.length - hashedCharacters); i < key.length; i++) {
    hash = (Math.imul(hash, 31) + key.charCodeAt(i)) | 0;
  }
  return (hash ^ (hash >>> 8) ^ (hash >>> 16)) & (shards - 1);
}

export class KeyIndex<Entry> {
  readonly #shards = new Array<Map<Key, Entry> | undefined>(shards).fill(undefined);
  #size = 0;
  #keyBytes = 0;

  get size(): number {
    return this.#size;
  }

  /** The lengths of all keys. */
  get keyBytes(): number {
    return this.#keyBytes;
  }

  get(key: Key): Entry | undefined {
    return this.#shards[shardOf(key)]?.get(key);
  }

  set(key: Key, entry: Entry): void {
    const shard = shardOf(key);
    this.#shards[shard] ??= new Map();
    const entries = this.#shards[shard];
    const before = entries.size;
    if (entries.set(key, entry).size === before) return;
    this.#size++;
    this.#keyBytes += key.length;
  }

  delete(key: Key): void {
    if (!this.#shards[shardOf(key)]?.delete(key)) return;
    this.#size--;
    this.#keyBytes -= key.length;
  }
}
