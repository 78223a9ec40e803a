/** The servers of one cluster of Vault, Nomad or Consul: how they are, and the requests that only their leader answers. */
import type { IncomingMessage } from 'node:http';
import type { Product } from '../../api/external.ts';
import { type EndpointTls, EngineError, NotAllowedError } from '../engine.ts';
import { leadsNowhere } from '../unreachable.ts';
import { Connections, hostOf, type Outgoing, replyOf, unexpected } from './connections.ts';
import { consul, isRefusal, nomad } from './nomad-and-consul.ts';
import type { Autopilot, Call, Dialect, Identity, Places, Right, ServerState } from './product.ts';
import { type Calls, notAllowed, Tokens } from './tokens.ts';
import { vault } from './vault.ts';

export const dialects: Readonly<Record<Product, Dialect>> = { Vault: vault, Nomad: nomad, Consul: consul };

export interface ServersNamed {
  readonly product: Product;
  readonly urls: readonly string[];
  readonly tls?: EndpointTls | undefined;
  readonly identities: readonly Identity[];
  readonly places: Places;
  /** For polls. */
  readonly keepAlive?: boolean;
}

/** What one address has answered. */
export type Answered = { readonly url: string } & (
  | { readonly state: ServerState; readonly error?: undefined }
  | { readonly state?: undefined; readonly error: EngineError }
);

/** An answer of the leader, with what was known before it. */
export interface FromLeader {
  readonly url: URL;
  readonly answer: IncomingMessage;
  readonly state: ServerState;
}

const ANSWER_MS = 10_000;
/** Nomad and Consul write the whole archive to their disk before they send a byte, and apply one before they answer. */
const ARCHIVE_MS = 900_000;
/** Behind a load balancer, each try may reach another server. One of five is missed in all of them once in a thousand times. */
const ROUNDS = 31;

const doing: Readonly<Record<Right, string>> = {
  save: 'take snapshots',
  restore: 'restore snapshots',
  force: 'restore snapshots',
};

const removed =
  'was removed from its cluster, and no key unseals it. Move its data folder aside, restart it, and let it join again. If a restore has removed all servers, block their way to the Vault that wrote the archive, initialize them again, and repeat the restore';

export const serves = (state: ServerState | undefined): boolean =>
  state?.role === 'Leader' || state?.role === 'Follower';

export class Servers {
  readonly product: Product;
  readonly #named: ServersNamed;
  readonly #dialect: Dialect;
  readonly #connections: Connections;
  readonly #tokens: Tokens;
  /** Where a token was last used. */
  #used: string | undefined;

  constructor(named: ServersNamed) {
    this.product = named.product;
    this.#named = named;
    this.#dialect = dialects[named.product];
    this.#connections = new Connections(named.tls, named.keepAlive);
    this.#tokens = new Tokens(this.#dialect, named.identities, named.places);
  }

