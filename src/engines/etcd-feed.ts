/**
 * `ChangeFeed` of a member that speaks etcd's protocol. It has connections of its own: after a failure, the next feed
 * begins afresh.
 */
import { EngineError } from '../base/engine-error.ts';
import { asBuffer } from '../etcd/as-buffer.ts';
import type { EtcdCallOptions, EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import { KeyValue } from '../etcd/gen/kv.ts';
import { hexId, lastingWatchId } from '../etcd/ids.ts';
import type { WatchCall } from '../etcd/watch-call.ts';
import {
  type ChangeFeed,
  type ChangeWatch,
  CompactedError,
  type LogPosition,
  type Position,
  TooManyChangesError,
  type UsersStamp,
  type WatchedChange,
  type WatchOptions,
} from './change-feed.ts';
import { UsersStamps } from './users-stamp.ts';
import { WholeRevisions } from './whole-revisions.ts';

/** One zero byte is the smallest key, and as the end of a range it means all keys. */
const zero = new Uint8Array(1);

export class EtcdFeed implements ChangeFeed {
  readonly maxBehind: number;
  readonly #client: EtcdClient;
  readonly #translate: (error: unknown) => unknown;
  readonly #closed = new AbortController();
  readonly #users: UsersStamps;
  readonly #hasEtcdLog: boolean;

  /** `hasEtcdLog`: each revision, and each question about users, takes an entry of the member's log. */
  constructor(client: EtcdClient, translate: (error: unknown) => unknown, maxBehind: number, hasEtcdLog: boolean) {
    this.#hasEtcdLog = hasEtcdLog;
    this.#users = new UsersStamps(client, hasEtcdLog);
    this.maxBehind = maxBehind;
    this.#client = client;
    this.#translate = translate;
  }

  async isLeader(timeoutMs: number): Promise<boolean> {
    const { header, leader } = await this.#ask(timeoutMs, (limits) => this.#client.status(limits));
    return header?.memberId === leader;
  }

  async readPosition(timeoutMs: number): Promise<Position> {
    const { header } = await this.#ask(timeoutMs, (limits) => this.#client.readHeader(limits));
    if (header === undefined) throw new EngineError('ENGINE_REFUSED', 'the member answers without a header');
    return { clusterId: hexId(header.clusterId), revision: header.revision, memberId: header.memberId };
  }

  async readLog(timeoutMs: number): Promise<LogPosition | undefined> {
    if (!this.#hasEtcdLog) return undefined;
    try {
      const { header, raftIndex } = await this.#ask(timeoutMs, (limits) => this.#client.status(limits));
      return header && raftIndex > 0 ? { memberId: header.memberId, index: raftIndex } : undefined;
    } catch (error) {
      if (error instanceof EngineError && error.code !== 'ENGINE_UNAVAILABLE') return undefined;
      throw error;
    }
  }

  async readUsers(timeoutMs: number): Promise<UsersStamp> {
    try {
      return await this.#ask(timeoutMs, (limits) => this.#users.read(limits));
    } catch (error) {
      if (error instanceof EngineError && error.code === 'ENGINE_FORBIDDEN') return { isOn: true, digest: '' };
      throw error;
    }
  }

  async readRecord(key: Uint8Array, revision: number, timeoutMs: number): Promise<Buffer | undefined> {
    const { kvs } = await this.#ask(timeoutMs, (limits) => this.#client.range({ key, revision }, limits));
    return kvs[0] && asBuffer(KeyValue.encode(kvs[0]).finish());
  }

  async readLease(id: bigint, timeoutMs: number): Promise<number | undefined> {
    const { grantedTTL } = await this.#ask(timeoutMs, (limits) => this.#client.leaseTimeToLive(String(id), limits));
    return grantedTTL > 0 ? grantedTTL : undefined;
  }

  /**
   * Begins with the revision `after` itself, and leaves that out. So no revision counts at which the history was
   * compacted: up to 3.5.17, etcd sends that one without its deletions.
   */
  async watch(after: number, options: WatchOptions): Promise<ChangeWatch> {
    const { clusterId, inFragments, isFromNow, isLasting, timeoutMs } = options;
    const startRevision = isFromNow ? after + 1 : Math.max(1, after);
    const watchId = isLasting ? lastingWatchId : '0';
    const request = { key: zero, rangeEnd: zero, startRevision, fragment: inFragments, watchId };
    const call = await this.#ask(timeoutMs, (limits) =>
      this.#client.watch(request, { ...limits, metadata: { hasleader: 'true' } }),
    );
    return { changes: this.#read(call, after, clusterId), close: call.close };
  }

  close(): void {
    this.#closed.abort();
    this.#client.close();
  }

  async *#read(call: WatchCall, after: number, clusterId: string): AsyncGenerator<readonly WatchedChange[]> {
    const revisions = new WholeRevisions(after);
    for (;;) {
      const { header, compactRevision, events, fragment, isCut } = await call.next().catch((error: unknown) => {
        const isLarge = error instanceof EtcdError && error.code === 'ETCD_ANSWER_TOO_LARGE';
        throw isLarge ? new EngineError('ENGINE_TOO_LARGE', error.message, { cause: error }) : this.#translate(error);
      });
      if (header === undefined || hexId(header.clusterId) !== clusterId)
        throw new EngineError('ENGINE_REFUSED', `the endpoint leads to members of two clusters, one is ${clusterId}`);
      if (compactRevision > 0) throw new CompactedError(compactRevision);
      const lists = revisions.add(events, fragment || isCut);
      yield* lists.length > 0 ? lists : [[]];
      if (isCut || revisions.isOverfull) throw new TooManyChangesError();
    }
  }

  async #ask<T>(deadlineMs: number, action: (limits: EtcdCallOptions) => Promise<T>): Promise<T> {
    try {
      return await action({ deadlineMs, signal: this.#closed.signal });
    } catch (error) {
      throw this.#translate(error);
    }
  }
}
