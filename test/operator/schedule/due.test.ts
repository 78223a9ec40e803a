/// <reference lib="esnext.temporal" />
import { describe, expect, test } from '@jest/globals';
import * as fc from 'fast-check';
import { countDue, latestDue, nextAfter, parseSchedule, type Schedule } from '../../../src/operator/schedule/index.ts';
import { golden, minutes, type Run, titleOf } from './golden.ts';

const at = (text: string) => new Date(text);

function follow(schedule: Schedule, after: Date, count: number): (Date | undefined)[] {
  const due: (Date | undefined)[] = [];
  let last: Date | undefined = after;
  while (due.length < count && last !== undefined) {
    last = nextAfter(schedule, last);
    due.push(last);
  }
  return due;
}

const DAY = 86_400_000;
const MINUTE = 60_000;

/** Whether clocks change within a day and a half. CronJob's own errors around a change reach that far. */
function nearChange(zone: string, time: number): boolean {
  const offset = (at: number) => Temporal.Instant.fromEpochMilliseconds(at).toZonedDateTimeISO(zone).offsetNanoseconds;
  const here = offset(time);
  return [-1.5, -1, -0.5, 0.5, 1, 1.5].some((days) => offset(time + days * DAY) !== here);
}

/** The times at which only one of CronJob and Raftsman runs, except around a change of clocks. */
function differences(runs: readonly Run[]): string[] {
  return runs.flatMap((run) => {
    const schedule = parseSchedule(run.expression, run.timeZone);
    const theirs = run.due.map((minute) => minute * MINUTE);
    const last = run.ends === true ? undefined : theirs.at(-1)!;
    const ours = follow(schedule, new Date(run.after * 1000), 2 * theirs.length + 1)
      .flatMap((due) => due?.getTime() ?? [])
      .filter((due) => last === undefined || due <= last);
    const alone = [...theirs.filter((due) => !ours.includes(due)), ...ours.filter((due) => !theirs.includes(due))];
    const unlike = alone.filter((due) => !nearChange(run.timeZone, due));
    return unlike.length === 0 ? [] : [`${titleOf(run)}: ${minutes(unlike.map((due) => new Date(due))).join(' ')}`];
  });
}

describe("the next due time is CronJob's", () => {
  test(`on the calendar: day of month or day of week, steps, names, 29 February (${golden.calendar.length} cases)`, () => {
    expect(golden.calendar.length).toBeGreaterThan(200);
    expect(differences(golden.calendar)).toEqual([]);
  });

  test(`before and after clocks change, by an hour, half an hour or two (${golden.clocks.length} cases)`, () => {
    expect(golden.clocks.length).toBeGreaterThan(500);
    expect(differences(golden.clocks)).toEqual([]);
  });

  test(`for random expressions in ten time zones (${golden.random.length} cases)`, () => {
    expect(golden.random.length).toBeGreaterThan(1000);
    expect(differences(golden.random)).toEqual([]);
  });
});

describe('the next due time', () => {
  test.each([
    ['0 0 * * 7', 'UTC', '2026-07-22T00:00:00Z', '2026-07-26T00:00Z'],
    ['0 0 * * 5-7', 'UTC', '2026-07-25T12:00:00Z', '2026-07-26T00:00Z'],
    ['0 0 29 2 *', 'UTC', '2025-01-01T00:00:00Z', '2028-02-29T00:00Z'],
    ['0 0 30 2 *', 'UTC', '2025-01-01T00:00:00Z', 'never'],
  ])('%s in %s after %s is %s', (expression, zone, after, due) => {
    expect(minutes([nextAfter(parseSchedule(expression, zone), at(after))])).toEqual([due]);
  });
});

