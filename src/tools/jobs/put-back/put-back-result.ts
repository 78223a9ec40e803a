/** The result of `raftsman job put-back`. It fits into a termination message, whatever was selected. */

import { type PutBackResult, terminationMessageLimit } from '../../../archives/contract/job-result.ts';
import { firstSeen } from '../../../base/revision-times.ts';
import { countDone, countPreview } from '../../put-back/preview-counts.ts';
import type { Done, Planned } from '../../put-back/put-back.ts';
import type { Source } from './put-back-source.ts';

/** The first notes are about the moment. Those about skipped archives follow. */
const mostNotes = 3;
const longestNote = 300;

export function toPutBackResult(
  { archive, lineage, notes = [], times, revision }: Omit<Source, 'history' | 'close'>,
  { plan: { preview, period, deletedBefore }, base, hash }: Planned,
  done?: Done,
): PutBackResult {
  const reached = firstSeen(times, revision);
  const warnings = [...preview.warnings, ...(done?.written.warnings ?? [])];
  const shorten = (note: string) => (note.length > longestNote ? `${note.slice(0, longestNote)}…` : note);
  const build = (mostKinds: number): PutBackResult => ({
    key: '',
    ...archive,
    ...(lineage !== undefined && { lineage }),
    ...(notes.length > 0 && { notes: notes.slice(0, Math.min(mostNotes, mostKinds >> 2)).map(shorten) }),
    putBack: {
      revision,
      ...(reached && { reachedAt: new Date(reached.time).toISOString() }),
      base,
      ...(period && { period }),
      ...(deletedBefore !== undefined && { deletedBefore }),
      acknowledge: hash,
      ...countPreview({ ...preview, warnings }, mostKinds),
      ...(done && { written: countDone(done) }),
    },
  });
  for (let mostKinds = 64; ; mostKinds = Math.floor(mostKinds * 0.75)) {
    const result = build(mostKinds);
    if (mostKinds === 0 || Buffer.byteLength(JSON.stringify(result)) <= terminationMessageLimit) return result;
  }
}
