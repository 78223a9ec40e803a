/**
 * Asks members for their status: all of them regularly, independently of the reconciles, and those of one cluster once
 * more right before a step.
 */
import type { RaftCluster } from '../../../../api/cluster.ts';
import { EngineError } from '../../../../base/engine-error.ts';
import type { Endpoint, Engine, Member, MemberStatus } from '../../../../engines/engine.ts';
import type { Pod } from '../../../../kube/kinds.ts';
import { type Key, keyOf, type Live } from '../../../../kube/objects.ts';
import type { Dependencies } from '../../../resources/dependencies.ts';
import { isMember } from '../../../resources/labels.ts';
import { findOwn, podReady } from '../../../resources/pods/pods.ts';
import { guardOf } from '../../../resources/space/quota-guard.ts';
import { findQuota, reportsSpaceAlarm } from '../../../resources/space/space.ts';
import { VersionCounts } from '../../../resources/space/version-counts.ts';
import { messageOf } from '../../../runtime/event-words.ts';
import { type PollAnswer, Polls, type Question } from '../../../runtime/polls.ts';
import type { MemberView, MemberViews } from './cluster-members.ts';

export interface Present {
  readonly name: string;
  readonly endpoint: Endpoint;
  readonly status: MemberStatus;
}

export interface LiveMembers {
  readonly engine: Engine;
  readonly present: readonly Present[];
  readonly leader: Present;
  readonly endpoints: readonly Endpoint[];
  readonly list: readonly Member[];
}

/** The calls to members that do not change the membership. */
type Maintenance = Pick<
  Engine,
  'status' | 'members' | 'compact' | 'countFreed' | 'defragment' | 'disarm' | 'moveLeader'
>;

/** Members that answer right now, and the list that they agree on, for maintenance alone. */
export interface Maintained extends Omit<LiveMembers, 'engine' | 'leader'> {
  readonly engine: Maintenance;
  /** Absent where only the other members can reach it. */
  readonly leader?: Present;
  /** By ID: why a request may reach another member than this one. */
  readonly elusive?: ReadonlyMap<string, string>;
}

/**
 * What a step waits for: the facts differ from what the plan knew, or the cluster refuses it. The operator looks again.
 */
export interface Postponed {
  readonly waitsFor: string;
}

/** A member that hangs holds a step up for this long. */
export const ASK_TIMEOUT_MS = 1_000;

/** Time for members to agree on a change, or to move the leader. */
export const CHANGE_TIMEOUT_MS = 5_000;

/** Asks the members right now. Their answers, and the list, are newer than any plan. */
export async function askMembers(
  deps: Dependencies,
  cluster: Live<RaftCluster>,
  signal: AbortSignal,
): Promise<LiveMembers | Postponed> {
  const engine = deps.engine(cluster.spec.engine.type);
  const key = keyOf(cluster);
  const answers = deps.views.pods
    .byIndex('cluster', key)
    .filter(isMember)
    .map(async (pod): Promise<Present[]> => {
      const endpoint = deps.certificates.endpoint(cluster, pod);
      if (!endpoint) return [];
      try {
        const status = await engine.status(endpoint, { signal, timeoutMs: ASK_TIMEOUT_MS });
        return [{ name: pod.metadata.name, endpoint, status }];
      } catch (error) {
        if (error instanceof EngineError) return [];
        throw error;
      }
    });
  const { clusterId } = cluster.status ?? {};
  const present = (await Promise.all(answers))
    .flat()
    .filter(({ status }) => clusterId === undefined || status.clusterId === clusterId);
  const { leader, endpoints } = inOrder(present);
  if (!leader) return { waitsFor: 'no member that answers leads' };
  const list = await engine.members(endpoints, { signal, timeoutMs: CHANGE_TIMEOUT_MS });
  return { engine, present, leader, endpoints, list };
}

/**
 * The leader among the members that answer, and the order in which to ask them. The leader comes first: it knows its
 * own changes already.
 */
