import { describe, expect, test } from '@jest/globals';
import { type ListOptions, type Store, StoreError } from '../../../src/archives/stores/store.ts';
import { tryStore } from '../../../src/archives/stores/store-trial.ts';
import { collect, sampleState, stream, verdict } from '../format/samples.ts';

const mebibyte = 1024 * 1024;

export interface Opened {
  readonly prefix?: string;
  readonly namespace?: string;
}

/**
 * The behaviour that all kinds of store share. Each call of `open` opens a store in the same empty place, below
 * `prefix`. `write` stores a text under its whole name, as another program does. `ignoresConditions`: the server is
 * known to let a second writer replace the first. The test of that must then fail, so that we notice when the server
 * learns it. `sortsByFolder`: it lists `a/b` before `a-b`.
 */
export function everyStore(
  name: string,
  open: (settings?: Opened) => Store,
  write: (name: string, text: string) => Promise<unknown>,
  { ignoresConditions = false, sortsByFolder = false } = {},
): void {
  const text = async (store: Store, key: string) => (await collect((await store.get(key)).chunks)).toString();
  const keys = async (store: Store, prefix = '', options?: ListOptions) => {
    const found: string[] = [];
    for await (const { key } of store.list(prefix, options)) found.push(key);
    return found;
  };

  describe(`${name}, as every store,`, () => {
    test('returns what was put, as a whole and in ranges', async () => {
      const store = open({ prefix: 'backups/prod' });
      const bytes = sampleState(300_000);
      const put = await store.put('ns/small.snap', stream(bytes));
      expect(put).toMatchObject({ key: 'ns/small.snap', sizeBytes: 300_000 });
      const { sizeBytes, chunks } = await store.get('ns/small.snap');
      expect(sizeBytes).toBe(300_000);
      expect((await collect(chunks)).equals(bytes)).toBe(true);
      for (const range of [{ start: 10 }, { start: 5, end: 5 }, { start: 1000, end: 99_999 }]) {
        const part = await store.get('ns/small.snap', { range });
        const expected = bytes.subarray(range.start, (range.end ?? bytes.length) + 1);
        expect(part.sizeBytes).toBe(expected.length);
        expect((await collect(part.chunks)).equals(expected)).toBe(true);
      }
      expect(await store.head('ns/small.snap')).toMatchObject({ key: 'ns/small.snap', sizeBytes: 300_000 });
      expect(await keys(open())).toContain('backups/prod/ns/small.snap');
      await store.delete('ns/small.snap');
      await store.delete('ns/small.snap');
      expect(await store.head('ns/small.snap')).toBeUndefined();
    });

    test('shows its behaviour in a trial, which leaves nothing, also of a trial that broke off', async () => {
      const store = open({ prefix: 'tried', namespace: 'ns' });
      await store.put('ns/raftsman-trial-1-a', stream(sampleState(10)));
      const result = await tryStore(store, 'ns', '1', new AbortController().signal);
      expect(result).toEqual({ lists: true, ranges: true, writeOnce: !ignoresConditions });
      expect(await keys(store)).toEqual([]);
    });

    test('returns what was put in several parts without a known length', async () => {
      const store = open();
      for (const size of [20 * mebibyte + 12_345, 16 * mebibyte]) {
        const bytes = sampleState(size);
        expect(await store.put('large', stream(bytes))).toMatchObject({ sizeBytes: size });
        expect((await collect((await store.get('large')).chunks)).equals(bytes)).toBe(true);
      }
      await store.delete('large');
    });

    test('D8 keeps an empty object, and replaces a longer one whole', async () => {
      const store = open();
      await store.put('k', stream(sampleState(10_000)));
      await store.put('k', stream(Buffer.from('short')));
      expect(await text(store, 'k')).toBe('short');
      await store.put('k', stream(new Uint8Array(0)));
      expect(await store.head('k')).toMatchObject({ sizeBytes: 0 });
      expect(await text(store, 'k')).toBe('');
      await store.delete('k');
    });

    test('reads an archive under its key and as the place lists it; the store’s own key has priority', async () => {
      const store = open({ prefix: 'two/ways' });
      await store.put('ns/a', stream(Buffer.from('one')));
      for (const key of ['ns/a', 'two/ways/ns/a']) {
        const found = await store.get(key);
        // The store closes a file when it has been read to its end.
        expect([found.key, (await collect(found.chunks)).toString()]).toEqual(['ns/a', 'one']);
        expect(await store.head(key)).toMatchObject({ key: 'ns/a', sizeBytes: 3 });
      }
      // The same key could now also mean the archive `ns/a`, which a repeated deletion must not delete.
      await store.delete('two/ways/ns/a');
      expect(await keys(store)).toEqual(['ns/a']);
      await store.put('two/ways/ns/a', stream(Buffer.from('other')));
      expect(await text(store, 'two/ways/ns/a')).toBe('other');
    });

    test('reads and lists archives of other programs, whatever their names are', async () => {
      const store = open({ prefix: 'by/others' });
      const names = ['nightly/db@prod 2026-01-01T02:30.snap', 'über/+(1)&=%20$?#*!.snap'];
      for (const one of ['.hidden/one.snap', ...names]) {
        await write(`by/others/${one}`, one);
        expect(await text(store, one)).toBe(one);
        expect(await store.head(`by/others/${one}`)).toMatchObject({ key: one });
      }
      expect(await keys(store)).toEqual(expect.arrayContaining(names));
      for (const key of ['a/../b', 's3://archives/k']) expect(await verdict(store.get(key))).toBe('STORE_KEY_INVALID');
    });

    test('lists its own keys by any prefix, in the order of their bytes', async () => {
      const store = open({ prefix: 'listed' });
      for (const key of ['a/b', 'a-b', 'a/c/d', 'b', 'A']) await store.put(key, stream(Buffer.from(key)));
      const ofA = sortsByFolder ? ['a/b', 'a/c/d', 'a-b'] : ['a-b', 'a/b', 'a/c/d'];
      expect(await keys(store)).toEqual(['A', ...ofA, 'b']);
      expect(await keys(store, 'a/')).toEqual(['a/b', 'a/c/d']);
      expect(await keys(store, 'a')).toEqual(ofA);
      expect(await keys(store, 'none')).toEqual([]);
      expect(await keys(open({ prefix: 'list' }))).toEqual([]);
    });

    test('lists the names of folders without their content, and all keys after a given one', async () => {
      const store = open({ prefix: 'skipping' });
      for (const key of ['c/a/1', 'c/a/2', 'c/a/3', 'c/b/1', 'c/x']) await store.put(key, stream(Buffer.from(key)));
      expect((await keys(store, 'c/', { isShallow: true })).sort()).toEqual(['c/a/', 'c/b/', 'c/x']);
      // Azure lists the earlier ones too.
      const later = await keys(store, 'c/a/', { after: 'c/a/10' });
      expect(later).toEqual([...(/azure/i.test(name) ? ['c/a/1'] : []), 'c/a/2', 'c/a/3']);
    });

    (ignoresConditions ? test.failing : test)(
      'never replaces an archive by one that must be new, even if the first one appeared during the upload',
      async () => {
        const store = open({ prefix: 'once' });
        const stored = async () => collect((await store.get('k')).chunks);
        // With one part and with several. The cleanup after the refused upload must not remove anything of the other
        // one.
        for (const size of [1_000, 18 * mebibyte]) {
          const [first, bytes] = [sampleState(size + 1), sampleState(size)];
          async function* overtaken() {
            yield* stream(bytes);
            await open({ prefix: 'once' }).put('k', stream(first), { isNew: true });
          }
          for (const source of [overtaken(), stream(bytes)]) {
            expect(await verdict(store.put('k', source, { isNew: true }))).toBe('STORE_KEY_TAKEN');
            expect((await stored()).equals(first)).toBe(true);
          }
          await store.delete('k');
          expect(await store.put('k', stream(bytes), { isNew: true })).toMatchObject({ sizeBytes: size });
          expect((await stored()).equals(bytes)).toBe(true);
          await store.delete('k');
        }
      },
    );

    test('stores nothing of a source that fails midway, and keeps an older archive', async () => {
      const store = open();
      await store.put('kept', stream(Buffer.from('old')));
      async function* failing() {
        yield* stream(sampleState(18 * mebibyte));
        throw new Error('the member went away');
      }
      await expect(store.put('kept', failing())).rejects.toThrow('the member went away');
      await expect(store.put('new', failing())).rejects.toThrow('the member went away');
      expect(await store.head('new')).toBeUndefined();
      expect(await text(store, 'kept')).toBe('old');
      await store.delete('kept');
    });

    test('stores nothing of a put that is aborted midway', async () => {
      const store = open();
      const abort = new AbortController();
      async function* slow() {
        yield* stream(sampleState(18 * mebibyte));
        abort.abort(new Error('enough'));
        yield* stream(sampleState(mebibyte));
      }
      expect(await verdict(store.put('k', slow(), { signal: abort.signal }))).toBe('STORE_ABORTED');
      expect(await store.head('k')).toBeUndefined();
    });

    test('reports missing archives, and refuses invalid keys', async () => {
      const store = open();
      await store.check();
      expect(await store.head('nothing')).toBeUndefined();
      expect(await verdict(store.get('nothing'))).toBe('STORE_KEY_MISSING');
      await store.delete('nothing');
      for (const key of ['', '/a', '../x', 'a//b', 'a/.b', 'a b']) {
        expect([key, await verdict(store.put(key, stream(Buffer.from('x'))))]).toEqual([key, 'STORE_KEY_INVALID']);
        await expect(store.delete(key)).rejects.toThrow(StoreError);
      }
    });

    test('returns no archive of another namespace if it is limited to one', async () => {
      const store = open({ prefix: 'shared' });
      await store.put('team/a', stream(Buffer.from('ours')));
      await store.put('other/a', stream(Buffer.from('theirs')));
      const held = open({ prefix: 'shared', namespace: 'team' });
      expect(await held.head('shared/team/a')).toMatchObject({ key: 'team/a' });
      for (const key of ['other/a', 'shared/other/a']) expect(await verdict(held.get(key))).toBe('STORE_KEY_INVALID');
    });
  });
}
