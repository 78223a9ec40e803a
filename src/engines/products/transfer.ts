/**
 * Sends one request for an archive, or with one, to the leader. Nomad and Consul pass it on to their leader themselves.
 *
 * A standby of OpenBao answers such a request itself: it sends its own data, however old, and seals itself on a
 * restore. So only a server that has just said `is_self` gets the request, over the connection on which it said so.
 */
import type { IncomingMessage } from 'node:http';
import { EngineError, NotAllowedError } from '../../base/engine-error.ts';
import { findCode, NOT_KEPT, type ProductRequest, replyOf, unavailable, unexpected } from './connections.ts';
import { isTokenRefusal } from './nomad-and-consul.ts';
import type { Right, ServerState } from './product.ts';
import {
  type Answered,
  at,
  explainAnswer,
  explainBreak,
  explainReply,
  notLeading,
  oneOf,
  type Subject,
  serves,
} from './troubles.ts';
import { dialects, type ServersNamed, type Visit } from './visit.ts';

/** An answer of the leader, with what was known before it. */
export interface FromLeader {
  readonly url: URL;
  readonly answer: IncomingMessage;
  readonly state: ServerState;
}

/** What a transfer needs of its `Servers`. */
export interface Way {
  readonly named: ServersNamed;
  describe(): Subject;
  /** With a connection of its own. `from`: the address that has named this one. */
  visit(url: string, from?: string): Visit;
  ask(visit: Visit): Promise<Answered>;
  /** Why the address that a standby at `from` has named is not used. */
  forbid(from: string, to: string): string | undefined;
  getToken(visit: Visit, from: string): Promise<string | undefined>;
  /** After a refusal. Returns only if a new token may help. */
  checkRefusal(visit: Visit, mayRepeat: boolean): Promise<void>;
}

export interface TransferRequest extends Pick<ProductRequest, 'method' | 'archive' | 'signal'> {
  readonly right: Right;
  readonly path: string;
}

/** Nomad and Consul write the whole archive to their disk before they send a byte, and apply one before they answer. */
const ARCHIVE_MS = 900_000;
/**
 * Behind a load balancer, each try may reach another server. One of five is missed in all of them once in a thousand
 * times.
 */
const ROUNDS = 31;
/** Nomad without a leader takes five seconds to say so, in each round. */
const ELECTION_MS = 15_000;
/**
 * A proxy may pick a server for each request of one connection. With two servers, one answers all 20 once in a million
 * times.
 */
const QUESTIONS = 20;

export class Transfer {
  readonly #way: Way;
  readonly #wanted: TransferRequest;
  /** The addresses that standbys have named, and why they cannot be used. */
  readonly #unreached = new Map<string, string>();
  readonly #open = new Set<Visit>();
  #isSent = false;

  constructor(way: Way, wanted: TransferRequest) {
    this.#way = way;
    this.#wanted = wanted;
  }

