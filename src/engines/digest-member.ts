/**
 * A digest over all live keys of one member at one revision. etcd's own hash covers the history, which a restore does
 * not keep; this one is equal before and after. Memory is bounded, however large keys and values are together.
 */

import { KeyHash } from '../archives/format/key-hash.ts';
import { EngineError } from '../base/engine-error.ts';
import type { Fingerprint } from '../base/fingerprint.ts';
import type { EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import type { RangeRequest } from '../etcd/gen/rpc.ts';
import type { HashingOptions } from './engine.ts';

/** From the smallest key to the largest, as etcd's clients ask for all. */
const everything = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** A range with more pages than this is made narrower. */
const MAX_PAGES = 16;
/** How many bytes of values one answer has, if all have the average size. */
const valuesBytes = 1024 * 1024;

type Limits = Parameters<EtcdClient['range']>[1];

/**
 * Reads each key once. For each answer etcd counts all keys in the rest of the range, so short pages of everything
 * would take quadratic time. So a range has only keys that begin with the same `bits` as its first one, or nearly. That
 * number rises if a range has many keys, and falls if it has few.
 */
export async function digestKeys(
  client: Pick<EtcdClient, 'range' | 'status'>,
  revision: number,
  limits: () => NonNullable<Limits>,
  { maxValues = 1024, onHashed }: HashingOptions & { readonly maxValues?: number } = {},
): Promise<Fingerprint> {
  const at = { revision, serializable: true };
  const { count, header } = await client.range({ ...everything, ...at, countOnly: true }, limits());
  const { dbSizeInUse } = await client.status(limits());
  const known = revision > 0 ? revision : (header?.revision ?? 0);
  const average = Math.max(1, Math.ceil(dbSizeInUse / Math.max(1, count)));
  const valuesAtOnce = clamp(Math.floor(valuesBytes / average), 1, maxValues);
  const hash = new KeyHash();
  const reading = { revision: known, serializable: true };
  let key: Uint8Array | undefined = everything.key;
  for (let [bits, limit] = [0, valuesAtOnce]; key !== undefined && hash.keys < count; onHashed?.(hash.keys / count)) {
    const end: Uint8Array | undefined = addBit(key, bits);
    const range: Partial<RangeRequest> = { key, rangeEnd: end ?? everything.rangeEnd, limit, ...reading };
    const page = await client.range(range, limits()).catch((error: unknown) => {
      // These values are much larger than the average.
      if (limit > 1 && error instanceof EtcdError && error.code === 'ETCD_ANSWER_TOO_LARGE') return undefined;
      throw error;
    });
    limit = page === undefined ? limit >> 1 : Math.min(valuesAtOnce, Math.ceil(1.1 * limit));
    if (page === undefined) continue;
    const { kvs, more } = page;
    for (const each of kvs) hash.add(each, each.key, each.value);
    if (more && kvs.length > 0) {
      key = after(kvs.at(-1)!.key);
      if (page.count > MAX_PAGES * valuesAtOnce) bits = Math.max(bits + 1, countSharedBits(kvs[0]!.key, key) - 2);
    } else {
      key = end;
      bits -= kvs.length > 0 ? 1 : Math.max(8, bits >> 5);
    }
  }
  if (hash.keys !== count)
    throw new EngineError('ENGINE_REFUSED', `${hash.keys} keys where ${count} were announced at revision ${known}`);
  return { revision: known, keys: hash.keys, hash: hash.digest() };
}

/** The smallest key after this one. */
function after(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

/** A larger key: the beginning of this one as a number, plus one at this bit. Undefined if there is none. */
function addBit(key: Uint8Array, bit: number): Uint8Array | undefined {
  const sum = new Uint8Array(Math.max(0, Math.ceil(bit / 8)));
  sum.set(key.subarray(0, sum.length));
  for (let at = sum.length - 1, carry = 1 << (-bit & 7); at >= 0; at--, carry = 1) {
    const byte = sum[at]! + carry;
    sum[at] = byte;
    if (byte < 256) return sum;
  }
  return undefined;
}

function countSharedBits(a: Uint8Array, b: Uint8Array): number {
  let at = 0;
  while (at < a.length && a[at] === b[at]) at++;
  return 8 * at + Math.clz32((a[at] ?? 0) ^ (b[at] ?? 0)) - 24;
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}
