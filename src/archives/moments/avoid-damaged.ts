/** Finds other ways to the data of a plan that begins with an archive that is noted as damaged. */
import type { Moment } from '../format/moment.ts';
import type { MomentPlan } from '../state/open-history.ts';
import { DAMAGED_WORDS, listWarnings } from '../stores/judge-use.ts';
import { isColdError } from '../stores/store.ts';
import { type ClusterPast, findHistoryOf } from './cluster-past.ts';
import { isBadArchive, isKeyError, MAX_READ } from './newest-first.ts';
import { planMoment } from './plan-moment.ts';
import { planBehind } from './plans.ts';

interface Served<T> {
  readonly found: T;
  readonly notes: readonly string[];
  /** Not empty if the damaged archive has served. */
  readonly warnings: readonly string[];
}

/** Tries the plan itself only if no sound archive gives the same data. */
export async function avoidDamaged<T>(
  past: ClusterPast,
  plan: MomentPlan,
  moment: Moment,
  attempt: (plan: MomentPlan) => Promise<T>,
): Promise<Served<T>> {
  const [key] = plan.objects;
  if (!findHistoryOf(past, key)?.snapshots.some((snapshot) => snapshot.key === key && snapshot.isDamaged))
    return { found: await attempt(plan), notes: [], warnings: [] };
  const substitutes = listSubstitutes(past, plan, moment);
  // The planner throws if the sound archives cannot have the moment. That ends its list.
  for (let isDone = false; !isDone;)
    try {
      const next = await substitutes.next();
      if (!next.done)
        return { found: await attempt(next.value), notes: [`${key} was left out: it ${DAMAGED_WORDS}`], warnings: [] };
      isDone = true;
    } catch (error) {
      if (!isBadArchive(error) && !isColdError(error) && !isKeyError(error)) throw error;
    }
  return { found: await attempt(plan), notes: [], warnings: listWarnings(key, { facts: { damaged: true } }) };
}

async function* listSubstitutes(
  past: ClusterPast,
  plan: MomentPlan,
  moment: Moment,
): AsyncGenerator<MomentPlan, unknown> {
  const history = findHistoryOf(past, plan.objects[0])!;
  const { folder, snapshots } = history;
  const sound = snapshots.filter(({ isDamaged }) => !isDamaged);
  if (moment.kind === 'revision' || moment.kind === 'time')
    return yield* planMoment(past, { history: { ...history, snapshots: sound }, restores: undefined }, moment);
  // The last moment and the last deletion depend on where a plan ends, so a substitute must end there too.
  const damaged = snapshots.find(({ key }) => key === plan.objects[0])!;
  const { changes, ...rest } = plan;
  const until = changes?.until ?? damaged.revision;
  for (const base of sound.filter(({ revision }) => revision <= damaged.revision).slice(0, MAX_READ)) {
    const reach = folder && (await past.reach(folder, base, ({ last }) => last >= until));
    if (base.revision === until) yield { ...rest, objects: [base.key] };
    else if (reach && reach.last >= until) yield { ...rest, ...planBehind(base, reach, until) };
  }
  return undefined;
}
