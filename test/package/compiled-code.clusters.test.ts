import { execFile } from 'node:child_process';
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
