/**
 * The servers of one cluster of Vault, Nomad or Consul: how they are, and the requests that only their leader answers.
 */
import { isIP } from 'node:net';
import type { Product } from '../../api/external.ts';
import type { EngineError, NotAllowedError } from '../../base/engine-error.ts';
import { leadsNowhere } from '../unreachable.ts';
import { Connections, hostOf, type ProductRequest } from './connections.ts';
import type { Autopilot, Dialect, Right } from './product.ts';
import { notAllowed, Tokens } from './tokens.ts';
import { type FromLeader, leaderFirst, Transfer, type TransferRequest } from './transfer.ts';
import { type Answered, explainAnswer, type Subject, serves } from './troubles.ts';
import { dialects, type ServersNamed, Visit } from './visit.ts';

export { type Answered, dialects, type FromLeader, type ServersNamed, serves };

/** What the addresses say, the leader first. */
export interface Survey {
  readonly answers: readonly Answered[];
  /** If none of them is the active server of Vault: the answer of the server that a standby names. */
  readonly named?: Answered | undefined;
}

/** How many more connections a single address gets to show the active server: it may be a load balancer before five. */
const MORE_LOOKS = 8;

const doing: Readonly<Record<Right, string>> = {
  save: 'take snapshots',
  restore: 'restore snapshots',
  force: 'restore snapshots',
};

export class Servers {
  readonly product: Product;
  readonly #named: ServersNamed;
  readonly #dialect: Dialect;
  readonly #connections: Connections;
  readonly #tokens: Tokens;
  #isOpenBao: boolean;
  /** Where a token was last used. */
  #used: string | undefined;

  constructor(named: ServersNamed) {
    this.product = named.product;
    this.#named = named;
    this.#dialect = dialects[named.product];
    this.#connections = new Connections(named.tls, named);
    this.#tokens = new Tokens(this.#dialect, named.identities, named.places);
    this.#isOpenBao = named.isOpenBao === true;
  }

  /** What people call the servers, as far as they have answered. */
  get name(): Subject['name'] {
    return this.#isOpenBao ? 'OpenBao' : this.product;
  }

