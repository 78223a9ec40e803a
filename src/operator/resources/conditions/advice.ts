/** A message has its commands for `kubectl describe`. The screens take them from `status.advice`. */
import type { Advice } from '../../../api/advice.ts';
import type { AnyCluster } from '../../../api/cluster.ts';
import { type Explanation, findCondition } from '../../../api/conditions.ts';

export type Advised = Omit<Explanation, 'reason'>;

/** `commands`: to be run in this order. */
export const advise = (words: string, ...commands: readonly string[]): Advised =>
  commands.length === 0
    ? { message: words }
    : {
        message: `${words}: ${commands.join(' && ')}`,
        advice: { words, steps: commands.map((command) => ({ command })) },
      };

export type Step = NonNullable<Advice['steps']>[number];

/** Screens with room for one command show the first, so that one never gives up data. */
export function offerSteps(why: string, steps: readonly Step[]): Advised {
  const sentences = steps.map(({ words, command }, at) =>
    at === steps.length - 1 ? `${words} ${command}` : `${words} "${command}"`,
  );
  return { message: [why, ...sentences].join('. '), advice: { words: `${why}. Your choices`, steps: [...steps] } };
}

/** Empty if the condition advises nothing. A screen then prints its message whole. */
export function findAdvice({ status }: Pick<AnyCluster, 'status'>, type: string): Advice {
  const source = repeatsProgress({ status }, type) ? 'Progressing' : type;
  const { condition: _, ...advice } = status?.advice?.find(({ condition }) => condition === source) ?? {};
  return advice;
}

/** `Stalled` and `Reconciling` mostly repeat `Progressing`, for programs that read no other condition. */
export function repeatsProgress({ status }: Pick<AnyCluster, 'status'>, type: string): boolean {
  const [condition, progressing] = [type, 'Progressing'].map((wanted) => findCondition(status?.conditions, wanted));
  return ['Stalled', 'Reconciling', 'Progressing'].includes(type) && condition?.reason === progressing?.reason;
}
