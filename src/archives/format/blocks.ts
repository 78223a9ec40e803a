import { countMessage } from '../../base/bulk-traffic.ts';

/** Bytes that are compressed at once. With smaller blocks, switching between threads takes a tenth of the time. */
export const blockBytes = 2 * 1024 * 1024;
const firstBytes = 64 * 1024;

/**
 * Cuts a stream into blocks of one size, so that several can be compressed at once. The last may be shorter. The memory
 * of `spent` blocks is used again: new memory outside V8's heap makes V8 collect garbage, which took a third of all
 * time.
 */
export async function* blocksOf(
  source: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  spent: Buffer[],
  size = blockBytes,
): AsyncGenerator<Buffer, void, undefined> {
  const fresh = () => spent.pop() ?? Buffer.allocUnsafeSlow(size);
  // Starts small: most sources are, and a whole block for each would make V8 collect garbage as well.
  let block: Buffer = Buffer.allocUnsafeSlow(Math.min(size, firstBytes));
  let filled = 0;
  for await (const chunk of source) {
    for (let at = 0; at < chunk.length;) {
      if (filled === block.length) {
        const whole = fresh();
        block.copy(whole);
        block = whole;
      }
      const part = chunk.subarray(at, at + block.length - filled);
      block.set(part, filled);
      at += part.length;
      filled += part.length;
      if (filled < size) continue;
      // The source's chunks are new memory all the same.
      countMessage(size);
      yield block;
      block = fresh();
      filled = 0;
    }
  }
  if (filled > 0) yield block.subarray(0, filled);
}

/** Reads one item ahead while the caller works on the last one. An error is thrown when its item is due. */
export async function* readingOn<T>(source: AsyncGenerator<T, void>): AsyncGenerator<T, void, undefined> {
  const readOn = () => {
    const reading = source.next();
    reading.catch(() => {});
    return reading;
  };
  try {
    for (let reading = readOn(); ;) {
      const { done, value } = await reading;
      if (done === true) return;
      reading = readOn();
      yield value;
    }
  } finally {
    await source.return();
  }
}
