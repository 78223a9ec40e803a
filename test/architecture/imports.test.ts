import { readFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { circles, filesBelow, type Import, importsIn, wayTo } from './imports.ts';

const root = resolve(import.meta.dirname, '../..');
const { texts, imports } = filesBelow(join(root, 'src'));
/** By their paths in the repository: tests import what `hack` builds. */
const tests = filesBelow(root, ['test', 'hack']);

const partOf = (file: string) => file.split('/', 1)[0]!;

/** The folders of these parts are modules. Any other part is one module. */
const withModules = ['operator', 'member', 'archives', 'tools'];
const depthOf = (file: string) => (withModules.includes(partOf(file)) ? 2 : 1);
const moduleOf = (file: string) => file.split('/', depthOf(file)).join('/');
/** A file's folder within its module. A file outside of such a folder counts as a folder of its own. */
const folderOf = (file: string) => file.split('/', depthOf(file) + 1).join('/');

const folders = (of: (file: string) => string) =>
  [...new Set([...texts.keys()].map(of))].filter((name) => !name.endsWith('.ts')).sort();
const isBelow = (file: string, place: string) => file === place || file.startsWith(`${place}/`);

const MAX_LINES = 10_000;
const pureBase = ['base/crc', 'base/sort-keys.ts', 'base/time-units.ts', 'base/varint.ts'];
/** They import no file of another module, except for those of `pureBase`. */
const pure = ['member/raft', 'member/mvcc', ...pureBase, 'operator/schedule', 'api'];

/**
 * The rows of a table in the page on the architecture, by their first cell. Each has what its other cells have in
 * backticks.
 */
function tableOf(heading: string): Map<string, string[][]> {
  const page = readFileSync(join(root, 'docs/internals/architecture.md'), 'utf8');
  const section = page.split(/^## /m).find((one) => one.startsWith(heading)) ?? '';
  const namesIn = (cell: string) => [...cell.matchAll(/`([^`]+)`/g)].flatMap(([, names]) => names!.split(' '));
  const rows = [...section.matchAll(/^\| `([\w/-]+)` \|(.*)\|$/gm)];
  return new Map(rows.map(([, name, rest]) => [name!, rest!.split('|').map(namesIn)]));
}
const [parts, modules] = [tableOf('Parts'), tableOf('Modules')];

/** The imports of each file, including those of types. */
const targetsOf = (all: readonly Pick<Import, 'file' | 'target'>[]) =>
  new Map([...Map.groupBy(all, ({ file }) => file)].map(([file, some]) => [file, some.map(({ target }) => target)]));

const ownImports = imports.filter(({ target }) => texts.has(target));
const between = (placeOf: (file: string) => string) =>
  ownImports
    .map(({ file, target }) => ({ file: placeOf(file), target: placeOf(target) }))
    .filter(({ file, target }) => file !== target);
const sorted = (names: readonly string[]) => [...new Set(names)].sort();

describe('modules and their imports', () => {
  test('a part imports exactly what the table of parts says', () => {
    const found = folders(partOf).map((part) => {
      const targets = ownImports.filter(({ file, target }) => partOf(file) === part && partOf(target) !== part);
      const listed = parts.get(part)?.at(-1) ?? [];
      return [part, sorted(targets.map(({ target }) => listed.find((place) => isBelow(target, place)) ?? target))];
    });
    expect(Object.fromEntries([...parts].map(([part, cells]) => [part, sorted(cells.at(-1)!)]))).toEqual(
      Object.fromEntries(found),
    );
  });

  test('and only parts below it in that table, but the operator no member', () => {
    const order = ['main.ts', ...parts.keys()];
    const isWrong = ({ file, target }: Pick<Import, 'file' | 'target'>) =>
      order.indexOf(target) < order.indexOf(file) || (file === 'operator' && target === 'member');
    expect(between(partOf).filter(isWrong)).toEqual([]);
  });

  test('a module imports exactly those of its part that the table of modules says', () => {
    const targets = targetsOf(between(moduleOf).filter(({ file, target }) => partOf(file) === partOf(target)));
    const found = folders(moduleOf).map((module) => [
      module,
      sorted((targets.get(module) ?? []).map((one) => basename(one))),
    ]);
    expect(Object.fromEntries([...modules].map(([module, cells]) => [module, sorted(cells.at(-1)!)]))).toEqual(
      Object.fromEntries(found),
    );
  });

  test('each module has the file to begin with', () => {
    expect([...modules].map(([module, [, begin]]) => `${module}/${begin}`).filter((file) => !texts.has(file))).toEqual(
      [],
    );
  });

  test(`no module has more than ${MAX_LINES} written lines, comments aside`, () => {
    const linesIn = (module: string) =>
      [...texts]
        .filter(([file]) => moduleOf(file) === module && !isBelow(file, 'etcd/gen'))
        .reduce(
          (sum, [, text]) => sum + text.split('\n').filter((line) => !/^\s*(\/[/*]|\*[ /]|\*$)/.test(line)).length - 1,
          0,
        );
    expect(folders(moduleOf).filter((module) => linesIn(module) > MAX_LINES)).toEqual([]);
  });

  test('two modules never need each other', () => {
    expect(circles(targetsOf(between(moduleOf)))).toEqual([]);
  });

  test('nor do two folders in a module', () => {
    expect(circles(targetsOf(between(folderOf)))).toEqual([]);
  });

  test('no files import each other in a circle', () => {
    expect(circles(targetsOf(imports))).toEqual([]);
  });

  test('nor do those of hack', () => {
    expect(circles(targetsOf(tests.imports.filter(({ file }) => isBelow(file, 'hack'))))).toEqual([]);
  });

  test('the pure modules import nothing but the pure files of base', () => {
    const isWrong = ({ file, target }: Import) =>
      pure.some((place) => isBelow(file, place) && ![place, ...pureBase].some((allowed) => isBelow(target, allowed)));
    expect(ownImports.filter(isWrong)).toEqual([]);
  });

  test('relative imports name a file that exists, with its .ts', () => {
    const dangling = imports.filter(({ target, isPackage }) => !isPackage && !texts.has(target));
    expect(dangling).toEqual([]);
  });

  test('raft, mvcc and what they may import are pure: no node:*, no clock, no timer, no randomness', () => {
    const impure = [...texts]
      .filter(([file]) => ['member/raft', 'member/mvcc', ...pureBase].some((place) => isBelow(file, place)))
      .flatMap(([file, text]) => {
        const code = text.replace(/\/\*[\s\S]*?\*\/|\/\/.*$/gm, '');
        return [
          ...code.matchAll(
            /['"]node:[^'"]+['"]|\bDate\b|\bperformance\b|\bsetTimeout\b|\bsetInterval\b|\bsetImmediate\b|\bMath\.random\b|\bprocess\.|\bBuffer\b/g,
          ),
        ].map((match) => `${file}: ${match[0]}`);
      });
    expect(impure).toEqual([]);
  });

  test('only kube imports @kubernetes/client-node, and only stores the AWS SDK', () => {
    const wrong = imports
      .filter(
        ({ file, target }) =>
          (target.startsWith('@kubernetes/') && moduleOf(file) !== 'kube') ||
          (target.startsWith('@aws-sdk/') && moduleOf(file) !== 'archives/stores'),
      )
      .map(({ file, target }) => `${file} -> ${target}`);
    expect(wrong).toEqual([]);
  });

  test('a member loads neither gRPC’s library nor Kubernetes, which would cost memory and time at its start', () => {
    const targets = targetsOf(imports.filter(({ typesOnly }) => !typesOnly));
    expect(wayTo('member/start/process.ts', (target) => /^@(grpc|kubernetes)\//.test(target), targets)).toBeUndefined();
  });

  test('only `raftsman archive` can load a person’s cloud logins', () => {
    const targets = targetsOf(imports.filter(({ typesOnly }) => !typesOnly));
    const isLogin = (target: string) => isBelow(target, 'tools/archive/logins');
    const commands = [...targets.get('main.ts')!, 'tools/plugin/one-file.ts'];
    expect(commands.filter((file) => wayTo(file, isLogin, targets))).toEqual(['tools/archive/archive.ts']);
  });

  test('the libraries of Azure and Google load only through six files, which are imported lazily', () => {
    const targets = targetsOf(imports.filter(({ typesOnly, isLazy }) => !typesOnly && !isLazy));
    const isLibrary = (target: string) => /^(@azure\/|@google-cloud\/|google-auth-library)/.test(target);
    expect([...texts.keys()].filter((file) => wayTo(file, isLibrary, targets)).sort()).toEqual([
      'archives/stores/azure/azure-client.ts',
      'archives/stores/azure/azure-tokens.ts',
      'archives/stores/gcs/gcs-client.ts',
      'archives/stores/gcs/google-tokens.ts',
      'tools/archive/logins/azure-login.ts',
      'tools/archive/logins/google-login.ts',
    ]);
  });

  test('no file is called utils, helpers or common', () => {
    const everything = [...texts.keys(), ...tests.texts.keys()];
    expect(everything.filter((path) => /(^|[/\\.-])(utils?|helpers?|common|misc)([/\\.-]|$)/i.test(path))).toEqual([]);
  });
});

describe('the tests', () => {
  const targets = targetsOf(tests.imports.filter(({ typesOnly }) => !typesOnly));
  /** Files that need Go, npm packages outside the project's own, or the servers of other products. */
  const toBuild = (file: string) =>
    wayTo(
      file,
      (other) =>
        /\('go',|\['ci',|\(productPackages,|\(releasePackages\)|unpackDebian\('prometheus'/.test(
          tests.texts.get(other) ?? '',
        ),
      targets,
    );
  const named = (ending: RegExp) => [...tests.texts.keys()].filter((file) => ending.test(file));

  const unit = named(/^(?!test\/e2e\/)[^.]*(\.long|\.timed)?\.test\.ts$/);

  test('that start members are called *.clusters.test.ts, so that `make test-unit` takes no minutes', () => {
    expect(unit.filter((file) => /\bTestCluster\b/.test(tests.texts.get(file)!))).toEqual([]);
  });

  test('that reach a builder of programs are called *.peers.test.ts, so that `make test-unit` builds nothing', () => {
    expect(unit.flatMap((file) => toBuild(file)?.join(' -> ') ?? [])).toEqual([]);
  });

  test('give each property a seed, so that a failure can be repeated', () => {
    const unseeded = [...tests.texts].flatMap(([file, text]) =>
      // A call ends at the first closing bracket that is indented as its beginning is.
      [...text.matchAll(/^( *)[^\n]*\bfc\.assert\((?:[^\n]*\);$|.*?^\1[)}][^\n]*)/gms)]
        .filter(([call]) => !/seed/i.test(call))
        .map(({ index }) => `${file}:${text.slice(0, index).split('\n').length}`),
    );
    expect(unseeded).toEqual([]);
  });

  test('make their folders and clients as the harness does', () => {
    const own = named(/\.test\.ts$/).filter((file) => /mkdtemp(Sync)?\(join\(tmpdir/.test(tests.texts.get(file)!));
    expect(own).toEqual([]);
    const aboutDeadlines = /^test\/etcd\/[^/]*$/;
    const impatient = named(/\.test\.ts$/).filter((file) => /new EtcdClient\(/.test(tests.texts.get(file)!));
    expect(impatient.filter((file) => !aboutDeadlines.test(file))).toEqual([]);
  });

  test('that build nothing have another name', () => {
    expect(named(/\.peers\.test\.ts$/).filter((file) => !toBuild(file))).toEqual([]);
  });
});

describe('the packages', () => {
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    packages: Record<string, { optionalDependencies?: Record<string, string>; version?: string }>;
  };
  const manifest = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    dependencies?: Record<string, string>;
    devDependencies: Record<string, string>;
    optionalDependencies: Record<string, string>;
  };

  test('the lock file holds every platform package, so that npm ci accepts it anywhere', () => {
    const missing = Object.entries(lock.packages).flatMap(([path, { optionalDependencies = {} }]) =>
      Object.keys(optionalDependencies).filter(
        (name) =>
          !lock.packages[`node_modules/${name}`]?.version && !lock.packages[`${path}/node_modules/${name}`]?.version,
      ),
    );
    expect(missing).toEqual([]);
  });

  test('the npm package has its libraries in dist/, and needs only a Node beside it: all others are devDependencies', () => {
    expect(manifest.dependencies ?? {}).toEqual({});
    const brought = Object.keys(manifest.optionalDependencies);
    expect(brought.filter((name) => !/^node-(bin-)?(darwin|linux)-(arm64|x64)$/.test(name))).toEqual([]);
  });

  test('every package is imported, or is a tool', () => {
    const tools = /^(@biomejs|@bufbuild\/buf|@swc|@types|jest|knip|node|ts-proto|typescript)\b/;
    const build = importsIn(root, 'esbuild.config.js', readFileSync(join(root, 'esbuild.config.js'), 'utf8'));
    const used = [...imports, ...tests.imports, ...build].map(({ target }) => target);
    const unused = Object.keys(manifest.devDependencies).filter(
      (name) => !tools.test(name) && !used.some((target) => target === name || target.startsWith(`${name}/`)),
    );
    expect(unused).toEqual([]);
  });
});
