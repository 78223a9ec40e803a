import { existsSync, mkdirSync, renameSync, rmSync, symlinkSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { run, which } from './command.ts';
import type { Failure } from './failure.ts';
import {
  checkDisk,
  compileSettings,
  DISK_TO_COMPILE,
  goComplaint,
  isBuilt,
  partFolder,
  sourcesOf,
  toolPath,
  versioned,
} from './go-settings.ts';
import { withLock } from './lock.ts';
import {
  type EtcdProgram,
  type EtcdVersion,
  etcdPart,
  etcdPrograms,
  type GoPart,
  type GoPartName,
  goParts,
  partOf,
  type ToolName,
} from './parts.ts';
import { cacheRoot } from './places.ts';
import { type Progress, toStderr } from './progress.ts';
import { chosenRelease, unpackRelease } from './ready.ts';

/** Why this machine cannot build parts, or undefined. */
export async function installedGoComplaint(): Promise<Failure | undefined> {
  const go = which('go');
  return goComplaint(go && (await run(go, ['version'], { env: compileSettings().environment })));
}

/**
 * Builds the missing parts. Those with the same go.mod are built by one `go build`, which compiles each package only
 * once and uses both cores.
 */
export async function buildParts(parts: readonly GoPartName[], progress: Progress): Promise<void> {
  if (parts.every(isBuilt)) return;
  await withLock('go-build', async () => {
    const missing = parts.filter((part) => !isBuilt(part));
    if (missing.length === 0) return;
    const complaint = await installedGoComplaint();
    if (complaint) throw complaint;
    checkDisk(cacheRoot(), DISK_TO_COMPILE);
    await progress.step(
      `build ${missing.map(versioned).join(', ')} from Go modules`,
      async () => {
        const modules = Map.groupBy(missing, (part) => sourcesOf(goParts[part]));
        for (const together of modules.values()) await compile(together, progress);
      },
      { begin: true },
    );
  });
}

/** A package of Kubernetes takes 0.4 s of processor time. */
function howLong(packages: number, processors: number): string {
  const minutes = Math.max(1, Math.round((packages * 0.4) / processors / 60));
  return `at most ${packages} Go packages to compile: ${minutes} min on ${processors} processors, if none is compiled yet`;
}

async function compile(parts: readonly GoPartName[], progress: Progress): Promise<void> {
  const aside = join(cacheRoot(), 'parts', `.building-${process.pid}`);
  rmSync(aside, { recursive: true, force: true });
  mkdirSync(aside, { recursive: true });
  let downloaded = 0;
  let compiled = 0;
  let all = 0;
  const linesOf = (text: string) => text.split('\n').filter((line) => line !== '').length;
  const ticker = setInterval(
    () =>
      progress.now(
        all === 0 ? `${downloaded} Go modules downloaded` : `${compiled} of at most ${all} Go packages compiled`,
      ),
    1_000,
  );
  try {
    const packages = parts.map((part) => goParts[part].package);
    const { sources: cwd, environment: env, flags } = compileSettings(goParts[parts[0]!]);
    const settings = { cwd, env, failure: 'BUILD_FAILED' } as const;
    const needed = await run('go', ['list', '-deps', ...packages], {
      ...settings,
      onOutput: (text) => (downloaded += text.split('go: downloading').length - 1),
    });
    all = linesOf(needed);
    progress.note(howLong(all, availableParallelism()));
    const count = (text: string) => (compiled += linesOf(text));
    await run('go', ['build', '-v', ...flags, '-o', `${aside}/`, ...packages], {
      ...settings,
      onOutput: count,
    });
    for (const part of parts) install(part, aside);
  } finally {
    clearInterval(ticker);
    rmSync(aside, { recursive: true, force: true });
  }
}

/** Puts a part's binary and its links in place with a single rename, so that other processes never find half of it. */
function install(part: GoPartName, aside: string): void {
  const { output, names }: GoPart = goParts[part];
  const folder = join(aside, `${part}.d`);
  mkdirSync(folder);
  renameSync(join(aside, output), join(folder, names[0]));
  for (const name of names.slice(1)) symlinkSync(names[0], join(folder, name));
  renameSync(folder, partFolder(part));
}

/** The programs of an etcd, by name. They are built first if they are not in the cache. */
export async function etcdTools(
  version: EtcdVersion,
  progress: Progress = toStderr(),
): Promise<Record<EtcdProgram, string>> {
  const part = (program: EtcdProgram) => etcdPart(program, version);
  await buildParts([...new Set(etcdPrograms.map(part))], progress);
  const path = (program: EtcdProgram) => join(partFolder(part(program)), program);
  return { etcd: path('etcd'), etcdctl: path('etcdctl'), etcdutl: path('etcdutl') };
}

/** The path of a tool. It is compiled first if it is not in the cache. */
export async function compiledTool(name: ToolName, progress: Progress = toStderr()): Promise<string> {
  const path = toolPath(name);
  const part = partOf(name);
  if (part !== undefined && !existsSync(path)) await buildParts([part], progress);
  return path;
}

/**
 * The path of `kubectl`, `helm`, `etcdctl`, `etcdutl`, `etcd`, `benchmark` and others. `RAFTSMAN_KUBERNETES` chooses
 * the release of the first two, and the others are always compiled.
 */
export async function tool(name: ToolName, progress: Progress = toStderr()): Promise<string> {
  const folder = name === 'kubectl' || name === 'helm' ? await unpackRelease(chosenRelease(), progress) : undefined;
  return folder === undefined ? compiledTool(name, progress) : join(folder, name);
}
