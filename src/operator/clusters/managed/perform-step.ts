/**
 * Performs a step. The plan may come from an outdated view, so the members and their linearizable list are asked again
 * right before the change. What is done already is left alone: a step can be tried any number of times.
 */

import type { RaftCluster } from '../../../api/cluster.ts';
import { raftCluster, raftSnapshot } from '../../../api/kinds.ts';
import type { RaftSnapshot } from '../../../api/snapshot.ts';
import { pause } from '../../../base/clock.ts';
import { EngineError } from '../../../base/engine-error.ts';
import { type CallOptions, keepsClientsOut, NEAR_ENTRIES, quorumOf } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import type { EventInput } from '../../../kube/contract.ts';
import { isAlreadyExists, isConflict, isNotFound } from '../../../kube/errors.ts';
import {
  type PersistentVolumeClaim,
  persistentVolumeClaims,
  pods,
  services,
  statefulSets,
} from '../../../kube/kinds.ts';
import { type Key, keyBeside, keyOf, type Live, type ObjectRef, refOf } from '../../../kube/objects.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { GROWN, isFromVelero, isMember, LINEAGE, lineageOn, MEMBER } from '../../resources/labels.ts';
import { clusterNames, diskOf, identityOf, ordinalOf } from '../../resources/names.ts';
import { endsOf, podReady } from '../../resources/pods/pods.ts';
import { admitClients } from '../../resources/replacement/admit-clients.ts';
import { messageOf, note } from '../../runtime/event-words.ts';
import type { EndPods } from './cluster-plan.ts';
import type { ClusterStep, Newcomer } from './cluster-step.ts';
import { evictMember } from './evict-member.ts';
import {
  ASK_TIMEOUT_MS,
  askMembers,
  CHANGE_TIMEOUT_MS,
  type LiveMembers,
  type Postponed,
} from './members/ask-members.ts';
import { leadsAlone } from './members/cluster-members.ts';
import { type MemberOnDisk, markFor, readMemberOnDisk, strangersIn, strangerWords } from './members/listed-members.ts';
import { readEndOfRemoved } from './members/removed-data.ts';
import { formatGrowth, isDueToGo, isExtraDisk, RENEWAL_MESSAGE } from './objects/disks.ts';

/** `already`: there was nothing left to do. */
export type StepOutcome = 'done' | 'already' | Postponed;

/** The share of the leader's log that a learner must have before it gets a vote. The same as etcd's. */
const CAUGHT_UP = 0.9;

/** Takes the step and records its event. */
export async function performStep(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  step: ClusterStep,
  signal: AbortSignal,
): Promise<StepOutcome> {
  const outcome = await take(deps, cluster, step, signal);
  const event = outcome === 'done' ? stepEvent(step) : undefined;
  if (event) deps.events.record(cluster, event);
  return outcome;
}

async function take(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  step: ClusterStep,
  signal: AbortSignal,
): Promise<StepOutcome> {
  const { namespace = '' } = refOf(keyOf(cluster));
  switch (step.kind) {
    case 'replaceMember':
      return whenPossible(() => replace(deps, cluster, step, signal));
    case 'createSnapshot':
      try {
        deps.views.snapshots.wrote(await deps.client.create(raftSnapshot, step.snapshot as unknown as RaftSnapshot));
      } catch (error) {
        // The name follows from the purpose: it is the same snapshot.
        if (!isAlreadyExists(error)) throw error;
        return 'already';
      }
      return 'done';
    case 'growDisk': {
      const { disk: name, uid, resourceVersion, size } = step;
      const metadata = { uid, resourceVersion, annotations: { [GROWN]: formatGrowth(cluster, size) } };
      const patch = {
        metadata,
        spec: { resources: { requests: { storage: size } } } satisfies PersistentVolumeClaim['spec'],
      };
      return whenPossible(async () => {
        await deps.client.patch(persistentVolumeClaims, { namespace, name }, patch, { signal });
        return 'done';
      });
    }
    case 'renewStatefulSet': {
      const ref = { namespace, name: clusterNames(cluster.metadata.name).statefulSet };
      const preconditions = { uid: step.uid };
      await deps.client.delete(statefulSets, ref, { propagationPolicy: 'Orphan', preconditions, signal });
      deps.views.statefulSets.gone(keyOf(ref));
      return 'done';
    }
    case 'letClientsIn':
    case 'disarm':
    case 'addMember':
    case 'wakeLearner':
    case 'promoteMember':
    case 'removeMember':
    case 'moveLeader':
    case 'downgrade':
    case 'renewDisk':
      return whenPossible(async () => {
        const live = await askMembers(deps, cluster, signal);
        if ('waitsFor' in live) return live;
        return change(deps, cluster, live, step, signal);
      });
  }
}

