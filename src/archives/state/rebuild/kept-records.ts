/**
 * Finds the records that a moment needs, in bounded memory. Most changes of a busy cluster are replaced by later ones,
 * and together they can be many times its quota.
 */
import type { ChangeEntry } from '../../changes/change-entries.ts';
import { RecordView } from '../../format/etcd/record-view.ts';
import { headBytes } from '../../format/key-hash.ts';
import { type DigestedRecord, runYielding } from '../digest/digest-file.ts';
import { KeyOrder } from '../digest/key-order.ts';
import { KeySort, maxBytes, maxKeys } from '../digest/key-sort.ts';
import { Positions } from '../digest/positions.ts';
import type { RecordListOptions } from '../record-list.ts';
import type { OnChange } from '../state-history.ts';

export type Keeping =
  /**
   * The state ends at the moment, and is compacted there. Members can start with it. If its file stays below
   * `compactAbove` bytes, it keeps a short history: members compact that anyway.
   */
  | { readonly what: 'keys'; readonly compactAbove?: number | undefined }
  /**
   * Of the changes up to the moment, also deletions and the values before them stay. So do all later changes. Such a
   * state is only for reading: its keys are wrong between the snapshot and the moment. `onlyKey`: no other key matters.
   */
  | { readonly what: 'deletions'; readonly isTerminating: (value: Buffer) => boolean; readonly onlyKey?: Buffer };

/** Each takes the number of a record, counted from 0 in the order of revisions. */
export interface KeptRecords {
  readonly inState: (number: number) => boolean;
  readonly inChanges: (number: number) => boolean;
  /** For `keys`. */
  readonly amounts: Readonly<Record<'state' | 'changes' | 'kept', Amount>>;
  /** For `keys`, unless there are too many records. */
  readonly ranks?: KeyRanks | undefined;
}

interface Amount {
  records: number;
  /** As `KeyHash` counts them. A record takes about as much in etcd's form, and less in ours. */
  bytes: number;
}

/** The order of the live keys of a state. */
export interface KeyRanks {
  /** By the number of a record. -1: it is not live. */
  readonly byNumber: Int32Array;
  /** By rank: the bytes that `KeyHash` hashes. */
  readonly lengths: Uint32Array;
  /** The same for all records together, live or not. */
  readonly sizeBytes: number;
}

/** Their ranks take 32 MiB. */
const MAX_RANKED = 4 << 20;
/** Until they have compacted, members need disk for each byte and memory for each record. */
const MAX_OVER_LIVE = 1.5;

/** A compaction reads the file three times, and writes it twice. */
export function needsCompaction(
  { state, changes, kept }: KeptRecords['amounts'],
  fileBytes: number,
  compactAbove = 0,
): boolean {
  const isLong = (of: keyof Amount) => state[of] + changes[of] > MAX_OVER_LIVE * kept[of];
  // etcd's pages may be half empty.
  return fileBytes + 2 * changes.bytes > compactAbove || isLong('bytes') || isLong('records');
}

/** Each record gets a name, and the last record of each name stays. */
export class RecordChooser implements AsyncDisposable {
  readonly #order: KeyOrder;
  readonly #keeping: Keeping;
  #count = 0;
  readonly #state: Amount = { records: 0, bytes: 0 };
  readonly #changes: Amount = { records: 0, bytes: 0 };

  private constructor(order: KeyOrder, keeping: Keeping) {
    this.#order = order;
    this.#keeping = keeping;
  }

  static async open(keeping: Keeping, { folder }: RecordListOptions): Promise<RecordChooser> {
    return new RecordChooser(await KeyOrder.open(folder, new KeySort(maxBytes, maxKeys)), keeping);
  }

  /** Takes the records of the snapshot. */
  readonly note: OnChange = (buffer, record, _revision, isDeletion) => {
    if (this.#keeping.what === 'keys') this.#addKey(this.#state, buffer, record, this.#count++, isDeletion);
  };

  async choose(
    changes: AsyncIterable<Iterable<ChangeEntry>> | readonly never[],
    moment: number,
    signal?: AbortSignal,
  ): Promise<KeptRecords> {
    const order = this.#order;
    const inState = this.#count;
    const fields = new RecordView();
    for await (const piece of changes)
      for (const change of piece) if (change.revision <= moment) this.#add(change, fields);
    const kept = new Positions(this.#count, 1);
    const amounts = { state: this.#state, changes: this.#changes, kept: { records: 0, bytes: 0 } };
    const isRanked = this.#keeping.what === 'keys' && this.#count <= MAX_RANKED;
    const byNumber = new Int32Array(isRanked ? this.#count : 0).fill(-1);
    const lengths = new Uint32Array(byNumber.length);
    const keep = (number: number, length: number) => {
      const rank = amounts.kept.records++;
      amounts.kept.bytes += length;
      kept.add(number);
      if (!isRanked) return;
      byNumber[number] = rank;
      lengths[rank] = length;
    };
    function* mark(): Generator<void> {
      for (const { position, length } of order.places()) yield length > 0 ? keep(position, length) : undefined;
    }
    await runYielding(mark(), signal);
    // The last change stays even if it is a deletion, since etcd takes its revision from that record.
    const last = this.#count - inState - 1;
    const sizeBytes = amounts.state.bytes + amounts.changes.bytes;
    return {
      amounts,
      ranks: isRanked ? { byNumber, lengths: lengths.subarray(0, amounts.kept.records), sizeBytes } : undefined,
      inState: (number) => kept.has(number),
      inChanges: (number) => number >= last || kept.has(inState + number),
    };
  }

  #add({ record, isDeletion }: ChangeEntry, fields: RecordView): void {
    const keeping = this.#keeping;
    const number = this.#count++;
    fields.read(record, 0, record.length);
    const { keyAt, keyEnd, valueAt, valueEnd, createRevision } = fields;
    if (keeping.what === 'keys') {
      this.#addKey(this.#changes, record, fields, number, isDeletion);
      return;
    }
    if (keeping.onlyKey && keeping.onlyKey.compare(record, keyAt, keyEnd) !== 0) return;
    const stays = isDeletion || keeping.isTerminating(record.subarray(valueAt, valueEnd));
    const name = Buffer.from(
      stays ? `${number}` : `${createRevision} ${record.toString('latin1', keyAt, keyEnd)}`,
      'latin1',
    );
    this.#order.add(name, 0, name.length, number, 1);
  }

  #addKey(to: Amount, buffer: Buffer, record: DigestedRecord, number: number, isDeletion: boolean): void {
    const { keyAt, keyEnd, valueAt, valueEnd } = record;
    const bytes = headBytes + keyEnd - keyAt + valueEnd - valueAt;
    to.records++;
    to.bytes += bytes;
    this.#order.add(buffer, keyAt, keyEnd, number, isDeletion ? 0 : bytes);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#order.close();
  }
}
