/** `Lease` of the etcd protocol: granted and revoked through the log, kept alive by the leader's clock. */
import { randomBytes } from 'node:crypto';
import { type Clock, keepAliveClock } from '../../../base/clock.ts';
import type { Log } from '../../../base/log.ts';
import { etcdError } from '../../../etcd/errors.ts';
import {
  LeaseGrantRequest,
  type LeaseGrantResponse,
  type LeaseLeasesResponse,
  LeaseRevokeRequest,
  type LeaseRevokeResponse,
  type LeaseTimeToLiveRequest,
  type LeaseTimeToLiveResponse,
  type ResponseHeader,
} from '../../../etcd/gen/rpc.ts';
import { methods } from '../../../etcd/methods.ts';
import { type Caller, type Route, type StreamingCall, stream, unary } from '../../../etcd/routes.ts';
import { type Key, type LeaseId, noLease } from '../../mvcc/types.ts';
import type { Channel } from '../../peers/peer-channel.ts';
import type { PeerTransport } from '../../peers/peer-transport.ts';
import type { MemberDriver } from '../../run/member-driver.ts';
import type { KeyValues } from '../../state/kv.ts';
import { headersOf } from '../answer-headers.ts';
import type { Membership } from '../membership.ts';
import type { Quota } from '../quota.ts';
import type { Access } from '../user-access.ts';
import { proposeAs } from '../users/propose-as.ts';
import { Leader } from './ask-leader.ts';
import { keepAlive } from './keep-alives.ts';
import { LeaseCounters } from './lease-counters.ts';
import { Asking, answerOn } from './lease-questions.ts';
import { Lessor, noSuchLease } from './lessor.ts';

/** In seconds, as in etcd. */
const longestTtl = 9_000_000_000;
/** etcd's estimate of what a lease costs. */
const leaseBytes = 64;
const checkpointMs = 5 * 60_000;

export interface LeaseServiceOptions {
  readonly keyValues: KeyValues;
  readonly driver: MemberDriver;
  readonly membership: Pick<Membership, 'isLearner'>;
  readonly quota: Pick<Quota, 'admit'>;
  readonly access: Access;
  readonly transport: Pick<PeerTransport, 'openLeaseChannel'>;
  readonly log: Log;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly requestTimeoutMs: number;
  /**
   * Write the remaining time of long leases to the log now and then, so that a new leader does not give them their
   * whole time again.
   */
  readonly checkpoints: boolean;
  /** Default: the machine's clock. */
  readonly clock?: Clock | undefined;
}

/** Time for an election and a half: a shorter lease could not be kept alive while the leader changes. */
export function shortestTtl(heartbeatMs: number, electionMs: number): number {
  const ticks = Math.floor(electionMs / heartbeatMs);
  return Math.ceil((Math.floor((3 * ticks) / 2) * heartbeatMs) / 1000);
}

export class LeaseService {
  readonly routes: readonly Route[];
  readonly counters = new LeaseCounters();
  readonly #options: LeaseServiceOptions;
  readonly #headers: (revision: number) => ResponseHeader;
  readonly #shortestTtl: number;
  readonly #lessor: Lessor;
  readonly #leader: Leader;
  readonly #streams = new Set<StreamingCall<never, never>>();
  /** The connection to the leader that was asked last. */
  #asking: Asking | undefined;