/**
 * Checks that the member list has no ordinal of `size` or above. Only then may the pods of these ordinals go, perhaps
 * with their disks.
 */
export function proveSize(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  size: number,
  signal: AbortSignal,
): Promise<StepOutcome> {
  return whenPossible(async () => {
    const live = await askMembers(deps, cluster, signal);
    if ('waitsFor' in live) return live;
    const above = live.list.map((member) => identityOf(cluster, member)).filter((name) => (name?.ordinal ?? 0) >= size);
    return above.length === 0
      ? 'done'
      : { waitsFor: `${above.map((member) => member?.name).join(', ')} is still a member` };
  });
}

async function whenPossible(work: () => Promise<StepOutcome>): Promise<StepOutcome> {
  try {
    return await work();
  } catch (error) {
    // If members refuse something, or cannot do it, the operator has not failed. A conflict means that its view was
    // outdated.
    if (error instanceof EngineError || isConflict(error)) return { waitsFor: messageOf(error) };
    throw error;
  }
}

/**
 * Replaces a member. One that serves is replaced only if, right now, another one leads and all other voters keep up
 * with it.
 */
async function replace(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  { pod, uid, mayLead, hasOldTrust }: Extract<ClusterStep, { kind: 'replaceMember' }>,
  signal: AbortSignal,
): Promise<StepOutcome> {
  const alone = (cluster.status?.size ?? cluster.spec.replicas) === 1 || !cluster.status?.formed;
  if (mayLead && !alone && !hasOldTrust) {
    const serves = await mayServe(deps, cluster, pod, signal);
    if (serves !== undefined) return { waitsFor: serves };
  }
  if (!mayLead) {
    const live = await askMembers(deps, cluster, signal);
    if ('waitsFor' in live) return live;
    const { leader, list } = live;
    if (leader.name === pod) return { waitsFor: `${pod} is the leader now` };
    const voters = list.filter(({ isLearner }) => !isLearner);
    const strangers = strangersIn(cluster, voters);
    const others = voters.filter((member) => !strangers.includes(member) && identityOf(cluster, member)?.name !== pod);
    for (const { id, name } of others) {
      if (!serving(live, id)) return { waitsFor: `${name} does not answer` };
      if (!keepsUp(live, id)) return { waitsFor: `${name} has fallen behind` };
    }
    if (strangers.length > 0 && others.length < quorumOf(voters.length))
      return { waitsFor: strangers.map(strangerWords).join('; ') };
    const eviction = await evictMember(deps, cluster, { name: pod, uid }, signal);
    if (eviction !== 'delete') return eviction;
  }
  await deletePod(deps, { namespace: cluster.metadata.namespace ?? '', name: pod }, uid, signal);
  return 'done';
}

/**
 * Why a member that did not serve when the plan was made may serve by now. To replace it could then cost the quorum.
 */
async function mayServe(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const pod = deps.views.pods.get(keyOf({ namespace: cluster.metadata.namespace ?? '', name }));
  const endpoint = pod && deps.certificates.endpoint(cluster, pod);
  if (!pod || !endpoint)
    return pod && podReady(pod) ? `the pod of ${name} is ready, but the operator cannot ask it` : undefined;
  try {
    const options = { signal, timeoutMs: ASK_TIMEOUT_MS };
    const { leaderId, memberId, members } = await deps.engine(cluster.spec.engine.type).status(endpoint, options);
    // No other member could take over from it.
    const isOnlyVoter = members.length > 1 && members.every(({ id, isLearner }) => isLearner !== (id === memberId));
    return leaderId === undefined || isOnlyVoter ? undefined : `${name} answers now, and knows a leader`;
  } catch (error) {
    if (!(error instanceof EngineError)) throw error;
    if (error.code === 'ENGINE_FORBIDDEN') return `${name} answers, but rejects the operator: ${error.message}`;
    return podReady(pod) ? `the pod of ${name} is ready, but the operator gets no answer: ${error.message}` : undefined;
  }
}

