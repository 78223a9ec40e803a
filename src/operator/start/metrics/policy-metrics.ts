/**
 * Metrics of policies: the same for both kinds, and some more for snapshots and for verifications of their archives.
 */

import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import type { ScheduledPolicy, ScheduledRun } from '../../../api/scheduled.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import type { Live } from '../../../kube/objects.ts';
import { dueByNumber, isProvable } from '../../backups/policy/choose-archive.ts';
import { delayMsOf } from '../../backups/policy/delay.ts';
import { describeFault } from '../../resources/backups/restorable.ts';
import { findLastBefore, listReportedDrops } from '../../resources/key-drops/holds.ts';
import { nextAfter, parseSchedule, readSchedule, ScheduleError } from '../../schedule/index.ts';
import { between, type Measure, readCondition, secondsOf } from './measures.ts';

export interface MeasuredPolicy<R extends ScheduledRun = ScheduledRun> {
  readonly policy: Live<ScheduledPolicy>;
  /** Its last good run, while that object exists. */
  readonly lastGood: Live<R> | undefined;
}

/** `run`: the name of one run. */
export function policyMeasures(run: 'snapshot' | 'compaction'): readonly Measure<MeasuredPolicy>[] {
  const name = `raftsman_${run}_policy`;
  return [
    {
      name: `${name}_ready`,
      help: `1 while the policy is in force; 0 while no ${run} can start, as when the schedule is wrong or something is missing.`,
      of: ({ policy }) => readCondition(policy, 'Ready'),
    },
    {
      name: `${name}_suspended`,
      help: '1 while spec.suspend is true.',
      of: ({ policy }) => policy.spec.suspend,
    },
    {
      name: `${name}_consecutive_failures`,
      help: `How many ${run}s have failed since the last good one.`,
      of: ({ policy }) => policy.status?.consecutiveFailures,
    },
    {
      name: `${name}_last_success_timestamp_seconds`,
      help: `When the last good ${run} was complete. Absent: there was none.`,
      of: ({ policy }) => secondsOf(policy.status?.lastSuccessfulTime),
    },
    {
      name: `${name}_last_success_duration_seconds`,
      help: 'How long it took.',
      of: ({ lastGood }) => between(lastGood?.status?.startTime, lastGood?.status?.completionTime),
    },
    {
      name: `${name}_next_run_timestamp_seconds`,
      help: `When the next ${run} is due.`,
      of: ({ policy }) => secondsOf(policy.status?.nextScheduleTime),
    },
    {
      name: `${name}_due_timestamp_seconds`,
      help: `When a ${run} was or is due to follow the last good one. In the past: it is missing. Absent while none is expected.`,
      of: ({ policy }) => dueOf(policy)?.seconds,
    },
    {
      name: `${name}_interval_seconds`,
      help: 'How long after that time the schedule has the next one.',
      of: ({ policy }) => dueOf(policy)?.interval,
    },
  ];
}

const newestDrop = (policy: ScheduledPolicy) => listReportedDrops(policy as RaftSnapshotPolicy).at(-1);

export const snapshotPolicyMeasures: readonly Measure<MeasuredPolicy<RaftSnapshot>>[] = [
  {
    name: 'raftsman_snapshot_policy_last_success_size_bytes',
    help: 'The size of the archive of the last good snapshot.',
    of: ({ lastGood }) => lastGood?.status?.sizeBytes,
  },
  {
    name: 'raftsman_snapshot_policy_copied',
    help: '1 while the snapshots are in the stores of spec.copies too; 0 while copies fail. Absent: none are wanted, or the last is on its way.',
    of: ({ policy }) => readCondition(policy, 'Copied'),
  },
  {
    name: 'raftsman_snapshot_policy_keys_before_drop',
    help: 'The number of keys before the newest drop that is not accepted. Absent: there is none.',
    of: ({ policy }) => newestDrop(policy)?.keysBefore,
  },
  {
    name: 'raftsman_snapshot_policy_keys_after_drop',
    help: 'The number of keys after that drop.',
    of: ({ policy }) => newestDrop(policy)?.keysAfter,
  },
  {
    name: 'raftsman_snapshot_policy_revision_before_drop',
    help: 'The last revision that is known to be from before that drop.',
    of: ({ policy }) => {
      const drop = newestDrop(policy);
      return drop && findLastBefore(drop);
    },
  },
];

