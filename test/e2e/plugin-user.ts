/** A user with the plugin from the operator's image, as the manual installs it. */
import type { Kubectl } from './kubectl.ts';
import { Reader, recipe } from './pages.ts';

export interface PluginUser {
  /**
   * Types `kubectl raftsman` and these words. Resolves to standard output and standard error, and throws with both if
   * it fails.
   */
  type(words: string): Promise<string>;
  /** The same in a terminal, in which the user types `answer`. */
  answer(words: string, answer: string): Promise<string>;
  readonly reader: Reader;
}

export async function newPluginUser({ kubeconfig, namespace }: Kubectl): Promise<PluginUser> {
  const reader = await Reader.of(kubeconfig!, { '~/.local/bin': 'bin' });
  await reader.type(`kubectl config set-context --current --namespace ${namespace}`);
  await reader.type(recipe('copy-plugin'));
  const run = (line: string) =>
    reader.type(`PATH=$PWD/bin:$PATH\nsaid=$(${line} 2>&1) || { echo "$said" >&2; exit 1; }\necho "$said"`);
  return {
    reader,
    type: (words) => run(`kubectl raftsman ${words}`),
    answer: (words, answer) =>
      run(`echo ${answer} | script -qec "stty cols 200; NO_COLOR=1 kubectl raftsman ${words}" /dev/null`),
  };
}
