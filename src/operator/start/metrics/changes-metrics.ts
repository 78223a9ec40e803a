/**
 * Metrics of the changes that a policy archives. Nothing counts as at risk while it is suspended, or its cluster
 * hibernates or is gone.
 */

import { findEarliestMoment } from '../../health/changes-words.ts';
import type { ChangesRow } from '../../health/shown.ts';
import { type Measure, secondsOf } from './measures.ts';

export const changesMeasures: readonly Measure<ChangesRow>[] = [
  {
    name: 'raftsman_changes_at_risk_seconds',
    help: 'The last period whose writes cannot be restored from the store yet. It stays low while the cluster is at rest, and grows while no pod reports. It stops growing when the cluster loses its majority.',
    of: ({ atRiskSeconds }) => atRiskSeconds,
  },
  {
    name: 'raftsman_changes_at_risk_limit_seconds',
    help: 'More at risk than this is a problem: twice spec.changes.everySeconds plus 40, and at least 60.',
    of: ({ limitSeconds }) => limitSeconds,
  },
  {
    name: 'raftsman_changes_gaps',
    help: 'How many periods since the earliest moment cannot be restored, because their changes are missing.',
    of: ({ gapCount }) => gapCount,
  },
  {
    name: 'raftsman_changes_earliest_moment_timestamp_seconds',
    help: 'The earliest moment that can be restored from archived changes. Absent: they have no snapshot to build on yet.',
    of: (row) => secondsOf(row.anyMomentSince && findEarliestMoment(row)),
  },
];
