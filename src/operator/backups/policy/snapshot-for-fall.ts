/**
 * Decides when a policy takes an interim snapshot because the number of keys has fallen, or has come back. The snapshot
 * tells whether that is a drop, or the end of one.
 *
 * If falls keep coming, as from a queue, the pauses between these snapshots double. They push no scheduled snapshot out
 * of retention.
 */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { continueSeries } from '../../resources/backups/snapshot-series.ts';
import type { KeyCount } from '../../resources/key-drops/key-counts.ts';
import { INTERIM } from '../../resources/labels.ts';
import { mayBeDrop } from './key-drops.ts';
import type { ExtraRun, PolicyObserved } from './policy-types.ts';
import { mayBeReturn } from './returned-keys.ts';

/** So long does it wait for the end of a deletion, or of a put-back. */
const MAX_WAIT_MS = 30_000;

export function planSnapshotForFall(
  observed: PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>,
  now: Date,
): ExtraRun | undefined {
  const { policy, counted } = observed;
  const counts = counted?.counts ?? [];
  const [last, previous] = [counts.at(-1), counts.at(-2)];
  if (last === undefined) return undefined;
  const isFall = mayBeDrop(observed, last, now);
  const isNews = (count: KeyCount) => (isFall ? mayBeDrop : mayBeReturn)(observed, count, now);
  if (!isFall && !isNews(last)) return undefined;
  const first = counts[counts.findLastIndex((count) => !isNews(count)) + 1]!;
  const hasStopped = isFall && (last.isQuiet || (previous !== undefined && last.keys >= previous.keys));
  const waitMs = hasStopped ? 0 : Math.min(MAX_WAIT_MS, first.countedTime + MAX_WAIT_MS - now.getTime());
  const { notBefore, next } = continueSeries(policy.status?.snapshotsForFalls, [waitMs], now);
  return {
    isDue: true,
    notBefore,
    why: `the number of keys has ${isFall ? 'fallen' : 'risen again'} to ${last.keys}`,
    annotations: { [INTERIM]: 'true' },
    status: { snapshotsForFalls: next },
  };
}
