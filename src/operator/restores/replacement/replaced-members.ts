/**
 * The operator's calls to the members of a cluster whose data are replaced: it keeps clients out, reads hashes of the
 * data, and lets clients in again. Which of these is due, the status of the RaftRestore or RaftRecovery says. The calls
 * run beside the reconciles.
 */

import type { RaftCluster } from '../../../api/cluster.ts';
import {
  type AlarmVerdict,
  leaseLimitOf,
  parseAlarmVerdict,
  type RestoreRules,
  raisedIndex,
} from '../../../base/lineage.ts';
import { HOUR_MS, MINUTE_MS } from '../../../base/time-units.ts';
import {
  type Endpoint,
  type Engine,
  keepsClientsOut,
  knowsLeader,
  type MemberStatus,
} from '../../../engines/engine.ts';
import type { Pod } from '../../../kube/kinds.ts';
import type { Key, Live } from '../../../kube/objects.ts';
import { isPrepared } from '../../clusters/managed/members/cluster-members.ts';
import { awaitsKubelet } from '../../clusters/managed/members/quorum.ts';
import type { Dependencies } from '../../resources/dependencies.ts';
import { lineageOn } from '../../resources/labels.ts';
import { isOnSilentNode } from '../../resources/pods/dead-node.ts';
import { findOwn, obstacleOf, podReady, volumeReportOf } from '../../resources/pods/pods.ts';
import { MORE_HEAP } from '../../resources/pods/sizing.ts';
import { admitClients } from '../../resources/replacement/admit-clients.ts';
import { isHeapFull } from '../../resources/space/space.ts';
import { messageOf } from '../../runtime/event-words.ts';
import { type PollAnswer, Polls } from '../../runtime/polls.ts';
import { type DataHashes, needsWholeRead } from './compare-data.ts';

/** Clients wait all the while, so the members are asked often. */
const LOOK_MS = 200;
export const CALL_TIMEOUT_MS = 5_000;
/** A kubelet reports the end of a container within seconds. */
const SILENT_MS = 30_000;
/** An overloaded kubelet gets this long. */
const SLOW_NODE_MS = 2 * MINUTE_MS;
/** A hash that is cut off starts over, and would never end. Keepalive notices a member that hangs much sooner. */
export const WHOLE_READ_MS = HOUR_MS;

/** Why members have refused a request. */
export interface CallFailure {
  /** The code of the engine's error. */
  readonly code?: string;
  readonly error?: string;
}

/** A member of a cluster whose data are replaced, as its pod and its last answer say. */
export interface ReplacedMember {
  readonly name: string;
  /** Which data its pod holds (lineage.ts). */
  readonly lineage: number;
  /** Why its pod does not start. */
  readonly obstacle?: string | undefined;
  readonly alarmVerdict?: AlarmVerdict | undefined;
  /** It has failed at its start, and again at the next. */
  readonly hasCrashed?: boolean;
  readonly node?: string | undefined;
  /** It does not answer, and Kubernetes has found that its node does not either. */
  readonly isSilent?: boolean;
  /** What its pod should have done long ago, and how long ago. Its node may be dead, or only slow. */
  readonly overdue?: { readonly what: 'end' | 'answer'; readonly ms: number } | undefined;
  /** Its init containers have ended, so it needs the store no more. */
  readonly isPrepared?: boolean;
  /** How many keys it deleted with their leases when it began. Absent until it has told that. */
  readonly endedKeys?: number | undefined;
  /** Kubernetes finds its pod ready, which it does not while clients are kept out. */
  readonly isReady?: boolean;
  /** Absent while it does not answer. */
  readonly status?: Pick<MemberStatus, 'memberId' | 'revision'> & {
    readonly clusterId?: string;
    readonly index?: number;
    /** It has applied that clients are kept out, and so all that they wrote before. */
    readonly isShut: boolean;
    /** How many members vote, as it knows. */
    readonly voters: number;
    /** How many members there are, with those that do not vote. */
    readonly listed: number;
    /** It is part of a majority. */
    readonly hasLeader: boolean;
    /** The cluster refuses writes for lack of space. */
    readonly isFull?: boolean;
    /** Its keys and their versions fill its heap, so a higher quota would not help. */
    readonly lacksHeap?: boolean;
  };
  /** The hashes of its data at the revision that matters now, or why there is none. */
  readonly data?: CallFailure & DataHashes;
}

