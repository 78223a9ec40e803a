/** The fields of spec and status that all policies with a schedule share. */
import * as Type from 'typebox';
import { conditions } from './conditions.ts';
import type { Resource } from './meta.ts';
import { choice, count, flag, integer, listOf, rules, spelled, text, time } from './schema.ts';

/**
 * Longest name of a policy. Its runs are named after it and the scheduled minute, and have to fit into `maxRunName`.
 */
export const maxPolicyName = 43;

/**
 * Five fields or a descriptor, checked loosely: the API server refuses a text that cannot be a schedule, with a
 * message. The controller checks the rest, such as the names of months (`Ready=False`, reason `InvalidSchedule`).
 */
const field = '[0-9A-Za-z*?][0-9A-Za-z*?,/-]*';
const schedulePattern = `^\\\\s*(${field}(\\\\s+${field}){4}|@(yearly|annually|monthly|weekly|daily|midnight|hourly))\\\\s*$`;

/** For each of the five fields, the numbers below 100 that it does not take. */
const outOfRange = ['[6-9]\\d', '2[4-9]|[3-9]\\d', '0|3[2-9]|[4-9]\\d', '0|1[3-9]|[2-9]\\d', '[89]|[1-9]\\d'];
/** A step follows a slash, and may be any number. */
const fieldsWith = (numbers: string, at: number) =>
  `(\\S+\\s+){${at}}(\\S*[,-])?0*(${numbers}|[1-9]\\d\\d+)([,/-]\\S*)?(\\s+\\S+){${4 - at}}`;
const outOfRangePattern = `^\\s*(${outOfRange.map(fieldsWith).join('|')})\\s*$`;

/**
 * `what`: the beginning of the description, such as `When snapshots are taken`. `at`: where the fields are, such as
 * `spec`.
 * `zoneAt`: where the time zone is.
 */
export const cronFields = (what: string, at: string, zoneAt = at) => ({
  schedule: Type.String({
    description: `${what}: five cron fields (minute, hour, day of month, month, day of week), such as "30 2 * * *" or "0 */6 * * MON-FRI", or one of @hourly, @daily, @weekly, @monthly, @yearly. It works as in a CronJob, but 7 is also Sunday, and a time that clocks skip or repeat when they change runs exactly once.`,
    minLength: 1,
    maxLength: 128,
    ...rules(
      {
        rule: `!self.contains('TZ=')`,
        message: `${at}.schedule must not contain TZ= or CRON_TZ=: put the time zone into ${zoneAt}.timeZone`,
      },
      {
        rule: `self.contains('TZ=') || self.matches('${schedulePattern}')`,
        message: `${at}.schedule must be five cron fields (minute, hour, day of month, month, day of week), such as "30 2 * * *", or one of @hourly, @daily, @midnight, @weekly, @monthly, @yearly, @annually`,
      },
      {
        // Earlier releases have stored such schedules, and their objects must still take other changes.
        rule: `oldSelf.orValue('') == self || !self.matches(r'${outOfRangePattern}')`,
        optionalOldSelf: true,
        message: `${at}.schedule has a number out of range: write minute (0-59), hour (0-23), day of month (1-31), month (1-12), day of week (0-7)`,
      },
    ),
  }),
  timeZone: Type.String({
    description: 'The time zone of the schedule, as an IANA name such as Europe/Berlin.',
    minLength: 1,
    maxLength: 64,
    ...spelled('^[A-Za-z0-9_+-]+(/[A-Za-z0-9_+-]+)*$', 'must be the IANA name of a time zone, such as Europe/Berlin'),
    default: 'Etc/UTC',
  }),
});

/** `run`: what one run is called, such as `snapshot`. */
export const scheduleSpec = (run: string) => ({
  ...cronFields(`When ${run}s are taken`, 'spec'),
  suspend: flag(`Whether to start no new ${run}s. Running ones continue.`, false),
  startingDeadlineSeconds: Type.Optional(
    integer(
      `The time after its scheduled time at which a ${run} may still start, in seconds. Later it counts as missed. Default: no limit.`,
      {
        minimum: 10,
        maximum: 31_536_000,
      },
    ),
  ),
  concurrencyPolicy: choice(
    ['Allow', 'Forbid', 'Replace'],
    `What to do when a ${run} is due while another one is running. Allow: run both. Forbid: start the new one when the old one has ended. Replace: stop the old one.`,
    { default: 'Forbid' },
  ),
  failedHistoryLimit: integer(`The number of failed ${run}s to keep. Older ones are deleted.`, {
    minimum: 0,
    maximum: 100,
    default: 3,
  }),
});

/** `run`: what one run is called, such as `snapshot`. `kind`: the kind of the objects that record runs. */
export const scheduleStatus = (run: string, kind: string) => ({
  observedGeneration: Type.Optional(count('The metadata.generation that this status describes.')),
  conditions,
  schedule: Type.Optional(text('The schedule and time zone that the operator last saw in spec.', 256)),
  scheduleEditTime: Type.Optional(time('When the operator saw their last edit. No earlier time is made up for.')),
  lastScheduleTime: Type.Optional(time(`The scheduled time of the last ${run} that was started.`)),
  nextScheduleTime: Type.Optional(time(`The time when the next ${run} is due.`)),
  lastSuccessfulTime: Type.Optional(time(`The time when the last successful ${run} was complete.`)),
  lastFailedTime: Type.Optional(time(`The time when the last failed ${run} ended.`)),
  consecutiveFailures: Type.Optional(count(`The number of ${run}s that have failed since the last successful one.`)),
  active: Type.Optional(
    listOf(text(`The name of a ${kind}.`, 253), {
      description: `The ${kind}s of this policy that are running.`,
      maxItems: 64,
      set: true,
    }),
  ),
});

const spec = Type.Object({ clusterName: Type.String(), ...scheduleSpec('run') });
const status = Type.Object(scheduleStatus('run', 'record'));

/** Any policy, reduced to its schedule. */
export type ScheduledPolicy = Resource<string, Type.Static<typeof spec>, Type.Static<typeof status>>;
export type ScheduledPolicyStatus = Type.Static<typeof status>;

/** Any run, reduced to its beginning and end. */
export type ScheduledRun = Resource<string, unknown, RunStatus | undefined>;
export interface RunStatus {
  readonly conditions?: Type.Static<typeof conditions>;
  readonly startTime?: string;
  readonly completionTime?: string;
}
