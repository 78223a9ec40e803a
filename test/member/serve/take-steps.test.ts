import { expect, test } from '@jest/globals';
import type { Caller } from '../../../src/etcd/routes.ts';
import { MvccStore } from '../../../src/member/mvcc/store.ts';
import { takeSteps } from '../../../src/member/serve/answers/take-steps.ts';
import { put, range } from '../mvcc/operations.ts';

const all = { kind: 'from', from: 'k' } as const;

function start(keys: number, options: object = {}) {
  const store = new MvccStore();
  for (let n = 0; n < keys; n++) store.put(put(`k${n}`, 'v'));
  const [caller, pauses] = [{ isGone: false }, { count: 0 }];
  const result = takeSteps(store.rangeInSteps(range(all, options)), caller as Caller, () => pauses.count++);
  return { store, caller, pauses, result };
}

test('a small range is answered at once', () => {
  expect(start(1_000, { sortOrder: 'descend', sortTarget: 'mod' }).result).toMatchObject({ count: 1_000 });
});

test.each([
  { countOnly: true },
  { keysOnly: true },
  { limit: 1 },
  { limit: 1, sortOrder: 'descend', sortTarget: 'mod' },
])('a large one with %j gives way, and does not see what is written meanwhile', async (options) => {
  const { store, pauses, result } = start(20_000, options);
  store.put(put('kz', 'later'));
  expect(await result).toMatchObject({ count: 20_000, revision: 20_001 });
  expect(pauses.count).toBeGreaterThanOrEqual(4);
});

test('a call that was cancelled stops at its next pause', async () => {
  const { caller, pauses, result } = start(20_000);
  caller.isGone = true;
  await expect(result).rejects.toThrow();
  expect(pauses.count).toBe(0);
});

test("a compaction that passes it gives etcd's error", async () => {
  const { store, result } = start(20_000);
  store.put(put('k0', 'later'));
  store.compact(store.revision);
  await expect(result).rejects.toThrow('required revision has been compacted');
});
