/** The Go modules that define what kube-apiserver stores, in the versions that the table of kinds covers. */
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

/**
 * Oldest first. `v0.34.13` belongs to Kubernetes 1.34.13. Each one counts: some kinds and fields existed in a single
 * release.
 */
export const moduleVersions = [
  'v0.28.15',
  'v0.29.15',
  'v0.30.14',
  'v0.31.14',
  'v0.32.13',
  'v0.33.13',
  'v0.34.13',
  'v0.35.12',
  'v0.36.8',
  'v0.37.4',
  'v0.38.0',
] as const;

const runGo = (...words: string[]) =>
  promisify(execFile)('go', words, { cwd: tmpdir(), env: { ...process.env, GOTOOLCHAIN: 'local' } });

/** The folder of a module. Go downloads it once, and checks its sum. */
export async function downloadModule(name: string, version: string): Promise<string> {
  const module = `${name}@${version}`;
  await runGo('mod', 'download', module).catch((error: Error) => {
    // Go says this after it has checked and unpacked the module. Nothing here compiles it, so an older Go will do.
    if (!error.message.includes(`${module} requires go >=`)) throw error;
  });
  return join((await runGo('env', 'GOMODCACHE')).stdout.trim(), module);
}
