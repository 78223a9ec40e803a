import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from '@jest/globals';
import { newFolder } from '../setup/folder.ts';
import { mainFile } from '../setup/program.ts';

test('each command uses the code that was compiled for all of them, as the image contains it', async () => {
  const folder = newFolder();
  const env = { NODE_COMPILE_CACHE: folder, NODE_DEBUG_NATIVE: 'COMPILE_CACHE' };
  const start = async (command: string): Promise<string> => {
    const { stderr, stdout } = await promisify(execFile)(process.execPath, [mainFile, command, '--help'], { env });
    return stderr + stdout;
  };
  const commands = ['node', 'operator', 'job'];

  for (const command of commands) await start(command);
  for (const command of commands) {
    const said = await start(command);
    expect(said).toMatch(/main\.mjs was accepted/);
    expect(said.match(/\S+ was rejected/g)).toBeNull();
  }
});

test('the command keeps compiled code in a home, and in no shared folder if it has none', async () => {
  const start = async (more: object) => {
    const env = { PATH: process.env['PATH'], NODE_DEBUG_NATIVE: 'COMPILE_CACHE', ...more };
    return (await promisify(execFile)(join(import.meta.dirname, '../../bin/raftsman'), ['version'], { env })).stderr;
  };
  const HOME = newFolder();
  expect(await start({ HOME })).toContain(`${HOME}/.cache/raftsman/compiled`);
  expect(await start({})).toBe('');
});
