/** A small typed client of the etcd v3 protocol: for engines, the command line and tests. Speaks to real etcd too. */
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, Metadata, type MethodDefinition } from '@grpc/grpc-js';
import { closedMessage, isServiceError, neverSent, seesTooFew, toEtcdError } from './call-errors.ts';
import { Channels, type Kind } from './channels.ts';
import { connects } from './connecting.ts';
import { parseEndpoint } from './endpoint.ts';
import { EtcdError, type EtcdErrorCode } from './errors.ts';
import type { HashKeysRequest, HashKeysResponse } from './gen/raftsman.ts';
import {
  AlarmRequest,
  AlarmRequest_AlarmAction,
  type AlarmResponse,
  type AlarmType,
  type CompactionResponse,
  Compare,
  Compare_CompareResult,
  Compare_CompareTarget,
  type DefragmentResponse,
  DeleteRangeRequest,
  type DeleteRangeResponse,
  type HashKVResponse,
  type LeaseTimeToLiveResponse,
  type MemberAddResponse,
  type MemberListResponse,
  type MemberPromoteResponse,
  type MemberRemoveResponse,
  type MemberUpdateResponse,
  type MoveLeaderResponse,
  PutRequest,
  type PutResponse,
  RangeRequest,
  type RangeResponse,
  type StatusResponse,
  TxnRequest,
  type TxnResponse,
  WatchCreateRequest,
} from './gen/rpc.ts';
import { authMethods, memberMethods, methods } from './methods.ts';
import { putOp, withDefaults } from './requests.ts';
import { type ClientTls, secureContextOf } from './security.ts';
import { openSnapshot, type SnapshotStream } from './snapshot-stream.ts';
import { status } from './status.ts';
import { StatusClient } from './status-client/status-client.ts';
import { openWatch, type WatchCall } from './watch-call.ts';

export interface EtcdClientOptions {
  /**
   * `http://host:port` or `https://host:port`. The client tries the next one when one cannot be reached (UNAVAILABLE).
   */
  readonly endpoints: readonly string[];
  /** For https endpoints. New certificates need a new client. */
  readonly tls?: ClientTls;
  /** The user to sign in as, where members have users and the client certificate names none. */
  readonly user?: PasswordUser;
  /** For each call, over all endpoints, in milliseconds. Default: 5000. The stream of a snapshot has no deadline. */
  readonly deadlineMs?: number;
  /**
   * After how long a silence an open call is checked by a ping. For callers that notice a dead member by themselves.
   */
  readonly quietMs?: number;
}

export interface PasswordUser {
  readonly name: string;
  readonly password: string;
  /** The cluster's other members. A learner signs no user in, but accepts the tokens of the others. */
  readonly otherUrls?: () => readonly string[];
}

export interface EtcdCallOptions {
  /** Instead of the client's own deadline. For a snapshot: until the stream has begun. */
  readonly deadlineMs?: number;
  /** Cancels the call, or the stream. */
  readonly signal?: AbortSignal;
  /** A token from `Auth.Authenticate`. It replaces the client's user and the user that its certificate names. */
  readonly token?: string;
  /** Further gRPC metadata, by name. */
  readonly metadata?: Readonly<Record<string, string>>;
}

/** How members refuse a token that has expired, or that was issued before users were changed. */
const ended: readonly EtcdErrorCode[] = ['ETCD_AUTH_TOKEN', 'ETCD_AUTH_OLD_REVISION'];
/**
 * Pauses between tries of a new token. An etcd refuses it until it has applied the sign-in that another member answered
 * (etcd issue 18437).
 */
const newTokenPausesMs = [10, 40, 150, 400];
/** How members refuse a client that has not signed in, or whose certificate names another user. */
const unsigned: readonly EtcdErrorCode[] = ['ETCD_USER_EMPTY', 'ETCD_USER_NOT_FOUND', 'ETCD_PERMISSION_DENIED'];

function metadataOf({ token, metadata: given }: EtcdCallOptions): Metadata {
  const metadata = new Metadata();
  for (const name in given) metadata.set(name, given[name]!);
  if (token !== undefined) metadata.set('token', token);
  return metadata;
}

const cancelled = (why: string): EtcdError => new EtcdError('ETCD_CANCELLED', status.CANCELLED, why);