/** What the members say while their data are replaced, and how the operator's calls to them ended. */
export interface ReplacedMembers {
  readonly members: readonly ReplacedMember[];
  /** Why clients could not be kept out, or let in again, so far. */
  readonly shutCall?: CallFailure;
  /** Whether authentication is on. Asked while clients are being kept out. */
  readonly usersOn?: boolean | undefined;
  /** That question has no answer yet. */
  readonly isAskingUsers?: boolean;
  /** For how long this operator has asked the members in the present step. */
  readonly pollingMs: number;
  /** Clients are let in, and a write has gone through. */
  readonly takesWrites: boolean;
}

type Look = NonNullable<ReplacedMember['status']>;

/** What the members are asked, and told to do, in the present step. */
export interface Questions {
  /** Another text in each step. */
  readonly step: string;
  /** The revision at which their data are compared. Absent: they are not. */
  readonly revision?: number | undefined;
  /** Members whose data are of another lineage do not count. Absent: all do. */
  readonly lineage?: number | undefined;
  /** What is known of the data that they must have. */
  readonly expected?: DataHashes;
  /** Whether their data are read whole in any case. Then they are not asked for a hash. */
  readonly isWhole?: boolean;
  /** Whether their lineage ends leases. They are then asked how many keys that has deleted. */
  readonly endsLeases?: boolean;
  /** Whether clients are kept out, or let in again. */
  readonly move?: 'Shutting' | 'Opening' | undefined;
}

export interface ReplacedMembersPolls {
  /** Continues to ask, and returns the answers so far. Undefined: there is nothing to ask. */
  poll(
    key: Key,
    questions: Questions | undefined,
    target: Live<RaftCluster>,
    pods: readonly Live<Pod>[],
  ): ReplacedMembers;
  /** For how long this operator has asked in the step of these questions. */
  pollingMs(key: Key, questions: Questions | undefined): number;
  forget(key: Key): void;
  close(): void;
}

