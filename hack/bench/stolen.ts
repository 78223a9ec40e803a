/** Measures the processor time that the host of a virtual machine gives to others. It would make Raftsman look slow. */
import { readFileSync } from 'node:fs';

/** Returns a function that gives the share of processor time that was taken since then, from 0 to 1. */
export function watchStolen(): () => number {
  const begun = ticks();
  return () => {
    const ended = ticks();
    const all = ended.all - begun.all;
    return all === 0 ? 0 : (ended.stolen - begun.stolen) / all;
  };
}

/**
 * See proc_stat(5): user, nice, system, idle, iowait, irq, softirq, steal. The time of guests is part of user and nice.
 */
function ticks(): { readonly all: number; readonly stolen: number } {
  const [line = ''] = readFileSync('/proc/stat', 'utf8').split('\n', 1);
  const fields = line.trim().split(/\s+/).slice(1, 9).map(Number);
  return { all: fields.reduce((sum, field) => sum + field, 0), stolen: fields[7] ?? 0 };
}
