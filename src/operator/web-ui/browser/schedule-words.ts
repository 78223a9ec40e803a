import cronstrue from 'cronstrue';
import { parseSchedule } from '../../schedule/cron.ts';

/** After how many units each field begins again. Months differ in length, so only a step of one day is even. */
const PERIODS = [60, 24, 1, 12, 7];

/** A step begins again with its field: one of 48 hours is due daily. */
const hasUnevenStep = (field: string, at: number) =>
  [...field.matchAll(/\/(\d+)/g)].some(([, step]) => PERIODS[at]! % Number(step) !== 0);

/**
 * A cron expression in words. Undefined if they would mislead, and for a wrong one, which the policy's state explains.
 */
export function describeSchedule(schedule: string): string | undefined {
  try {
    const { expression } = parseSchedule(schedule);
    if (expression.split(/\s+/).some(hasUnevenStep)) return undefined;
    return cronstrue.toString(expression, { use24HourTimeFormat: true }).replace(/^At \d\d:\d\d$/, '$& every day');
  } catch {
    return undefined;
  }
}
