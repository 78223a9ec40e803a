/**
 * Locks and elections are the same queue, as etcd's clients form it. Each client puts a key of its own below one name,
 * and attaches it to its lease. The client with the oldest key has the lock.
 */
import { EtcdError } from '../../../etcd/errors.ts';
import { Event_EventType, type KeyValue } from '../../../etcd/gen/kv.ts';
import {
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  DeleteRangeRequest,
  type DeleteRangeResponse,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RangeResponse,
  type RequestOp,
  type ResponseHeader,
  type TxnResponse,
  WatchCreateRequest,
} from '../../../etcd/gen/rpc.ts';
import { methods } from '../../../etcd/methods.ts';
import { withDefaults } from '../../../etcd/requests.ts';
import type { Caller } from '../../../etcd/routes.ts';
import { status } from '../../../etcd/status.ts';
import { type LeaseId, noLease } from '../../mvcc/types.ts';
import type { LocalClient } from './local-client.ts';

/** Lifetime in seconds of a lease that is granted to a caller without one. */
const sessionTtl = 60;

/** The end of the range of all keys that begin with the prefix, which ends in a slash. */
const endOf = (prefix: Buffer): Uint8Array => Buffer.concat([prefix.subarray(0, -1), Buffer.from('0')]);

/** Aborted when the caller does not wait any more. */
export function goneSignal(caller: Caller): AbortSignal {
  const gone = new AbortController();
  caller.onGone(() => gone.abort());
  return gone.signal;
}

/**
 * Gives errors the status UNKNOWN, as in etcd: there, the service is a client of its own server, and loses the status
 * on the way. A learner refuses before that.
 */
export async function asUnknown<T>(answer: Promise<T>): Promise<T> {
  try {
    return await answer;
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code === 'ETCD_NOT_SUPPORTED_FOR_LEARNER') throw error;
    throw new EtcdError(error.code, status.UNKNOWN, error.message);
  }
}

/** A place in the queue. */
export interface QueuePlace {
  readonly key: Uint8Array;
  /** Revision at which the key was created. */
  readonly since: number;
}

/** What one caller does in one queue. All methods reject with an `EtcdError`. */
export class Queue {
  readonly #client: LocalClient;
  readonly #caller: Caller;
  /** All keys of the queue begin with it. */
  readonly prefix: Buffer;

  constructor(client: LocalClient, caller: Caller, name: Uint8Array) {
    this.#client = client;
    this.#caller = caller;
    this.prefix = Buffer.concat([name, Buffer.from('/')]);
  }

  /** The caller's lease, or a new one. */
  async lease(given: LeaseId): Promise<LeaseId> {
    if (given !== noLease) return given;
    return (await this.#client.call(methods.leaseGrant, { ID: noLease, TTL: sessionTtl }, this.#caller)).ID;
  }

  keyOf(lease: LeaseId): Uint8Array {
    return Buffer.concat([this.prefix, Buffer.from(BigInt(lease).toString(16))]);
  }

  /** Performs `success` if the key was created at the revision `since` (0: it does not exist), otherwise `failure`. */
  when(
    { key, since }: QueuePlace,
    success: readonly RequestOp[],
    failure: readonly RequestOp[] = [],
  ): Promise<TxnResponse> {
    const compare = withDefaults(Compare, {
      key,
      target: Compare_CompareTarget.CREATE,
      result: Compare_CompareResult.EQUAL,
      targetUnion: { $case: 'createRevision', value: since },
    });
    const request = { compare: [compare], success: [...success], failure: [...failure] };
    return this.#client.call(methods.txn, request, this.#caller);
  }

  /** All keys of the queue. */
  get all(): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
    return { key: this.prefix, rangeEnd: endOf(this.prefix) };
  }

  /** The oldest key of the queue. */
  get firstOf(): Partial<RangeRequest> {
    return {
      ...this.all,
      limit: 1,
      sortOrder: RangeRequest_SortOrder.ASCEND,
      sortTarget: RangeRequest_SortTarget.CREATE,
    };
  }

  read(request: Partial<RangeRequest>): Promise<RangeResponse> {
    return this.#client.call(methods.range, withDefaults(RangeRequest, request), this.#caller);
  }

  remove(key: Uint8Array): Promise<DeleteRangeResponse> {
    return this.#client.call(methods.deleteRange, withDefaults(DeleteRangeRequest, { key }), this.#caller);
  }

  /**
   * Waits until there is no older key. Watches only the newest of them, so that each deleted key wakes only one caller.
   */
  async wait(since: number, gone: AbortSignal): Promise<void> {
    const older = {
      ...this.firstOf,
      sortOrder: RangeRequest_SortOrder.DESCEND,
      maxCreateRevision: since - 1,
    };
    for (;;) {
      const { header, kvs } = await this.read(older);
      if (kvs.length === 0) return;
      await this.#deleted(kvs[0]!.key, header!.revision, gone);
    }
  }

  /** Returns early if the watch ends before the key is deleted: the caller then looks again. */
  async #deleted(key: Uint8Array, from: number, gone: AbortSignal): Promise<void> {
    for await (const { type } of this.changes({ key, startRevision: from }, gone)) {
      if (type === Event_EventType.DELETE) return;
    }
    if (gone.aborted) throw new EtcdError('ETCD_CANCELLED', status.CANCELLED, 'context canceled');
  }

  /** Every change, with the header that it came with, until `gone` is aborted or the watch ends. */
  async *changes(
    create: Partial<WatchCreateRequest>,
    gone: AbortSignal,
  ): AsyncGenerator<{ readonly header: ResponseHeader; readonly type: Event_EventType; readonly kv: KeyValue }, void> {
    const request = withDefaults(WatchCreateRequest, create);
    for await (const { header, events, canceled } of this.#client.watch(request, this.#caller, gone)) {
      if (canceled) return;
      for (const { type, kv } of events) yield { header: header!, type, kv: kv! };
    }
  }
}