  /** What each address says without a token. The leader comes first. */
  async states(signal?: AbortSignal, urls = this.#named.urls): Promise<readonly Answered[]> {
    const all = await Promise.all(urls.map((url) => this.#stateAt(url, signal)));
    signal?.throwIfAborted();
    return all.sort((a, b) => Number(b.state?.role === 'Leader') - Number(a.state?.role === 'Leader'));
  }

  /** Undefined if the token may not read it. Throws a NotAllowedError if the servers do not know the token. */
  async autopilot(url: string, signal?: AbortSignal): Promise<Autopilot | undefined> {
    const calls = this.#calls(url, signal);
    for (let isAgain = false; ; isAgain = true) {
      const found = await this.#dialect.autopilot(calls(await this.#token(url, signal)));
      if (found || !this.#tokens.areGiven || (await this.#tokens.areKnown(calls))) return found;
      if (isAgain) throw this.#unknownToken();
    }
  }

  /** What the token lacks for this, if the servers say so beforehand. */
  async lack(url: string, right: Right, signal?: AbortSignal): Promise<string | undefined> {
    const may = await this.#dialect.may(this.#calls(url, signal)(await this.#token(url, signal)), right);
    return may === false ? this.#lacking(right) : undefined;
  }

  snapshot(signal?: AbortSignal): Promise<FromLeader> {
    return this.#atLeader('save', this.#dialect.snapshotPath, { method: 'GET', signal });
  }

  /** Vault answers before it has applied the archive. Once a server has asked for its bytes, no other one gets them. */
  async restore(archive: NonNullable<Outgoing['archive']>, isForced: boolean, signal?: AbortSignal): Promise<void> {
    const { method, path } = this.#dialect.restoreBy(isForced);
    const { answer } = await this.#atLeader(isForced ? 'force' : 'restore', path, { method, archive, signal });
    answer.destroy();
  }

  async close(): Promise<void> {
    if (this.#used !== undefined) await this.#tokens.revoke(this.#calls(this.#used, undefined));
    this.#connections.close();
  }

  /** Why an address is of no use now, and what helps. Undefined if a server there serves. */
  troubleOf({ url, state, error }: Answered): EngineError | undefined {
    const { product, places } = this.#named;
    const unavailable = (words: string) =>
      new EngineError('ENGINE_UNAVAILABLE', `${product} at ${url} ${words}`, { reason: 'noLeader' });
    if (error?.reason === 'tls') {
      const cure = `Put the CA of the servers into ${places.ca}. If their certificates are for another name, set ${places.serverName}`;
      return new EngineError(error.code, `${error.message}. ${cure}`, { reason: 'tls' });
    }
    if (state === undefined) return error;
    if (state.unfit !== undefined) return new EngineError('ENGINE_MISTAKEN', `${product} at ${url} ${state.unfit}`);
    if (state.isRemoved) return unavailable(removed);
    if (state.role === 'Sealed') return unavailable('is sealed: unseal it (vault operator unseal)');
    if (state.role === 'Uninitialized') return unavailable('is not initialized, and has joined no cluster');
    return state.role === 'NoLeader' ? unavailable('knows no leader') : undefined;
  }

  async #stateAt(url: string, signal: AbortSignal | undefined): Promise<Answered> {
    const call = this.#calls(url, signal)(undefined);
    try {
      const mark = await call('GET', this.#dialect.mark);
      if (isMark(mark)) return { url, state: await this.#dialect.stateOf(call, mark) };
      throw mark.status >= 500 || mark.status === 429 ? unexpected(mark) : await this.#stranger(url, call, mark.words);
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return { url, error: at(url, error) };
    }
  }

  async #stranger(url: string, call: Call, words: string): Promise<EngineError> {
    const { product, places } = this.#named;
    const mistaken = (message: string) => new EngineError('ENGINE_MISTAKEN', `${url} ${message}`);
    if (/HTTP request to an HTTPS server/i.test(words))
      return mistaken(`speaks TLS: use https:// in ${places.endpoints}`);
    for (const [other, { mark }] of Object.entries(dialects))
      if (other !== product && isMark(await call('GET', mark)))
        return mistaken(`is ${other}, not ${product}: correct ${places.engine} or ${places.endpoints}`);
    const port = `${product} mostly has the port ${this.#dialect.port}`;
    return mistaken(`is not ${product}${words && ` (it answers: ${words})`}: correct ${places.endpoints}. ${port}`);
  }

  async #atLeader(right: Right, path: string, outgoing: Omit<Outgoing, 'silentMs'>): Promise<FromLeader> {
    const troubles = new Map<string, EngineError>();
    /** The addresses that standbys have named, and why they cannot be reached. */
    const unreached = new Map<string, string>();
    let isSent = false;
    const archive = outgoing.archive && {
      ...outgoing.archive,
      chunks: () => {
        isSent = true;
        return outgoing.archive!.chunks();
      },
    };
    for (let round = 0, urls = this.#named.urls; round < ROUNDS && urls.length > 0; round++) {
      for (const answered of await this.states(outgoing.signal, urls)) {
        const { url, state } = answered;
        try {
          const trouble = this.troubleOf(answered);
          if (trouble) throw trouble;
          const request = { ...outgoing, archive, silentMs: ARCHIVE_MS };
          return { ...(await this.#from(url, right, path, request, unreached, () => isSent)), state: state! };
        } catch (error) {
          if (!(error instanceof EngineError) || error instanceof NotAllowedError || isSent) throw error;
          troubles.set(url, at(url, error));
        }
      }
      urls = urls.filter((url) => troubles.get(url)?.reason === 'noLeader');
    }
    throw oneOf([...troubles.values()]);
  }

  /** Sends the request to one address, and on to the leader if a standby of Vault names that. */
  async #from(
    endpoint: string,
    right: Right,
    path: string,
    outgoing: Outgoing,
    unreached: Map<string, string>,
    isSent: () => boolean,
  ): Promise<Omit<FromLeader, 'state'>> {
    for (let isAgain = false; ; isAgain = true) {
      const request = { ...outgoing, headers: this.#headers(await this.#token(endpoint, outgoing.signal)) };
      let url = urlOf(endpoint, path);
      let answer = await this.#connections.open(url, request);
      const { statusCode, headers } = answer;
      const named = statusCode === 307 ? URL.parse(headers.location ?? '', url.href) : null;
      if (named) {
        answer.destroy();
        answer = await this.#follow(url, named, request, unreached, isSent);
        url = named;
      }
      if (answer.statusCode === 200 || answer.statusCode === 204) return { url, answer };
      const reply = await replyOf(url, answer);
      // These come from a server that was not the leader after all.
      if (reply.status === 307 || reply.status === 503)
        throw new EngineError('ENGINE_UNAVAILABLE', unexpected(reply).message, { reason: 'noLeader' });
      if (!isRefusal(reply)) throw unexpected(reply);
      const calls = this.#calls(endpoint, outgoing.signal);
      if (!this.#tokens.areGiven || (await this.#tokens.areKnown(calls))) throw notAllowed(this.#lacking(right));
      if (isAgain || isSent()) throw this.#unknownToken();
    }
  }

  async #follow(from: URL, to: URL, outgoing: Outgoing, unreached: Map<string, string>, isSent: () => boolean) {
    // The token must not travel in the clear, nor to a program beside this one.
    if (from.protocol === 'https:' && to.protocol !== 'https:') unreached.set(to.origin, 'it has no TLS');
    if (leadsNowhere(to.href) && !leadsNowhere(from.href)) unreached.set(to.origin, 'only its own machine knows it');
    try {
      if (!unreached.has(to.origin)) return await this.#connections.open(to, { ...outgoing, knownAs: hostOf(from) });
    } catch (error) {
      if (!(error instanceof EngineError) || isSent()) throw error;
      unreached.set(to.origin, error.message.replace(`${to.origin}: `, ''));
    }
    throw new EngineError(
      'ENGINE_UNAVAILABLE',
      `${from.origin} is a standby, and sends us on to ${to.origin}, which cannot be used from here (${unreached.get(to.origin)}). Put an address of the active server into ${this.#named.places.endpoints}, such as the Service NAME-active of the Helm chart, or correct api_addr of the servers`,
      { reason: 'noLeader' },
    );
  }

  #token(url: string, signal: AbortSignal | undefined): Promise<string | undefined> {
    this.#used = url;
    return this.#tokens.get(this.#calls(url, signal));
  }

  #calls(url: string, signal: AbortSignal | undefined): Calls {
    return (token) => (method, path, json) =>
      this.#connections.ask(urlOf(url, path), {
        method,
        json,
        signal,
        headers: this.#headers(token),
        silentMs: ANSWER_MS,
      });
  }

  #headers(token: string | undefined): Record<string, string> {
    // A listener of Vault may demand this header, as a protection against forged requests.
    return { 'x-vault-request': 'true', ...(token !== undefined && { [this.#dialect.tokenHeader]: token }) };
  }

  #lacking(right: Right): string {
    const needs = this.#dialect.needs[right];
    return this.#tokens.areGiven
      ? `${this.#tokens.bearer} may not ${doing[right]}: it needs ${needs}`
      : `${this.product} needs a token to ${doing[right]}: put one with ${needs} into ${this.#named.places.token}`;
  }

  #unknownToken(): NotAllowedError {
    return notAllowed(
      `${this.product} does not know the token: it has expired or was revoked, or a restore has brought back older tokens. Put a valid one into ${this.#named.places.token}`,
    );
  }
}

const urlOf = (endpoint: string, path: string): URL => new URL(`/v1/${path}`, endpoint);
const isMark = ({ status, json }: { readonly status: number; readonly json: unknown }) =>
  status === 200 && typeof json === 'object';

/** With the address, unless the message has it. */
function at(url: string, error: EngineError): EngineError {
  if (error.message.includes(new URL(url).host)) return error;
  return new EngineError(error.code, `${url}: ${error.message}`, { cause: error, reason: error.reason });
}

/** One error for all addresses. A wrong product says more than an address that cannot be reached. */
export function oneOf(errors: readonly EngineError[]): EngineError {
  const cause = errors.find(({ code }) => code !== 'ENGINE_UNAVAILABLE') ?? errors[0]!;
  return new EngineError(cause.code, errors.map(({ message }) => message).join('; '), { cause, reason: cause.reason });
}
