import { expect, test } from '@jest/globals';
import type { Key } from '../../../../src/kube/objects.ts';
import { Places } from '../../../../src/operator/backups/verification/verification-controller.ts';

const keys = ['a', 'b', 'c', 'd', 'e'].map((name) => `n/${name}` as Key);
const [a, b, c, d, e] = keys as [Key, Key, Key, Key, Key];

test('only a limited number of proofs run at once, also before a watch reports them, and the longest waiting one is next', () => {
  const proving = new Set<Key>();
  const places = new Places(2, (key) => proving.has(key));
  const ask = (key: Key, since: string, shown: readonly Key[] = []) => {
    const free = places.isFree(key, since, shown);
    if (free) proving.add(key);
    return free;
  };
  expect([ask(a, '1'), ask(b, '2'), ask(c, '5'), ask(d, '4'), ask(e, '6')]).toEqual([true, true, false, false, false]);
  expect(ask(a, '1', [a, b])).toBe(true);
  expect(places.next()).toBeUndefined();
  proving.delete(a);
  expect(places.next()).toBe(d);
  // Its store is unavailable, so it does not begin, and the next one gets its place.
  expect(places.isFree(d, '4', [])).toBe(true);
  expect(places.next()).toBe(c);
  expect([ask(c, '5'), places.next()]).toEqual([true, undefined]);
  // Its snapshot was deleted.
  places.isFree(e, undefined, []);
  proving.clear();
  expect(places.next()).toBeUndefined();
});