  async run(): Promise<FromLeader> {
    const troubles = new Map<string, EngineError>();
    let { urls } = this.#way.named;
    const end =
      performance.now() + (dialects[this.#way.named.product].standbys ? Number.POSITIVE_INFINITY : ELECTION_MS);
    for (let round = 1; urls.length > 0 && round <= ROUNDS && performance.now() < end; round++) {
      try {
        const visits = urls.map((url) => this.#visit(url));
        const all = await Promise.all(visits.map(async (visit) => ({ visit, answer: await this.#way.ask(visit) })));
        this.#wanted.signal?.throwIfAborted();
        for (const { visit, answer } of all.sort((a, b) => leaderFirst(a.answer, b.answer))) {
          try {
            return await this.#reach(visit, answer, round === ROUNDS);
          } catch (error) {
            if (!(error instanceof EngineError) || error instanceof NotAllowedError || this.#isSent) throw error;
            // What a standby says helps more than that another server behind the same address is sealed.
            if (serves(answer.state) || answer.error || round === 1) troubles.set(visit.url, at(visit.url, error));
          }
        }
      } finally {
        for (const { connections } of this.#open) connections.close();
        this.#open.clear();
      }
      urls = urls.filter((url) => troubles.get(url)?.reason === 'noLeader');
    }
    throw oneOf([...troubles.values()]);
  }

  #visit(url: string, from?: string): Visit {
    const visit = this.#way.visit(url, from);
    this.#open.add(visit);
    return visit;
  }

  /** Sends the request to the server at this address if it leads, or else to the one that it names. */
  async #reach(visit: Visit, answer: Answered, isLastRound: boolean): Promise<FromLeader> {
    const { product, isStale, places } = this.#way.named;
    const trouble = explainAnswer(this.#way.describe(), answer);
    if (trouble && !(isStale && answer.state?.role === 'NoLeader')) throw trouble;
    const state = answer.state!;
    const { standbys } = dialects[product];
    const here =
      standbys && state.role !== 'Leader' ? undefined : await this.#send(visit, state, standbys !== undefined);
    if (here) return here;
    const to = URL.parse(state.leaderUrl ?? '')?.origin;
    const there = to === undefined ? 'it names none' : await this.#follow(visit.url, to, state);
    if (typeof there !== 'string') return there;
    const redirected = isLastRound && !state.standbysAnswer && (await this.#tryUntilActive(visit, state));
    if (redirected) return redirected;
    const found = state.role === 'Leader' ? 'leads to another server from one request to the next' : 'is a standby';
    throw notLeading(
      `${visit.url} ${found}, and sends us on to ${to ?? 'the active server'}, which cannot be used from here (${there}). Put an address of the active server into ${places.endpoints}, such as the Service NAME-active of the Helm chart, or correct api_addr of the servers`,
    );
  }

  /** The answer of the server that a standby has named, or why there is none. */
  async #follow(from: string, to: string, { clusterId }: ServerState): Promise<FromLeader | string> {
    const known = this.#unreached.get(to) ?? this.#way.forbid(from, to);
    if (known !== undefined) return known;
    const visit = this.#visit(to, from);
    const { state, error } = await this.#way.ask(visit);
    if (error) {
      this.#unreached.set(to, error.message);
      return error.message;
    }
    if (state.role === 'Sealed') return 'it is sealed';
    if (state.role === 'Leader' && state.clusterId !== clusterId) return 'it belongs to another cluster';
    return (state.role === 'Leader' && (await this.#send(visit, state, true, from))) || 'it is not the active server';
  }

  /**
   * A proxy that takes its servers in turn never gives the question and the request to the same one. Where standbys are
   * seen to redirect, the request does no harm at any of them.
   */
  async #tryUntilActive(visit: Visit, state: ServerState): Promise<FromLeader | undefined> {
    const { standbys } = dialects[this.#way.named.product];
    let doRedirect = false;
    for (let round = 0; standbys && round < ROUNDS; round++) {
      doRedirect ||= (await standbys.findRedirect(visit.calls(undefined))) !== undefined;
      const sent = doRedirect && (await this.#send(visit, state, false));
      if (sent) return sent;
    }
    return undefined;
  }

  /** Undefined if the server turns out not to be the active one. */
  async #send(visit: Visit, state: ServerState, asksFirst: boolean, from = visit.url): Promise<FromLeader | undefined> {
    const url = visit.locate(this.#wanted.path);
    for (let isAgain = false; ; isAgain = true) {
      // A login takes its time, so it comes before the question.
      const token = await this.#way.getToken(visit, from);
      const asked = asksFirst ? await this.#confirm(visit, state) : { isKept: false };
      const answer = asked && (await this.#request(visit, token, asked.isKept));
      if (answer === undefined) return undefined;
      if (answer.statusCode === 200 || answer.statusCode === 204)
        return { url, state, answer: this.#handOver(visit, answer) };
      const reply = await replyOf(url, answer);
      if (reply.status === 307) {
        // A proxy may have taken the archive, but the standby behind it has not.
        this.#isSent = false;
        return undefined;
      }
      if (reply.status === 503) throw notLeading(unexpected(reply).message);
      if (!isTokenRefusal(reply)) throw explainReply(this.#way.describe(), reply);
      await this.#way.checkRefusal(visit, !isAgain && !this.#isSent);
    }
  }

  /** Undefined unless the server says that it is the active one. `isKept`: the other side keeps connections open. */
  async #confirm(visit: Visit, { standbysAnswer }: ServerState): Promise<{ readonly isKept: boolean } | undefined> {
    const { standbys } = dialects[this.#way.named.product];
    let isKept = false;
    for (let left = standbysAnswer ? QUESTIONS : 1; left > 0; left--) {
      if (!(await standbys?.isActive(visit.calls(undefined)))) return undefined;
      isKept ||= visit.connections.wasKept;
    }
    return { isKept };
  }

  /** Undefined if the connection of the question is gone. */
  async #request(visit: Visit, token: string | undefined, needsSameConnection: boolean) {
    const { path, method, right, archive: given } = this.#wanted;
    const archive = given && {
      sizeBytes: given.sizeBytes,
      chunks: () => {
        this.#isSent = true;
        return given.chunks();
      },
    };
    try {
      return await visit.transfer(path, token, { method, archive, needsSameConnection, silentMs: ARCHIVE_MS });
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      if (findCode(error) === NOT_KEPT) return undefined;
      throw explainBreak(this.#way.describe(), right, error);
    }
  }

  /** The connection stays open until the caller has read the answer, or has destroyed it. */
  #handOver(visit: Visit, answer: IncomingMessage): IncomingMessage {
    const { path, right } = this.#wanted;
    this.#open.delete(visit);
    answer.once('close', () => visit.connections.close());
    // Node would only say "aborted".
    answer.socket.prependOnceListener('close', () => {
      const broken = unavailable(visit.locate(path), Object.assign(new Error('aborted'), { code: 'ECONNRESET' }));
      if (!answer.complete) answer.destroy(explainBreak(this.#way.describe(), right, broken));
    });
    return answer;
  }
}

export const leaderFirst = (a: Answered, b: Answered): number =>
  Number(b.state?.role === 'Leader') - Number(a.state?.role === 'Leader');
