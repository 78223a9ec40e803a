/** The Go modules that define what kube-apiserver stores, in the versions that the table of kinds covers. */
import { execFile } from 'node:child_process';
import { tmpdir } from 'node:os';
import { promisify } from 'node:util';

/** Oldest first. `v0.34.13` belongs to Kubernetes 1.34.13. Each one counts: some kinds and fields existed in a single release. */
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
] as const;

/** The folder of a module. Go downloads it once, and checks its sum. */
export async function downloadModule(name: string, version: string): Promise<string> {
  const { stdout } = await promisify(execFile)('go', ['mod', 'download', '-json', `${name}@${version}`], {
    cwd: tmpdir(),
  });
  return (JSON.parse(stdout) as { Dir: string }).Dir;
}
