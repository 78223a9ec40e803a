import { expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import type { DigestedRecord } from '../../../../src/archives/state/digest/digest-file.ts';
import { measureUsage } from '../../../../src/tools/archive/usage/measure-usage.ts';
import { addUp } from '../../../../src/tools/archive/usage/shares.ts';
import { formatUsage, toUsageData } from '../../../../src/tools/archive/usage/usage-layouts.ts';

/** A key as latin1, and the size of its value. null deletes it. */
type Write = readonly [string, number | null];

const measure = (writes: readonly Write[], prefix?: string) =>
  measureUsage(
    {
      oldest: 1,
      newest: writes.length + 1,
      *changes(onChange) {
        for (const [at, [key, bytes]] of writes.entries()) {
          const record = { keyAt: 0, keyEnd: key.length, valueAt: 0, valueEnd: bytes ?? 0 } as DigestedRecord;
          onChange(Buffer.from(key, 'latin1'), record, at + 2, bytes === null, () => {
            throw new Error('a value was read');
          });
        }
        yield;
      },
    },
    { prefix },
  );
const toWrites = (keys: string): Write[] => keys.split(' ').map((key) => [key, 1000]);
const many = (count: number, name: (at: number) => string) =>
  Array.from({ length: count }, (_, at) => name(at)).join(' ');

test.each([
  ['the first segment', '/a/1 /a/2 /b/1 /b/2', ['/a/', '/b/']],
  ['below what all share', '/x/y/a/1 /x/y/b/1', ['/x/y/a/', '/x/y/b/']],
  ['the parts of one that has most bytes', '/a/b/1 /a/c/1 /a/1 /d/1', ['/a/ (directly)', '/a/b/', '/a/c/', '/d/']],
  ['no folder of an ID', `/users/1 ${many(50, (at) => `/orders/${at}/state`)}`, ['/orders/', '/users/']],
  ['colons', 'user:1 cart:1 loose', ['(none)', 'cart:', 'user:']],
  [
    'each of two Kubernetes',
    '/a/namespaces/kube-system /a/pods/n/p /b/namespaces/kube-system /b/pods/n/p',
    ['/a/', '/b/'],
  ],
])('prefixes: %s', async (_, keys, expected) => {
  const [, table] = formatUsage(await measure(toWrites(keys)), 100, false)
    .join('\n')
    .split('\n\n');
  expect(
    table!
      .split('\n')
      .slice(1)
      .map((line) => line.split('  ')[0])
      .sort(),
  ).toEqual(expected);
});

test('a Kubernetes is counted by kind and namespace, also below a prefix', async () => {
  const paths = [
    'namespaces/kube-system',
    'events/shop/a',
    'events/shop/b',
    'events/web/a',
    'shop.test/widgets/shop/a',
  ];
  const writes = toWrites(`compact_rev_key ${paths.map((path) => `/registry/${path}`).join(' ')}`);
  const count = async (prefix?: string) => {
    const { kinds, namespaces, prefixes } = await measure(writes, prefix);
    return [kinds, namespaces, prefixes].map(({ largest }) =>
      Object.fromEntries(largest.map(({ name, keys }) => [name, keys])),
    );
  };
  expect(await count()).toEqual([
    { Event: 3, Namespace: 1, 'widgets.shop.test': 1 },
    { shop: 3, web: 1, '': 1 },
    { '': 1 },
  ]);
  expect(await count('/registry/events/')).toEqual([{ Event: 3 }, { shop: 2, web: 1 }, {}]);
});

test('for any keys, the rows add up, and fit one screen without a control character', async () => {
  const unit = fc.constantFrom(
    '/',
    ':',
    'a',
    'b',
    '\0',
    '\xff',
    '\x1b[2J',
    '\n',
    '\xc2\x9b',
    '\xe2\x80\xae',
    'x'.repeat(90),
    '/registry/',
    'namespaces/kube-system',
  );
  const key = fc.oneof(
    fc.string({ unit, minLength: 1, maxLength: 6 }),
    fc.constant('/registry/namespaces/kube-system'),
  );
  const writes = fc.array(fc.tuple(key, fc.option(fc.nat(2_000_000))), { maxLength: 600, size: 'max' });
  const holds = fc.property(writes, async (all) => {
    const usage = await measure(all);
    const weigh = (some: readonly Write[]) => some.reduce((sum, [name, bytes]) => sum + name.length + (bytes ?? 0), 0);
    const live = [...new Map(all)].filter(([, bytes]) => bytes !== null);
    const total = {
      liveBytes: weigh(live),
      historyBytes: weigh(all) - weigh(live),
      keys: live.length,
      writes: all.length,
    };
    expect(usage.total).toEqual(total);
    for (const objects of [usage.kinds, usage.namespaces])
      expect(addUp([objects, usage.prefixes].flatMap(({ largest, others }) => [...largest, others]))).toEqual(total);
    expect(usage.largestKeys.map(({ liveBytes }) => liveBytes)).toEqual(
      live
        .map((one) => weigh([one]))
        .sort((a, b) => b - a)
        .slice(0, 100),
    );
    const lines = formatUsage(usage, 80, false);
    expect(lines.length).toBeLessThanOrEqual(34);
    expect(lines.filter((line) => line.length > 80 || /\p{C}/u.test(line))).toEqual([]);
  });
  await fc.assert(holds, { seed: 1, numRuns: 150 });
});

test('a million keys without a common prefix give a bounded result', async () => {
  const usage = await measure(toWrites(many(1_000_000, (at) => `${at.toString(36)}/\xff`)));
  expect(formatUsage(usage, 100, false).join('\n')).toMatch(/^\(999986 others\) +█{16} /m);
  const json = JSON.stringify(toUsageData(usage));
  expect(json.length).toBeLessThan(30_000);
  expect(atob(JSON.parse(json).largestKeys[0].nameBytes)).toBe('1000/\xff');
});
