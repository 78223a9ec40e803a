/** Reads the processor time, memory and disk space of a process from Linux. */
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** The unit of /proc/PID/stat. USER_HZ is 100 on every Linux that Node supports. */
const tickMicroseconds = 10_000;

/** User and system time together. `children`: of those that have ended. */
export function processorMicroseconds(pid: number, of: 'own' | 'children' = 'own'): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const at = of === 'own' ? 11 : 13;
  return (Number(fields[at]) + Number(fields[at + 1])) * tickMicroseconds;
}

/** The same without rounding to ticks, for short work. Threads that have ended do not count. */
export function threadMicroseconds(pid: number): number {
  const times = readdirSync(`/proc/${pid}/task`).map((id) => readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8'));
  return times.reduce((sum, text) => sum + Number.parseInt(text, 10) / 1000, 0);
}

/** In bytes. `VmRSS`: the present memory. `VmHWM`: its peak. `RssAnon`: the present memory without mapped files. */
export function memoryOf(pid: number, what: 'VmRSS' | 'VmHWM' | 'RssAnon'): number {
  const line = new RegExp(`${what}:\\s+(\\d+) kB`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(line?.[1] ?? 0) * 1024;
}

/** What a folder takes, with the deleted files that the process has open there. 0 if a file goes meanwhile. */
export function diskBytesOf(pid: number, folder: string): number {
  try {
    const open = readdirSync(`/proc/${pid}/fd`)
      .map((fd) => `/proc/${pid}/fd/${fd}`)
      .filter((link) => readlinkSync(link).startsWith(folder));
    const named = readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name));
    const files = new Map([...open, ...named].map((path) => statSync(path)).map(({ ino, blocks }) => [ino, blocks]));
    return [...files.values()].reduce((sum, blocks) => sum + 512 * blocks, 0);
  } catch {
    return 0;
  }
}

/** By the system calls of this process, and of its children that have ended. */
export function transferredBytes(): Readonly<Record<'read' | 'written', number>> {
  const [, read, written] = /rchar: (\d+)\nwchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))!;
  return { read: Number(read), written: Number(written) };
}
