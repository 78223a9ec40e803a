import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { build, type Metafile } from 'esbuild';
import { jobVerbs } from '../../../src/archives/contract/job-verbs.ts';
import { neededBy } from '../../architecture/imports.ts';

const root = resolve(import.meta.dirname, '../../..');
const jobs = 'src/tools/jobs';
const verbs = Object.keys(jobVerbs);
let bundle: Metafile;

beforeAll(async () => {
  ({ metafile: bundle } = await build({
    absWorkingDir: root,
    entryPoints: [`${jobs}/job-command.ts`],
    outdir: 'unwritten',
    write: false,
    metafile: true,
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
  }));
});

/** The sources in the chunks that are loaded before this file runs. */
function listLoaded(file: string): readonly string[] {
  const chunks = Object.entries(bundle.outputs);
  const [first] = chunks.find(([, { entryPoint }]) => entryPoint === `${jobs}/${file}`)!;
  const targets = chunks.map(([name, { imports }]) => {
    const eager = imports.filter(({ kind, external }) => kind === 'import-statement' && !external);
    return [name, eager.map(({ path }) => path)] as const;
  });
  const loaded = neededBy(first, new Map(targets));
  return [...loaded].flatMap((name) => Object.keys(bundle.outputs[name]!.inputs));
}

test('each row of the table has a file, and each file a row', () => {
  expect(readdirSync(join(root, jobs, 'verbs')).sort()).toEqual(verbs.map((verb) => `${verb}.ts`).sort());
});

test.each(verbs)('the bundle has %s in a chunk of its own, which exports run', (verb) => {
  const chunk = Object.values(bundle.outputs).find(({ entryPoint }) => entryPoint === `${jobs}/verbs/${verb}.ts`);
  expect(chunk?.exports).toContain('run');
});

test('only the verbs that always call members load the engines at their start', () => {
  expect(verbs.filter((verb) => listLoaded(`verbs/${verb}.ts`).includes('src/engines/register.ts'))).toEqual([
    'save',
    'put-back',
    'follow',
  ]);
  expect(listLoaded('archive-command.ts')).not.toContain('src/engines/register.ts');
});

test('prepare loads no store and no engine at its start', () => {
  const loaded = ['job-command.ts', 'prepare/prepare-command.ts'].flatMap(listLoaded);
  expect(loaded).toContain(`${jobs}/prepare/prepare.ts`);
  expect(loaded.filter((file) => /^src\/(archives\/stores|engines)\//.test(file))).toEqual([]);
});
