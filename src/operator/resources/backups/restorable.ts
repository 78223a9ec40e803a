/**
 * What can be restored now: the one answer for health, metrics, retention, the plugin and the web UI. It rests on the
 * RaftSnapshots, and on what each store last said of their archives, which the store's controller records in their
 * condition `Stored`.
 */
import type { ChangesStatus } from '../../../api/changes.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import { DECRYPTS, OUTVOTED, type RaftSnapshot, STORED } from '../../../api/snapshot.ts';
import { findFailedVerification } from '../../../api/verification.ts';

/**
 * `Unconfirmed`: the store refuses to tell, so the archive still counts. `Bad`: it has a wrong size, or a verification
 * could not restore it.
 * `Unfit`: it is intact, but lacks expected keys or stays sealed. `Outvoted`: it comes from a member whose data differ.
 * `NoKey`: it would count, but no encryption key opens it.
 */
export type ArchiveState = 'Good' | 'Unconfirmed' | 'Missing' | 'Cold' | 'Bad' | 'Unfit' | 'Outvoted' | 'NoKey';

interface ArchiveUses {
  /** It counts as a backup, and a restore that names no archive may choose it. */
  readonly restores: boolean;
  /** Archived changes can build on it. */
  readonly isBase: boolean;
  /** If it is the newest, the policy takes another snapshot at once. */
  readonly isReplaced: boolean;
  /** It counts when a policy decides which verification is due. */
  readonly isVerified: boolean;
  /**
   * The store does not give it out. Its copies stand in for it, whereas those of a bad archive may have the same fault.
   */
  readonly isAbsent: boolean;
}

const uses: Readonly<Record<ArchiveState | 'None', ArchiveUses>> = {
  Good: { restores: true, isBase: true, isReplaced: false, isVerified: true, isAbsent: false },
  Unconfirmed: { restores: true, isBase: true, isReplaced: false, isVerified: true, isAbsent: false },
  Missing: { restores: false, isBase: false, isReplaced: true, isVerified: false, isAbsent: true },
  Cold: { restores: false, isBase: false, isReplaced: true, isVerified: false, isAbsent: true },
  Bad: { restores: false, isBase: false, isReplaced: true, isVerified: true, isAbsent: false },
  // The next snapshot would fail in the same way.
  Unfit: { restores: false, isBase: true, isReplaced: false, isVerified: true, isAbsent: false },
  Outvoted: { restores: false, isBase: false, isReplaced: true, isVerified: false, isAbsent: false },
  NoKey: { restores: false, isBase: false, isReplaced: true, isVerified: false, isAbsent: true },
  None: { restores: false, isBase: false, isReplaced: false, isVerified: false, isAbsent: false },
};

/** What the snapshot's own archive is good for. */
export const usesOf = (snapshot: RaftSnapshot): ArchiveUses => uses[judgeArchive(snapshot) ?? 'None'];

/**
 * The same if its encryption key were back. The key may come back, so retention and all that must not take older data
 * ask this.
 */
export const usesWithKey = (snapshot: RaftSnapshot): ArchiveUses => uses[judgeWithKey(snapshot) ?? 'None'];

/** Of the condition `Stored`. */
export const WRONG_SIZE = 'ArchiveWrongSize';

/** The reasons with which an intact archive fails its verification. */
const UNFIT_REASONS = ['KeysMissing', 'StaysSealed'];

/** The state of a snapshot's own archive. Undefined if the snapshot is not complete, or is being deleted. */
export function judgeArchive(snapshot: RaftSnapshot): ArchiveState | undefined {
  const state = judgeWithKey(snapshot);
  const isClosed = findCondition(snapshot.status?.conditions, DECRYPTS)?.status === 'False';
  return isClosed && uses[state ?? 'None'].restores ? 'NoKey' : state;
}

/**
 * Of the condition `Decrypts`. `removedEarlier`: before the operator first tried the keys, and the newest archive
 * opened then.
 */
