/** The periods in which a restore to a time finds archived changes. A period in doubt is left out. */
import { MAX_GAPS } from '../../api/changes.ts';
import { findLastMoment } from '../health/changes-words.ts';
import type { ChangesRow, TimeSpan } from '../health/shown.ts';

/** The oldest first. */
export const listRestorableSpans = (changes: ChangesRow): TimeSpan[] => [
  ...(changes.earlier ?? []),
  ...listPresentSpans(changes),
];

function listPresentSpans(changes: ChangesRow): TimeSpan[] {
  const { anyMomentSince, gaps, gapCount = 0, undated = [] } = changes;
  const last = findLastMoment(changes);
  if (anyMomentSince === undefined || last === undefined) return [];
  // A hole without one of its ends reaches as far as it can.
  const holes: Partial<TimeSpan>[] = [...gaps, ...undated];
  // Only the newest holes are listed, so the others may be anywhere before them.
  if (gapCount > gaps.length) holes.push({ until: gaps.at(-1)?.until });
  if (undated.length >= MAX_GAPS) holes.push({ until: undated[0]!.until });
  return holes
    .reduce<TimeSpan[]>(
      (spans, hole) => spans.flatMap((span) => cutOut(span, hole)),
      [{ from: anyMomentSince, until: last }],
    )
    .filter(({ from, until }) => !isBefore(until, from));
}

const isBefore = (a: string, b: string) => Date.parse(a) < Date.parse(b);

function cutOut(span: TimeSpan, { from, until }: Partial<TimeSpan>): TimeSpan[] {
  return [
    ...(from ? [{ ...span, until: isBefore(from, span.until) ? from : span.until }] : []),
    ...(until ? [{ ...span, from: isBefore(span.from, until) ? until : span.from }] : []),
  ];
}
