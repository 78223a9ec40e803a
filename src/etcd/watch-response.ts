/**
 * Encodes answers to watchers. The events are encoded once for all watchers: only the header and the watch id differ.
 */
import { writeVarint } from '../base/varint.ts';
import { asBuffer } from './as-buffer.ts';
import { type WatchRequest, WatchResponse } from './gen/rpc.ts';
import { methods } from './methods.ts';
import { encodeHeader, longestVarint } from './response-encoding.ts';
import type { StreamMethod } from './routes.ts';

export interface WatchAnswer extends Omit<WatchResponse, 'events'> {
  /** Already encoded, as the last field of the answer. */
  readonly events: Uint8Array;
}

/** Tag of `WatchResponse.events`. */
export const eventTag = 90;
const watchIdTag = 16;

export function encodeWatchAnswer(answer: WatchAnswer): Buffer {
  const { header, watchId, created, canceled, fragment, events } = answer;
  const id = Number(watchId);
  const isPlain = id >= 0 && Number.isSafeInteger(id) && !created && !canceled && !fragment;
  const encoded = isPlain ? encodeHeader(header, 1 + longestVarint + events.length) : undefined;
  if (encoded === undefined) return Buffer.concat([WatchResponse.encode({ ...answer, events: [] }).finish(), events]);
  const { bytes } = encoded;
  let at = encoded.end;
  if (id > 0) {
    bytes[at++] = watchIdTag;
    at = writeVarint(bytes, at, id);
  }
  bytes.set(events, at);
  return bytes.subarray(0, at + events.length);
}

/** Longer events are sent without a copy. For shorter ones, a second part costs more. */
const MAX_COPIED_BYTES = 16_384;

function splitWatchAnswer(answer: WatchAnswer): [Buffer, ...Buffer[]] {
  const { events } = answer;
  if (events.length <= MAX_COPIED_BYTES) return [encodeWatchAnswer(answer)];
  return [encodeWatchAnswer({ ...answer, events: events.subarray(0, 0) }), asBuffer(events)];
}

/** The method as a server answers it. */
export const servedWatch: StreamMethod<WatchRequest, WatchAnswer> = {
  ...methods.watch,
  responseSerialize: encodeWatchAnswer,
  responseParts: splitWatchAnswer,
  responseDeserialize: (bytes) => ({ ...WatchResponse.decode(bytes), events: new Uint8Array(0) }),
};