describe('when clocks change', () => {
  /** The local time of each run, from noon of the day before. */
  const shown = (expression: string, zone: string, day: string, count: number) => {
    const noon = Temporal.PlainDate.from(day)
      .subtract({ days: 1 })
      .toZonedDateTime({ timeZone: zone, plainTime: '12' });
    const clock = (due: Date | undefined) => {
      const wall = Temporal.Instant.fromEpochMilliseconds(due!.getTime()).toZonedDateTimeISO(zone);
      return `${wall.day}. ${wall.toPlainTime().toString({ smallestUnit: 'minute' })}${wall.offset}`;
    };
    const schedule = parseSchedule(expression, zone);
    const runs = follow(schedule, new Date(noon.epochMilliseconds), count);
    for (const run of runs) expect(nextAfter(schedule, new Date(+run! - 1))).toEqual(run);
    return runs.map(clock);
  };

  test.each([
    ['a skipped time', '30 2 * * *', 'Europe/Berlin', '2027-03-28', ['28. 03:00+02:00', '29. 02:30+02:00']],
    ['several that are', '0,30 2 * * *', 'Europe/Berlin', '2027-03-28', ['28. 03:00+02:00', '29. 02:00+02:00']],
    ['and one right after', '30 2,3 * * *', 'Europe/Berlin', '2027-03-28', ['28. 03:00+02:00', '28. 03:30+02:00']],
    ['the time right after', '0 2,3 * * *', 'Europe/Berlin', '2027-03-28', ['28. 03:00+02:00', '29. 02:00+02:00']],
    ['only on that day', '30 2 28 3 *', 'Europe/Berlin', '2027-03-28', ['28. 03:00+02:00', '28. 02:30+02:00']],
    ['only on that weekday', '30 2 * * SUN', 'America/New_York', '2027-03-14', ['14. 03:00-04:00', '21. 02:30-04:00']],
    ['midnight', '0 0 * * *', 'Africa/Cairo', '2027-04-30', ['30. 01:00+03:00', '1. 00:00+03:00']],
    ['noon, after midnight', '0 12 * * SUN', 'Asia/Beirut', '2025-03-30', ['30. 12:00+03:00', '6. 12:00+03:00']],
    ['into the next day', '30 23 * * *', 'America/Nuuk', '2027-03-28', ['28. 00:00-01:00', '28. 23:30-01:00']],
    ['half an hour', '15 2 * * *', 'Australia/Lord_Howe', '2026-10-04', ['4. 02:30+11:00', '5. 02:15+11:00']],
    ['a day', '0 12 30 12 *', 'Pacific/Apia', '2011-12-30', ['31. 00:00+14:00', '30. 12:00+14:00']],
  ])('%s runs when the change is over: %s in %s on %s', (_, expression, zone, day, due) => {
    expect(shown(expression, zone, day, 2)).toEqual(due);
  });

  test.each([
    ['30 2 * * *', 'Europe/Berlin', '2026-10-25', ['25. 02:30+02:00', '26. 02:30+01:00']],
    ['0,30 2 * * *', 'Europe/Berlin', '2026-10-25', ['25. 02:00+02:00', '25. 02:30+02:00', '26. 02:00+01:00']],
    ['0 3 * * *', 'Europe/Berlin', '2026-10-25', ['25. 03:00+01:00', '26. 03:00+01:00']],
    ['0 0 * * *', 'America/Havana', '2026-11-01', ['1. 00:00-04:00', '2. 00:00-05:00']],
    ['30 23 * * *', 'Asia/Beirut', '2026-10-25', ['24. 23:30+03:00', '25. 23:30+02:00']],
    ['45 1 * * *', 'Australia/Lord_Howe', '2027-04-04', ['4. 01:45+11:00', '5. 01:45+10:30']],
  ])('a time that occurs twice runs the first time: %s in %s on %s', (expression, zone, day, due) => {
    expect(shown(expression, zone, day, due.length)).toEqual(due);
  });

  test('a schedule for every hour keeps its rhythm', () => {
    const zones = [
      'Europe/Berlin',
      'America/New_York',
      'America/Havana',
      'Africa/Cairo',
      'America/Nuuk',
      'Antarctica/Troll',
    ];
    const every = { '*/20 * * * *': 20, '@hourly': 60, '30 * * * *': 60, '0,30 0-23 * * *': 30 };
    for (const zone of zones) {
      for (const [expression, apart] of Object.entries(every)) {
        for (const day of ['2026-03-01', '2026-10-01']) {
          const due = follow(parseSchedule(expression, zone), at(`${day}T00:00:00Z`), (62 * 24 * 60) / apart);
          const gaps = new Set(due.slice(1).map((time, before) => (+time! - +due[before]!) / MINUTE));
          expect({ zone, expression, gaps: [...gaps] }).toEqual({ zone, expression, gaps: [apart] });
        }
      }
    }
  });

  test('by half an hour, an hourly schedule leaves nothing out either', () => {
    expect(shown('0 * * * *', 'Australia/Lord_Howe', '2026-10-04', 16).slice(-4)).toEqual([
      '4. 01:00+10:30',
      '4. 02:30+11:00',
      '4. 03:00+11:00',
      '4. 04:00+11:00',
    ]);
    const five = follow(parseSchedule('*/5 * * * *', 'Australia/Lord_Howe'), at('2026-10-03T00:00:00Z'), 600);
    expect(new Set(five.slice(1).map((time, before) => +time! - +five[before]!))).toEqual(new Set([5 * MINUTE]));
  });

  test('a daily schedule has its run on every date, in any zone and year', async () => {
    const zones = [
      'Europe/Berlin',
      'America/Havana',
      'Africa/Cairo',
      'Asia/Beirut',
      'Australia/Lord_Howe',
      'America/Nuuk',
    ];
    /** The expected time, by the calendar of the runtime. */
    const wanted = (date: Temporal.PlainDate, plainTime: string, timeZone: string) => {
      const clock = date.toPlainDateTime(plainTime);
      const earlier = clock.toZonedDateTime(timeZone, { disambiguation: 'earlier' });
      const exists = earlier.toPlainDateTime().equals(clock);
      return exists ? earlier : earlier.getTimeZoneTransition('next')!;
    };
    await fc.assert(
      fc.property(
        fc.constantFrom(...zones),
        fc.integer({ min: 2000, max: 2030 }),
        fc.integer({ min: 0, max: 23 }),
        fc.integer({ min: 0, max: 59 }),
        (zone, year, hour, minute) => {
          const time = `${`${hour}`.padStart(2, '0')}:${`${minute}`.padStart(2, '0')}`;
          const first = Temporal.PlainDate.from({ year, month: 1, day: 1 });
          const dates = Array.from({ length: 365 }, (_, days) => first.add({ days }));
          const before = new Date(wanted(first, time, zone).epochMilliseconds - 1);
          const due = follow(parseSchedule(`${minute} ${hour} * * *`, zone), before, dates.length);
          expect(due.map((run) => +run!)).toEqual(dates.map((date) => wanted(date, time, zone).epochMilliseconds));
        },
      ),
      { seed: 3, numRuns: 60 },
    );
  });
});

