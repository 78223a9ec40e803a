/**
 * Reads a bbolt file, etcd's backend: a B+tree of pages. Reads only the parts that a lookup needs, so the file may have
 * any size. Throws `ARCHIVE_SOURCE_INVALID` for anything that does not fit.
 */
import { ArchiveError } from '../types.ts';

/** Bytes from a position; fewer only where the file ends. */
export type ReadAt = (position: number, length: number) => Promise<Uint8Array>;

export const magic = 0xed0cdaed;
export const boltVersion = 2;
export const pageHeader = 16;
export const metaBytes = 64;
export const elementBytes = 16;
export const bucketHeader = 16;
export const branchPage = 0x01;
export const leafPage = 0x02;
export const metaPage = 0x04;
export const bucketElement = 0x01;
/** Levels of a tree. Even the largest file has less than half as many. */
export const deepest = 32;
const pageSizes = Array.from({ length: 7 }, (_, at) => 1024 << at);
/** Keys and values that we look up are small. A larger one means that the file is not etcd's. */
const longest = 4 * 1024 * 1024;
/** No request to etcd is larger, so only a damaged file has a larger page. */
export const largestPage = 256 * 1024 * 1024;
const MAX_PAGES = 1_000;
/** Of the bucket with the leases, of which there can be millions. */
export const MAX_LEASE_PAGES = 100_000;

export interface BoltPage {
  readonly kind: 'branch' | 'leaf';
  /** Where its elements begin, from the start of the file. */
  readonly at: number;
  /** What follows from there, as far as one read gives it. */
  readonly content: Uint8Array;
  readonly elements: DataView;
  readonly count: number;
}

export interface BoltEntry {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly isBucket: boolean;
}

export interface Child {
  /** The first key below it. */
  readonly key: Uint8Array;
  readonly page: number;
}

/** Where a bucket's tree begins: on a page of its own, or inside the value that its parent stores for it. */
export type Root = { readonly page: number } | { readonly inline: number };

export class CorruptBoltError extends ArchiveError {
  /** What is wrong, for a message about a file that is no snapshot. */
  readonly fault: string;

  constructor(fault: string) {
    super('ARCHIVE_SOURCE_INVALID', `the snapshot is not a good bbolt file: ${fault}`);
    this.fault = fault;
  }
}

/**
 * Recognizes a bbolt file by its first meta page or, if that is damaged, by the second. The second has the number 1,
 * and its position is the page size. The number matters: in a tar with such a file inside, the first meta page is found
 * at such a position.
 */
export function looksLikeBolt(head: Uint8Array): boolean {
  const view = viewOf(head);
  const has = (value: number, at: number) => at + 4 <= head.length && view.getUint32(at, true) === value;
  const isSecond = (at: number) => has(1, at) && has(magic, at + pageHeader) && has(at, at + pageHeader + 8);
  return has(magic, pageHeader) || pageSizes.some(isSecond);
}

export class Bolt {
  readonly #read: ReadAt;
  readonly pageSize: number;
  /** End of the pages in use. A shorter file was cut off. */
  readonly endsAt: number;
  /** The number of the last transaction. */
  readonly txid: bigint;
  readonly #root: Bucket;

  private constructor(read: ReadAt, { pageSize, root, pages, txid }: Meta) {
    this.#read = read;
    this.pageSize = pageSize;
    this.endsAt = pages * pageSize;
    this.txid = txid;
    this.#root = new Bucket(this, { page: root });
  }

  static async open(read: ReadAt): Promise<Bolt> {
    // The meta pages describe the two newest states of the file. The newest undamaged one counts.
    const first = await metaAt(read, 0);
    const sizes = first ? [first.pageSize] : pageSizes;
    let newest = first;
    for (const size of sizes) {
      const second = await metaAt(read, size);
      if (second && second.pageSize === size && (newest === undefined || second.txid > newest.txid)) newest = second;
    }
    if (newest === undefined) throw new CorruptBoltError('neither of its meta pages is whole');
    return new Bolt(read, newest);
  }

  bucket(name: string): Promise<Bucket | undefined> {
    return this.#root.bucket(Buffer.from(name));
  }

  /** The first few, for messages. */
  bucketNames(): Promise<string[]> {
    return this.#root.bucketNames();
  }

  /** All buckets, as the file has them. */
  buckets(): AsyncGenerator<BoltEntry> {
    return this.#root.all();
  }

