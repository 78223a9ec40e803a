/**
 * Entries whose data stay in their segment until they are applied or sent. The log grows while a snapshot is written,
 * so that of a large state can have gigabytes. A segment is removed only after Raft has dropped its entries.
 */
import type { BlockSums } from './checked-bytes.ts';
import type { Disk } from './disk.ts';
import { decodeEntry, entryHeaderBytes } from './payload.ts';
import { decodeRecord, recordBytes } from './record.ts';
import type { Segment } from './segment.ts';
import type { EntryPlace } from './segment-outline.ts';
import { WalCorruptError } from './storage-errors.ts';
import type { LogEntry, LogEntryKind } from './storage-types.ts';

/** Entries are read in their order. */
const aheadBytes = { own: 64 << 10, lent: 256 << 10 } as const;

/** `lent`: the next such read uses the same memory. */
type Memory = keyof typeof aheadBytes;

export interface SummedSegment extends Segment {
  readonly blocks: BlockSums;
}

export interface SegmentPart {
  readonly segment: SummedSegment;
  readonly from: number;
  readonly bytes: Buffer;
}

export type OnLent = (part: SegmentPart) => void;

export class EntryReader {
  readonly #disk: Disk;
  readonly #last: Record<Memory, SegmentPart | undefined> = { own: undefined, lent: undefined };
  readonly #onLent: OnLent | undefined;
  #lent = Buffer.alloc(0);

  /** `onLent` learns what the lent memory holds now. */
  constructor(disk: Disk, onLent?: OnLent) {
    this.#disk = disk;
    this.#onLent = onLent;
  }

  /** Checks the record again. */
  read(segment: SummedSegment, offset: number, size: number, memory: Memory): Uint8Array {
    const length = recordBytes(entryHeaderBytes + size);
    let last = this.#last[memory];
    if (last?.segment !== segment || offset < last.from || offset + length > last.from + last.bytes.length) {
      const into = this.#take(memory, Math.max(length, aheadBytes[memory]));
      last = { segment, from: offset, bytes: this.#disk.readNow(segment.path, offset, into) };
      this.#last[memory] = last;
      if (memory === 'lent') this.#onLent?.(last);
    }
    const found = decodeRecord(last.bytes, offset - last.from, segment.number, last.from);
    if (found.is !== 'record') throw new WalCorruptError(segment.path, offset, 'a record has changed since the start');
    return decodeEntry(found.record.payload).data;
  }

  #take(memory: Memory, length: number): Buffer {
    if (memory === 'own') return Buffer.allocUnsafeSlow(length);
    if (this.#lent.length < length) this.#lent = Buffer.allocUnsafeSlow(length);
    return this.#lent.subarray(0, length);
  }
}

export class LeftEntry implements LogEntry {
  readonly kind: LogEntryKind;
  readonly term: number;
  readonly index: number;
  readonly size: number;
  readonly #reader: EntryReader;
  readonly #segment: SummedSegment;
  readonly #offset: number;

  constructor({ kind, term, index, size, offset }: EntryPlace, reader: EntryReader, segment: SummedSegment) {
    this.kind = kind;
    this.term = term;
    this.index = index;
    this.size = size;
    this.#reader = reader;
    this.#segment = segment;
    this.#offset = offset;
  }

  get data(): Uint8Array {
    return this.#reader.read(this.#segment, this.#offset, this.size, 'own');
  }

  /** New memory for gigabytes of entries would make V8 walk its heap for every few dozen megabytes. */
  lendData(): Uint8Array {
    return this.#reader.read(this.#segment, this.#offset, this.size, 'lent');
  }
}
