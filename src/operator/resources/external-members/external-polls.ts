/**
 * Asks the members of external clusters for their status, beside the reconciles, with the Secrets that their
 * RaftCluster names.
 */

import type { EngineType, ExternalCluster } from '../../../api/cluster.ts';
import { isProduct } from '../../../api/external.ts';
import type { Clock } from '../../../base/clock.ts';
import { EngineError } from '../../../base/engine-error.ts';
import type { Access } from '../../../engines/connection-credentials.ts';
import type { CallOptions, Endpoint, KnownUser, MemberStatus } from '../../../engines/engine.ts';
import type { Secret } from '../../../kube/kinds.ts';
import { type Key, keyOf, type Live, type ObjectRef } from '../../../kube/objects.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { Polls } from '../../runtime/polls.ts';
import { type AccessFound, findExternalAccess } from './external-access.ts';
import { type Heard, withAnswer } from './external-answers.ts';
import { type Answers, addressesOf, type ExternalMember, type Seen, seenWithKubernetes } from './external-members.ts';
import { type KnownRights, mayAll, type Rights, rightsIn, whoAreWe } from './external-rights.ts';
import { KubernetesPolls } from './kubernetes-polls.ts';
import { ProductPolls } from './product-polls.ts';
import { QuotaReader } from './quota-reader.ts';

/** All that code for external clusters can call. Nothing in it creates, changes or removes anything. */
export interface Looking {
  readonly clock: Clock;
  secret(ref: ObjectRef, signal: AbortSignal): Promise<Live<Secret> | undefined>;
  status(engine: EngineType, endpoint: Endpoint, options: CallOptions): Promise<MemberStatus>;
  quota(engine: EngineType, endpoint: Endpoint, signal: AbortSignal): Promise<number | undefined>;
  /** The user that the operator is to the members; undefined if they require none. */
  user(endpoint: Endpoint, options: CallOptions): Promise<KnownUser | undefined>;
}

const CALM_MS = 3_000;
/**
 * A member that does not answer, or knows no leader, is asked more often. After this many failures it is asked less
 * often again.
 */
const ANXIOUS_MS = 1_000;
const LONG_SILENCE = 20;
/**
 * Members that refuse the operator do so until a user gives it a right. They are asked less and less often, down to
 * this interval.
 */
const REFUSED_MS = 60_000;
const STATUS_TIMEOUT_MS = 2_300;
const RIGHTS_TIMEOUT_MS = 4_800;
/**
 * How much longer a poll waits than its call. A call that ends by its own limit can say why there was no answer,
 * however busy the operator is.
 */
const AFTER_MS = 5_000;
const RIGHTS_MS = 600_000;
/** How often the Secrets are read. Those with the label are in a cache. */
const SECRET_MS = 30_000;
const SECRET_TIMEOUT_MS = 10_000;

export class ExternalPolls {
  readonly #looking: Looking;
  readonly #access: Polls<AccessFound>;
  readonly #members: Polls<MemberStatus>;
  readonly #rights: Polls<KnownRights>;
  readonly #products: ProductPolls;
  readonly #kubernetes: KubernetesPolls;
  /** The members that have answered at each address. There may be several behind one address. */
  readonly #met = new Map<Key, Map<string, Set<string>>>();
  /** By address. */
  readonly #quotas = new Map<Key, ReadonlyMap<string, QuotaReader>>();
  readonly #heard = new Map<Key, readonly Heard[]>();

