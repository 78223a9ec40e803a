/** Finds the drops whose keys are back. A count cannot tell whether these are the same keys, so their holds stay. */

import {
  BACK_PERCENT,
  type KeyDrop,
  MIN_DROPPED_KEYS,
  makesUpFor,
  type ReturnedKeyDrop,
} from '../../../api/key-drop.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { listReportedDrops } from '../../resources/key-drops/holds.ts';
import type { KeyCount } from '../../resources/key-drops/key-counts.ts';
import { completedAt, countLasting, isDrop, isRegular, listCounted, type SinceSnapshot } from './key-drops.ts';
import type { PolicyObserved } from './policy-types.ts';

type Observed = PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>;

interface Return {
  readonly returned: readonly ReturnedKeyDrop[];
  /** Of the newest drop that is still reported. Undefined unless keys were put back since the last snapshot. */
  readonly missingKeys: number | undefined;
}

const countBefore = ({ began, keysBefore }: KeyDrop) => began?.keys ?? keysBefore;

const hasRegained = (drop: KeyDrop, keys: number, percent: number) =>
  makesUpFor({ keysBefore: Math.min(drop.keysBefore, countBefore(drop)), keysAfter: drop.keysAfter }, keys, percent);

/** A list may end with several put-backs. The first must not end the notice, however many keys it has. */
const isWhole = (drop: KeyDrop, keys: number) =>
  hasRegained(drop, keys, BACK_PERCENT) && countBefore(drop) - keys < MIN_DROPPED_KEYS;

export function findReturn(observed: Observed, drops: readonly KeyDrop[], now: Date): Return {
  const { keyDrops = [], returnedKeyDrops = [], keysComparedTime } = observed.policy.status ?? {};
  const snapshots = listCounted(observed, now);
  const [newest] = snapshots;
  const { afterPutBacks, present } = newest ? countSince(observed, newest) : {};
  const returned = drops.flatMap((drop) => {
    const { snapshotName, time } = drop;
    const isRecorded = keyDrops.some((other) => other.snapshotName === snapshotName && other.time === time);
    const known = returnedKeyDrops.find((other) => isRecorded && other.snapshotName === snapshotName);
    const counted =
      known?.counted ||
      snapshots.some((later) => completedAt(later) > time && hasRegained(drop, countLasting(later), BACK_PERCENT));
    // Keys that were put back may be deleted again, which the next snapshot would not show as a drop. So that one
    // decides.
    const isPutBack =
      (afterPutBacks !== undefined && isWhole(drop, Math.max(afterPutBacks, present ?? 0))) ||
      (known !== undefined && newest !== undefined && completedAt(newest) === keysComparedTime);
    const isGoneAgain = present !== undefined && !hasRegained(drop, present, 50);
    return counted || (isPutBack && !isGoneAgain) ? [{ snapshotName, counted }] : [];
  });
  const open = drops.findLast(
    ({ byRestore, snapshotName }) => !byRestore && !returned.some((other) => other.snapshotName === snapshotName),
  );
  const hasStayed =
    afterPutBacks !== undefined &&
    !isDrop(observed, { keysBefore: afterPutBacks, keysAfter: present ?? afterPutBacks });
  const missingKeys = open && hasStayed ? countBefore(open) - afterPutBacks : 0;
  return { returned, missingKeys: missingKeys > 0 ? missingKeys : undefined };
}

/**
 * Whether keys are back that the newest snapshot lacks, and no put-back tells of it. A snapshot then ends the notice.
 * After an accepted drop, it lets the policy notice the next deletion.
 */
export function mayBeReturn(observed: Observed, count: KeyCount, { newest }: SinceSnapshot): boolean {
  const { policy } = observed;
  const [keysAfter, present] = [countLasting(newest), count.keys - (newest.status?.leasedKeys ?? 0)];
  const reported = listReportedDrops(policy).at(-1);
  if (reported) return isWhole(reported, present) && !hasRegained(reported, keysAfter, BACK_PERCENT);
  const { keyDrops = [], snapshotsForFalls } = policy.status ?? {};
  const isOfFall = snapshotsForFalls !== undefined && !isRegular(newest);
  return isOfFall && keyDrops.length === 0 && isDrop(observed, { keysBefore: present, keysAfter });
}

/** The keys without a lease after a snapshot: by the put-backs since, and by a count that is newer than these. */
function countSince({ restoreTimes = [], counted }: Observed, snapshot: RaftSnapshot) {
  const putBacks = restoreTimes.filter(({ startTime = '' }) => startTime >= completedAt(snapshot));
  const added = putBacks.reduce((sum, { created = 0, deleted = 0 }) => sum + created - deleted, 0);
  const { clusterId, revision = 0, leasedKeys = 0 } = snapshot.status ?? {};
  const count = counted?.clusterId === clusterId ? counted?.counts.at(-1) : undefined;
  // The end of a restore is rounded down to seconds.
  const isNewer =
    count && count.revision > revision && putBacks.every(({ time = '' }) => count.time > Date.parse(time) + 1000);
  return {
    afterPutBacks: added > 0 ? countLasting(snapshot) + added : undefined,
    present: isNewer ? count.keys - leasedKeys : undefined,
  };
}
