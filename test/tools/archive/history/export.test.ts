/** `raftsman archive export` from an encrypted store. Revision N is written in minute N − 1. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { indexAt } from '../../../../src/base/lineage.ts';
import { readEtcdState } from '../../../../src/member/state/etcd-state.ts';
import { ArchivedCluster, Bucket } from '../../../archives/changes/archived-cluster.ts';
import { keysAt } from '../../../archives/state/random-store.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../run.ts';

const bucket = new Bucket();
const cluster = new ArchivedCluster(bucket);
const key = Buffer.alloc(32, 7);
const secret = {
  kind: 'Secret',
  metadata: { name: 'keys' },
  data: { old: btoa('0'.repeat(64)), '2026-12': btoa(key.toString('base64')) },
};
let [source, snapshot] = [[''], ''];

function saved(content: string | Buffer): string {
  const path = join(newFolder(), 'file');
  writeFileSync(path, content);
  return path;
}

beforeAll(async () => {
  source = [...(await bucket.flags()), '--cluster=prod/demo', '--keys', saved(key)];
  cluster.packing = { key: { id: '2026-12', key }, compression: 'Zstd' };
  snapshot = join(bucket.path, await cluster.write('a=1', 'b=1').skip().snapshot({ compact: false }));
  await cluster.write('a=2', 'b', 'c=1').archive();
});

async function expectExport(words: readonly string[], revision: number, to = join(newFolder(), 'db')) {
  expect(await archive('export', ...words, '--raise-revision=false', '--to', to)).toMatchObject({
    status: 0,
    out: expect.stringContaining(`at revision ${revision}`),
  });
  expect(keysAt((await readEtcdState(to, revision)).store, 0)).toEqual(keysAt(cluster.data, revision));
  expect([readdirSync(dirname(to)).length, statSync(to).mode & 0o777]).toEqual([1, 0o600]);
}

test.each<[string[], number]>([
  [[], 6],
  [['--at=1'], 1],
  [['--at=2'], 2],
  [['--at=5'], 5],
  [['--at=2026-01-05 10:03:30 UTC'], 4],
])('with %j, the file has the keys of revision %i', (flags, revision) => expectExport([...source, ...flags], revision));

test.each([
  ['YAML', stringify(secret)],
  ['a list in JSON', JSON.stringify({ kind: 'List', items: [secret] })],
  ['UTF-16', Buffer.from(`\ufeff${stringify(secret)}`, 'utf16le')],
])('--keys takes the saved Secret as %s', (_, content) => expectExport([snapshot, '--keys', saved(content)], 3));

test('an existing file is replaced only with --force, and only by a whole one', async () => {
  const to = saved('before');
  expect((await archive('export', ...source, '--to', to)).err).toContain('add --force');
  const cut = saved(readFileSync(snapshot).subarray(0, -20));
  for (const words of [[...source, '--at=7'], [snapshot], [cut, '--keys', saved(key)]])
    expect((await archive('export', ...words, '--force', '--to', to)).status).toBe(1);
  expect(readFileSync(to, 'utf8')).toBe('before');
  await expectExport([...source, '--force'], 6, to);
});

async function exportRaised(...words: string[]): Promise<number> {
  const { status, out, err } = await archive('export', ...words, '--to', join(newFolder(), 'db'));
  expect([status, err]).toEqual([0, expect.not.stringContaining('--raise-revision')]);
  return Number(/begins with them at revision (\d+)/.exec(out)![1]);
}

test('K1, D5: by default the revision is above the changes of every history, from whichever archive it exports', async () => {
  const own = new Bucket();
  const first = new ArchivedCluster(own).write('a=1');
  const key = await first.snapshot();
  // Ahead of the clock, so that only the store can tell of it.
  const high = indexAt(Date.now()) + 50e9;
  const second = first.restore('c2', 2, high);
  await second.snapshot();
  await second.write('a=2', 'a=3').archive();
  for (const words of [['--cluster=prod/demo', '--cluster-id=c1'], [`--key=${key}`]])
    expect(await exportRaised(...(await own.flags()), ...words)).toBeGreaterThanOrEqual(high + 2 + 1e9);
});

test('the data of a Kubernetes get a warning unless the revision is raised, and other data get none', async () => {
  const own = new Bucket();
  const file = join(own.path, await new ArchivedCluster(own).write('/registry/namespaces/kube-system=x').snapshot());
  const exportAsItIs = (...words: string[]) =>
    archive('export', ...words, '--raise-revision=false', '--to', join(newFolder(), 'db'));
  expect((await exportAsItIs(file)).err).toContain('export without --raise-revision=false');
  const before = indexAt(Date.now());
  expect(await exportRaised('--raise-revision', file)).toBeGreaterThanOrEqual(before);
  expect((await exportAsItIs(...source)).err).not.toContain('Kubernetes');
  // APISIX rounds a longer one.
  expect(await exportRaised(...source)).toBeLessThan(1e14);
});

test.each([
  ['file', 'needs --to'],
  ['file -o db', 'use --to'],
  ['--to db', 'needs a FILE'],
  ['file --to db --raise-revision --with-history', 'use one of them'],
  ['file --to db --raise-revision=no', 'use true or false'],
  ['file --to db --at before-deletion', 'archive log'],
])('export %s is refused', async (line, words) => {
  expect(await archive('export', ...line.split(' '))).toMatchObject({ status: 2, err: expect.stringContaining(words) });
});