export function replacedMembers(deps: Dependencies, wake: (key: Key) => void): ReplacedMembersPolls {
  const createPolls = <T>(everyMs: number | undefined, timeoutMs: number) =>
    new Polls<T>({
      clock: deps.clock,
      everyMs: ({ failures }) => (failures > 0 ? LOOK_MS : everyMs),
      timeoutMs,
      concurrency: 32,
      wake,
    });
  const statusPolls = createPolls<Look>(LOOK_MS, CALL_TIMEOUT_MS);
  // The data at one revision never change, and clients stay kept out or let in: one answer is enough.
  const hashes = createPolls<number>(undefined, WHOLE_READ_MS);
  const shutCalls = createPolls<true>(undefined, CALL_TIMEOUT_MS);
  const fingerprints = createPolls<string>(undefined, WHOLE_READ_MS);
  const endedKeys = createPolls<number>(undefined, CALL_TIMEOUT_MS);
  const usersOn = createPolls<boolean>(undefined, CALL_TIMEOUT_MS);
  const all = [statusPolls, hashes, fingerprints, shutCalls, endedKeys, usersOn];
  /** Since when the members are asked in the present step. */
  const steps = new Map<Key, { readonly step: string; readonly at: number }>();
  const pollingMs = (key: Key, questions: Questions | undefined) => {
    const begun = steps.get(key);
    return begun && begun.step === questions?.step ? deps.clock.monotonic() - begun.at : 0;
  };
  const forget = (key: Key) => {
    for (const each of all) each.ask(key, []);
    steps.delete(key);
  };

  return {
    poll(key, questions, target, pods) {
      if (questions === undefined) {
        forget(key);
        return { members: [], pollingMs: 0, takesWrites: false };
      }
      const { step, lineage, revision, expected = {}, isWhole = false, move } = questions;
      if (steps.get(key)?.step !== step) steps.set(key, { step, at: deps.clock.monotonic() });
      const engine = deps.engine(target.spec.engine.type);
      const reached = reachMembers(deps, target, pods);
      // Members of an earlier lineage may still run, and be a majority of theirs. They must stay shut.
      const present = reached.filter(({ pod }) => lineage === undefined || lineageOn(pod.metadata) === lineage);
      const endpoints = present.map(({ endpoint }) => endpoint);
      const askUsers = (signal: AbortSignal) => engine.users!.areOn(endpoints, { signal, timeoutMs: CALL_TIMEOUT_MS });
      const asksUsers = move === 'Shutting' && engine.users !== undefined;
      usersOn.ask(key, asksUsers ? [{ id: move, of: step, ask: askUsers }] : []);
      endedKeys.ask(
        key,
        (questions.endsLeases ? present : []).map(({ id, of, endpoint, pod }) => ({
          id,
          // A question keeps the pod as it was, and an etcd's answer is in the pod.
          of: `${of} ${isPrepared(pod)}`,
          ask: (signal) => readEndedKeys(engine, endpoint, pod, signal),
        })),
      );
      shutCalls.ask(
        key,
        move ? [{ id: move, of: move, ask: (signal) => shutOrOpen(deps, target, endpoints, move, signal) }] : [],
      );
      const shutCall = move && shutCalls.answers(key).get(move);
      // Clients wait from the moment when they are kept out, so the members are then asked at once.
      const again = String(shutCall?.value);
      statusPolls.ask(
        key,
        reached.map(({ id, of, endpoint }) => ({ id, of, again, ask: (signal) => look(engine, endpoint, signal) })),
      );
      const compares = revision === undefined ? [] : present;
      // A hash could stop the writes of an etcd for a minute, so it waits until there are none.
      const mustBeShut = move === 'Shutting' && target.spec.engine.type === 'Etcd';
      const awaitQuiet = (endpoint: Endpoint, signal: AbortSignal) => awaitAnswer(engine, endpoint, signal, mustBeShut);
      hashes.ask(
        key,
        (isWhole ? [] : compares).map(({ id, of, endpoint }) => ({
          id,
          of: `${of} ${revision}`,
          ask: async (signal) =>
            (await engine.recordsHash(endpoint, revision!, await awaitQuiet(endpoint, signal))).hash,
        })),
      );
      const known = [...hashes.answers(key).values()].map(({ value }) => value);
      fingerprints.ask(
        key,
        (isWhole || needsWholeRead(known, expected) ? compares : []).map(({ id, of, endpoint }) => ({
          id,
          of: `${of} ${revision}`,
          ask: async (signal) =>
            (await engine.fingerprint(endpoint, revision, await awaitQuiet(endpoint, signal))).hash,
        })),
      );
      const [now, monotonic] = [new Date(deps.clock.now()), deps.clock.monotonic()];
      // If none answers, it may be the operator that is cut off.
      const isReaching = [...statusPolls.answers(key).values()].some(({ value, failures }) => value && failures === 0);
      const areOn = usersOn.answer(key, 'Shutting')?.value;
      return {
        members: pods.map((pod) => {
          const { name } = pod.metadata;
          const answer = statusPolls.answer(key, name);
          const isAnswering = answer?.value !== undefined && answer.failures === 0;
          const silentMs = answer?.value && answer.failingSince !== undefined ? monotonic - answer.failingSince : 0;
          return {
            ...describePod(pod),
            isSilent: !isAnswering && isOnSilentNode(pod),
            overdue: findOverdue(pod, isReaching ? silentMs : 0, now),
            endedKeys: endedKeys.answer(key, name)?.value,
            ...(isAnswering && { status: answer.value }),
            ...describeData(hashes.answer(key, name), fingerprints.answer(key, name)?.value),
          };
        }),
        usersOn: areOn,
        isAskingUsers: asksUsers && areOn === undefined,
        ...(shutCall && { shutCall: readCallFailure(shutCall) }),
        pollingMs: pollingMs(key, questions),
        takesWrites: move === 'Opening' && shutCall?.value === true,
      };
    },
    pollingMs,
    forget,
    close() {
      for (const each of all) each.close();
    },
  };
}

