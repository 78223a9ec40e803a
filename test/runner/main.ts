/**
 * What `make test`, `test-processes`, `test-stories`, `test-changed`, `test-all`, `test-weekly` and `test-stalled` run:
 *
 *     main.ts SUITE[,SUITE…] [--file PART OF A PATH]… [--since COMMIT] [--part N/M] [--stalls SEED] [--record]
 *       [-- ARGUMENTS OF JEST]
 *
 * It looks at the machine first, and then runs Jest once for each suite. The last line counts all of them.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { availableParallelism, totalmem } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Failure } from '../../hack/kubernetes/failure.ts';
import { toStderr } from '../../hack/kubernetes/progress.ts';
import { newFolder } from '../setup/folder.ts';
import { chooseChanged, readChanges } from './changed.ts';
import { thisMachine } from './machine.ts';
import { choose, needsOf } from './needs.ts';
import { choosePart } from './parts.ts';
import { readResults } from './results.ts';
import { keepStalling, stallMs } from './stalls.ts';
import { allTestFiles, countWorkers, root, type Suite, suiteOf } from './suites.ts';
import { readTimes, recordTimes } from './times.ts';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    part: { type: 'string', default: '1/1' },
    record: { type: 'boolean' },
    since: { type: 'string' },
    stalls: { type: 'string' },
    file: { type: 'string', multiple: true },
  },
});
const [names = 'quick', ...forJest] = positionals;
const suites = names.split(',') as Suite[];

/**
 * By default, V8 collects the whole heap after every few large buffers. A worker's heap holds the modules of many test
 * files, so that took most of the processor time of tests that read archives.
 */
const fewerCollections = [
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=384',
  '--min-semi-space-size=32',
];

async function jest(suite: Suite, files: readonly string[], env: NodeJS.ProcessEnv): Promise<boolean> {
  const isShort = suite === 'quick' || suite === 'processes';
  const words = [
    ...(isShort ? fewerCollections : []),
    ...['--disable-warning=ExperimentalWarning', '--experimental-vm-modules', 'node_modules/jest/bin/jest.js'],
    ...forJest,
    `--maxWorkers=${countWorkers(suite, availableParallelism(), totalmem())}`,
    '--passWithNoTests',
    // The other files are ignored, so that a pattern in ARGS chooses among these.
    `--testPathIgnorePatterns=^(?!.*/(${files.map((file) => file.replaceAll('.', '\\.')).join('|')})$)`,
  ];
  // These never compile a Kubernetes.
  const release = isShort ? { RAFTSMAN_KUBERNETES: 'ready' } : {};
  const child = spawn(process.execPath, words, { cwd: root, stdio: 'inherit', env: { ...env, ...release } });
  const ended = new AbortController();
  const stalls =
    values.stalls === undefined ? undefined : keepStalling(child.pid!, Number(values.stalls), ended.signal);
  // A stalled process must go on before this one ends, or it would not see the interruption.
  const interrupt = () => {
    ended.abort();
    child.kill('SIGINT');
  };
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt);
  const [status, signal] = (await once(child, 'exit')) as [number | null, string | null];
  process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  const wasInterrupted = ended.signal.aborted;
  ended.abort();
  if (stalls) process.stderr.write(`${await stalls} stalls of ${stallMs / 1000} s, with SEED=${values.stalls}\n`);
  if (wasInterrupted || signal !== null)
    throw new Failure('COMMAND_FAILED', `Jest was ended by ${signal ?? 'a signal'}`);
  return status === 0;
}

async function main(): Promise<boolean> {
  if (values.stalls !== undefined && !/^\d+$/.test(values.stalls))
    throw new Failure('BAD_ARGUMENT', `SEED=${values.stalls}: must be a whole number`);
  const ofSuites = allTestFiles().filter((file) => suites.includes(suiteOf(file)));
  const named = choosePart(ofSuites, values.part, readTimes()).filter(
    (file) => values.file?.some((part) => file.includes(part)) ?? true,
  );
  if (named.length === 0)
    throw new Failure('BAD_ARGUMENT', `FILE=${values.file?.join(' ')}: no test file has that in its path`);
  const changed =
    values.since === undefined ? undefined : chooseChanged(named, await readChanges(values.since), readTimes());
  if (changed) process.stdout.write(`${changed.report}\n`);
  const files = changed?.files ?? named;
  const wanted = new Map(files.map((file) => [file, needsOf(file, readFileSync(join(root, file), 'utf8'))]));
  const { runnable, leftOut } = await choose(wanted, toStderr(), thisMachine);
  // Only these, on a person's machine, may leave files out.
  const isLenient = names === 'quick' || names === 'processes';
  if (leftOut !== undefined && (!isLenient || process.env['CI'] === 'true')) {
    const why = isLenient
      ? 'With CI=true, nothing may be left out.'
      : 'Only `make test` and `make test-processes` run without them.';
    throw new Failure('MISSING_COMMAND', `${leftOut} ${why}`);
  }
  const folder = newFolder();
  const env = {
    RAFTSMAN_TEST_RESULTS: join(folder, 'results'),
    ...process.env,
    RAFTSMAN_TEST_LEFT_OUT: leftOut ?? changed?.omission,
  };
  try {
    let passed = true;
    for (const suite of suites) {
      const ofSuite = runnable.filter((file) => suiteOf(file) === suite);
      if (ofSuite.length > 0) passed = (await jest(suite, ofSuite, env)) && passed;
    }
    const results = values.record && readResults(env.RAFTSMAN_TEST_RESULTS);
    if (results) recordTimes(results);
    return passed;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

try {
  process.exitCode = (await main()) ? 0 : 1;
} catch (error) {
  if (!(error instanceof Failure)) throw error;
  process.stderr.write(`${error.message}\n`);
  process.exitCode = 1;
}
