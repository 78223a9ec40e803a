/**
 * Commands in the messages of a cluster's conditions. A message has them for `kubectl describe`. The screens take them from
 * `status.commands`, since a message may quote any text, such as a store's answer. Pure.
 */
import type { AnyCluster } from '../../api/cluster.ts';
import type { Explanation } from '../../api/conditions.ts';

export type Advice = Omit<Explanation, 'reason'>;

const THEN = ' && ';

/** `commands`: to be run in this order. */
export const advise = (words: string, ...commands: readonly string[]): Advice =>
  commands.length === 0 ? { message: words } : { message: `${words}: ${commands.join(THEN)}`, commands };

/** The commands that one of the cluster's messages advises. Operators up to 0.6 record only the first to type, in `status.health`. */
export function listAdvised({ status }: Pick<AnyCluster, 'status'>, message: string): string[] {
  const recorded = status?.commands ?? (status?.health?.command ? [status.health.command] : []);
  return recorded.filter((command) => message.includes(command));
}

/** The opposite of `advise`. */
export function readAdvice(cluster: Pick<AnyCluster, 'status'>, message: string) {
  const commands = listAdvised(cluster, message);
  const end = `: ${commands.join(THEN)}`;
  return message.endsWith(end) ? { words: message.slice(0, -end.length), commands } : { words: message, commands: [] };
}

/** For a screen that shows the last command on a line of its own. `choices`: the other commands, which the message quotes. */
export function separateCommand(
  cluster: Pick<AnyCluster, 'status'>,
  message: string,
): { readonly message: string; readonly command?: string; readonly choices?: readonly string[] } {
  const choices = listAdvised(cluster, message);
  const command = choices.pop();
  if (command === undefined || !message.endsWith(command)) return { message };
  return { message: message.slice(0, -command.length).trimEnd(), command, ...(choices.length > 0 && { choices }) };
}
