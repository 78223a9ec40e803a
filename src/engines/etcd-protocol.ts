/** What every engine that speaks the etcd v3 protocol has in common. */
import { createHash } from 'node:crypto';
import type { EngineType } from '../api/cluster.ts';
import { EngineError, type EngineErrorCode } from '../base/engine-error.ts';
import type { Fingerprint } from '../base/fingerprint.ts';
import { shutId } from '../base/lineage.ts';
import { EtcdClient } from '../etcd/client.ts';
import { EtcdError, type EtcdErrorCode } from '../etcd/errors.ts';
import {
  AlarmType,
  DowngradeRequest_DowngradeAction,
  type StatusResponse,
  type Member as WireMember,
} from '../etcd/gen/rpc.ts';
import { decimalId, hexId } from '../etcd/ids.ts';
import { methods } from '../etcd/methods.ts';
import type { ChangeFeed } from './change-feed.ts';
import { countAllKeys } from './count-keys.ts';
import { digestKeys } from './digest-member.ts';
import type {
  Alarm,
  AllKeys,
  CallOptions,
  DowngradeAction,
  Endpoint,
  Engine,
  HashingOptions,
  Member,
  MemberStatus,
  NewMember,
  OpenSnapshot,
  OpenSnapshotOptions,
  RecordsHash,
} from './engine.ts';
import { EtcdFeed } from './etcd-feed.ts';
import { EtcdKeys } from './etcd-keys.ts';
import { EtcdUsers } from './etcd-users.ts';
import type { LiveKeys } from './live-keys.ts';
import { listMarked, revokeMarked } from './marked-leases.ts';
import { diagnoseTimeout, isUnwelcome, knockMs, reasonOf } from './unreachable.ts';

const callTimeoutMs = 5_000;
/** A connection that was not used for this long is closed: members' addresses come and go. */
const idleMs = 30_000;
/** How long clients wait for a member that may not tell its leases. */
const listMs = 1_000;
/** A follower reads the revision every few seconds, so pings only keep load balancers from dropping an idle watch. */
const feedQuietMs = 50_000;

const codes: Partial<Record<EtcdErrorCode, EngineErrorCode>> = {
  ETCD_COMPACTED: 'ENGINE_REVISION_UNAVAILABLE',
  ETCD_FUTURE_REVISION: 'ENGINE_REVISION_UNAVAILABLE',
  ETCD_SNAPSHOT_CORRUPT: 'ENGINE_SNAPSHOT_CORRUPT',
  ETCD_INVALID_ENDPOINT: 'ENGINE_ENDPOINT_INVALID',
  ETCD_TLS_INVALID: 'ENGINE_ENDPOINT_INVALID',
  ETCD_MEMBER_NOT_FOUND: 'ENGINE_MEMBER_NOT_FOUND',
  ETCD_MEMBER_EXISTS: 'ENGINE_MEMBER_EXISTS',
  ETCD_PEER_URL_EXISTS: 'ENGINE_MEMBER_EXISTS',
  ETCD_NOT_ENOUGH_STARTED: 'ENGINE_UNSAFE',
  // Refuses a change of members, since not all of them have been connected for a while.
  ETCD_UNHEALTHY: 'ENGINE_UNSAFE',
  ETCD_LEARNER_NOT_READY: 'ENGINE_LEARNER_BEHIND',
  ETCD_MEMBER_NOT_LEARNER: 'ENGINE_NOT_LEARNER',
  ETCD_NOT_LEADER: 'ENGINE_NOT_LEADER',
  ETCD_TOO_MANY_LEARNERS: 'ENGINE_BUSY',
  ETCD_TRANSFER_BUSY: 'ENGINE_BUSY',
  ETCD_CHANGE_PENDING: 'ENGINE_BUSY',
  ETCD_CHANGE_OVERTAKEN: 'ENGINE_BUSY',
  ETCD_TOO_MANY_REQUESTS: 'ENGINE_BUSY',
  // Users were changed while the call was under way.
  ETCD_AUTH_OLD_REVISION: 'ENGINE_BUSY',
  ETCD_DOWNGRADE_UNDERWAY: 'ENGINE_BUSY',
  ETCD_USER_EMPTY: 'ENGINE_FORBIDDEN',
  ETCD_USER_NOT_FOUND: 'ENGINE_FORBIDDEN',
  ETCD_PERMISSION_DENIED: 'ENGINE_FORBIDDEN',
  ETCD_AUTH_FAILED: 'ENGINE_FORBIDDEN',
  ETCD_AUTH_TOKEN: 'ENGINE_FORBIDDEN',
  ETCD_TRANSFER_TIMEOUT: 'ENGINE_UNAVAILABLE',
  ETCD_SNAPSHOT_TRUNCATED: 'ENGINE_UNAVAILABLE',
  ETCD_UNREACHABLE: 'ENGINE_UNAVAILABLE',
  ETCD_TLS_REFUSED: 'ENGINE_UNAVAILABLE',
  ETCD_DEADLINE_EXCEEDED: 'ENGINE_UNAVAILABLE',
  ETCD_CANCELLED: 'ENGINE_UNAVAILABLE',
  ETCD_NO_LEADER: 'ENGINE_UNAVAILABLE',
  ETCD_LEADER_CHANGED: 'ENGINE_UNAVAILABLE',
  ETCD_STOPPED: 'ENGINE_UNAVAILABLE',
  ETCD_TIMEOUT: 'ENGINE_UNAVAILABLE',
  ETCD_TIMEOUT_LEADER_LOST: 'ENGINE_UNAVAILABLE',
  ETCD_TIMEOUT_CONNECTION_LOST: 'ENGINE_UNAVAILABLE',
  ETCD_TIMEOUT_APPLYING: 'ENGINE_UNAVAILABLE',
};

