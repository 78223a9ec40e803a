import { expect, test } from '@jest/globals';
import { Steps } from '../../../hack/demo/steps.ts';

/** A screen with 40 columns, and a clock that the test sets. */
function watched(isTTY: boolean) {
  const seen = { text: '', now: 0 };
  const write = (text: string) => {
    seen.text += text;
  };
  return { seen, steps: new Steps({ write, isTTY, columns: 40 }, () => seen.now) };
}

test('a log has a line for each step, with its result, and one for a step that fails', async () => {
  const { seen, steps } = watched(false);
  await steps.run('writing keys', async (note) => {
    note('half of them');
    seen.now = 61_000;
    note('1,800 keys');
  });
  const failing = steps.run('a snapshot', () => Promise.reject(new Error('no bucket')));
  await expect(failing).rejects.toThrow('"a snapshot" failed: no bucket');
  expect(seen.text).toBe(' 1:01  ✓ 1,800 keys\n 1:01  ✗ a snapshot\n');
});

test('on a terminal a step has one line, which changes and never wraps', async () => {
  const { seen, steps } = watched(true);
  await steps.run('starting', async (note) => note(`far ${'x'.repeat(100)}`));
  const [first, second, last] = seen.text.split('\r\u001b[K').slice(1);
  expect(first).toBe(' 0:00  … starting');
  expect(second).toHaveLength(39);
  expect(last).toBe(` 0:00  ✓ far ${'x'.repeat(100)}\n`);
});

test('a step that takes minutes logs a line every minute', () => {
  const { seen, steps } = watched(false);
  for (seen.now = 0; seen.now < 150_000; seen.now += 1_000) steps.progress.now(`${seen.now / 1000} packages`);
  expect(seen.text).toBe(' 1:00    60 packages\n 2:00    120 packages\n');
});
