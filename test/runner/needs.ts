/** What test files need of a machine beside Node, and which of it this machine has. */
import { run, which } from '../kubernetes/command.ts';
import { unpackDebian } from '../kubernetes/debian.ts';
import { buildParts, installedGoComplaint } from '../kubernetes/go-build.ts';
import { isBuilt } from '../kubernetes/go-settings.ts';
import type { Progress } from '../kubernetes/progress.ts';
import { unpackReady } from '../kubernetes/ready.ts';
import { machineComplaint } from '../kubernetes/sandbox.ts';
import { isInHistory } from '../node/first-release.ts';

interface Need {
  /** Completes "They need …". */
  readonly words: string;
  isThere(): boolean | Promise<boolean>;
  /** Builds or downloads programs, so that no test spends its time on that. False: the registry does not give them. */
  prepare?(progress: Progress): Promise<boolean>;
}

const has = (...commands: string[]): boolean => commands.every((command) => which(command) !== undefined);
const quickParts = ['etcd', 'etcdctl', 'etcdutl', 'versitygw'] as const;

/** Programs go into the cache under a lock, which `flock` takes. */
export const needs = {
  go: {
    words: 'Go 1.26',
    isThere: async () => has('flock') && (quickParts.every(isBuilt) || (await installedGoComplaint()) === undefined),
    prepare: (progress) => buildParts(quickParts, progress).then(() => true),
  },
  root: {
    words: 'root on Linux, with iproute2 and the right to make namespaces',
    // Root in a container usually lacks that right.
    isThere: async () =>
      machineComplaint(process.getuid?.(), process.platform, has) === undefined &&
      run('unshare', ['--mount', '--net', '--pid', '--fork', '--mount-proc', 'true']).then(
        () => true,
        () => false,
      ),
  },
  conda: {
    words: 'micromamba, mamba or conda with access to conda-forge',
    isThere: () => has('flock') && ['micromamba', 'mamba', 'conda'].some((command) => has(command)),
    prepare: async (progress) => (await unpackReady(progress)) !== undefined,
  },
  'apt-get': {
    words: 'apt-get',
    isThere: () => has('flock', 'apt-get', 'dpkg', 'dpkg-deb'),
    prepare: (progress) => unpackDebian('prometheus', progress).then(() => true),
  },
  history: { words: 'git, tar and a clone with its whole history', isThere: () => has('git', 'tar') && isInHistory },
  linux: { words: 'Linux', isThere: () => process.platform === 'linux' },
  chromium: { words: 'chromium', isThere: () => has('chromium') },
  clients: { words: 'Python, Java and Maven', isThere: () => has('python3', 'java', 'mvn') },
} as const satisfies Record<string, Need>;

export type NeedName = keyof typeof needs;

const byName: readonly (readonly [RegExp, readonly NeedName[]])[] = [
  [/^test\/e2e\//, ['go', 'root', 'apt-get', 'history', 'chromium']],
  [/\.clients\.test\.ts$/, ['go', 'root', 'clients']],
  [/\.integration\.test\.ts$/, ['root', 'conda']],
  [/\.peers\.test\.ts$/, ['go']],
];

/** A file's name says what it needs. A line ` * @needs root conda go` in its first comment replaces that. */
export function needsOf(file: string, text: string): readonly NeedName[] {
  const named = /^ \* @needs (.*)$/m.exec(text)?.[1]?.split(' ');
  if (named === undefined) return byName.find(([name]) => name.test(file))?.[1] ?? [];
  const unknown = named.find((name) => !Object.hasOwn(needs, name));
  if (unknown !== undefined)
    throw new Error(`${file}: @needs ${unknown}: must be one of ${Object.keys(needs).join(', ')}`);
  return named as NeedName[];
}

export interface Choice {
  readonly runnable: readonly string[];
  /** One line: how many files cannot run here, and what they need. Undefined if all can run. */
  readonly leftOut: string | undefined;
}

/** Looks at the machine, and prepares the programs of the files that can run on it. */
export async function choose(
  files: ReadonlyMap<string, readonly NeedName[]>,
  progress: Progress,
  machine: Readonly<Record<NeedName, Need>> = needs,
): Promise<Choice> {
  const missing = new Set<NeedName>();
  const runnable = () => [...files].filter(([, wanted]) => !wanted.some((name) => missing.has(name)));
  const forEachNeed = (look: (need: Need) => boolean | undefined | Promise<boolean>) =>
    Promise.all(
      [...new Set(runnable().flatMap(([, wanted]) => wanted))].map(async (name) => {
        if ((await look(machine[name])) === false) missing.add(name);
      }),
    );
  await forEachNeed((need) => need.isThere());
  await forEachNeed((need) => need.prepare?.(progress));
  const count = (name: NeedName) => [...files.values()].filter((wanted) => wanted.includes(name)).length;
  const reasons = (Object.keys(machine) as NeedName[])
    .filter((name) => missing.has(name))
    .map((name) => `${machine[name].words} (${count(name)})`);
  const left = files.size - runnable().length;
  return {
    runnable: runnable().map(([file]) => file),
    leftOut: left === 0 ? undefined : `Left out ${left} of ${files.size} test files. They need: ${reasons.join('; ')}.`,
  };
}
