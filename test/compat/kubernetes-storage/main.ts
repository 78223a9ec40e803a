/**
 * `make test-kubernetes-storage`: Kubernetes' own tests of its storage, with an embedded member and with etcd.
 * Arguments go to the tests.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempDisposableSync, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { run } from '../../../hack/kubernetes/command.ts';
import { tool } from '../../../hack/kubernetes/go-build.ts';
import { versions } from '../../../hack/kubernetes/parts.ts';
import { cacheRoot } from '../../../hack/kubernetes/places.ts';
import { buildTests } from './build.ts';
import { compare, counts, type Results, readResults } from './results.ts';

/** Tests that may end differently, each with its reason. Explain them in docs/internals/reliability.md too. */
const knownDifferences: Readonly<Record<string, string>> = {};

const logs = join(cacheRoot(), 'kubernetes-storage');
mkdirSync(logs, { recursive: true });
using folder = mkdtempDisposableSync(join(tmpdir(), 'raftsman-storage-'));

console.log(`compiling the storage tests of Kubernetes ${versions.kubernetes}: some minutes the first time`);
const program = await buildTests(folder.path);
const bundle = join(folder.path, 'bundle');
await run(process.execPath, ['esbuild.config.js', bundle], { cwd: resolve(import.meta.dirname, '../../..') });

async function testWith(name: string, ...command: string[]): Promise<Results> {
  const file = join(logs, `${name}.log`);
  console.log(`${name}: running, with the output in ${file}`);
  await using log = await open(file, 'w');
  const tests = spawn(program, ['-test.v', '-test.timeout=30m', ...process.argv.slice(2)], {
    env: { TMPDIR: folder.path, SERVER_COMMAND: JSON.stringify(command) },
    stdio: ['ignore', log.fd, log.fd],
  });
  await once(tests, 'exit');
  const results = readResults(readFileSync(file, 'utf8'));
  console.log(`${name}: ${counts(results)}`);
  return results;
}

const ours = await testWith('embedded', process.execPath, join(bundle, 'main.mjs'), 'node');
const etcd = await testWith(`etcd-${versions.etcd}`, await tool('etcd'));
const findings = compare(ours, etcd, knownDifferences);
console.log(findings.map(({ line }) => line).join('\n') || 'no difference');
if (findings.some(({ isAccepted }) => !isAccepted)) process.exitCode = 1;