/** The members that have an address. With `of` in a question, its answer does not count for the member's next pod. */
export function reachMembers({ certificates }: Dependencies, cluster: Live<RaftCluster>, pods: readonly Live<Pod>[]) {
  return pods.flatMap((pod) => {
    const endpoint = certificates.endpoint(cluster, pod);
    return endpoint ? [{ id: pod.metadata.name, of: `${pod.metadata.uid} ${endpoint.url}`, endpoint, pod }] : [];
  });
}

function describePod(pod: Live<Pod>): ReplacedMember {
  const obstacle = obstacleOf(pod);
  return {
    name: pod.metadata.name,
    lineage: lineageOn(pod.metadata),
    node: pod.spec.nodeName,
    obstacle,
    alarmVerdict: parseAlarmVerdict(obstacle),
    hasCrashed: hasCrashed(pod),
    isPrepared: isPrepared(pod),
    isReady: podReady(pod),
  };
}

function describeData(hash: PollAnswer<number> | undefined, content: string | undefined): Pick<ReplacedMember, 'data'> {
  if (!hash && !content) return {};
  const value = hash?.value === undefined ? {} : { hash: hash.value };
  return { data: { ...readCallFailure(hash), ...value, ...(content && { content }) } };
}

/**
 * Kubernetes marks only pods that were ready, and members are not while clients are kept out. So a dead node often
 * looks like a slow one: its kubelet does not remove a pod, or reports a member as running long after its last answer.
 */
function findOverdue(pod: Live<Pod>, silentMs: number, now: Date): ReplacedMember['overdue'] {
  if (awaitsKubelet(pod, now)) return { what: 'end', ms: now.getTime() - Date.parse(pod.metadata.deletionTimestamp!) };
  const { restartCount = 0, state } = findOwn(pod.status?.containerStatuses) ?? {};
  return restartCount === 0 && state?.running && silentMs >= SILENT_MS ? { what: 'answer', ms: silentMs } : undefined;
}

/** A single member is waited for until the step's deadline, since its way back needs the same kubelet. */
export const isGivenUp = ({ isSilent, overdue }: ReplacedMember, names: readonly string[]): boolean =>
  isSilent || (names.length > 1 && (overdue?.ms ?? 0) >= SLOW_NODE_MS);

/** An etcd's init container has left the number in its last message. */
export async function readEndedKeys(
  engine: Engine,
  endpoint: Endpoint,
  pod: Live<Pod>,
  signal: AbortSignal,
): Promise<number> {
  const report = engine.volume
    ? await engine.volume(endpoint, { signal, timeoutMs: CALL_TIMEOUT_MS })
    : volumeReportOf(pod);
  if (!engine.volume && !isPrepared(pod)) throw new Error(`${pod.metadata.name} has not made its data yet`);
  return report?.endedKeys ?? 0;
}

/**
 * Deleting the keys of the leases that end takes one revision, which is no write of a client. In doubt there is one.
 */
export const countOwnRevisions = ({ endedKeys }: ReplacedMember, lineage: RestoreRules | undefined): number =>
  leaseLimitOf(lineage) === undefined || endedKeys === 0 ? 0 : 1;

