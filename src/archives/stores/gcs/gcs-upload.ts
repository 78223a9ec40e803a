/**
 * Sends one part of an upload to Google Cloud Storage. After an interruption, it continues where the server's data
 * ends. ADR 13 says why Google's library does not do this.
 */
import { type HttpAnswer, isPassing } from '../http-exchange.ts';
import { StoreError } from '../store.ts';
import type { Part } from '../upload-parts.ts';

/** Sends bytes of the upload, or asks what the server has of it. */
export type UploadSession = (range: string, body: readonly Uint8Array[], tries?: number) => Promise<HttpAnswer>;

const tries = 3;

/**
 * Returns the answer that ends the upload: its object, or an error. Undefined while the server waits for more.
 * `asksFirst`: the server may have some of the part already.
 */
export async function sendToSession(
  session: UploadSession,
  part: Part,
  asksFirst = false,
): Promise<HttpAnswer | undefined> {
  const end = part.start + part.sizeBytes;
  const total = part.last ? end : '*';
  let from = part.start;
  let failure: unknown;
  for (let attempt = 1; attempt <= tries; attempt += 1) {
    const range = from === end ? `bytes */${total}` : `bytes ${from}-${end - 1}/${total}`;
    const send = () =>
      session(range, skipBytes(part.chunks, from - part.start), 1).catch((error: unknown) => {
        if (!(error instanceof StoreError) || error.code !== 'STORE_UNREACHABLE') throw error;
        failure = error;
        return undefined;
      });
    let answer = asksFirst && attempt === 1 ? undefined : await send();
    if (answer === undefined || isPassing(answer.status)) answer = await session('bytes */*', []);
    if (answer.status !== 308) return answer;
    const receivedBytes = Number(/-(\d+)$/.exec(String(answer.headers['range'] ?? ''))?.[1] ?? -1) + 1;
    if (receivedBytes === end && !part.last) return undefined;
    // The server has lost what it had confirmed, or claims to have more than was sent.
    if (receivedBytes < part.start || receivedBytes > end) break;
    from = receivedBytes;
  }
  throw failure ?? new StoreError('STORE_UNREACHABLE', 'the server does not store what it is sent: try again');
}

/** The chunks without their first `skipped` bytes. */
function skipBytes(chunks: readonly Uint8Array[], skipped: number): readonly Uint8Array[] {
  let left = skipped;
  return chunks.flatMap((chunk) => {
    const rest = chunk.subarray(Math.min(left, chunk.length));
    left -= chunk.length - rest.length;
    return rest.length === 0 ? [] : [rest];
  });
}
