/** Runs `raftsman archive …` in this process, and returns its output. */
import { runArchive } from '../../../src/tools/archive/archive.ts';

export async function archive(...argv: string[]) {
  let out = '';
  let err = '';
  const status = await runArchive(argv, { stdout: (text) => (out += text), stderr: (text) => (err += text), env: {} });
  return { status, out, err };
}
