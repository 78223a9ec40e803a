import { othersTurn } from '../../kube/event-loop.ts';

/** What a controller is to do for an object now. */
export interface Plan<A> {
  /** In this order: what is recorded comes before what depends on it. */
  readonly actions: readonly A[];
  /** When to look again, if no watch reports what the object waits for. */
  readonly requeueAfterMs?: number;
}

/** How many requests go out at once for one plan, however long it is. */
const AT_ONCE = 16;

/**
 * Carries out a plan's actions in their order, and nothing after a failure. Neighbours of one kind do not depend on
 * each other, so they go out side by side, and all of them end before anything else begins. If several fail, the first
 * in the plan's order is thrown, not the first to fail: the text about a failure must not change from try to try,
 * because each change of the status causes another try.
 */
export async function carryOut<A extends { readonly kind: string }>(
  actions: readonly A[],
  perform: (action: A) => Promise<void>,
): Promise<void> {
  for (let from = 0; from < actions.length;) {
    const { kind } = actions[from]!;
    const after = actions.findIndex((action, at) => at > from && action.kind !== kind);
    const to = Math.min(from + AT_ONCE, after < 0 ? actions.length : after);
    const ended = await Promise.allSettled(actions.slice(from, to).map(perform));
    const failed = ended.find((result) => result.status === 'rejected');
    if (failed !== undefined) throw failed.reason;
    from = to;
    // Actions that find nothing to do make no request, and would leave other work no turn.
    await othersTurn();
  }
}
