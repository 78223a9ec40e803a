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
import { completedAt, countLasting, findComparable, isDrop, mayBeDrop } from './key-drops.ts';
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
  { applies: mayBeDrop, direction: -1, series: 'snapshotsForFalls', words: 'fallen' },
  { applies: mayBeReturn, direction: undefined, series: 'snapshotsForFalls', words: 'risen again' },
  { applies: hasDoubled, direction: 1, series: 'snapshotsForGrowth', words: 'risen' },
] as const;

/** One for each cause. Any of them serves all. */
export function planSnapshotsForCount(observed: Observed, now: Date): ExtraRun[] {
  const counts = observed.counted?.counts ?? [];
  const [last, previous] = [counts.at(-1), counts.at(-2)];
  if (last === undefined) return [];
  return causes
    .filter(({ applies }) => applies(observed, last, now))
    .map(({ applies, direction, series, words }) => {
      const first = counts[counts.findLastIndex((count) => !applies(observed, count, now)) + 1]!;
      const hasStopped = direction && (last.isQuiet || (previous && (last.keys - previous.keys) * direction <= 0));
      const waitMs = hasStopped ? 0 : Math.min(MAX_WAIT_MS, first.countedTime + MAX_WAIT_MS - now.getTime());
      const { notBefore, next } = continueSeries(observed.policy.status?.[series], [waitMs], now);
      return {
        isDue: true,
        notBefore: skipsPause(observed, last, now) ? new Date(now.getTime() + waitMs) : notBefore,
        why: `the number of keys has ${words} to ${last.keys}`,
        annotations: { [INTERIM]: 'true' },
        status: { [series]: next },
      };
    });
}

/** Not while a drop is reported: a snapshot after the first of several put-backs would end the notice. */
function hasDoubled(observed: Observed, count: KeyCount, now: Date): boolean {
  const keys = findComparable(observed, count, now)?.status?.keys;
  const isGuarded = observed.policy.spec.holdBelowPercent !== 0 && listReportedDrops(observed.policy).length === 0;
  return isGuarded && keys !== undefined && count.keys >= Math.max(2 * keys, keys + MIN_DROPPED_KEYS);
}

/** No lease can explain such a count. If its snapshot fails, the next try waits like any other. */
function skipsPause(observed: Observed, count: KeyCount, now: Date): boolean {
  const newest = findComparable(observed, count, now);
  return (
    newest !== undefined &&
    (observed.policy.status?.snapshotsForFalls?.lastTime ?? '') <= completedAt(newest) &&
    isDrop(observed, { keysBefore: countLasting(newest), keysAfter: count.keys })
  );
}
