/** Runs seeds in a process of their own, as `make world` does. Jest's module loader takes real time, and would make runs differ. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { compiled } from '../../setup/program.ts';
import type { Report } from './main.ts';

const main = join(import.meta.dirname, 'main.ts');

/** Resolves to all that it has printed, also if it fails. */
export function runMain(...args: string[]): Promise<{ readonly code: number; readonly out: string }> {
  return new Promise((resolve) => {
    execFile(
      process.execPath,
      [main, ...args],
      { maxBuffer: 256 << 20, env: { ...process.env, ...compiled } },
      (error, stdout, stderr) => resolve({ code: Number(error?.code ?? 0), out: `${stdout}${stderr}` }),
    );
  });
}

export async function runSeeds(from: number, seeds: number, ...choice: string[]): Promise<Report[]> {
  const { out } = await runMain('--json', '--from', `${from}`, '--seeds', `${seeds}`, ...choice);
  const lines = out.split('\n').filter((line) => line.startsWith('{"seed"'));
  if (lines.length !== seeds) throw new Error(`only ${lines.length} of ${seeds} runs have ended:\n${out.slice(-3000)}`);
  return lines.map((line) => JSON.parse(line) as Report);
}

export function expectNoFailures(reports: readonly Report[]): void {
  const failed = reports.flatMap(({ seed, failures }) =>
    failures.map(({ kind, cause }) => `make world SEED=${seed} ARGS='--kind ${kind}' (${cause})`),
  );
  expect(failed).toEqual([]);
}
