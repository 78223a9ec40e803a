import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { answerWithinMs } from './client.ts';

/** By itself etcdctl gives a command 5 s. It gives a user's sign-in only the time for dialing, which is 2 s. */
export const patientFlags = [`--command-timeout=${answerWithinMs}ms`, `--dial-timeout=${answerWithinMs}ms`];

/**
 * Runs `program`, an etcdctl of any version, and resolves to its output. A test that expects no answer sets shorter
 * timeouts in `words`.
 */
export async function etcdctl(
  program: string,
  endpoints: string,
  words: readonly string[],
  input = '',
): Promise<string> {
  const running = promisify(execFile)(program, [`--endpoints=${endpoints}`, ...patientFlags, ...words], {
    // Variables of the person who runs the tests must not aim etcdctl elsewhere.
    env: {},
    maxBuffer: 64 * 2 ** 20,
  });
  running.child.stdin!.on('error', () => {}).end(input);
  return (await running).stdout;
}