type Change = Extract<
  ClusterStep,
  {
    kind:
      | 'letClientsIn'
      | 'disarm'
      | 'addMember'
      | 'wakeLearner'
      | 'promoteMember'
      | 'removeMember'
      | 'moveLeader'
      | 'downgrade'
      | 'renewDisk';
  }
>;

// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: older than the limit. Split it when you change it.
async function change(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  live: LiveMembers,
  step: Change,
  signal: AbortSignal,
): Promise<StepOutcome> {
  const { engine, leader, endpoints, list } = live;
  const options = { signal, timeoutMs: CHANGE_TIMEOUT_MS };
  // If the next member is refused, the reason is found and reported when it is its turn.
  const tryAdd = (next: Newcomer) => whenPossible(() => add(deps, cluster, live, next, signal));
  switch (step.kind) {
    case 'addMember': {
      const added = await add(deps, cluster, live, step, signal);
      if (step.next) await tryAdd(step.next);
      return added;
    }
    case 'wakeLearner':
      await engine.proveWrite(endpoints, options);
      return { waitsFor: `${step.member} does not answer` };
    case 'promoteMember': {
      const learner = list.find(({ id }) => id === step.id);
      if (!learner?.isLearner) return 'already';
      const { status } = live.present.find((present) => present.status.memberId === step.id) ?? {};
      if (!status) return { waitsFor: `${step.member} does not answer` };
      if (status.index < CAUGHT_UP * leader.status.index) return { waitsFor: `${step.member} has not caught up yet` };
      if (step.next) await tryAdd(step.next);
      await keepDisk(deps, cluster, step, leader.status.clusterId, signal);
      await engine.promoteMember(endpoints, step.id, options);
      return 'done';
    }
    case 'removeMember': {
      const leaves = list.find(({ id }) => id === step.id);
      if (!leaves) return 'already';
      if (identityOf(cluster, leaves)?.name !== step.member)
        return { waitsFor: `member ${step.id} is not ${step.member}` };
      if (leader.status.memberId === step.id) return { waitsFor: `${step.member} is the leader now` };
      const stays = list.filter((member) => !member.isLearner && member.id !== step.id);
      const here = stays.filter(({ id }) => serving(live, id));
      if (!leaves.isLearner && here.length < quorumOf(stays.length))
        return { waitsFor: `only ${here.length} of the ${stays.length} members that stay answer` };
      const copies = here.filter(({ id }) => keepsUp(live, id)).length;
      if (copies < (step.minCopies ?? 0)) return { waitsFor: `only ${copies} of the members that stay are up to date` };
      const release = () => releaseDisk(deps, cluster, live, step, signal);
      // A learner has only data that it was sent, even if it never answered. The next member of its name must not start
      // on them.
      if (leaves.isLearner) await release();
      await engine.removeMember(endpoints, step.id, options);
      if (!leaves.isLearner) await release();
      return 'done';
    }
    case 'moveLeader':
      if (leader.name !== step.from) return 'already';
      if (!serving(live, step.toId)) return { waitsFor: `${step.to} does not answer` };
      await engine.moveLeader(leader.endpoint, step.toId, options);
      return 'done';
    case 'letClientsIn':
      if (!keepsClientsOut(leader.status)) return 'already';
      await admitClients(deps, cluster, endpoints, options);
      return 'done';
    case 'disarm': {
      const alarms = leader.status.alarms.filter(({ type }) => type === 'NoSpace');
      for (const alarm of alarms) await engine.disarm(endpoints, alarm, options);
      return alarms.length > 0 ? 'done' : 'already';
    }
    case 'downgrade':
      return downgrade(live, step, options);
    case 'renewDisk':
      return renew(deps, cluster, live, step, signal);
  }
}

