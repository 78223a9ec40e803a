/**
 * Keeps few of the times that archived changes carry: one for each revision of a day would not fit into a Job's memory.
 */

import type { RevisionTime } from '../../base/revision-times.ts';
import type { Moment } from '../format/moment.ts';

/**
 * The first batch keeps every sample. The second keeps about one a second, and each later batch doubles that interval.
 */
const batch = 20_000;

/**
 * Adds a sample, in place of the last one if that says little. A time then leads to a revision that was certainly
 * reached, as before. The time or revision that `moment` names stays exact, and so does the revision `until`.
 */
export function addSparsely(times: RevisionTime[], next: RevisionTime, moment: Moment, until: number): void {
  const before = times.at(-2);
  const last = times.at(-1);
  if (before !== undefined && last !== undefined && times.length > batch) {
    const apartMs = 500 * 2 ** Math.floor(times.length / batch);
    const isBetween = before.revision < last.revision && last.revision < next.revision;
    const isNear = before.time <= last.time && last.time <= next.time && next.time - before.time <= apartMs;
    const isNamed = (revision: number) => before.revision < revision && revision <= last.revision;
    const isNeeded =
      isNamed(until) ||
      (moment.kind === 'revision' && isNamed(moment.revision)) ||
      (moment.kind === 'time' && before.time <= moment.time && moment.time < next.time);
    if (isBetween && isNear && !isNeeded) times.pop();
  }
  times.push(next);
}
