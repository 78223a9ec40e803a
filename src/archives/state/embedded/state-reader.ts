/**
 * Reads a state of the embedded engine in pieces of any size. `member/mvcc/snapshot.ts` describes the format. The
 * checksum is not checked here, since the archive around the state has its own. No more than the longest record is
 * kept.
 */
import { ArchiveError } from '../../format/types.ts';

export interface StateHeader {
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  /** -1: never compacted. */
  readonly compactRevision: number;
  readonly keys: number;
  readonly records: number;
  /** What the state holds about the cluster. */
  readonly attachment?: {
    readonly members?: Readonly<Record<string, { readonly peerUrls?: readonly string[] }>>;
  } | null;
}

/**
 * One change in its stored form. Numbers are varints, as in protobuf. Keys and values come with their lengths before
 * them.
 */
export interface EncodedChange {
  readonly revision: number;
  /** Its place among the changes of one revision. */
  readonly sub: number;
  readonly modRevision: Buffer;
  readonly key: Buffer;
  /** Absent for a deletion. */
  readonly put?: {
    readonly createRevision: Buffer;
    readonly version: Buffer;
    readonly lease: Buffer;
    readonly value: Buffer;
  };
}

/** The bytes are valid until the call returns. */
export interface StateParts {
  onHeader(header: StateHeader): void;
  onChange(change: EncodedChange): void;
  onSection(name: string, content: Buffer): void;
}

const magic = 'RAFTSMAN';
export const preambleBytes = 21;
export const headerLengthAt = 17;
const newestFormat = 2;
export const recordMarker = 1;
export const trailerMarker = 2;
export const sectionMarker = 3;

/** Thrown when a part is not complete yet. */
const incomplete = Symbol('incomplete');

export class StateReader {
  readonly #parts: StateParts;
  #next: 'header' | 'parts' | 'nothing' = 'header';
  #waiting: Buffer[] = [];
  #waitingBytes = 0;
  /** How many bytes are needed to go on. */
  #needed = preambleBytes;
  #bytes: Buffer = Buffer.alloc(0);
  #at = 0;
  /** Where in the state `#bytes` begins. */
  #position = 0;

  constructor(parts: StateParts) {
    this.#parts = parts;
  }

  write(chunk: Uint8Array): void {
    if (this.#next === 'nothing') return;
    // A copy: the caller may use the chunk's memory again.
    this.#waiting.push(Buffer.from(chunk));
    this.#waitingBytes += chunk.length;
    if (this.#waitingBytes < this.#needed) return;
    this.#bytes = this.#waiting.length === 1 ? this.#waiting[0]! : Buffer.concat(this.#waiting);
    this.#at = 0;
    let whole = 0;
    try {
      while (this.#isUnfinished()) {
        if (this.#next === 'header') this.#readHeader();
        else this.#readPart();
        whole = this.#at;
      }
    } catch (error) {
      if (error !== incomplete) throw error;
      this.#needed -= whole;
    }
    this.#position += whole;
    this.#waiting = [this.#bytes.subarray(whole)];
    this.#waitingBytes = this.#bytes.length - whole;
  }

  /** Fails when something is missing. */
  end(): void {
    if (this.#isUnfinished()) throw this.#damaged('it ends too early');
  }

  #isUnfinished(): boolean {
    return this.#next !== 'nothing';
  }

  #damaged(what: string): ArchiveError {
    const place = this.#position + this.#at;
    return new ArchiveError('ARCHIVE_SOURCE_INVALID', `the state in the archive is damaged at byte ${place}: ${what}`);
  }

  #take(length: number): Buffer {
    const end = this.#at + length;
    if (end > this.#bytes.length) {
      this.#needed = end;
      throw incomplete;
    }
    const taken = this.#bytes.subarray(this.#at, end);
    this.#at = end;
    return taken;
  }

  #readHeader(): void {
    const preamble = this.#take(preambleBytes);
    if (preamble.toString('latin1', 0, 8) !== magic) throw this.#damaged('it is none of the embedded engine');
    const format = preamble[8]!;
    if (format > newestFormat)
      throw new ArchiveError(
        'ARCHIVE_VERSION_UNSUPPORTED',
        `the state in the archive has format ${format}, and up to ${newestFormat} can be read: use the Raftsman that took it, or a newer one`,
      );
    const header = this.#take(preamble.readUInt32LE(17)).toString();
    this.#parts.onHeader(JSON.parse(header) as StateHeader);
    this.#next = 'parts';
  }

  #readPart(): void {
    const [marker] = this.#take(1);
    switch (marker) {
      case recordMarker:
        this.#parts.onChange(this.#readChange());
        return;
      case sectionMarker: {
        const name = this.#take(this.#number()).toString('latin1');
        this.#parts.onSection(name, this.#take(this.#number()));
        return;
      }
      case trailerMarker:
        this.#next = 'nothing';
        return;
      default:
        throw this.#damaged(`${marker} begins nothing`);
    }
  }

  #readChange(): EncodedChange {
    const begin = this.#at;
    const revision = this.#number();
    const modRevision = this.#bytes.subarray(begin, this.#at);
    const sub = this.#number();
    const key = this.#text();
    const version = this.#varint();
    if (version[0] === 0) return { revision, sub, modRevision, key };
    const createRevision = this.#varint();
    const lease = this.#varint();
    const value = this.#text();
    return { revision, sub, modRevision, key, put: { version, createRevision, lease, value } };
  }

  #varint(): Buffer {
    let end = this.#at;
    while (end < this.#bytes.length && this.#bytes[end]! >= 0x80) end++;
    return this.#take(end + 1 - this.#at);
  }

  #number(): number {
    let value = 0;
    let scale = 1;
    for (const byte of this.#varint()) {
      value += (byte & 0x7f) * scale;
      scale *= 128;
    }
    if (value > Number.MAX_SAFE_INTEGER) throw this.#damaged(`there is the number ${value}`);
    return value;
  }

  /** With its length. */
  #text(): Buffer {
    const begin = this.#at;
    this.#take(this.#number());
    return this.#bytes.subarray(begin, this.#at);
  }
}
