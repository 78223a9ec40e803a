/** etcd's service `KV`: reads from this member's state, changes through its log. */
import { asBuffer } from '../../etcd/as-buffer.ts';
import type { RangeRequest, RangeResponse } from '../../etcd/gen/rpc.ts';
import { methods, receiving } from '../../etcd/methods.ts';
import { plainPut } from '../../etcd/put-request.ts';
import { streamRange } from '../../etcd/range-stream.ts';
import { encodePutResponse } from '../../etcd/response-encoding.ts';
import { type Caller, type Responder, type Route, unary } from '../../etcd/routes.ts';
import { serverStreaming } from '../../etcd/server-streaming.ts';
import { checkDelete, checkPut, checkRange, checkSize, checkTxn, type RequestLimits } from '../../etcd/validate.ts';
import type { PutResult } from '../mvcc/types.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { Awaiting, KeyValues } from '../state/kv.ts';
import { refusal } from '../state/kv-errors.ts';
import {
  deleteResponse,
  isReadOnly,
  isSerializable,
  plainPutCost,
  putCost,
  putResponse,
  rangeOperation,
  rangeResponse,
  txnCost,
  txnOperation,
  txnResponse,
} from '../state/kv-messages.ts';
import { headersOf } from './answer-headers.ts';
import { type CheckedParts, callChecks } from './call-guard.ts';
import type { Quota } from './quota.ts';

export interface KeyServiceParts extends CheckedParts {
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly quota: Quota;
  readonly limits: RequestLimits;
}

/** Performs a local read. If the state refuses it, throws the protocol's error. */
function reading<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw refusal(error);
  }
}

export function keyRoutes(parts: KeyServiceParts): readonly Route[] {
  const { keyValues, driver, membership, quota, access, limits } = parts;
  const { expectVoter, expectRootNow } = callChecks(parts);
  const header = headersOf(driver);

  const range = async (request: RangeRequest, caller: Caller): Promise<RangeResponse> => {
    if (!request.serializable) {
      expectVoter();
      await driver.linearize();
    }
    const operation = rangeOperation(request);
    access.expectRead(access.identify(caller), operation.range);
    const result = reading(() => keyValues.store.range(operation));
    return rangeResponse(header(result.revision), result);
  };

  /**
   * A faster way for puts of a key and a value only. It must refuse what the usual way refuses: empty keys, large requests, and whatever a
   * learner, a missing leader, users or the quota forbid. Where that takes more than a look, the usual way decides.
   */
  const putFast = (request: Buffer, responder: Responder): boolean => {
    const plain = request.length > limits.requestBytes ? undefined : plainPut(request);
    if (plain === undefined || plain.keyEnd === plain.keyAt) return false;
    const isFree = driver.leaderId() !== undefined && !membership.isLearner && !keyValues.users.isEnabled;
    if (!isFree || !quota.admits(plainPutCost(request))) return false;
    keyValues.put(driver, request, new AwaitedPut(responder, header));
    return true;
  };

  return [
    unary(methods.range, (request, caller) => {
      checkRange(request);
      return range(request, caller);
    }),

    serverStreaming(methods.rangeStream, (request, send, { caller }) =>
      streamRange(request, (part) => range(part, caller), send),
    ),

    unary(
      receiving(methods.put),
      ({ message, bytes }, caller) => {
        checkPut(message);
        checkSize(bytes, limits);
        expectVoter();
        const identity = access.identify(caller);
        const propose = () =>
          keyValues
            .propose(driver, 'put', message, bytes, identity)
            .then((result) => putResponse(header(result.revision), result));
        return quota.admit(putCost(message))?.then(propose) ?? propose();
      },
      putFast,
    ),

    unary(receiving(methods.deleteRange), async ({ message, bytes }, caller) => {
      checkDelete(message);
      checkSize(bytes, limits);
      expectVoter();
      const result = await keyValues.propose(driver, 'deleteRange', message, bytes, access.identify(caller));
      return deleteResponse(header(result.revision), result);
    }),

    unary(receiving(methods.txn), async ({ message, bytes }, caller) => {
      checkTxn(message, limits);
      checkSize(bytes, limits);
      expectVoter();
      if (!isReadOnly(message)) {
        await quota.admit(txnCost(message));
        const result = await keyValues.propose(driver, 'txn', message, bytes, access.identify(caller));
        return txnResponse(header(result.revision), result);
      }
      if (!isSerializable(message)) await driver.linearize();
      const operation = txnOperation(message);
      access.expectOperation(access.identify(caller), operation);
      const result = reading(() => keyValues.store.txn(operation));
      return txnResponse(header(result.revision), result);
    }),

    unary(receiving(methods.compact), async ({ message, bytes }, caller) => {
      expectVoter();
      await expectRootNow(caller);
      const { revision, swept } = await keyValues.propose(driver, 'compact', message, bytes);
      if (message.physical) await swept;
      return { header: header(revision) };
    }),
  ];
}

/** Responds to a put when it is applied. */
class AwaitedPut implements Awaiting<PutResult> {
  readonly #responder: Responder;
  readonly #header: ReturnType<typeof headersOf>;

  constructor(responder: Responder, header: ReturnType<typeof headersOf>) {
    this.#responder = responder;
    this.#header = header;
  }

  resolve({ revision }: PutResult): void {
    const message = encodePutResponse({ header: this.#header(revision), prevKv: undefined });
    this.#responder.respond(asBuffer(message));
  }

  reject(error: unknown): void {
    this.#responder.reject(error);
  }
}
