/**
 * `node --import pause-watch.ts`: records when the event loop of a process stands still, without code for that in the
 * product. Each pause of more than 5 ms becomes a line in RAFTSMAN_BENCH_PAUSES/<pid>: its end in milliseconds of the
 * wall clock, its length, and for how much of it this thread was working. Other processes and threads cause the rest.
 */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

const everyMs = 2;
const worthNotingMs = 5;

if (isMainThread) {
  const file = join(process.env['RAFTSMAN_BENCH_PAUSES']!, String(process.pid));
  let last = performance.now();
  let cpu = process.threadCpuUsage();
  let lines = '';
  setInterval(() => {
    const paused = performance.now() - last - everyMs;
    const spent = process.threadCpuUsage(cpu);
    if (paused > worthNotingMs) lines += `${Date.now()} ${paused} ${(spent.user + spent.system) / 1000}\n`;
    last = performance.now();
    cpu = process.threadCpuUsage();
  }, everyMs).unref();
  setInterval(() => {
    if (lines !== '') appendFileSync(file, lines);
    lines = '';
  }, 200).unref();
}
