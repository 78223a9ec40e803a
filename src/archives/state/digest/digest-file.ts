/** Computes the hash of `digestKeys` from a file that holds a member's state, at its last revision. */
import { setImmediate } from 'node:timers/promises';
import type { Fingerprint } from '../../../base/fingerprint.ts';
import { KeyHash, type KeyRecord } from '../../format/key-hash.ts';
import { readWhole } from '../../format/read-whole.ts';
import { RecordList } from '../record-list.ts';
import { KeyOrder } from './key-order.ts';
import { KeySort, maxBytes, maxKeys } from './key-sort.ts';
import type { Positions } from './positions.ts';
import { findSortBuffer } from './sort-buffer.ts';

/** How long this work may block the event loop at a time, in milliseconds. */
const turnMs = 20;
/** The smallest size of a record, with its key and header. */
const MIN_BYTES = 32;
/** Their list takes 20 MiB. */
const MAX_SORTED_RECORDS = 1 << 20;

/** One record in a buffer, in an engine's own form. The same object is used for all records. */
export interface DigestedRecord extends KeyRecord {
  readonly keyAt: number;
  readonly keyEnd: number;
  readonly valueAt: number;
  readonly valueEnd: number;
  read(buffer: Buffer, from: number, length: number): void;
}

/**
 * Reads every record of the file in the order of revisions. `add` gets the place of the key in the buffer, and the
 * place of the record in the file; the length is 0 for a record that deletes its key. Yields now and then.
 */
export type ReadRecords = (
  add: (buffer: Buffer, keyAt: number, keyEnd: number, position: number, length: number) => void,
) => Generator<void, void, undefined>;

export interface DigestOptions {
  /** For temporary files. */
  readonly folder: string;
  readonly signal?: AbortSignal | undefined;
  /** Gets the places of the records of all live keys. */
  readonly live?: Positions | undefined;
  /** Gets the share of the file that is hashed. It stays below 1, since only live keys are. */
  readonly onHashed?: (share: number) => void;
  /** Gets the number of keys with a lease, which is no part of the fingerprint. */
  readonly onLeased?: (keys: number) => void;
  /** Default: see `findSortBuffer`. */
  readonly sortBufferBytes?: number;
}

export async function digestFile(
  { fd, sizeBytes }: { readonly fd: number; readonly sizeBytes: number },
  record: DigestedRecord,
  readRecords: ReadRecords,
  options: DigestOptions,
): Promise<Omit<Fingerprint, 'revision'>> {
  const { folder, signal, live, onHashed } = options;
  const sort = new KeySort(Math.min(maxBytes, sizeBytes), Math.min(maxKeys, Math.ceil(sizeBytes / MIN_BYTES)));
  const order = await KeyOrder.open(folder, sort);
  let until = performance.now() + turnMs;
  const turn = async () => {
    await setImmediate();
    signal?.throwIfAborted();
    until = performance.now() + turnMs;
  };
  // The work has three passes: for the keys, to read the records, and to hash them.
  const passed = { keys: 0, read: 0, hashed: 0 };
  const report = () => onHashed?.((passed.keys + passed.read + passed.hashed) / 3 / sizeBytes);
  const hash = new KeyHash();
  const add = (bytes: Buffer) => {
    record.read(bytes, 0, bytes.length);
    hash.add(record, bytes.subarray(record.keyAt, record.keyEnd), bytes.subarray(record.valueAt, record.valueEnd));
    passed.hashed += bytes.length;
  };
  const addSorted = async (list: RecordList) => {
    const onDealt = (bytes: number) => {
      passed.read = passed.hashed + bytes;
      report();
    };
    for await (const batch of list.readFrom(fd, options, onDealt)) {
      batch.forEach(add);
      report();
      if (performance.now() > until) await turn();
    }
  };
  try {
    const reading = readRecords((buffer, keyAt, keyEnd, position, length) => {
      order.add(buffer, keyAt, keyEnd, position, length);
      passed.keys += length;
      report();
    });
    await runYielding(reading, signal);
    const bufferBytes = options.sortBufferBytes ?? findSortBuffer(sizeBytes, folder);
    let list = new RecordList();
    let buffer = Buffer.allocUnsafeSlow(64 * 1024);
    let count = 0;
    for (const { position, length } of order.places()) {
      if (++count % 64 === 0 && performance.now() > until) await turn();
      if (length === 0) continue;
      live?.add(position);
      if (bufferBytes === 0) {
        if (length > buffer.length) buffer = Buffer.allocUnsafeSlow(2 * length);
        add(readWhole(fd, buffer.subarray(0, length), position));
        passed.read += length;
        report();
        continue;
      }
      list.add(position, length);
      if (list.sizeBytes < bufferBytes && list.count < MAX_SORTED_RECORDS) continue;
      await addSorted(list);
      list = new RecordList();
    }
    await addSorted(list);
    options.onLeased?.(hash.leasedKeys);
    return { keys: hash.keys, hash: hash.digest() };
  } finally {
    await order.close();
  }
}

/** Runs this work to its end, and lets other work run now and then. */
export async function runYielding(work: Iterable<void>, signal?: AbortSignal): Promise<void> {
  let until = performance.now() + turnMs;
  for (const _ of work) {
    if (performance.now() < until) continue;
    await setImmediate();
    signal?.throwIfAborted();
    until = performance.now() + turnMs;
  }
}
