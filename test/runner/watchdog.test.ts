import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';

function watched(limitMs: number, work: string) {
  const code = `const { watch } = await import('${new URL('./watchdog.ts', import.meta.url)}'); const end = watch('a.test.ts', ${limitMs}); ${work}`;
  return spawnSync(process.execPath, ['--input-type=module', '--eval', code], { encoding: 'utf8' });
}

test('an endless loop ends its process, and the file is named', () => {
  const { signal, stderr } = watched(100, 'for (;;);');
  expect(signal).toBe('SIGKILL');
  expect(stderr).toContain('a.test.ts has computed for 0.1 s without a pause');
});

test('the watch does not keep a process from ending', () => {
  expect(watched(600_000, 'end();')).toMatchObject({ status: 0, signal: null });
});