const { VALIDATE, ENABLE, CANCEL } = DowngradeRequest_DowngradeAction;
const downgradeActions = { validate: VALIDATE, enable: ENABLE, cancel: CANCEL } as const;
const alarmTypes = { NoSpace: AlarmType.NOSPACE, Corrupt: AlarmType.CORRUPT, Shut: AlarmType.CORRUPT } as const;

interface MemberList {
  readonly members: Member[];
  readonly refusal?: string;
}

interface Limits {
  readonly deadlineMs: number;
  readonly signal?: AbortSignal;
}

interface Connection {
  readonly client: EtcdClient;
  users: number;
  idle: NodeJS.Timeout | undefined;
}

export abstract class EtcdProtocol implements Engine {
  abstract readonly type: EngineType;
  /** See `ChangeFeed.maxBehind`. */
  protected readonly maxBehind: number = Number.POSITIVE_INFINITY;
  readonly users = new EtcdUsers((endpoints, options, action) => this.call(endpoints, options, action));
  readonly #connections = new Map<string, Connection>();
  /** The last member list from each connection. `at`: how far the member was when it sent the list. */
  readonly #lists = new WeakMap<EtcdClient, MemberList & { readonly at: string }>();
  /** The result for each answer: an idle member sends the same one again and again. */
  readonly #known = new WeakMap<StatusResponse, MemberStatus>();

  abstract openSnapshot(endpoints: readonly Endpoint[], options?: OpenSnapshotOptions): Promise<OpenSnapshot>;

  fingerprint(endpoint: Endpoint, revision?: number, options: HashingOptions = {}): Promise<Fingerprint> {
    const end = performance.now() + (options.timeoutMs ?? callTimeoutMs);
    return this.call([endpoint], options, (client, { signal }) =>
      digestKeys(client, revision ?? 0, () => ({ deadlineMs: Math.max(1, end - performance.now()), signal }), options),
    );
  }

  countKeys(endpoint: Endpoint, options: CallOptions = {}): Promise<AllKeys> {
    return this.call([endpoint], options, countAllKeys);
  }

  async countVersions(endpoint: Endpoint, options: CallOptions = {}): Promise<number> {
    return (await this.countKeys(endpoint, options)).keys;
  }

