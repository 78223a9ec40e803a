/** A registry in memory. A release is put together there, so that the real registry gets only a finished one. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Tools } from './tools.ts';

export interface Staging {
  readonly address: string;
  stop(): void;
}

export function startStaging(tools: Tools): Promise<Staging> {
  const words = ['registry', 'serve', '--address=127.0.0.1:0'];
  const child = spawn(join(tools.folder, 'crane'), words, { stdio: ['ignore', 'ignore', 'pipe'] });
  return new Promise((resolve, reject) => {
    let lastLine = '';
    createInterface(child.stderr).on('line', (line) => {
      lastLine = line;
      const port = /serving on port (\d+)/.exec(line)?.[1];
      if (port !== undefined) resolve({ address: `127.0.0.1:${port}`, stop: () => child.kill('SIGKILL') });
    });
    child.on('error', reject).on('close', () => reject(new Error(`crane serves no registry: ${lastLine}`)));
  });
}
