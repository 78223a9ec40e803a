/**
 * Reads the write-ahead log of an etcd member as etcd itself does when it starts. Only the end of the last file may be
 * torn: those bytes were never acknowledged. All else that does not fit is damage, and is named with file and offset.
 */

import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { BinaryReader } from '@bufbuild/protobuf/wire';
import { crc32c } from '../../../base/crc/crc32c.ts';
import { shutId } from '../../../base/lineage.ts';
import {
  ConfChange,
  type ConfState,
  HardState,
  LogEntry,
  LogOwner,
  LogRecord,
  LogSnapshot,
  WritingRequest,
} from '../../../etcd/gen/stored.ts';
import { change, encodeMessage, entry, record } from './log-records.ts';

export interface LogPlace {
  readonly file: string;
  /** In bytes from the beginning of the file. */
  readonly at: number;
}

/** No etcd can start with this log, or it would start without entries that were acknowledged. */
export class DamagedLog extends Error {
  override readonly name = 'DamagedLog';
  readonly place: LogPlace;

  constructor(place: LogPlace, why: string) {
    super(why);
    this.place = place;
  }
}

export interface Position {
  readonly index: number;
  readonly term: number;
}

export interface MemberChange {
  readonly index: number;
  readonly kind: number;
  readonly member: bigint;
}

/** What the whole log says. Entries that later ones have replaced do not count. */
export interface EtcdLog {
  /** The same in each file: who the member is. */
  readonly metadata: Uint8Array;
  readonly member: bigint;
  /** The last entry, or the last snapshot if that is newer. */
  readonly last: Position;
  readonly state: { readonly term: number; readonly vote: bigint; readonly commit: number };
  readonly changes: readonly MemberChange[];
  /** Who was a member at the last snapshot, as the kind of change that would add it. Empty before etcd 3.5. */
  readonly members: ReadonlyMap<bigint, number>;
  /** How many entries behind the given index may have written keys. */
  readonly writes: number;
  /** Whether `shutRequest` is the last entry. */
  readonly isShut: boolean;
  /** Whether an entry behind the given index ends the alarm of `shutRequest`. */
  readonly isDisarmed: boolean;
  /** Over all records. The next file begins with it. */
  readonly checksum: number;
  /** Where the last record ends. */
  readonly end: LogPlace & { readonly isTorn: boolean };
}

/** Raises the alarm that keeps clients out of the cluster. */
export const shutRequest = encodeMessage(
  [10, encodeMessage([1, 1], [2, BigInt(`0x${shutId}`)], [3, 2])],
  [100, encodeMessage([1, BigInt(`0x${shutId}`)])],
);

const endAlarm = 2;
/** A write to a disk is whole or missing for each sector. */
const sectorBytes = 512;
const fileName = /^([0-9a-f]{16})-[0-9a-f]{16}\.wal$/;

/** Throws `DamagedLog`. `applied`: the last entry that the member's database has. */
export async function readLog(folder: string, applied: number): Promise<EtcdLog> {
  const names = (await readdir(folder)).filter((name) => fileName.test(name)).sort();
  const reader = new LogReader(applied);
  let number: number | undefined;
  // The same memory for all files: they have 64 MB each, and new memory takes longer to get than to fill.
  let buffer = Buffer.alloc(0);
  for (const [at, name] of names.entries()) {
    const file = join(folder, name);
    const next = Number.parseInt(fileName.exec(name)![1]!, 16);
    if (number !== undefined && next !== number + 1)
      throw new DamagedLog({ file, at: 0 }, 'the file before it is missing');
    number = next;
    await using handle = await open(file);
    const { size } = await handle.stat();
    if (buffer.length < size) buffer = Buffer.allocUnsafeSlow(size + (size >>> 3));
    const { bytesRead } = await handle.read(buffer, 0, size, 0);
    if (bytesRead < size) throw new Error(`only ${bytesRead} of the ${size} bytes of ${file} could be read`);
    reader.read(file, buffer.subarray(0, size), at === names.length - 1);
  }
  return reader.end(folder);
}

/** Takes the files of a log in their order, and keeps none of their bytes. */
export class LogReader {
  readonly #applied: number;
  #metadata: Uint8Array | undefined;
  #last: Position = { index: 0, term: 0 };
  #state: EtcdLog['state'] = { term: 0, vote: 0n, commit: 0 };
  #changes: MemberChange[] = [];
  #writes: number[] = [];
  #disarms: number[] = [];
  #snapshots: (Position & Pick<EtcdLog, 'members'>)[] = [];
  /** The last entry before one that does not follow the entry before it. */
  #missing: (LogPlace & { readonly index: number }) | undefined;
  #isShut = false;
  #checksum = 0;
  #end: EtcdLog['end'] | undefined;

  constructor(applied: number) {
    this.#applied = applied;
  }

  read(file: string, bytes: Buffer, isLast: boolean): void {
    let at = 0;
    let isTorn = false;
    while (at < bytes.length) {
      const place = { file, at };
      const fail = (why: string, mayBeTorn: boolean): void => {
        if (!isLast || !mayBeTorn) throw new DamagedLog(place, why);
        isTorn = true;
      };
      const head = at + 8 <= bytes.length ? bytes.readBigUInt64LE(at) : undefined;
      // etcd allocates a file before it writes: zeros follow the last record.
      if (head === 0n) break;
      const length = Number((head ?? 0n) & 0xff_ffff_ffff_ffffn);
      const padding = head !== undefined && head >> 63n === 1n ? Number((head >> 56n) & 7n) : 0;
      const end = at + 8 + length + padding;
      if (head === undefined || end > bytes.length) {
        fail('the file ends within a record', true);
        break;
      }
      // etcd pads each record to a multiple of eight bytes.
      const found = end % 8 === 0 ? this.#recordIn(bytes.subarray(at + 8, at + 8 + length)) : undefined;
      if (found === undefined) {
        fail('the checksum of a record is wrong', hasEmptySector(bytes, at + 8, end));
        break;
      }
      this.#take(found, place);
      at = end;
    }
    this.#end = { file, at, isTorn };
  }

