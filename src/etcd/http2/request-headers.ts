/** Decodes and checks the headers of requests (RFC 9113 §8.2, §8.3). */
import { HpackDecoder } from './hpack-decoder.ts';
import type { Header } from './hpack-table.ts';

export interface RequestHeaders {
  readonly method: string;
  readonly path: string;
  readonly authority: string | undefined;
  /** Names are in lower case. Several values of one name are joined as HTTP defines it, except for `singleValued`. */
  readonly headers: ReadonlyMap<string, string>;
  /** Undefined if the client does not send it. */
  readonly contentLength: number | undefined;
}

/** How many requests' headers a connection caches, and the longest header block that it caches. */
const maxCached = 64;
const maxCachedBytes = 512;

const pseudoHeaders = new Set([':method', ':scheme', ':authority', ':path']);
/** Headers that belong to a connection of HTTP/1. HTTP/2 forbids them. */
const connectionSpecific = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);
/**
 * etcd reads only the first value of these. Some libraries send them twice, as Python's `etcd3` does with its token
 * over TLS.
 */
const singleValued = new Set(['token', 'authorization', 'hasleader', 'grpc-metadata-token', 'grpc-metadata-hasleader']);
const validName = /^[a-z0-9!#$%&'*+.^_`|~-]+$/;
const invalidValue = /[\0\r\n]/;

function isInvalid({ name, value }: Header): boolean {
  if (!validName.test(name) || connectionSpecific.has(name)) return true;
  return invalidValue.test(value) || (name === 'te' && value !== 'trailers');
}

/** Undefined when the headers are malformed. */
export function readRequestHeaders(fields: readonly Header[]): RequestHeaders | undefined {
  const pseudo = new Map<string, string>();
  const headers = new Map<string, string>();
  for (const field of fields) {
    const { name, value } = field;
    if (name.startsWith(':')) {
      if (headers.size > 0 || !pseudoHeaders.has(name) || pseudo.has(name) || invalidValue.test(value))
        return undefined;
      pseudo.set(name, value);
      continue;
    }
    if (isInvalid(field)) return undefined;
    const before = headers.get(name);
    if (before === undefined) headers.set(name, value);
    else if (!singleValued.has(name)) headers.set(name, `${before}${name === 'cookie' ? '; ' : ', '}${value}`);
  }
  const method = pseudo.get(':method');
  const path = pseudo.get(':path');
  if (method === undefined || !pseudo.has(':scheme') || !path) return undefined;
  const contentLength = headers.get('content-length');
  if (contentLength !== undefined && !/^\d{1,15}$/.test(contentLength)) return undefined;
  return {
    method,
    path,
    authority: pseudo.get(':authority') ?? headers.get('host'),
    headers,
    contentLength: contentLength === undefined ? undefined : Number(contentLength),
  };
}

/** Decodes the header blocks of one connection. */
export class RequestDecoder {
  readonly #hpack: HpackDecoder;
  /** By header block. Equal blocks hold equal headers as long as HPACK's table does not change. */
  readonly #cache = new Map<string, RequestHeaders>();
  /** `changes` of HPACK's table when the cache was filled. */
  #cachedAt = 0;

  constructor(maxHeaderListSize: number) {
    this.#hpack = new HpackDecoder(maxHeaderListSize);
  }

  /** Every block has to be decoded, in order. Undefined when the headers are too large together. */
  fields(block: Buffer): readonly Header[] | undefined {
    return this.#hpack.decode(block);
  }

  /** Undefined when the headers are malformed or too large. */
  request(block: Buffer): RequestHeaders | undefined {
    const isShort = block.length <= maxCachedBytes;
    const key = isShort ? block.toString('latin1') : '';
    const before = this.#hpack.changes;
    if (isShort && this.#cachedAt === before) {
      const cached = this.#cache.get(key);
      if (cached !== undefined) return cached;
    }
    const fields = this.#hpack.decode(block);
    const headers = fields && readRequestHeaders(fields);
    const { changes } = this.#hpack;
    if (this.#cachedAt !== changes || this.#cache.size >= maxCached) this.#cache.clear();
    this.#cachedAt = changes;
    if (isShort && headers !== undefined && before === changes) this.#cache.set(key, headers);
    return headers;
  }
}

/** Whether headers may follow a body. */
export const areValidTrailers = (fields: readonly Header[]): boolean =>
  !fields.some((field) => field.name.startsWith(':') || isInvalid(field));
