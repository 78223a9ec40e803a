import { ArchiveError } from '../types.ts';
import { branchPage, type Child, elementBytes, leafPage, pageHeader } from './bolt.ts';

/**
 * Adds a page. `bytes`: size of its elements, keys and values; a page can be longer than the usual size. `content` is
 * absent if there is no file.
 */
export type NewPage = (
  kind: number,
  count: number,
  bytes: number,
) => { readonly number: number; readonly content?: Buffer };

/** bbolt's limit. */
const longestKey = 32_768;
/** Children of a branch. With revisions as keys, this many fill a page. */
const MAX_CHILDREN = 120;

/** A file that is being filled, bucket by bucket. */
export interface Buckets {
  bucket(name: string): TreeWriter;
}

/** Builds the B+tree of one bucket, from its first key to its last one. */
export class TreeWriter {
  readonly #pageSize: number;
  readonly #newPage: NewPage;
  /**
   * The leaf that is being filled: its keys and values in a row. `#entries` has the flags and both lengths of each
   * entry.
   */
  #bytes = Buffer.allocUnsafeSlow(8192);
  #used = 0;
  #entries: number[] = [];
  /** Pages that have no parent yet, by level. Leaves come first. */
  readonly #levels: Child[][] = [[]];

  constructor(pageSize: number, newPage: NewPage) {
    this.#pageSize = pageSize;
    this.#newPage = newPage;
  }

  /**
   * Begins with pages that the file already has: children without a parent, leaves first. Call it before the first
   * entry.
   */
  adopt(levels: readonly (readonly Child[])[]): void {
    for (const [level, children] of levels.entries()) this.#levels[level] = [...children];
  }

  /** Call it in the order of keys. Copies key and value. */
  add(key: Uint8Array, value: Uint8Array, flags = 0): void {
    if (key.length > longestKey)
      throw new ArchiveError(
        'ARCHIVE_FOREIGN',
        `a name of ${key.length} bytes has no place in a database of etcd, which takes up to ${longestKey}: ${JSON.stringify(Buffer.from(key.subarray(0, 32)).toString())}…`,
      );
    const at = this.room(key.length, value.length, flags);
    this.#bytes.set(key, at);
    this.#bytes.set(value, at + key.length);
  }

  /** The memory in which `room` reserves space. */
  get bytes(): Buffer {
    return this.#bytes;
  }

  /**
   * Reserves the next entry, for a caller that writes it in place. Returns the position of its key in `bytes`. The
   * value follows the key.
   */
  room(keyLength: number, valueLength: number, flags = 0): number {
    const size = keyLength + valueLength;
    const count = this.#entries.length / 3;
    if (count > 0 && pageHeader + (count + 1) * elementBytes + this.#used + size > this.#pageSize) this.#endLeaf();
    if (this.#used + size > this.#bytes.length) {
      const larger = Buffer.allocUnsafeSlow(2 * (this.#used + size));
      this.#bytes.copy(larger, 0, 0, this.#used);
      this.#bytes = larger;
    }
    const at = this.#used;
    this.#used += size;
    this.#entries.push(flags, keyLength, valueLength);
    return at;
  }

  /** Ends the tree, and returns the number of its root page. */
  end(): number {
    if (this.#entries.length > 0 || this.#levels[0]!.length === 0) this.#endLeaf();
    for (let level = 0; ; level++) {
      const children = this.#levels[level]!;
      if (children.length === 1) return children[0]!.page;
      const first = children.length > MAX_CHILDREN ? children.length >> 1 : children.length;
      this.#endBranch(level, first);
      if (children.length > 0) this.#endBranch(level, children.length);
    }
  }

  #endLeaf(): void {
    const entries = this.#entries;
    const count = this.#entries.length / 3;
    const { number, content } = this.#newPage(leafPage, count, count * elementBytes + this.#used);
    if (content !== undefined) {
      let at = count * elementBytes;
      this.#bytes.copy(content, at, 0, this.#used);
      for (let entry = 0; entry < count; entry++) {
        const element = entry * elementBytes;
        const flags = entries[3 * entry]!;
        const keyLength = entries[3 * entry + 1]!;
        const valueLength = entries[3 * entry + 2]!;
        content.writeUInt32LE(flags, element);
        // Counted from the element itself.
        content.writeUInt32LE(at - element, element + 4);
        content.writeUInt32LE(keyLength, element + 8);
        content.writeUInt32LE(valueLength, element + 12);
        at += keyLength + valueLength;
      }
    }
    this.#addChild(0, { key: Buffer.from(this.#bytes.subarray(0, entries[1] ?? 0)), page: number });
    this.#used = 0;
    this.#entries = [];
  }

  /**
   * bbolt refuses a branch with a single child below another branch. So two children are kept back for the last branch.
   */
  #addChild(level: number, child: Child): void {
    this.#levels[level] ??= [];
    const children = this.#levels[level];
    children.push(child);
    if (children.length >= MAX_CHILDREN + 2) this.#endBranch(level, MAX_CHILDREN);
  }

  #endBranch(level: number, count: number): void {
    const children = this.#levels[level]!.splice(0, count);
    const number = addBranch(this.#newPage, children);
    this.#addChild(level + 1, { key: children[0]!.key, page: number });
  }
}

/** Returns the number of the new page. */
function addBranch(newPage: NewPage, children: readonly Child[]): number {
  const bytes = children.reduce((sum, { key }) => sum + elementBytes + key.length, 0);
  const { number, content } = newPage(branchPage, children.length, bytes);
  let at = children.length * elementBytes;
  if (content !== undefined)
    for (const [index, { key, page }] of children.entries()) {
      const element = index * elementBytes;
      content.writeUInt32LE(at - element, element);
      content.writeUInt32LE(key.length, element + 4);
      content.writeBigUInt64LE(BigInt(page), element + 8);
      content.set(key, at);
      at += key.length;
    }
  return number;
}
