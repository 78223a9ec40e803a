/** Merging and deleting in a volume, with pods that die or work at once, and a store that fails. */
import { expect, test } from '@jest/globals';
import { readChanges } from '../../../../src/archives/changes/change-object.ts';
import { StoreError } from '../../../../src/archives/stores/store.ts';
import { DAY_MS, HOUR_MS, MINUTE_MS } from '../../../../src/base/time-units.ts';
import { isMerged } from '../../../../src/tools/changes/keeping/merged-names.ts';
import { start } from './names.ts';
import { storeHour } from './stored-hour.ts';

const small = '2-1 2-4 5-6 7-6 7-9';

test('an hour becomes one object with all changes, leases and times, which is read back before a small one goes', async () => {
  const { home, pod, twice, lines } = await storeHour();
  await twice(pod());
  expect(await home.describe()).toBe('[2-9]');
  expect(home.calls.join(' ')).toBe(`list list ${'get '.repeat(5)}put get list list${' delete'.repeat(5)}`);
  await home.expectWhole(1, 9);
  const { key } = (await home.objects())[0]!;
  const { times, safeUntil } = await readChanges((await home.real.get(key)).chunks);
  const minute = (count: number) => start + count * MINUTE_MS;
  expect(safeUntil).toBe(minute(50));
  // The markers have said that the cluster was at rest.
  expect(times).toContainEqual({ time: minute(10), revision: 1 });
  expect(times).toContainEqual({ time: minute(40), revision: 6 });
  expect(lines).toEqual([]);
});

test('a large hour becomes several objects', async () => {
  const { home, pod, twice } = await storeHour();
  await twice(pod({}, { maxBytes: 50 }));
  expect(await home.describe()).toBe('[2-4] [5-9]');
  await home.expectWhole(1, 9);
});

test('two pods at once, with clocks minutes apart, leave one object', async () => {
  const { home, pod, twice, clock } = await storeHour();
  clock.time += 10 * MINUTE_MS;
  // Each pod has its own connection to the store.
  const pods = [-9, 9].map((minutes) => pod({ store: { ...home.store } }, { skewMs: minutes * MINUTE_MS }));
  home.onCall = (verb) => (verb === 'delete' ? home.expectWhole(1, 9) : undefined);
  await twice(() => Promise.all(pods.map((round) => round())));
  expect(await home.describe()).toBe('[2-9]');
  await home.expectWhole(1, 9);
});

test('a merged object that the store damages is written again at once', async () => {
  const { home, pod, clock } = await storeHour();
  const round = pod();
  home.onPut = (key) => (key.includes('-ffff0') ? home.damage(key) : undefined);
  await round();
  expect(await home.describe()).toBe('2-1 2-4 5-6 7-6 [2-9] [2-9] 7-9');
  clock.time += HOUR_MS;
  await round();
  expect(await home.describe()).toBe('[2-9]');
  await home.expectWhole(1, 9);
});

test.each([
  ['damages', 'damage', 4],
  ['loses', 'lose', 0],
])('if the store %s every merged object, the small ones stay', async (_, fault, merged) => {
  const { home, pod, twice } = await storeHour();
  home.onPut = (key) => (fault === 'damage' ? home.damage(key) : home.real.delete(key));
  await twice(pod());
  expect((await home.describe()).replaceAll(' [2-9]', '')).toBe(small);
  expect(await home.objects()).toHaveLength(5 + merged);
  await home.expectWhole(1, 9);
});

test('a merged object that is damaged later replaces nothing', async () => {
  const { home, pod, twice, clock } = await storeHour();
  const round = pod();
  await round();
  await home.damage((await home.objects()).find(({ random }) => random.startsWith('ffff'))!.key);
  clock.time += HOUR_MS;
  await twice(round);
  expect(await home.describe()).toBe('[2-9]');
  await home.expectWhole(1, 9);
});

test.each(['a store without ETags', 'a new pod'])(
  'with %s, a merged object is verified again before it replaces any',
  async (why) => {
    const { home, pod, clock } = await storeHour();
    if (why !== 'a new pod') home.store.head = async (key) => ({ key, sizeBytes: 1 });
    const round = pod();
    await round();
    await home.damage((await home.objects()).find(isMerged)!.key);
    clock.time += HOUR_MS;
    await (why === 'a new pod' ? pod() : round)();
    expect(home.calls).not.toContain('delete');
  },
);