export const KEY_REASONS = {
  replaced: 'EncryptionKeyReplaced',
  removed: 'EncryptionKeyRemoved',
  removedEarlier: 'EncryptionKeyRemovedEarlier',
} as const;

export const lacksKey = (snapshot: RaftSnapshot): boolean => judgeArchive(snapshot) === 'NoKey';

/** What follows "the archive is". */
export const describeState = (snapshot: RaftSnapshot): string =>
  lacksKey(snapshot) ? 'without its encryption key' : `${judgeArchive(snapshot)}`.toLowerCase();

/** The state that it would have if its encryption key were back. */
export function judgeWithKey(snapshot: RaftSnapshot): Exclude<ArchiveState, 'NoKey'> | undefined {
  const { metadata, status } = snapshot;
  if (!isTrue(status?.conditions, 'Complete') || metadata.deletionTimestamp !== undefined) return undefined;
  const stored = findCondition(status?.conditions, STORED);
  if (stored?.reason === WRONG_SIZE) return 'Bad';
  if (stored?.status === 'False') return stored.reason === 'ArchiveCold' ? 'Cold' : 'Missing';
  if (isDamaged(snapshot)) return 'Bad';
  if (isOutvoted(snapshot)) return 'Outvoted';
  const verified = findCondition(status?.conditions, 'Verified');
  if (verified?.status === 'False') return UNFIT_REASONS.includes(verified.reason) ? 'Unfit' : 'Bad';
  return stored?.status === 'Unknown' ? 'Unconfirmed' : 'Good';
}

/** The store's note counts until a verification has read the archive again. */
export function isDamaged({ status }: RaftSnapshot): boolean {
  const { status: verdict = 'Unknown', reason = '' } = findCondition(status?.conditions, 'Verified') ?? {};
  if (verdict === 'Unknown' || reason === 'ArchiveMissing') return status?.damaged === true;
  return verdict === 'False' && !UNFIT_REASONS.includes(reason);
}

/**
 * Why its archive, or the changes before it, are bad. A snapshot that has come back after a rebuild has only the
 * store's note.
 */
export function describeFault(snapshot: RaftSnapshot): string | undefined {
  const stored = findCondition(snapshot.status?.conditions, STORED);
  if (stored?.reason === WRONG_SIZE) return stored.message;
  const noted = judgeArchive(snapshot) === 'Bad' ? 'a note in its store says that its archive is damaged' : undefined;
  return findFailedVerification(snapshot.status?.conditions)?.message ?? noted;
}

/** A snapshot that was found in a store has only that store's note. */
export const isOutvoted = ({ status }: RaftSnapshot): boolean =>
  status?.outvoted ?? isTrue(status?.conditions, OUTVOTED);

/** Unlike `judgeArchive`, this also answers for a snapshot that is being deleted. */
export const isMarkedMissing = ({ status }: RaftSnapshot): boolean =>
  findCondition(status?.conditions, STORED)?.reason === 'ArchiveMissing';

/** Whether the snapshot's archive was written, whatever has become of it since. */
export const isWritten = ({ status }: RaftSnapshot): boolean =>
  isTrue(status?.conditions, 'Complete') && status?.key !== undefined;

/** Whether the snapshot's own archive restores. */
export const isSound = (snapshot: RaftSnapshot): boolean => usesOf(snapshot).restores;

/** Whether the store does not give out the snapshot's own archive. */
export const isAbsent = (snapshot: RaftSnapshot): boolean => usesOf(snapshot).isAbsent;

/**
 * The snapshots that can be restored, each with those whose archives give its data: itself, and its copies.
 * `snapshots`: of one namespace, with their copies.
 */
