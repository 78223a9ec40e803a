import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { circles, type Import, modulesBelow, neededBy, wayTo } from './modules.ts';

const root = resolve(import.meta.dirname, '../..');
const { texts, imports } = modulesBelow(join(root, 'src'));
const tests = modulesBelow(join(root, 'test'));

/** The room of a file is its first folder. A file in no folder is a room of its own. */
const roomOf = (file: string) => file.split('/', 1)[0]!;
const rooms = [...new Set([...texts.keys()].filter((file) => file.includes('/')).map(roomOf))].sort();

/** Files that any room may import, except for the pure rooms. They import no other file of the project. */
const leaves = [
  'client-tls.ts',
  'durable-files.ts',
  'flag-fault.ts',
  'given-up.ts',
  'lineage.ts',
  'log.ts',
  'nearest.ts',
  'spare-memory.ts',
  'version.ts',
];
const pure = ['raft', 'mvcc', 'crc', 'schedule', 'api'];

/** The table of rooms in docs/internals/architecture.md. Its last column names the rooms and files that a room imports. */
const rows = [
  ...readFileSync(join(root, 'docs/internals/architecture.md'), 'utf8').matchAll(/^\| `(\w+)` \|.*\| `([^`|]+)` \|([^|]*)\|$/gm),
];
const table = new Map(
  rows.map(([, room, , cell]) => [
    room!,
    [...cell!.matchAll(/`([^`]+)`/g)].flatMap(([, names]) => names!.split(' ')).sort(),
  ]),
);

/** The imports of each file, including those of types. */
const targetsOf = (all: readonly Pick<Import, 'file' | 'target'>[]) =>
  new Map([...Map.groupBy(all, ({ file }) => file)].map(([file, some]) => [file, some.map(({ target }) => target)]));

/** A file's folder within its room. A file outside of such a folder counts as a folder of its own. */
const folderOf = (file: string) => file.split('/', 2).join('/');

const betweenFolders = imports
  .filter(({ file, target }) => texts.has(target) && folderOf(file) !== folderOf(target))
  .map(({ file, target }) => ({ file: folderOf(file), target: folderOf(target) }));

const betweenRooms = imports
  .filter(({ file, target }) => rooms.includes(roomOf(file)) && texts.has(target) && roomOf(file) !== roomOf(target))
  .map(({ file, target }) => ({ file, room: roomOf(file), target }));

/**
 * How many files of its room one has to know to follow a controller: itself, and those that it imports directly or indirectly. Lower a limit
 * when you can, and never raise one: move the definition that an import needs, or merge files that share one idea.
 */
const filesToFollow: Readonly<Record<string, number>> = {
  'operator/backups/policy/compaction-policy.ts': 10,
  'operator/backups/policy/fleet-controller.ts': 4,
  'operator/backups/policy/snapshot-policy.ts': 17,
  'operator/backups/proof/proof-controller.ts': 11,
  'operator/backups/snapshot/snapshot-controller.ts': 12,
  'operator/backups/store/store-controller.ts': 13,
  'operator/clusters/cluster/cluster-controller.ts': 25,
  'operator/compaction/compaction-controller.ts': 12,
  'operator/clusters/external/external-controller.ts': 7,
  'operator/clusters/tls/tls-controller.ts': 12,
  'operator/clusters/users/users-controller.ts': 7,
  'operator/restores/recovery/recovery-controller.ts': 12,
};

/** A reader follows one kind of restore at a time, so each kind has the limit, and not their controller. */
const filesOfRestores: Readonly<Record<string, number>> = {
  'operator/restores/in-place/in-place-plan.ts': 18,
  'operator/restores/new-cluster/new-cluster-plan.ts': 10,
  'operator/restores/product/product-plan.ts': 10,
};

