/** Kubernetes' CBOR, in which kube-apiserver stores custom resources if its feature CBORServingAndStorage is on. */
import { type DecodeOptions, decode, decodeFirst, encode, Tokenizer, Type } from 'cborg';
import type { Json } from './object-json.ts';

/** Kubernetes writes strings as bytes, and marks real bytes with tag 22. */
const options: DecodeOptions = {
  useMaps: true,
  allowIndefinite: false,
  allowUndefined: false,
  allowBigInt: true,
  tags: { 22: (content) => Buffer.from(content() as Uint8Array).toString('base64') },
};

/** `item`: the value after its first three bytes. Throws if it is damaged. */
export const decodeCbor = (item: Uint8Array): Json => toJson(decode(item, options));

function toJson(item: unknown): Json {
  if (ArrayBuffer.isView(item)) return Buffer.from(item as Uint8Array).toString();
  if (Array.isArray(item)) return item.map(toJson);
  if (item instanceof Map) return Object.fromEntries([...item].map(([name, entry]) => [toJson(name), toJson(entry)]));
  return item as Json;
}

/**
 * Cuts the entry at this path out of a map. All other bytes stay: encoding again would turn the float 1.0 into an
 * integer.
 */
export function cutCborEntry(map: Uint8Array, [wanted, ...below]: readonly string[]): Uint8Array {
  const tokens = new Tokenizer(map, options);
  const head = tokens.next();
  if (!Type.equals(head.type, Type.map)) return map;
  const entries: Uint8Array[] = [];
  let rest = map.subarray(tokens.pos());
  for (let left = head.value; left > 0; left--) {
    const [name, fromValue] = decodeFirst(rest, options);
    const [, after] = decodeFirst(fromValue, options);
    const nameBytes = upTo(rest, fromValue);
    const value = upTo(fromValue, after);
    if (toJson(name) !== wanted) entries.push(upTo(rest, after));
    else if (below.length > 0) entries.push(Buffer.concat([nameBytes, cutCborEntry(value, below)]));
    rest = after;
  }
  // The head of a map is its size as an integer, with another major type.
  const size = Buffer.from(encode(entries.length));
  size[0]! |= Type.map.majorEncoded;
  return Buffer.concat([size, ...entries]);
}

const upTo = (bytes: Uint8Array, rest: Uint8Array) => bytes.subarray(0, bytes.length - rest.length);
