/**
 * Reads an archive from a server. After an interruption, it continues where it stopped. It refuses anything that is not
 * the same archive.
 */

import { isPage } from './parse-answers.ts';
import { StoreError } from './store.ts';

/** An object, or the rest of one, as a server sends it. */
export interface Read {
  /** Undefined if the server does not say. */
  readonly sizeBytes: number | undefined;
  /** Identifies the version of the object. */
  readonly etag: string | undefined;
  /** Position of the first byte in the object. It is not the requested one if the server knows no ranges. */
  readonly start: number;
  readonly chunks: AsyncIterable<Uint8Array>;
}

export interface Reading {
  /** The object's name for messages. */
  readonly what: string;
  /** The field that has the server's address. */
  readonly field: string;
  /** The first byte that is wanted. */
  readonly start: number;
  /** Reads the same object from that byte on. */
  again(start: number): Promise<Read>;
}

/** A try that brings less than this counts as failed. After `MAX_TRIES` such tries in a row, the error is thrown. */
const enoughBytes = 1024 * 1024;
const MAX_TRIES = 3;

/** Where an answer with `Content-Range` begins. */
export function startIn(contentRange: string | undefined): number {
  return Number(/^bytes (\d+)-/.exec(contentRange ?? '')?.[1] ?? 0);
}

export async function beginReading(
  first: Read,
  { what, field, start }: Reading,
): Promise<{ readonly sizeBytes: number }> {
  const { sizeBytes } = first;
  if (sizeBytes !== undefined && first.start === start) return { sizeBytes };
  await drop(first);
  const lacks = sizeBytes === undefined ? 'without its length' : `from byte ${first.start} on, and not from ${start}`;
  throw new StoreError(
    'STORE_ANSWER_INVALID',
    `the server gives ${what} ${lacks}: a proxy on the way changes its answers; check ${field}`,
  );
}

export async function* readOn(first: Read, { what, field, start, again }: Reading): AsyncGenerator<Uint8Array> {
  const end = start + (first.sizeBytes ?? 0);
  let read = first;
  let at = start;
  let since = start;
  let tries = 1;
  for (;;) {
    try {
      for await (const chunk of read.chunks) {
        // No archive begins like a web page. A proxy's login page answers any request with status 200.
        if (at === 0 && isPage(Buffer.from(chunk.subarray(0, 200)).toString('latin1')))
          throw new StoreError(
            'STORE_ANSWER_INVALID',
            `a web page came instead of ${what}: a proxy or a login page answers in place of the store; check ${field}`,
          );
        at += chunk.length;
        yield chunk;
      }
      return;
    } catch (error) {
      if (!(error instanceof StoreError) || error.code !== 'STORE_UNREACHABLE') throw error;
      tries = at - since >= enoughBytes ? 1 : tries + 1;
      since = at;
      // Without an ETag, the rest may be that of another version.
      if (tries > MAX_TRIES || at >= end || first.etag === undefined) throw error;
      read = await again(at);
      if (read.start === at && read.etag === first.etag) continue;
      await drop(read);
      if (read.etag === first.etag) throw error;
      throw new StoreError('STORE_FAILED', `${what} was replaced while it was read: try again`);
    }
  }
}

/** Reads from the stream and stops, since only that closes its connection. */
async function drop({ chunks }: Read): Promise<void> {
  try {
    for await (const _ of chunks) return;
  } catch {
    // The connection is closed all the same.
  }
}
