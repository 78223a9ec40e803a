/** One watch as a client reads it. Records stay as the server encoded them. */
import { BinaryReader } from '@bufbuild/protobuf/wire';
import type { Client, Metadata, StatusObject } from '@grpc/grpc-js';
import { asBuffer } from './as-buffer.ts';
import { toEtcdError } from './call-errors.ts';
import { codeOfMessage, EtcdError, etcdError } from './errors.ts';
import { Event_EventType } from './gen/kv.ts';
import { type WatchCreateRequest, WatchResponse } from './gen/rpc.ts';
import { methods } from './methods.ts';
import { status } from './status.ts';

export interface EncodedEvent {
  readonly isDeletion: boolean;
  /** An `mvccpb.KeyValue`. */
  readonly record: Buffer;
}

export interface EncodedWatchResponse extends Omit<WatchResponse, 'events'> {
  readonly events: readonly EncodedEvent[];
  /** The answer has more than `MAX_EVENTS`, and the others are left out. */
  readonly isCut: boolean;
}

export interface WatchCall {
  /** The server sends little more than was asked for in this way. Rejects when the call has ended. */
  next(): Promise<EncodedWatchResponse>;
  /** Idempotent. */
  close(): void;
}

interface WatchCallOptions {
  readonly deadlineMs: number;
  readonly metadata: Metadata;
  readonly signal: AbortSignal | undefined;
}

/** With what is made of it, each event takes about 330 bytes of memory besides its record. */
export const MAX_EVENTS = 750_000;

const fields = { events: 11, type: 1, record: 2 } as const;

/** Throws if the message is damaged. */
export function decodeWatchResponse(message: Uint8Array): EncodedWatchResponse {
  const reader = new BinaryReader(message);
  const events: EncodedEvent[] = [];
  const others: Uint8Array[] = [];
  let isCut = false;
  while (reader.pos < reader.len) {
    const from = reader.pos;
    const [field, type] = reader.tag();
    if (field === fields.events && events.length < MAX_EVENTS) {
      events.push(decodeEvent(reader));
      continue;
    }
    reader.skip(type, field);
    if (field === fields.events) isCut = true;
    else others.push(message.subarray(from, reader.pos));
  }
  return { ...WatchResponse.decode(Buffer.concat(others)), events, isCut };
}

function decodeEvent(reader: BinaryReader): EncodedEvent {
  const end = reader.uint32() + reader.pos;
  let isDeletion = false;
  let record: Uint8Array | undefined;
  while (reader.pos < end) {
    const [field, type] = reader.tag();
    if (field === fields.type) isDeletion = reader.int32() === Event_EventType.DELETE;
    else if (field === fields.record) record = reader.bytes();
    else reader.skip(type, field);
  }
  if (record === undefined || reader.pos !== end) throw new RangeError('an event is damaged');
  return { isDeletion, record: asBuffer(record) };
}

/** Resolves when the server has created the watch. `deadlineMs` limits only that. */
export async function openWatch(
  endpoint: string,
  client: Client,
  request: WatchCreateRequest,
  { deadlineMs, metadata, signal }: WatchCallOptions,
): Promise<WatchCall> {
  // The library's streams read sixteen messages ahead, and each may have 64 MiB. Its plain calls read one when they are
  // told to.
  const call = client.getChannel().createCall(methods.watch.path, Number.POSITIVE_INFINITY, null, null, null);
  let waiting: PromiseWithResolvers<Buffer> | undefined;
  let ended: EtcdError | undefined;
  call.start(metadata, {
    onReceiveMetadata: () => {},
    onReceiveMessage: (message: Buffer) => waiting?.resolve(message),
    onReceiveStatus: (received) => {
      signal?.removeEventListener('abort', watch.close);
      ended = explainEnd(received, endpoint);
      waiting?.reject(ended);
    },
  });
  call.sendMessageWithContext(
    {},
    methods.watch.requestSerialize({ requestUnion: { $case: 'createRequest', value: request } }),
  );
  const watch: WatchCall = {
    async next() {
      if (ended) throw ended;
      waiting = Promise.withResolvers();
      call.startRead();
      const response = decodeWatchResponse(await waiting.promise);
      waiting = undefined;
      if (response.canceled && response.compactRevision === 0) throw explainRefusal(response.cancelReason, endpoint);
      return response;
    },
    close: () => call.cancelWithStatus(status.CANCELLED, 'Cancelled on client'),
  };
  signal?.addEventListener('abort', watch.close);
  const timer = setTimeout(() => call.cancelWithStatus(status.DEADLINE_EXCEEDED, 'Deadline exceeded'), deadlineMs);
  try {
    await watch.next();
    return watch;
  } catch (error) {
    watch.close();
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

function explainEnd(received: StatusObject, endpoint: string): EtcdError {
  if (received.code === status.OK) return etcdError('ETCD_STOPPED');
  return toEtcdError(Object.assign(new Error(received.details), received), endpoint);
}

/**
 * etcd puts gRPC's text of an error into the reason: `rpc error: code = PermissionDenied desc = etcdserver: permission
 * denied`.
 */
function explainRefusal(reason: string, endpoint: string): EtcdError {
  const code = codeOfMessage(reason.replace(/^rpc error: code = \w+ desc = /, ''));
  return code === undefined
    ? new EtcdError('ETCD_OTHER', status.UNKNOWN, `${endpoint}: the watch was ended: ${reason}`)
    : etcdError(code);
}
