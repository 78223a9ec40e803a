import { expect, jest, test } from '@jest/globals';
import { showProgress } from '../../../src/tools/archive/progress-line.ts';

test.each([
  [
    true,
    ['\rget: 1 s, 3 of 9 MB read\x1b[K', '\r\x1b[K', 'note', '\rget: 2 s, 3 of 9 MB read\x1b[K', '\r\x1b[K', 'result'],
  ],
  [false, ['note', 'result']],
])('on a terminal (%s), one line gives way to notes, and ends with the result', (showsProgress, expected) => {
  jest.useFakeTimers();
  const written: string[] = [];
  const write = (text: string) => void written.push(text);
  using io = showProgress({ stdout: write, stderr: write, env: {}, showsProgress }, 'get');
  io.onProgress!(3e6, 9e6);
  for (const step of [() => io.stderr('note'), () => io.stdout('result'), () => {}]) {
    jest.advanceTimersByTime(1_000);
    step();
  }
  jest.useRealTimers();
  expect(written).toEqual(expected);
});
