/** Chooses which archive of a policy is verified next: one at a time, the newest that is due. */
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { timestamp } from '../../../api/timestamp.ts';
import type { PolicyVerification } from '../../../api/verification.ts';
import type { Live } from '../../../kube/objects.ts';
import { isOfOriginal } from '../../resources/backups/archive-ownership.ts';
import { newestFirst, usesOf } from '../../resources/backups/restorable.ts';
import { INTERIM, REPLACEMENT } from '../../resources/labels.ts';
import { isAhead, latestDue, nextAfter, nthAfter, parseSchedule, ScheduleError } from '../../schedule/index.ts';
import { hasArchive, markWanted, VERIFIED } from '../verification/verification-status.ts';
import type { PolicyObserved, Step } from './policy-types.ts';

type Observed = Pick<PolicyObserved<RaftSnapshotPolicy, RaftSnapshot>, 'policy' | 'runs'>;

/** Marks the snapshot whose archive is due, and says in the policy's status when one was last verified as good. */
export function chooseArchive({ policy, runs }: Observed, now: Date): Step {
  const { spec, status } = policy;
  if (!spec.verification && !status?.verification) return {};
  const due = dueOf(policy, now);
  const chosen = spec.verification && due.now ? nextOf(policy, runs) : undefined;
  const lastTime = findLastVerified(policy, runs, now);
  const verification: PolicyVerification = {
    ...(lastTime === undefined ? {} : { lastTime }),
    ...(due.followed === undefined ? {} : { lastScheduleTime: due.followed }),
    ...(due.next && due.next > now && { nextScheduleTime: timestamp(due.next) }),
  };
  return {
    first: chosen
      ? [{ kind: 'prove', run: chosen, status: markWanted(chosen, spec.verification?.mode ?? 'Checksum', now) }]
      : [],
    status: { verification: Object.keys(verification).length === 0 ? undefined : verification },
    again: due.next,
  };
}

interface Due {
  readonly now: boolean;
  /** The time of the schedule up to which nothing more is due. */
  readonly followed?: string;
  readonly next?: Date | undefined;
}

function dueOf({ spec, status }: Live<RaftSnapshotPolicy>, now: Date): Due {
  const schedule = spec.verification?.schedule;
  if (schedule === undefined) return { now: true };
  const { lastScheduleTime: last, nextScheduleTime: announced } = status?.verification ?? {};
  // Nothing was due before there was a schedule.
  const fresh = { now: false, followed: timestamp(now), next: now };
  if (last === undefined || isAhead(new Date(last), now)) return fresh;
  try {
    const parsed = parseSchedule(schedule, spec.timeZone);
    const since = new Date(last);
    const due = latestDue(parsed, since, now);
    // Only an edit changes the time that comes next. The new schedule counts from the edit.
    if (due && announced && nextAfter(parsed, since)?.getTime() !== Date.parse(announced)) return fresh;
    const next = nextAfter(parsed, new Date(Math.max(since.getTime(), now.getTime())));
    return { now: due !== undefined, followed: due === undefined ? last : timestamp(due), next };
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    return { now: false, followed: last };
  }
}

/**
 * A busy cluster gets hundreds of interim snapshots a day, so these are verified only at the times of a schedule. A
 * replacement may be the only backup.
 */
export function isProvable({ spec }: RaftSnapshotPolicy, snapshot: Live<RaftSnapshot>): boolean {
  const { annotations = {} } = snapshot.metadata;
  const isLeftOut =
    spec.verification?.schedule === undefined && INTERIM in annotations && !(REPLACEMENT in annotations);
  return hasArchive(snapshot) && usesOf(snapshot).isVerified && !isLeftOut && !isOfOriginal(snapshot);
}

function nextOf(policy: Live<RaftSnapshotPolicy>, all: readonly Live<RaftSnapshot>[]): Live<RaftSnapshot> | undefined {
  const { spec } = policy;
  const here = all
    .filter((snapshot) => snapshot.spec.clusterName === spec.clusterName && snapshot.spec.storeName === spec.storeName)
    .filter((snapshot) => isProvable(policy, snapshot))
    .sort(newestFirst);
  const verdict = ({ status }: Live<RaftSnapshot>) => findCondition(status?.conditions, VERIFIED)?.status;
  if (here.some((snapshot) => verdict(snapshot) === 'Unknown')) return undefined;
  // Another verification of an archive that is known to be bad would tell nothing new.
  if (spec.verification?.schedule !== undefined) return here.find((snapshot) => verdict(snapshot) !== 'False');
  const since = here.findIndex((snapshot) => verdict(snapshot) !== undefined);
  if (since < 0 || since >= (spec.verification?.every ?? 1)) return here[0];
  const [last, newest] = [here[since], here[0]].map((snapshot) => new Date(snapshot?.status?.completionTime ?? 0));
  return since > 0 && dueByNumber(policy, last!, newest!) ? here[0] : undefined;
}

/**
 * When the next verification is due by the number of archives since `last` (`every`), if that was before `until`.
 * Retention may have deleted some of these archives, so the scheduled times are counted.
 */
export function dueByNumber({ spec }: RaftSnapshotPolicy, last: Date, until: Date): Date | undefined {
  try {
    return nthAfter(parseSchedule(spec.schedule, spec.timeZone), last, spec.verification?.every ?? 1, until);
  } catch (error) {
    if (!(error instanceof ScheduleError)) throw error;
    return undefined;
  }
}

/**
 * When an archive of the policy's cluster was last verified as good. The policy keeps this time after the snapshot is
 * deleted.
 */
function findLastVerified(
  { spec, status }: Live<RaftSnapshotPolicy>,
  all: readonly Live<RaftSnapshot>[],
  now: Date,
): string | undefined {
  return all
    .filter((snapshot) => snapshot.spec.clusterName === spec.clusterName)
    .flatMap((snapshot) => snapshot.status?.verification?.time ?? [])
    .concat(status?.verification?.lastTime ?? [])
    .filter((time) => !isAhead(new Date(time), now))
    .sort()
    .at(-1);
}
