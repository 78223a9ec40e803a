/** Reads a snapshot back from pieces of any size, and returns a store only if every byte is right. */
import { crc32c, followed } from '../../base/crc/crc32c.ts';
import { recordMarker, sectionMarker, trailerBytes, trailerMarker } from './encoding.ts';
import { type SnapshotFile, SnapshotSlabs, type ValueFile, type ValuePlace } from './slabs.ts';
import { formatVersions, magic, maxHeaderBytes, preambleBytes } from './snapshot.ts';
import { MvccStore } from './store.ts';
import { MvccError, noLease, type SnapshotHeader } from './types.ts';

export interface Restored {
  readonly store: MvccStore;
  readonly header: SnapshotHeader;
  /** The sections other than the leases, by name. */
  readonly sections: ReadonlyMap<string, Uint8Array>;
}

/** Zeros that may follow the trailer: `Maintenance.Snapshot` fills up to a multiple of 512. */
const maxPadding = 511;

/** Thrown when the record that is being read continues in the next piece. */
const incomplete = Symbol('incomplete');

function corrupt(offset: number, what: string): MvccError {
  return new MvccError(
    'MVCC_SNAPSHOT_CORRUPT',
    `snapshot is corrupt at byte ${offset}: ${what}; use another snapshot or archive`,
  );
}

function isCount(value: unknown, min: number): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= min;
}

function keyOf(bytes: Uint8Array): string {
  if (bytes.length <= 4_096) return String.fromCharCode.apply(undefined, bytes as unknown as number[]);
  let key = '';
  // In bounded pieces, because the number of arguments of a call is limited.
  for (let i = 0; i < bytes.length; i += 4_096) {
    key += String.fromCharCode.apply(undefined, bytes.subarray(i, i + 4_096) as unknown as number[]);
  }
  return key;
}

export interface RestoreOptions {
  /** The process does nothing else meanwhile, and may be stalled. */
  readonly isAlone?: boolean;
  /** The records are copied to another snapshot, after a head of this length. The caller appends that one to `file`. */
  readonly headBytes?: number;
  /** Takes the values while they are read. Absent: all stay in memory. */
  readonly values?: ValueFile | undefined;
  /**
   * The snapshot's file; with `headBytes`, that of the other one. A large state then leaves its values there.
   * `from`: its path until it is renamed.
   */
  readonly stored?: { readonly path: string; readonly size: number; readonly from?: string | undefined };
}

/** Some of a snapshot's bytes, whose checksum is known. */
export interface Piece {
  readonly bytes: Uint8Array;
  /** CRC-32C of these bytes alone. */
  readonly crc32c: number;
}

/** How much of a new piece is first joined to a torn record. Most records have their head in it. */
const joinedBytes = 4_096;
/** The checksum at the very end, which covers everything before it. */
const checksumBytes = 4;

export class Restorer {
  readonly #store = new MvccStore();
  readonly #headBytes: number | undefined;
  /** Undefined if all values are copied out of the snapshot. */
  readonly file: SnapshotFile | undefined;
  readonly #places: SnapshotSlabs | undefined;
  /**
   * Holds the beginning of a record that ends in a later piece. One buffer for all of them: new ones would make the
   * garbage collector run, and stall everything (D17).
   */
  #buffer = new Uint8Array(2 * joinedBytes);
  /** Bytes of `#room` that are in use. */
  #torn = 0;
  /** The bytes that are being read, and the next position in them. */
  #bytes: Uint8Array = this.#buffer;
  #at = 0;
  /** Offset of `#bytes[0]` in the snapshot. */
  #base = 0;
  /** Bytes of the pieces before this one. */
  #received = 0;
  /** Checksum of the bytes so far, as far as the checksum at the end covers them. */
  #crc = 0;
  /** Where the records begin and end in the snapshot. */
  readonly #records = { from: Number.POSITIVE_INFINITY, to: Number.POSITIVE_INFINITY, count: 0 };
  #phase: 'header' | 'records' | 'padding' = 'header';
  #header: SnapshotHeader | undefined;
  readonly #sections = new Map<string, Uint8Array>();
  #size = 0;
  #padding = 0;
  #lastMain = 0;
  #lastSub = -1;

