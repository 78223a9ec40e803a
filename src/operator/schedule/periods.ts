/** Hours, days, weeks, months and years as the clocks and calendars of a zone show them. */

import { DAY_SECONDS, HOUR_SECONDS } from '../../base/time-units.ts';
import type { Zone } from './zone.ts';

export const periodRules = ['hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
export type PeriodRule = (typeof periodRules)[number];

/** 1970 began on a Thursday; weeks begin on Monday. */
const thursday = 3;

/** A number for the period that an instant is in: the same for all of it, and greater for later ones. */
export function identifyPeriod(rule: PeriodRule, instant: Date, zone: Zone): number {
  const seconds = Math.floor(instant.getTime() / 1000);
  const wall = seconds + zone.periodAt(seconds).offset;
  switch (rule) {
    case 'hourly':
      // As an instant: an hour that clocks show twice is two hours.
      return seconds - (((wall % HOUR_SECONDS) + HOUR_SECONDS) % HOUR_SECONDS);
    case 'daily':
      return Math.floor(wall / DAY_SECONDS);
    case 'weekly':
      return Math.floor((Math.floor(wall / DAY_SECONDS) + thursday) / 7);
    case 'monthly': {
      const date = new Date(wall * 1000);
      return date.getUTCFullYear() * 12 + date.getUTCMonth();
    }
    case 'yearly':
      return new Date(wall * 1000).getUTCFullYear();
  }
}
