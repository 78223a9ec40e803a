/** Encodes changes as the protocol's events, straight from the history, and once for all watchers that want the same. */

import { varintSize, writeVarint } from '../../../base/varint.ts';
import { eventTag } from '../../../etcd/watch-response.ts';
import { leaseSize, writeKey, writeLease } from '../../mvcc/encoding.ts';
import { recordBefore } from '../../mvcc/events.ts';
import type { Change } from '../../mvcc/history.ts';
import { noLease } from '../../mvcc/types.ts';

/** Which events a watcher wants. */
export interface WantedEvents {
  readonly puts: boolean;
  readonly deletes: boolean;
  /** Each key's state before the change, too. */
  readonly previous: boolean;
}

export interface Events {
  readonly count: number;
  /** Encoded as in an answer. */
  readonly bytes: Uint8Array;
}

/** Protobuf tags of mvccpb.KeyValue and mvccpb.Event. */
const tag = { key: 10, createRevision: 16, modRevision: 24, version: 32, value: 42, lease: 48 } as const;
const eventTags = { type: 8, record: 18, previous: 26 } as const;
const deletion = 1;

const sized = (bytes: number): number => 1 + varintSize(bytes) + bytes;

/** For a deletion, clients get the key and the revision, and nothing else. */
function recordSize(record: Change): number {
  const size = sized(record.key.length) + 1 + varintSize(record.modRevision);
  if (record.version === 0) return size;
  return (
    size +
    (1 + varintSize(record.createRevision)) +
    (1 + varintSize(record.version)) +
    (record.size === 0 ? 0 : sized(record.size)) +
    (record.lease === noLease ? 0 : 1 + leaseSize(record.lease))
  );
}

function writeNumber(bytes: Uint8Array, at: number, field: number, value: number): number {
  bytes[at] = field;
  return writeVarint(bytes, at + 1, value);
}

function writeRecord(bytes: Uint8Array, at: number, field: number, record: Change, size: number): number {
  at = writeNumber(bytes, at, field, size);
  at = writeNumber(bytes, at, tag.key, record.key.length);
  at = writeKey(bytes, at, record.key);
  if (record.version === 0) return writeNumber(bytes, at, tag.modRevision, record.modRevision);
  at = writeNumber(bytes, at, tag.createRevision, record.createRevision);
  at = writeNumber(bytes, at, tag.modRevision, record.modRevision);
  at = writeNumber(bytes, at, tag.version, record.version);
  if (record.size > 0) {
    at = writeNumber(bytes, at, tag.value, record.size);
    bytes.set(record.value, at);
    at += record.size;
  }
  if (record.lease === noLease) return at;
  bytes[at] = tag.lease;
  return writeLease(bytes, at + 1, record.lease);
}

interface Planned {
  readonly change: Change;
  readonly size: number;
  readonly before: Change | undefined;
  readonly beforeSize: number;
  readonly eventSize: number;
}

function plan(change: Change, wanted: WantedEvents, compactRevision: number): Planned {
  const before = wanted.previous ? recordBefore(change, compactRevision) : undefined;
  const size = recordSize(change);
  const beforeSize = before === undefined ? 0 : recordSize(before);
  const eventSize = (change.version === 0 ? 2 : 0) + sized(size) + (before === undefined ? 0 : sized(beforeSize));
  return { change, size, before, beforeSize, eventSize };
}

export function encodeEvents(changes: readonly Change[], wanted: WantedEvents, compactRevision: number): Events {
  const planned: Planned[] = [];
  let total = 0;
  for (const change of changes) {
    if (!(change.version === 0 ? wanted.deletes : wanted.puts)) continue;
    const one = plan(change, wanted, compactRevision);
    planned.push(one);
    total += sized(one.eventSize);
  }
  const bytes = new Uint8Array(total);
  let at = 0;
  for (const { change, size, before, beforeSize, eventSize } of planned) {
    at = writeNumber(bytes, at, eventTag, eventSize);
    if (change.version === 0) at = writeNumber(bytes, at, eventTags.type, deletion);
    at = writeRecord(bytes, at, eventTags.record, change, size);
    if (before !== undefined) at = writeRecord(bytes, at, eventTags.previous, before, beforeSize);
  }
  return { count: planned.length, bytes };
}

/** The changes in one range. */
export class RangeNews {
  readonly changes: Change[] = [];
  readonly #compactRevision: number;
  /** Events encoded so far, by what is wanted. */
  readonly #events: (Events | undefined)[] = [];

  constructor(compactRevision: number) {
    this.#compactRevision = compactRevision;
  }

  /** The events for a watcher that has been given everything before `next`. */
  eventsFrom(next: number, wanted: WantedEvents): Events {
    if (next > this.changes[0]!.modRevision) {
      const rest = this.changes.filter(({ modRevision }) => modRevision >= next);
      return encodeEvents(rest, wanted, this.#compactRevision);
    }
    const kind = (wanted.puts ? 1 : 0) + (wanted.deletes ? 2 : 0) + (wanted.previous ? 4 : 0);
    this.#events[kind] ??= encodeEvents(this.changes, wanted, this.#compactRevision);
    return this.#events[kind];
  }
}

/** The length of the event that begins at `at`, its own tag and length included. */
function eventLength(bytes: Uint8Array, at: number): number {
  let [length, end] = [0, at + 1];
  for (let factor = 1; ; factor *= 128) {
    const byte = bytes[end++]!;
    length += (byte & 127) * factor;
    if (byte < 128) return end + length - at;
  }
}

/**
 * Splits events that are larger than a message may be, for clients that can put them together again. Each part is smaller than `limit`, or a
 * single event.
 */
export function fragmentsOf(events: Events, limit: number): Events[] {
  const { bytes, count } = events;
  if (count < 2 || bytes.length < limit) return [events];
  const parts: Events[] = [];
  let [from, inside] = [0, 0];
  for (let at = 0; at < bytes.length; ) {
    const length = eventLength(bytes, at);
    if (inside > 0 && at + length - from >= limit) {
      parts.push({ count: inside, bytes: bytes.subarray(from, at) });
      [from, inside] = [at, 0];
    }
    inside++;
    at += length;
  }
  return [...parts, { count: inside, bytes: bytes.subarray(from) }];
}