  constructor({ isAlone = false, headBytes, values, stored }: RestoreOptions = {}) {
    if (values && stored && stored.size > values.keptBytes)
      this.file = values.adopt(stored.path, stored.size, stored.from);
    this.#places = this.file && new SnapshotSlabs(this.file);
    this.#store.leaveValuesTo(values);
    this.#headBytes = headBytes;
    if (isAlone) this.#store.restoreUnsorted();
  }

  /**
   * A piece's memory may be used again afterwards. Throws `MVCC_SNAPSHOT_CORRUPT` or `MVCC_SNAPSHOT_VERSION`; after
   * that, the restorer cannot be used any more.
   */
  write(piece: Uint8Array | Piece): void {
    const [chunk, crc] = piece instanceof Uint8Array ? [piece, undefined] : [piece.bytes, piece.crc32c];
    if (this.#headBytes === undefined) this.file?.append(chunk);
    let at = 0;
    while (at < chunk.length && this.#phase === 'header') at = this.#read(chunk, at);
    // The checksum does not cover the last bytes, and only the header tells where those begin.
    this.#sum(chunk, crc);
    while (at < chunk.length && this.#phase === 'records') at = this.#read(chunk, at);
    this.#received += chunk.length;
    if (this.#phase === 'padding') this.#pad(chunk.subarray(at));
  }

  /** Not verified before `finish`. */
  get header(): SnapshotHeader | undefined {
    return this.#header;
  }

  /** The part of the last piece that holds records. */
  findRecords(piece: Uint8Array): Uint8Array {
    const base = this.#received - piece.length;
    return piece.subarray(Math.max(0, this.#records.from - base), Math.max(0, this.#records.to - base));
  }

  /** The verified state. Throws `MVCC_SNAPSHOT_TRUNCATED` if bytes are missing. */
  finish(): Restored {
    if (this.#phase !== 'padding' || this.#header === undefined) {
      throw new MvccError(
        'MVCC_SNAPSHOT_TRUNCATED',
        `snapshot ends after ${this.#received} bytes${
          this.#size > 0 ? ` of ${this.#size}` : ', within its header'
        }: use another snapshot or archive`,
      );
    }
    return { store: this.#store, header: this.#header, sections: this.#sections };
  }

  /** Call this if the state is not used after all. */
  async abandon(): Promise<void> {
    this.#store.leaveValuesTo(undefined);
    await this.file?.close();
  }

  #sum(chunk: Uint8Array, known: number | undefined): void {
    const covered = this.#header === undefined ? chunk.length : this.#size - checksumBytes - this.#received;
    if (covered <= 0) return;
    if (covered >= chunk.length && known !== undefined) this.#crc = (followed(this.#crc, chunk.length) ^ known) >>> 0;
    else this.#crc = crc32c(this.#crc, chunk, 0, Math.min(covered, chunk.length));
  }

  /**
   * Reads from `at` on, and returns where to go on. That is the end of `chunk` once the rest is torn, and kept for the
   * next piece.
   */
  #read(chunk: Uint8Array, at: number): number {
    if (this.#torn === 0) {
      const phase = this.#phase;
      this.#bytes = at === 0 ? chunk : chunk.subarray(at);
      this.#base = this.#received + at;
      this.#parse(Number.POSITIVE_INFINITY);
      if (this.#phase !== phase) return at + this.#at;
      this.#hold(this.#bytes.subarray(this.#at));
      return chunk.length;
    }
    const before = this.#torn;
    const joined = Math.min(chunk.length - at, Math.max(before, joinedBytes));
    this.#hold(chunk.subarray(at, at + joined));
    this.#bytes = this.#buffer.subarray(0, this.#torn);
    this.#base = this.#received + at - before;
    // Reads only what was torn: the rest can be read in place.
    this.#parse(before);
    if (this.#at === 0) return at + joined;
    this.#torn = 0;
    return at + this.#at - before;
  }

  #hold(bytes: Uint8Array): void {
    const length = this.#torn + bytes.length;
    if (length > this.#buffer.length) {
      const buffer = new Uint8Array(Math.max(length, this.#buffer.length * 2));
      buffer.set(this.#buffer.subarray(0, this.#torn));
      this.#buffer = buffer;
    }
    this.#buffer.set(bytes, this.#torn);
    this.#torn = length;
  }

  #fail(what: string): never {
    throw corrupt(this.#base + this.#at, what);
  }

  /** Reads what is complete in `#bytes` and begins before `end`. Leaves `#at` where that ends. */
  #parse(end: number): void {
    this.#at = 0;
    if (this.#phase === 'header') {
      this.#parseHeader();
      return;
    }
    while (this.#phase === 'records' && this.#at < end) {
      const begin = this.#at;
      try {
        this.#parseRecord();
      } catch (error) {
        if (error !== incomplete) throw error;
        this.#at = begin;
        return;
      }
    }
  }

  #parseHeader(): void {
    const bytes = this.#bytes;
    for (let i = 0; i < magic.length && i < bytes.length; i++) {
      if (bytes[i] !== magic[i]) throw corrupt(i, 'this is no snapshot of Raftsman (its first bytes are wrong)');
    }
    if (bytes.length < preambleBytes) return;
    const fields = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const version = fields.getUint8(8);
    if (version !== formatVersions.plain && version !== formatVersions.withSections) {
      throw new MvccError(
        'MVCC_SNAPSHOT_VERSION',
        `snapshot has format ${version}, this version reads up to format ${formatVersions.withSections}`,
      );
    }
    const size = fields.getBigUint64(9, true);
    const length = fields.getUint32(17, true);
    if (length > maxHeaderBytes) throw corrupt(17, `header of ${length} bytes, at most ${maxHeaderBytes} can be`);
    if (size > BigInt(Number.MAX_SAFE_INTEGER) || Number(size) < preambleBytes + length + trailerBytes) {
      throw corrupt(9, `impossible length ${size}`);
    }
    this.#size = Number(size);
    if (bytes.length < preambleBytes + length) return;
    this.#header = this.#readHeader(bytes.subarray(preambleBytes, preambleBytes + length));
    this.#at = preambleBytes + length;
    this.#phase = 'records';
    this.#records.from = this.#at;
  }

  #readHeader(json: Uint8Array): SnapshotHeader {
    let parsed: unknown;
    try {
      parsed = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(json));
    } catch {
      throw corrupt(preambleBytes, 'the header is not JSON');
    }
    const fields = (typeof parsed === 'object' && parsed !== null ? parsed : {}) as Record<string, unknown>;
    const { index, term, revision, compactRevision, records, keys, attachment } = fields;
    if (
      !isCount(index, 0) ||
      !isCount(term, 0) ||
      !isCount(revision, 1) ||
      !isCount(compactRevision, -1) ||
      !isCount(records, 0) ||
      !isCount(keys, 0) ||
      compactRevision > revision
    ) {
      throw corrupt(preambleBytes, 'a field of the header is missing or impossible');
    }
    return { index, term, revision, compactRevision, records, keys, sizeBytes: this.#size, attachment };
  }

  #byte(): number {
    if (this.#at >= this.#bytes.length) throw incomplete;
    return this.#bytes[this.#at++]!;
  }

  #varint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < 8; i++) {
      const byte = this.#byte();
      value += (byte & 127) * scale;
      if (byte < 128) {
        if (value > Number.MAX_SAFE_INTEGER) this.#fail('a number above 2^53');
        return value;
      }
      scale *= 128;
    }
    return this.#fail('a number above 2^53');
  }

  #lease(): string {
    // Most keys have none, and a bigint is slow.
    if (this.#byte() === 0) return noLease;
    this.#at--;
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#byte();
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return BigInt.asIntN(64, value).toString();
    }
    return this.#fail('a lease above 64 bits');
  }

  /** Takes as many bytes as the length before them says. Fails if the snapshot is too short for that. */
  #take(what: string): Uint8Array {
    const length = this.#varint();
    if (this.#base + this.#at + length > this.#size) this.#fail(`${what} of ${length} bytes goes beyond the end`);
    if (this.#at + length > this.#bytes.length) throw incomplete;
    const taken = this.#bytes.subarray(this.#at, this.#at + length);
    this.#at += length;
    return taken;
  }

  #parseRecord(): void {
    const marker = this.#byte();
    if (marker !== recordMarker) this.#records.to = Math.min(this.#records.to, this.#base + this.#at - 1);
    if (marker === trailerMarker) {
      this.#parseTrailer();
      return;
    }
    if (marker === sectionMarker) {
      const name = keyOf(this.#take('a name'));
      // The piece may be a Buffer, whose `slice` makes no copy.
      this.#sections.set(name, new Uint8Array(this.#take('a section')));
      return;
    }
    if (marker !== recordMarker) this.#fail(`marker ${marker} is neither a record nor the end`);
    const main = this.#varint();
    const sub = this.#varint();
    const keyBytes = this.#take('a key');
    const version = this.#varint();
    const create = version === 0 ? 0 : this.#varint();
    const lease = version === 0 ? '0' : this.#lease();
    const value = version === 0 ? keyBytes.subarray(0, 0) : this.#take('a value');
    if (main < this.#lastMain || (main === this.#lastMain && sub <= this.#lastSub) || main > this.#header!.revision) {
      this.#fail(`revision ${main}.${sub} is out of order`);
    }
    if (keyBytes.length === 0 || create > main || (version !== 0 && create === 0)) this.#fail('an impossible record');
    const key = keyOf(keyBytes);
    this.#lastMain = main;
    this.#lastSub = sub;
    this.#records.count++;
    this.#store.restoreChange(key, main, sub, create, version, lease, this.#placeOf(value) ?? value);
  }

  /** Where the file has the value that was read last. */
  #placeOf({ length }: Uint8Array): ValuePlace | undefined {
    if (length === 0) return undefined;
    const shift = this.#headBytes === undefined ? 0 : this.#headBytes - this.#records.from;
    return this.#places?.placeOf(this.#base + this.#at - length + shift, length);
  }

  #parseTrailer(): void {
    if (this.#at - 1 + trailerBytes > this.#bytes.length) throw incomplete;
    const fields = new DataView(this.#bytes.buffer, this.#bytes.byteOffset + this.#at, trailerBytes - 1);
    const crc = fields.getUint32(8, true);
    if (crc !== this.#crc) this.#fail('the checksum is not that of the bytes');
    const { records, keys, revision, compactRevision } = this.#header!;
    const { count } = this.#records;
    if (fields.getBigUint64(0, true) !== BigInt(count) || count !== records) {
      this.#fail(`${count} records instead of ${records}`);
    }
    this.#at += trailerBytes - 1;
    if (this.#base + this.#at !== this.#size) this.#fail(`ends here instead of at byte ${this.#size}`);
    if (this.#store.keys !== keys) this.#fail(`${this.#store.keys} keys instead of ${keys}`);
    this.#store.restoreRevisions(revision, compactRevision);
    this.#store.sortRestored();
    this.#restoreLeases();
    this.#phase = 'padding';
  }

  #restoreLeases(): void {
    try {
      const leases = this.#sections.get('leases');
      if (leases === undefined) return;
      this.#sections.delete('leases');
      this.#store.restoreLeases(leases);
    } catch (error) {
      this.#fail(`the leases cannot be read: ${(error as Error).message}`);
    }
  }

  #pad(bytes: Uint8Array): void {
    for (const byte of bytes) {
      if (byte !== 0 || ++this.#padding > maxPadding) {
        throw corrupt(this.#size + this.#padding, 'bytes after the end');
      }
    }
  }
}

/** Reads a whole snapshot. Fails as `Restorer` does. */
export async function restoreStore(
  pieces: AsyncIterable<Uint8Array | Piece> | Iterable<Uint8Array | Piece>,
  options?: Omit<RestoreOptions, 'headBytes'>,
): Promise<Restored> {
  const restorer = new Restorer(options);
  try {
    for await (const piece of pieces) restorer.write(piece);
    return restorer.finish();
  } catch (error) {
    await restorer.abandon();
    throw error;
  }
}
