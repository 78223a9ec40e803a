/** Computes the hash of `digestKeys` from a file that holds a member's state, at its last revision. */
import { setImmediate } from 'node:timers/promises';
import type { Fingerprint } from '../../../base/fingerprint.ts';
import { KeyHash, type KeyRecord } from '../../format/key-hash.ts';
import { readWhole } from '../../format/read-whole.ts';
import { KeyOrder } from './key-order.ts';
import { KeySort, maxBytes, maxKeys } from './key-sort.ts';
import type { Positions } from './positions.ts';

/** How long this work may block the event loop at a time, in milliseconds. */
const turnMs = 20;
/** The smallest size of a record, with its key and header. */
const MIN_BYTES = 32;

/** One record in a buffer, in an engine's own form. The same object is used for all records. */
export interface DigestedRecord extends KeyRecord {
  readonly keyAt: number;
  readonly keyEnd: number;
  readonly valueAt: number;
  readonly valueEnd: number;
  read(buffer: Buffer, from: number, length: number): void;
}

/**
 * Reads every record of the file in the order of revisions. `add` gets the place of the key in the buffer, and the place of the record in
 * the file; the length is 0 for a record that deletes its key. Yields now and then.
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
}

export async function digestFile(
  { fd, sizeBytes }: { readonly fd: number; readonly sizeBytes: number },
  record: DigestedRecord,
  readRecords: ReadRecords,
  { folder, signal, live, onHashed }: DigestOptions,
): Promise<Omit<Fingerprint, 'revision'>> {
  const sort = new KeySort(Math.min(maxBytes, sizeBytes), Math.min(maxKeys, Math.ceil(sizeBytes / MIN_BYTES)));
  const order = await KeyOrder.open(folder, sort);
  let until = performance.now() + turnMs;
  const turn = async () => {
    await setImmediate();
    signal?.throwIfAborted();
    until = performance.now() + turnMs;
  };
  try {
    await inTurns(
      readRecords((...place) => order.add(...place)),
      signal,
    );
    const hash = new KeyHash();
    let hashedBytes = 0;
    let buffer = Buffer.allocUnsafeSlow(64 * 1024);
    for (const { position, length } of order.places()) {
      if (length === 0) continue;
      live?.add(position);
      if (length > buffer.length) buffer = Buffer.allocUnsafeSlow(2 * length);
      readWhole(fd, buffer.subarray(0, length), position);
      record.read(buffer, 0, length);
      hash.add(record, buffer.subarray(record.keyAt, record.keyEnd), buffer.subarray(record.valueAt, record.valueEnd));
      hashedBytes += length;
      onHashed?.(hashedBytes / sizeBytes);
      if (hash.keys % 64 === 0 && performance.now() > until) await turn();
    }
    return { keys: hash.keys, hash: hash.digest() };
  } finally {
    await order.close();
  }
}

/** Runs this work to its end, and lets other work run now and then. */
export async function inTurns(work: Iterable<void>, signal?: AbortSignal): Promise<void> {
  let until = performance.now() + turnMs;
  for (const _ of work) {
    if (performance.now() < until) continue;
    await setImmediate();
    signal?.throwIfAborted();
    until = performance.now() + turnMs;
  }
}
