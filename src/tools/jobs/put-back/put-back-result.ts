/** The result of `raftsman job put-back`. It fits into a termination message, whatever was selected. */

import { terminationMessageLimit } from '../../../archives/contract/job-outcome.ts';
import type { PutBackResult } from '../../../archives/contract/job-result.ts';
import { firstSeen } from '../../../base/revision-times.ts';
import { countDone, countPreview } from '../../put-back/preview-counts.ts';
import type { Done, Planned } from '../../put-back/put-back.ts';
import type { PutBackSource } from './put-back-source.ts';

/** The first notes are about the moment. Those about skipped archives follow. */
const MAX_NOTES = 3;
const longestNote = 300;

export function toPutBackResult(
  { archive, lineage, notes = [], times, revision }: Omit<PutBackSource, 'history' | 'close'>,
  { plan: { preview, period, deletedBefore }, base, hash }: Planned,
  done?: Done,
): PutBackResult {
  const reached = firstSeen(times, revision);
  const warnings = [...preview.warnings, ...(done?.written.warnings ?? [])];
  const shorten = (note: string) => (note.length > longestNote ? `${note.slice(0, longestNote)}…` : note);
  const build = (maxKinds: number): PutBackResult => ({
    key: '',
    ...archive,
    ...(lineage !== undefined && { lineage }),
    ...(notes.length > 0 && { notes: notes.slice(0, Math.min(MAX_NOTES, maxKinds >> 2)).map(shorten) }),
    putBack: {
      revision,
      ...(reached && { reachedAt: new Date(reached.time).toISOString() }),
      base,
      ...(period && { period }),
      ...(deletedBefore !== undefined && { deletedBefore }),
      acknowledge: hash,
      ...countPreview({ ...preview, warnings }, maxKinds),
      ...(done && { written: countDone(done) }),
    },
  });
  for (let maxKinds = 64; ; maxKinds = Math.floor(maxKinds * 0.75)) {
    const result = build(maxKinds);
    if (maxKinds === 0 || Buffer.byteLength(JSON.stringify(result)) <= terminationMessageLimit) return result;
  }
}
