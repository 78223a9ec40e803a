/** Decides when a policy takes an interim snapshot because the number of keys has fallen. The snapshot tells whether that is a drop. */
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { continueSeries } from '../../changes/snapshot-series.ts';
import { INTERIM } from '../../resources/labels.ts';
import { mayBeDrop } from './key-drops.ts';
import type { ExtraRun, PolicyObserved } from './policy-types.ts';

/** So long does it wait for the end of a deletion. */
const MAX_WAIT_MS = 30_000;

export function planSnapshotForFall(
  observed: PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>,
  now: Date,
): ExtraRun | undefined {
  const { policy, counted } = observed;
  const counts = counted?.counts ?? [];
  const [last, previous] = [counts.at(-1), counts.at(-2)];
  if (last === undefined || !mayBeDrop(observed, last, now)) return undefined;
  const first = counts[counts.findLastIndex((count) => !mayBeDrop(observed, count, now)) + 1]!;
  const hasStopped = last.isQuiet || (previous !== undefined && last.keys >= previous.keys);
  const waitMs = hasStopped ? 0 : Math.min(MAX_WAIT_MS, first.countedTime + MAX_WAIT_MS - now.getTime());
  const { notBefore, next } = continueSeries(policy.status?.snapshotsForFalls, [waitMs], now);
  return {
    isDue: true,
    notBefore,
    why: `the number of keys has fallen to ${last.keys}`,
    annotations: { [INTERIM]: 'true' },
    status: { snapshotsForFalls: next },
  };
}
