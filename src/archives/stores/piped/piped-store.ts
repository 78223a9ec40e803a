import { connect, type IncomingHttpHeaders, type IncomingHttpStatusHeader } from 'node:http2';
import { createInterface } from 'node:readline';
import { PassThrough, pipeline, Readable, type Writable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { type Store, type StoredObject, StoreError } from '../store.ts';
import { END_TRAILER, joinStreams, type PipeFailure, type PipeRequest, SIZE_HEADER } from './pipe-requests.ts';

export interface Pipe {
  readonly readable: Readable;
  readonly writable: Writable;
  /** Resolves to why the other process has ended. */
  readonly ended: Promise<string>;
  readonly location: string;
}

/** The pipe may lead through an API server far away. The default would wait for it after each 64 KiB. */
const WINDOW_BYTES = 4 << 20;

export function openPipedStore({ readable, writable, ended, location }: Pipe): Store {
  const createConnection = () => joinStreams(readable, writable);
  const session = connect('http://store', { createConnection, settings: { initialWindowSize: WINDOW_BYTES } });
  session.on('error', () => {}).once('connect', () => session.setLocalWindowSize(4 * WINDOW_BYTES));
  const explain = async (cause: unknown) =>
    new StoreError('STORE_UNREACHABLE', session.destroyed ? await ended : `${location} broke off an answer`, { cause });

  async function ask(request: PipeRequest, signal: AbortSignal | undefined) {
    if (session.destroyed) throw await explain(undefined);
    const stream = session.request({ ':path': `/${encodeURIComponent(JSON.stringify(request))}` }, { signal });
    let isWhole = false;
    stream.once('trailers', (trailers) => {
      isWhole = END_TRAILER in trailers;
    });
    // Node discards an answer that has ended before anyone reads it.
    const body = pipeline(stream, new PassThrough(), () => {});
    const headers = await new Promise<(IncomingHttpHeaders & IncomingHttpStatusHeader) | undefined>((resolve) =>
      stream.once('response', resolve).once('close', () => resolve(undefined)),
    );
    signal?.throwIfAborted();
    if (headers === undefined) throw await explain(undefined);
    if (headers[':status'] !== 200) {
      const { code, message, lacksRight } = (await json(body)) as PipeFailure;
      throw new StoreError(code, message, { lacksRight });
    }
    async function* chunks(): AsyncGenerator<Uint8Array> {
      try {
        yield* body;
      } catch (error) {
        signal?.throwIfAborted();
        throw await explain(error);
      }
      if (!isWhole) throw await explain(undefined);
    }
    return { sizeBytes: Number(headers[SIZE_HEADER]), chunks: chunks() };
  }

  const refuse = () => Promise.reject(new StoreError('STORE_NOT_WRITABLE', `${location} is only read here`));
  return {
    location,
    readings: (key) => [key],
    get: async (key, { signal, range } = {}) => ({ key, ...(await ask({ verb: 'get', key, range }, signal)) }),
    head: async (key, { signal } = {}) =>
      ((await json((await ask({ verb: 'head', key }, signal)).chunks)) as StoredObject | null) ?? undefined,
    async *list(key, { signal, after, isShallow } = {}) {
      const { chunks } = await ask({ verb: 'list', key, after, isShallow }, signal);
      for await (const line of createInterface({ input: Readable.from(chunks) })) {
        const { modifiedAt, ...object } = JSON.parse(line);
        yield { ...object, ...(modifiedAt && { modifiedAt: new Date(modifiedAt) }) };
      }
    },
    put: refuse,
    delete: refuse,
    confirmLock: refuse,
    check: refuse,
    close() {
      session.destroy();
      // This ends the other process.
      writable.destroy();
    },
  };
}
