import { EngineError } from '../base/engine-error.ts';

/** In milliseconds. A member whose disk hangs still answers gRPC's keepalive, and sends no data. */
const stallMs = 30_000;

/** Passes a member's stream on, and fails with `ENGINE_UNAVAILABLE` when nothing has come for `withinMs`. */
export async function* failOnStall(
  chunks: AsyncIterable<Uint8Array>,
  sender: string,
  withinMs = stallMs,
): AsyncGenerator<Uint8Array, void, undefined> {
  const source = chunks[Symbol.asyncIterator]();
  let stalled = false;
  try {
    for (;;) {
      const next = await within(source.next(), withinMs);
      if (next === undefined) {
        stalled = true;
        const message = `${sender} has sent nothing of its snapshot for ${withinMs / 1000} s`;
        throw new EngineError('ENGINE_UNAVAILABLE', message, { reason: 'timeout' });
      }
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // A stream that hangs would not return either: the caller closes it.
    if (!stalled) await source.return?.();
  }
}

/** Undefined when it takes longer. */
async function within<T>(promise: Promise<T>, ms: number): Promise<T | undefined> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<undefined>((resolve) => {
    timer = setTimeout(resolve, ms, undefined);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
