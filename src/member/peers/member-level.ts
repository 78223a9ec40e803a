/** What members of one version can do together, as a number. cluster-level.ts says what it is for. */

/** The level of this version. 0: keys only. 1: leases and users. 2: the alarm `CORRUPT`. 3: users behind that alarm. */
export const knownLevel = 3;

/** The level in a file, a snapshot or another member's answer. None means 0. */
export const levelFrom = (value: unknown): number =>
  Number.isSafeInteger(value) && (value as number) > 0 ? (value as number) : 0;
