/**
 * First bytes of files with their content types. The consoles and tools of the clouds use the type that is stored with
 * a file.
 */
const types = [
  ['application/gzip', Buffer.from('1f8b', 'hex')],
  ['application/zstd', Buffer.from('28b52ffd', 'hex')],
  ['application/json', Buffer.from('{')],
] as const;

export interface Typed {
  readonly type: string;
  /** The whole source, with the bytes that were looked at. */
  readonly chunks: AsyncIterable<Uint8Array>;
  /** Ends the source, whether its chunks were read or not. */
  close(): Promise<unknown>;
}

export async function detectContentType(source: AsyncIterable<Uint8Array>): Promise<Typed> {
  const iterator = source[Symbol.asyncIterator]();
  let start: Uint8Array = Buffer.alloc(0);
  for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) {
    start = start.length === 0 ? next.value : Buffer.concat([start, next.value]);
    if (start.length >= 4) break;
  }
  const [type = 'application/octet-stream'] =
    types.find(([, bytes]) => bytes.equals(start.subarray(0, bytes.length))) ?? [];
  const rest: AsyncIterable<Uint8Array> = { [Symbol.asyncIterator]: () => iterator };
  return { type, chunks: rejoin(start, rest), close: async () => iterator.return?.() };
}

async function* rejoin(start: Uint8Array, rest: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  if (start.length > 0) yield start;
  yield* rest;
}
