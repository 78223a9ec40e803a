/** Runs reads between the member's other work, so that heartbeats and writes do not wait for a large one. */
import { turn } from '../../../base/turn.ts';
import { EtcdError } from '../../../etcd/errors.ts';
import type { Caller } from '../../../etcd/routes.ts';
import type { ReadSteps } from '../../mvcc/reading.ts';
import type { KvOperation } from '../../mvcc/types.ts';
import { reading } from '../../state/kv-errors.ts';
import { expectWaiting } from './answer-memory.ts';

/**
 * etcd never says "compacted" to a read of the newest revision, so clients do not expect that. Such a read begins again
 * this often.
 */
const MAX_RESTARTS = 2;

export interface LocalRead<T> {
  readonly operation: KvOperation;
  readonly caller: Caller;
  /** Steps that read at the revision which is the newest now. */
  begin(): ReadSteps<T>;
  /**
   * Throws if the caller may not read. It is called again after each wait, so that a long read ends with the caller's
   * rights.
   */
  expectRights(): void;
}

export class LocalReads {
  /** A sort by value holds its values in memory until it ends. So each waits for the one before. */
  #lastSortByValue: Promise<unknown> = Promise.resolve();

  /** A read that needs no pause gets its result at once. */
  run<T>(read: LocalRead<T>): T | Promise<T> {
    if (!sortsByValue(read.operation)) return attempt(read, MAX_RESTARTS);
    const result = this.#lastSortByValue.then(() => {
      expectWaiting(read.caller);
      return attempt(read, MAX_RESTARTS);
    });
    // It must not keep the result in memory.
    this.#lastSortByValue = Promise.allSettled([result]).then(() => {});
    return result;
  }
}

function sortsByValue(operation: KvOperation): boolean {
  if (operation.kind === 'txn') return operation.success.some(sortsByValue) || operation.failure.some(sortsByValue);
  return operation.kind === 'range' && operation.sortTarget === 'value';
}

/** A read that names a compacted revision fails again at its first step. */
function attempt<T>(read: LocalRead<T>, restarts: number): T | Promise<T> {
  read.expectRights();
  const result = takeSteps(read);
  if (restarts === 0 || !(result instanceof Promise)) return result;
  return result.catch((error: unknown) => {
    if (error instanceof EtcdError && error.code === 'ETCD_COMPACTED') return attempt(read, restarts - 1);
    throw error;
  });
}

function takeSteps<T>({ begin, caller, expectRights }: LocalRead<T>): T | Promise<T> {
  const steps = begin();
  const advance = (): { readonly result: T } | Promise<void> => {
    for (;;) {
      const step = reading(() => steps.next());
      if (step.done) return { result: step.value };
      const waiting = step.value ? step.value(() => expectWaiting(caller)) : turn();
      if (waiting) return waiting;
    }
  };
  const goOn = async (first: Promise<void>): Promise<T> => {
    let state: ReturnType<typeof advance> = first;
    for (; !('result' in state); state = advance()) {
      await state;
      expectWaiting(caller);
      expectRights();
    }
    return state.result;
  };
  const first = advance();
  return 'result' in first ? first.result : goOn(first);
}
