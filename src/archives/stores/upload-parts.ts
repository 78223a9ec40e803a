/** Uploads a stream of unknown length in parts, so that only some of them are in memory at a time. */

export interface Part {
  /** `send` may remove chunks that it has copied, so that they are in memory only once. */
  readonly chunks: Uint8Array[];
  readonly sizeBytes: number;
  /** Where it begins. */
  readonly start: number;
  readonly last: boolean;
}

/**
 * Calls `send` for each part of `size` bytes, at most `underWay` at once. Resolves with the number of all bytes when
 * all parts are sent. The last part may be shorter, or empty. If the source or a part fails, the signal that `send` got
 * ends the other parts, and then the error is thrown.
 */
export async function sendInParts(
  source: AsyncIterable<Uint8Array>,
  { size, underWay, signal }: { readonly size: number; readonly underWay: number; readonly signal?: AbortSignal },
  send: (part: Part, signal: AbortSignal) => Promise<void>,
): Promise<number> {
  const stop = new AbortController();
  const ended = signal === undefined ? stop.signal : AbortSignal.any([stop.signal, signal]);
  const sending: Promise<void>[] = [];
  let sizeBytes = 0;
  try {
    for await (const part of partsOf(source, size)) {
      sizeBytes += part.sizeBytes;
      if (sending.length === underWay) await sending.shift();
      const sent = send(part, ended);
      // An error is thrown where this part is awaited. Until then, it must not count as unhandled.
      sent.catch(() => {});
      sending.push(sent);
    }
    await Promise.all(sending);
    return sizeBytes;
  } catch (error) {
    stop.abort();
    await Promise.allSettled(sending);
    throw error;
  }
}

async function* partsOf(source: AsyncIterable<Uint8Array>, size: number): AsyncGenerator<Part> {
  let chunks: Uint8Array[] = [];
  let bufferedBytes = 0;
  let start = 0;
  for await (const chunk of source) {
    let rest = chunk;
    while (bufferedBytes + rest.length > size) {
      const head = rest.subarray(0, size - bufferedBytes);
      yield { chunks: [...chunks, head], sizeBytes: size, start, last: false };
      start += size;
      rest = rest.subarray(head.length);
      chunks = [];
      bufferedBytes = 0;
    }
    chunks.push(rest);
    bufferedBytes += rest.length;
  }
  yield { chunks, sizeBytes: bufferedBytes, start, last: true };
}