export function inOrder(present: readonly Present[]): Pick<Maintained, 'leader' | 'endpoints'> {
  const term = Math.max(0, ...present.map(({ status }) => status.term));
  const leader = present.find(({ status }) => status.leaderId === status.memberId && status.term === term);
  const others = present.filter((other) => other !== leader && !other.status.isLearner);
  return { leader, endpoints: [...(leader ? [leader] : []), ...others].map(({ endpoint }) => endpoint) };
}

/**
 * How often members are polled. Calm: those that lead or follow. Anxious: those that are silent, learn, or know no
 * leader. A member that hangs misses two answers, and shows as hung, within 3 + 2.3 + 0.2 + 2.3 seconds.
 */
const CALM_MS = 3_000;
const ANXIOUS_MS = 200;
const STATUS_TIMEOUT_MS = 1_800;
const METRICS_TIMEOUT_MS = 300;

/** Includes the time to find out in which way a member is silent. */
const POLL_TIMEOUT_MS = 2_300;

/**
 * How long the leader may take to hear from a majority. Without one it never answers, and its status must not wait for
 * that.
 */
const MAJORITY_TIMEOUT_MS = 500;

/**
 * After this many unanswered polls the operator asks a member less often. When its pod starts again, the operator asks
 * at once.
 */
const LONG_SILENCE = 100;

/** An answer that takes longer than this says that the member is slow. */
const LATE_MS = 1_000;

/** A member's answer, and whether it was slow. */
interface TimedStatus {
  readonly status: MemberStatus;
  readonly tookLong: boolean;
  /** The answer before was slow too: once may be chance. */
  readonly late: boolean;
}

/** How many samples are kept. Their ages double from one to the next, so that these reach back for hours. */
const SAMPLES = 16;

/**
 * Until when a member has everything that was acknowledged. A sample says: whatever was acknowledged before this time
 * is in the log at this index or below it. While a cluster rests, the last sample gets younger, and there is only one.
 */
export class Acknowledged {
  /**
   * Time and index of each sample in turn, oldest first. Numbers alone take the least memory: there may be a thousand
   * clusters.
   */
  #samples: number[] = [];
  readonly clusterId: string;

  /** A cluster whose data are replaced gets another ID, and counts its log from the beginning. */
  constructor(clusterId: string) {
    this.clusterId = clusterId;
  }

  /**
   * `index`: what a member had committed after it answered a request that needs a majority, and that was sent at
   * `time`.
   */
  add(time: number, index: number): void {
    const samples = this.#samples;
    if (time <= (samples.at(-2) ?? -1)) return;
    // An array that grows has room for more.
    if (samples.length === 0) this.#samples = [time, index];
    else if (index <= samples.at(-1)!) samples[samples.length - 2] = time;
    else samples.push(time, index);
    if (samples.length <= 2 * SAMPLES) return;
    // Without the one that leaves the smallest gap, compared with its age.
    const gap = (at: number) => (samples[at + 2]! - samples[at - 2]!) / (time - samples[at]! + 1);
    let least = 2;
    for (let at = 4; at < samples.length - 2; at += 2) if (gap(at) < gap(least)) least = at;
    samples.splice(least, 2);
  }

  /** The time until which a member has everything if it has applied its log up to `index`. */
  until(index: number): number | undefined {
    const samples = this.#samples;
    for (let at = samples.length - 2; at >= 0; at -= 2) if (samples[at + 1]! <= index) return samples[at];
    return undefined;
  }
}

/** What this operator knows of a member since it started. Times are milliseconds ago. */
export interface LastHeard {
  readonly seenMs: number;
  /** How far it had applied its log. */
  readonly index: number;
  /** It has everything that was acknowledged before that. */
  readonly hasAllMs?: number | undefined;
}

export class MemberPolls {
  readonly versions: VersionCounts;
  readonly #deps: Dependencies;
  readonly #polls: Polls<TimedStatus>;
  readonly #acknowledged = new Map<Key, Acknowledged>();
  /** The last answers of processes that have ended, and of pods that are gone. */
  readonly #ended = new Map<Key, Map<string, PollAnswer<TimedStatus>>>();

