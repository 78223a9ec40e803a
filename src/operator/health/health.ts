/** Is a cluster all right? The one answer for the page, the plugin and `status.health`, which `kubectl get` prints. */

import type { AnyCluster, RaftClusterStatus } from '../../api/cluster.ts';
import { isTrue, upTo } from '../../api/conditions.ts';
import { NOTABLE_SECONDS } from '../../base/clock-difference.ts';
import { judgeArchive } from '../resources/backups/restorable.ts';
import { KEYS_DROPPED } from '../resources/key-drops/holds.ts';
import { isLasting } from '../resources/labels.ts';
import { formatSize } from '../resources/words/units.ts';
import { namedAs, pluginCommand } from './cluster-state.ts';
import { type Finding, isOutage, isTrouble } from './finding.ts';
import { archiveBad } from './findings/archives.ts';
import { takingBackup } from './findings/backups.ts';
import { findFailedHeartbeat } from './findings/heartbeat.ts';
import { findSharedPrefix } from './findings/histories.ts';
import { listFindings } from './findings/list-findings.ts';
import { findRunTrouble } from './findings/runs.ts';
import { Patience } from './patience.ts';
import type { Related } from './related.ts';
import { findChangesProblem, findPolicyProblem, outcomeOf, type Policy } from './rows.ts';
import type { Run } from './run-state.ts';
import type { ShownTrouble, State } from './shown.ts';

export interface Health {
  readonly state: State;
  /** Why it is not healthy, or what a person should know although it is, in a few words. */
  readonly summary?: string | undefined;
  /** What to type next. During a change, it only shortens a wait. */
  readonly command?: string | undefined;
  /** The other object that decides the answer, as Kind/name. */
  readonly about?: string | undefined;
  /** The one that matters most comes first. */
  readonly troubles: readonly ShownTrouble[];
  /** All that the answer is made of. */
  readonly findings: readonly Finding[];
  /** When the answer may change although no object does, in milliseconds since 1970. */
  readonly changesAt?: number | undefined;
}

export function judgeCluster(cluster: AnyCluster, related: Related, now: number): Health {
  const patience = new Patience(now);
  const findings = listFindings(cluster, related, now, patience);
  const findWith = (health: string) => findings.find((finding) => finding.weight.health === health);
  const troubles = findings
    .filter((finding) => isTrouble(finding) && !finding.isRepeat)
    .map((finding) => showTrouble(cluster, finding));
  const cause = troubles[0] ?? findWith('Changing');
  const title = (cause ?? findings.find((finding) => finding.weight.isInWhy))?.title;
  const summary = isLasting(cluster) ? title : `Restore test${title ? `. ${title}` : ''}`;
  // A reader who may not list snapshots would otherwise take a backup that is under way for a missing one.
  const about = (troubles[0] ?? findings.find(({ id }) => id === takingBackup.id))?.about;
  const calm = findWith('Hibernated') ? 'Hibernated' : cause === undefined ? 'Healthy' : 'Changing';
  const troubled = troubles.some((trouble) => trouble.isOutage) ? 'Down' : 'Warning';
  // A restore test removes its cluster, and reports a failure on the real one.
  const isTemporary = !isLasting(cluster) && (cluster.metadata.ownerReferences ?? []).length > 0;
  const state = troubles[0] === undefined ? calm : isTemporary ? 'Changing' : troubled;
  return { state, summary, command: cause?.command, about, troubles, findings, changesAt: patience.endsAt };
}

function showTrouble(cluster: AnyCluster, finding: Finding): ShownTrouble {
  const { title, message, command = '', choices, steps, about, stores } = finding;
  const needsWords = isOutage(finding) || finding.needsWords || command === pluginCommand('status', namedAs(cluster));
  const more = {
    ...(needsWords && { needsWords: true }),
    ...(choices && { choices }),
    ...(steps && { steps }),
    ...(about && { about }),
    ...(stores && { stores }),
  };
  return { isOutage: isOutage(finding), title, message, command, ...more };
}

/** `status` with the answer in it. `related` has to be complete. `clockAheadMs`: of the operator's machine. */
export function recordHealth(
  cluster: AnyCluster,
  given: RaftClusterStatus,
  related: Related,
  now: number,
  clockAheadMs = 0,
) {
  const { health: _, operatorClockAheadSeconds: __, ...status } = given;
  const { state, summary, command, about, changesAt } = judgeCluster({ ...cluster, status }, related, now);
  const health: RaftClusterStatus['health'] = {
    state: state === 'Warning' ? 'NeedsYou' : state,
    ...(summary !== undefined && { summary: upTo(512, summary) }),
    ...(command !== undefined && { command }),
    ...(about !== undefined && { about }),
  };
  const shown = cluster.status?.operatorClockAheadSeconds ?? 0;
  // The measurement wavers, which is not worth a write.
  const isNear = clockAheadMs !== 0 && Math.abs(clockAheadMs / 1000 - shown) < NOTABLE_SECONDS;
  const seconds = isNear ? shown : Math.round(clockAheadMs / 1000);
  const clock = Math.abs(seconds) >= NOTABLE_SECONDS && { operatorClockAheadSeconds: seconds };
  const size = status.sizeBytes !== undefined && { dataSize: formatSize(status.sizeBytes) };
  return { status: { ...status, ...size, health, ...clock }, changesAt };
}

/** Whether a change of a run can change the answer for its cluster. The progress of a snapshot does not. */
export function changesHealth(before: Run, after: Run, now: number): boolean {
  const [was, is] = [before, after].map((run) => {
    const patience = new Patience(now);
    const trouble = outcomeOf(run) === 'Running' ? findRunTrouble(run, patience) : archiveBad.find([run]);
    const archive = run.kind === 'RaftSnapshot' && judgeArchive(run);
    const status = run.kind === 'RaftSnapshot' ? run.status : undefined;
    const failure = status?.verification?.running?.failure;
    const verified = `${failure?.needsYou && failure.time} ${status?.verification?.time}`;
    return {
      summary: `${outcomeOf(run)} ${archive} ${trouble?.title} ${verified}`,
      endsAt: patience.endsAt ?? Number.POSITIVE_INFINITY,
    };
  });
  return was!.summary !== is!.summary || is!.endsAt < was!.endsAt;
}

/** The same for a policy. */
export const changesProblem = (before: Policy, after: Policy): boolean =>
  before.spec.suspend !== after.spec.suspend ||
  before.metadata.generation !== after.metadata.generation ||
  isTrue(before.status?.conditions, KEYS_DROPPED) !== isTrue(after.status?.conditions, KEYS_DROPPED) ||
  [findPolicyProblem, findChangesProblem, findFailedHeartbeat, findSharedPrefix].some(
    (find) => find(before)?.reason !== find(after)?.reason,
  );
