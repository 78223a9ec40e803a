import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';

test('a member that was started with a low priority, and may not raise it, checks passwords', async () => {
  const source = new URL('../../../../src/member/serve/users/passwords.ts', import.meta.url);
  const script = `import('${source}').then(async ({ Passwords }) => {
    const passwords = new Passwords(4);
    console.log(await passwords.matches('secret', await passwords.hash('secret')));
    passwords.stop();
  })`;
  // Root may raise a priority, unless it lacks this capability, as in a pod.
  const asInPod = process.getuid?.() === 0 ? ['setpriv', '--bounding-set=-sys_nice', '--inh-caps=-sys_nice'] : [];
  const { stdout } = await promisify(execFile)('nice', ['-n', '4', ...asInPod, process.execPath, '-e', script]);
  expect(stdout).toContain('true');
});
