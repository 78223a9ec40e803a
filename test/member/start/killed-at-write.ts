/**
 * Loaded before a member (`node --import`). Kills it just before the change of its disk that has the number in KILL_AT.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

let left = Number(process.env['KILL_AT']);

function count(owner: object, names: readonly string[], changes = (..._: unknown[]) => true): void {
  const functions = owner as Record<string, (...args: unknown[]) => unknown>;
  for (const name of names) {
    const real = functions[name]!;
    functions[name] = function (...args) {
      if (changes(...args) && --left === 0) process.kill(process.pid, 'SIGKILL');
      return real.apply(this, args);
    };
  }
}

await using handle = await fs.promises.open(import.meta.filename);
count(Object.getPrototypeOf(handle), ['write', 'truncate']);
count(fs.promises, ['mkdir', 'rename', 'rm', 'writeFile']);
count(fs.promises, ['open'], (_, flags) => String(flags).startsWith('w'));
count(fs, ['write']);
syncBuiltinESMExports();
