/** Reads the processor time and memory of a process from Linux. */
import { readFileSync } from 'node:fs';

/** The unit of /proc/PID/stat. USER_HZ is 100 on every Linux that Node supports. */
const tickMicroseconds = 10_000;

/** User and system time together. */
export function processorMicroseconds(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return (Number(fields[11]) + Number(fields[12])) * tickMicroseconds;
}

/** In bytes. `VmRSS`: the present memory. `VmHWM`: its peak. `RssAnon`: the present memory without mapped files. */
export function memoryOf(pid: number, what: 'VmRSS' | 'VmHWM' | 'RssAnon'): number {
  const line = new RegExp(`${what}:\\s+(\\d+) kB`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'));
  return Number(line?.[1] ?? 0) * 1024;
}
