/**
 * Runs seeds in a process of their own, as `make world` does. Jest's module loader takes real time, and would make runs
 * differ.
 */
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

export const runSeeds = (from: number, seeds: number, ...choice: string[]): Promise<Report[]> =>
  runList(
    Array.from({ length: seeds }, (_, at) => from + at),
    ...choice,
  );

/**
 * One process runs them all. Its first run takes several times as long as a later one, since V8 compiles the operator
 * meanwhile.
 */
export async function runList(seeds: readonly number[], ...choice: string[]): Promise<Report[]> {
  const { out } = await runMain('--json', '--list', seeds.join(), ...choice);
  const lines = out.split('\n').filter((line) => line.startsWith('{"seed"'));
  if (lines.length !== seeds.length)
    throw new Error(`only ${lines.length} of ${seeds.length} runs have ended:\n${out.slice(-3000)}`);
  return lines.map((line) => JSON.parse(line) as Report);
}

export function expectNoFailures(reports: readonly Report[]): void {
  const failed = reports.flatMap(({ seed, failures }) =>
    failures.map(({ kind, cause }) => `make world SEED=${seed} ARGS='--kind ${kind}' (${cause})`),
  );
  expect(failed).toEqual([]);
}
