/** What `raftsman archive get`, `diff` and `put-back` do with the plain keys of any engine. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../src/etcd/client.ts';
import { runArchive } from '../../../src/tools/archive/archive.ts';
import { saveAs } from '../../etcd/saved.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from './run.ts';

export const toRows = (out: string) =>
  out
    .trimEnd()
    .split('\n')
    .slice(1)
    .map((line) => line.split(/ {2,}/));

/** `member` is empty when the tests begin. */
export function testLooking(member: () => { readonly url: string; readonly client: EtcdClient }): void {
  const put = (key: string, value: string | Buffer) =>
    member().client.put({ key: Buffer.from(key), value: Buffer.from(value) });
  const wild = Buffer.from('\x1b[2J\xff', 'latin1');
  let [file, saved, store] = ['', '', ['']];

  beforeAll(async () => {
    const { url, client } = member();
    const folder = newFolder();
    [file, saved] = [join(folder, 'a.tar.gz'), join(folder, 'a.db')];
    const manifest = join(folder, 'store.yaml');
    await writeFile(manifest, 'kind: RaftSnapshotStore\nmetadata: {name: s}\nspec: {volume: {claimName: c}}\n');
    await mkdir(join(folder, 'prod/demo'), { recursive: true });
    const place = ['--store', manifest, '--mount', folder];
    store = [...place, '--cluster=prod/demo'];
    await put('/shop/a', 'one\ntwo\n'); // 2
    await put('/shop/b', 'b'); // 3
    await put('/shop/a', 'one\nthree\n'); // 4
    await client.deleteRange({ key: Buffer.from('/shop/b') }); // 5
    await put('/shop/\x1b]0;', wild); // 6
    await archive('save', '--endpoints', url, file);
    await saveAs('etcdctl', url, saved);
    await archive('save', '--endpoints', url, ...place, '--key=prod/demo/a-29400000-0badcafe.snap');
    await put('other', 'x'); // 7
    await client.compact(7);
    await archive('save', '--endpoints', url, ...place, '--key=prod/demo/b-29400001-0badcafe.snap');
  });

  test('get lists the keys of a moment, from an archive, a .db and a store', async () => {
    for (const source of [[file], [saved], store]) {
      expect(toRows((await archive('get', ...source, '--prefix=/shop/', '--at=3')).out)).toEqual([
        ['/shop/a', '2', '2', '1', '8'],
        ['/shop/b', '3', '3', '1', '1'],
      ]);
      // In the store, the newest archive has compacted the deletion.
      expect((await archive('get', ...source, '/shop/b', '--at=before-deletion', '-o', 'value')).out).toBe('b\n');
    }
    const { out } = await archive('get', '--endpoints', member().url, 'other', '-o', 'json');
    expect(JSON.parse(out).keys).toMatchObject([{ key: 'other', value: 'x', modRevision: 7 }]);
  });

  test('diff lists what was added, changed and deleted, also between two archives', async () => {
    for (const source of [[file], store])
      expect(toRows((await archive('diff', ...source, '--prefix=/shop/', '--since=3')).out)).toEqual([
        ['added', '"/shop/\\x1b]0;"', '-', '6'],
        ['changed', '/shop/a', '2', '4'],
        ['deleted', '/shop/b', '3', '-'],
      ]);
    expect((await archive('diff', file, '--since=3', '--until=4', '-o', 'yaml')).out).toBe(
      '--- /shop/a at revision 3\n+++ /shop/a at revision 4\n@@ -1,2 +1,2 @@\n one\n-two\n+three\n',
    );
  });

  test('no byte of a key or value acts on a terminal, and a pipe gets them all', async () => {
    const words = ['get', file, '/shop/\x1b]0;', '-o'];
    for (const argv of [
      ...['value', 'json', 'yaml'].map((form) => [...words, form]),
      ['diff', file, '--since=5', '-oyaml'],
    ]) {
      const { status, out } = await archive(...argv);
      expect([status, out]).toEqual([0, expect.stringMatching(/^[ -~\n]+$/)]);
    }
    const chunks: Uint8Array[] = [];
    await runArchive([...words, 'value'], { stdout() {}, stderr() {}, writeBytes: (one) => chunks.push(one), env: {} });
    expect(Buffer.concat(chunks)).toEqual(wild);
  });

  test.each([
    [1, 'get /shop/b', 'it was deleted at revision 5. Use --at before-deletion'],
    [1, 'get --at=99', 'its newest revision is 6'],
    [1, 'get --at=2h', 'Name a revision, or before-deletion'],
    [1, 'get --in=shop', 'these data hold no Kubernetes'],
    [0, 'get --prefix=/shop/b', '1 was deleted at revision 5'],
    [1, 'get -n shop', 'these data hold no Kubernetes'],
    [2, 'get --prefix=/shop/ --at=before-deletion', 'needs exactly one KEY'],
    [2, 'diff --since=5 --until=3', 'swap them'],
    [2, 'put-back --into=URL', 'needs to know what to put back'],
  ])('ends with %d for %s', async (status, typed, message) => {
    const [verb = '', ...flags] = typed.split(' ');
    expect(await archive(verb, file, ...flags)).toEqual({ status, out: '', err: expect.stringContaining(message) });
  });

  test('put-back writes only with --yes, and the command that it prints undoes it', async () => {
    const { url, client } = member();
    const read = async () => (await client.range({ key: Buffer.from('/shop/b') })).kvs.map(({ value }) => `${value}`);
    const words = ['put-back', ...store, '/shop/b', '--at=before-deletion', '--into', url];
    expect((await archive(...words)).out).toMatch(/comes back +1 key.*add --yes/s);
    expect(await read()).toEqual([]);
    const { status, out } = await archive(...words, '--yes');
    expect([status, await read()]).toEqual([0, ['b']]);
    const undo = /raftsman archive (put-back .*)/.exec(out)![1]!.split(' ');
    expect([(await archive(...undo)).status, await read()]).toEqual([0, []]);
  });

  test('put-back resets changed keys only with --mode Overwrite, and deletes newer ones only with Exact', async () => {
    const { url, client } = member();
    const putBack = async (mode: string) => {
      await archive('put-back', file, '--prefix=/shop/', '--at=2', '--into', url, `--mode=${mode}`, '--yes');
      const { kvs } = await client.range({ key: Buffer.from('/shop/'), rangeEnd: Buffer.from('/shop0') });
      return kvs.map(({ value }) => value);
    };
    expect(await putBack('Missing')).toEqual([wild, Buffer.from('one\nthree\n')]);
    expect(await putBack('overwrite')).toEqual([wild, Buffer.from('one\ntwo\n')]);
    expect(await putBack('Exact')).toEqual([Buffer.from('one\ntwo\n')]);
  });
}
