/** `LiveKeys` of members that speak etcd's protocol. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { StoredKey } from '../archives/state/records-at.ts';
import { EngineError } from '../base/engine-error.ts';
import { asBuffer } from '../etcd/as-buffer.ts';
import type { EtcdCallOptions, EtcdClient } from '../etcd/client.ts';
import { EtcdError, type EtcdErrorCode } from '../etcd/errors.ts';
import type { KeyValue } from '../etcd/gen/kv.ts';
import { Compare, Compare_CompareTarget, type RequestOp, type ResponseOp } from '../etcd/gen/rpc.ts';
import { deleteOp, putOp, rangeOp, withDefaults } from '../etcd/requests.ts';
import { status } from '../etcd/status.ts';
import type { Endpoint } from './engine.ts';
import { readSpaceMetrics, type SpaceMetrics } from './etcd-quota.ts';
import type { CallMembers } from './etcd-users.ts';
import type { Changed, Found, KeyChange, KeyRange, LiveKeys, QuotaUsage, ReadOptions } from './live-keys.ts';

const callMs = 15_000;
/** An election, and the restart of a member, take less. */
const patienceMs = 60_000;
const pauseMs = 200;

/**
 * A member holds a whole page in memory. But for each page etcd counts all keys after it, so short pages take quadratic
 * time.
 */
const page = { first: 128, max: 2_000, bytes: 4 * 1024 * 1024 };

const oversized: readonly EtcdErrorCode[] = [
  'ETCD_REQUEST_TOO_LARGE',
  'ETCD_TOO_MANY_OPERATIONS',
  'ETCD_ANSWER_TOO_LARGE',
];

/**
 * It names no key, so it needs no right. Inside another transaction it goes through Raft, so the answer is
 * linearizable.
 */
const emptyTransaction: RequestOp = {
  request: { $case: 'requestTxn', value: { compare: [], success: [], failure: [] } },
};

export class EtcdKeys implements LiveKeys {
  readonly #endpoints: readonly Endpoint[];
  readonly #call: CallMembers;
  readonly #signal: AbortSignal | undefined;
  /** Counts the failed calls: each one moves on to the next endpoint. */
  #turn = 0;
  #hasAnswered = false;
  #metrics: SpaceMetrics | undefined;

  constructor(endpoints: readonly Endpoint[], call: CallMembers, signal: AbortSignal | undefined) {
    this.#endpoints = endpoints;
    this.#call = call;
    this.#signal = signal;
  }

  async revision(): Promise<number> {
    const request = { key: new Uint8Array(1), countOnly: true };
    const { header } =
      (await this.#ask((client, limits) => client.range(request, limits)).catch(ignoreForbidden)) ??
      (await this.#ask((client, limits) => client.txn({ success: [emptyTransaction] }, limits)));
    return header?.revision ?? 0;
  }

  async readQuotaUsage(): Promise<QuotaUsage> {
    const status = await this.#ask((client, limits) => client.status(limits)).catch(ignoreForbidden);
    // The quota is read once. Without a status, the size is read each time, if the metrics have it.
    if (this.#metrics ? !status && this.#metrics.usedBytes : !status?.dbSizeQuota)
      this.#metrics = await readSpaceMetrics(this.#endpoints[this.#turn % this.#endpoints.length]!, this.#signal);
    const quota = status?.dbSizeQuota || this.#metrics?.quotaBytes;
    const usedBytes = status?.dbSizeInUse ?? this.#metrics?.usedBytes;
    if (quota === undefined || usedBytes === undefined) return { freeBytes: undefined, usedBytes };
    return { freeBytes: quota < 0 ? Number.POSITIVE_INFINITY : Math.max(0, quota - usedBytes), usedBytes };
  }

  async *read(range: KeyRange, { revision = 0, keysOnly = false }: ReadOptions = {}): AsyncGenerator<StoredKey> {
    let request = { ...toWireRange(range), revision, keysOnly, limit: page.first };
    for (;;) {
      const answer = await this.#ask((client, limits) => client.range(request, limits)).catch((error: unknown) => {
        if (request.limit > 1 && error instanceof EngineError && error.code === 'ENGINE_TOO_LARGE') return undefined;
        throw error;
      });
      if (answer === undefined) {
        request = { ...request, limit: Math.ceil(request.limit / 4) };
        continue;
      }
      const { kvs, more, header } = answer;
      for (const record of kvs) yield toStoredKey(record);
      if (!more) return;
      const bytes = kvs.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      request = {
        ...request,
        key: Buffer.concat([kvs.at(-1)!.key, new Uint8Array(1)]),
        revision: request.revision || (header?.revision ?? 0),
        limit: Math.min(page.max, 4 * kvs.length, Math.ceil((page.bytes * kvs.length) / bytes)),
      };
    }
  }

  async change(changes: readonly KeyChange[]): Promise<Changed> {
    const request = { success: changes.map(toConditionalOp) };
    const { header, responses } = await this.#ask((client, limits) => client.txn(request, limits));
    return { revision: header?.revision ?? 0, found: responses.map(toFound) };
  }

  /** Every call here may run twice: a change has a condition that it makes false. */
  async #ask<T>(action: (client: EtcdClient, limits: EtcdCallOptions) => Promise<T>): Promise<T> {
    const signal = this.#signal;
    const count = this.#endpoints.length;
    const end = performance.now() + patienceMs;
    for (let tried = 1; ; tried++) {
      const turn = this.#turn;
      try {
        const answer = await this.#call([this.#endpoints[turn % count]!], { timeoutMs: callMs, signal }, action);
        this.#hasAnswered = true;
        return answer;
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof EngineError)) throw error;
        if (!mayPass(error)) throw refine(error);
        if (error.reason === 'noLeader') this.#hasAnswered = true;
        // A wrong address is reported at once.
        if (this.#hasAnswered ? performance.now() > end : tried >= count) throw error;
        if (turn === this.#turn) this.#turn++;
        if (tried >= count) await sleep(pauseMs, undefined, { signal });
      }
    }
  }
}

