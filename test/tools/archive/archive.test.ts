import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals';
import { selfSigned } from '../../../src/member/peers/self-signed.ts';
import { archiveOf, goodPieces, sampleState } from '../../archives/format/samples.ts';
import { patientClient } from '../../etcd/client.ts';
import { saveAs } from '../../etcd/saved.ts';
import { type Single, startSingle } from '../../etcd/single.ts';
import { newFolder } from '../../setup/folder.ts';
import { archive } from './run.ts';

let member: Single;
let folder: string;

beforeAll(async () => {
  member = await startSingle();
  const client = patientClient({ endpoints: [member.url] });
  for (let at = 0; at < 5; at++) await client.put({ key: Buffer.from(`k${at}`), value: Buffer.from('v') });
  client.close();
});
afterAll(() => member.close());
beforeEach(async () => {
  folder = newFolder();
});

describe('raftsman archive', () => {
  test('save, inspect and verify a file', async () => {
    const file = join(folder, 'a.tar.gz');
    const save = await archive('save', '--endpoints', member.url, '--cluster', 'demo', file);
    expect(save).toMatchObject({ status: 0, err: '' });
    expect(save.out).toMatch(
      /^saved .*a\.tar\.gz: 5 keys at revision 6, index \d+, term 3, \d+ bytes, sha-256=[0-9a-f]{64}\n$/,
    );
    const sha256 = createHash('sha256')
      .update(await readFile(file))
      .digest('hex');
    expect(save.out).toContain(sha256);
    const inspect = await archive('inspect', file);
    expect(inspect).toMatchObject({ status: 0, err: '' });
    expect(JSON.parse(inspect.out)).toMatchObject({
      engine: 'Embedded',
      cluster: 'demo',
      revision: 6,
      keys: 5,
      term: 3,
      sizeBytes: (await readFile(file)).length,
      checksum: expect.stringMatching(/^sha-256=/),
      servers: [{ suffrage: 'voter', id: '8e9e05c52164694d' }],
    });
    expect(await archive('verify', file)).toMatchObject({
      status: 0,
      out: expect.stringContaining('a.tar.gz is good: 5 keys'),
    });
    expect(await readdir(folder)).toEqual(['a.tar.gz']);
  });

  test('does not take an embedded member for a damaged etcd', async () => {
    const file = join(folder, 'a.tar.gz');
    expect(await archive('save', '--engine=Etcd', '--endpoints', member.url, file)).toMatchObject({
      status: 1,
      err: `raftsman archive save: ${member.url} is a member of Raftsman's own engine, not an etcd: leave out --engine [ENGINE_MISTAKEN]\n`,
    });
    expect(await readdir(folder)).toEqual([]);
  });

  test('save overwrites no file unless forced, and keeps the old file if it fails', async () => {
    const file = join(folder, 'a.tar.gz');
    await writeFile(file, 'precious');
    const refused = await archive('save', `--endpoints=${member.url}`, file);
    expect(refused).toMatchObject({ status: 1, out: '', err: expect.stringContaining('already exists') });
    expect((await archive('save', '--endpoints=http://127.0.0.1:1', '--force', file)).status).toBe(1);
    expect(await readFile(file, 'utf8')).toBe('precious');
    expect((await archive('save', `--endpoints=${member.url}`, '--force', file)).status).toBe(0);
    expect((await archive('verify', file)).status).toBe(0);
    expect(await readdir(folder)).toEqual(['a.tar.gz']);
  });

  test('chooses new keys in a store, which list and export find by the cluster', async () => {
    const manifest = join(folder, 'store.yaml');
    await writeFile(manifest, 'kind: RaftSnapshotStore\nspec: {volume: {claimName: c}}\n');
    const place = ['--store', manifest, '--mount', folder, '--cluster', 'shop/demo'];
    for (let night = 0; night < 2; night++)
      expect(await archive('save', '--endpoints', member.url, ...place)).toMatchObject({ status: 0, err: '' });
    const names = await readdir(join(folder, 'shop/demo'));
    expect(names).toHaveLength(2);
    const { out } = await archive('list', ...place);
    for (const name of names) expect(out).toContain(name);
    expect(await archive('export', ...place, '--to', join(folder, 'a.db'))).toMatchObject({
      status: 0,
      out: expect.stringContaining('5 keys'),
    });
  });

  test('works with a store in the same way, named by its manifest', async () => {
    const manifest = join(folder, 'store.yaml');
    await writeFile(
      manifest,
      `# two documents\napiVersion: v1\nkind: Secret\nmetadata: {name: s}\n---\napiVersion: raftsman.dev/v1alpha1\nkind: RaftSnapshotStore\nmetadata: {name: vol}\nspec:\n  volume: {claimName: c, path: backups}\n`,
    );
    const place = ['--store', manifest, '--mount', folder, '--key', 'ns/a.tar.gz'];
    expect(await archive('save', '--endpoints', member.url, ...place)).toMatchObject({ status: 0, err: '' });
    expect(await archive('save', '--endpoints', member.url, ...place)).toMatchObject({
      status: 1,
      err: expect.stringContaining('already exists'),
    });
    expect(await archive('save', '--endpoints', member.url, '--force', ...place)).toMatchObject({ status: 0 });
    expect(await archive('verify', ...place)).toMatchObject({ status: 0 });
    expect(JSON.parse((await archive('inspect', ...place)).out)).toMatchObject({ keys: 5 });
    expect(await readdir(join(folder, 'backups/ns'))).toEqual(['a.tar.gz']);
    expect(await archive('verify', '--store', manifest, '--mount', folder, '--key', 'none')).toMatchObject({
      status: 1,
      err: expect.stringMatching(/there is no "none" in .* \[STORE_KEY_MISSING\]/),
    });
  });

  test('encrypts with keys from a folder, a file, or the Secret beside the store, and decrypts again', async () => {
    const keys = join(folder, 'keys');
    const file = join(folder, 'a.snap');
    await mkdir(keys);
    const secret = Buffer.from(sampleState(32)).toString('base64');
    await writeFile(join(keys, '2026-12'), secret);
    const save = ['save', '--endpoints', member.url];
    expect(await archive(...save, '--keys', keys, '--compression', 'zstd', file)).toMatchObject({ status: 0, err: '' });
    expect(await archive('verify', file)).toMatchObject({
      status: 1,
      err: expect.stringMatching(/encrypted with the key "2026-12".* with --keys \[ARCHIVE_KEY_MISSING\]/),
    });
    for (const path of [keys, join(keys, '2026-12')])
      expect(await archive('verify', '--keys', path, file)).toMatchObject({ status: 0, err: '' });
    const plain = join(folder, 'plain.tar.gz');
    expect(await archive('convert', '--keys', keys, file, plain)).toMatchObject({ status: 0, err: '' });
    const described = async (...argv: string[]) => JSON.parse((await archive('inspect', ...argv)).out);
    const { sizeBytes: _, checksum: _sum, ...facts } = await described('--keys', keys, file);
    expect(await described(plain)).toMatchObject(facts);
    expect(gunzipSync(await readFile(plain)).includes('SHA256SUMS')).toBe(true);

    const manifest = join(folder, 'store.yaml');
    const store =
      'kind: RaftSnapshotStore\nmetadata: {name: vol}\nspec: {volume: {claimName: c}, encryption: {secretName: k}}\n';
    await writeFile(manifest, store);
    const place = ['--store', manifest, '--mount', folder, '--key', 'ns/a.snap'];
    expect(await archive(...save, ...place)).toMatchObject({
      status: 1,
      err: expect.stringContaining(`Secret "k" in ${manifest} does not exist`),
    });
    await writeFile(manifest, `kind: Secret\nmetadata: {name: k}\nstringData: {only: ${secret}}\n---\n${store}`);
    expect(await archive(...save, ...place)).toMatchObject({ status: 0, err: '' });
    expect(await readFile(join(folder, 'ns/a.snap'), 'latin1')).toMatch(/^raftsman-encrypted 1 only /);
    expect(await archive('verify', ...place)).toMatchObject({ status: 0, err: '' });
  });

  test.each([
    ['a.snap', '28b5'],
    ['a.tar.gz', '1f8b'],
    ['a.tgz', '1f8b'],
    ['a.tar.gz --compression=zstd', '28b5'],
  ])('compresses with zstd, unless the name promises gzip: %s', async (line, mark) => {
    const [name = '', ...flags] = line.split(' ');
    await archive('save', '--endpoints', member.url, join(folder, name), ...flags);
    expect((await readFile(join(folder, name))).toString('hex', 0, 2)).toBe(mark);
  });

  test('says that a tar with a snapshot in it must be unpacked', async () => {
    const file = join(folder, 'backup.tar.gz');
    await writeFile(file, await archiveOf([{ name: 'snapshot.db', bytes: 'x' }]));
    expect((await archive('get', file)).err).toMatch(/unexpected file "snapshot.db".*unpack it first/);
  });

  test('reads a snapshot with a wrong seal after the advised command', async () => {
    await saveAs('etcdctl', member.url, join(folder, 'FILE'));
    const bytes = await readFile(join(folder, 'FILE'));
    bytes[bytes.length - 1]! ^= 1;
    await writeFile(join(folder, 'FILE'), bytes);
    const { status, err } = await archive('get', join(folder, 'FILE'));
    expect(status).toBe(1);
    execSync(/etcdutl.*: (head .* COPY)/.exec(err)![1]!, { cwd: folder });
    expect(await archive('get', join(folder, 'COPY'), 'k4', '-ovalue')).toMatchObject({ status: 0, out: 'v\n' });
  });

  test('gives status 1 for a bad archive, with the reason in one line', async () => {
    const file = join(folder, 'bad.tar.gz');
    const good = await archiveOf(goodPieces());
    for (const [bytes, message] of [
      [good.subarray(0, 50), 'unexpected EOF: the archive ends after 50 bytes'],
      [Buffer.from('text'), 'not a gzip file'],
      [Buffer.concat([good, Buffer.alloc(1)]), 'bytes follow the end of the gzip stream'],
    ] as const) {
      await writeFile(file, bytes);
      for (const verb of ['verify', 'inspect']) {
        const { status, out, err } = await archive(verb, file);
        expect([status, out]).toEqual([1, '']);
        expect(err).toContain(message);
        expect(err.split('\n')).toHaveLength(2);
      }
    }
  });

  test('reports a path that cannot be used before it asks any member', async () => {
    const none = join(folder, 'none');
    const save = ['save', `--endpoints=${member.url}`];
    for (const [argv, words] of [
      [['verify', none], `${none} does not exist (ENOENT)`],
      [['inspect', folder], `${folder} is a folder: name the file in it`],
      [[...save, folder], `${folder} is a folder: name the file in it`],
      [[...save, '--force', folder], `${folder} is a folder: name the file in it`],
      [[...save, join(none, 'a')], `${none} does not exist (ENOENT)`],
      [[...save, '--tls-dir', none, join(folder, 'a')], `there is no tls.crt in ${none}: --tls-dir takes the folder`],
      [['verify', '--store', none, '--key=a'], `${none} does not exist (ENOENT)`],
    ] as const)
      expect(await archive(...argv)).toMatchObject({ status: 1, out: '', err: expect.stringContaining(words) });
  });

  test('names the flag for the CA if a member has an unknown one', async () => {
    const { certificate, key } = selfSigned({ hosts: ['127.0.0.1'], years: 1 }, Date.now());
    const server = createServer({ cert: certificate, key }).listen(0, '127.0.0.1');
    try {
      await once(server, 'listening');
      const { port } = server.address() as AddressInfo;
      const save = await archive('save', `--endpoints=https://127.0.0.1:${port}`, join(folder, 'a'));
      expect(save).toMatchObject({ status: 1, out: '' });
      expect(save.err).toMatch(/self-signed certificate.*name the folder with the cluster's certificates in --tls-dir/);
    } finally {
      server.close();
    }
  });

  test('NS-17 accepts a valid archive from another program, and says that it is one', async () => {
    const file = join(folder, 'foreign.tar.gz');
    await writeFile(file, await archiveOf(goodPieces()));
    expect(await archive('verify', file)).toMatchObject({ status: 0, out: expect.stringContaining('not of Raftsman') });
  });

  test('gives status 2 for wrong usage, with the flag in one line', async () => {
    for (const [argv, message] of [
      [
        [],
        'no command given: use save, inspect, verify, list, log, get, diff, put-back, usage, export, restore-kubeadm, delete-changes or convert',
      ],
      [['restore'], 'unknown command "restore"'],
      [['save', 'x'], 'save needs --endpoints'],
      [['save', '--endpoints', 'http://a'], 'save needs a FILE'],
      [['save', '--local', '--store', 's'], '--store needs --cluster NAMESPACE/NAME, or --key'],
      [['save', '--local', '--store', 's', '--cluster', 'demo'], 'use NAMESPACE/NAME, such as default/demo'],
      [['save', '--local', '--store', 's', '--cluster', 'shop/a/'], 'such as default/demo'],
      [['save', '--local', '--store', 's', '--cluster', 'shop.changes/demo'], 'use names as in Kubernetes'],
      [['save', '--local', '--store', 's', '--cluster', 'a/demo', '--key', 'a/demo/tuesday.snap'], 'Leave --key out'],
      [['save', '--local', '--store', 's', '--cluster', 'demo', '--key', 'p/a/demo/tuesday.snap'], 'Leave --key out'],
      [['verify', '--nonsense', 'x'], 'unknown flag --nonsense'],
      [['save', '--endpoint', 'http://a', 'x'], 'unknown flag --endpoint: did you mean --endpoints?'],
      [['verify', '--force', 'x'], 'verify does not take --force'],
      [['save', '--force=yes', 'x'], '--force does not take a value'],
      [['verify', '--store', '--key=a'], '--store needs a value'],
      [['verify', 'x', '--store'], '--store needs a value'],
      [['verify', 'x', 'y'], 'unexpected argument "y"'],
      [['verify', '--store', 's', 'x'], 'use either a file'],
      [['verify', '--store', 's'], '--store needs --key'],
      [['verify', '--key', 'k'], '--key needs --store'],
    ] as const) {
      const { status, out, err } = await archive(...argv);
      expect([argv, status, out]).toEqual([argv, 2, '']);
      expect(err).toContain(message);
      expect(err.split('\n')).toHaveLength(2);
    }
    expect(await archive('--help')).toMatchObject({ status: 0, out: expect.stringContaining('usage:') });
  });

  test('refuses a file that is no manifest, with its name', async () => {
    const manifest = join(folder, 'store.yaml');
    for (const [text, message] of [
      ['kind: Secret', 'has no RaftSnapshotStore'],
      ['', 'RaftSnapshotStore'],
      ['a: [', 'store.yaml'],
      ['kind: RaftSnapshotStore\nspec: {}', 'exactly one of volume, s3, azure, gcs'],
    ] as const) {
      await writeFile(manifest, text);
      expect(await archive('verify', '--store', manifest, '--key', 'k')).toMatchObject({
        status: 1,
        err: expect.stringContaining(message),
      });
    }
  });
});
