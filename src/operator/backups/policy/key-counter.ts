/**
 * Counts the keys of clusters that have a snapshot policy, so that a mass deletion is seen before the next snapshot.
 */

import { type AnyCluster, engineOf, isExternal, productOf } from '../../../api/cluster.ts';
import { isProduct } from '../../../api/external.ts';
import { pause } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import type { Endpoint, MemberStatus } from '../../../engines/engine.ts';
import { type Key, keyBeside, keyOf, type Live } from '../../../kube/objects.ts';
import { anyCluster, type Dependencies } from '../../resources/dependencies.ts';

export interface CounterSource {
  /** Whether this operator acts in the namespace. */
  acts(namespace: string): boolean;
  /** The last answers of a cluster's members, by name. */
  members(cluster: Key): ReadonlyMap<string, MemberStatus>;
}

const LOOK_MS = 5_000;
/** Many clusters are looked at less often. Their members are asked less often, too. */
const LOOK_MS_EACH = 20;
const MIN_PAUSE_MS = 15_000;
/** Counting takes at most 0.5 % of a member's time. */
const PAUSE_PER_COUNT = 200;
const FAILED_PAUSE_MS = 60_000;
const TIMEOUT_MS = 30_000;
const AT_ONCE = 8;
/** A smaller change wakes no policy, since the number of keys of a busy cluster always wavers. */
const NEWS_SHARE = 0.01;
/** A member's last answer may be this old. */
const ANSWER_AGE_MS = 20_000;

interface Pace {
  /** On the monotonic clock. Infinite while a count is under way. */
  notBefore: number;
  lastTookMs: number;
  /** The last count that differed notably from the one before, and whether it is the newest. */
  news?: { readonly keys: number; readonly isNewest: boolean };
}

type CounterDependencies = Pick<Dependencies, 'views' | 'clock' | 'keys' | 'engine' | 'certificates' | 'external'>;

export class KeyCounter {
  readonly #deps: CounterDependencies;
  readonly #source: CounterSource;
  readonly #wake: (policy: Key) => void;
  readonly #log: Log;
  readonly #paces = new Map<Key, Pace>();
  readonly #due: (() => Promise<void>)[] = [];
  #running = 0;

