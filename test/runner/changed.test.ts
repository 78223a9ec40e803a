/**
 * @needs git
 */
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { newFolder } from '../setup/folder.ts';
import { alsoBelonging, chooseChanged, listFolders, readChanges } from './changed.ts';
import { allTestFiles, root, suiteOf } from './suites.ts';

const long = allTestFiles().filter((file) => ['long', 'flows', 'timed'].includes(suiteOf(file)));

test('each long test belongs to a folder, and the map names only what exists', () => {
  expect(long.filter((file) => listFolders(file).length === 0)).toEqual([]);
  expect(Object.keys(alsoBelonging).filter((folder) => !existsSync(join(root, folder)))).toEqual([]);
  const beginnings = Object.values(alsoBelonging).flatMap((tests) => tests.split(' '));
  expect(beginnings.filter((beginning) => !long.some((file) => file.startsWith(`test/${beginning}`)))).toEqual([]);
});

test.each([
  ['test/operator/users/clients/a.long.test.ts', ['src/operator/users/clients']],
  ['test/operator/ipv6/a.long.test.ts', ['src/operator']],
  ['test/hack/release/a.long.test.ts', ['hack/release']],
  ['test/e2e/near-quota.long.test.ts', ['src/operator/compaction']],
  ['test/tools/jobs/a.long.test.ts', ['src/tools/jobs', 'src/archives']],
])('%s belongs to %j', (file, folders) => expect(listFolders(file)).toEqual(folders));

test('the most changed folder comes first, 40 minutes are filled, and the rest is named', () => {
  const times = {
    'test/kube/slow.long.test.ts': 1200,
    'test/kube/quick.long.test.ts': 60,
    'test/api/slow.long.test.ts': 1500,
    'test/api/quick.long.test.ts': 600,
    'test/base/edited.long.test.ts': 60,
    'test/base/other.long.test.ts': 60,
    'test/etcd/other.long.test.ts': 60,
  };
  const changes = new Map([
    ['src/api/a.ts', 30],
    ['src/kube/a.ts', 20],
    ['src/kube/deep/b.ts', 20],
    ['src/etcd-like/a.ts', 99],
    ['test/base/edited.long.test.ts', 2],
  ]);
  const { files, report, omission } = chooseChanged(Object.keys(times), changes, times);
  expect(files.map((file) => file.slice(5, -13))).toEqual(['kube/quick', 'kube/slow', 'api/quick', 'base/edited']);
  expect(omission).toMatch(/^Left out.*1 of 5.*25 recorded minutes/);
  expect(report.split(omission!)[1]).toContain('test/api/slow.long.test.ts');
  expect(chooseChanged(Object.keys(times), new Map(), times)).toMatchObject({ files: [], omission: undefined });
});

test('committed, edited and new files count, and an unknown commit is refused', async () => {
  const cwd = newFolder();
  const git = (...words: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.org', ...words], { cwd });
  const commit = (file: string, text: string) => {
    writeFileSync(join(cwd, file), text);
    git('add', file);
    git('commit', '--quiet', '--no-gpg-sign', '--message=a');
  };
  git('init', '--quiet');
  commit('edited', 'a\n');
  commit('ä later', 'a\nb\nc\n');
  writeFileSync(join(cwd, 'edited'), 'b\n');
  writeFileSync(join(cwd, 'new'), 'a\n');
  expect(Object.fromEntries(await readChanges('HEAD~1', cwd))).toEqual({ edited: 2, 'ä later': 3, new: 1 });
  for (const since of ['', 'absent']) await expect(readChanges(since, cwd)).rejects.toThrow(`SINCE=${since}: name`);
});
