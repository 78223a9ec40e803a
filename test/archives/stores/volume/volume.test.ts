import { mkdirSync } from 'node:fs';
import { chmod, mkdir, readdir, rename, symlink, utimes, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { beforeEach, describe, expect, test } from '@jest/globals';
import { VolumeStore } from '../../../../src/archives/stores/volume/volume.ts';
import { newFolder } from '../../../setup/folder.ts';
import { collect, sampleState, stream, verdict } from '../../format/samples.ts';
import { everyStore } from '../contract.ts';

let mount: string;
let store: VolumeStore;

beforeEach(async () => {
  mount = newFolder();
  store = new VolumeStore(mount, 'backups/prod');
});

everyStore(
  'a volume',
  ({ prefix, namespace } = {}) => new VolumeStore(mount, prefix, namespace),
  async (name, text) => {
    await mkdir(dirname(join(mount, name)), { recursive: true });
    await writeFile(join(mount, name), text);
  },
);

async function keys(prefix = ''): Promise<string[]> {
  const found: string[] = [];
  for await (const { key } of store.list(prefix)) found.push(key);
  return found;
}

/** All files in the volume, also those that are being written. */
async function files(): Promise<string[]> {
  const all = await readdir(mount, { recursive: true, withFileTypes: true });
  return all.filter((entry) => entry.isFile()).map((entry) => entry.name);
}

async function* failing(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield* stream(bytes, 1000);
  throw new Error('the member went away');
}

describe('a volume store', () => {
  test('lists a prefix without reading other folders', async () => {
    for (const key of ['a/b/c', 'a/bc/d', 'a/x/e', 'b/f']) await store.put(key, stream(Buffer.from(key)));
    // This folder cannot be read completely, since its paths are longer than the system allows.
    const [short, long] = [join(mount, 'backups/prod/b/s'), join(mount, 'backups/prod/b', 'l'.repeat(250))];
    await mkdir(join(short, ...Array.from({ length: 19 }, () => 'd'.repeat(200))), { recursive: true });
    await rename(short, long);
    try {
      await expect(keys()).rejects.toThrow('ENAMETOOLONG');
      expect(await keys('a/b')).toEqual(['a/b/c', 'a/bc/d']);
      expect(await keys('a/b/')).toEqual(['a/b/c']);
      expect(await keys('a/b/c')).toEqual(['a/b/c']);
      expect(await keys('a/b/c/')).toEqual([]);
    } finally {
      await rename(long, short);
    }
  });

  test('accepts its first archive in an empty folder, or beside other archives', async () => {
    const first = () => store.check({ first: true });
    await first();
    const folder = join(mount, 'backups/prod');
    await mkdir(join(folder, 'lost+found'), { recursive: true });
    await mkdir(join(folder, 'ns/demo'), { recursive: true });
    await writeFile(join(folder, '.hidden'), 'x');
    await first();
    for (const name of ['base', 'global', 'pg_wal', 'PG_VERSION', 'postgresql.conf', 'x']) {
      await mkdir(join(folder, name));
    }
    await writeFile(join(folder, 'base/1'), 'another file');
    await expect(first()).rejects.toMatchObject({
      code: 'STORE_FOLDER_TAKEN',
      message: expect.stringContaining('files of another program (PG_VERSION, base, global, ns, pg_wal and 2 more)'),
    });
    // Only the first check refuses. Users who write by hand are trusted, and stores of an earlier version continue.
    await store.check();
    await store.put('ns/demo/first-1f3c9a20.snap', stream(Buffer.from('x')));
    await first();
  });

  test('recognizes its folder by an archive of its namespace, however many others use the folder', async () => {
    const folder = join(mount, 'backups/prod');
    await mkdir(folder, { recursive: true });
    for (let at = 0; at < 2001; at += 1) mkdirSync(join(folder, `home-${at}`));
    await store.put('ns/demo/first-1f3c9a20.snap', stream(Buffer.from('x')));
    await store.check({ first: true, within: 'ns/' });
    await expect(store.check({ first: true, within: 'other/' })).rejects.toMatchObject({ code: 'STORE_FOLDER_TAKEN' });
  });

  test('is tested by a write that leaves nothing, not even the folder for the first archive', async () => {
    await store.check({ write: true });
    expect(await readdir(mount)).toEqual([]);
    await mkdir(join(mount, 'backups/prod'), { recursive: true });
    await store.check({ write: true });
    expect(await files()).toEqual([]);
  });

  test('is not ready if its user may not write, and the message has the user, the claim and the remedy', async () => {
    await mkdir(join(mount, 'ours'));
    await writeFile(join(mount, 'ours/k'), 'x');
    const named = new VolumeStore(mount, 'ours', undefined, 'archives');
    // Root may write anywhere, so another user has to try.
    const user = process.getuid!() === 0 ? 65532 : process.getuid!();
    await chmod(mount, 0o555);
    await chmod(join(mount, 'ours'), 0o555);
    process.seteuid!(user);
    try {
      await expect(named.check({ write: true })).rejects.toMatchObject({
        code: 'STORE_NOT_WRITABLE',
        message: expect.stringMatching(
          new RegExp(
            `PersistentVolumeClaim "archives" does not let user ${user} in: .*chown -R ${user}.*fsGroup.*EACCES`,
          ),
        ),
      });
      await expect(named.put('new', stream(Buffer.from('x')))).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED' });
      await named.check();
    } finally {
      process.seteuid!(process.getuid!());
      await chmod(mount, 0o755);
      await chmod(join(mount, 'ours'), 0o755);
    }
  });

  test.each(['ours', 'ours/ns'])("takes the unreadable folder %s for no other program's", async (closed) => {
    const named = new VolumeStore(mount, 'ours', undefined, 'archives');
    await named.put('ns/demo/first-1f3c9a20.snap', stream(Buffer.from('x')));
    for (const path of [mount, join(mount, 'ours')]) await chmod(path, 0o755);
    await chmod(join(mount, closed), 0);
    process.seteuid!(process.getuid!() || 65532);
    try {
      await expect(named.check({ first: true })).rejects.toMatchObject({
        code: 'STORE_ACCESS_DENIED',
        message: expect.stringMatching(/^cannot list ("ns" in )?\/.*chown -R/),
      });
    } finally {
      process.seteuid!(process.getuid!());
      await chmod(join(mount, closed), 0o755);
    }
  });

  test('keeps nothing of a put that fails midway, and keeps the older archive', async () => {
    await expect(store.put('ns/x', failing(sampleState(50_000)))).rejects.toThrow('the member went away');
    expect(await files()).toEqual([]);
    await store.put('ns/x', stream(Buffer.from('old')));
    await expect(store.put('ns/x', failing(sampleState(50_000)))).rejects.toThrow('the member went away');
    expect((await collect((await store.get('ns/x')).chunks)).toString()).toBe('old');
    expect(await files()).toEqual(['x']);
  });

  test('returns nothing from `head` for a missing archive, an error from `get`, and success from `delete`', async () => {
    expect(await store.head('nothing')).toBeUndefined();
    await expect(store.get('nothing')).rejects.toMatchObject({
      code: 'STORE_KEY_MISSING',
      message: expect.stringContaining('there is no "nothing" in'),
    });
    await store.put('a/b', stream(Buffer.from('x')));
    expect(await verdict(store.get('a'))).toBe('STORE_KEY_MISSING');
    expect(await verdict(store.get('a/b/c'))).toBe('STORE_KEY_MISSING');
    expect(await store.head('a')).toBeUndefined();
    await store.delete('a/b');
    await store.delete('a/b');
    expect(await keys()).toEqual([]);
  });

  test('refuses keys that would leave the folder, or be taken for something else', async () => {
    for (const key of [
      '',
      '/etc/passwd',
      '../x',
      'a/../b',
      'a//b',
      'a/',
      './a',
      '.partial-1-x',
      'a/.b',
      'a\0b',
      'a b',
      'x'.repeat(1025),
    ]) {
      expect([key, await verdict(store.put(key, stream(Buffer.from('x'))))]).toEqual([key, 'STORE_KEY_INVALID']);
      // Other programs may have chosen any key, so it can be read if it stays within the folder.
      const readable = ['/etc/passwd', 'a//b', 'a/', 'a/.b', 'a b'].includes(key);
      expect([key, await verdict(store.get(key))]).toEqual([key, readable ? 'STORE_KEY_MISSING' : 'STORE_KEY_INVALID']);
      expect(await verdict(store.delete(key))).toBe('STORE_KEY_INVALID');
    }
    expect(() => new VolumeStore(mount, '../other')).toThrow('is not a key');
    expect(await files()).toEqual([]);
  });

  test('does not follow a link out of the volume', async () => {
    const outside = newFolder();

    await writeFile(join(outside, 'secret'), 'secret');
    await mkdir(join(mount, 'backups/prod'), { recursive: true });
    await symlink(outside, join(mount, 'backups/prod/link'));
    for (const action of [
      store.put('link/new', stream(Buffer.from('x'))),
      store.get('link/secret'),
      store.delete('link/secret'),
    ]) {
      expect(await verdict(action)).toBe('STORE_KEY_INVALID');
    }
    expect(await readdir(outside)).toEqual(['secret']);
  });

  test('is reported as missing if its mount does not exist, with advice', async () => {
    const missing = new VolumeStore(join(mount, 'nowhere'));
    await expect(missing.check()).rejects.toMatchObject({
      code: 'STORE_FOLDER_MISSING',
      message: expect.stringContaining("mount the store's volume there"),
    });
    expect(await verdict(missing.put('k', stream(Buffer.from('x'))))).toBe('STORE_FOLDER_MISSING');
    expect(await verdict(missing.get('k'))).toBe('STORE_FOLDER_MISSING');
    await store.check();
  });

  test('removes the remains of a killed put after an hour, not before', async () => {
    const folder = join(mount, 'backups/prod');
    await mkdir(folder, { recursive: true });
    const old = join(folder, '.partial-aa-x');
    await writeFile(old, 'x');
    await writeFile(join(folder, '.partial-bb-y'), 'y');
    const ago = (minutes: number) => new Date(Date.now() - minutes * 60_000);
    await utimes(old, ago(61), ago(61));
    await utimes(join(folder, '.partial-bb-y'), ago(59), ago(59));
    await store.put('z', stream(Buffer.from('z')));
    expect((await files()).sort()).toEqual(['.partial-bb-y', 'z']);
    expect(await keys()).toEqual(['z']);
  });

  test('has one whole archive after two puts of the same key at once', async () => {
    const one = sampleState(300_000, 1);
    const two = sampleState(300_000, 2);
    await Promise.all([store.put('k', stream(one, 5000)), store.put('k', stream(two, 7000))]);
    const bytes = await collect((await store.get('k')).chunks);
    expect(bytes.equals(one) || bytes.equals(two)).toBe(true);
    expect(await files()).toEqual(['k']);
  });
});

test('a new object does not replace a file that cannot be looked up', async () => {
  await mkdir(join(mount, 'backups/prod'), { recursive: true });
  // A link to itself fails each look-up, also for root.
  await symlink('a.snap', join(mount, 'backups/prod/a.snap'));
  await expect(store.put('a.snap', stream(Buffer.from('new'), 1000), { isNew: true })).rejects.toThrow();
  expect(await files()).toEqual([]);
});