/** The user may have rights only on the keys that are put back. */
function ignoreForbidden(error: unknown): undefined {
  if (error instanceof EngineError && error.code === 'ENGINE_FORBIDDEN') return undefined;
  throw error;
}

function mayPass({ code, cause }: EngineError): boolean {
  const isLearner = cause instanceof EtcdError && cause.code === 'ETCD_NOT_SUPPORTED_FOR_LEARNER';
  return isLearner || code === 'ENGINE_UNAVAILABLE' || code === 'ENGINE_BUSY';
}

/** Tells apart the refusals on which a writer acts. */
function refine(error: EngineError): EngineError {
  const { cause, message } = error;
  if (!(cause instanceof EtcdError)) return error;
  if (cause.code === 'ETCD_NO_SPACE')
    return new EngineError(
      'ENGINE_NOT_WRITABLE',
      `the cluster is full (${message}). Compact and defragment it, or raise its quota`,
      { cause },
    );
  if (cause.code === 'ETCD_CORRUPT')
    return new EngineError(
      'ENGINE_NOT_WRITABLE',
      `the cluster refuses writes (${message}): a restore has shut it, or the data of its members differ. kubectl raftsman status CLUSTER says which`,
      { cause },
    );
  // gRPC refuses a request that is far too large before etcd sees it.
  const isBeyondGrpc = cause.code === 'ETCD_OTHER' && cause.status === status.RESOURCE_EXHAUSTED;
  return isBeyondGrpc || oversized.includes(cause.code)
    ? new EngineError('ENGINE_TOO_LARGE', message, { cause })
    : error;
}

function toWireRange(range: KeyRange): { readonly key: Uint8Array; readonly rangeEnd?: Uint8Array } {
  if ('key' in range) return { key: Buffer.from(range.key, 'latin1') };
  // One zero byte is the smallest key, and as the end of a range it means all keys.
  const zero = new Uint8Array(1);
  const end = Buffer.from(range.prefix.replace(/\xff+$/, ''), 'latin1');
  if (end.length > 0) end[end.length - 1]! += 1;
  return {
    key: range.prefix === '' ? zero : Buffer.from(range.prefix, 'latin1'),
    rangeEnd: end.length > 0 ? end : zero,
  };
}

function toConditionalOp({ key: name, value, ifModRevision }: KeyChange): RequestOp {
  const key = Buffer.from(name, 'latin1');
  const isUnchanged = withDefaults(Compare, {
    key,
    target: Compare_CompareTarget.MOD,
    targetUnion: { $case: 'modRevision', value: ifModRevision },
  });
  const write = value === undefined ? deleteOp({ key }) : putOp({ key, value });
  return {
    request: { $case: 'requestTxn', value: { compare: [isUnchanged], success: [write], failure: [rangeOp({ key })] } },
  };
}

function toFound({ response }: ResponseOp): Found {
  if (response?.$case !== 'responseTxn')
    throw new EngineError('ENGINE_REFUSED', 'a member answers a transaction wrongly');
  if (response.value.succeeded) return { isWritten: true };
  const read = response.value.responses[0]?.response;
  const there = read?.$case === 'responseRange' ? read.value.kvs[0] : undefined;
  return { isWritten: false, instead: there && toStoredKey(there) };
}

function toStoredKey({ key, value, createRevision, modRevision, version, lease }: KeyValue): StoredKey {
  return {
    key: asBuffer(key).toString('latin1'),
    value: asBuffer(value),
    createRevision,
    modRevision,
    version,
    hasLease: lease !== '0',
  };
}