export function findRestorable<T extends RaftSnapshot>(
  snapshots: readonly T[],
  judge = usesOf,
): ReadonlyMap<T, readonly T[]> {
  const copies = new Map<string, T[]>();
  for (const snapshot of snapshots) {
    const { copyOf } = snapshot.spec;
    if (copyOf !== undefined && judge(snapshot).restores) copies.set(copyOf, [...(copies.get(copyOf) ?? []), snapshot]);
  }
  const restorable = new Map<T, readonly T[]>();
  for (const snapshot of snapshots) {
    const others = copies.get(snapshot.metadata.name) ?? [];
    const { restores, isAbsent } = judge(snapshot);
    const sources = restores ? [snapshot, ...others] : isAbsent ? others : [];
    if (sources.length > 0) restorable.set(snapshot, sources);
  }
  return restorable;
}

export const newestFirst = (a: RaftSnapshot, b: RaftSnapshot): number =>
  (b.status?.completionTime ?? '').localeCompare(a.status?.completionTime ?? '');

/** A pod dates a snapshot by the clock of its Job, and its record has the times of other clocks. */
const SKEW_MS = 30_000;

type Moments = Pick<
  ChangesStatus,
  'clusterId' | 'anyMomentSince' | 'safeUntil' | 'archivedRevision' | 'lastGaps' | 'earlier'
>;

/**
 * Takes the moments that have lost their snapshot out of figures that no pod keeps up to date. `snapshots`: those of
 * the cluster in the store of the changes. A copy elsewhere does not help, since a restore reads one store.
 */
export function limitMoments<T extends Moments>(moments: T, snapshots: readonly RaftSnapshot[]): T {
  const earlier = moments.earlier?.flatMap((period) => limitPeriod(period, snapshots));
  return { ...limitPresent(moments, snapshots), earlier: earlier?.length ? earlier : undefined };
}

/** A period of an earlier history begins with the first snapshot that is left of it. */
function limitPeriod({ from, until }: NonNullable<Moments['earlier']>[number], snapshots: readonly RaftSnapshot[]) {
  const first = snapshots
    .filter((snapshot) => usesOf(snapshot).isBase)
    .map(({ status: { startTime = '', completionTime = '' } = {} }) => ({
      began: Date.parse(startTime),
      completionTime,
    }))
    .filter(({ completionTime }) => Date.parse(completionTime) >= Date.parse(from) - SKEW_MS)
    .sort((a, b) => a.began - b.began)[0];
  if (first === undefined) return [];
  if (first.began <= Date.parse(from) + SKEW_MS) return [{ from, until }];
  return first.completionTime <= until ? [{ from: first.completionTime, until }] : [];
}

function limitPresent<T extends Moments>(moments: T, snapshots: readonly RaftSnapshot[]): T {
  const { clusterId, anyMomentSince, safeUntil = '', archivedRevision = 0, lastGaps } = moments;
  if (anyMomentSince === undefined) return moments;
  const bases = snapshots
    .filter((snapshot) => usesOf(snapshot).isBase && snapshot.status?.clusterId === clusterId)
    .sort((a, b) => newestFirst(b, a))
    .map(({ status: { startTime = '', completionTime = '', revision = 0 } = {} }) => ({
      startTime,
      completionTime,
      revision,
    }))
    // The changes after an older snapshot have expired.
    .filter(({ completionTime }) => Date.parse(completionTime) >= Date.parse(anyMomentSince) - SKEW_MS);
  const isLater = ({ startTime }: (typeof bases)[number], time = '') =>
    Date.parse(startTime) > Date.parse(time) + SKEW_MS;
  const [first] = bases;
  if (first === undefined || (isLater(first, anyMomentSince) && first.revision > archivedRevision))
    return { ...moments, anyMomentSince: undefined };
  return {
    ...moments,
    anyMomentSince: isLater(first, anyMomentSince) ? first.completionTime : anyMomentSince,
    lastGaps: lastGaps?.map((gap) => {
      const next = bases.find(({ revision }) => revision >= gap.nextRevision - 1);
      if (next === undefined) return { ...gap, nextRevision: archivedRevision + 1, until: safeUntil || gap.until };
      return isLater(next, gap.until) ? { ...gap, nextRevision: next.revision, until: next.completionTime } : gap;
    }),
  };
}
