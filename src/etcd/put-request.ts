/**
 * Decodes puts by hand. There are tens of thousands a second, and each is read by the member that the client asks, and
 * again by every member that applies it. The generated code would make a reader, an empty key and an empty value for
 * each.
 */
import { PutRequest } from './gen/rpc.ts';

const tag = { key: 10, value: 18 } as const;

/** Where key and value are in a put without other fields. The value ends where the bytes end. */
export interface PlainPut {
  readonly keyAt: number;
  readonly keyEnd: number;
  readonly valueAt: number;
}

/** Set by `endOf`: where the content of that field begins. */
let begin = 0;

/**
 * Where the field with the tag `wanted` ends that begins at `at`. `at` itself if another field begins there; NaN if the
 * length takes more than four bytes.
 */
function endOf(bytes: Uint8Array, at: number, wanted: number): number {
  begin = at;
  if (bytes[at] !== wanted) return at;
  let length = 0;
  for (let shift = 0; shift <= 21; shift += 7) {
    const byte = bytes[++at]!;
    length |= (byte & 127) << shift;
    if (byte < 128) {
      begin = at + 1;
      return begin + length;
    }
  }
  return Number.NaN;
}

/** Undefined for a put with other fields, in another order, or malformed: `PutRequest.decode` reads those. */
export function plainPut(bytes: Uint8Array, from = 0): PlainPut | undefined {
  const keyEnd = endOf(bytes, from, tag.key);
  const keyAt = begin;
  const end = endOf(bytes, keyEnd, tag.value);
  return end === bytes.length ? { keyAt, keyEnd, valueAt: begin } : undefined;
}

export function decodePutRequest(bytes: Uint8Array): PutRequest {
  const plain = plainPut(bytes);
  // All members must read the same from any bytes, so the generated code decides on unusual ones.
  if (plain === undefined) return PutRequest.decode(bytes);
  const { keyAt, keyEnd, valueAt } = plain;
  return {
    key: bytes.subarray(keyAt, keyEnd),
    value: bytes.subarray(valueAt),
    lease: '0',
    prevKv: false,
    ignoreValue: false,
    ignoreLease: false,
  };
}