  /** Undefined unless its checksum fits. */
  #recordIn(bytes: Uint8Array): LogRecord | undefined {
    const reader = new BinaryReader(bytes);
    let found: LogRecord;
    try {
      found = LogRecord.decode(reader);
    } catch {
      return undefined;
    }
    // The decoder stops at a zero. A length that is too large would hide the records after it.
    if (reader.pos !== bytes.length) return undefined;
    const { kind, data, checksum } = found;
    if (kind === record.checksum) {
      // The first file that there is may follow others that are no longer needed.
      if (this.#end !== undefined && this.#checksum !== checksum) return undefined;
      this.#checksum = checksum;
      return found;
    }
    const next = crc32c(this.#checksum, data);
    if (next !== checksum) return undefined;
    this.#checksum = next;
    return found;
  }

  #take({ kind, data }: LogRecord, place: LogPlace): void {
    try {
      switch (kind) {
        case record.checksum:
          return;
        case record.metadata:
          if (this.#metadata !== undefined && !Buffer.from(data).equals(this.#metadata))
            throw new Error('it is of another member than the file before it');
          // A copy, so that the rest of the file need not stay in memory.
          this.#metadata = Uint8Array.from(data);
          return;
        case record.state: {
          const { term, vote, commit } = HardState.decode(data);
          this.#state = { term, vote: BigInt(vote), commit };
          return;
        }
        case record.snapshot:
          this.#takeSnapshot(data);
          return;
        case record.entry:
          this.#takeEntry(data, place);
          return;
        default:
          throw new Error(`a record has the unknown type ${kind}`);
      }
    } catch (error) {
      throw new DamagedLog(place, (error as Error).message);
    }
  }

  #takeSnapshot(data: Uint8Array): void {
    const { index, term, members } = LogSnapshot.decode(data);
    this.#snapshots.push({ index, term, members: members ? membersIn(members) : new Map() });
    // The leader has sent it.
    if (index > this.#last.index) this.#last = { index, term };
  }

  #takeEntry(data: Uint8Array, { file, at }: LogPlace): void {
    const { kind, term, index, content } = LogEntry.decode(data);
    if (index < 1) throw new Error('an entry has no index');
    if (index > this.#last.index + 1) this.#missing = { file, at, index: index - 1 };
    if (index <= this.#last.index) {
      // A leader of a later term has replaced all from there on.
      this.#changes = this.#changes.filter((each) => each.index < index);
      this.#writes = this.#writes.filter((each) => each < index);
      this.#disarms = this.#disarms.filter((each) => each < index);
    }
    this.#last = { index, term };
    this.#isShut = content.length === shutRequest.length && Buffer.compare(content, shutRequest) === 0;
    if (kind === entry.change) {
      const changed = ConfChange.decode(content);
      this.#changes.push({ index, kind: changed.kind, member: BigInt(changed.member) });
    } else if (index > this.#applied) {
      const { write, alarm } = WritingRequest.decode(content);
      if (write) this.#writes.push(index);
      if (alarm?.action === endAlarm && BigInt(alarm.member).toString(16) === shutId) this.#disarms.push(index);
    }
  }

  /** `folder` is named where the log has no file. */
  end(folder: string): EtcdLog {
    const end = this.#end;
    const metadata = this.#metadata;
    const last = this.#last;
    if (end === undefined || metadata === undefined)
      throw new DamagedLog({ file: end?.file ?? folder, at: 0 }, 'it has no first record');
    const snapshot = this.#snapshots.filter(({ index }) => index <= last.index).at(-1);
    if (this.#missing !== undefined && this.#missing.index > (snapshot?.index ?? 0))
      throw new DamagedLog(this.#missing, `the entries up to ${this.#missing.index} are missing`);
    const needed = Math.max(this.#state.commit, this.#applied);
    if (last.index < needed)
      throw new DamagedLog(end, `the log ends with entry ${last.index}, and the member had committed entry ${needed}`);
    const member = BigInt(LogOwner.decode(metadata).member);
    return {
      metadata,
      member,
      last,
      state: this.#state,
      changes: this.#changes,
      members: snapshot?.members ?? new Map(),
      writes: this.#writes.length,
      isShut: this.#isShut,
      isDisarmed: this.#disarms.length > 0,
      checksum: this.#checksum,
      end,
    };
  }
}

function membersIn({ voters, learners, outgoingVoters, nextLearners }: ConfState): Map<bigint, number> {
  const toEntries = (ids: readonly string[]) =>
    ids.map((id) => [BigInt(id), ids === learners ? change.addLearner : change.add] as const);
  return new Map([voters, learners, outgoingVoters, nextLearners].flatMap(toEntries));
}

/** Whether a sector of these bytes was never written. */
function hasEmptySector(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to;) {
    const end = Math.min(to, at - (at % sectorBytes) + sectorBytes);
    if (bytes.subarray(at, end).every((byte) => byte === 0)) return true;
    at = end;
  }
  return false;
}

/**
 * Who is a member after all entries, besides this one. `known`: the members in its database. Ids are never used twice.
 */
export function othersIn({ member, members, changes }: EtcdLog, known: readonly bigint[]): bigint[] {
  const others = new Set([...known, ...members.keys()]);
  for (const each of changes) {
    if (each.kind === change.remove) others.delete(each.member);
    else others.add(each.member);
  }
  others.delete(member);
  return [...others];
}
