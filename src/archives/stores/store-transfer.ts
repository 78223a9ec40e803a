/** Moves bytes between us and the server of a store: in slices, within limits, and without waiting forever. */
import type { Readable } from 'node:stream';
import { StoreError } from './store.ts';

/** How often a request is tried. */
export const attempts = 3;
/** How long a server may be silent while bytes should move, in milliseconds, at the first try. */
export const firstIdleMs = 15_000;
/** Most bytes of an answer that is not an archive. A page of a thousand keys has some hundred thousand. */
export const answerLimit = 2 * 1024 * 1024;
export const silence = 'no byte came or went for too long';

export const sliceSize = 64 * 1024;

/**
 * Splits a body into slices. Over TLS, a buffer counts as sent only when all of it has gone, so a slow connection would
 * look like a dead one.
 */
export function* slices(body: readonly Uint8Array[]): Generator<Uint8Array> {
  for (const bytes of body)
    for (let at = 0; at < bytes.length; at += sliceSize) yield bytes.subarray(at, at + sliceSize);
}

/** The answer, or its first `limit` bytes; the rest is cut off with its connection. */
export async function readAnswer(
  body: Readable | undefined,
  limit = answerLimit,
): Promise<{ readonly bytes: Buffer; readonly whole: boolean }> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of (body ?? []) as AsyncIterable<Uint8Array>) {
    chunks.push(chunk);
    length += chunk.length;
    // Leaving the loop destroys the stream.
    if (length > limit) return { bytes: Buffer.concat(chunks).subarray(0, limit), whole: false };
  }
  return { bytes: Buffer.concat(chunks), whole: true };
}

/** Reads an archive, and throws if bytes are missing. `what` names it in messages. */
export async function* readArchive(
  stream: Readable,
  {
    sizeBytes,
    idleMs,
    what,
  }: { readonly sizeBytes: number | undefined; readonly idleMs: number; readonly what: string },
): AsyncGenerator<Uint8Array> {
  let received = 0;
  const chunks = stream[Symbol.asyncIterator]() as AsyncIterator<Uint8Array>;
  try {
    for (;;) {
      // Runs only while we wait for the server: the reader of the archive may pause.
      const timer = setTimeout(() => stream.destroy(timeoutError()), idleMs * 4);
      const next = await chunks.next().finally(() => clearTimeout(timer));
      if (next.done === true) break;
      received += next.value.length;
      yield next.value;
    }
  } finally {
    stream.destroy();
  }
  if (sizeBytes !== undefined && received !== sizeBytes)
    throw new StoreError('STORE_UNREACHABLE', `${what} broke off after ${received} of ${sizeBytes} bytes`);
}

/** Parses the header `retry-after`, which has seconds or a time. Returns milliseconds. */
export function parseRetryAfter(header: string | undefined, now = Date.now()): number {
  const ms = /^\d+$/.test(header ?? '') ? Number(header) * 1000 : Date.parse(header ?? '') - now;
  return Number.isNaN(ms) ? 0 : Math.max(0, ms);
}

/** Node's codes for a missing answer that may come later: the server, or the network of a new pod, is not ready. */
const passing: ReadonlySet<string> = new Set([
  'EAI_AGAIN',
  'ECONNREFUSED',
  'ECONNRESET',
  'ECONNABORTED',
  'EPIPE',
  'ERR_STREAM_PREMATURE_CLOSE',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ETIMEDOUT',
]);

/** Whether waiting does not help: the name does not exist, or TLS fails. */
export const isLasting = (code: string | undefined) => code !== undefined && code !== '' && !passing.has(code);

/** Whether the server is overloaded and wants to be asked later. */
export const isBusy = (status: number | undefined) => status === 429 || status === 503;

/** Has the same name as in the SDK of S3. */
export function timeoutError(): Error {
  return Object.assign(new Error(silence), { name: 'TimeoutError' });
}
