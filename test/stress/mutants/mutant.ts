/** A mutant: a copy of the source in which one rule is disabled. */
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const root = join(import.meta.dirname, '../../..');
/** Beside src, so that imports of packages are found from there as well. */
const copies = join(root, '.mutants');

/**
 * The checkers in `checkers.ts`: the simulation of the core alone, the crash tests of the log and of snapshots, the
 * simulation of whole clusters, the property tests of leases and watches, the tests of a recovery, and the simulation
 * of the operator.
 */
export type CheckerName = 'core' | 'log' | 'snapshots' | 'cluster' | 'leases' | 'watches' | 'recovery' | 'world';

export interface Change {
  /** Relative to src. */
  readonly file: string;
  /** This text must occur exactly once. */
  readonly from: string;
  readonly to: string;
}

export interface Mutant {
  readonly name: string;
  /** The rule that the mutant breaks. */
  readonly rule: string;
  /** The source of the rule: the thesis, or an ID from test/architecture/conformance.md. */
  readonly source: string;
  readonly changes: readonly Change[];
  /**
   * In the simulations of whole clusters and of the operator, a mutant can cause many errors. Only those that match
   * count. Default: all.
   */
  readonly shows?: RegExp;
  /**
   * For the simulation of the operator: flags of `test/stress/world/main.ts` that choose the deeds and the kind of
   * failure.
   */
  readonly search?: readonly string[];
  /** Each of them must catch the mutant. */
  readonly checkers: readonly CheckerName[];
}

/** The unchanged source. A checker that reports an error here is wrong. */
export const unchanged: Mutant = {
  name: 'control',
  rule: 'none: the source as it is',
  source: '',
  changes: [],
  checkers: ['core', 'log', 'snapshots', 'cluster', 'leases', 'watches', 'recovery', 'world'],
};

/** Throws unless the text to replace occurs exactly once. A mutant without a change would prove nothing. */
export function changedText(text: string, { file, from, to }: Change): string {
  const found = text.split(from).length - 1;
  if (found !== 1) throw new Error(`src/${file} holds this ${found} times instead of once:\n${from}`);
  // A function, because the replacement may contain dollar signs.
  return text.replace(from, () => to);
}

/** The changed files, by their path relative to src. */
export function changedFiles({ changes }: Mutant): ReadonlyMap<string, string> {
  const files = new Map<string, string>();
  for (const change of changes) {
    const text = files.get(change.file) ?? readFileSync(join(root, 'src', change.file), 'utf8');
    files.set(change.file, changedText(text, change));
  }
  return files;
}

/** The project's configuration for unit tests, with the copy's own folder. */
const jestConfig = `import config from '../../jest.config.js';
const [unit] = config.projects;
const inProject = (path) => path.replace('<rootDir>', unit.rootDir);
export default {
  ...unit,
  testEnvironment: inProject(unit.testEnvironment),
  runtime: inProject(unit.runtime),
  testTimeout: config.testTimeout,
  rootDir: import.meta.dirname,
};
`;

/** What tests read besides `src` and `test`. A copy only links to it. */
const linked = ['charts', 'crds', 'docs'];

export interface Copy {
  /** Has `src`, and the tests that run against it. */
  readonly folder: string;
  remove(): void;
}

export function copyOf(mutant: Mutant, checker: CheckerName): Copy {
  const folder = join(copies, `${mutant.name}-${checker}-${process.pid}`);
  const files = changedFiles(mutant);
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const part of ['src', 'test']) cpSync(join(root, part), join(folder, part), { recursive: true });
  for (const part of linked) symlinkSync(join(root, part), join(folder, part));
  writeFileSync(join(folder, 'jest.config.js'), jestConfig);
  // The name is left out, since Jest accepts each name only once.
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as { version: string };
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ version, type: 'module' }));
  for (const [file, text] of files) writeFileSync(join(folder, 'src', file), text);
  return { folder, remove: () => rmSync(folder, { recursive: true, force: true }) };
}
