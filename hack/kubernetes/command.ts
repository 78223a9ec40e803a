import { type SpawnOptions, spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, readSync, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { Failure, type FailureCode } from './failure.ts';

export interface RunOptions {
  cwd?: string;
  env?: NodeJS.ProcessEnv;
  input?: string;
  /** Gets stdout and stderr as they arrive. Both are collected as well. */
  onOutput?: (text: string) => void;
  failure?: FailureCode;
  /** The command is killed after this time. */
  timeoutMs?: number;
}

/** Runs a command to its end, and resolves to its stdout. If the command fails, the error has the end of its stderr. */
export async function run(command: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const spawnOptions: SpawnOptions = { stdio: [options.input === undefined ? 'ignore' : 'pipe', 'pipe', 'pipe'] };
  if (options.cwd !== undefined) spawnOptions.cwd = options.cwd;
  if (options.env !== undefined) spawnOptions.env = options.env;
  const child = spawn(command, args, { ...spawnOptions, timeout: options.timeoutMs, killSignal: 'SIGKILL' });
  let stdout = '';
  let stderr = '';
  child.stdout?.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
    options.onOutput?.(text);
  });
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
    options.onOutput?.(text);
  });
  const ended = new Promise<number | string>((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code, signal) => resolve(code ?? signal ?? 'unknown'));
  });
  if (options.input !== undefined) child.stdin?.on('error', () => {}).end(options.input);
  const result = await ended.catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'ENOENT'
      ? new Failure('MISSING_COMMAND', `the command \`${command}\` is missing: install it, or add its folder to PATH`)
      : error;
  });
  if (result !== 0) {
    const said = lastLines(stderr.trim() || stdout.trim(), 12);
    throw new Failure(
      options.failure ?? 'COMMAND_FAILED',
      `\`${command} ${args.join(' ')}\` ended with ${result}: ${said}`,
    );
  }
  return stdout;
}

export const lastLines = (text: string, count: number): string => text.split('\n').slice(-count).join('\n');

/** The end of a log file, for the message about a failed part. */
export function tail(file: string, lines = 15): string {
  try {
    const size = statSync(file).size;
    const fd = openSync(file, 'r');
    try {
      const buffer = Buffer.alloc(Math.min(size, 16_384));
      readSync(fd, buffer, 0, buffer.length, size - buffer.length);
      return lastLines(buffer.toString('utf8').trim(), lines);
    } finally {
      closeSync(fd);
    }
  } catch {
    return '(no log)';
  }
}

/** The full path of a command on PATH, or undefined. */
export function which(command: string, path: string = process.env['PATH'] ?? ''): string | undefined {
  return path
    .split(delimiter)
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, command))
    .find((file) => existsSync(file));
}

/**
 * The start time of a process, in clock ticks since the machine was started. With the process ID, it identifies the
 * process for good, since IDs are used again. Undefined if the process does not exist or is a zombie.
 */
export function startTimeOf(pid: number): string | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' || fields[0] === 'X' ? undefined : fields[19];
  } catch {
    return undefined;
  }
}
