/** Runs `raftsman archive …` in this process, and returns its output. */
import { runArchive } from '../../../src/tools/archive/archive.ts';

export async function archive(...argv: string[]) {
  const env = { RAFTSMAN_CHECK_AFTER_MS: '0' };
  let out = '';
  let err = '';
  const status = await runArchive(argv, { stdout: (text) => (out += text), stderr: (text) => (err += text), env });
  return { status, out, err };
}