/** The longest time to connect to an endpoint while others are left to try, in milliseconds. */
const connectMs = 2_000;

/**
 * A sign-in goes on for this long, even if the call that began it has given up. On a busy member it takes longer than a
 * poll may, and every new try would make the member busier.
 */
const signInMs = 10_000;

/** Every method rejects with an `EtcdError` (errors.ts) that holds the server's message and gRPC status. */
export class EtcdClient {
  /** For each endpoint. */
  readonly #channels: readonly Channels[];
  /** Set when there is only one endpoint: such a client asks one member for its status again and again. */
  readonly #statusClient: StatusClient | undefined;
  readonly #deadlineMs: number;
  readonly #user: PasswordUser | undefined;
  readonly #tls: ClientTls | undefined;
  #token: string | undefined;
  #signingIn: Promise<string> | undefined;
  /** The endpoint that answered last. */
  #preferred = 0;
  #closed = false;

  /** Connects when first used. Fails with `ETCD_INVALID_ENDPOINT` or `ETCD_TLS_INVALID`. */
  constructor(options: EtcdClientOptions) {
    if (options.endpoints.length === 0) {
      throw new EtcdError('ETCD_INVALID_ENDPOINT', status.INVALID_ARGUMENT, 'no endpoint given');
    }
    this.#deadlineMs = options.deadlineMs ?? 5_000;
    this.#user = options.user;
    this.#tls = options.tls;
    const { endpoints, tls = {} } = options;
    const { serverName } = tls;
    const addresses = endpoints.map(parseEndpoint);
    const isSecure = addresses.some((address) => address.isSecure);
    const isAlone = addresses.length === 1;
    const first = isSecure ? secureContextOf(tls, isAlone ? 'status' : 'data') : undefined;
    if (isAlone) this.#statusClient = new StatusClient({ address: addresses[0]!, context: first, serverName });
    let forData = isAlone ? undefined : first;
    // Made when it is needed: the operator has clients for a thousand members, and asks most of them only for their
    // status.
    const context = () => {
      if (isSecure) forData ??= secureContextOf(tls, 'data');
      return forData;
    };
    this.#channels = addresses.map(
      (address, at) => new Channels(endpoints[at]!, address, context, { serverName, quietMs: options.quietMs }),
    );
  }

  range(request: Partial<RangeRequest>, options?: EtcdCallOptions): Promise<RangeResponse> {
    const whole = withDefaults(RangeRequest, request);
    if (whole.countOnly && whole.serializable) return this.#look(methods.range, whole, options);
    return this.#unary(methods.range, whole, true, options, whole.countOnly ? 'words' : 'data');
  }

  /** A linearizable read of no data, for the cluster's ID and revision in its header. Cheap enough to be polled. */
  readHeader(options?: EtcdCallOptions): Promise<RangeResponse> {
    return this.#look(methods.range, withDefaults(RangeRequest, { key: new Uint8Array(1), countOnly: true }), options);
  }

  /** The lease's ID is decimal. */
  leaseTimeToLive(ID: string, options?: EtcdCallOptions): Promise<LeaseTimeToLiveResponse> {
    return this.#look(methods.leaseTimeToLive, { ID, keys: false }, options);
  }

  put(request: Partial<PutRequest>, options?: EtcdCallOptions): Promise<PutResponse> {
    return this.#unary(
      methods.put,
      withDefaults(PutRequest, request),
      false,
      options,
      request.prevKv ? 'data' : 'words',
    );
  }

  deleteRange(request: Partial<DeleteRangeRequest>, options?: EtcdCallOptions): Promise<DeleteRangeResponse> {
    const kind = request.prevKv ? 'data' : 'words';
    return this.#unary(methods.deleteRange, withDefaults(DeleteRangeRequest, request), false, options, kind);
  }

  txn(request: Partial<TxnRequest>, options?: EtcdCallOptions): Promise<TxnResponse> {
    return this.#unary(methods.txn, withDefaults(TxnRequest, request), false, options, 'data');
  }

  /**
   * Resolves when the cluster would accept a write now. The request goes through the log like any write, with the
   * checks of quota, alarms and rights. It changes nothing, since its condition is never true: a version below 0.
   */
  async proveWrite(options?: EtcdCallOptions): Promise<void> {
    const key = Buffer.from('raftsman/proof-of-a-write');
    const never = withDefaults(Compare, {
      key,
      target: Compare_CompareTarget.VERSION,
      result: Compare_CompareResult.LESS,
      targetUnion: { $case: 'version', value: 0 },
    });
    await this.#unary(
      methods.txn,
      withDefaults(TxnRequest, { compare: [never], success: [putOp({ key })] }),
      true,
      options,
    );
  }

  compact(revision: number, physical = false, options?: EtcdCallOptions): Promise<CompactionResponse> {
    return this.#unary(methods.compact, { revision, physical }, false, options, physical ? 'work' : 'words');
  }

  memberList(linearizable = true, options?: EtcdCallOptions): Promise<MemberListResponse> {
    return this.#look(methods.memberList, { linearizable }, options);
  }

  /** Member ids are decimal, as `memberList` returns them. */
  memberAdd(peerURLs: readonly string[], isLearner = false, options?: EtcdCallOptions): Promise<MemberAddResponse> {
    return this.#unary(methods.memberAdd, { peerURLs: [...peerURLs], isLearner }, false, options);
  }

  memberRemove(ID: string, options?: EtcdCallOptions): Promise<MemberRemoveResponse> {
    return this.#unary(methods.memberRemove, { ID }, false, options);
  }

  memberUpdate(ID: string, peerURLs: readonly string[], options?: EtcdCallOptions): Promise<MemberUpdateResponse> {
    return this.#unary(methods.memberUpdate, { ID, peerURLs: [...peerURLs] }, false, options);
  }

  memberPromote(ID: string, options?: EtcdCallOptions): Promise<MemberPromoteResponse> {
    return this.#unary(methods.memberPromote, { ID }, false, options);
  }

  /** Only the leader accepts this call: use a client with the leader's endpoint alone. */
  moveLeader(targetID: string, options?: EtcdCallOptions): Promise<MoveLeaderResponse> {
    return this.#unary(methods.moveLeader, { targetID }, false, options);
  }

  /** The status of the endpoint that answers: use a client with one endpoint to ask a certain member. */
  status(options?: EtcdCallOptions): Promise<StatusResponse> {
    return this.#look(methods.status, {}, options);
  }

  hashKv(revision = 0, options?: EtcdCallOptions): Promise<HashKVResponse> {
    return this.#unary(methods.hashKv, { revision }, true, options);
  }

  /** Only Raftsman's own members know this call. Others answer ETCD_UNIMPLEMENTED. */
  hashKeys(request: HashKeysRequest, options?: EtcdCallOptions): Promise<HashKeysResponse> {
    return this.#unary(memberMethods.hashKeys, request, true, options);
  }

  alarms(options?: EtcdCallOptions): Promise<AlarmResponse> {
    return this.#unary(methods.alarm, withDefaults(AlarmRequest), true, options);
  }

  /** Raises an alarm for the member with this decimal id, which need not exist. */
  raise(memberID: string, alarm: AlarmType, options?: EtcdCallOptions): Promise<AlarmResponse> {
    return this.#unary(methods.alarm, { action: AlarmRequest_AlarmAction.ACTIVATE, memberID, alarm }, true, options);
  }

  /**
   * Disarms the alarm of the member with this decimal id. Returns the disarmed alarms: none if the alarm was not
   * active.
   */
  disarm(memberID: string, alarm: AlarmType, options?: EtcdCallOptions): Promise<AlarmResponse> {
    return this.#unary(methods.alarm, { action: AlarmRequest_AlarmAction.DEACTIVATE, memberID, alarm }, false, options);
  }

  /**
   * Defragments the endpoint that answers. An etcd serves no other request meanwhile: use a client with one endpoint,
   * and a long deadline.
   */
  defragment(options?: EtcdCallOptions): Promise<DefragmentResponse> {
    return this.#unary(methods.defragment, {}, false, options, 'work');
  }

  /**
   * For etcd's methods without a function of their own here, such as `authMethods`. Never repeated once it was sent,
   * since it may change something.
   */
  call<Q, R>(method: MethodDefinition<Q, R>, request: Q, options?: EtcdCallOptions): Promise<R> {
    return this.#unary(method, request, false, options);
  }

  /** Resolves when the stream has begun. */
  snapshot(options: EtcdCallOptions = {}): Promise<SnapshotStream> {
    return this.#asUser(options, (given) =>
      this.#anywhere(true, given, 'data', (client, deadlineMs, endpoint) =>
        openSnapshot(endpoint, client, deadlineMs, { signal: given.signal, metadata: metadataOf(given) }),
      ),
    );
  }

  /** Resolves when the member has created the watch. */
  watch(request: Partial<WatchCreateRequest>, options: EtcdCallOptions = {}): Promise<WatchCall> {
    const whole = withDefaults(WatchCreateRequest, request);
    return this.#asUser(options, (given) =>
      this.#anywhere(true, given, 'data', (client, deadlineMs, endpoint) =>
        openWatch(endpoint, client, whole, { deadlineMs, signal: given.signal, metadata: metadataOf(given) }),
      ),
    );
  }

  /** Calls that have reached a server may still get their answer; calls that wait for a connection fail. Idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#statusClient?.close();
    for (const channels of this.#channels) channels.close();
  }

  /** For calls with small answers that are repeated again and again. */
  #look<Q, R>(method: MethodDefinition<Q, R>, request: Q, options: EtcdCallOptions = {}): Promise<R> {
    const statusClient = this.#statusClient;
    if (statusClient === undefined) return this.#unary(method, request, true, options);
    return this.#asUser(options, async ({ deadlineMs = this.#deadlineMs, signal, token }) => {
      if (signal?.aborted) throw cancelled('cancelled by the caller');
      try {
        return await statusClient.call(method, request, { deadlineMs, signal, token });
      } catch (error) {
        throw isServiceError(error) ? toEtcdError(error, this.#channels[0]!.endpoint) : error;
      }
    });
  }

  #unary<Q, R>(
    method: MethodDefinition<Q, R>,
    request: Q,
    repeatable: boolean,
    options: EtcdCallOptions = {},
    kind: Kind = 'words',
  ): Promise<R> {
    return this.#asUser(options, (given) => this.#ask(method, request, repeatable, given, kind));
  }

  /**
   * Signs in only after a member has refused the call. Signing in goes through the log and needs a leader, and many
   * calls need neither. A refused call has done nothing yet, so it can be repeated.
   */
  async #asUser<T>(options: EtcdCallOptions, attempt: (options: EtcdCallOptions) => Promise<T>): Promise<T> {
    if (this.#user === undefined || options.token !== undefined) return attempt(options);
    const began = performance.now();
    const token = this.#token;
    try {
      return await attempt(token === undefined ? options : { ...options, token });
    } catch (error) {
      const mayPass = token === undefined ? [...ended, ...unsigned] : ended;
      if (!(error instanceof EtcdError) || !mayPass.includes(error.code)) throw error;
      const deadlineMs = () => Math.max(1, (options.deadlineMs ?? this.#deadlineMs) - (performance.now() - began));
      const fresh = await this.#signIn(this.#user, token, deadlineMs()).catch((failure: unknown) => {
        // Users are off, so the refusal was about something else: a call that names a user who does not exist.
        throw failure instanceof EtcdError && failure.code === 'ETCD_AUTH_NOT_ENABLED' ? error : failure;
      });
      const attemptSigned = () => attempt({ ...options, token: fresh, deadlineMs: deadlineMs() });
      for (const pauseMs of newTokenPausesMs) {
        try {
          return await attemptSigned();
        } catch (refusal) {
          const isUnknown = refusal instanceof EtcdError && refusal.code === 'ETCD_AUTH_TOKEN';
          if (!isUnknown || deadlineMs() < 2 * pauseMs) throw refusal;
        }
        await delay(pauseMs);
      }
      return attemptSigned();
    }
  }

  /** `refused`: the token that was refused, if any. Calls that are refused at the same time share one sign-in. */
  async #signIn(user: PasswordUser, refused: string | undefined, deadlineMs: number): Promise<string> {
    if (this.#token !== undefined && this.#token !== refused) return this.#token;
    this.#signingIn ??= this.#fetchToken(user, Math.max(deadlineMs, signInMs))
      .then((token) => {
        this.#token = token;
        return token;
      })
      .finally(() => {
        this.#signingIn = undefined;
      });
    const signingIn = this.#signingIn;
    return new Promise((resolve, reject) => {
      const late = `${this.#channels[this.#preferred]!.endpoint}: no answer to the sign-in within the deadline`;
      const timer = setTimeout(
        () => reject(new EtcdError('ETCD_DEADLINE_EXCEEDED', status.DEADLINE_EXCEEDED, late)),
        deadlineMs,
      );
      signingIn.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }

  async #fetchToken({ name, password, otherUrls }: PasswordUser, deadlineMs: number): Promise<string> {
    const askFor = async (client: EtcdClient, limitMs: number) =>
      (await client.#ask(authMethods.authenticate, { name, password }, true, { deadlineMs: limitMs }, 'words')).token;
    const end = performance.now() + deadlineMs;
    try {
      return await askFor(this, deadlineMs);
    } catch (refusal) {
      if (!(refusal instanceof EtcdError) || refusal.code !== 'ETCD_NOT_SUPPORTED_FOR_LEARNER') throw refusal;
      const others = (otherUrls?.() ?? []).filter((url) => !this.#channels.some(({ endpoint }) => endpoint === url));
      for (const [at, url] of others.entries()) {
        const other = new EtcdClient({ endpoints: [url], tls: this.#tls });
        try {
          return await askFor(other, Math.max(1, (end - performance.now()) / (others.length - at)));
        } catch (error) {
          // Any other failure is that member's own: it is away, or a learner too.
          if (!(error instanceof EtcdError) || error.code === 'ETCD_AUTH_FAILED') throw error;
        } finally {
          other.close();
        }
      }
      throw refusal;
    }
  }

  #ask<Q, R>(
    method: MethodDefinition<Q, R>,
    request: Q,
    repeatable: boolean,
    options: EtcdCallOptions,
    kind: Kind,
  ): Promise<R> {
    return this.#anywhere(
      repeatable,
      options,
      kind,
      (client, deadlineMs) =>
        new Promise<R>((resolve, reject) => {
          const { signal } = options;
          const call = client.makeUnaryRequest(
            method.path,
            method.requestSerialize,
            method.responseDeserialize,
            request,
            metadataOf(options),
            { deadline: Date.now() + deadlineMs },
            (error, response) => {
              signal?.removeEventListener('abort', cancel);
              if (error !== null) reject(error);
              else resolve(response!);
            },
          );
          const cancel = (): void => call.cancel();
          signal?.addEventListener('abort', cancel);
        }),
    );
  }

  /** Tries the endpoints in turn, as long as the call cannot run twice. */
  async #anywhere<T>(
    repeatable: boolean,
    options: EtcdCallOptions,
    kind: Kind,
    attempt: (client: Client, deadlineMs: number, endpoint: string) => Promise<T>,
  ): Promise<T> {
    const { deadlineMs = this.#deadlineMs, signal } = options;
    const count = this.#channels.length;
    const end = performance.now() + deadlineMs;
    const leftMs = (): number => Math.max(1, end - performance.now());
    for (let tried = 0; ; tried++) {
      if (signal?.aborted) throw cancelled('cancelled by the caller');
      if (this.#closed) throw cancelled(closedMessage);
      const at = (this.#preferred + tried) % count;
      const channels = this.#channels[at]!;
      const client = channels.of(kind);
      const others = count - tried - 1;
      // Only connecting has a shorter limit, to leave time for the other endpoints. A call that was sent gets all the
      // time that is left: it is slow for a reason, and the client cannot know whether it was carried out.
      if (others > 0 && !(await connects(client, Math.min(connectMs, leftMs() / (others + 1)), signal))) continue;
      try {
        const result = await attempt(client, leftMs(), channels.endpoint);
        this.#preferred = at;
        return result;
      } catch (error) {
        if (!isServiceError(error)) throw error;
        const undone = neverSent(error) || seesTooFew(error);
        const elsewhere = undone || (repeatable && error.code === status.UNAVAILABLE);
        if (!elsewhere || others <= 0) throw toEtcdError(error, channels.endpoint);
      }
    }
  }
}
