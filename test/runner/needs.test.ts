import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { silent } from '../../hack/kubernetes/progress.ts';
import { choose, type NeedName, needNames, needsOf } from './needs.ts';
import { allTestFiles, limitsOf, root, suiteOf } from './suites.ts';

describe('a file’s name', () => {
  test.each([
    ['test/member/raft/log.test.ts', 'quick', []],
    ['test/hack/demo/short-story.clusters.test.ts', 'quick', []],
    ['test/stress/year/year.test.ts', 'processes', []],
    ['test/member/tls.clusters.test.ts', 'processes', []],
    ['test/compat/tls.peers.test.ts', 'processes', ['go']],
    ['test/kube/apply.integration.test.ts', 'processes', ['root', 'conda']],
    ['test/archives/format/convert.long.test.ts', 'long', []],
    ['test/clients/stories.clients.test.ts', 'long', ['go', 'root', 'clients']],
    ['test/member/day.timed.clusters.test.ts', 'timed', []],
    ['test/stress/world/thousand.weekly.clusters.test.ts', 'weekly', []],
    ['test/e2e/readme.test.ts', 'stories', ['go', 'root', 'debian', 'history', 'chromium']],
    ['test/e2e/image.long.test.ts', 'flows', ['go', 'root', 'debian', 'history', 'chromium']],
  ])('%s belongs to the suite %s, and needs %j', (file, suite, wanted) => {
    expect([suiteOf(file), needsOf(file, '')]).toEqual([suite, wanted]);
  });

  test('gives way to a line in its comment, which must name known needs', () => {
    const naming = (words: string) => needsOf('test/a.peers.test.ts', `/**\n * Text.\n *\n * @needs ${words}\n */`);
    expect(naming('conda history')).toEqual(['conda', 'history']);
    expect(() => naming('docker')).toThrow('test/a.peers.test.ts: @needs docker: must be one of go, root');
    for (const file of allTestFiles()) needsOf(file, readFileSync(join(root, file), 'utf8'));
  });

  test('gives a unit test a minute, and ends each wait before the test', () => {
    const kinds = [
      ['a.test.ts', 'unit'],
      ['a.peers.test.ts', 'peers'],
      ['a.long.test.ts', 'unit'],
    ] as const;
    const limits = kinds.map(([file, project]) => limitsOf(file, project));
    expect(limits.map(({ testMs }) => testMs / 60_000)).toEqual([1, 5, 15]);
    for (const { testMs, patienceMs } of limits) expect(patienceMs).toBeLessThan(testMs);
  });
});

describe('the look at a machine', () => {
  const files = new Map<string, NeedName[]>([
    ['unit', []],
    ['peer', ['go']],
    ['controller', ['root', 'conda']],
    ['controller of etcd', ['root', 'conda', 'go']],
  ]);

  async function on({ lacks = [], refused = [] }: { lacks?: NeedName[]; refused?: NeedName[] }) {
    const prepared: string[] = [];
    const machine = needNames.map((name) => {
      const prepare = async () => prepared.push(name) > 0 && !refused.includes(name);
      return [name, { words: name.toUpperCase(), isThere: () => !lacks.includes(name), prepare }];
    });
    return { ...(await choose(files, silent, Object.fromEntries(machine))), prepared: prepared.sort() };
  }

  test('leaves nothing out if all is there, and prepares only what the files need', async () => {
    expect(await on({})).toEqual({
      runnable: [...files.keys()],
      leftOut: undefined,
      prepared: ['conda', 'go', 'root'],
    });
  });

  test('names all that is missing in one line', async () => {
    expect(await on({ lacks: ['go', 'root', 'conda', 'chromium'] })).toEqual({
      runnable: ['unit'],
      leftOut: 'Left out 3 of 4 test files. They need: GO (2); ROOT (2); CONDA (2).',
      prepared: [],
    });
  });

  test('downloads nothing for files that cannot run anyway', async () => {
    expect(await on({ lacks: ['root'] })).toMatchObject({ runnable: ['unit', 'peer'], prepared: ['go'] });
  });

  test('leaves out what a registry does not give', async () => {
    expect(await on({ refused: ['conda'] })).toMatchObject({
      runnable: ['unit', 'peer'],
      leftOut: 'Left out 2 of 4 test files. They need: CONDA (2).',
    });
  });
});
