/**
 * Requests to one address of a product, one after the other. They share a connection for as long as the other side
 * keeps it.
 */
import type { IncomingMessage } from 'node:http';
import type { Product } from '../../api/external.ts';
import { EngineError } from '../../base/engine-error.ts';
import type { EndpointTls } from '../engine.ts';
import {
  type Connections,
  objectIn,
  type ProductRequest,
  type ProductTransport,
  type Reply,
  unexpected,
} from './connections.ts';
import { consul, nomad } from './nomad-and-consul.ts';
import type { Dialect, Places, ProductIdentity } from './product.ts';
import type { Calls } from './tokens.ts';
import { type Answered, at } from './troubles.ts';
import { vault } from './vault.ts';

export const dialects: Readonly<Record<Product, Dialect>> = { Vault: vault, Nomad: nomad, Consul: consul };

export interface ServersNamed extends ProductTransport {
  readonly product: Product;
  /** What is known before a server has answered. */
  readonly isOpenBao?: boolean;
  /** Each may have a path, which comes before `/v1`. */
  readonly urls: readonly string[];
  readonly tls?: EndpointTls | undefined;
  readonly identities: readonly ProductIdentity[];
  readonly places: Places;
  /** For every request. */
  readonly headers?: Readonly<Record<string, string>>;
  /** For the request for a snapshot only. */
  readonly transferHeaders?: Readonly<Record<string, string>>;
  /** Of Nomad. Default: that of the server at the address. */
  readonly region?: string | undefined;
  /** Of Nomad and Consul: a server may answer from its own data, also without a leader. */
  readonly isStale?: boolean;
  /** The variable that forbids going on to the address that a standby names. */
  readonly redirectsDisabledBy?: string | undefined;
}

const ANSWER_MS = 10_000;

export class Visit {
  readonly url: string;
  readonly connections: Connections;
  readonly #named: ServersNamed;
  readonly #signal: AbortSignal | undefined;

  constructor(named: ServersNamed, url: string, connections: Connections, signal: AbortSignal | undefined) {
    // Callers may know only the origin of an address that was given with a path.
    this.url = named.urls.includes(url) ? url : (named.urls.find((other) => new URL(other).origin === url) ?? url);
    this.connections = connections;
    this.#named = named;
    this.#signal = signal;
  }

  readonly calls: Calls = (token) => (method, path, json) =>
    this.connections.ask(this.locate(path), {
      method,
      json,
      signal: this.#signal,
      headers: this.#headers(token),
      silentMs: ANSWER_MS,
    });

  transfer(path: string, token: string | undefined, outgoing: ProductRequest): Promise<IncomingMessage> {
    const headers = { ...this.#named.transferHeaders, ...this.#headers(token) };
    return this.connections.open(this.locate(path), { ...outgoing, headers, signal: this.#signal });
  }

  locate(path: string): URL {
    const { region, isStale } = this.#named;
    const url = new URL(`${this.url.replace(/\/+$/, '')}/v1/${path}`);
    if (region !== undefined) url.searchParams.set('region', region);
    if (isStale) url.searchParams.set('stale', '');
    return url;
  }

  /** What the address says without a token. */
  async ask(): Promise<Answered> {
    const { url } = this;
    const dialect = dialects[this.#named.product];
    const call = this.calls(undefined);
    try {
      const mark = await call('GET', dialect.mark);
      if (!isMark(mark))
        throw mark.status >= 500 || mark.status === 429 ? unexpected(mark) : await this.#stranger(mark);
      this.#checkRegion(mark);
      return { url, state: await dialect.stateOf(call, mark) };
    } catch (error) {
      if (!(error instanceof EngineError)) throw error;
      return { url, error: at(url, error) };
    }
  }

  /** The mark of Nomad is the list of its regions. */
  #checkRegion({ json }: Reply): void {
    const { region } = this.#named;
    if (region !== undefined && Array.isArray(json) && !json.includes(region))
      throw this.#mistaken(`knows no region "${region}", only ${json.join(', ').slice(0, 300)}: correct NOMAD_REGION`);
  }

  async #stranger({ status, json, words }: Reply): Promise<EngineError> {
    const { product, places } = this.#named;
    if (/HTTP request to an HTTPS server/i.test(words))
      return this.#mistaken(`speaks TLS: use https:// in ${places.endpoints}`);
    for (const [other, { mark }] of Object.entries(dialects))
      if (other !== product && isMark(await this.calls(undefined)('GET', mark)))
        return this.#mistaken(`is ${other}, not ${product}: correct ${places.engine} or ${places.endpoints}`);
    if (product === 'Vault' && status !== 404 && Array.isArray(objectIn(json)['errors']))
      return this.#mistaken(
        `refuses this client (${words}). If its listener has x_forwarded_for_authorized_addrs, put the address of that proxy, or of another listener, into ${places.endpoints}`,
      );
    const port = `${product} mostly has the port ${dialects[product].port}`;
    return this.#mistaken(
      `is not ${product}${words && ` (it answers: ${words})`}: correct ${places.endpoints}. ${port}`,
    );
  }

  #mistaken(message: string): EngineError {
    return new EngineError('ENGINE_MISTAKEN', `${this.url} ${message}`);
  }

  #headers(token: string | undefined): Record<string, string> {
    const { product, headers } = this.#named;
    // A listener of Vault may demand this header, as a protection against forged requests.
    return {
      ...headers,
      'x-vault-request': 'true',
      ...(token !== undefined && { [dialects[product].tokenHeader]: token }),
    };
  }
}

const isMark = ({ status, json }: Reply) => status === 200 && typeof json === 'object';