  /** `wake` is called when a cluster has an answer that differs from the one before. */
  constructor(deps: Dependencies, wake: (key: Key) => void) {
    this.#deps = deps;
    this.versions = new VersionCounts(deps, wake);
    this.#polls = new Polls<TimedStatus>({
      clock: deps.clock,
      timeoutMs: POLL_TIMEOUT_MS,
      concurrency: 64,
      everyMs: ({ value, failures }) => {
        if (failures > LONG_SILENCE) return CALM_MS;
        return failures > 0 || value?.status.leaderId === undefined || value.status.isLearner ? ANXIOUS_MS : CALM_MS;
      },
      wake,
    });
  }

  /** Polls the members in these pods from now on, and no others of their cluster. Returns their answers so far. */
  ask(cluster: Live<RaftCluster>, pods: readonly Live<Pod>[]): MemberViews {
    const key = keyOf(cluster);
    const engine = this.#deps.engine(cluster.spec.engine.type);
    const before = this.#polls.answers(key);
    this.#polls.ask(
      key,
      pods.flatMap((pod) => this.#question(key, engine, cluster, pod, pods.length) ?? []),
    );
    // None while the cluster hibernates.
    const listed = new Set(cluster.status?.members?.map(({ name }) => name));
    const ended = new Map(
      [...(this.#ended.get(key) ?? []), ...before].filter(
        ([name, { at }]) => at !== undefined && listed.has(name) && this.#polls.answer(key, name)?.at === undefined,
      ),
    );
    if (ended.size > 0) this.#ended.set(key, ended);
    else this.#ended.delete(key);
    return this.answers(key);
  }

  /** What is known of each member that has answered since the operator started. */
  lastHeard(key: Key): ReadonlyMap<string, LastHeard> {
    const now = this.#deps.clock.monotonic();
    const acknowledged = this.#acknowledged.get(key);
    const heard = new Map<string, LastHeard>();
    for (const [name, { at, value }] of [...(this.#ended.get(key) ?? []), ...this.#polls.answers(key)]) {
      if (at === undefined || value === undefined) continue;
      const { appliedIndex: index, clusterId } = value.status;
      const until = acknowledged?.clusterId === clusterId ? acknowledged.until(index) : undefined;
      heard.set(name, { seenMs: now - at, index, hasAllMs: until === undefined ? undefined : now - until });
    }
    return heard;
  }

  answers(key: Key): MemberViews {
    const now = this.#deps.clock.monotonic();
    return new Map([...this.#polls.answers(key)].map(([name, answer]) => [name, viewOf(answer, now)]));
  }

  /** To be called after an action that changes the answers: asks again at once. */
  refresh(key: Key): void {
    this.#polls.refresh(key);
  }

  forget(key: Key): void {
    this.#polls.ask(key, []);
    this.versions.forget(key);
    this.#acknowledged.delete(key);
    this.#ended.delete(key);
  }

  close(): void {
    this.#polls.close();
    this.versions.close();
  }

  /**
   * Whether the leader has to be asked something that goes through the log. An etcd member that got a snapshot from the
   * leader reports it as not yet applied, and takes no writes, until the next log entry. A cluster at rest has none,
   * unless such a question makes one.
   */
  #lacksEntry(key: Key, { memberId, leaderId, index }: MemberStatus): boolean {
    if (leaderId !== memberId) return false;
    const others = [...this.#polls.answers(key).values()];
    return others.some(({ value }) => value?.status.index === index && value.status.appliedIndex < index);
  }

  /**
   * Asks the leader of several members something that it answers only together with a majority. Returns when it was
   * asked. What the leader has committed after that includes all that was acknowledged before. Its status alone does
   * not prove this: another member may lead by now, and etcd does not tell in which term a member is.
   */
  async #agreed(key: Key, name: string, engine: Engine, endpoint: Endpoint, signal: AbortSignal) {
    const { value, failures } = this.#polls.answer(key, name) ?? {};
    const { memberId, leaderId, members = [] } = value?.status ?? {};
    if (failures !== 0 || memberId === undefined || leaderId !== memberId || members.length < 2) return undefined;
    const began = this.#deps.clock.monotonic();
    try {
      await engine.members([endpoint], { signal, timeoutMs: MAJORITY_TIMEOUT_MS });
      return began;
    } catch {
      return undefined;
    }
  }

  #acknowledge(key: Key, time: number, { clusterId, index }: MemberStatus): void {
    const known = this.#acknowledged.get(key);
    const acknowledged = known?.clusterId === clusterId ? known : new Acknowledged(clusterId);
    if (acknowledged !== known) this.#acknowledged.set(key, acknowledged);
    acknowledged.add(time, index);
  }

  #question(
    key: Key,
    engine: Engine,
    cluster: Live<RaftCluster>,
    pod: Live<Pod>,
    pods: number,
  ): Question<TimedStatus> | undefined {
    const { certificates, clock } = this.#deps;
    const { name, uid } = pod.metadata;
    const endpoint = certificates.endpoint(cluster, pod);
    if (!endpoint) return undefined;
    // A restarted container is a new process: answers of the one before do not count.
    const restarts = findOwn(pod.status?.containerStatuses)?.restartCount ?? 0;
    return {
      id: name,
      of: `${uid} ${pod.status?.podIP} ${restarts}`,
      again: `${pod.status?.phase} ${podReady(pod)} ${pods}`,
      ask: async (signal) => {
        const agreed = await this.#agreed(key, name, engine, endpoint, signal);
        const began = clock.monotonic();
        const status = await engine.status(endpoint, { signal, timeoutMs: STATUS_TIMEOUT_MS });
        if (agreed !== undefined && status.leaderId === status.memberId) this.#acknowledge(key, agreed, status);
        // The poll does not wait for this answer. If the request fails, the next poll sends it again.
        if (this.#lacksEntry(key, status)) engine.users?.areOn([endpoint]).catch(() => {});
        const tookLong = clock.monotonic() - began > LATE_MS;
        const before = this.#polls.answer(key, name)?.value;
        const late = tookLong && before?.tookLong === true;
        // The same object tells the poller that nothing has changed.
        if (before?.status === status && before.tookLong === tookLong && before.late === late) return before;
        const compactRevision = await this.#readCompactRevision(key, engine, endpoint, status, signal);
        // A read that has failed must not look like another compaction.
        const known = compactRevision ?? (reportsSpaceAlarm(status) ? before?.status.compactRevision : undefined);
        return { status: known ? { ...status, compactRevision: known } : status, tookLong, late };
      },
    };
  }

  /** It costs a page of metrics, and matters only to the compaction near the quota. */
  #readCompactRevision(key: Key, engine: Engine, endpoint: Endpoint, status: MemberStatus, signal: AbortSignal) {
    const { views } = this.#deps;
    const cluster = engine.readCompactRevision && status.leaderId === status.memberId && views.clusters.get(key);
    if (!cluster) return undefined;
    const threshold = (findQuota(cluster, status) ?? Infinity) * (guardOf(views, cluster)?.rule.percent ?? Infinity);
    if (!reportsSpaceAlarm(status) && 100 * status.sizeBytes < threshold) return undefined;
    return engine.readCompactRevision!(endpoint, signal, METRICS_TIMEOUT_MS);
  }
}

function viewOf({ value, at, failures, failingSince, error }: PollAnswer<TimedStatus>, now: number): MemberView {
  const known = error instanceof EngineError ? error : undefined;
  return {
    status: value?.status,
    late: value?.late,
    at,
    failures,
    silentMs: failingSince === undefined ? undefined : now - failingSince,
    error: error === undefined ? undefined : messageOf(error),
    reason: known?.reason,
    refusal: known?.code === 'ENGINE_FORBIDDEN' ? known.message : undefined,
  };
}
