/** What the web UI and the plugin say of archived changes. The browser runs this too. */
import type { ChangesRow, ClusterRow, GapRow } from './shown.ts';
import { fromNow, spanWords } from './time-words.ts';

export const isOverLimit = ({ atRiskSeconds = 0, limitSeconds }: ChangesRow): boolean => atRiskSeconds > limitSeconds;

/** The oldest gap that no snapshot has closed. A restore reaches none of the changes behind it. */
export const findOpenGap = ({ gaps, needsSnapshot, archivedRevision = Infinity }: ChangesRow): GapRow | undefined =>
  gaps.findLast((gap, at) => gap.nextRevision > archivedRevision || (needsSnapshot && at === 0));

/** The oldest moment that a restore reaches, also in an earlier history. */
export const findEarliestMoment = ({
  earlier,
  anyMomentSince,
}: Pick<ChangesRow, 'earlier' | 'anyMomentSince'>): string | undefined => earlier?.[0]?.from ?? anyMomentSince;

/** The newest moment that a restore reaches with these changes. */
export function findLastMoment(changes: ChangesRow): string | undefined {
  if (changes.anyMomentSince === undefined) return undefined;
  const open = findOpenGap(changes);
  return open || changes.needsSnapshot ? open?.from : changes.safeUntil;
}

/** For a cell of a list: `6 seconds`. Changes without a snapshot to build on protect nothing yet. */
export function formatRisk({ pause, atRiskSeconds, anyMomentSince }: ChangesRow): string {
  if (pause !== undefined) return 'paused';
  if (atRiskSeconds === undefined) return 'unknown';
  return anyMomentSince === undefined ? 'no moment yet' : spanWords(atRiskSeconds * 1000);
}

/** The same for a cluster whose changes are not archived. */
export const formatSnapshotRisk = ({ lastSnapshot }: ClusterRow): string =>
  lastSnapshot === undefined ? 'everything' : 'since the snapshot';

/** What has to be said beside that, if anything. */
export function explainRisk(changes: ChangesRow, now: number): string | undefined {
  const { pause, atRiskSeconds, isStale, stoppedAt } = changes;
  const last = findLastMoment(changes);
  if (pause !== undefined) return `${pause}${last ? `. The last archived moment was ${fromNow(last, now)}` : ''}`;
  if (atRiskSeconds === undefined) return 'archiving has not begun';
  if (stoppedAt) return `before the majority ended ${fromNow(stoppedAt, now)}`;
  if (changes.needsSnapshot) return 'until the next snapshot';
  return isStale ? 'or less: no operator has reported since then' : undefined;
}

/**
 * In place of the earliest moment. Until a pod has reported, the store may have moments that the status does not tell.
 */
export const explainNoMoment = ({ safeUntil, archivedRevision, needsSnapshot }: ChangesRow): string =>
  needsSnapshot || (safeUntil ?? archivedRevision) !== undefined
    ? 'none yet, since changes need a snapshot to build on'
    : 'not known, since no pod has looked at the archived changes';

/** `revisions 13 to 40`: those that cannot be restored. */
export function formatMissing({ afterRevision, nextRevision }: GapRow): string {
  const first = afterRevision + 1;
  const last = nextRevision - 1;
  return first >= last ? `revision ${first}` : `revisions ${first} to ${last}`;
}