  /** What each address says without a token. The leader comes first. */
  async states(signal?: AbortSignal): Promise<readonly Answered[]> {
    const all = await Promise.all(this.#named.urls.map((url) => this.#ask(this.#at(url, signal))));
    signal?.throwIfAborted();
    return all.sort(leaderFirst);
  }

  /** The same, with a search for the active server's own word: a standby goes on naming the last one after a crash. */
  async survey(signal?: AbortSignal): Promise<Survey> {
    let answers = await this.states(signal);
    const [first] = answers;
    if (!this.#dialect.standbys || first?.state?.role === 'Leader') return { answers };
    const named = await this.#askNamed(answers, signal);
    if (named?.state?.role === 'Leader' || answers.length > 1 || first?.error) return { answers, named };
    for (let look = 0; look < MORE_LOOKS; look++) {
      this.#connections.close();
      const again = await this.states(signal);
      if (again[0]?.state?.role === 'Leader') return { answers: again };
      if (serves(again[0]?.state)) answers = again;
    }
    return { answers, named: named ?? (await this.#askNamed(answers, signal)) };
  }

  async #askNamed(answers: readonly Answered[], signal: AbortSignal | undefined): Promise<Answered | undefined> {
    const standby = answers.find(({ state }) => state?.role === 'Follower');
    const to = URL.parse(standby?.state?.leaderUrl ?? '')?.origin;
    if (standby === undefined || to === undefined || this.#forbid(standby.url, to) !== undefined) return undefined;
    const known = answers.find(({ url }) => new URL(url).origin === to);
    // A standby that names its own address is behind a load balancer.
    if (known) return known.state?.role === 'Follower' ? undefined : known;
    const visit = this.#alone(to, standby.url, signal);
    return this.#ask(visit).finally(() => visit.connections.close());
  }

  /** Undefined if the token may not read it. Throws a NotAllowedError if the servers do not know the token. */
  async autopilot(url: string, signal?: AbortSignal): Promise<Autopilot | undefined> {
    const visit = this.#at(url, signal);
    for (let isAgain = false; ; isAgain = true) {
      const found = await this.#dialect.autopilot(visit.calls(await this.#token(visit)));
      if (found || !this.#tokens.areGiven || (await this.#tokens.areKnown(visit.calls))) return found;
      if (isAgain) throw this.#unknownToken();
    }
  }

  /** What the token lacks for this, if the servers say so beforehand. */
  async lack(url: string, right: Right, signal?: AbortSignal): Promise<string | undefined> {
    const visit = this.#at(url, signal);
    const may = await this.#dialect.may(visit.calls(await this.#token(visit)), right);
    return may === false ? this.#lacking(right) : undefined;
  }

  snapshot(signal?: AbortSignal): Promise<FromLeader> {
    return this.#transfer({ right: 'save', path: this.#dialect.snapshotPath, method: 'GET', signal });
  }

  /** Vault answers before it has applied the archive. Once a server has asked for its bytes, no other one gets them. */
  async restore(
    archive: NonNullable<ProductRequest['archive']>,
    isForced: boolean,
    signal?: AbortSignal,
  ): Promise<void> {
    const right = isForced ? 'force' : 'restore';
    const { answer } = await this.#transfer({ right, ...this.#dialect.restoreBy(isForced), archive, signal });
    answer.destroy();
  }

  async close(): Promise<void> {
    if (this.#used !== undefined) await this.#tokens.revoke(this.#at(this.#used, undefined).calls);
    this.#connections.close();
  }

  /** Why an address is of no use now, and what helps. Undefined if a server there serves. */
  troubleOf(answered: Answered): EngineError | undefined {
    return explainAnswer(this.#describe(), answered);
  }

  #describe(): Subject {
    return { ...this.#named, name: this.name };
  }

  #transfer(wanted: TransferRequest): Promise<FromLeader> {
    const way = {
      named: this.#named,
      describe: () => this.#describe(),
      visit: (url: string, from?: string) => this.#alone(url, from, wanted.signal),
      ask: (visit: Visit) => this.#ask(visit),
      forbid: (from: string, to: string) => this.#forbid(from, to),
      getToken: (visit: Visit, from: string) => this.#token(visit, from),
      checkRefusal: async ({ calls }: Visit, mayRepeat: boolean) => {
        if (!this.#tokens.areGiven || (await this.#tokens.areKnown(calls)))
          throw notAllowed(this.#lacking(wanted.right));
        if (!mayRepeat) throw this.#unknownToken();
      },
    };
    return new Transfer(way, wanted).run();
  }

  #at(url: string, signal: AbortSignal | undefined): Visit {
    return new Visit(this.#named, url, this.#connections, signal);
  }

  /**
   * A visit with one connection, which is its own. The caller closes it. `from`: the address that has named this one.
   */
  #alone(url: string, from: string | undefined, signal: AbortSignal | undefined): Visit {
    // The Helm chart lets servers name each other by the addresses of their pods, which their certificates do not have.
    const known = hostOf(new URL(from ?? url));
    const tls = { ...(isIP(hostOf(new URL(url))) && !isIP(known) ? { serverName: known } : {}), ...this.#named.tls };
    return new Visit(this.#named, url, new Connections(tls, { ...this.#named, keepAlive: true }), signal);
  }

  /**
   * Why the address that a standby names is not used. The token must not travel in the clear, nor to a program beside
   * this one.
   */
  #forbid(from: string, to: string): string | undefined {
    const { redirectsDisabledBy: variable } = this.#named;
    if (variable !== undefined) return `${variable} forbids it`;
    if (!/^https?:/.test(to)) return 'it is no URL of HTTP';
    if (from.startsWith('https:') && !to.startsWith('https:')) return 'it has no TLS';
    return leadsNowhere(to) && !leadsNowhere(from) ? 'only its own machine knows it' : undefined;
  }

  async #ask(visit: Visit): Promise<Answered> {
    const answered = await visit.ask();
    this.#isOpenBao = answered.state?.isOpenBao ?? this.#isOpenBao;
    return answered;
  }

  /** `from`: the given address that has led to this visit. */
  #token({ url, calls }: Visit, from?: string): Promise<string | undefined> {
    this.#used = from ?? url;
    return this.#tokens.get(calls);
  }

  #lacking(right: Right): string {
    const needs = this.#dialect.needs[right];
    return this.#tokens.areGiven
      ? `${this.#tokens.bearer} may not ${doing[right]}: it needs ${needs}`
      : `${this.name} needs a token to ${doing[right]}: put one with ${needs} into ${this.#named.places.token}`;
  }

  #unknownToken(): NotAllowedError {
    return notAllowed(
      `${this.name} does not know the token: it has expired or was revoked, or a restore has brought back older tokens. Put a valid one into ${this.#named.places.token}`,
    );
  }
}
