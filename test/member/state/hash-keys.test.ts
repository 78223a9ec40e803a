import { execFileSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

const KEYS = 200_000;

test('hashing values on the disk takes little of the heap, which the keys may nearly fill', () => {
  // A process of its own has no garbage of other tests.
  const script = `
    import { hashKeysAt } from '${new URL('../../../src/member/state/hash-keys.ts', import.meta.url)}';
    const value = new Uint8Array(8);
    const slab = { base: 0, stored: { isLoaded: () => false, async load() {} }, read: () => value };
    const facts = { key: 'k', size: 8, slab, createRevision: 1, modRevision: 1, sub: 0, version: 1, lease: 0n };
    const all = Array.from({ length: ${KEYS} }, (_, rank) => ({ ...facts, at: 3000 * ((7919 * rank) % ${KEYS}) }));
    const page = (from, _, max) =>
      ({ records: all.slice(+from, +from + max), bytes: 8 * max, next: +from + max < all.length ? +from + max : undefined });
    const measure = () => (gc(), process.memoryUsage().heapUsed);
    const before = measure();
    let during;
    const onHashed = (share) => share > 0.25 && (during ??= measure());
    const { keys } = await hashKeysAt({ page }, 1, undefined, { onHashed });
    console.log(JSON.stringify({ keys, bytes: during - before }));`;
  const printed = execFileSync(process.execPath, ['--expose-gc', '--input-type=module', '--eval', script]);
  const { keys, bytes } = JSON.parse(printed.toString());
  expect(keys).toBe(KEYS);
  expect(bytes / KEYS).toBeLessThan(16);
});
