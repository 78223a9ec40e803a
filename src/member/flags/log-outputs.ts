/** Where log lines go: `--log-outputs`. */
import { openSync, writeSync } from 'node:fs';
import { wrongFlag } from './node-error.ts';

export interface Streams {
  readonly stdout: (text: string) => void;
  readonly stderr: (text: string) => void;
}

/** Takes one line without its end. Throws NODE_FLAG_INVALID when a file cannot be written. */
export function openOutputs(targets: readonly string[], streams: Streams): (line: string) => void {
  const writers = targets.map((target) =>
    target === 'stderr' || target === 'stdout' ? streams[target] : fileWriter(target),
  );
  return (line) => {
    for (const write of writers) write(`${line}\n`);
  };
}

/** Writes at once, as to standard error: the last line says why a member ended. */
function fileWriter(path: string): (text: string) => void {
  let file: number;
  try {
    file = openSync(path, 'a', 0o600);
  } catch (error) {
    throw wrongFlag('log-outputs', `cannot write ${path}: ${(error as Error).message}`);
  }
  return (text) => {
    try {
      writeSync(file, text);
    } catch {
      // A full disk does not end the member.
    }
  };
}
