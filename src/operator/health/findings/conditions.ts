/** Reads what a condition of a cluster advises. */

import type { AnyCluster } from '../../../api/cluster.ts';
import type { Condition } from '../../../api/conditions.ts';
import { findAdvice, repeatsProgress } from '../../resources/conditions/advice.ts';
import { kubectlCommand, namedAs } from '../cluster-state.ts';
import type { Cause } from '../finding.ts';

/**
 * The words and commands of a condition. Such a command may delete or restore. Of choices, which have words, the first
 * is the safe one. Other commands lead up to the last.
 */
export function readCondition(cluster: AnyCluster, { type, message }: Pick<Condition, 'type' | 'message'>) {
  const { words, steps = [] } = findAdvice(cluster, type);
  const main = steps[0]?.words ? steps[0] : steps.at(-1);
  if (words === undefined || main === undefined) return { message };
  const choices = steps.filter((step) => step !== main).map(({ command }) => command);
  return {
    message: `${words}:`,
    command: main.command,
    needsWords: true,
    ...(choices.length > 0 && { choices, steps }),
  };
}

export const findWithStatus = ({ status }: AnyCluster, type: string, wanted: Condition['status']) =>
  status?.conditions?.find((condition) => condition.type === type && condition.status === wanted);

/** For a condition which says that the spec cannot be met. `verb`: of kubectl, unless the condition has a command. */
export function quoteCondition(
  cluster: AnyCluster,
  title: string,
  condition: Pick<Condition, 'type' | 'reason' | 'message'> | undefined,
  verb: 'describe' | 'edit',
) {
  if (condition === undefined) return undefined;
  const tells: Cause[] = ['spec', `reason/${condition.reason}`];
  if (repeatsProgress(cluster, condition.type)) tells.push('progress');
  return {
    title,
    command: kubectlCommand(verb, cluster.kind, namedAs(cluster)),
    ...readCondition(cluster, condition),
    tells,
  };
}
