/**
 * Runs a round in mount, network and process namespaces of its own. Disks, links and members belong to the namespaces,
 * and disappear with their first process, however it ends. The machine and other clusters on it are not affected.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { which } from '../../../hack/kubernetes/command.ts';

const needed = ['unshare', 'nsenter', 'ip', 'tc', 'mount', 'fallocate'] as const;

/** Why this machine cannot run a round, or undefined if it can. */
export function complaint(): string | undefined {
  if (process.platform !== 'linux') return `network namespaces need Linux, and this is ${process.platform}`;
  if (process.getuid?.() !== 0) return 'network namespaces need root: run it as root';
  const missing = needed.filter((command) => which(command) === undefined);
  return missing.length === 0
    ? undefined
    : `missing on PATH: ${missing.join(', ')}: install the packages util-linux, mount and iproute2`;
}

/** Resolves to the exit status. `signal` ends the round early, with all its processes. */
export async function runApart(argument: string, signal: AbortSignal): Promise<number | null> {
  const apart = ['--mount', '--propagation', 'private', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
  const node = [process.execPath, '--disable-warning=ExperimentalWarning', join(import.meta.dirname, 'round.ts')];
  // The round has a process group of its own, so that Ctrl-C only reaches this process.
  const child = spawn('unshare', [...apart, ...node, argument], {
    detached: true,
    stdio: ['pipe', 'inherit', 'inherit'],
  });
  child.stdin!.on('error', () => {});
  const stop = (): void => void child.stdin!.end();
  signal.addEventListener('abort', stop);
  if (signal.aborted) stop();
  try {
    return await new Promise((resolve, reject) => {
      child.once('error', reject);
      child.once('exit', resolve);
    });
  } finally {
    signal.removeEventListener('abort', stop);
  }
}
