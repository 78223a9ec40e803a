/**
 * Entries whose data stay in their segment until they are applied or sent. The log grows while a snapshot is written, so that of a large state
 * can have gigabytes. A segment is removed only after Raft has dropped its entries.
 */
import type { Disk } from './disk.ts';
import { decodeEntry, entryHeaderBytes } from './payload.ts';
import { decodeRecord, recordBytes } from './record.ts';
import type { Segment } from './segment.ts';
import { WalCorruptError } from './storage-errors.ts';
import type { LogEntry, LogEntryKind } from './storage-types.ts';

/** Entries are read in their order. */
const aheadBytes = 64 << 10;

export class EntryReader {
  readonly #disk: Disk;
  #last: { readonly segment: Segment; readonly from: number; readonly bytes: Buffer } | undefined;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Checks the record again. */
  read(segment: Segment, offset: number, size: number): Uint8Array {
    const length = recordBytes(entryHeaderBytes + size);
    let last = this.#last;
    if (last?.segment !== segment || offset < last.from || offset + length > last.from + last.bytes.length) {
      last = { segment, from: offset, bytes: this.#disk.readNow(segment.path, offset, Math.max(length, aheadBytes)) };
      this.#last = last;
    }
    const found = decodeRecord(last.bytes, offset - last.from, segment.number, last.from);
    if (found.is !== 'record') throw new WalCorruptError(segment.path, offset, 'a record has changed since the start');
    return decodeEntry(found.record.payload).data;
  }
}

export class LeftEntry implements LogEntry {
  readonly kind: LogEntryKind;
  readonly term: number;
  readonly index: number;
  readonly size: number;
  readonly #reader: EntryReader;
  readonly #segment: Segment;
  readonly #offset: number;

  constructor({ kind, term, index, data }: LogEntry, reader: EntryReader, segment: Segment, offset: number) {
    this.kind = kind;
    this.term = term;
    this.index = index;
    this.size = data.length;
    this.#reader = reader;
    this.#segment = segment;
    this.#offset = offset;
  }

  get data(): Uint8Array {
    return this.#reader.read(this.#segment, this.#offset, this.size);
  }
}
