/**
 * Appends changes to a state of the embedded engine, whose format `member/mvcc/snapshot.ts` describes. Its records stay
 * as they are. The header before them, and the sections and the trailer behind them, are written again.
 */
import type { FileHandle } from 'node:fs/promises';
import { crc32c, followed, preceded } from '../../../base/crc/crc32c.ts';
import { writeAll } from '../../../base/durable-files.ts';
import { isSealed } from '../../../etcd/maintenance-stream.ts';
import type { ChangeEntry } from '../../changes/change-entries.ts';
import type { RecordView } from '../../format/etcd/record-view.ts';
import { readWhole } from '../../format/read-whole.ts';
import { headerIn, listRecords, walkRecords } from '../embedded/embedded-history.ts';
import {
  headerLengthAt,
  preambleBytes,
  recordMarker,
  type StateHeader,
  StateReader,
  sectionMarker,
  trailerMarker,
} from '../embedded/state-reader.ts';
import type { OnChange } from '../state-history.ts';
import type { GrantedLease, StateEnd } from './state-end.ts';

const formatAt = 8;
export const sizeAt = 9;
const formats = { plain: 1, withSections: 2 } as const;
const trailerBytes = 13;
export const checksumBytes = 4;
/** The most bytes that a record takes beside its key and value. */
const recordOverhead = 1 + 7 * 10;
const movedBytes = 4 * 1024 * 1024;

/** `onChange` gets the changes that the file has. */
export async function openEmbeddedEnd(file: FileHandle, onChange: OnChange, signal?: AbortSignal): Promise<StateEnd> {
  const { fields: header, end: recordsAt } = headerIn(file.fd);
  const head = readWhole(file.fd, Buffer.alloc(recordsAt), 0);
  let recordsEnd = await walkRecords(file, onChange, signal);
  const tail = readWhole(file.fd, Buffer.alloc(Number(head.readBigUInt64LE(sizeAt)) - recordsEnd), recordsEnd);
  const sections = readSections(head, tail);
  const leases = JSON.parse(sections.get('leases')?.toString() ?? '[]') as [id: string, ttl: number][];
  // The new checksum follows from the old one. So the records are not summed up again, and damage in them still shows.
  const covered = tail.subarray(0, -checksumBytes);
  let headAndRecords = preceded(tail.readUInt32LE(covered.length) ^ crc32c(0, covered), covered.length);
  const waiting = new StateBytes();
  const added = { bytes: 0, crc: 0 };
  let { records } = header;
  let isCompacted = false;

  const flush = async (): Promise<void> => {
    const bytes = waiting.take();
    added.crc = crc32c(added.crc, bytes);
    await writeAll(file, bytes, recordsEnd + added.bytes);
    added.bytes += bytes.length;
  };
  return {
    revision: header.revision,
    leases: new Map(leases.map(([id, ttl]) => [id, ttl])),
    async compact(isKept, options) {
      const kept = await listRecords(file, isKept, signal);
      [isCompacted, records, recordsEnd, headAndRecords] = [true, 0, recordsAt, crc32c(0, head)];
      for await (const batch of kept.takeFrom(file, options)) {
        for (const record of batch) waiting.addBytes(record);
        records += batch.length;
        await flush();
      }
    },
    add(change, fields) {
      waiting.addRecord(change, fields);
      records += 1;
    },
    flush,
    async close(revision, granted, addedKeys) {
      setLeases(sections, granted);
      for (const [name, content] of sections) waiting.addSection(name, content);
      waiting.addTrailer(records);
      await flush();
      const bodyBytes = recordsEnd - recordsAt + added.bytes;
      const keys = header.keys + addedKeys;
      const compactRevision = isCompacted ? revision : header.compactRevision;
      const newHead = encodeHead(
        head,
        { ...header, revision, compactRevision, keys, records },
        sections.size > 0,
        bodyBytes,
      );
      await moveUp(file, recordsAt, bodyBytes, newHead.length - head.length);
      await writeAll(file, newHead, 0);
      const ofOldBody = headAndRecords ^ followed(crc32c(0, head) ^ crc32c(0, newHead), recordsEnd - recordsAt);
      await endState(file, newHead.length + bodyBytes, followed(ofOldBody, added.bytes) ^ added.crc);
    },
  };
}

/** Writes a state's checksum, and cuts off what follows. Resolves to the file's size. */
export async function endState(file: FileHandle, position: number, crc: number): Promise<number> {
  const stateBytes = position + checksumBytes;
  // By this size alone, a member would take the last bytes for a SHA-256. Zeros may follow a state.
  const end = Buffer.alloc(checksumBytes + Number(isSealed(stateBytes)));
  end.writeInt32LE(crc);
  await writeAll(file, end, position);
  await file.truncate(position + end.length);
  return position + end.length;
}

