/** `raftsman job read`, as a process with the plugin's end of the pipe. */
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { openPipedStore } from '../../../src/archives/stores/piped/piped-store.ts';
import { newFolder } from '../../setup/folder.ts';
import { mainFile } from '../../setup/program.ts';

const large = randomBytes(30 << 20);
const mount = newFolder();
for (const [key, bytes] of [
  ['ns/c/a.snap', large],
  ['ns.changes/c/1/b', 'b'],
  ['ns/other/a.snap', 'secret'],
] as const) {
  mkdirSync(dirname(join(mount, key)), { recursive: true });
  writeFileSync(join(mount, key), bytes);
}

function start() {
  const env = { RAFTSMAN_STORE: JSON.stringify({ volume: { claimName: 'c' } }), RAFTSMAN_STORE_MOUNT: mount };
  const child = spawn(process.execPath, [mainFile, 'job', 'read', 'ns/c'], { env, stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(child, 'close');
  const ended = exited.then(() => 'it has ended');
  return {
    child,
    exited,
    store: openPipedStore({ readable: child.stdout, writable: child.stdin, ended, location: 's' }),
  };
}

test("it passes one cluster's objects, and ends with its input", async () => {
  const { store, exited } = start();
  const read = async (key: string) => buffer((await store.get(key)).chunks);
  // A reader of metadata stops early.
  for await (const _ of (await store.get('ns/c/a.snap')).chunks) break;
  const [archive, change] = await Promise.all([read('ns/c/a.snap'), read('ns.changes/c/1/b')]);
  expect([archive.equals(large), `${change}`]).toEqual([true, 'b']);
  expect(await Readable.from(store.list('ns/c/')).toArray()).toMatchObject([
    { key: 'ns/c/a.snap', sizeBytes: large.length },
  ]);
  expect(await store.head('ns/c/absent')).toBeUndefined();
  await expect(read('ns/c/absent')).rejects.toMatchObject({ code: 'STORE_KEY_MISSING' });
  await expect(read('ns/other/a.snap')).rejects.toMatchObject({ code: 'STORE_ACCESS_DENIED' });
  await expect(read('ns/c/../other/a.snap')).rejects.toMatchObject({ code: 'STORE_KEY_INVALID' });
  store.close();
  expect(await exited).toEqual([0, null]);
});

test('an object is not taken for whole if the process ends in its middle', async () => {
  const { child, store } = start();
  const { chunks } = await store.get('ns/c/a.snap');
  child.kill('SIGKILL');
  await expect(buffer(chunks)).rejects.toMatchObject({ code: 'STORE_UNREACHABLE' });
  await expect(store.head('ns/c/a.snap')).rejects.toThrow('it has ended');
  store.close();
});

test.each([10, 100_000, 2 << 20])('an answer of %i bytes waits for its reader', async (end) => {
  const { store } = start();
  const { chunks } = await store.get('ns/c/a.snap', { range: { start: 0, end } });
  for (let round = 0; round < 100; round++) expect(await store.head('ns/c/absent')).toBeUndefined();
  expect((await buffer(chunks)).subarray(0, end).equals(large.subarray(0, end))).toBe(true);
  store.close();
});
