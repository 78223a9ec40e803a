/**
 * Dates the changes of a list. People restore to before such a time, and that restore may have more exact samples than
 * the list had. So it is not enough that these samples lead to an earlier revision: the change must really be later.
 */
import { revisionStep } from '../../../base/lineage.ts';
import { POLL_MS, type RevisionTime, type RevisionTimes } from '../../../base/revision-times.ts';
import type { ChangeTime } from '../change-lines.ts';

/** An operator with many clusters asks their members less often, but at least this often. */
const RAREST_POLL_MS = 20_000;
/** It then also samples less often: up to this many times for each poll. */
const SAMPLES_A_POLL = 5;
/** For an answer on its way, and for clocks that differ a little. */
const SLACK_MS = 1_000;

/** For revisions that rise. `lastDated`: the operator has saved no sample of a later revision yet. */
export function makeTimeLookup(
  times: RevisionTimes,
  lastDated = Number.POSITIVE_INFINITY,
): (revision: number) => ChangeTime | undefined {
  let at = 0;
  let backlog: Backlog | undefined;
  // A restore to an earlier time would bring back the data that the last restore has replaced.
  let restoredAt = 0;
  return (revision) => {
    while (at < times.length && times[at]!.revision < revision) {
      backlog = trackBacklog(times, at++, backlog);
      const next = times[at];
      if (next && next.revision - times[at - 1]!.revision >= revisionStep / 2) restoredAt = next.time;
    }
    const found = times[at];
    if (found === undefined) return undefined;
    const isKnown = at > 0 && revision <= lastDated;
    const time = isKnown ? findCurrentTime(times, backlog?.lastPrompt ?? at - 1) : undefined;
    const absentAt = time !== undefined && time >= restoredAt ? time : undefined;
    return { by: found.time, after: times[at - 1]?.time, absentAt };
  };
}

/** The same for a Kubernetes that is dated by its Lease: a change is later than the last renewal below its revision. */
export function makeRenewalLookup(times: RevisionTimes, renewals: RevisionTimes): (revision: number) => ChangeTime {
  let reached = 0;
  let renewed = 0;
  return (revision) => {
    while (reached < times.length && times[reached]!.revision < revision) reached++;
    while (renewed < renewals.length && renewals[renewed]!.revision < revision) renewed++;
    const after = renewals[renewed - 1]?.time;
    return { by: times[reached]?.time, after, absentAt: after };
  };
}

/**
 * A time at which the cluster had no later revision than this sample. A sample shows the last answer of a member, which
 * has an age.
 */
function findCurrentTime(times: RevisionTimes, at: number): number {
  const previous = times[at - 1];
  const sample = times[at]!;
  const next = times[at + 1]!;
  // Only the operator, whose times are whole seconds, samples one answer repeatedly. Older samples are thinned, and
  // hide whether it did.
  const mayBeRepeated = sample.time % 1000 === 0 && (previous === undefined || !followsPromptly(previous, sample));
  const ageMs = (next.time - sample.time) * (mayBeRepeated ? SAMPLES_A_POLL : 1);
  return sample.time - Math.min(Math.max(ageMs, POLL_MS), RAREST_POLL_MS) - SLACK_MS;
}

const followsPromptly = (previous: RevisionTime, sample: RevisionTime): boolean =>
  previous.revision < sample.revision && sample.time - previous.time <= POLL_MS;

/**
 * The pod that archives changes dates them when it receives them. While it catches up after a pause, its samples are
 * late.
 */
interface Backlog {
  /** The index of the sample before the pause. */
  readonly lastPrompt: number;
  /** The pod has caught up by then, if it reads twice as fast as clients write. */
  readonly until: number;
}

/** The backlog that the sample `at` belongs to, given that of the sample before it. */
function trackBacklog(times: RevisionTimes, at: number, backlog: Backlog | undefined): Backlog | undefined {
  const previous = times[at - 1];
  const sample = times[at]!;
  const next = times[at + 1];
  // A second sample of a revision says that it was still the newest.
  if (previous === undefined || previous.revision === sample.revision) return undefined;
  const pauseMs = sample.time - previous.time;
  const open = backlog && previous.time <= backlog.until ? backlog : undefined;
  // The operator's samples are at least a second apart, and have no backlog.
  const isRush = next !== undefined && next.time - sample.time < 1000;
  if (pauseMs <= POLL_MS + SLACK_MS || !isRush) return open;
  return { lastPrompt: open?.lastPrompt ?? at - 1, until: Math.max(open?.until ?? 0, sample.time + pauseMs) };
}
