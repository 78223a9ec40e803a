/** What a restore into a new cluster knows beside what every restore knows. */

import type { RaftRestore } from '../../../api/restore.ts';
import type { Fingerprint } from '../../../base/fingerprint.ts';
import type { Alarm } from '../../../engines/engine.ts';
import type { CallFailure } from '../replacement/replaced-members.ts';
import type { RestoreObserved } from '../restore-types.ts';
/** A member's data at the archive's revision, or why they could not be read. */
export interface MemberFingerprint extends CallFailure {
  readonly fingerprint?: Fingerprint;
}

/** The answers of the restored cluster's members. Empty while there is no such cluster. */
export interface MemberAnswers {
  /** Alarms that came with the data and are still active, and why they could not be disarmed so far. */
  readonly inherited: readonly (Alarm & CallFailure)[];
  /** By member. Requested once the restored cluster serves. */
  readonly fingerprints: ReadonlyMap<string, MemberFingerprint>;
  /** How far all members together are with those, from 0 to 1. */
  readonly hashedShare?: number;
  /** Whether the cluster accepts writes. Tried once the data have been compared. `endedKeys`: see `VolumeReport`. */
  readonly write?: CallFailure & { readonly taken: boolean; readonly endedKeys?: number | undefined };
}

/** The cluster that a restore creates. Absent if it replaces the data of an existing one. */
export const newClusterOf = ({ spec }: RaftRestore) => spec.target.newCluster!;

export type NewClusterObserved = RestoreObserved & MemberAnswers;