describe('the latest due time', () => {
  test('is the last one of all due times before now', async () => {
    const expressions = [
      '* * * * *',
      '*/7 * * * *',
      '30 2 * * *',
      '0 0 13 * FRI',
      '* 3 * * *',
      '0 */6 * * MON-FRI',
      '@monthly',
    ];
    await fc.assert(
      fc.property(
        fc.constantFrom(...expressions),
        fc.constantFrom('Etc/UTC', 'Europe/Berlin', 'America/New_York', 'Asia/Kolkata'),
        fc.date({ min: at('2020-01-01'), max: at('2026-01-01'), noInvalidDate: true }),
        fc.integer({ min: 0, max: 3 * 24 * 3600 * 1000 }),
        (expression, zone, after, span) => {
          const schedule = parseSchedule(expression, zone);
          const now = new Date(after.getTime() + span);
          let walked: Date | undefined;
          let count = 0;
          for (let due = nextAfter(schedule, after); due !== undefined && due <= now; due = nextAfter(schedule, due)) {
            walked = due;
            count += 1;
          }
          expect(minutes([latestDue(schedule, after, now)])).toEqual(minutes([walked]));
          if (walked !== undefined) expect(countDue(schedule, after, walked, 10_000)).toBe(count - 1);
        },
      ),
      { seed: 4, numRuns: 150 },
    );
  });

  test('takes few evaluations, however many times were missed', () => {
    let evaluations = 0;
    const schedule = parseSchedule('* * * * *');
    const counted: Schedule = {
      ...schedule,
      get minutes() {
        evaluations += 1;
        return schedule.minutes;
      },
    };
    const due = latestDue(counted, at('1990-01-01T00:00:00Z'), at('2026-07-01T12:34:56Z'));
    expect(minutes([due])).toEqual(['2026-07-01T12:34Z']);
    expect(evaluations).toBeLessThan(40);
  });

  test('can be now, but not the given time itself', () => {
    const schedule = parseSchedule('0 * * * *');
    const noon = at('2026-07-01T12:00:00Z');
    expect(latestDue(schedule, at('2026-07-01T11:59:59Z'), noon)).toEqual(noon);
    expect(latestDue(schedule, noon, at('2026-07-01T12:59:59Z'))).toBeUndefined();
    expect(latestDue(schedule, noon, at('2026-07-01T11:00:00Z'))).toBeUndefined();
  });
});
