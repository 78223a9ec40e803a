/** Runs the simulation as `make sim` does, for tests. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

const flags = ['--disable-warning=ExperimentalWarning', join(import.meta.dirname, 'sim.ts')];
/** For thousands of seeds, on a busy machine. */
export const patienceMs = 60 * 60_000;

export interface Ended {
  readonly code: number;
  readonly out: string;
}

export async function sim(...args: string[]): Promise<Ended> {
  try {
    const { stdout } = await promisify(execFile)(process.execPath, [...flags, ...args], { maxBuffer: 64 << 20 });
    return { code: 0, out: stdout };
  } catch (error) {
    const { code, stdout, stderr } = error as { code: number; stdout: string; stderr: string };
    return { code, out: `${stdout}${stderr}` };
  }
}