describe('rooms and their imports', () => {
  test('a room imports exactly what the table in docs/internals/architecture.md says', () => {
    const found = rooms.map((room) => {
      const targets = betweenRooms
        .filter((one) => one.room === room && !leaves.includes(one.target))
        .map(({ target }) => (table.get(room)?.includes(target) ? target : roomOf(target)));
      return [room, [...new Set(targets)].sort()];
    });
    expect(Object.fromEntries(table)).toEqual(Object.fromEntries(found));
  });

  test('each room has the file to begin with', () => {
    expect(rows.map(([, room, file]) => `${room}/${file}`).filter((file) => !texts.has(file))).toEqual([]);
  });

  test('an import only goes down: two rooms never need each other', () => {
    expect(
      circles(targetsOf(betweenRooms.map(({ room, target }) => ({ file: room, target: roomOf(target) })))),
    ).toEqual([]);
  });

  test('nor do two folders in a room', () => {
    expect(circles(targetsOf(betweenFolders))).toEqual([]);
  });

  test('no files import each other in a circle', () => {
    expect(circles(targetsOf(imports))).toEqual([]);
  });

  test('a controller can be followed in a few files of its room, and each file has a limit', () => {
    const controllers = new Set(
      imports.filter(({ file }) => file === 'operator/start/operator.ts').map(({ target }) => target),
    );
    const unlimited = [...controllers].filter(
      (file) => /^(backups|clusters)\/.*-(controller|policy)\.ts$/.test(file) && !(file in filesToFollow),
    );
    expect(unlimited).toEqual([]);
    const targets = targetsOf(imports);
    const limits = { ...filesToFollow, ...filesOfRestores };
    const counts = Object.keys(limits).map((file) => {
      const room = roomOf(file);
      return [file, texts.has(file) ? neededBy(file, targets, (one) => roomOf(one) === room).size : 0] as const;
    });
    expect(counts.filter(([file, count]) => count === 0 || count > limits[file]!)).toEqual([]);
  });

  test('the pure rooms import not even the leaves, and the leaves import no other room', () => {
    const wrong = imports.filter(
      ({ file, target }) =>
        (leaves.includes(target) && pure.includes(roomOf(file))) || (leaves.includes(file) && texts.has(target)),
    );
    expect(wrong).toEqual([]);
  });

  test('relative imports name a file that exists, with its .ts', () => {
    const dangling = imports.filter(({ target, isPackage }) => !isPackage && !texts.has(target));
    expect(dangling).toEqual([]);
  });

  test('raft, mvcc and crc are pure: no node:*, no clock, no timer, no randomness', () => {
    const impure = [...texts]
      .filter(([file]) => ['raft', 'mvcc', 'crc'].includes(roomOf(file)))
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
          (target.startsWith('@kubernetes/') && roomOf(file) !== 'kube') ||
          (target.startsWith('@aws-sdk/') && roomOf(file) !== 'stores'),
      )
      .map(({ file, target }) => `${file} -> ${target}`);
    expect(wrong).toEqual([]);
  });

  test('a member loads neither gRPC’s library nor Kubernetes, which would cost memory and time at its start', () => {
    const targets = targetsOf(imports.filter(({ typesOnly }) => !typesOnly));
    expect(wayTo('member/start/process.ts', (target) => /^@(grpc|kubernetes)\//.test(target), targets)).toBeUndefined();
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
    wayTo(file, (other) => /\('go',|\['ci',|\(productPackages,/.test(tests.texts.get(other) ?? ''), targets);
  const named = (ending: RegExp) => [...tests.texts.keys()].filter((file) => ending.test(file));

  const unit = named(/^(?!e2e\/)[^.]*(\.long|\.timed)?\.test\.ts$/);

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
    const aboutDeadlines = /^etcd\/[^/]*$/;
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
    const tools = /^(@biomejs|@bufbuild\/buf|@swc|@types|esbuild|jest|node|ts-proto|typescript)\b/;
    const used = [...imports, ...tests.imports].map(({ target }) => target);
    const unused = Object.keys(manifest.devDependencies).filter(
      (name) => !tools.test(name) && !used.some((target) => target === name || target.startsWith(`${name}/`)),
    );
    expect(unused).toEqual([]);
  });
});
