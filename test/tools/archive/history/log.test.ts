import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import type { EtcdClient } from '../../../../src/etcd/client.ts';
import { methods } from '../../../../src/etcd/methods.ts';
import { parseArchiveCommand } from '../../../../src/tools/archive/archive-flags.ts';
import { keyText } from '../../../../src/tools/archive/change-lines.ts';
import { patientClient } from '../../../etcd/client.ts';
import { saveAs } from '../../../etcd/saved.ts';
import { type Single, startSingle } from '../../../etcd/single.ts';
import { newFolder } from '../../../setup/folder.ts';
import { archive } from '../run.ts';

let member: Single;
let client: EtcdClient;
let folder: string;
let file: string;
const bytes = (text: string) => Buffer.from(text);

beforeAll(async () => {
  folder = newFolder();
  file = join(folder, 'a.tar.gz');
  member = await startSingle();
  client = patientClient({ endpoints: [member.url] });
  await client.put({ key: bytes('/shop/old'), value: bytes('1') }); // 2
  await client.put({ key: bytes('/shop/config'), value: bytes('one') }); // 3
  await client.compact(3);
  await client.put({ key: bytes('/shop/config'), value: bytes('three') }); // 4
  await client.call(methods.leaseGrant, { ID: '171', TTL: 600 });
  await client.put({ key: bytes('/shop/lock'), value: bytes('x'), lease: '171' }); // 5
  await client.deleteRange({ key: bytes('/shop/'), rangeEnd: bytes('/shop0') }); // 6
  await client.put({ key: Buffer.of(0x2f, 0xff), value: bytes('') }); // 7
  expect((await archive('save', '--endpoints', member.url, file)).status).toBe(0);
});
afterAll(async () => {
  client.close();
  await member.close();
});

/** The cells of each line, without the time. */
const rows = (out: string) =>
  out
    .split('\n')
    .filter((line) => /^\S+ +\d+ +(put|delete) /.test(line))
    .map((line) => line.trimEnd().split(/ {2,}/).slice(1));

const changes = [
  ['4', 'put', '/shop/config', '2', '5', '-'],
  ['5', 'put', '/shop/lock', '1', '1', 'ab'],
  ['6', 'delete', '/shop/config', '2', '-', '-'],
  ['6', 'delete', '/shop/lock', '1', '-', '-'],
  ['6', 'delete', '/shop/old', '1', '-', '-'],
  ['7', 'put', '"/\\xff"', '1', '0', '-'],
];

