/** Each run has a process of its own, since a rule is switched off while Node loads the source. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { compiled } from '../../setup/program.ts';

export const run = (...args: string[]) =>
  new Promise<string>((resolve) => {
    const env = { ...process.env, ...compiled };
    execFile(process.execPath, [join(import.meta.dirname, 'main.ts'), ...args], { env }, (_, out, errors) =>
      resolve(out + errors),
    );
  });
