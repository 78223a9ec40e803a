/**
 * The checkers that can catch a mutant. Each is a process of its own, which runs against the mutant's copy of the
 * source and prints what it found.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { type CheckerName, type Mutant, root } from './mutant.ts';

export interface Verdict {
  readonly caught: boolean;
  /** How many runs or tests it took, or how many found nothing. */
  readonly after: string;
  /** The error that was found. */
  readonly what: string;
}

interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly timedOut: boolean;
}

/** Far more than any checker needs. A mutant may run forever. */
const patienceMs = 600_000;

const running = new Set<() => void>();

export function endAll(): void {
  for (const end of running) end();
}

function run(args: readonly string[], cwd: string): Promise<Ended> {
  const flags = ['--disable-warning=ExperimentalWarning', '--experimental-vm-modules'];
  // With a process group of its own, all its processes can be ended.
  const child = spawn(process.execPath, [...flags, ...args], {
    cwd,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const end = (): void => {
    try {
      process.kill(-child.pid!, 'SIGKILL');
    } catch {
      // The process has already ended.
    }
  };
  running.add(end);
  let out = '';
  let timedOut = false;
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      out += text;
    });
  }
  const timer = setTimeout(() => {
    timedOut = true;
    end();
  }, patienceMs);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('close', (code) => {
      clearTimeout(timer);
      running.delete(end);
      resolve({ code, out, timedOut });
    });
  });
}

/**
 * If a checker ends without its own result, that does not count as a catch. A program that does not even start proves
 * nothing.
 */
function failed(name: CheckerName, { code, out, timedOut }: Ended): Error {
  const why = timedOut ? `did not end in ${patienceMs / 1000} s` : `ended with ${code}`;
  return new Error(`the checker ${name} ${why}:\n${out.slice(-3000)}`);
}

/**
 * Runs a program that looks for a seed. It exits with 1 and prints the seed, or with 0 and prints the number of runs.
 */
async function seek(name: CheckerName, program: readonly string[], cwd: string): Promise<Found> {
  const ended = await run(program, cwd);
  const { code, out } = ended;
  const found = /^seed (\d+) after (\d+) runs?\b[^\n:]*:?\s*(.*)$/m.exec(out);
  // A source that cannot run is not a valid mutant.
  if (/ReferenceError|SyntaxError/.test(found?.[3] ?? '')) throw failed(name, ended);
  if (code === 1 && found !== null) return { seed: Number(found[1]), what: found[3]! };
  if (code !== 0) throw failed(name, ended);
  return { seed: undefined, what: '' };
}

interface Found {
  readonly seed: number | undefined;
  readonly what: string;
}

/** Tries seeds from 1 on. A mutant may fail in several ways, and only those that match `shows` count. */
async function seeds(
  name: CheckerName,
  count: number,
  shows: RegExp,
  program: (from: number, count: number) => Promise<Found>,
): Promise<Verdict> {
  for (let from = 1; from <= count;) {
    const { seed, what } = await program(from, count - from + 1);
    if (seed === undefined) break;
    if (shows.test(what)) return { caught: true, after: runsOf(seed), what: `seed ${seed}: ${what}` };
    process.stderr.write(`${name} passes over seed ${seed}: ${what}\n`);
    from = seed + 1;
  }
  return { caught: false, after: runsOf(count), what: '' };
}

/** A seed that also fails with the source as it is says nothing about the mutant. */
async function seekInWorld(folder: string, mutant: Mutant, from: number, count: number): Promise<Found> {
  const program = (first: number, seeds: number) => [
    'test/stress/world/main.ts',
    '--first',
    ...(mutant.search ?? []),
    '--from',
    `${first}`,
    '--seeds',
    `${seeds}`,
  ];
  const found = await seek('world', program(from, count), folder);
  if (found.seed === undefined || mutant.changes.length === 0) return found;
  const unchanged = await seek('world', program(found.seed, 1), root);
  if (unchanged.seed === undefined) return found;
  process.stderr.write(`world passes over seed ${found.seed}, which fails without the mutant too: ${unchanged.what}\n`);
  return seekInWorld(folder, mutant, found.seed + 1, from + count - found.seed - 1);
}

const runsOf = (count: number): string => (count === 1 ? '1 run' : `${count} runs`);

/** Runs the project's own tests in the copy's folder. A failing property test tells which of its runs failed. */
async function tests(name: CheckerName, folder: string, files: readonly string[]): Promise<Verdict> {
  const jest = join(root, 'node_modules/jest/bin/jest.js');
  const flags = ['--config', join(folder, 'jest.config.js'), '--reporters', 'default', '--runInBand', '--bail'];
  const ended = await run([jest, ...files, ...flags], folder);
  const { code, out } = ended;
  const passed = /^Tests: .*?(\d+) passed/m.exec(out)?.[1];
  if (code === 0 && passed !== undefined) return { caught: false, after: `${passed} tests`, what: '' };
  const [, title] = /^ {2}● .* › (.*)$/m.exec(out) ?? [];
  if (code !== 1 || title === undefined) throw failed(name, ended);
  const runs = /Property failed after (\d+) tests?/.exec(out)?.[1];
  const why = /Cause:\s+(\S.*)/.exec(out)?.[1];
  return { caught: true, after: runs === undefined ? '1 test' : runsOf(Number(runs)), what: why ?? title };
}

export const checkers: Readonly<Record<CheckerName, (folder: string, mutant: Mutant) => Promise<Verdict>>> = {
  core: (folder) =>
    seeds('core', 1600, /./, (from, count) =>
      seek('core', ['test/member/raft/search.ts', '--from', `${from}`, '--seeds', `${count}`], folder),
    ),
  log: (folder) => tests('log', folder, ['wal-damage.test', 'wal-crash.test']),
  snapshots: (folder) => tests('snapshots', folder, ['snapshot-crash.test', 'snapshots-fuzz.test', 'recover.test']),
  leases: (folder) => tests('leases', folder, ['lessor.test']),
  watches: (folder) => tests('watches', folder, ['member/serve/watch/']),
  recovery: (folder) => tests('recovery', folder, ['restores/recovery/', 'lineage-folders.test']),
  world: (folder, mutant) => seeds('world', 100, /./, (from, count) => seekInWorld(folder, mutant, from, count)),
  cluster: (folder, { shows }) => {
    const program = ['test/stress/sim/sim.ts', '--source', join(folder, 'src'), '--no-shrink', '--processes', '1'];
    return seeds('cluster', 2000, shows ?? /./, (from, count) =>
      seek('cluster', [...program, '--from', `${from}`, '--seeds', `${count}`], root),
    );
  },
};