describe('raftsman archive log', () => {
  test('lists the changes since the last compaction, and says how to undo the last one', async () => {
    const { status, out, err } = await archive('log', file);
    expect([status, err]).toEqual([0, '']);
    expect(out.split('\n')[0]!.split(/ +/)).toEqual(['TIME', 'REVISION', 'WHAT', 'KEY', 'VERSION', 'BYTES', 'LEASE']);
    expect(rows(out)).toEqual(changes);
    // The archive knows only its own time, and a restore to that has all of its changes.
    expect(out).toMatch(/^- +4 /m);
    expect((await archive('log', file, '--prefix=/shop/')).out.split('\n').slice(-5)).toEqual([
      'To restore what was there before the last change:',
      `  look at it:          raftsman archive get ${file} --prefix /shop/ --at 5 -o yaml`,
      `  put only that back:  raftsman archive put-back ${file} --prefix /shop/ --at 5 --into URL`,
      `  take all data back:  raftsman node --restore-archive=${file} --restore-until=5 …`,
      '',
    ]);
  });

  test('the same of a running cluster, and of a file of etcdctl snapshot save', async () => {
    const saved = join(folder, 'saved.db');
    await saveAs('etcdctl', member.url, saved);
    for (const source of [['--endpoints', member.url], [saved]]) {
      const { status, out, err } = await archive('log', ...source);
      expect([status, err, rows(out)]).toEqual([0, '', changes]);
    }
  });

  test('the same of the newest archive of a cluster in a store', async () => {
    const manifest = join(folder, 'store.yaml');
    await writeFile(manifest, 'kind: RaftSnapshotStore\nmetadata: {name: s}\nspec: {volume: {claimName: c}}\n');
    const store = ['--store', manifest, '--mount', folder];
    await mkdir(join(folder, 'prod/demo'), { recursive: true });
    await writeFile(join(folder, 'prod/demo/first-29400000-0badcafe.snap'), 'not this one');
    const key = 'prod/demo/second-29400001-0badcafe.snap';
    await archive('save', '--endpoints', member.url, ...store, '--key', key);
    const { status, out } = await archive('log', ...store, '--cluster=prod/demo', '--prefix=/shop/l');
    expect([status, rows(out)]).toEqual([0, changes.filter(([, , name]) => name === '/shop/lock')]);
    expect(out).toContain('source: {moment: {storeName: NAME, clusterName: demo, revision: 5}}');
    expect((await archive('log', ...store, '--key', key)).out).toContain('/shop/lock');
    // An older archive would hide that the newest one is bad.
    await writeFile(join(folder, 'prod/demo/third-0badcafe.snap'), 'no archive at all');
    expect(await archive('log', ...store, '--cluster=prod/demo')).toMatchObject({
      status: 1,
      err: expect.stringContaining('ARCHIVE_NOT_GZIP'),
    });
    expect(await archive('log', ...store, '--cluster=prod/none')).toMatchObject({
      status: 1,
      err: expect.stringContaining('has no archive of prod/none: raftsman archive list shows what it has'),
    });
  });

  test('lists only what is asked for', async () => {
    const listed = async (...flags: string[]) => {
      const { out, err } = await archive('log', file, ...flags);
      return [rows(out).map(([revision]) => Number(revision)), err];
    };
    expect(await listed('--what=delete')).toEqual([[6, 6, 6], '']);
    expect(await listed('--since=5', '--until=6', '--what=put')).toEqual([[5], '']);
    expect(await listed('--since=1h')).toEqual([
      [4, 5, 6, 6, 6, 7],
      expect.stringContaining('until revision 3 are compacted'),
    ]);
    expect(await listed('--until=2020-01-01T00:00:00Z', '--since=6')).toEqual([
      [6, 6, 6, 7],
      expect.stringContaining('no times'),
    ]);
  });

  test('an empty list says that earlier changes are compacted, unless they were not asked for', async () => {
    expect(await archive('log', file, '--prefix=none')).toMatchObject({
      out: 'no such change from revision 4 to 7\n',
      err: expect.stringContaining('until revision 3 are compacted'),
    });
    expect((await archive('log', file, '--prefix=none', '--since=5')).err).toBe('');
  });

  test('a span without revisions names the newest one', async () => {
    const { out } = await archive('log', file, '--since=8');
    expect(out).toBe('no such change: the newest revision is 7\n');
  });

  test('prints JSON, with Base64 for keys that are no text', async () => {
    const { out } = await archive('log', file, '-o', 'json', '--since=5');
    const { changes: all, ...span } = JSON.parse(out);
    expect(span).toEqual({ oldestRevision: 3, newestRevision: 7 });
    expect(all).toHaveLength(5);
    expect(all[0]).toEqual({
      ...{ madeBy: expect.stringMatching(/Z$/), what: 'put', key: '/shop/lock', revision: 5, version: 1, bytes: 1 },
      lease: 'ab',
    });
    expect(all.at(-1)).toMatchObject({ keyBytes: Buffer.of(0x2f, 0xff).toString('base64') });
    expect(JSON.parse((await archive('log', file, '-o', 'json', '--prefix=none')).out).changes).toEqual([]);
  });

  test.each([
    ['--what=move', '--what is "move": use put, delete or put,delete'],
    ['--since=yesterday', '--since is "yesterday": use a revision, a time such as'],
    ['--cluster=demo', '--cluster needs --store'],
    ['--endpoints=http://127.0.0.1:1', 'log reads --endpoints or an archive, not both'],
    ['--force', 'log does not take --force'],
  ])('refuses %s', async (flag, message) => {
    expect(await archive('log', file, flag)).toMatchObject({ status: 2, err: expect.stringContaining(message) });
  });
});

test('a time ago is a sum of days, hours, minutes and seconds', () => {
  const before = Date.now();
  const command = parseArchiveCommand(['log', 'a', '--since=1d2h', '--until=90s']);
  expect(command).toMatchObject({ since: { time: expect.any(Number) }, until: { time: expect.any(Number) } });
  const { since, until } = command as unknown as Record<'since' | 'until', { time: number }>;
  expect(until.time - since.time).toBe(26 * 3_600_000 - 90_000);
  expect(until.time + 90_000 - before).toBeLessThan(60_000);
});

test.each([
  ['/registry/pods/a.b_c-1', '/registry/pods/a.b_c-1'],
  ['Übung/日本', 'Übung/日本'],
  ['two words', '"two words"'],
  ['say "a\\b"', '"say \\"a\\\\b\\""'],
  ['line\nbreak\u001b[2J', '"line\\x0abreak\\x1b[2J"'],
  ['\u202ereversed', '"\\u{202e}reversed"'],
  [Buffer.of(0x61, 0x80, 0x22, 0x0a), '"a\\x80\\"\\x0a"'],
])('the key %j is shown as %s', (key, shown) => {
  expect(keyText(Buffer.from(key))).toBe(shown);
});