/** Members rewrite their data by themselves afterwards. Their status shows it. */
async function downgrade(
  { engine, endpoints, list, present }: LiveMembers,
  { action, to }: Extract<Change, { kind: 'downgrade' }>,
  options: CallOptions,
): Promise<StepOutcome> {
  const away = list.find(({ id }) => !present.some(({ status }) => status.memberId === id));
  if (away) return { waitsFor: away.name === '' ? strangerWords(away) : `${away.name} does not answer` };
  try {
    if (action === 'enable') await engine.downgrade(endpoints, 'validate', to, options);
    await engine.downgrade(endpoints, action, to, options);
    return 'done';
  } catch (error) {
    // It was enabled before: what is left is to wait.
    if (action === 'enable' && error instanceof EngineError && error.code === 'ENGINE_BUSY') return 'already';
    throw error;
  }
}

function serving({ present, leader }: LiveMembers, id: string): boolean {
  return present.some(({ status }) => status.memberId === id && status.leaderId === leader.status.memberId);
}

function keepsUp({ present, leader }: LiveMembers, id: string): boolean {
  const applied = present.find(({ status }) => status.memberId === id)?.status.appliedIndex ?? 0;
  return leader.status.appliedIndex - applied <= NEAR_ENTRIES;
}

async function add(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  { engine, endpoints, list }: LiveMembers,
  { member, peerUrl }: Newcomer,
  signal: AbortSignal,
): Promise<StepOutcome> {
  if (list.some((each) => identityOf(cluster, each)?.name === member)) return 'already';
  const { namespace = '' } = refOf(keyOf(cluster));
  await engine.addMember(endpoints, { peerUrls: [peerUrl], learner: true }, { signal, timeoutMs: CHANGE_TIMEOUT_MS });
  deps.events.record(cluster, newcomerEvent(member));
  // A pod of that name is left from a removed member, and would restart only after a pause. If its disk has to go as
  // well, renewDisk deletes both together.
  const ref = { namespace, name: member };
  const pod = deps.views.pods.get(keyOf(ref));
  const disk = deps.views.disks.get(keyOf({ namespace, name: diskOf(member) }));
  const isOlder = disk !== undefined && lineageOn(disk.metadata) < (cluster.status?.lineage ?? 1);
  if (pod && (isOlder || disk?.metadata.annotations?.[MEMBER] === undefined))
    await deletePod(deps, ref, pod.metadata.uid, signal);
  return 'done';
}

/** Marks the disk of a member that a majority removes: its data are no longer needed. */
async function releaseDisk(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  { leader, present, list }: LiveMembers,
  { member, id }: Extract<Change, { kind: 'removeMember' }>,
  signal: AbortSignal,
): Promise<void> {
  const { namespace = '' } = refOf(keyOf(cluster));
  const ref = { namespace, name: diskOf(member) };
  const disk = deps.views.disks.get(keyOf(ref));
  if (!disk) return;
  const isOlder = lineageOn(disk.metadata) < (cluster.status?.lineage ?? 1);
  const onDisk = isOlder ? undefined : readMemberOnDisk(disk);
  if (onDisk && (onDisk.memberId !== id || onDisk.as !== 'in')) return;
  const isLearner = list.some((listed) => listed.id === id && listed.isLearner);
  const verdicts = readVerdicts(deps, cluster, member, isLearner);
  const endsOnItsData = verdicts.includes('removed') || verdicts.includes('corrupt');
  const hasOwnData = present.some(({ status }) => status.memberId === id) || endsOnItsData;
  const isDue = isDueToGo(cluster, undefined, disk, deps.clock.now());
  const isGivenUp = (isExtraDisk(disk) || isDue) && cluster.status?.keptAside?.length === 0;
  // The next member can put older data aside. They may exist nowhere else, so the disk goes only if that member could
  // not start on it.
  if (isOlder && !hasOwnData && !isGivenUp) return;
  // The kubelet may restart this pod as the next learner. If the disk went then, that learner would be lost too, and so
  // on for ever.
  const isEmpty = !onDisk && !hasOwnData && verdicts.includes('lost');
  if (isEmpty && !isDue && isLearner) return;
  // The member may have gone on alone, by --force-new-cluster, with writes that the others never had.
  const isAlone = present.some(({ status }) => status.memberId === id && leadsAlone(status, leader.status.memberId));
  const { clusterId } = leader.status;
  await markDisk(deps, cluster, disk, { clusterId, memberId: id, as: isAlone ? 'apart' : 'left' }, signal);
}

