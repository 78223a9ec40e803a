import type { Plan } from './plan.ts';
import { run } from './run.ts';
import type { FailureKind } from './story.ts';

/** Leaves out each deed without which the run still fails in this way. */
export async function shrink(plan: Plan, kind: FailureKind): Promise<Plan> {
  const causeOf = async (tried: Plan) => (await run(tried)).story.failures.find((one) => one.kind === kind)?.cause;
  const cause = await causeOf(plan);
  let smallest = plan;
  for (let before = Number.POSITIVE_INFINITY; smallest.steps.length < before;) {
    before = smallest.steps.length;
    for (let at = before - 1; at >= 0; at--) {
      const tried = withoutStep(smallest, at);
      if ((await causeOf(tried)) === cause) smallest = tried;
    }
  }
  return smallest;
}

/** The next deed keeps its time. */
function withoutStep(plan: Plan, at: number): Plan {
  const { waitMs, isAimed } = plan.steps[at]!;
  const steps = plan.steps.toSpliced(at, 1);
  const next = steps[at];
  if (next && !next.isAimed && !isAimed) steps[at] = { ...next, waitMs: next.waitMs + waitMs };
  return { ...plan, steps };
}
