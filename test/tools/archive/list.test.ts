import { mkdir, rm, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { factsText } from '../../../src/archives/stores/archive-facts.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from './run.ts';

let folder: string;
let manifest: string;
const list = (...argv: string[]) => archive('list', '--store', manifest, '--mount', folder, ...argv);

beforeAll(async () => {
  folder = newFolder();
  manifest = join(folder, 'store.yaml');
  const spec = 'spec: {volume: {claimName: claim, path: kept}}';
  await writeFile(manifest, `kind: RaftSnapshotStore\nmetadata: {name: archive}\n${spec}\n`);
  for (const [cluster, name, day] of [
    ['demo', 'first', '01'],
    ['demo', 'second', '03'],
    ['other', 'third', '02'],
  ] as const) {
    await mkdir(join(folder, 'kept/prod', cluster), { recursive: true });
    const path = join(folder, 'kept/prod', cluster, `${name}-0badcafe.snap`);
    // The file begins like one that is compressed by zstd.
    await writeFile(path, Buffer.concat([Buffer.from('28b52ffd', 'hex'), Buffer.alloc(name.length - 4)]));
    await utimes(path, new Date(), new Date(`2026-12-${day}T10:00:00Z`));
  }
  const verification = { mode: 'Restore', time: '2026-12-04T00:00:00.000Z' };
  await writeFile(
    join(folder, 'kept/prod/demo/second-0badcafe.json'),
    factsText({
      sizeBytes: 6,
      revision: 41,
      keys: 7,
      engine: 'Etcd',
      createdAt: '2026-12-03T09:59:58.5Z',
      verification,
    }),
  );
  await writeFile(join(folder, 'kept/prod/notes.txt'), 'a stranger');
});

describe('raftsman archive list', () => {
  test('prints the archives of a store, the newest last, and the command to restore it', async () => {
    const { status, out, err } = await list();
    expect([status, err]).toEqual([0, '']);
    const lines = out.split('\n').map((line) => line.split(/ {2,}/));
    const gap = ['-', '-', '-', '-'];
    expect(lines.slice(0, 5)).toEqual([
      ['TAKEN', 'SIZE', 'REVISION', 'KEYS', 'ENGINE', 'PROVEN', 'KEY'],
      ['2026-12-01T10:00:00Z', '5 bytes', ...gap, 'prod/demo/first-0badcafe.snap'],
      ['2026-12-02T10:00:00Z', '5 bytes', ...gap, 'prod/other/third-0badcafe.snap'],
      ['2026-12-03T09:59:58Z', '6 bytes', '41', '7', 'Etcd', '2026-12-04T00:00:00Z', 'prod/demo/second-0badcafe.snap'],
      [`3 archives (16 bytes) in ${folder}/kept, and 1 file that Raftsman did not write`],
    ]);
    expect(out).toContain('{archive: {storeName: NAME, key: prod/demo/second-0badcafe.snap}}');
  });

  test('can show fewer archives: of a cluster, of a namespace, or the last ones', async () => {
    expect((await list('--cluster=other')).out).toMatch(/third[\s\S]*1 archive of other/);
    expect((await list('--namespace=prod', '--last=1')).out).toMatch(
      /^TAKEN.*\n.*second.*\n3 archives.*newest 1 are shown/,
    );
    expect((await list('--namespace=none')).out).toBe(`no archive of namespace none (0 bytes) in ${folder}/kept\n`);
  });

  test('takes a cluster as NAMESPACE/NAME, as the other commands do', async () => {
    expect(await list('--cluster=prod/other')).toEqual(await list('--namespace=prod', '--cluster=other'));
    expect((await list('--cluster=prod/other', '--namespace=test')).err).toContain(
      '--cluster names the namespace prod, and --namespace says test: leave out --namespace',
    );
  });

  test('marks files of other programs with similar names, and says how to restore the newest archive', async () => {
    const path = join(folder, 'kept/prod/demo/theirs-0badcafe.snap');
    await writeFile(path, 'a diary');
    try {
      const { out } = await list('--cluster=demo');
      expect(out).toContain('prod/demo/theirs-0badcafe.snap (not by Raftsman: no archive)\n');
      expect(out).toContain('key: prod/demo/second-0badcafe.snap}');
      expect(JSON.parse((await list('-o', 'json')).out).archives.at(-1)).toMatchObject({ stranger: 'no archive' });
    } finally {
      await rm(path);
    }
  });

  test('prints the same as JSON', async () => {
    const { archives, ...sums } = JSON.parse((await list('-o', 'json')).out);
    expect(sums).toEqual({ location: `${folder}/kept`, count: 3, bytes: 16, others: 1 });
    expect(archives[2]).toMatchObject({ key: 'prod/demo/second-0badcafe.snap', cluster: 'demo', revision: 41 });
  });

  test.each([
    [['--key=a'], 'list does not take --key'],
    [['--last=all'], '--last is "all"'],
    [['-o', 'yaml'], '--output is "yaml"'],
    [['a.snap'], 'unexpected argument "a.snap"'],
  ])('%j is refused with an explanation', async (argv, words) => {
    expect(await list(...argv)).toMatchObject({ status: 2, err: expect.stringContaining(words) });
  });
});
