/**
 * Builds the npm package from a git URL, and installs it where no file of this checkout can be found.
 *
 * @needs git
 */
import { execFile } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from '@jest/globals';
import { version } from '../../src/base/version.ts';
import { startSingle } from '../etcd/single.ts';
import { newFolder } from '../setup/folder.ts';

const root = resolve(import.meta.dirname, '../..');
const folder = newFolder();
const program = join(folder, 'elsewhere/node_modules/.bin/raftsman');
/** This Node comes first on the PATH, as for a user who has installed Node 26. */
const env = { ...process.env, PATH: [dirname(process.execPath), process.env['PATH']].join(delimiter) };
const run = (command: string, args: readonly string[], options = {}) =>
  promisify(execFile)(command, args, { env, cwd: folder, ...options });

let packed: { filename: string; size: number; files: { path: string }[] };

/** Creates a repository with the sources of the package. */
async function commitSources(repository: string): Promise<void> {
  for (const name of ['.gitignore', 'esbuild.config.js', 'npm-prepare.js', 'src', 'bin', 'README.md', 'LICENSE'])
    cpSync(join(root, name), join(repository, name), { recursive: true });
  // npm would clone the repository into its cache, and install devDependencies there. Here it finds them in a folder
  // above the clone.
  const { devDependencies: _, ...described } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  writeFileSync(join(repository, 'package.json'), JSON.stringify(described));
  mkdirSync(join(folder, 'cache'));
  symlinkSync(join(root, 'node_modules'), join(folder, 'cache/node_modules'));
  const settings = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgSign=false'];
  await run('git', ['init', '--quiet'], { cwd: repository });
  await run('git', ['add', '--all'], { cwd: repository });
  await run('git', [...settings, 'commit', '--quiet', '--message=All'], { cwd: repository });
}

beforeAll(async () => {
  const repository = join(folder, 'repository');
  await commitSources(repository);
  const npm = ['--offline', `--cache=${join(folder, 'cache')}`];
  const { stdout } = await run('npm', ['pack', '--json', '--allow-git=all', ...npm, `git+file://${repository}`]);
  // npm prints an array, and since version 12 an object.
  packed = Object.values<typeof packed>(JSON.parse(stdout))[0] as typeof packed;
  mkdirSync(join(folder, 'elsewhere'));
  await run('npm', ['install', ...npm, join(folder, packed.filename)], { cwd: join(folder, 'elsewhere') });
});

test('does not load Node’s web functions when a Job starts, which does not use them', async () => {
  const main = pathToFileURL(join(folder, 'elsewhere/node_modules/raftsman/dist/main.mjs')).href;
  const loaded = `process.argv = ['node', 'raftsman', 'job', '--help'];
    await import(${JSON.stringify(main)});
    console.error(process.moduleLoadList.filter((name) => /undici|_http_server/.test(name)).join());`;
  const { stderr } = await run(process.execPath, ['--input-type=module', '--eval', loaded]);
  expect(stderr).toBe('NativeModule _http_server\n');
});

test('is small, and has JavaScript, its licences and no sources', () => {
  expect(packed.size).toBeLessThan(8_000_000);
  const paths = packed.files.map(({ path }) => path);
  const needed = ['bin/raftsman', 'dist/main.mjs', 'dist/THIRD-PARTY-LICENSES.txt', 'LICENSE'];
  expect(paths).toEqual(expect.arrayContaining(needed));
  expect(paths.filter((path) => !/^(bin|dist)\/|^(package\.json|README\.md|LICENSE)$/.test(path))).toEqual([]);
});

test('keeps the names that a stack trace shows', () => {
  const read = (below: string, ending: string) =>
    globSync(join(below, `**/*${ending}`))
      .map((file) => readFileSync(file, 'utf8'))
      .join('\n');
  const code = read(join(folder, 'elsewhere/node_modules/raftsman/dist'), '.mjs');
  const privateMethods = new Set(read(join(root, 'src/member/raft'), '.ts').match(/(?<=^ {2})#\w+\(/gm));
  expect(privateMethods.size).toBeGreaterThan(10);
  const names = [...privateMethods, 'function withProductStores(', 'warnOfRetry=', 'ConfigurationError=class'];
  expect(names.filter((name) => !code.includes(name))).toEqual([]);
});

test('runs `raftsman node` and `raftsman archive`', async () => {
  expect((await run(program, ['node', '--help'])).stdout).toContain('--data-dir');
  const member = await startSingle();
  try {
    await run(program, ['archive', 'save', '--endpoints', member.url, 'a.tar.gz']);
  } finally {
    await member.close();
  }
  expect((await run(program, ['archive', 'verify', 'a.tar.gz'])).stdout).toContain('a.tar.gz is good');
});

test('has the plugin for kubectl with its completion, also as one file', async () => {
  const dist = join(folder, 'elsewhere/node_modules/raftsman/dist');
  for (const plugin of [join(dirname(program), 'kubectl-raftsman'), join(dist, 'kubectl-raftsman')])
    expect((await run(plugin, [])).stdout).toMatch(/^usage: kubectl raftsman COMMAND/);
  const plugin = join(dirname(program), 'kubectl-raftsman');
  expect((await run(plugin, ['help', 'restore'])).stdout).toMatch(/^usage: kubectl raftsman restore/);
  expect(JSON.parse((await run(plugin, ['version', '--client', '-o', 'json'])).stdout)).toEqual({
    plugin: { version },
  });
  expect((await run(join(dirname(program), 'kubectl_complete-raftsman'), ['sn'])).stdout).toMatch(
    /^snapshot\t.*\nsnapshots\t.*\n:4\n$/,
  );
});

test('says in one line that it was installed without its scripts', async () => {
  cpSync(join(root, 'bin'), join(folder, 'unbuilt/bin'), { recursive: true });
  await expect(run(join(folder, 'unbuilt/bin/raftsman'), ['version'])).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^raftsman: npm installed it without running its scripts.*--ignore-scripts=false\n$/),
  });
});

test.each([
  ['an old Node.js', 'v20.20.2', 'echo v20.20.2'],
  ['no Node.js', 'none', 'exit 127'],
])('names the required version in one line with %s', async (_, found, script) => {
  const bin = mkdtempSync(join(folder, 'bin-'));
  writeFileSync(join(bin, 'node'), `#!/bin/sh\n${script}\n`);
  chmodSync(join(bin, 'node'), 0o755);
  await expect(run(program, ['version'], { env: { PATH: `${bin}:/usr/bin:/bin` } })).rejects.toMatchObject({
    code: 1,
    stderr: `raftsman: needs Node.js 26 or newer. npm has installed none beside it, and PATH has ${found}: install it from https://nodejs.org\n`,
  });
});

test('uses the Node.js that npm installed with it if the machine’s is too old', async () => {
  const bin = mkdtempSync(join(folder, 'bin-'));
  writeFileSync(join(bin, 'node'), '#!/bin/sh\necho v20.20.2\n');
  chmodSync(join(bin, 'node'), 0o755);
  const beside = join(folder, 'elsewhere/node_modules/.bin/node');
  symlinkSync(process.execPath, beside);
  try {
    const { stdout } = await run(program, ['version'], { env: { PATH: `${bin}:/usr/bin:/bin` } });
    expect(stdout).toBe(`${version}\n`);
  } finally {
    rmSync(beside);
  }
});