  constructor(deps: CounterDependencies, source: CounterSource, wake: (policy: Key) => void, log: Log) {
    this.#deps = deps;
    this.#source = source;
    this.#wake = wake;
    this.#log = log;
  }

  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      this.#lookAtAll(signal);
      await pause(this.#deps.clock, Math.max(LOOK_MS, this.#paces.size * LOOK_MS_EACH), signal);
    }
  }

  #lookAtAll(signal: AbortSignal): void {
    const { views, keys } = this.#deps;
    const policies = views.policies.cache.list().filter(({ metadata }) => this.#source.acts(metadata.namespace ?? ''));
    const clusters = new Map<Key, Live<AnyCluster>>();
    for (const key of policies.map((policy) => keyBeside(policy, policy.spec.clusterName))) {
      const cluster = anyCluster(views, key);
      if (cluster && !productOf(cluster)) clusters.set(key, cluster);
    }
    for (const key of this.#paces.keys())
      if (!clusters.has(key)) {
        this.#paces.delete(key);
        keys.forget(key);
      }
    for (const [key, cluster] of clusters) this.#look(key, cluster, signal);
    while (this.#running < AT_ONCE && this.#due.length > 0) void this.#work();
  }

  #look(key: Key, cluster: Live<AnyCluster>, signal: AbortSignal): void {
    const { clock, keys } = this.#deps;
    const pace = this.#paces.get(key) ?? { notBefore: 0, lastTookMs: 0 };
    this.#paces.set(key, pace);
    const clusterId = cluster.status?.clusterId;
    if (keys.of(key)?.clusterId !== clusterId) keys.forget(key);
    const [name, status] = chooseMember(this.#source.members(key), clusterId) ?? [];
    if (name === undefined || status === undefined) return;
    const last = keys.of(key)?.counts.at(-1) ?? this.#recallSnapshot(key, status);
    if (last?.revision === status.revision) {
      const time = Math.max(last.time, clock.now() - ANSWER_AGE_MS);
      const isQuiet = last.isQuiet || clock.now() - last.countedTime >= LOOK_MS / 2;
      keys.add(key, status.clusterId, { ...last, time, isQuiet });
      if (isQuiet && !last.isQuiet && pace.news?.isNewest) this.#wakePolicies(key);
    } else if (clock.monotonic() >= pace.notBefore) {
      pace.notBefore = Number.POSITIVE_INFINITY;
      this.#due.push(() => this.#count(cluster, name, status.clusterId, pace, signal));
    }
  }

  /** A cluster at rest has the keys of its last snapshot, so an operator that starts need not ask it. */
  #recallSnapshot(key: Key, { clusterId, revision }: MemberStatus) {
    const { views, clock } = this.#deps;
    const keys = views.snapshots
      .byIndex('cluster', key)
      .find(({ status }) => status?.clusterId === clusterId && status.revision === revision)?.status?.keys;
    return keys === undefined ? undefined : { keys, revision, time: 0, countedTime: clock.now(), isQuiet: true };
  }

  async #work(): Promise<void> {
    this.#running += 1;
    for (let count = this.#due.shift(); count; count = this.#due.shift()) await count();
    this.#running -= 1;
  }

  async #count(cluster: Live<AnyCluster>, member: string, clusterId: string, pace: Pace, signal: AbortSignal) {
    const { clock, keys, engine } = this.#deps;
    const key = keyOf(cluster);
    const [time, began] = [clock.now(), clock.monotonic()];
    let pauseMs = MIN_PAUSE_MS;
    try {
      const type = engineOf(cluster);
      const endpoint = this.#findEndpoint(cluster, member);
      if (endpoint === undefined || isProduct(type)) return;
      const count = await engine(type).countKeys?.(endpoint, { signal, timeoutMs: TIMEOUT_MS });
      if (count?.clusterId !== clusterId || !this.#paces.has(key)) return;
      keys.add(key, clusterId, { keys: count.keys, revision: count.revision, time, countedTime: time, isQuiet: false });
      const { news } = pace;
      const isNews = news === undefined || Math.abs(count.keys - news.keys) > news.keys * NEWS_SHARE;
      pace.news = { keys: isNews ? count.keys : news.keys, isNewest: isNews };
      // The count after a change tells whether that has stopped.
      if (isNews || news.isNewest) this.#wakePolicies(key);
    } catch (error) {
      pauseMs = FAILED_PAUSE_MS;
      this.#log.debug('the keys cannot be counted', { cluster: key, error });
    } finally {
      const tookMs = clock.monotonic() - began;
      // One slow answer may be the network's, or the operator's own.
      pace.notBefore = began + Math.max(pauseMs, PAUSE_PER_COUNT * Math.min(tookMs, pace.lastTookMs));
      pace.lastTookMs = tookMs;
    }
  }

  #findEndpoint(cluster: Live<AnyCluster>, member: string): Endpoint | undefined {
    const { views, certificates, external } = this.#deps;
    if (isExternal(cluster)) return external.endpoint(cluster, member);
    const pod = views.pods.get(keyBeside(cluster, member));
    return pod && certificates.endpoint(cluster, pod);
  }

  #wakePolicies(cluster: Key): void {
    for (const policy of this.#deps.views.policies.cache.byIndex('cluster', cluster)) this.#wake(keyOf(policy));
  }
}

/**
 * The one that is furthest, and of those a follower. A member without a leader may be cut off from others that take
 * writes.
 */
function chooseMember(members: ReadonlyMap<string, MemberStatus>, clusterId: string | undefined) {
  const leads = ({ memberId, leaderId }: MemberStatus) => Number(memberId === leaderId);
  return [...members]
    .filter(([, status]) => status.clusterId === clusterId && status.leaderId !== undefined && !status.isLearner)
    .sort(([, a], [, b]) => b.revision - a.revision || leads(a) - leads(b))[0];
}