  async page(root: Root): Promise<BoltPage> {
    const at = 'page' in root ? root.page * this.pageSize : root.inline;
    // One read for the whole page, unless it is a long one.
    const bytes = await this.#read(at, this.pageSize);
    if (bytes.length < pageHeader) throw new CorruptBoltError(`it ends before byte ${at + pageHeader}`);
    const header = viewOf(bytes);
    const flags = header.getUint16(8, true);
    const count = header.getUint16(10, true);
    if ('page' in root && header.getBigUint64(0, true) !== BigInt(root.page))
      throw new CorruptBoltError(`page ${root.page} says that it is another`);
    const kind = flags === branchPage ? 'branch' : flags === leafPage ? 'leaf' : undefined;
    if (kind === undefined) throw new CorruptBoltError(`a page of a tree at byte ${at} is neither branch nor leaf`);
    if (kind === 'branch' && count === 0) throw new CorruptBoltError(`the branch at byte ${at} is empty`);
    const place = { at: at + pageHeader, content: bytes.subarray(pageHeader) };
    return { ...place, kind, count, elements: viewOf(await this.#bytesOn(place, 0, count * elementBytes)) };
  }

  key(page: BoltPage, index: number): Promise<Uint8Array> {
    const { kind, elements } = page;
    const element = index * elementBytes;
    // Positions are from the element itself.
    const [pos, length] = kind === 'branch' ? [element, element + 4] : [element + 4, element + 8];
    return this.#bytesOn(page, element + elements.getUint32(pos, true), elements.getUint32(length, true));
  }

  async childrenOn(branch: BoltPage): Promise<Child[]> {
    const children: Child[] = [];
    for (let at = 0; at < branch.count; at++)
      children.push({ key: await this.key(branch, at), page: childOf(branch, at) });
    return children;
  }

  async *entriesOn(leaf: BoltPage, max = longest): AsyncGenerator<BoltEntry> {
    for (let at = 0; at < leaf.count; at++) {
      const { isBucket, valueAt, valueLength } = leafAt(leaf, at);
      const value = await this.#bytesOn(leaf, valueAt - leaf.at, valueLength, max);
      yield { key: await this.key(leaf, at), value, isBucket };
    }
  }

  #bytesOn({ at, content }: Pick<BoltPage, 'at' | 'content'>, from: number, length: number, max = longest) {
    const isThere = from + length <= content.length;
    return isThere ? Promise.resolve(content.subarray(from, from + length)) : this.bytes(at + from, length, max);
  }

  async bytes(position: number, length: number, max = longest): Promise<Uint8Array> {
    if (length > max) throw new CorruptBoltError(`${length} bytes are asked for at byte ${position}`);
    if (length === 0) return new Uint8Array(0);
    const bytes = await this.#read(position, length);
    if (bytes.length < length) throw new CorruptBoltError(`it ends before byte ${position + length}`);
    return bytes;
  }
}

export class Bucket {
  readonly root: Root;
  readonly #bolt: Bolt;

  constructor(bolt: Bolt, root: Root) {
    this.#bolt = bolt;
    this.root = root;
  }

  async get(key: Uint8Array | string): Promise<Uint8Array | undefined> {
    const found = await this.#find(Buffer.from(key));
    return found && !found.isBucket ? this.#bolt.bytes(found.valueAt, found.valueLength) : undefined;
  }

