/**
 * A store that 0.7.0 wrote, with further notes beside its only snapshot.
 *
 * @needs tar
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { findBackups } from '../../../src/archives/moments/find-backups.ts';
import { openStorePlace } from '../../../src/tools/archive/store-file.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from './run.ts';

function unpack() {
  const folder = newFolder();
  const released = join(import.meta.dirname, '../../archives/changes/testdata/released-store-0.7.0.tar.gz');
  execFileSync('tar', ['-xzf', released, '-C', folder]);
  const [manifest, mount] = [join(folder, 'store.yaml'), join(folder, 'store')];
  const path = (name: string) => join(mount, 'ns/embedded', name);
  const facts = JSON.parse(readFileSync(path('s-00000001.json'), 'utf8'));
  return {
    /** Notes the snapshot, or adds a later one with these notes. */
    note(name: string, notes: object) {
      const createdAt = new Date(Date.parse(facts.createdAt) + Number(name !== 's') * 1000).toISOString();
      const verification = { mode: 'Restore', time: '2027-02-02T00:00:00Z' };
      if (name !== 's') copyFileSync(path('s-00000001.snap'), path(`${name}-00000001.snap`));
      writeFileSync(path(`${name}-00000001.json`), JSON.stringify({ ...facts, createdAt, verification, ...notes }));
    },
    list: async () => (await archive('list', `--store=${manifest}`, `--mount=${mount}`, '--cluster=embedded')).out,
    async find() {
      const { store } = await openStorePlace({ manifest, mount }, {}, () => {});
      const { signal } = new AbortController();
      return (await findBackups(store, 'ns/embedded/', { signal }).finally(() => store.close())).kind;
    },
  };
}

test.each([
  [{ damaged: true }, / - +ns\/embedded\/t-00000001.snap \(damaged: /],
  [{ outvoted: true }, /t-00000001.snap \(outvoted: /],
  [{ givenUpBy: 'oops' }, /t-00000001.snap \(given up: restore oops /],
])('the list marks the newest archive with the note %j, and advises the one before', async (notes, mark) => {
  const store = unpack();
  store.note('t', notes);
  const out = await store.list();
  expect(out).toMatch(mark);
  expect(out).toContain('key: ns/embedded/s-00000001.snap}');
  expect(out).toContain('To restore a moment');
});

test('a damaged archive beside a good one keeps no rebuild from restoring', async () => {
  const store = unpack();
  store.note('t', { damaged: true });
  expect(await store.find()).toBe('One');
});

test.each([{ damaged: true }, { outvoted: true }])(
  'if the only archive has the note %j, nothing is offered',
  async (notes) => {
    const store = unpack();
    store.note('s', notes);
    const out = await store.list();
    expect(out).toContain('None of these archives is good');
    expect(out).not.toContain('To restore');
    expect(await store.find()).toBe('Unclear');
  },
);