interface Due {
  readonly seconds: number;
  readonly interval: number | undefined;
}

/** To read a schedule takes longer than all else here, and its result stays the same as long as the object does. */
const dues = new WeakMap<Live<ScheduledPolicy>, { readonly due: Due | undefined }>();

function dueOf(policy: Live<ScheduledPolicy>): Due | undefined {
  const known = dues.get(policy) ?? { due: readDue(policy) };
  dues.set(policy, known);
  return known.due;
}

/** Reasons of `Ready` for which no run is expected. */
const NOTHING_DUE = ['InvalidSchedule', 'Suspended', 'ClusterHibernated', 'ClusterNotFound'];

function readDue(policy: Live<ScheduledPolicy>): Due | undefined {
  const { metadata, spec, status } = policy;
  const reason = findCondition(status?.conditions, 'Ready')?.reason;
  if (spec.suspend || reason === undefined || NOTHING_DUE.includes(reason)) return undefined;
  const schedule = parseSchedule(spec.schedule, spec.timeZone);
  const delayMs = delayMsOf(policy);
  const last = status?.lastSuccessfulTime;
  const due = nextAfter(schedule, new Date(last ? Date.parse(last) - delayMs : metadata.creationTimestamp));
  if (!due) return undefined;
  const following = nextAfter(schedule, due);
  return {
    seconds: (due.getTime() + delayMs) / 1000,
    interval: following && (following.getTime() - due.getTime()) / 1000,
  };
}

export interface MeasuredVerifications {
  readonly policy: Live<RaftSnapshotPolicy>;
  /** The policy's snapshots. */
  readonly snapshots: readonly Live<RaftSnapshot>[];
}

export const verificationMeasures: readonly Measure<MeasuredVerifications>[] = [
  {
    name: 'raftsman_snapshot_policy_last_proof_timestamp_seconds',
    help: 'When an archive of the policy last passed verification. Absent: none was.',
    of: ({ policy }) => secondsOf(policy.status?.verification?.lastTime),
  },
  {
    name: 'raftsman_snapshot_policy_failed_proofs',
    help: 'How many archives of the policy have failed their last verification, or that of the changes before them.',
    of: ({ snapshots }) => snapshots.filter((snapshot) => describeFault(snapshot) !== undefined).length,
  },
  {
    name: 'raftsman_snapshot_policy_proof_due_timestamp_seconds',
    help: 'When a verification was or is due to follow the last good one. In the past: it is missing. Absent while none is expected.',
    of: findVerificationDue,
  },
];

/** When the verification after the last good one is due, in seconds since 1970. */
function findVerificationDue({ policy, snapshots }: MeasuredVerifications): number | undefined {
  const { spec, status } = policy;
  const { every = 1, schedule } = spec.verification ?? {};
  const last = status?.verification?.lastTime;
  // Without an archive there is nothing to prove. Other metrics report that.
  const ends = snapshots
    .filter((snapshot) => isProvable(policy, snapshot))
    .flatMap((snapshot) => snapshot.status?.completionTime ?? [])
    .sort();
  const [first] = ends;
  if (first === undefined) return undefined;
  if (schedule === undefined) {
    const later = ends.filter((end) => last === undefined || end > last);
    const due = secondsOf(later[last === undefined ? 0 : every - 1]);
    if (due !== undefined || last === undefined) return due;
    const counted = dueByNumber(policy, new Date(last), new Date(ends.at(-1)!));
    return counted && counted.getTime() / 1000;
  }
  const parsed = readSchedule(schedule, spec.timeZone);
  const due = parsed instanceof ScheduleError ? undefined : nextAfter(parsed, new Date(last ?? first));
  return due && due.getTime() / 1000;
}
