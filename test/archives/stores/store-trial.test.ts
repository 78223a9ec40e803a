/** Servers that misbehave. `contract.ts` runs the trial against the real ones. */
import { readdirSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { type Store, StoreError } from '../../../src/archives/stores/store.ts';
import { tryStore } from '../../../src/archives/stores/store-trial.ts';
import { VolumeStore } from '../../../src/archives/stores/volume/volume.ts';
import { newFolder } from '../../setup/folder.ts';

const good = { lists: true, ranges: true, writeOnce: true };
const refuse = (code: StoreError['code']) => () => Promise.reject(new StoreError(code, 'no'));
const noSaves = { fault: 'Saves', message: 'no' };
const withLarge =
  (put: Store['put']) =>
  (real: Store): Partial<Store> => ({
    put: (key, source, options) => (key.endsWith('large') ? put(key, source, options) : real.put(key, source, options)),
  });
const openChanged = (change: (real: Store) => Partial<Store>, folder = newFolder()) =>
  Object.assign(new VolumeStore(folder), change(new VolumeStore(folder)));

test.each<[string, (real: Store) => Partial<Store>, object | undefined]>([
  ['lists late', (real) => ({ list: () => real.list('elsewhere/') }), { ...good, lists: false }],
  ['ignores ranges', (real) => ({ get: (key) => real.get(key) }), { ...good, ranges: false }],
  [
    'sends another range',
    (real) => ({ get: (key, options) => (options?.range ? refuse('STORE_ANSWER_INVALID')() : real.get(key)) }),
    { ...good, ranges: false },
  ],
  [
    'answers strangely for a missing object',
    (real) => ({ get: (key, options) => real.get(key, options).catch(refuse('STORE_ANSWER_INVALID')) }),
    noSaves,
  ],
  [
    'answers strangely and allows no deletion',
    () => ({ get: refuse('STORE_ANSWER_INVALID'), delete: refuse('STORE_ACCESS_DENIED') }),
    noSaves,
  ],
  ['describes no object', () => ({ head: refuse('STORE_FAILED') }), noSaves],
  [
    'loses what it was sent',
    () => ({ head: async () => undefined }),
    { fault: 'Saves', message: expect.stringContaining('has no bytes') },
  ],
  ['refuses uploads', () => ({ put: refuse('STORE_ACCESS_DENIED') }), noSaves],
  ['refuses parts', withLarge(refuse('STORE_ACCESS_DENIED')), { ...good, fault: 'LargeSaves', message: 'no' }],
  ['drops a large upload', withLarge(refuse('STORE_UNREACHABLE')), { ...good, fault: 'Unfinished', message: 'no' }],
  ['keeps versions', () => ({ keepsVersions: true }), { ...good, keepsVersions: true }],
  ['ignores conditions', (real) => ({ put: (key, source) => real.put(key, source) }), { ...good, writeOnce: false }],
  ['allows no deletion', () => ({ delete: refuse('STORE_ACCESS_DENIED') }), { message: 'no' }],
  ['allows no reading', () => ({ get: refuse('STORE_ACCESS_DENIED') }), { message: 'no' }],
  [
    'allows no reading, and refuses parts',
    (real) => ({ ...withLarge(refuse('STORE_FAILED'))(real), get: refuse('STORE_ACCESS_DENIED') }),
    { fault: 'LargeSaves', message: 'no' },
  ],
  ['goes away', () => ({ get: refuse('STORE_UNREACHABLE') }), undefined],
])('a server that %s', async (_, change, expected) => {
  const folder = newFolder();
  const store = openChanged(change, folder);
  expect(await tryStore(store, 'ns', '1', new AbortController().signal)).toEqual(expected);
  expect(readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())).toEqual([]);
});

test('a large object that arrives just as the time is over is removed', async () => {
  const [folder, time] = [newFolder(), new AbortController()];
  const store = openChanged(
    (real) => ({
      ...withLarge((...given) => real.put(...given).finally(() => time.abort()))(real),
      delete: (key, options) => (options?.signal?.aborted ? refuse('STORE_ABORTED')() : real.delete(key)),
    }),
    folder,
  );
  expect(await tryStore(store, 'ns', '1', time.signal)).toMatchObject({ fault: 'Unfinished' });
  expect(readdirSync(folder, { recursive: true, withFileTypes: true }).filter((one) => one.isFile())).toEqual([]);
});

test('a large upload that hangs ends with its time, and a trial that has waited for it is made again later', async () => {
  const [first, second, begun] = [new AbortController(), new AbortController(), Promise.withResolvers<void>()];
  const hanging = openChanged(withLarge(() => new Promise(() => begun.resolve())));
  const slow = tryStore(hanging, 'ns', '1', first.signal);
  await begun.promise;
  // The trial asks for this right before its large upload.
  const waiting = Object.defineProperty(new VolumeStore(newFolder()), 'keepsVersions', {
    get: () => void setImmediate(() => second.abort()),
  });
  expect(await tryStore(waiting, 'ns', '1', second.signal)).toBeUndefined();
  first.abort();
  expect(await slow).toMatchObject({ ...good, fault: 'Unfinished' });
  expect(await tryStore(new VolumeStore(newFolder()), 'ns', '1', new AbortController().signal)).toEqual(good);
});
