/** Tells whether the snapshots have what the changes lack: users, and the times of changes that came late. */
import type { ClusterReport } from '../../../archives/contract/follow-report.ts';
import type { RevisionTimes } from '../../../base/revision-times.ts';
import { type HistoryNotes, joinStretches, MAX_LATE_MS, type Stretch } from '../history-notes.ts';

interface Dating {
  readonly takenAt: number;
  readonly dated?: readonly Stretch[] | undefined;
}

/** The stretches in which these samples tell the revision of every time. */
export function findDated(times: RevisionTimes): Stretch[] {
  return joinStretches(
    times.flatMap(({ time, revision }, at) => {
      const next = times[at + 1];
      const isDated = next !== undefined && (next.revision === revision || next.time - time <= MAX_LATE_MS);
      return isDated ? [{ from: time, until: next.time }] : [];
    }),
  );
}

/** `bases`: those of the history. `since`: earlier moments are not offered. */
export function assessNotes(
  { users, undated = [] }: HistoryNotes,
  bases: readonly Dating[],
  since: number,
): Pick<ClusterReport, 'wantsSnapshotFor'> & { readonly undated: readonly Stretch[] } {
  const sorted = bases.toSorted((a, b) => a.takenAt - b.takenAt);
  const newest = sorted.at(-1)?.takenAt ?? 0;
  // A restore reads the times of only the next snapshot after its moment.
  const dated = sorted.flatMap(({ dated: own = [] }, at) =>
    own.map(({ from, until }) => ({ from: Math.max(from, sorted[at - 1]?.takenAt ?? 0), until })),
  );
  const open = undated.flatMap((stretch) => subtract(stretch, dated)).filter(({ until }) => until > since);
  if (users !== undefined && users.since > newest) return { undated: open, wantsSnapshotFor: 'Users' };
  // If one snapshot after a stretch does not date it, no further one will.
  return { undated: open, ...(open.some(({ until }) => until > newest) && { wantsSnapshotFor: 'Times' }) };
}

function subtract(stretch: Stretch, dated: readonly Stretch[]): Stretch[] {
  const within = joinStretches(
    dated.filter(({ from, until }) => from <= until && until > stretch.from && from < stretch.until),
  );
  return [stretch.from, ...within.map(({ until }) => until)]
    .map((from, at) => ({ from, until: within[at]?.from ?? stretch.until }))
    .filter(({ from, until }) => until - from > MAX_LATE_MS);
}
