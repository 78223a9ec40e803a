/** The moment and the history that the flags of a Job name. */

import type { Moment } from '../../../archives/format/moment.ts';
import type { HistoryHints } from '../../../archives/moments/choose-history.ts';
import { expectPast } from '../../../archives/moments/find-moment.ts';
import type { ClusterArchives } from '../../../archives/moments/try-plans.ts';
import { timeOf } from '../../../archives/stores/parse-answers.ts';
import { systemClock } from '../../../base/clock.ts';
import { parseRestores } from '../../../base/given-up.ts';
import type { JobFlags } from '../job-flags.ts';

/**
 * The flags have been checked: there is exactly one of them. Throws `ARCHIVE_MOMENT_MISSING` for a time in the future.
 */
export function parseMoment(
  { revision, time: timeText, 'before-deletion-of': key, 'no-older': noOlder }: JobFlags,
  now = systemClock.now(),
): Moment {
  if (revision !== undefined) return { kind: 'revision', revision: Number(revision) };
  if (timeText === undefined)
    return key === undefined ? { kind: 'last', ...(noOlder && { noOlder }) } : { kind: 'beforeDeletion', key };
  const time = timeOf(timeText)!.getTime();
  expectPast(time, now);
  return { kind: 'time', time };
}

export function parseHints(given: JobFlags): HistoryHints & Pick<ClusterArchives, 'safe'> {
  const [folder, revision, time] = given.safe?.split(',') ?? [];
  const [id, createdAt] = given.running?.split(',') ?? [];
  return {
    running: id === undefined ? undefined : { id, createdAt: Number(createdAt) },
    clusterId: given['cluster-id'],
    restores: parseRestores(given.restores ?? ''),
    createdAt: timeOf(given['created-at'])?.getTime(),
    safe: folder === undefined ? undefined : { folder, revision: Number(revision), time: Number(time) },
  };
}