  status(endpoint: Endpoint, options: CallOptions = {}): Promise<MemberStatus> {
    return this.call([endpoint], options, async (client, limits) => {
      const began = performance.now();
      const status = await client.status(limits);
      const known = this.#known.get(status);
      if (known) return known;
      const deadlineMs = Math.max(1, limits.deadlineMs - (performance.now() - began));
      const { members, refusal } = await this.#listed(client, status, { ...limits, deadlineMs });
      const { header } = status;
      if (header === undefined) throw refused(`${endpoint.url} answers without a header`);
      const memberId = hexId(header.memberId);
      const alarms = status.errors.map(alarmOf);
      const reported: MemberStatus = {
        memberId,
        clusterId: hexId(header.clusterId),
        name: members.find(({ id }) => id === memberId)?.name ?? '',
        leaderId: status.leader === '0' ? undefined : hexId(status.leader),
        isLearner: status.isLearner,
        term: status.raftTerm,
        index: status.raftIndex,
        appliedIndex: status.raftAppliedIndex,
        revision: header.revision,
        sizeBytes: status.dbSize,
        sizeInUseBytes: status.dbSizeInUse,
        quotaBytes: status.dbSizeQuota || undefined,
        version: status.version,
        storageVersion: status.storageVersion || undefined,
        members,
        refusal,
        alarms: alarms.filter((alarm) => alarm !== undefined),
        errors: status.errors.filter((_, at) => alarms[at] === undefined),
        ...(status.clientCertificates && { clientCertificates: status.clientCertificates }),
        ...(status.room && { room: status.room, compactRevision: status.room.compactRevision }),
      };
      // A member that does not tell its list may do so the next time.
      if (members.length > 0 && hasApplied(status)) this.#known.set(status, reported);
      return reported;
    });
  }