  constructor(options: LeaseServiceOptions) {
    this.#options = options;
    const { keyValues, driver, log, heartbeatMs, electionMs, requestTimeoutMs, clock = keepAliveClock } = options;
    this.#headers = headersOf(driver);
    this.#shortestTtl = shortestTtl(heartbeatMs, electionMs);
    this.#lessor = new Lessor({
      keyValues,
      driver,
      clock,
      log,
      electionMs,
      counters: this.counters,
      checkpointMs: options.checkpoints ? checkpointMs : undefined,
    });
    this.#leader = new Leader({
      driver,
      clock,
      timeoutMs: requestTimeoutMs,
      answer: (questions) => void this.#lessor.take(questions),
      ask: (leader, questions) => {
        if (this.#asking?.to !== leader) {
          this.#asking?.close();
          this.#asking = new Asking(leader, (to) => options.transport.openLeaseChannel(to));
        }
        void this.#asking.ask(questions);
      },
    });
    keyValues.watchLeases((id) => this.#lessor.onLease(id));
    this.routes = [
      unary(methods.leaseGrant, (request, caller) => this.#grant(request, caller)),
      unary(methods.leaseRevoke, (request, caller) => this.#revoke(request, caller)),
      unary(methods.leaseTimeToLive, (request, caller) => this.#timeToLive(request, caller)),
      unary(methods.leaseLeases, (_, caller) => this.#list(caller)),
      stream(methods.leaseKeepAlive, (call) => {
        this.#expectVoter();
        const { caller } = call;
        this.#streams.add(call);
        keepAlive(call, {
          header: () => this.#header(),
          renew: (id) => this.renew(id, caller),
          onEnd: () => this.#streams.delete(call),
        });
      }),
    ];
  }

  onApplied(): void {
    this.#lessor.onChange();
  }

  onLeader(): void {
    this.#lessor.onChange();
    this.#leader.onLeader();
  }

  /** Another member asks this one, because it takes it for the leader. */
  answer(channel: Channel): void {
    answerOn(channel, (questions) => void this.#lessor.take(questions));
  }

  stop(): void {
    for (const call of this.#streams) call.end(etcdError('ETCD_STOPPED'));
    this.#lessor.stop();
    this.#leader.stop();
    this.#asking?.close();
  }

  /** Seconds that the lease lives from now on; 0: there is no such lease. */
  async renew(id: LeaseId, caller: Caller): Promise<number> {
    const { access } = this.#options;
    access.expectLease(access.identify(caller), this.#keysOf(id), 'write');
    return Math.max(0, await this.#leader.ask('renew', id));
  }

  async #grant({ ID, TTL }: LeaseGrantRequest, caller: Caller): Promise<LeaseGrantResponse> {
    this.#expectVoter();
    const { keyValues, driver, quota, access } = this.#options;
    const identity = access.identify(caller);
    access.expectUser(identity);
    await quota.admit(leaseBytes);
    if (TTL > longestTtl) throw etcdError('ETCD_LEASE_TTL_TOO_LARGE');
    const request = { ID: ID === noLease ? newId() : ID, TTL: Math.max(TTL, this.#shortestTtl) };
    await keyValues.propose(driver, 'leaseGrant', request, LeaseGrantRequest.encode(request).finish(), identity);
    return { header: this.#header(), ...request, error: '' };
  }

  async #revoke(request: LeaseRevokeRequest, caller: Caller): Promise<LeaseRevokeResponse> {
    this.#expectVoter();
    const { keyValues, driver, access } = this.#options;
    access.expectUser(access.identify(caller));
    if (request.ID === noLease) throw etcdError('ETCD_LEASE_NOT_FOUND');
    const bytes = LeaseRevokeRequest.encode(request).finish();
    const revision = await proposeAs(access, caller, (identity) =>
      keyValues.propose(driver, 'leaseRevoke', request, bytes, identity),
    );
    return { header: this.#header(revision) };
  }

  async #timeToLive({ ID, keys }: LeaseTimeToLiveRequest, caller: Caller): Promise<LeaseTimeToLiveResponse> {
    this.#expectVoter();
    const { keyValues, driver, access } = this.#options;
    access.expectUser(access.identify(caller));
    // The leader knows the time. This member knows the keys, once it has applied all that was committed before.
    const [seconds] = await Promise.all([this.#leader.ask('left', ID), driver.linearize()]);
    if (keys) access.expectLease(access.identify(caller), this.#keysOf(ID), 'read');
    const lease = keyValues.store.leases.get(ID);
    const header = this.#header();
    if (seconds === noSuchLease || lease === undefined) return { header, ID, TTL: -1, grantedTTL: 0, keys: [] };
    const names = keys ? Array.from(lease.keys, (key) => Buffer.from(key, 'latin1')) : [];
    return { header, ID, TTL: seconds, grantedTTL: lease.ttl, keys: names };
  }

  /** The leader names them in the order in which they end, as etcd does. */
  async #list(caller: Caller): Promise<LeaseLeasesResponse> {
    this.#expectVoter();
    const { keyValues, access } = this.#options;
    const identity = access.identify(caller);
    const ids: LeaseId[] = [];
    for (const { id, keys } of keyValues.store.leases.values()) {
      access.expectLease(identity, keys, 'read');
      ids.push(id);
    }
    const end = (id: LeaseId): number => this.#lessor.endOf(id) ?? 0;
    return { header: this.#header(), leases: ids.sort((a, b) => end(a) - end(b)).map((ID) => ({ ID })) };
  }

  #keysOf(id: LeaseId): Iterable<Key> {
    return this.#options.keyValues.store.leases.get(id)?.keys ?? [];
  }

  #expectVoter(): void {
    if (this.#options.membership.isLearner) throw etcdError('ETCD_NOT_SUPPORTED_FOR_LEARNER');
  }

  #header(revision = this.#options.keyValues.revision): ResponseHeader {
    return this.#headers(revision);
  }
}

/** Positive, like etcd's own. */
const newId = (): LeaseId => ((randomBytes(8).readBigUInt64BE() >> 1n) | 1n).toString();
