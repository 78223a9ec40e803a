/** Findings of a cluster's policies, beyond their snapshots. */

import type { AnyCluster } from '../../../api/cluster.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { isSound, newestFirst } from '../../resources/backups/restorable.ts';
import { declaredNameOf } from '../../resources/labels.ts';
import { kubectlCommand, namedAs, pluginCommand, spelledOut } from '../cluster-state.ts';
import type { Cause, Finding } from '../finding.ts';
import { limitsMs, type Patience } from '../patience.ts';
import { nameWithKind } from '../related.ts';
import { findChangesProblem, findPolicyProblem, type Policy, policyRow } from '../rows.ts';
import type { Run } from '../run-state.ts';
import { blameStore, waitsForStore } from '../store-troubles.ts';
import { defineFinding, defineTrouble, NEEDS_YOU, NOTE } from './entry.ts';
import { isOfSpace } from './space.ts';

/** A policy only waits for these, or other findings are made of them. */
const NOT_ITS_OWN = ['ClusterNotReady', 'ClusterNotFound', 'ArchiveMissing'];

export const policyFails = defineTrouble({
  id: 'PolicyFails',
  weight: NEEDS_YOU,
  manual:
    'Copies, retention or compaction fail, or [a verification cannot run](../back-up/verification.md#a-test-that-cannot-run). A single interruption of a test, such as an eviction, does not count.',
  /** Problems that the condition `BackedUp` leaves out: with copies, retention and compaction. */
  find({ status }: AnyCluster, policy: Policy) {
    const { reason, message = '' } = findPolicyProblem(policy) ?? {};
    if (reason === undefined || policy.spec.suspend || NOT_ITS_OWN.includes(reason) || isOfSpace(reason))
      return undefined;
    const takesSnapshots = policy.kind === 'RaftSnapshotPolicy';
    // A cluster that has never served has no data to back up, and its store may come in the same file.
    if (takesSnapshots && !status?.formed && findCondition(status?.conditions, 'BackedUp')?.status === 'False')
      return undefined;
    const about = nameWithKind(policy);
    return {
      title: `Policy ${policy.metadata.name}: ${spelledOut(reason).toLowerCase()}`,
      message,
      command: kubectlCommand('describe', policy.kind, namedAs(policy)),
      about,
      tells: [`policy/${about}`, `problem/${about}`],
      follows: takesSnapshots ? ['backups'] : [],
    };
  },
  /** A verification that cannot run says nothing about its archive, and keeps the policy's later ones waiting. */
  findStuckVerification(cluster: AnyCluster, runs: readonly Run[]) {
    const snapshots = runs.filter((run) => run.kind === 'RaftSnapshot');
    // Other findings explain why an archive that does not restore cannot be tested.
    const [stuck] = snapshots.filter((snapshot) => isStuck(snapshot, snapshots) && isSound(snapshot)).sort(newestFirst);
    if (stuck === undefined) return undefined;
    const { metadata, spec, status } = stuck;
    const isTest = status?.verification?.running?.mode === 'Restore';
    return {
      title: isTest ? 'A restore test cannot run' : 'A backup cannot be verified',
      message: `RaftSnapshot "${metadata.name}" still counts as good. Cause: ${status?.verification?.running?.failure?.message}. After you have fixed that, try again`,
      command: pluginCommand('verify', namedAs(cluster), `${metadata.name}${isTest ? '' : ' --mode Checksum'}`),
      about: nameWithKind(stuck),
      follows: [`store/${spec.storeName}`],
    };
  },
});

function isStuck({ status }: RaftSnapshot, all: readonly RaftSnapshot[]): boolean {
  const failure = status?.verification?.running?.failure;
  if (!failure?.needsYou) return false;
  // A checksum does not show that restore tests work again.
  const modes = ['Restore', status?.verification?.running?.mode];
  return !all.some((other) => {
    const { mode, time = '' } = other.status?.verification ?? {};
    return time > failure.time && modes.includes(mode);
  });
}

/** Whether a finding comes from `findStuckVerification`. */
export const isVerificationTrouble = ({ id, about }: Pick<Finding, 'id' | 'about'>): boolean =>
  id === policyFails.id && about?.startsWith('RaftSnapshot/') === true;

