import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { watchRest } from '../../src/base/release-memory.ts';

const source = join(import.meta.dirname, '../../src/base/release-memory.ts');

/** The program works until V8 has a large heap, and then waits until V8 has released it. */
const program = `
  import { spareMemoryAtRest } from ${JSON.stringify(source)};
  spareMemoryAtRest({ largestHeapBytes: 0 });
  const heap = () => process.memoryUsage().heapTotal;
  const kept = [];
  while (heap() < 100e6) for (let n = 0; n < 1000; n++) kept.push({ text: "value " + n });
  kept.length = 0;
  const most = heap();
  console.log('worked');
  const looks = setInterval(() => {
    if (heap() > most / 4) return;
    clearInterval(looks);
    console.log('rested');
  }, 100);
`;

/** The program compiles functions that are called only once, and waits until V8 has dropped their code. */
const starter = `
  import { getHeapCodeStatistics } from 'node:v8';
  import { spareMemoryAtRest } from ${JSON.stringify(source)};
  spareMemoryAtRest({ largestHeapBytes: Infinity, withIdleCode: true });
  const code = () => getHeapCodeStatistics().bytecode_and_metadata_size;
  const before = code();
  const kept = Array.from({ length: 5000 }, (_, n) => new Function('a', 'return [a, "' + n + '", a + ' + n + ', { a }].length'));
  for (const each of kept) each(1);
  const most = code() - before;
  console.log('worked');
  const looks = setInterval(() => {
    if (code() - before > most / 4) return;
    clearInterval(looks);
    console.log(kept.every((each) => each(1) === 4) ? 'rested' : 'broken');
  }, 100);
`;

async function saidBy(program: string): Promise<string> {
  const child = spawn(process.execPath, [
    '--input-type=module',
    '--disable-warning=ExperimentalWarning',
    '-e',
    program,
  ]);
  let said = '';
  child.stdout.on('data', (text: Buffer) => {
    said += text.toString();
  });
  const giveUp = setTimeout(() => child.kill('SIGKILL'), 110_000);
  await once(child, 'exit');
  clearTimeout(giveUp);
  return said;
}

describe('memory of an idle process', () => {
  test.concurrent('a process returns to the system what it needed for its work', async () => {
    expect(await saidBy(program)).toBe('worked\nrested\n');
  });

  test.concurrent('code that only the start needed is dropped at the first pause, and compiled again when it is called', async () => {
    expect(await saidBy(starter)).toBe('worked\nrested\n');
  });

  test('V8 is told when a process has been idle for ten seconds and when it works again, and the garbage of a start is collected once', () => {
    const told: string[] = [];
    let [now, spent] = [0, 0];
    const look = watchRest({
      now: () => now,
      spent: () => spent,
      setFlag: (flag) => told.push(flag),
      collect: () => told.push('collect'),
    });
    const seconds = (count: number, busyMs: number): readonly string[] => {
      for (let n = 0; n < count; n++) {
        now += 1000;
        spent += busyMs * 1000;
        look();
      }
      return told.splice(0);
    };
    expect(seconds(1, 900)).toEqual([]);
    expect(seconds(9, 99)).toEqual([]);
    expect(seconds(1, 100)).toEqual([]);
    expect(seconds(9, 99)).toEqual([]);
    expect(seconds(1, 99)).toEqual(['--memory-saver-mode', 'collect']);
    expect(seconds(20, 5)).toEqual([]);
    expect(seconds(1, 101)).toEqual(['--no-memory-saver-mode']);
    expect(seconds(5, 1900)).toEqual([]);
    expect(seconds(10, 0)).toEqual(['--memory-saver-mode']);
  });
});
