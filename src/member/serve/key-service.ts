/** etcd's service `KV`: reads from this member's state, changes through its log. */
import { asBuffer } from '../../etcd/as-buffer.ts';
import type { RangeRequest, ResponseHeader } from '../../etcd/gen/rpc.ts';
import { methods, receiving } from '../../etcd/methods.ts';
import { plainPut } from '../../etcd/put-request.ts';
import { encodePutResponse } from '../../etcd/response-encoding.ts';
import { type Caller, type EncodedResponse, type Responder, type Route, unary } from '../../etcd/routes.ts';
import { checkDelete, checkPut, checkRange, checkSize, checkTxn, type RequestLimits } from '../../etcd/validate.ts';
import type { ReadSteps } from '../mvcc/reading.ts';
import type { KvOperation, PutResult, RangeResult, Result } from '../mvcc/types.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { Awaiting, KeyValues } from '../state/kv.ts';
import { reading } from '../state/kv-errors.ts';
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
import { AnswerMemory } from './answers/answer-memory.ts';
import { encodeAnswer, isQuick } from './answers/large-answers.ts';
import { LocalReads } from './answers/local-reads.ts';
import { rangeStreamRoute } from './answers/range-stream.ts';
import { type CheckedParts, callChecks } from './call-guard.ts';
import type { Quota } from './quota.ts';
import { proposeAs } from './users/propose-as.ts';

export interface KeyServiceParts extends CheckedParts {
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly quota: Quota;
  readonly limits: RequestLimits;
}

export function keyRoutes(parts: KeyServiceParts): readonly Route[] {
  const { keyValues, driver, membership, quota, access, limits } = parts;
  const { expectVoter, expectRootNow } = callChecks(parts);
  const header = headersOf(driver);

  const memory = new AnswerMemory();
  const reads = new LocalReads();

  const answer = <T extends Result, R>(
    result: T,
    respond: (header: ResponseHeader, result: T) => R,
    caller: Caller,
  ): R | EncodedResponse | Promise<R | EncodedResponse> =>
    isQuick(result)
      ? respond(header(result.revision), result)
      : encodeAnswer(header(result.revision), result, caller, memory);

  const expectRights = (operation: KvOperation, caller: Caller) =>
    access.expectOperation(access.identify(caller), operation);

  const readLocally = <T extends Result>(operation: KvOperation, caller: Caller, begin: () => ReadSteps<T>) =>
    reads.run({ operation, caller, begin, expectRights: () => expectRights(operation, caller) });

  const range = async (request: RangeRequest, caller: Caller): Promise<RangeResult> => {
    if (!request.serializable) {
      expectVoter();
      await driver.linearize();
    }
    const operation = rangeOperation(request);
    if (operation.range.kind !== 'one')
      return readLocally(operation, caller, () => keyValues.store.rangeInSteps(operation));
    expectRights(operation, caller);
    return reading(() => keyValues.store.range(operation));
  };

  /**
   * A faster way for puts of a key and a value only. It must refuse what the usual way refuses: empty keys, large
   * requests, and whatever a learner, a missing leader, users or the quota forbid. Where that takes more than a look,
   * the usual way decides.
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
      return range(request, caller).then((result) => answer(result, rangeResponse, caller));
    }),

    rangeStreamRoute({ keyValues, access, memory, header, range }),

    unary(
      receiving(methods.put),
      ({ message, bytes }, caller) => {
        checkPut(message);
        checkSize(bytes, limits);
        expectVoter();
        return proposeAs(access, caller, (identity) => {
          const propose = () => keyValues.propose(driver, 'put', message, bytes, identity);
          return quota.admit(putCost(message))?.then(propose) ?? propose();
        }).then((result) => answer(result, putResponse, caller));
      },
      putFast,
    ),

    unary(receiving(methods.deleteRange), async ({ message, bytes }, caller) => {
      checkDelete(message);
      checkSize(bytes, limits);
      expectVoter();
      const result = await proposeAs(access, caller, (identity) =>
        keyValues.propose(driver, 'deleteRange', message, bytes, identity),
      );
      return answer(result, deleteResponse, caller);
    }),

    unary(receiving(methods.txn), async ({ message, bytes }, caller) => {
      checkTxn(message, limits);
      checkSize(bytes, limits);
      expectVoter();
      if (!isReadOnly(message)) {
        await quota.admit(txnCost(message));
        const result = await proposeAs(access, caller, (identity) =>
          keyValues.propose(driver, 'txn', message, bytes, identity),
        );
        return answer(result, txnResponse, caller);
      }
      if (!isSerializable(message)) await driver.linearize();
      const operation = txnOperation(message);
      const result = await readLocally(operation, caller, () => keyValues.store.txnInSteps(operation));
      return answer(result, txnResponse, caller);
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
