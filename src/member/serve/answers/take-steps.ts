/** Runs a read between the member's other work, so that heartbeats and writes do not wait for a large one. */
import { turn } from '../../../base/turn.ts';
import type { Caller } from '../../../etcd/routes.ts';
import type { ReadSteps } from '../../mvcc/reading.ts';
import { reading } from '../../state/kv-errors.ts';
import { expectWaiting } from './answer-memory.ts';

/** A read that needs no pause gets its result at once. `afterWait` may end the read by throwing, and so does a caller that has gone. */
export function takeSteps<T>(steps: ReadSteps<T>, caller: Caller, afterWait: () => void): T | Promise<T> {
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
      afterWait();
    }
    return state.result;
  };
  const first = advance();
  return 'result' in first ? first.result : goOn(first);
}