function hasCrashed({ status }: Live<Pod>): boolean {
  const { initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  return [...initContainerStatuses, ...containerStatuses].some(
    ({ restartCount = 0, state }) => restartCount > 0 && state?.waiting?.reason === 'CrashLoopBackOff',
  );
}

/** Only the fields that matter here: the others change every time, and would wake the controller for nothing. */
async function look(engine: Engine, endpoint: Endpoint, signal: AbortSignal): Promise<Look> {
  const status = await engine.status(endpoint, { signal, timeoutMs: CALL_TIMEOUT_MS });
  const { memberId, clusterId, index, revision, isLearner, alarms, members } = status;
  return {
    memberId,
    clusterId,
    index,
    revision,
    isShut: !isLearner && keepsClientsOut(status),
    voters: members.filter((member) => !member.isLearner).length,
    listed: members.length,
    hasLeader: knowsLeader(status),
    isFull: alarms.some(({ type }) => type === 'NoSpace'),
    ...(isHeapFull(status) && { lacksHeap: true }),
  };
}

/**
 * Rejects unless the member answers, and gives the options for reading its data. A status has a connection of its own.
 * Once gRPC has found a port closed a few times, it waits a second before it tries again, and clients would wait with
 * it.
 */
async function awaitAnswer(engine: Engine, endpoint: Endpoint, signal: AbortSignal, mustBeShut: boolean) {
  const status = await engine.status(endpoint, { signal, timeoutMs: CALL_TIMEOUT_MS });
  if (mustBeShut && !keepsClientsOut(status)) throw new Error('it still takes writes');
  return { signal, timeoutMs: WHOLE_READ_MS };
}

/** Clients are let in only if the cluster then takes writes: so the operator tries one. */
async function shutOrOpen(
  deps: Dependencies,
  target: Live<RaftCluster>,
  endpoints: readonly Endpoint[],
  move: 'Shutting' | 'Opening',
  signal: AbortSignal,
): Promise<true> {
  const options = { signal, timeoutMs: CALL_TIMEOUT_MS };
  const engine = deps.engine(target.spec.engine.type);
  if (move === 'Shutting') await engine.shut(endpoints, options);
  else {
    await admitClients(deps, target, endpoints, options);
    await engine.proveWrite(endpoints, options);
  }
  return true;
}

export function readCallFailure(answer: PollAnswer<unknown> | undefined): CallFailure {
  const { error, failures = 0 } = answer ?? {};
  if (failures === 0) return {};
  const code = (error as { code?: unknown } | undefined)?.code;
  return { code: typeof code === 'string' ? code : undefined, error: messageOf(error) };
}

/**
 * Whether clients are let in, and their writes are refused for lack of space. No time cures that, and the cure needs
 * the cluster's lock.
 */
export const isFull = ({ members }: ReplacedMembers): boolean =>
  members.some(({ status }) => status?.isFull && status.hasLeader && !status.isShut);

/** The advice if members answer, but take no writes. Undefined if their answers show no cause. */
export function findCure(replaced: ReplacedMembers | undefined, cluster: string): string | undefined {
  const limit = replaced?.members.some(({ status }) => status?.lacksHeap) ? MORE_HEAP : 'spec.engine.quotaBytes';
  if (replaced && isFull(replaced))
    return `Raise ${limit}, or delete keys. Then create a RaftCompaction with spec: {clusterName: ${cluster}}, which ends the alarm`;
  return replaced?.shutCall?.code === 'ENGINE_BUSY' ? 'The operator keeps trying' : undefined;
}

/** Where new data begin. `logs`: how far the logs before them are known to reach. */
export function beginningAt(revision: number, logs: readonly ({ index?: number } | undefined)[], now: Date) {
  const seen = logs.flatMap((log) => log?.index ?? []);
  return { revision, index: raisedIndex(revision, seen.length === 0 ? undefined : Math.max(...seen), now.getTime()) };
}
