/** Findings that leave HEALTH as it is. */

import { type AnyCluster, hibernates } from '../../../api/cluster.ts';
import { findCondition, isTrue } from '../../../api/conditions.ts';
import type { RaftSnapshotPolicy } from '../../../api/policy.ts';
import { findAdvice } from '../../resources/conditions/advice.ts';
import { declaredNameOf, LEADER, POLICY } from '../../resources/labels.ts';
import { listOddMembers } from '../../resources/members/odd-members.ts';
import { chooseChanges } from '../changes-row.ts';
import { kubectlCommand, namedAs } from '../cluster-state.ts';
import type { Cause, Finding } from '../finding.ts';
import { describeKeyDrops } from '../key-drop-words.ts';
import { listLostHistories } from '../lost-histories.ts';
import { findCrowdedNode } from '../majority.ts';
import { nameWithKind, type Own, type Related } from '../related.ts';
import {
  findChangesProblem,
  findPolicyProblem,
  outcomeOf,
  type Policy,
  policyRow,
  runRow,
  snapshotRows,
  storeRow,
} from '../rows.ts';
import { waitsForStore } from '../store-troubles.ts';

/** `status` lists this many snapshots. */
export const NEWEST_SNAPSHOTS = 3;

/** `own`: from `selectOwn`. */
export function listNotes(cluster: AnyCluster, own: Own, now: number) {
  const { status } = cluster;
  const taken = own.runs.filter((run) => run.kind === 'RaftSnapshot');
  const archiving = own.policies.filter((policy): policy is RaftSnapshotPolicy => policy.kind === 'RaftSnapshotPolicy');
  const notes: (Finding | false | undefined)[] = [
    hibernates(cluster) && {
      id: 'Hibernated',
      title: 'Hibernated',
      message: `spec.replicas is 0. To wake it, set that to ${status?.size || 'its number of members'}`,
      command: kubectlCommand('edit', cluster.kind, namedAs(cluster)),
    },
    !isTrue(status?.conditions, 'BackedUp') && {
      id: 'NotBackedUpYet',
      title: 'a policy has no snapshot of it yet',
      message: '',
    },
    ...archiving.map((policy) => findKeyDrop(describeKeyDrops(policy, taken))),
    ...listLostHistories(cluster, taken, chooseChanges(archiving, now)?.store).map(
      ({ clusterId, message, command }): Finding => ({
        id: 'LostHistory',
        title: `Lost history ${clusterId}`,
        message,
        command,
      }),
    ),
    ...listOfClients(cluster),
    ...listOfMembers(cluster),
    ...listOfRuns(cluster, own, now),
    ...listOfProgress(cluster),
    ...listOfBackups(own),
    ...own.policies.map(findBurst),
  ];
  return notes.map((note) => note || undefined);
}

function findKeyDrop(drop: ReturnType<typeof describeKeyDrops>): Finding | undefined {
  const [first, ...steps] = drop?.steps ?? [];
  if (drop === undefined || first === undefined) return undefined;
  const message = `${drop.message}. ${first.words}`;
  return { id: 'KeysDropped', title: 'Many keys are gone', message, command: first.command, steps };
}

/** `* 3 * * *` is easily taken for once a night. Retention by count then keeps only minutes of the last night. */
function findBurst(policy: Policy): Finding | false {
  const [minute, ...rest] = policy.spec.schedule.trim().split(/\s+/);
  const isBurst = minute === '*' && rest.some((field) => field !== '*' && field !== '?');
  return (
    isBurst && {
      id: 'BurstSchedule',
      title: `Policy ${declaredNameOf(policy)} runs every minute`,
      message: `spec.schedule has * for the minute, so it runs 60 times in each of its hours. For one run, write "0 ${rest.join(' ')}"`,
    }
  );
}

function listOfClients(cluster: AnyCluster): (Finding | false)[] {
  const { expiringUsers = [] } = cluster.status?.clientCertificates ?? {};
  const { words, steps: [first, ...steps] = [] } = findAdvice(cluster, 'UsersReady');
  const { total = 0, ready = 0 } = cluster.status?.clients ?? {};
  return [
    total > 0 &&
      ready === 0 &&
      !!cluster.status?.formed &&
      !hibernates(cluster) && {
        id: 'NoClientReady',
        title: 'No RaftClient is ready',
        message: 'applications may have no credentials that work',
        command: 'kubectl get raftclients -A',
      },
    expiringUsers.length > 0 && {
      id: 'CertificatesEnd',
      title: 'Client certificates',
      message: `Connected with a certificate that ends within a week, or has ended: ${expiringUsers.join(', ')}. Restart those that do not read renewed files.`,
    },
    first !== undefined && {
      id: 'RootPassword',
      title: "Root's password",
      message: `${words}:`,
      command: first.command,
      steps,
    },
  ];
}

