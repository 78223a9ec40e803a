/**
 * Writes and reads the `state.bin` of an object of changes. Each entry is a byte for its kind, four for its length, and
 * its content.
 */

import type { RevisionTime, RevisionTimes } from '../../base/revision-times.ts';
import { RecordView } from '../format/etcd/record-view.ts';
import { ArchiveError } from '../format/types.ts';

export interface ChangeEntry {
  readonly revision: number;
  /** Its place among the changes of that revision, from 0. */
  readonly sub: number;
  readonly isDeletion: boolean;
  /** An `mvccpb.KeyValue`, as the watch sent it. */
  readonly record: Buffer;
}

/** The granted seconds of leases, by their IDs. */
export type Leases = ReadonlyMap<bigint, number>;

/** A change of the kinds `put` and `deletion` begins the next revision. */
const kinds = { put: 1, deletion: 2, furtherPut: 3, furtherDeletion: 4, lease: 5, time: 6 } as const;
const headBytes = 5;
const pairBytes = 16;
/** Protects our memory: no member sends a record of this size. */
const largestRecord = 256 * 1024 * 1024;

export const invalidChangesError = (problem: string): ArchiveError =>
  new ArchiveError('ARCHIVE_CHANGES_INVALID', `the object of changes is not valid: ${problem}`);

/** Encodes the changes that follow the revision `last`. Throws if one is missing. */
export class EntryWriter {
  last: number;
  count = 0;
  #sub: number | undefined;

  constructor(last: number) {
    this.last = last;
  }

  encode(changes: readonly ChangeEntry[]): Buffer {
    const bytes = Buffer.allocUnsafe(changes.reduce((sum, { record }) => sum + headBytes + record.length, 0));
    let at = 0;
    for (const { revision, sub, isDeletion, record } of changes) {
      const follows = sub === 0 ? revision === this.last + 1 : revision === this.last && sub - 1 === this.#sub;
      if (!follows) throw invalidChangesError(`change ${sub} of revision ${revision} follows revision ${this.last}`);
      [this.last, this.#sub] = [revision, sub];
      bytes[at] = (isDeletion ? kinds.deletion : kinds.put) + (sub === 0 ? 0 : 2);
      bytes.writeUInt32BE(record.length, at + 1);
      bytes.set(record, at + headBytes);
      at += headBytes + record.length;
    }
    this.count += changes.length;
    return bytes;
  }
}

/** Each time is written as what it adds to the one before, which compresses well. */
export function encodeLeasesAndTimes(leases: Leases, times: RevisionTimes): Buffer {
  const bytes = Buffer.allocUnsafe((leases.size + times.length) * (headBytes + pairBytes));
  let at = 0;
  const writePair = (kind: number, a: bigint, b: number) => {
    at = bytes.writeUInt32BE(pairBytes, bytes.writeUInt8(kind, at));
    at = bytes.writeBigInt64BE(BigInt(b), bytes.writeBigInt64BE(BigInt.asIntN(64, a), at));
  };
  for (const [id, seconds] of leases) writePair(kinds.lease, id, seconds);
  let before = { time: 0, revision: 0 };
  for (const sample of times) {
    const time = Math.ceil(sample.time);
    writePair(kinds.time, BigInt(time - before.time), sample.revision - before.revision);
    before = { time, revision: sample.revision };
  }
  return bytes;
}

/** The last millisecond of the year 9999. */
const latestTime = 253_402_300_799_999;

/** Decodes the entries that follow the revision `last`, from pieces of any size. */
export class EntryReader {
  last: number;
  count = 0;
  readonly leases = new Map<bigint, number>();
  readonly times: RevisionTime[] = [];
  readonly #view = new RecordView();
  #sub = 0;
  #waiting: Uint8Array[] = [];
  #waitingBytes = 0;
  #neededBytes = headBytes;

  constructor(last: number) {
    this.last = last;
  }

  /** The changes that are whole with this piece. Their records point into it, so it must not be used again. */
  read(piece: Uint8Array): ChangeEntry[] {
    this.#waiting.push(piece);
    this.#waitingBytes += piece.length;
    if (this.#waitingBytes < this.#neededBytes) return [];
    const bytes =
      this.#waiting.length === 1
        ? Buffer.from(piece.buffer, piece.byteOffset, piece.length)
        : Buffer.concat(this.#waiting);
    const changes: ChangeEntry[] = [];
    let at = 0;
    for (;;) {
      this.#neededBytes = headBytes + (at + headBytes > bytes.length ? 0 : bytes.readUInt32BE(at + 1));
      if (this.#neededBytes > largestRecord) throw invalidChangesError(`an entry has ${this.#neededBytes} bytes`);
      const end = at + this.#neededBytes;
      if (end > bytes.length) break;
      const kind = bytes[at]!;
      const content = bytes.subarray(at + headBytes, end);
      if (kind >= kinds.put && kind <= kinds.furtherDeletion) changes.push(this.#readChange(kind, content));
      else this.#readPair(kind, content);
      at = end;
    }
    this.#waiting = at === bytes.length ? [] : [bytes.subarray(at)];
    this.#waitingBytes = bytes.length - at;
    return changes;
  }

  end(): void {
    if (this.#waitingBytes > 0) throw invalidChangesError('it ends within an entry');
  }

  #readChange(kind: number, record: Buffer): ChangeEntry {
    const isFurther = kind >= kinds.furtherPut;
    if (isFurther && this.count === 0) throw invalidChangesError('it begins within a revision');
    if (!isFurther) this.last++;
    this.#sub = isFurther ? this.#sub + 1 : 0;
    this.count++;
    const isDeletion = kind === kinds.deletion || kind === kinds.furtherDeletion;
    try {
      this.#view.read(record, 0, record.length);
    } catch {
      throw invalidChangesError(`a record of revision ${this.last} is damaged`);
    }
    const { modRevision } = this.#view;
    // In a member's own database, the record of a deletion has only the key.
    if (modRevision !== this.last && !(isDeletion && modRevision === 0))
      throw invalidChangesError(`a record of revision ${modRevision} is in the place of revision ${this.last}`);
    return { revision: this.last, sub: this.#sub, isDeletion, record };
  }

  #readPair(kind: number, content: Buffer): void {
    if ((kind !== kinds.lease && kind !== kinds.time) || content.length !== pairBytes)
      throw invalidChangesError(`it has an entry of the kind ${kind} with ${content.length} bytes`);
    const a = content.readBigInt64BE(0);
    const b = Number(content.readBigInt64BE(8));
    if (kind === kinds.lease) {
      if (!Number.isSafeInteger(b) || b < 0) throw invalidChangesError(`a lease has ${b} seconds`);
      this.leases.set(a, b);
      return;
    }
    const before = this.times.at(-1) ?? { time: 0, revision: 0 };
    const time = before.time + Number(a);
    const revision = before.revision + b;
    if (time < 0 || time > latestTime || !Number.isSafeInteger(revision) || revision < 0)
      throw invalidChangesError(`it has the time ${time} for revision ${revision}`);
    this.times.push({ time, revision });
  }
}
