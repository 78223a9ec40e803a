/**
 * Encodes changes as the protocol's events, straight from the history, and once for all watchers that want the same.
 */

import { eventTag } from '../../../etcd/watch-response.ts';
import { recordBefore } from '../../mvcc/events.ts';
import type { Change } from '../../mvcc/history.ts';
import { ValueCopier } from '../../mvcc/value-copier.ts';
import { fieldLength, recordSize, sized, writeNumber, writeRecord } from '../answers/record-encoding.ts';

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
  /** Values are still being read from the disk: `bytes` may be sent only when this has resolved. */
  readonly filling?: Promise<void> | undefined;
}

/** Protobuf tags of mvccpb.Event. */
const eventTags = { type: 8, record: 18, previous: 26 } as const;
const deletion = 1;

interface Planned {
  readonly change: Change;
  readonly before: Change | undefined;
  readonly eventSize: number;
}

function plan(change: Change, wanted: WantedEvents, compactRevision: number): Planned {
  const before = wanted.previous ? recordBefore(change, compactRevision) : undefined;
  const size = recordSize(change);
  const beforeSize = before === undefined ? 0 : recordSize(before);
  const eventSize = (change.version === 0 ? 2 : 0) + sized(size) + (before === undefined ? 0 : sized(beforeSize));
  return { change, before, eventSize };
}

export function encodeEvents(changes: readonly Change[], wanted: WantedEvents, compactRevision: number): Events {
  const planned: Planned[] = [];
  let total = 0;
  for (const change of changes) {
    if (!(change.version === 0 ? wanted.deletes : wanted.puts)) continue;
    const other = plan(change, wanted, compactRevision);
    planned.push(other);
    total += sized(other.eventSize);
  }
  const bytes = new Uint8Array(total);
  const values = new ValueCopier(bytes);
  let at = 0;
  for (const { change, before, eventSize } of planned) {
    at = writeNumber(bytes, at, eventTag, eventSize);
    if (change.version === 0) at = writeNumber(bytes, at, eventTags.type, deletion);
    at = writeRecord(bytes, at, eventTags.record, change, values);
    if (before !== undefined) at = writeRecord(bytes, at, eventTags.previous, before, values);
  }
  return { count: planned.length, bytes, filling: values.finish() };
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

/**
 * Splits events that are larger than a message may be, for clients that can put them together again. Each part is
 * smaller than `limit`, or a single event.
 */
export function fragmentsOf(events: Events, limit: number): Events[] {
  const { bytes, count } = events;
  if (count < 2 || bytes.length < limit) return [events];
  const parts: Events[] = [];
  let from = 0;
  let inside = 0;
  for (let at = 0; at < bytes.length;) {
    const length = fieldLength(bytes, at);
    if (inside > 0 && at + length - from >= limit) {
      parts.push({ count: inside, bytes: bytes.subarray(from, at) });
      [from, inside] = [at, 0];
    }
    inside++;
    at += length;
  }
  return [...parts, { count: inside, bytes: bytes.subarray(from) }];
}
