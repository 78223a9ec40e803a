/**
 * What the controller remembers of a run between reconciles. A new operator starts without it, and has to look once
 * more.
 */
import { type EngineError, NotAllowedError } from '../../base/engine-error.ts';
import { OPERATOR_USER } from '../../engines/engine.ts';
import { messageOf } from '../runtime/event-words.ts';
import { MAX_REFUSED_MS, retryDelay } from '../runtime/retry.ts';
import type { CompactionStep, PresentMember } from './compaction-work.ts';

/** Why members that answer do not do what they are asked. Both reasons pass: the run waits, however long it takes. */
export type RefusalReason = 'MembersBusy' | 'AuthenticationRequired';

export interface StepFailure {
  readonly of: CompactionStep['kind'];
  readonly message: string;
  /** How often in a row. */
  readonly count: number;
  /** The members will never do it. */
  readonly isFinal: boolean;
  readonly refusal?: RefusalReason;
  /** How long to wait before the next try, in milliseconds. */
  readonly retryMs?: number;
}

/**
 * After this many failures of a step in a row the run fails. Each try of a defragmentation costs its member a while, so
 * there are fewer.
 */
const MAX_FAILURES = 10;
const MAX_FAILED_DEFRAGMENTATIONS = 3;

/** Space in use that has not fallen for this long does not fall any more. */
const SETTLED_MS = 900;

/** All times are of the monotonic clock. */
export class RunMemory {
  #inUse: { readonly at: number; readonly bytes: ReadonlyMap<string, number> } | undefined;
  /** `since`: when the first failure in a row happened; `at`: when the last one did. */
  #failure: (StepFailure & { readonly since: number; readonly at: number; readonly retryMs: number }) | undefined;

  /** Why the last step failed, as long as it must not be tried again. */
  failure(now: number): StepFailure | undefined {
    const failure = this.#failure;
    return failure && (isLast(failure) || now - failure.at < failure.retryMs) ? failure : undefined;
  }

  failed(step: CompactionStep, error: EngineError, now: number): void {
    const since = this.#failure?.since ?? now;
    this.#failure = {
      since,
      at: now,
      retryMs: retryDelay(now - since, MAX_REFUSED_MS),
      of: step.kind,
      message: describeEngineError(error),
      count: (this.#failure?.count ?? 0) + 1,
      isFinal: error.code === 'ENGINE_REFUSED' || error.code === 'ENGINE_UNKNOWN',
      refusal: refusalOf(error),
    };
  }

  /** What was in use before a step says nothing about what is in use after it. */
  succeeded(): void {
    this.#failure = undefined;
    this.#inUse = undefined;
  }

  /** Bytes in use by member at the previous look. Undefined if there was none, or if it was only just now. */
  inUseBefore(present: readonly PresentMember[], now: number): ReadonlyMap<string, number> | undefined {
    const before = this.#inUse;
    if (before && now - before.at < SETTLED_MS) return undefined;
    this.#inUse = { at: now, bytes: new Map(present.map(({ name, status }) => [name, status.sizeInUseBytes])) };
    return before?.bytes;
  }
}

/** Whether another try is not worth it. */
export function isLast({ of, count, isFinal, refusal }: StepFailure): boolean {
  if (refusal !== undefined) return false;
  return isFinal || count >= (of === 'defragment' ? MAX_FAILED_DEFRAGMENTATIONS : MAX_FAILURES);
}

/** Refusals that do not fail the run: they pass, or a person ends them. */
export function refusalOf({ code }: EngineError): RefusalReason | undefined {
  if (code === 'ENGINE_BUSY') return 'MembersBusy';
  return code === 'ENGINE_FORBIDDEN' ? 'AuthenticationRequired' : undefined;
}

/** What a member says and, if it refuses the operator, what would change that. */
export function describeEngineError(error: EngineError): string {
  const words = messageOf(error);
  if (error.code !== 'ENGINE_FORBIDDEN' || error instanceof NotAllowedError) return words;
  return error.reason === 'tls'
    ? `${words}. The members do not accept the operator's certificate: check the CAs in the Secrets of the cluster`
    : `${words}. The operator is not an etcd user with the role root. To change that, run: etcdctl --user=root user add ${OPERATOR_USER} --no-password && etcdctl --user=root user grant-role ${OPERATOR_USER} root`;
}
