/** When things run and how long they are kept: import from here. */
export { isAhead } from './ahead.ts';
export { parseSchedule, readSchedule, type Schedule } from './cron.ts';
export { type Decision, decide, delayWithin, maxRunNameLength, runName, type Situation } from './decide.ts';
export { expired, expiredForSpace, nextToGo } from './departures.ts';
export { countDue, latestDue, nextAfter, nthAfter } from './due.ts';
export { ScheduleError } from './errors.ts';
export { type PeriodRule, periodRules } from './periods.ts';
export { ageless, goesOf, judge, type Kept, type Retention } from './retention.ts';
export { type Zone, zoneOf } from './zone.ts';
