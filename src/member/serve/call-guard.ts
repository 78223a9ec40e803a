/**
 * What etcd checks before it looks at a call: that this member is a voter, and that there is a leader if the client
 * requires one.
 */
import { etcdError } from '../../etcd/errors.ts';
import { methods } from '../../etcd/methods.ts';
import type { Caller, CallListener, Route, StreamingCall, StreamRoute } from '../../etcd/routes.ts';
import type { MemberDriver } from '../run/member-driver.ts';
import type { Membership } from './membership.ts';
import type { Access } from './user-access.ts';

export interface GuardOptions {
  readonly hasLeader: () => boolean;
  readonly isLearner: () => boolean;
  readonly electionMs: number;
}

/** Streams are ended when this many elections have failed: opening many again costs more than refusing new ones. */
const electionsToWait = 3;
/** What a learner answers as well. Calls that are no streams check that themselves. */
const forLearners = new Set([methods.status, methods.range, methods.snapshot].map(({ path }) => path));

export class Guard {
  readonly #options: GuardOptions;
  /** Streams whose clients require a leader all the time. */
  readonly #streams = new Set<StreamingCall<never, unknown>>();
  readonly #timer: NodeJS.Timeout;
  #withoutLeader = 0;

  constructor(options: GuardOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#look(), options.electionMs);
    this.#timer.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  of(route: Route): Route {
    const { hasLeader } = this.#options;
    if (route.kind === 'stream') return { ...route, open: (call) => this.#open(route, call) };
    const { perform } = route;
    return {
      ...route,
      perform: (request, caller) => {
        // In this order, so that the client's wish is looked up only when it matters.
        if (!hasLeader() && caller.requiresLeader) throw etcdError('ETCD_NO_LEADER');
        return perform(request, caller);
      },
    };
  }

  #open<Q, R>({ method, open }: StreamRoute<Q, R>, call: StreamingCall<Q, R>): void {
    const { hasLeader, isLearner } = this.#options;
    if (isLearner() && !forLearners.has(method.path)) throw etcdError('ETCD_NOT_SUPPORTED_FOR_LEARNER');
    if (!call.caller.requiresLeader) {
      open(call);
      return;
    }
    if (!hasLeader()) throw etcdError('ETCD_NO_LEADER');
    const watched = call as unknown as StreamingCall<never, unknown>;
    const listen = (listener: CallListener<Q>): void => {
      this.#streams.add(watched);
      call.listen({
        onRequest: (request) => listener.onRequest(request),
        onHalfClose: () => listener.onHalfClose(),
        onDrain: () => listener.onDrain(),
        onEnd: () => {
          this.#streams.delete(watched);
          listener.onEnd();
        },
      });
    };
    open({ ...call, listen });
  }

  #look(): void {
    this.#withoutLeader = this.#options.hasLeader() ? 0 : this.#withoutLeader + 1;
    if (this.#withoutLeader < electionsToWait) return;
    for (const stream of this.#streams) stream.end(etcdError('ETCD_NO_LEADER'));
  }
}

/** What services check themselves, because it depends on the request. All functions throw an `EtcdError`. */
export interface CallChecks {
  /** As in etcd, a learner answers only serializable reads, status and snapshots. */
  expectVoter(): void;
  expectUser(caller: Caller): void;
  expectRoot(caller: Caller): void;
  /** Checks the users as they are now: this member may not know yet that a user is not root any more. */
  expectRootNow(caller: Caller): Promise<void>;
}

export interface CheckedParts {
  readonly driver: Pick<MemberDriver, 'linearize'>;
  readonly membership: Pick<Membership, 'isLearner'>;
  readonly access: Access;
}

export function callChecks({ driver, membership, access }: CheckedParts): CallChecks {
  const expectRoot = (caller: Caller): void => access.expectRoot(access.identify(caller));
  return {
    expectVoter: () => {
      if (membership.isLearner) throw etcdError('ETCD_NOT_SUPPORTED_FOR_LEARNER');
    },
    expectUser: (caller) => access.expectUser(access.identify(caller)),
    expectRoot,
    expectRootNow: async (caller) => {
      await driver.linearize();
      expectRoot(caller);
    },
  };
}