test('a merged object whose encryption key is lost later replaces nothing', async () => {
  const { home, pod, clock } = await storeHour();
  const key = Buffer.alloc(32, 1);
  const held = new Map([['k', key]]);
  home.packing = { key: { id: 'k', key } };
  const round = pod({ keys: { place: 'a Secret', held: async () => held } });
  await round();
  held.clear();
  home.packing = {};
  clock.time += HOUR_MS;
  await round();
  expect(home.calls).not.toContain('delete');
});

test('a verified object that a later release has written again does not expire', async () => {
  const { home, pod, twice, clock } = await storeHour();
  const round = pod();
  await twice(round);
  await home.renew((await home.objects())[0]!.key);
  clock.time += 9 * DAY_MS;
  await home.write(10, 10);
  await round();
  expect(await home.describe()).toBe('[2-9] 10-10');
});

test('a store that refuses to delete is asked three times in a round, and the log says so', async () => {
  const { home, pod, twice, lines } = await storeHour();
  home.onCall = (verb) => {
    if (verb === 'delete') throw new StoreError('STORE_ACCESS_DENIED', 'no right');
  };
  await twice(pod());
  expect(home.calls.filter((verb) => verb === 'delete' || verb === 'put')).toEqual([
    'put',
    'delete',
    'delete',
    'delete',
  ]);
  expect(lines).toEqual([expect.stringContaining('small objects cannot be deleted')]);
});

test('a full store still loses what has expired', async () => {
  const { home, pod, clock } = await storeHour();
  await home.snapshot(9);
  clock.time += 9 * DAY_MS;
  await home.write(10, 10);
  clock.time += 2 * HOUR_MS;
  home.onCall = (verb) => {
    if (verb === 'put') throw new StoreError('STORE_FULL', 'full');
  };
  await pod()();
  expect(await home.describe()).toBe('10-10');
});

test.each([
  ['an object', 2, '[2-4] 5-6 [7-9]', '5-6 10-10'],
  ['a marker', 3, '7-6 [2-9]', '7-6 10-10'],
])('%s of a newer format is neither merged nor deleted, by any pod', async (_, at, merged, expired) => {
  const { home, pod, keys, clock } = await storeHour();
  await home.renew(keys[at]!);
  await pod()();
  clock.time += HOUR_MS;
  await pod()();
  expect(await home.describe()).toBe(merged);
  clock.time += 9 * DAY_MS;
  await home.write(10, 10);
  await pod()();
  expect(await home.describe()).toBe(expired);
});

test('encrypted changes wait for their key, and are merged with the present one', async () => {
  const [old, present] = ['old', 'new'].map((id, at) => ({ id, key: Buffer.alloc(32, at) }));
  const { home, pod, twice } = await storeHour({ key: old });
  const held = new Map([[present!.id, present!.key]]);
  const keys = { place: 'a Secret', held: async () => held };
  home.packing = { key: present };
  const round = pod({ keys });
  await twice(round);
  expect(await home.describe()).toBe(small);
  held.set(old!.id, old!.key);
  await twice(round);
  expect(await home.describe()).toBe('[2-9]');
  held.delete(old!.id);
  await home.expectWhole(1, 9, keys);
  await expect(home.expectWhole(1, 9)).rejects.toMatchObject({ code: 'ARCHIVE_KEY_MISSING' });
});

test('a store that refuses to delete young objects loses the old ones', async () => {
  const { home, pod, twice, clock, keys } = await storeHour();
  for (let revision = 10; revision < 14; revision++) await home.write(revision, revision);
  clock.time += HOUR_MS;
  home.onCall = (verb, key) => {
    if (verb === 'delete' && !keys.includes(key)) throw new StoreError('STORE_ACCESS_DENIED', 'locked');
  };
  await twice(pod());
  expect(await home.describe()).toBe('[2-9] 10-10 11-11 12-12 [10-13] 13-13');
});

test('a merged object has the notes of its newest part', async () => {
  const { home, pod, twice, clock } = await storeHour();
  for (const surplus of [1, 2]) {
    clock.time += MINUTE_MS;
    await home.write(10, 9, { notes: { surplus } });
  }
  clock.time += HOUR_MS;
  await twice(pod());
  const { key } = (await home.objects()).find(({ first }) => first === 10)!;
  expect((await readChanges((await home.real.get(key)).chunks)).notes).toEqual({ surplus: 2 });
});