export const changesNotArchived = defineTrouble({
  id: 'ChangesNotArchived',
  weight: { ...NEEDS_YOU, check: 'data' },
  manual: '[Changes](../back-up/changes.md) are not archived.',
  /** A pod is replaced within seconds. The snapshot that a policy takes for its changes may need minutes. */
  find(cluster: AnyCluster, policy: Policy, patience: Patience) {
    const problem = findChangesProblem(policy);
    if (problem === undefined || !cluster.status?.formed) return undefined;
    const { reason, message, lastTransitionTime } = problem;
    // A restore or a recovery shuts the Job out like each client, and the Job needs a moment to return.
    const available = reason === 'ClusterAway' ? findCondition(cluster.status.conditions, 'Available') : undefined;
    if (available?.reason === 'Restoring') return undefined;
    const limitMs = reason === 'NeedsSnapshot' ? limitsMs.step : limitsMs.settling;
    if (!patience.hasRunOut(limitMs, lastTransitionTime, available?.lastTransitionTime)) return undefined;
    const isOfStore =
      ['StoreAway', 'StoreNotReady'].includes(reason) && policy.kind === 'RaftSnapshotPolicy' && waitsForStore(policy);
    const about = nameWithKind(policy);
    return {
      title: `Changes are not archived: ${spelledOut(reason).toLowerCase()}`,
      message,
      command: adviseOnChanges(reason, cluster, policy),
      ...(isOfStore && {
        ...blameStore(policy, policy.spec.storeName),
        brief: { cause: `store/${policy.spec.storeName}`, message: 'the store takes no snapshots either' },
      }),
      about,
      tells: findPolicyProblem(policy) ? [] : [`problem/${about}`],
      // Such a policy takes no snapshots either.
      follows: [`policy/${about}`, ...(reason === 'StoreNotFound' ? ['backups' as const] : [])],
    };
  },
});

function adviseOnChanges(reason: string, cluster: AnyCluster, policy: Policy): string {
  if (reason === 'NeedsSnapshot') return pluginCommand('snapshots', namedAs(cluster));
  if (['StoreAway', 'ClusterAway', 'Behind', 'PodNotAnswering'].includes(reason))
    return pluginCommand('logs', namedAs(cluster));
  return kubectlCommand('describe', policy.kind, namedAs(policy));
}

export const policyRemark = defineFinding({
  id: 'PolicyRemark',
  weight: { ...NOTE, place: 'backups', followsOutage: true },
  manual: 'A policy has a problem that may end by itself.',
  find(policy: Policy) {
    const { name, problem } = policyRow(policy);
    // The figure of what is at risk says this.
    if ((findPolicyProblem(policy) ?? findChangesProblem(policy))?.reason === 'NeedsSnapshot') return undefined;
    const store: Cause[] =
      policy.kind === 'RaftSnapshotPolicy' && waitsForStore(policy) ? [`store/${policy.spec.storeName}`] : [];
    const failure: Cause[] = findPolicyProblem(policy)?.reason === 'RunsFail' ? [`failure/${name}`] : [];
    const follows: Cause[] = [`problem/${nameWithKind(policy)}`, ...store];
    return problem ? { title: name, message: problem, tells: [...store, ...failure], follows } : undefined;
  },
});

export const burstSchedule = defineFinding({
  id: 'BurstSchedule',
  weight: NOTE,
  manual: 'A schedule such as `* 3 * * *` runs every minute of some hours.',
  /** `* 3 * * *` is easily taken for once a night. Retention by count then keeps only minutes of the last night. */
  find(policy: Policy) {
    const [minute, ...rest] = policy.spec.schedule.trim().split(/\s+/);
    const isBurst = minute === '*' && rest.some((field) => field !== '*' && field !== '?');
    if (!isBurst) return undefined;
    return {
      title: `Policy ${declaredNameOf(policy)} runs every minute`,
      message: `spec.schedule has * for the minute, so it runs 60 times in each of its hours. For one run, write "0 ${rest.join(' ')}"`,
    };
  },
});
