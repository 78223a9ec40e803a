/**
 * A store as the first release with archived changes wrote it. Its file `moments` says what each cluster had when.
 * @needs tar
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../../tools/archive/run.ts';

test('each moment has its data, by revision and by time', async () => {
  const folder = newFolder();
  execFileSync('tar', ['-xzf', join(import.meta.dirname, '../changes/testdata/released-store.tar.gz'), '-C', folder]);
  const store = [`--store=${folder}/store.yaml`, `--mount=${folder}/store`];
  const moments = readFileSync(join(folder, 'moments'), 'utf8').trim().split('\n');
  expect(moments).toHaveLength(6);
  for (const [cluster, revision, time, value] of moments.map((line) => line.split(' ')))
    for (const at of [revision, time]) {
      const { out, err } = await archive('get', ...store, `--cluster=ns/${cluster}`, `--at=${at}`, 'k', '-o', 'value');
      expect([out, err]).toEqual([`${value}\n`, expect.stringContaining(`revision ${revision}`)]);
    }
});