  constructor(looking: Looking, wake: (key: Key) => void) {
    this.#looking = looking;
    const { clock } = looking;
    this.#products = new ProductPolls(clock, wake);
    this.#kubernetes = new KubernetesPolls(clock, wake);
    this.#access = new Polls<AccessFound>({
      clock,
      timeoutMs: SECRET_TIMEOUT_MS,
      concurrency: 8,
      everyMs: ({ value, failures }) => (failures > 0 || (value && 'obstacle' in value) ? CALM_MS : SECRET_MS),
      wake,
    });
    this.#members = new Polls<MemberStatus>({
      clock,
      timeoutMs: STATUS_TIMEOUT_MS + AFTER_MS,
      concurrency: 64,
      everyMs: ({ value, failures, error }) => {
        if (isRefusal(error) && failures > 0) return Math.min(REFUSED_MS, CALM_MS * failures);
        return failures <= LONG_SILENCE && (failures > 0 || value?.leaderId === undefined) ? ANXIOUS_MS : CALM_MS;
      },
      wake,
    });
    this.#rights = new Polls<KnownRights>({
      clock,
      timeoutMs: RIGHTS_TIMEOUT_MS + AFTER_MS,
      concurrency: 8,
      // Each question adds an entry to the members' log.
      everyMs: ({ value, failures }) => {
        if (failures > 0) return Math.min(REFUSED_MS, CALM_MS * failures);
        return value?.user && !mayAll(value.user) ? REFUSED_MS : RIGHTS_MS;
      },
      wake,
    });
  }

  /** What the members of this cluster have answered so far. They are asked from now on. */
  seen(cluster: Live<ExternalCluster>): Seen {
    const key = keyOf(cluster);
    const found = this.#accessOf(cluster);
    if (found === undefined)
      return { obstacle: { reason: 'Asking', message: 'the operator is reading the Secrets of the cluster' } };
    if ('obstacle' in found) {
      this.#members.ask(key, []);
      this.#products.forget(key);
      this.#kubernetes.forget(key);
      return found;
    }
    const { access, identities = [] } = found;
    const { engine, endpoints } = cluster.spec.external;
    const by = hashOf([cluster.metadata.uid, engine, describe(access)]);
    if (isProduct(engine)) {
      this.#members.ask(key, []);
      this.#kubernetes.forget(key);
      return this.#products.seen(cluster, engine, { tls: access.tls, identities }, by);
    }
    this.#products.forget(key);
    const answers = this.#ask(cluster, engine, access, by);
    const given = { endpoints, access, before: cluster.status?.clusterId, met: this.#met.get(key) };
    const seen = seenWithKubernetes(given, answers, cluster.status?.kubernetesId, (present) =>
      this.#kubernetes.find(cluster, present, access, by),
    );
    if ('obstacle' in seen) return seen;
    const rights = this.#rightsOf(cluster, engine, seen.members, access, by);
    if (rights === undefined)
      return { obstacle: { reason: 'Asking', message: 'the operator is asking the members for its rights' } };
    if (rights === 'enough') return seen;
    return 'obstacle' in rights ? rights : { ...seen, lack: rights.lack };
  }

  /** Undefined: not known yet. Without a leader no member can tell, and nothing else can be done either. */
  #rightsOf(
    cluster: Live<ExternalCluster>,
    engine: EngineType,
    members: readonly ExternalMember[],
    access: Access,
    by: string,
  ): Rights | undefined {
    const at = members.find(
      ({ status, url }) => url !== undefined && status?.leaderId !== undefined && !status.isLearner,
    );
    if (at?.url === undefined) return 'enough';
    const key = keyOf(cluster);
    const endpoint = { url: at.url, ...access };
    const ask = (signal: AbortSignal) =>
      whoAreWe(this.#looking.user(endpoint, { signal, timeoutMs: RIGHTS_TIMEOUT_MS }));
    this.#rights.ask(key, [{ id: 'user', of: by, ask }]);
    const answer = this.#rights.answers(key).get('user');
    return answer === undefined || (answer.value === undefined && answer.error === undefined)
      ? undefined
      : rightsIn(answer, engine, access);
  }

  /** `by`: changes if a new connection is needed. */
  #ask(cluster: Live<ExternalCluster>, engine: EngineType, access: Access, by: string): Answers {
    const key = keyOf(cluster);
    const { endpoints } = cluster.spec.external;
    const otherUrls = () => addressesOf(endpoints, this.#members.answers(key));
    const before = this.#quotas.get(key);
    const quotas = new Map<string, QuotaReader>();
    this.#quotas.set(key, quotas);
    this.#members.ask(
      key,
      otherUrls().map((url) => {
        const endpoint = { url, ...access, ...(access.user && { user: { ...access.user, otherUrls } }) };
        const quota = before?.get(url) ?? new QuotaReader(this.#looking.clock);
        quotas.set(url, quota);
        const askStatus = async (signal: AbortSignal) => {
          const status = await this.#looking.status(engine, endpoint, { signal, timeoutMs: STATUS_TIMEOUT_MS });
          this.#meet(key, url, status);
          return status;
        };
        return {
          id: url,
          of: by,
          ask: (signal) => quota.addQuota(askStatus(signal), () => this.#looking.quota(engine, endpoint, signal)),
        };
      }),
    );
    return this.#members.answers(key);
  }

  /** Where a Job finds members: first those that serve, and then the addresses that users have named. */
  urls(cluster: Live<ExternalCluster>): string[] {
    const seen = this.seen(cluster);
    const serving =
      'obstacle' in seen ? [] : seen.members.flatMap(({ state, url }) => (state === 'Serving' && url ? [url] : []));
    return [...new Set([...serving, ...addressesOf(cluster.spec.external.endpoints, new Map())])];
  }

  /** Undefined unless this member serves. */
  endpoint(cluster: Live<ExternalCluster>, member: string): Endpoint | undefined {
    const seen = this.seen(cluster);
    const url = 'obstacle' in seen ? undefined : seen.members.find(({ name }) => name === member)?.url;
    const access = this.access(cluster);
    return url === undefined || access === undefined ? undefined : { url, ...access };
  }

  /** The credentials for the members of this cluster, once they are known. */
  access(cluster: Live<ExternalCluster>): Access | undefined {
    const found = this.#accessOf(cluster);
    return found && 'access' in found ? found.access : undefined;
  }

  #meet(key: Key, url: string, { memberId, term, index }: MemberStatus): void {
    const met = this.#met.get(key) ?? new Map<string, Set<string>>();
    this.#met.set(key, met.set(url, (met.get(url) ?? new Set()).add(memberId)));
    const at = this.#looking.clock.monotonic();
    this.#heard.set(key, withAnswer(this.heard(key), { memberId, term, index, at }));
  }

  /** The recent progress of its members, oldest first. */
  heard(key: Key): readonly Heard[] {
    return this.#heard.get(key) ?? [];
  }

  forget(key: Key): void {
    this.#met.delete(key);
    this.#heard.delete(key);
    this.#quotas.delete(key);
    this.#access.ask(key, []);
    this.#members.ask(key, []);
    this.#rights.ask(key, []);
    this.#kubernetes.forget(key);
    this.#products.forget(key);
  }

  close(): void {
    this.#access.close();
    this.#members.close();
    this.#rights.close();
    this.#kubernetes.close();
    this.#products.close();
  }

  #accessOf(cluster: Live<ExternalCluster>): AccessFound | undefined {
    const { secretNames: names = [] } = cluster.spec.external;
    if (names.length === 0) return findExternalAccess(cluster, []);
    const key = keyOf(cluster);
    const { namespace, uid } = cluster.metadata;
    let before: { readonly secrets: readonly unknown[]; readonly found: AccessFound } | undefined;
    const ask = async (signal: AbortSignal) => {
      const secrets = await Promise.all(names.map((name) => this.#looking.secret({ namespace, name }, signal)));
      // A cache returns the same objects until one changes. If the objects are the same, so is the result.
      if (before?.secrets.every((secret, at) => secret !== undefined && secret === secrets[at])) return before.found;
      const found = findExternalAccess(
        cluster,
        secrets.flatMap((secret) => secret ?? []),
      );
      before = { secrets, found };
      return found;
    };
    const id = names.join();
    this.#access.ask(key, [{ id, of: `${uid} ${hashOf(cluster.spec.external)}`, ask }]);
    const answer = this.#access.answers(key).get(id);
    if (answer?.value || answer?.error === undefined) return answer?.value;
    return { obstacle: { reason: 'SecretNotRead', message: `Secrets ${id} cannot be read: ${String(answer.error)}` } };
  }
}

const isRefusal = (error: unknown) => error instanceof EngineError && error.code === 'ENGINE_FORBIDDEN';

/** Changes if a new connection is needed. As a hash, it keeps no secret in memory. */
const describe = ({ tls = {}, user }: Access) =>
  hashOf([
    user,
    ...Object.values(tls).map((part) => (typeof part === 'string' ? part : Buffer.from(part).toString('base64'))),
  ]);
