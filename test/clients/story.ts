/** Runs stories of programs in other languages, with their own etcd clients. Members die when a story asks for it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { TestCluster } from '../member/members.ts';

export interface Teller {
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

/** Resolves when the program has succeeded. */
export async function tell({ command, args, env }: Teller, cluster: TestCluster): Promise<void> {
  // A story that hangs ends before its test does, so that its output is shown and the next one has all members.
  const child = spawn(command, args, { env: { ...process.env, NODE_OPTIONS: '', ...env }, timeout: 110_000 });
  let said = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      said += chunk.toString();
    });
  child.stdin.on('error', () => {});
  let failure: unknown;
  createInterface({ input: child.stdout }).on('line', (line) => {
    const [, what, at] = /^(kill|start) (\d)$/.exec(line) ?? [];
    const member = cluster.members[Number(at)];
    if (what === undefined || member === undefined) return;
    const act = async (): Promise<void> => {
      if (what === 'kill') await member.stop('SIGKILL');
      else {
        member.start();
        await member.ready();
      }
      child.stdin.write('done\n');
    };
    act().catch((error: unknown) => {
      failure = error;
      child.kill();
    });
  });
  const [code, signal] = (await once(child, 'close')) as [number | null, string | null];
  // A failed story may have left members dead.
  const dead = cluster.members.filter(({ isRunning }) => !isRunning);
  for (const member of dead) member.start();
  await Promise.all(dead.map((member) => member.ready()));
  if (failure !== undefined) throw failure;
  if (code !== 0) throw new Error(`ended with ${code ?? signal}:\n${said.slice(-4000)}`);
}
