/** How `raftsman job` ends in a pod that was copied to another namespace. */
import { exitStatus } from '../../archives/contract/job-outcome.ts';
import { createLog } from '../../base/log.ts';
import type { Misplaced } from '../../base/namespace-guard.ts';
import type { Env, Output } from './command-io.ts';
import { leaveTerminationMessage, terminationPathOf } from './job-report.ts';

export async function endMisplaced(
  { code, message }: Misplaced,
  verb: string | undefined,
  env: Env,
  output: Output,
): Promise<number> {
  const log = createLog({ write: (line) => output.stderr(`${line}\n`) }).with({ component: 'job' });
  // The result of a `prepare` that fails is its last line.
  if (verb !== 'prepare')
    await leaveTerminationMessage(terminationPathOf(env), { error: { code, message, permanent: true } }, log);
  output.stderr(`${code}: ${message}\n`);
  return exitStatus.permanent;
}
