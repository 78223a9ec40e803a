/**
 * Writes a bbolt file, each page as soon as it is full. An existing file is changed in the same way: new pages are
 * appended, and in the end its meta pages refer to them. The pages that they replace are free from then on.
 */
import type { FileHandle } from 'node:fs/promises';
import { writeAll } from '../../../base/durable-files.ts';
import { type Bolt, type BoltEntry, type Child, CorruptBoltError, deepest, largestPage } from './bolt.ts';
import { BoltPages } from './bolt-pages.ts';
import type { TreeWriter } from './tree-writer.ts';

export class BoltWriter {
  readonly #file: FileHandle | undefined;
  readonly #before: Bolt | undefined;
  readonly #pages: BoltPages;
  #written: number;

  /**
   * `before`: what the file contains; absent: it is empty. Without a file nothing is written, and `sizeBytes` tells how
   * large it would be.
   */
  constructor(file: FileHandle | undefined, before?: Bolt) {
    this.#file = file;
    this.#before = before;
    this.#pages = new BoltPages({ before, hasContent: file !== undefined });
    this.#written = this.#pages.sizeBytes;
  }

  get sizeBytes(): number {
    return this.#pages.sizeBytes;
  }

  /** A new bucket, which replaces the file's bucket of that name. Several can be filled in turn. */
  bucket(name: string): TreeWriter {
    return this.#pages.bucket(name);
  }

  /**
   * Continues a bucket of the existing file after its last entry, or after the last one whose key is below `end`. The
   * entries before that stay in place, and only the branches above the last leaf are written again.
   */
  async extend(name: string, end?: Buffer): Promise<TreeWriter> {
    const file = this.#before;
    const bucket = await file?.bucket(name);
    if (file === undefined || bucket === undefined) throw new CorruptBoltError(`it has no bucket of the name ${name}`);
    const tree = this.#pages.bucket(name);
    const isKept = (key: Uint8Array) => end === undefined || end.compare(key) > 0;
    // The children on the left of the way down to the last leaf, the lowest level first.
    const levels: Child[][] = [];
    let page = await file.page(bucket.root);
    let last: Child | undefined;
    while (page.kind === 'branch') {
      if (levels.length === deepest) throw new CorruptBoltError('its tree is too deep');
      const children = (await file.childrenOn(page)).filter(({ key }, at) => at === 0 || isKept(key));
      last = children.pop()!;
      // bbolt refuses a branch with a single child below another branch. So a short one takes the children of its
      // neighbour.
      const neighbour = children.length < 2 ? levels[0]?.pop() : undefined;
      if (neighbour) children.unshift(...(await file.childrenOn(await file.page(neighbour))));
      levels.unshift(children);
      page = await file.page(last);
    }
    if ('page' in bucket.root && page.count > 0) last ??= { key: await file.key(page, 0), page: bucket.root.page };
    if (last && isKept(await file.key(page, page.count - 1))) {
      tree.adopt([[...(levels[0] ?? []), last], ...levels.slice(1)]);
      return tree;
    }
    tree.adopt(levels);
    for await (const { key, value } of file.entriesOn(page, largestPage)) if (isKept(key)) tree.add(key, value);
    return tree;
  }

  /** Writes the full pages. A caller that adds many entries awaits this regularly, so that memory stays small. */
  async flush(isLast = false): Promise<void> {
    const full = this.#pages.take(isLast);
    if (this.#file === undefined || full.length === 0) return;
    // One write for all: each costs a switch between threads.
    const bytes = full.length === 1 ? full[0]! : Buffer.concat(full);
    const position = this.#written;
    this.#written += bytes.length;
    await writeAll(this.#file, bytes, position);
    this.#pages.giveBack(full);
  }

  async end(): Promise<void> {
    const kept: BoltEntry[] = [];
    for await (const bucket of this.#before?.buckets() ?? []) kept.push(bucket);
    const first = this.#pages.finish(kept);
    await this.flush(true);
    if (this.#file !== undefined) await writeAll(this.#file, first, 0);
  }
}
