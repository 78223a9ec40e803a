import { findMisplaced } from '../../base/namespace-guard.ts';
import { collectLess } from '../../base/release-memory.ts';
import type { Env, Output } from './command-io.ts';

/**
 * `raftsman job`: resolves to the exit status. Each start of an etcd member waits for `prepare`. So `prepare` loads
 * nothing that only the other verbs need: no engine and no store.
 */
export async function runJob(
  argv: readonly string[],
  env: Env = process.env,
  output: Output = { stdout: (text) => process.stdout.write(text), stderr: (text) => process.stderr.write(text) },
): Promise<number> {
  const misplaced = findMisplaced(env);
  if (misplaced) return (await import('./misplaced-job.ts')).endMisplaced(misplaced, argv[0], env, output);
  if (argv[0] === 'prepare') {
    const { runPrepare } = await import('./prepare/prepare-command.ts');
    collectLess();
    return runPrepare(argv.slice(1), env, output);
  }
  if (argv[0] === 'read') return (await import('./read-command.ts')).runRead(argv.slice(1), env, output);
  const { runArchiveJob } = await import('./archive-command.ts');
  return runArchiveJob(argv, env, output, { onLoaded: collectLess });
}
