/**
 * Makes answers that are large, or that wait for the disk, between other work. The message is laid out first, and its
 * values are read straight into it. So they are in memory only once.
 */

import { turn } from '../../../base/turn.ts';
import {
  DeleteRangeResponse,
  PutResponse,
  RangeResponse,
  type ResponseHeader,
  TxnResponse,
} from '../../../etcd/gen/rpc.ts';
import { type Caller, EncodedResponse } from '../../../etcd/routes.ts';
import type { KeyRecord, Result } from '../../mvcc/types.ts';
import { MAX_QUICK_BYTES, ValueCopier } from '../../mvcc/value-copier.ts';
import { innerHeader } from '../../state/kv-messages.ts';
import { type AnswerMemory, expectWaiting } from './answer-memory.ts';
import { hasValue, recordSize, sized, writeNumber, writeRecord } from './record-encoding.ts';

/** About a millisecond of work. */
const RECORDS_PER_TURN = 2_048;
const BYTES_PER_TURN = 1 << 20;
/** The records of one part fit into the processor's cache. */
const RECORDS_PER_PART = 256;
/** A part that is written early has no reservation yet. So it may take only about the memory of its records. */
const MAX_EARLY_BYTES = 128 * RECORDS_PER_PART;

const recordTags = { range: 18, put: 18, delete: 26 } as const;
const responsesTag = 26;
const responseTags = { range: 10, put: 18, delete: 26, txn: 34 } as const;

/** A stretch of a message: finished bytes, or records under one tag. */
type Part = Uint8Array | RecordsPart;

interface RecordsPart {
  readonly tag: number;
  readonly records: readonly KeyRecord[];
  readonly keysOnly: boolean;
  readonly length: number;
}

const isKeysOnly = (result: Result): boolean => result.kind === 'range' && result.keysOnly;

function listRecords(result: Exclude<Result, { kind: 'txn' }>): readonly KeyRecord[] {
  if (result.kind === 'put') return result.previous === undefined ? [] : [result.previous];
  return result.kind === 'range' ? result.records : result.previous;
}

/**
 * Whether the answer can be made at once: it is small, and takes at most one short read from a disk that is not slow.
 */
export function isQuick(result: Result, spent = { records: 0, bytes: 0, reads: 0 }): boolean {
  if (result.kind === 'txn') return result.results.every((inner) => isQuick(inner, spent));
  for (const record of listRecords(result)) {
    if (++spent.records > RECORDS_PER_TURN) return false;
    if (isKeysOnly(result) || !hasValue(record)) continue;
    spent.bytes += record.size;
    const { stored } = record.slab;
    if (stored && (++spent.reads > 1 || record.size > MAX_QUICK_BYTES || stored.isSlow)) return false;
  }
  return spent.bytes <= BYTES_PER_TURN;
}

const sumLengths = (parts: readonly Part[]): number => parts.reduce((sum, { length }) => sum + length, 0);

/** The tag and the length of a field. */
export function encodeFieldHead(tag: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(sized(length) - length);
  writeNumber(bytes, 0, tag, length);
  return bytes;
}

const nest = (tag: number, parts: readonly Part[]): Part[] => [encodeFieldHead(tag, sumLengths(parts)), ...parts];

async function pause(caller: Caller): Promise<void> {
  await turn();
  expectWaiting(caller);
}

/**
 * Fetching records from all over the heap costs more than encoding them. So short keys without values are written at
 * once, while their records are in the processor's cache.
 */
async function layOutRecords(result: Exclude<Result, { kind: 'txn' }>, caller: Caller): Promise<Part[]> {
  const all = listRecords(result);
  const tag = recordTags[result.kind];
  const keysOnly = isKeysOnly(result);
  const parts: Part[] = [];
  for (let from = 0; from < all.length; from += RECORDS_PER_PART) {
    if (from > 0 && from % RECORDS_PER_TURN === 0) await pause(caller);
    const records = all.slice(from, from + RECORDS_PER_PART);
    const length = records.reduce((sum, record) => sum + sized(recordSize(record, keysOnly)), 0);
    if (keysOnly && length <= MAX_EARLY_BYTES) {
      const bytes = Buffer.allocUnsafe(length);
      let at = 0;
      for (const record of records) at = writeRecord(bytes, at, tag, record, undefined);
      parts.push(bytes);
    } else parts.push({ tag, records, keysOnly, length });
  }
  return parts;
}

async function layOut(header: ResponseHeader | undefined, result: Result, caller: Caller): Promise<Part[]> {
  if (result.kind === 'txn') {
    const parts: Part[][] = [[TxnResponse.encode({ header, succeeded: result.succeeded, responses: [] }).finish()]];
    for (const inner of result.results)
      parts.push(
        nest(responsesTag, nest(responseTags[inner.kind], await layOut(innerHeader(inner.revision), inner, caller))),
      );
    return parts.flat();
  }
  const records = await layOutRecords(result, caller);
  switch (result.kind) {
    case 'put':
      return [PutResponse.encode({ header, prevKv: undefined }).finish(), ...records];
    case 'delete':
      return [DeleteRangeResponse.encode({ header, deleted: result.deleted, prevKvs: [] }).finish(), ...records];
    case 'range':
      return [encodeRangeFields(header), ...records, encodeRangeFields(undefined, result.more, result.count)];
  }
}

/** The fields of a range's answer beside its records. */
export const encodeRangeFields = (header: ResponseHeader | undefined, more = false, count = 0): Uint8Array =>
  RangeResponse.encode({ header, kvs: [], more, count }).finish();

async function fill(bytes: Buffer, parts: readonly Part[], caller: Caller): Promise<void> {
  const values = new ValueCopier(bytes);
  let at = 0;
  let count = 0;
  let pausedAt = 0;
  const endTurn = () => {
    [count, pausedAt] = [0, at];
    return pause(caller);
  };
  for (const part of parts) {
    if (!('records' in part)) {
      bytes.set(part, at);
      at += part.length;
      if (at - pausedAt >= BYTES_PER_TURN) await endTurn();
      continue;
    }
    for (const record of part.records) {
      at = writeRecord(bytes, at, part.tag, record, part.keysOnly ? undefined : values);
      if (++count >= RECORDS_PER_TURN || at - pausedAt >= BYTES_PER_TURN) await endTurn();
    }
  }
  await values.finish(() => expectWaiting(caller));
}

/** The records of `result` never change, so the answer is that of its revision, however long this takes. */
export async function encodeAnswer(
  header: ResponseHeader | undefined,
  result: Result,
  caller: Caller,
  memory: AnswerMemory,
): Promise<EncodedResponse> {
  const parts = await layOut(header, result, caller);
  const length = sumLengths(parts);
  const reservation = await memory.reserve(length, caller);
  try {
    const bytes = Buffer.allocUnsafe(length);
    await fill(bytes, parts, caller);
    reservation.onMade();
    return new EncodedResponse(bytes, reservation.release);
  } catch (error) {
    reservation.release();
    throw error;
  }
}
