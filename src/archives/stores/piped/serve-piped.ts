/**
 * Passes the listings and stored bytes of one cluster through a pipe. It has no request that writes, and no key that
 * decrypts.
 */
import { once } from 'node:events';
import { performServerHandshake, type ServerHttp2Stream } from 'node:http2';
import type { Duplex } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { type Store, StoreError } from '../store.ts';
import { END_TRAILER, type PipeFailure, type PipeRequest, SIZE_HEADER } from './pipe-requests.ts';

type Reading = Pick<Store, 'get' | 'head' | 'list'>;
type Answer = { readonly sizeBytes?: number; readonly chunks: AsyncIterable<Uint8Array | string> | Iterable<string> };

/** Resolves when the other end has closed the pipe. Only keys with one of the `prefixes` are given out. */
export async function servePiped(store: Reading, prefixes: readonly string[], pipe: Duplex): Promise<void> {
  const session = performServerHandshake(pipe);
  session.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => {});
    void send(stream, () => answer(store, prefixes, JSON.parse(decodeURIComponent(headers[':path']!.slice(1)))));
  });
  await once(session, 'close').catch(() => {});
}

async function answer(store: Reading, prefixes: readonly string[], request: PipeRequest): Promise<Answer> {
  const { key } = request;
  if (!prefixes.some((prefix) => key.startsWith(prefix)))
    throw new StoreError('STORE_ACCESS_DENIED', `"${key}" is not of this cluster`);
  if (request.verb === 'get') return store.get(key, { range: request.range });
  if (request.verb === 'head') return { chunks: [JSON.stringify((await store.head(key)) ?? null)] };
  const objects = store.list(key, { after: request.after, isShallow: request.isShallow })[Symbol.asyncIterator]();
  // Most failures come with the first page, while the status can still tell them.
  let next = await objects.next();
  async function* lines() {
    for (; !next.done; next = await objects.next()) yield `${JSON.stringify(next.value)}\n`;
  }
  return { chunks: lines() };
}

async function send(stream: ServerHttp2Stream, find: () => Promise<Answer>): Promise<void> {
  try {
    const { sizeBytes = 0, chunks } = await find();
    stream.respond({ ':status': 200, [SIZE_HEADER]: sizeBytes }, { waitForTrailers: true });
    stream.once('wantTrailers', () => stream.sendTrailers({ [END_TRAILER]: 'true' }));
    await pipeline(chunks, stream);
  } catch (error) {
    if (stream.headersSent || stream.destroyed) return void stream.destroy(error as Error);
    const { code = 'STORE_FAILED', message, lacksRight = false } = error as StoreError;
    stream.respond({ ':status': 500 });
    stream.end(JSON.stringify({ code, message, lacksRight } satisfies PipeFailure));
  }
}