function describeCrowding(cluster: AnyCluster): string | undefined {
  const node = findCrowdedNode(cluster);
  return node && `writes stop if node ${node.name} fails: it has ${node.members.length} members`;
}

function listOfMembers(cluster: AnyCluster): (Finding | false)[] {
  const crowding = describeCrowding(cluster);
  return [
    crowding !== undefined && { id: 'Crowded', title: '', message: crowding },
    ...(cluster.status?.members ?? []).map(
      ({ name, message }): Finding | false =>
        !!message && { id: 'MemberRemark', title: name, message, follows: ['trouble'] },
    ),
  ];
}

function listOfRuns({ status }: AnyCluster, { runs }: Related, now: number): Finding[] {
  return runs
    .filter((run) => outcomeOf(run) === 'Running')
    .map((run) => {
      const { message, stores: [store] = [] } = runRow(run, now);
      const about = nameWithKind(run);
      const brief = store ? { cause: `store/${store}` as const, message: `it waits for store ${store}` } : undefined;
      // The cluster's progress only quotes the restore of its first data.
      const tells: Cause[] = findAdvice({ status }, 'Progressing').about === about ? ['progress'] : [];
      return { id: 'RunOpen', title: about, message, about, tells, follows: [`object/${about}`], brief };
    });
}

/** Nothing is going on, or the state says it already. */
const NO_PROGRESS = ['UpToDate', 'External', 'QuorumLost', 'Restoring'];

function listOfProgress({ metadata, status }: AnyCluster): (Finding | false)[] {
  const { reason = 'UpToDate', message = '' } = findCondition(status?.conditions, 'Progressing') ?? {};
  const leader = metadata.annotations?.[LEADER];
  // Members that do not start are a trouble by then, and no progress.
  const follows: Cause[] = reason === 'StartingMembers' ? ['progress', 'ownTrouble'] : ['progress'];
  return [
    !NO_PROGRESS.includes(reason) &&
      !isTrue(status?.conditions, 'Stalled') && { id: 'Progress', title: '', message, follows },
    leader !== undefined && {
      id: 'LeaderAsked',
      title: '',
      message: `the annotation ${LEADER} asks that ${leader} leads${listOddMembers({ status }).includes(leader) ? ', but its data differ' : ''}`,
    },
  ];
}

function listOfBackups({ runs, policies, stores }: Own): (Finding | false)[] {
  const taken = runs.filter((run) => run.kind === 'RaftSnapshot');
  const ended = snapshotRows(taken)
    .slice(0, NEWEST_SNAPSHOTS)
    .filter(({ outcome }) => outcome !== 'Running');
  const policyOf = (name: string) => taken.find(({ metadata }) => metadata.name === name)?.metadata.labels?.[POLICY];
  return [
    ...policies.map((policy): Finding | false => {
      const { name, problem } = policyRow(policy);
      // The figure of what is at risk says this.
      if ((findPolicyProblem(policy) ?? findChangesProblem(policy))?.reason === 'NeedsSnapshot') return false;
      const store: Cause[] =
        policy.kind === 'RaftSnapshotPolicy' && waitsForStore(policy) ? [`store/${policy.spec.storeName}`] : [];
      const failure: Cause[] = findPolicyProblem(policy)?.reason === 'RunsFail' ? [`failure/${name}`] : [];
      const follows: Cause[] = [`problem/${nameWithKind(policy)}`, ...store];
      return !!problem && { id: 'PolicyRemark', title: name, message: problem, tells: [...store, ...failure], follows };
    }),
    ...stores
      .map(storeRow)
      .map(
        ({ name, problem }): Finding | false =>
          !!problem && { id: 'StoreRemark', title: name, message: problem, follows: [`store/${name}`] },
      ),
    ...ended.map(({ name, message, outcome }, at): Finding | false => {
      const follows: Cause[] = at === 0 && outcome === 'Failed' ? [`failure/${policyOf(name)}`] : [`archive/${name}`];
      return !!message && { id: 'SnapshotRemark', title: name, message, follows };
    }),
  ];
}
