/**
 * Stores as the releases with archived changes wrote them. The file `moments` says what each cluster had when.
 * @needs tar
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { newFolder } from '../../setup/folder.ts';
import { archive } from '../../tools/archive/run.ts';

test.each([
  ['0.3.0', 'released-store.tar.gz'],
  ['0.4.0', 'released-store-0.4.0.tar.gz'],
  ['0.5.0', 'released-store-0.5.0.tar.gz'],
  ['0.6.0', 'released-store-0.6.0.tar.gz'],
  ['0.7.0', 'released-store-0.7.0.tar.gz'],
  ['0.8.0', 'released-store-0.8.0.tar.gz'],
  ['0.9.0', 'released-store-0.9.0.tar.gz'],
  ['0.10.0', 'released-store-0.10.0.tar.gz'],
  ['0.11.0', 'released-store-0.11.0.tar.gz'],
])('each moment in a store of %s has its data, by revision and by time', async (_, file) => {
  const folder = newFolder();
  execFileSync('tar', ['-xzf', join(import.meta.dirname, '../changes/testdata', file), '-C', folder]);
  const store = [`--store=${folder}/store.yaml`, `--mount=${folder}/store`];
  const moments = readFileSync(join(folder, 'moments'), 'utf8').trim().split('\n');
  expect(moments).toHaveLength(6);
  for (const [cluster, revision, time, value] of moments.map((line) => line.split(' ')))
    for (const at of [revision, time]) {
      const { out, err } = await archive('get', ...store, `--cluster=ns/${cluster}`, `--at=${at}`, 'k', '-o', 'value');
      expect([out, err]).toEqual([`${value}\n`, expect.stringContaining(`revision ${revision}`)]);
    }
});
