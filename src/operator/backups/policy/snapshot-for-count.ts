/**
 * Decides when a policy takes an interim snapshot because the number of keys has changed. After a fall, the snapshot
 * tells whether that is a drop. After a rise, it ends a drop, or has the new keys in case they are deleted.
 *
 * If such changes keep coming, as from a queue, the pauses between these snapshots double. They push no scheduled
 * snapshot out of retention.
 */
import { MIN_DROPPED_KEYS } from '../../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { continueSeries } from '../../resources/backups/snapshot-series.ts';
import { listReportedDrops } from '../../resources/key-drops/holds.ts';
import type { KeyCount } from '../../resources/key-drops/key-counts.ts';
import { INTERIM } from '../../resources/labels.ts';
import { completedAt, countLasting, findSinceSnapshot, isDrop, mayBeDrop, type SinceSnapshot } from './key-drops.ts';
import type { ExtraRun, PolicyObserved } from './policy-types.ts';
import { mayBeReturn } from './returned-keys.ts';

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;

/** How long it waits at most for the end of a deletion, an import or a put-back. */
const MAX_WAIT_MS = 30_000;

/**
 * `direction`: while the count moves that way, the snapshot waits. A put-back may come in several steps, so it always
 * waits. Growth has pauses of its own, so that it never delays a notice.
 */
const causes = [
  { applies: mayBeDrop, skipsPause: isBelowLasting, direction: -1, series: 'snapshotsForFalls', words: 'fallen' },
  {
    applies: mayBeReturn,
    skipsPause: isBelowLasting,
    direction: undefined,
    series: 'snapshotsForFalls',
    words: 'risen again',
  },
  { applies: hasDoubled, skipsPause: isAboveWaves, direction: 1, series: 'snapshotsForGrowth', words: 'risen' },
] as const;

const listCounts = ({ counted }: Observed) => counted?.counts ?? [];

/** One for each cause. Any of them serves all. */
export function planSnapshotsForCount(observed: Observed, now: Date): ExtraRun[] {
  const counts = listCounts(observed);
  const [last, previous] = [counts.at(-1), counts.at(-2)];
  const since = last && findSinceSnapshot(observed, now);
  if (last === undefined || !since?.counts.includes(last)) return [];
  const { newest } = since;
  return causes
    .filter(({ applies }) => applies(observed, last, since))
    .map(({ applies, skipsPause, direction, series, words }) => {
      const first = since.counts[since.counts.findLastIndex((count) => !applies(observed, count, since)) + 1]!;
      const hasStopped = direction && (last.isQuiet || (previous && (last.keys - previous.keys) * direction <= 0));
      const waitMs = hasStopped ? 0 : Math.min(MAX_WAIT_MS, first.countedTime + MAX_WAIT_MS - now.getTime());
      const { notBefore, next } = continueSeries(observed.policy.status?.[series], [waitMs], now);
      // If the snapshot that has skipped a pause fails, the next try waits like any other.
      const isFirstTry = (observed.policy.status?.[series]?.lastTime ?? '') <= completedAt(newest);
      return {
        isDue: true,
        notBefore: isFirstTry && skipsPause(observed, last, newest) ? new Date(now.getTime() + waitMs) : notBefore,
        why: `the number of keys has ${words} to ${last.keys}`,
        annotations: { [INTERIM]: 'true' },
        status: { [series]: next },
      };
    });
}

/** Not while a drop is reported: a snapshot after the first of several put-backs would end the notice. */
function hasDoubled(observed: Observed, count: KeyCount, { newest, counts }: SinceSnapshot): boolean {
  const isGuarded = observed.policy.spec.holdBelowPercent !== 0 && listReportedDrops(observed.policy).length === 0;
  if (!isGuarded) return false;
  // The snapshot's keys with a lease may have gone since.
  const keys = Math.max(countLasting(newest), Math.min(newest.status!.keys!, ...counts.map(({ keys }) => keys)));
  return count.keys >= Math.max(2 * keys, keys + MIN_DROPPED_KEYS);
}

/** No lease can explain such a count. */
function isBelowLasting(observed: Observed, count: KeyCount, newest: RaftSnapshot): boolean {
  return isDrop(observed, { keysBefore: countLasting(newest), keysAfter: count.keys });
}

/** Waves of keys make the pauses long. A count of twice their height is something else. */
function isAboveWaves(observed: Observed, count: KeyCount, newest: RaftSnapshot): boolean {
  const earlier = listCounts(observed).filter(({ time }) => time < count.time - 2 * MAX_WAIT_MS);
  return earlier.length > 0 && count.keys >= 2 * Math.max(newest.status!.keys!, ...earlier.map(({ keys }) => keys));
}