  async bucket(name: Uint8Array): Promise<Bucket | undefined> {
    const found = await this.#find(Buffer.from(name));
    if (!found?.isBucket) return undefined;
    const head = viewOf(await this.#bolt.bytes(found.valueAt, bucketHeader));
    const page = pageNumber(head, 0);
    return new Bucket(this.#bolt, page === 0 ? { inline: found.valueAt + bucketHeader } : { page });
  }

  /** The greatest key; undefined in an empty bucket. */
  async lastKey(): Promise<Uint8Array | undefined> {
    const leaf = (await this.lastPages()).at(-1)!;
    return leaf.count === 0 ? undefined : this.#bolt.key(leaf, leaf.count - 1);
  }

  /** The pages from the root to the last leaf. */
  async lastPages(): Promise<readonly BoltPage[]> {
    const pages: BoltPage[] = [];
    for (let root = this.root; pages.length < deepest;) {
      const page = await this.#bolt.page(root);
      pages.push(page);
      if (page.kind === 'leaf') return pages;
      root = { page: childOf(page, page.count - 1) };
    }
    throw new CorruptBoltError('its tree is too deep');
  }

  async bucketNames(): Promise<string[]> {
    const page = await this.#bolt.page(this.root);
    if (page.kind === 'branch') return [];
    const buckets = Array.from({ length: page.count }, (_, at) => at).filter((at) => leafAt(page, at).isBucket);
    const names = await Promise.all(buckets.slice(0, 8).map((at) => this.#bolt.key(page, at)));
    return names.map((name) => Buffer.from(name).toString().slice(0, 32));
  }

  /** The entries of a small bucket, in the order of keys. Leaves out the buckets inside. */
  async *entries(max = MAX_PAGES): AsyncGenerator<readonly [key: Uint8Array, value: Uint8Array]> {
    for await (const { key, value, isBucket } of this.all(max)) if (!isBucket) yield [key, value];
  }

  /** Like `entries`, but with the buckets inside. */
  all(max = MAX_PAGES): AsyncGenerator<BoltEntry> {
    return this.#entriesOf(this.root, { pages: max, max });
  }

  async *#entriesOf(root: Root, left: { pages: number; readonly max: number }): AsyncGenerator<BoltEntry> {
    // Ends the walk through a damaged tree whose pages lead in a circle.
    if (left.pages-- === 0) throw new CorruptBoltError(`a bucket that should be small has more than ${left.max} pages`);
    const page = await this.#bolt.page(root);
    if (page.kind === 'leaf') yield* this.#bolt.entriesOn(page);
    else for (let at = 0; at < page.count; at++) yield* this.#entriesOf({ page: childOf(page, at) }, left);
  }

  async #find(key: Buffer) {
    let root = this.root;
    for (let depth = 0; depth < deepest; depth++) {
      const page = await this.#bolt.page(root);
      // The last element whose key is not greater.
      let low = -1;
      let high = page.count;
      while (high - low > 1) {
        const middle = (low + high) >>> 1;
        if (Buffer.compare(await this.#bolt.key(page, middle), key) <= 0) low = middle;
        else high = middle;
      }
      if (page.kind === 'branch') {
        if (low < 0) return undefined;
        root = { page: childOf(page, low) };
        continue;
      }
      return low >= 0 && key.equals(await this.#bolt.key(page, low)) ? leafAt(page, low) : undefined;
    }
    throw new CorruptBoltError('its tree is too deep');
  }
}

function leafAt({ at, elements }: BoltPage, index: number) {
  const element = index * elementBytes;
  const keyLength = elements.getUint32(element + 8, true);
  return {
    isBucket: (elements.getUint32(element, true) & bucketElement) !== 0,
    valueAt: at + element + elements.getUint32(element + 4, true) + keyLength,
    valueLength: elements.getUint32(element + 12, true),
  };
}

const childOf = ({ elements }: BoltPage, index: number): number => pageNumber(elements, index * elementBytes + 8);

function pageNumber(view: DataView, at: number): number {
  const number = view.getBigUint64(at, true);
  if (number > 1n << 40n) throw new CorruptBoltError(`there is no page ${number}`);
  return Number(number);
}

interface Meta {
  readonly pageSize: number;
  readonly root: number;
  readonly pages: number;
  readonly txid: bigint;
}

async function metaAt(read: ReadAt, position: number): Promise<Meta | undefined> {
  const bytes = await read(position, pageHeader + metaBytes);
  if (bytes.length < pageHeader + metaBytes) return undefined;
  const view = viewOf(bytes);
  const meta = bytes.subarray(pageHeader);
  if ((view.getUint16(8, true) & metaPage) === 0 || view.getUint32(pageHeader, true) !== magic) return undefined;
  const found = view.getUint32(pageHeader + 4, true);
  if (found !== boltVersion) throw new CorruptBoltError(`it is of version ${found}, and ${boltVersion} can be read`);
  if (fnv64a(meta.subarray(0, 56)) !== view.getBigUint64(pageHeader + 56, true)) return undefined;
  const pageSize = view.getUint32(pageHeader + 8, true);
  if (pageSize < 512 || pageSize > 65_536 || (pageSize & (pageSize - 1)) !== 0) return undefined;
  return {
    pageSize,
    root: pageNumber(view, pageHeader + 16),
    pages: pageNumber(view, pageHeader + 40),
    txid: view.getBigUint64(pageHeader + 48, true),
  };
}

/** Checksum of a meta page: over all its fields but the checksum itself. */
export function fnv64a(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = ((hash ^ BigInt(byte)) * 0x100000001b3n) & 0xffffffffffffffffn;
  return hash;
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}