function readSections(head: Buffer, tail: Buffer): Map<string, Buffer> {
  const sections = new Map<string, Buffer>();
  const reader = new StateReader({
    onHeader: () => {},
    onChange: () => {},
    onSection: (name, content) => sections.set(name, Buffer.from(content)),
  });
  reader.write(Buffer.concat([head, tail]));
  reader.end();
  return sections;
}

/** As `member/mvcc/leases.ts` writes them. Each has all of its time left. */
function setLeases(sections: Map<string, Buffer>, granted: readonly GrantedLease[]): void {
  if (granted.length === 0) sections.delete('leases');
  else sections.set('leases', Buffer.from(JSON.stringify(granted.map(({ id, ttl }) => [id, ttl, 0]))));
}

/**
 * Never shorter than the old head: spaces at the end change nothing in JSON. `bodyBytes`: what follows, without the
 * checksum.
 */
function encodeHead(old: Buffer, header: StateHeader, hasSections: boolean, bodyBytes: number): Buffer {
  let json = Buffer.from(JSON.stringify(header));
  // A longer head would move the whole file. The old members make room: each restore replaces them.
  if (preambleBytes + json.length > old.length && header.attachment?.members !== undefined)
    json = Buffer.from(JSON.stringify({ ...header, attachment: { ...header.attachment, members: {} } }));
  const head = Buffer.alloc(Math.max(old.length, preambleBytes + json.length), ' ');
  old.copy(head, 0, 0, formatAt);
  head[formatAt] = hasSections ? formats.withSections : formats.plain;
  head.writeBigUInt64LE(BigInt(head.length + bodyBytes + checksumBytes), sizeAt);
  head.writeUInt32LE(head.length - preambleBytes, headerLengthAt);
  json.copy(head, preambleBytes);
  return head;
}

/** Makes room for a header whose numbers have more digits. It begins at the end, so that no second copy is needed. */
async function moveUp(file: FileHandle, from: number, length: number, distance: number): Promise<void> {
  if (distance === 0) return;
  const block = Buffer.allocUnsafeSlow(Math.min(length, movedBytes));
  for (let left = length; left > 0; left -= block.length) {
    const at = from + Math.max(0, left - block.length);
    await writeAll(file, readWhole(file.fd, block.subarray(0, Math.min(left, block.length)), at), at + distance);
  }
}

/** Parts of a state that wait to be written, in one buffer that is used again. */
class StateBytes {
  #bytes = Buffer.allocUnsafeSlow(64 * 1024);
  #used = 0;

  addRecord({ revision, sub, isDeletion, record }: ChangeEntry, fields: RecordView): void {
    this.#reserve(recordOverhead + record.length);
    this.#bytes[this.#used++] = recordMarker;
    this.#addNumber(revision);
    this.#addNumber(sub);
    this.#addText(record, fields.keyAt, fields.keyEnd);
    this.#addNumber(fields.version);
    if (isDeletion) return;
    this.#addNumber(fields.createRevision);
    this.#addLease(fields.lease);
    this.#addText(record, fields.valueAt, fields.valueEnd);
  }

  addBytes(bytes: Buffer): void {
    this.#reserve(bytes.length);
    this.#used += bytes.copy(this.#bytes, this.#used);
  }

  addSection(name: string, content: Buffer): void {
    this.#reserve(recordOverhead + name.length + content.length);
    this.#bytes[this.#used++] = sectionMarker;
    this.#addText(Buffer.from(name, 'latin1'), 0, name.length);
    this.#addText(content, 0, content.length);
  }

  /** Without its checksum. */
  addTrailer(records: number): void {
    this.#reserve(trailerBytes);
    this.#bytes[this.#used++] = trailerMarker;
    this.#used = this.#bytes.writeBigUInt64LE(BigInt(records), this.#used);
  }

  /** Valid until more is added. */
  take(): Buffer {
    const taken = this.#bytes.subarray(0, this.#used);
    this.#used = 0;
    return taken;
  }

  #reserve(length: number): void {
    if (this.#used + length <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * (this.#used + length));
    this.#bytes.copy(larger, 0, 0, this.#used);
    this.#bytes = larger;
  }

  #addNumber(value: number): void {
    let rest = value;
    for (; rest > 127; rest = Math.floor(rest / 128)) this.#bytes[this.#used++] = (rest % 128) | 128;
    this.#bytes[this.#used++] = rest;
  }

  #addLease(lease: number | bigint): void {
    if (typeof lease === 'number') {
      this.#addNumber(lease);
      return;
    }
    let rest = BigInt.asUintN(64, lease);
    for (; rest > 127n; rest >>= 7n) this.#bytes[this.#used++] = Number(rest & 127n) | 128;
    this.#bytes[this.#used++] = Number(rest);
  }

  #addText(source: Buffer, from: number, end: number): void {
    this.#addNumber(end - from);
    this.#used += source.copy(this.#bytes, this.#used, from, end);
  }
}
