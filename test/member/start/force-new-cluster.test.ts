/** Tests a start after an earlier one died while it made a new cluster from a member's data. */
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test } from '@jest/globals';
import { putAside, settleReplaced } from '../../../src/member/start/force-new-cluster.ts';
import { type DataPaths, dataPaths } from '../../../src/member/storage/data-dir.ts';
import { realDisk } from '../../../src/member/storage/disk.ts';
import { newFolder } from '../../setup/folder.ts';

let root: string;
let paths: DataPaths;
beforeEach(async () => {
  root = newFolder();
  paths = dataPaths(root);
  await mkdir(join(paths.wal, 'old'), { recursive: true });
});

test('the data from before, when nothing has taken their place', async () => {
  await putAside(paths, realDisk);
  expect(await readdir(root)).toEqual(['member.replaced']);
  await settleReplaced(paths, realDisk);
  expect([await readdir(root), await readdir(paths.wal)]).toEqual([['member'], ['old']]);
});

test('the new data, when they are complete, and the old data beside them', async () => {
  await putAside(paths, realDisk);
  await mkdir(join(paths.wal, 'new'), { recursive: true });
  await settleReplaced(paths, realDisk);
  expect(await readdir(paths.wal)).toEqual(['new']);
  const [, before] = (await readdir(root)).sort();
  expect(before).toMatch(/^member\.replaced-\d+$/);
  expect(await readdir(join(root, before!, 'wal'))).toEqual(['old']);
  await settleReplaced(paths, realDisk);
  expect(await readdir(root)).toHaveLength(2);
});
