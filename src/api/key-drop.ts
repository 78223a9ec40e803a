/** A drop in the number of keys between two snapshots, after which retention holds the earlier one. */

import * as Type from 'typebox';
import { series } from './changes.ts';
import { count, flag, integer, listOf, text, time } from './schema.ts';

export const HOLD_DAYS = 30;
export const MIN_DROPPED_KEYS = 10;
export const DEFAULT_HOLD_PERCENT = 50;
export const MAX_HOLDS = 3;
/**
 * A cluster that serves never has exactly the number of keys that it had. This share of the lost ones counts as all.
 */
export const BACK_PERCENT = 90;

/** Whether this number of keys makes up for `percent` of those that were lost. */
export const makesUpFor = (
  { keysBefore, keysAfter }: { readonly keysBefore: number; readonly keysAfter: number },
  keys: number,
  percent = BACK_PERCENT,
): boolean => (keys - keysAfter) * 100 >= (keysBefore - keysAfter) * percent;

export const holdBelowPercent = Type.Optional(
  integer(
    `If a snapshot has less than this share of the keys of the one before, and at least ${MIN_DROPPED_KEYS} fewer, retention holds the earlier one and its copies for ${HOLD_DAYS} days. At most ${MAX_HOLDS} snapshots are held. Keys with a lease do not count. 0 turns this off, and ends all holds. Default: ${DEFAULT_HOLD_PERCENT}.`,
    { minimum: 0, maximum: 100 },
  ),
);

const began = Type.Object(
  {
    revision: count('No key of this drop was deleted before this revision.'),
    time: time('No key of this drop was deleted before this time.'),
    endTime: time('By this time, the keys were gone.'),
    keys: count('The number of keys just before, without those that are known to have a lease.'),
    isExact: Type.Optional(
      flag(
        'Whether the Job for changes saw the deletions, and ended leases cannot explain them. Otherwise these are bounds.',
      ),
    ),
  },
  { description: 'When the drop began. Absent if nothing but the two snapshots tells.' },
);

export const keyDrop = (description: string) =>
  Type.Object(
    {
      snapshotName: text('The RaftSnapshot from before the drop.', 253),
      time: time('The time when the snapshot after the drop was complete.'),
      keysBefore: count('The number of keys before the drop, without those that are known to have a lease.'),
      keysAfter: count('That number after the drop.'),
      revision: Type.Optional(count('The revision of the snapshot from before the drop.')),
      began: Type.Optional(began),
      byRestore: Type.Optional(
        flag('Whether a restore that a person asked for explains the drop. It then raises no alert.'),
      ),
    },
    { description },
  );

export type KeyDrop = Type.Static<ReturnType<typeof keyDrop>>;

const returnedKeyDrop = Type.Object(
  {
    snapshotName: text('The RaftSnapshot from before the drop.', 253),
    counted: flag(
      'Whether a later snapshot has the keys. Otherwise a RaftRestore has put them back since the last one.',
    ),
  },
  { description: 'One drop whose keys are back.' },
);

export type ReturnedKeyDrop = Type.Static<typeof returnedKeyDrop>;

/** Fields of a policy's status. */
export const keyDropsStatus = {
  keyDrops: Type.Optional(
    listOf(keyDrop('One drop.'), {
      description: 'The drops in the number of keys that are neither accepted nor expired, oldest first.',
      maxItems: MAX_HOLDS,
    }),
  ),
  // Not a field of the drop: a snapshot records that too, and the two records must stay equal.
  returnedKeyDrops: Type.Optional(
    listOf(returnedKeyDrop, {
      description: 'The drops whose keys are back. They are no longer reported, and their snapshots stay held.',
      maxItems: MAX_HOLDS,
    }),
  ),
  missingKeys: Type.Optional(
    count('How many keys of the newest reported drop are still missing, after a put-back of others.'),
  ),
  snapshotsForFalls: Type.Optional(
    Type.Object(series, {
      description:
        'The interim snapshots that the policy took because the number of keys fell. While it keeps falling, the pauses between them grow, up to an hour.',
    }),
  ),
  snapshotsForGrowth: Type.Optional(
    Type.Object(series, {
      description:
        'The interim snapshots that the policy took because the number of keys doubled. While it keeps doubling, the pauses between them grow, up to an hour.',
    }),
  ),
  snapshotsNearQuota: Type.Optional(
    Type.Object(series, {
      description:
        'The interim snapshots that the policy took before compactions near the quota. While these keep coming, the pauses between them grow, up to an hour.',
    }),
  ),
  keysComparedTime: Type.Optional(time('The snapshots up to this time were compared with the ones before them.')),
};
