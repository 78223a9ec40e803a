/** The moment that the flags of a Job name. */
import type { Moment } from '../../archives/format/moment.ts';
import { expectPast } from '../../archives/moments/find-moment.ts';
import { timeOf } from '../../archives/stores/parse-answers.ts';
import type { Flags } from './job-flags.ts';

/** The flags have been checked: there is exactly one of them. Throws `ARCHIVE_MOMENT_MISSING` for a time in the future. */
export function parseMoment({ revision, time: timeText, 'before-deletion-of': key }: Flags, now = Date.now()): Moment {
  if (revision !== undefined) return { kind: 'revision', revision: Number(revision) };
  if (timeText === undefined) return key === undefined ? { kind: 'last' } : { kind: 'beforeDeletion', key };
  const time = timeOf(timeText)!.getTime();
  expectPast(time, now);
  return { kind: 'time', time };
}
