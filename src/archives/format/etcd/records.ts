/**
 * Reads every record of the bucket `key` of etcd's backend file, in the order of revisions. Pages are read
 * synchronously: a large file has millions of records, and awaiting each page would take far longer.
 */

import {
  branchPage,
  CorruptBoltError,
  deepest,
  elementBytes,
  largestPage,
  leafPage,
  pageHeader,
  type Root,
} from './bolt.ts';
import { ReadAhead } from './read-ahead.ts';

export interface Pages {
  readonly fd: number;
  readonly pageSize: number;
  readonly sizeBytes: number;
  /** The file may have been copied while etcd wrote to it. Then a page can be newer than its parent. */
  readonly isCopy: boolean;
}

/** One `mvccpb.KeyValue` in the page that holds it. The same object is used for all records. */
export interface StoredRecord {
  readonly page: Buffer;
  readonly from: number;
  readonly length: number;
  /** In the file. */
  readonly position: number;
  readonly revision: number;
  /** Its place among the changes of that revision. */
  readonly sub: number;
  /** The record of a deletion has no more than the key. */
  readonly isTombstone: boolean;
}

/** Main revision, underscore, and number within the transaction. A deletion has `tombstone` after them. */
export const revisionBytes = 17;
const tombstone = 0x74;

/** Yields after each page, so that the caller can let other work run. Ends after the revision `until`. */
export function* readRecords(
  pages: Pages,
  root: Root,
  onRecord: (record: StoredRecord) => void,
  until = Number.POSITIVE_INFINITY,
): Generator<void, void, undefined> {
  const { pageSize, sizeBytes, isCopy } = pages;
  const file = new ReadAhead(pages.fd, sizeBytes);
  const buffers: Buffer[] = [];
  const last = { revision: -1, sub: 0 };
  const record = {
    page: Buffer.of() as Buffer,
    from: 0,
    length: 0,
    position: 0,
    revision: 0,
    sub: 0,
    isTombstone: false,
  };
  let left = Math.ceil(sizeBytes / pageSize);

  function read(depth: number, position: number, length: number): Buffer {
    if (position + length > sizeBytes) throw new CorruptBoltError(`it ends before byte ${position + length}`);
    if (length > largestPage)
      throw new CorruptBoltError(`the page at byte ${position} says that it has ${length} bytes`);
    if ((buffers[depth]?.length ?? 0) < length) buffers[depth] = Buffer.allocUnsafeSlow(length);
    return file.read(buffers[depth]!.subarray(0, length), position);
  }

  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
  function* walk(place: Root, depth: number, first: Buffer | undefined): Generator<void, void, undefined> {
    if (depth === deepest) throw new CorruptBoltError('its tree is too deep');
    const position = 'page' in place ? place.page * pageSize : place.inline;
    // Ends the walk through a damaged tree whose pages lead in a circle.
    if (left-- === 0) throw new CorruptBoltError('its tree has more pages than the file');
    const capacity = Math.max(pageHeader, 'page' in place ? pageSize : Math.min(pageSize, sizeBytes - position));
    let page = read(depth, position, capacity);
    if ('page' in place) {
      if (numberAt(page, 0) !== place.page) throw new CorruptBoltError(`page ${place.page} says that it is another`);
      const overflow = page.readUInt32LE(12);
      if (overflow > 0) page = read(depth, position, (overflow + 1) * pageSize);
    }
    const kind = page.readUInt16LE(8);
    const count = page.readUInt16LE(10);
    if (kind !== leafPage && (kind !== branchPage || count === 0))
      throw new CorruptBoltError(`the page of a tree at byte ${position} is neither branch nor leaf`);
    if (pageHeader + count * elementBytes > page.length)
      throw new CorruptBoltError(`the page at byte ${position} is damaged`);
    for (let at = 0; at < count; at++) {
      const base = pageHeader + at * elementBytes;
      const fields = kind === leafPage ? base + 4 : base;
      const keyAt = base + page.readUInt32LE(fields);
      const keyLength = page.readUInt32LE(fields + 4);
      const valueAt = keyAt + keyLength;
      const valueLength = kind === leafPage ? page.readUInt32LE(base + 12) : 0;
      const isTombstone = keyLength === revisionBytes + 1 && page[valueAt - 1] === tombstone;
      if (valueAt + valueLength > page.length || (keyLength !== revisionBytes && !isTombstone))
        throw new CorruptBoltError(`the page at byte ${position} is damaged`);
      // A parent stores the first key of each child page.
      if (at === 0 && first !== undefined) {
        const order = page.compare(first, 0, first.length, keyAt, valueAt);
        if (order < 0 || (isCopy && order > 0))
          throw new CorruptBoltError(`the page at byte ${position} is not the one that belongs there`);
      }
      record.revision = page.readUInt32BE(keyAt) * 2 ** 32 + page.readUInt32BE(keyAt + 4);
      if (record.revision > until) break;
      if (kind === branchPage) {
        yield* walk({ page: numberAt(page, base + 8) }, depth + 1, page.subarray(keyAt, valueAt));
        continue;
      }
      record.sub = page.readUInt32BE(keyAt + 9) * 2 ** 32 + page.readUInt32BE(keyAt + 13);
      if ((record.revision - last.revision || record.sub - last.sub) <= 0)
        throw new CorruptBoltError(`the revisions in the page at byte ${position} are out of order`);
      last.revision = record.revision;
      last.sub = record.sub;
      record.page = page;
      record.from = valueAt;
      record.length = valueLength;
      record.position = position + valueAt;
      record.isTombstone = isTombstone;
      onRecord(record);
    }
    yield;
  }
  yield* walk(root, 0, undefined);
}

const numberAt = (page: Buffer, at: number): number => page.readUInt32LE(at) + page.readUInt32LE(at + 4) * 2 ** 32;
