/** Encodes answers to watchers. The events are encoded once for all watchers: only the header and the watch id differ. */
import type { MethodDefinition } from '@grpc/grpc-js';
import { writeVarint } from '../base/varint.ts';
import { type WatchRequest, WatchResponse } from './gen/rpc.ts';
import { methods } from './methods.ts';
import { encodeHeader, longestVarint } from './response-encoding.ts';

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

/** The method as a server answers it. */
export const servedWatch: MethodDefinition<WatchRequest, WatchAnswer> = {
  ...methods.watch,
  responseSerialize: encodeWatchAnswer,
  responseDeserialize: (bytes) => ({ ...WatchResponse.decode(bytes), events: new Uint8Array(0) }),
};
