/**
 * Builds the pages of a bbolt file from beginning to end. Entries must come in the order of their keys. Full pages can
 * be taken away, and only a few of their keys stay in memory, so the file may have any size.
 */
import {
  type Bolt,
  type BoltEntry,
  boltVersion,
  bucketElement,
  bucketHeader,
  fnv64a,
  magic,
  metaBytes,
  metaPage,
  pageHeader,
} from './bolt.ts';
import { type NewPage, TreeWriter } from './tree-writer.ts';

const newPageSize = 4096;
/** Each describes the file after one transaction. Here both describe the same state. */
const metaPages = 2;
/**
 * Stands for the page that lists free pages. The program that opens the file finds them itself, as with every file of
 * etcd.
 */
const noFreeList = 0xffff_ffff_ffff_ffffn;
/** Bytes of pages that share one buffer. */
const blockBytes = 64 * 1024;

export interface PagesOptions {
  /** The existing file, whose pages stay in place: new ones follow them. Absent: there is no file yet. */
  readonly before?: Bolt | undefined;
  /** False: the pages are only counted, and have no bytes. */
  readonly hasContent: boolean;
}

export class BoltPages {
  readonly pageSize: number;
  readonly #before: Bolt | undefined;
  readonly #hasContent: boolean;
  readonly #trees = new Map<string, TreeWriter>();
  /** Blocks that wait to be taken, and the one that is being filled. */
  #full: Buffer[] = [];
  #block: Buffer = Buffer.alloc(0);
  #used = 0;
  /**
   * Buffers of blocks that were taken, for reuse. New memory makes V8 collect garbage, which takes long in a member
   * with a large state.
   */
  #spare: Buffer[] = [];
  #pages: number;

  constructor({ before, hasContent }: PagesOptions) {
    this.#before = before;
    this.#hasContent = hasContent;
    this.pageSize = before?.pageSize ?? newPageSize;
    this.#pages = before === undefined ? metaPages : before.endsAt / before.pageSize;
  }

  /** Of the whole file. */
  get sizeBytes(): number {
    return this.#pages * this.pageSize;
  }

  /** A new bucket, which replaces the file's bucket of that name. Several can be filled in turn. */
  bucket(name: string): TreeWriter {
    const known = this.#trees.get(name);
    if (known !== undefined) return known;
    const tree = new TreeWriter(this.pageSize, this.#newPage);
    this.#trees.set(name, tree);
    return tree;
  }

  /** Takes the full blocks, which follow those taken before. `isLast`: also the block that is not full. */
  take(isLast = false): Buffer[] {
    if (isLast) this.#endBlock();
    const taken = this.#full;
    this.#full = [];
    return taken;
  }

  /** Gives the memory of taken blocks back for reuse. */
  giveBack(taken: readonly Buffer[]): void {
    for (const { buffer } of taken) if (buffer.byteLength === blockBytes) this.#spare.push(Buffer.from(buffer));
  }

  /**
   * Ends all buckets, and returns the pages that the file begins with. After that, the last blocks can be taken.
   * `kept`: buckets that the file already has.
   */
  finish(kept: Iterable<Pick<BoltEntry, 'key' | 'value'>> = []): Buffer {
    const buckets = new Map<string, Uint8Array>();
    for (const { key, value } of kept) buckets.set(Buffer.from(key).toString(), value);
    for (const [name, tree] of this.#trees) {
      const value = Buffer.alloc(bucketHeader);
      value.writeBigUInt64LE(BigInt(tree.end()));
      buckets.set(name, value);
    }
    const root = new TreeWriter(this.pageSize, this.#newPage);
    for (const name of [...buckets.keys()].sort()) root.add(Buffer.from(name), buckets.get(name)!, bucketElement);
    return this.#metas(root.end());
  }

  readonly #newPage: NewPage = (kind, count, bytes) => {
    const number = this.#pages;
    const pages = Math.ceil((pageHeader + bytes) / this.pageSize);
    this.#pages += pages;
    if (!this.#hasContent) return { number };
    const page = this.#allocate(pages * this.pageSize);
    page.writeUInt32LE(number % 2 ** 32, 0);
    page.writeUInt32LE(Math.floor(number / 2 ** 32), 4);
    page.writeUInt16LE(kind, 8);
    page.writeUInt16LE(count, 10);
    page.writeUInt32LE(pages - 1, 12);
    return { number, content: page.subarray(pageHeader) };
  };

  /** Memory for new pages, filled with zeros. */
  #allocate(length: number): Buffer {
    if (this.#used + length > this.#block.length) {
      this.#endBlock();
      this.#block =
        length > blockBytes ? Buffer.alloc(length) : (this.#spare.pop() ?? Buffer.allocUnsafeSlow(blockBytes));
    }
    const space = this.#block.subarray(this.#used, this.#used + length);
    this.#used += length;
    return space.fill(0);
  }

  #endBlock(): void {
    if (this.#used > 0) this.#full.push(this.#block.subarray(0, this.#used));
    this.#block = Buffer.alloc(0);
    this.#used = 0;
  }

  /** Both meta pages. Their transaction numbers tell the next transaction which of them to replace. */
  #metas(root: number): Buffer {
    const both = Buffer.alloc(metaPages * this.pageSize);
    const first = this.#before === undefined ? 0n : this.#before.txid + 1n;
    for (const txid of [first, first + 1n]) {
      const number = Number(txid % BigInt(metaPages));
      const page = both.subarray(number * this.pageSize);
      page.writeUInt32LE(number, 0);
      page.writeUInt16LE(metaPage, 8);
      const meta = page.subarray(pageHeader, pageHeader + metaBytes);
      meta.writeUInt32LE(magic, 0);
      meta.writeUInt32LE(boltVersion, 4);
      meta.writeUInt32LE(this.pageSize, 8);
      meta.writeBigUInt64LE(BigInt(root), 16);
      meta.writeBigUInt64LE(noFreeList, 32);
      meta.writeBigUInt64LE(BigInt(this.#pages), 40);
      meta.writeBigUInt64LE(txid, 48);
      meta.writeBigUInt64LE(fnv64a(meta.subarray(0, 56)), 56);
    }
    return both;
  }
}