  /**
   * The member's own view of the list, which it tells without a leader. Changes of the list are entries in the log, so
   * the list is read again only when the member has applied something since. It is also read again while the member
   * lacks entries: those may come as a snapshot, and etcd does not report a snapshot as applied.
   */
  async #listed(client: EtcdClient, status: StatusResponse, limits: Limits): Promise<MemberList> {
    const { clusterId, memberId } = status.header ?? {};
    const at = [clusterId, memberId, status.raftTerm, status.raftAppliedIndex].join();
    const known = this.#lists.get(client);
    if (known?.at === at && hasApplied(status)) return known;
    try {
      const { members } = await client.memberList(false, limits);
      const list = { at, members: members.map(memberOf) };
      this.#lists.set(client, list);
      return list;
    } catch (error) {
      // etcd's learners answer nothing but their status.
      if (error instanceof EtcdError && error.code === 'ETCD_NOT_SUPPORTED_FOR_LEARNER') return { members: [] };
      const why = translate(error);
      if (why instanceof EngineError && why.code === 'ENGINE_FORBIDDEN') return { members: [], refusal: why.message };
      throw error;
    }
  }

  members(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<Member[]> {
    return this.call(endpoints, options, async (client, limits) => {
      const { members } = await client.memberList(true, limits);
      return members.map(memberOf);
    });
  }

  addMember(
    endpoints: readonly Endpoint[],
    { peerUrls, learner }: NewMember,
    options: CallOptions = {},
  ): Promise<Member> {
    return this.call(endpoints, options, async (client, limits) => {
      const { member } = await client.memberAdd([...peerUrls], learner, limits);
      if (member === undefined) throw refused(`the member at ${peerUrls.join(',')} was added without an answer`);
      return memberOf(member);
    });
  }

  removeMember(endpoints: readonly Endpoint[], id: string, options: CallOptions = {}): Promise<void> {
    return this.call(endpoints, options, async (client, limits) => {
      await client.memberRemove(wireId(id), limits);
    });
  }

  promoteMember(endpoints: readonly Endpoint[], id: string, options: CallOptions = {}): Promise<void> {
    return this.call(endpoints, options, async (client, limits) => {
      await client.memberPromote(wireId(id), limits);
    });
  }

  moveLeader(leader: Endpoint, targetId: string, options: CallOptions = {}): Promise<void> {
    return this.call([leader], options, async (client, limits) => {
      await client.moveLeader(wireId(targetId), limits);
    });
  }

  proveWrite(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<void> {
    return this.call(endpoints, options, (client, limits) => client.proveWrite(limits));
  }

  downgrade(
    endpoints: readonly Endpoint[],
    action: DowngradeAction,
    version: string,
    options: CallOptions = {},
  ): Promise<void> {
    return this.call(endpoints, options, async (client, limits) => {
      try {
        await client.call(methods.downgrade, { action: downgradeActions[action], version }, limits);
      } catch (error) {
        // It is no failure when there is no downgrade to cancel. etcd 3.5 reports that as an error, later versions do
        // not.
        if (!(action === 'cancel' && error instanceof EtcdError && error.code === 'ETCD_NO_DOWNGRADE')) throw error;
      }
    });
  }

  compact(
    endpoints: readonly Endpoint[],
    revision: number,
    options: CallOptions & { readonly physical?: boolean } = {},
  ): Promise<void> {
    return this.call(endpoints, options, async (client, limits) => {
      await client.compact(revision, options.physical ?? false, limits);
    });
  }

  defragment(endpoint: Endpoint, options: CallOptions = {}): Promise<void> {
    return this.call([endpoint], options, async (client, limits) => {
      await client.defragment(limits);
    });
  }

  disarm(endpoints: readonly Endpoint[], { memberId, type }: Alarm, options: CallOptions = {}): Promise<void> {
    return this.call(endpoints, options, async (client, limits) => {
      await client.disarm(wireId(memberId), alarmTypes[type], limits);
    });
  }

  shut(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<void> {
    return this.call(endpoints, options, async (client, limits) => {
      await client.raise(wireId(shutId), AlarmType.CORRUPT, limits);
    });
  }

  async open(endpoints: readonly Endpoint[], options: CallOptions = {}): Promise<void> {
    // Members refuse to revoke a lease under the alarm. The list comes first, so that the leases end right after it.
    const marked = await this.#findMarked(endpoints, options);
    await this.disarm(endpoints, { type: 'Shut', memberId: shutId }, options);
    await this.call(endpoints, options, (client, limits) => revokeMarked(client, marked, limits));
  }

  /** Asks every member, since one that could not read its old data has marked nothing. */
  async #findMarked(endpoints: readonly Endpoint[], options: CallOptions): Promise<ReadonlySet<string>> {
    const soon = { ...options, timeoutMs: listMs };
    const answers = await Promise.allSettled(endpoints.map((endpoint) => this.call([endpoint], soon, listMarked)));
    const lists = answers.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
    return new Set(lists.length > 0 ? lists.flat() : await this.call(endpoints, options, listMarked));
  }

  recordsHash(endpoint: Endpoint, revision: number, options: CallOptions = {}): Promise<RecordsHash> {
    return this.call([endpoint], options, async (client, limits) => {
      const { hash, compactRevision } = await client.hashKv(revision, limits);
      return { hash, compactRevision };
    });
  }

  keys(endpoints: readonly Endpoint[], { signal }: CallOptions = {}): LiveKeys {
    return new EtcdKeys(endpoints, (some, options, action) => this.call(some, options, action), signal);
  }

  openFeed({ url, tls, user }: Endpoint): ChangeFeed {
    try {
      return new EtcdFeed(
        new EtcdClient({ endpoints: [url], tls, user, quietMs: feedQuietMs }),
        translate,
        this.maxBehind,
        this.type === 'Etcd',
      );
    } catch (error) {
      throw translate(error);
    }
  }

  close(): void {
    for (const { client, idle } of this.#connections.values()) {
      clearTimeout(idle);
      client.close();
    }
    this.#connections.clear();
  }

  /** Makes one call, or several with a common deadline. Errors become EngineErrors. */
  protected async call<T>(
    endpoints: readonly Endpoint[],
    { timeoutMs = callTimeoutMs, signal }: CallOptions,
    action: (client: EtcdClient, limits: Limits) => Promise<T>,
  ): Promise<T> {
    const connection = this.hold(endpoints);
    // Leaves time to find out why there is no answer.
    const only = endpoints.length === 1 ? endpoints[0] : undefined;
    const deadlineMs = only !== undefined && timeoutMs > 2 * knockMs ? timeoutMs - knockMs : timeoutMs;
    try {
      return await action(connection.client, { deadlineMs, signal });
    } catch (error) {
      const silent = error instanceof EtcdError && error.code === 'ETCD_DEADLINE_EXCEEDED';
      if (!silent || only === undefined) throw translate(error);
      const reason = await diagnoseTimeout(only.url);
      throw new EngineError('ENGINE_UNAVAILABLE', error.message, { cause: error, reason });
    } finally {
      connection.release();
    }
  }

  /** A connection that stays open until it is released. */
  protected hold(endpoints: readonly Endpoint[]): { client: EtcdClient; release: () => void } {
    const key = endpoints.map(connectionKey).join(',');
    let connection = this.#connections.get(key);
    if (connection === undefined) {
      try {
        // Members of one cluster are reached with the same certificates, by the same user.
        const { tls = {}, user } = endpoints[0] ?? {};
        connection = {
          client: new EtcdClient({ endpoints: endpoints.map(({ url }) => url), tls, user }),
          users: 0,
          idle: undefined,
        };
      } catch (error) {
        throw translate(error);
      }
      this.#connections.set(key, connection);
    }
    const mine = connection;
    mine.users += 1;
    const release = () => {
      mine.users -= 1;
      if (mine.users > 0 || this.#connections.get(key) !== mine) return;
      // The same timer again: new ones would live long enough to fill V8's old heap.
      mine.idle = mine.idle?.refresh() ?? this.#closeWhenIdle(key, mine);
    };
    return { client: mine.client, release };
  }

  #closeWhenIdle(key: string, connection: Connection): NodeJS.Timeout {
    const close = () => {
      if (connection.users > 0) return;
      this.#connections.delete(key);
      connection.client.close();
    };
    return setTimeout(close, idleMs).unref();
  }
}

/** The connection keys of endpoints, which are used again and again. */
const keys = new WeakMap<Endpoint, string>();

/** Endpoints with other certificates or another user get a connection of their own. */
function connectionKey(endpoint: Endpoint): string {
  const known = keys.get(endpoint) ?? keyOf(endpoint);
  keys.set(endpoint, known);
  return known;
}

function keyOf({ url, tls, user }: Endpoint): string {
  if (tls === undefined && user === undefined) return url;
  const hash = createHash('sha256');
  const parts = [tls?.ca, tls?.cert, tls?.key, tls?.serverName, user?.name, user?.password];
  for (const part of parts) hash.update(part ?? '').update('\0');
  return `${url} ${hash.digest('base64')}`;
}

/** Whether the member has applied all entries that it knows to be committed. */
const hasApplied = ({ raftIndex, raftAppliedIndex }: StatusResponse): boolean => raftAppliedIndex >= raftIndex;

function memberOf(member: WireMember): Member {
  return {
    id: hexId(member.ID),
    name: member.name,
    peerUrls: member.peerURLs,
    clientUrls: member.clientURLs,
    isLearner: member.isLearner,
  };
}

/** Reads an alarm from a status. A request for the alarms themselves would go through etcd's log at every poll. */
function alarmOf(text: string): Alarm | undefined {
  // Protobuf's text form leaves out fields that are 0.
  const match = /^(?:memberID:(\d+) +)?alarm:(NOSPACE|CORRUPT)\s*$/.exec(text);
  if (!match) return undefined;
  const memberId = hexId(match[1] ?? '0');
  return { type: match[2] === 'NOSPACE' ? 'NoSpace' : memberId === shutId ? 'Shut' : 'Corrupt', memberId };
}

/** The id of a member as requests need it. */
function wireId(id: string): string {
  if (!/^[0-9a-f]{1,16}$/.test(id)) throw refused(`"${id}" is not the id of a member in hexadecimal`);
  return decimalId(id);
}

export function refused(message: string): EngineError {
  return new EngineError('ENGINE_REFUSED', message);
}

export function translate(error: unknown): unknown {
  if (!(error instanceof EtcdError)) return error;
  const code = isUnwelcome(error) ? 'ENGINE_FORBIDDEN' : (codes[error.code] ?? 'ENGINE_REFUSED');
  const hasReason = code === 'ENGINE_UNAVAILABLE' || error.code === 'ETCD_TLS_REFUSED';
  return new EngineError(code, error.message, { cause: error, reason: hasReason ? reasonOf(error) : undefined });
}