function readVerdicts({ views }: Dependencies, cluster: Live<RaftCluster>, member: string, isLearner: boolean) {
  const pod = views.pods.get(keyBeside(cluster, member));
  if (!pod) return [];
  const { crash } = profileOf(cluster.spec.engine.type);
  const verdicts = endsOf(pod).map(({ message }) => crash(message).verdict);
  return isLearner ? [...verdicts, readEndOfRemoved(pod, crash)?.verdict] : verdicts;
}

/**
 * Corrects the mark of a learner that was about to be removed, stays, and now gets a vote: from then on its disk is
 * needed.
 */
async function keepDisk(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  { member, id }: Extract<Change, { kind: 'promoteMember' }>,
  clusterId: string,
  signal: AbortSignal,
): Promise<void> {
  const disk = deps.views.disks.get(keyBeside(cluster, diskOf(member)));
  if (disk && readMemberOnDisk(disk)?.as === 'left')
    await markDisk(deps, cluster, disk, { clusterId, memberId: id, as: 'in' }, signal);
}

async function markDisk(
  { client }: Dependencies,
  { status }: Live<RaftCluster>,
  { metadata: { namespace, name, uid } }: Live<PersistentVolumeClaim>,
  onDisk: MemberOnDisk,
  signal: AbortSignal,
): Promise<void> {
  const lineage = status?.lineage === undefined ? {} : { [LINEAGE]: String(status.lineage) };
  const metadata = { uid, annotations: { [MEMBER]: markFor(onDisk), ...lineage } };
  try {
    await client.patch(persistentVolumeClaims, { namespace, name }, { metadata }, { signal });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

/** Deletes a removed member's disk. All facts are checked again, because nothing else allows the deletion. */
async function renew(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  { present, list, leader }: LiveMembers,
  { member, disk, uid, resourceVersion, clusterId, memberId, pod }: Extract<Change, { kind: 'renewDisk' }>,
  signal: AbortSignal,
): Promise<StepOutcome> {
  const { namespace = '' } = refOf(keyOf(cluster));
  const successor = list.find((each) => identityOf(cluster, each)?.name === member);
  if (leader.status.clusterId !== clusterId) return { waitsFor: `this is cluster ${leader.status.clusterId} now` };
  if (list.some(({ id }) => id === memberId)) return { waitsFor: `${memberId} is still a member` };
  if (!successor?.isLearner || successor.id === memberId)
    return { waitsFor: `${member} has no new member that is a learner` };
  // A learner may have started on the disk just before its deletion. That cannot be taken back, and ends only with the
  // pod.
  const { metadata } = deps.views.disks.get(keyBeside(cluster, disk)) ?? {};
  const isGoing = metadata?.uid === uid && metadata.deletionTimestamp !== undefined;
  if (!isGoing && present.some(({ status }) => status.memberId === successor.id))
    return { waitsFor: `${member} has started already` };
  try {
    const preconditions = { uid, resourceVersion };
    await deps.client.delete(persistentVolumeClaims, { namespace, name: disk }, { preconditions, signal });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  if (pod) await deletePod(deps, { namespace, name: pod.name }, pod.uid, signal);
  return 'done';
}

export async function endPods(
  deps: Dependencies,
  namespace: string,
  { pods, graceSeconds, apartMs }: EndPods,
  signal: AbortSignal,
): Promise<void> {
  await Promise.all(
    pods.map(async ({ name, uid }, at) => {
      if (at * apartMs > 0) await pause(deps.clock, at * apartMs, signal);
      await deletePod(deps, { namespace, name }, uid, signal, graceSeconds);
    }),
  );
}

/**
 * Members' pods have no owner while the operator creates their StatefulSet again. If a user deletes the RaftCluster in
 * that moment, Kubernetes leaves them running. A pod that Velero has restored has no owner either, but its cluster is
 * still to come.
 */
export async function deleteLeftPods(
  { client, views }: Dependencies,
  cluster: Key,
  signal: AbortSignal,
): Promise<void> {
  const { namespace, name } = refOf(cluster);
  const left = views.pods
    .byIndex('cluster', cluster)
    .filter((pod) => isMember(pod) && ordinalOf(name, pod.metadata.name) !== undefined)
    .filter(({ metadata }) => !metadata.ownerReferences?.length && metadata.deletionTimestamp === undefined)
    .filter((object) => !isFromVelero(object));
  if (left.length === 0) return;
  const { peers, statefulSet } = clusterNames(name);
  // A user who wants to keep the members deletes with --cascade=orphan, which leaves their Service.
  const remains = await Promise.all([
    client.find(raftCluster, { namespace, name }, { signal }),
    client.find(services, { namespace, name: peers }, { signal }),
    client.find(statefulSets, { namespace, name: statefulSet }, { signal }),
  ]);
  if (remains.some((object) => object !== undefined)) return;
  for (const { metadata } of left) {
    const preconditions = { uid: metadata.uid, resourceVersion: metadata.resourceVersion };
    await client.delete(pods, { namespace, name: metadata.name }, { preconditions, signal });
  }
}

async function deletePod(
  deps: Dependencies,
  ref: ObjectRef,
  uid: string,
  signal: AbortSignal,
  /** How long the member may take to end. Default: as long as its pod says. */
  gracePeriodSeconds?: number,
): Promise<void> {
  try {
    await deps.client.delete(pods, ref, { preconditions: { uid }, signal, gracePeriodSeconds });
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
}

/** The event for a step that is done. */
function stepEvent(step: ClusterStep): EventInput | undefined {
  switch (step.kind) {
    case 'replaceMember':
      return note(
        'ReplacingMember',
        'ReplaceMember',
        `restarting ${step.pod}${step.why ? `: ${step.why}` : ' to apply new settings'}. Its disk stays`,
      );
    case 'addMember':
      // Each newcomer has an event of its own: it may be added together with the promotion of another member, and be
      // refused by itself.
      return undefined;
    case 'wakeLearner':
      return undefined;
    case 'promoteMember':
      return note('PromotingMember', 'PromoteMember', `${step.member} has caught up, and votes`);
    case 'removeMember':
      return note('RemovingMember', 'RemoveMember', `${step.member} (${step.id}) is removed`);
    case 'moveLeader':
      return note('MovingLeader', 'MoveLeader', `${step.from} hands leadership over to ${step.to}`);
    case 'downgrade':
      return note(
        step.action === 'enable' ? 'DowngradeEnabled' : 'DowngradeCancelled',
        'Downgrade',
        `members ${step.action === 'enable' ? 'are told to' : 'no longer have to'} keep their data in the format of ${step.to}`,
      );
    case 'renewDisk':
      return note('RenewingDisk', 'RenewDisk', `${step.disk} is deleted: member ${step.memberId} was removed`);
    case 'letClientsIn':
      return note(
        'LettingClientsIn',
        'Open',
        'a restore or recovery has ended with clients kept out: they are let in again',
      );
    case 'disarm':
      return note('AlarmEnded', 'Disarm', 'all members have room after the update, so the alarm NoSpace was disarmed');
    case 'createSnapshot':
      return note('TakingSnapshot', 'TakeSnapshot', `RaftSnapshot "${step.snapshot.metadata.name}" is taken first`);
    case 'growDisk':
      return note('GrowingDisk', 'GrowDisk', `${step.disk} grows to ${step.size}`);
    case 'renewStatefulSet':
      return note('RenewingStatefulSet', 'GrowDisk', RENEWAL_MESSAGE);
  }
}

function newcomerEvent(member: string): EventInput {
  return note('AddingMember', 'AddMember', `${member} is added as a learner`);
}
