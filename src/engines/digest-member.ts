/**
 * A digest over all live keys of one member at one revision. etcd's own hash covers the history, which a restore does not keep; this one is
 * equal before and after. Memory is bounded, however large keys and values are together.
 */

import { KeyHash } from '../archives/format/key-hash.ts';
import { EngineError } from '../base/engine-error.ts';
import type { Fingerprint } from '../base/fingerprint.ts';
import type { EtcdClient } from '../etcd/client.ts';
import { EtcdError } from '../etcd/errors.ts';
import type { KeyValue } from '../etcd/gen/kv.ts';

/** From the smallest key to the largest, as etcd's clients ask for all. */
const everything = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
/** How many bytes the member reads for one page of keys: it reads the values with them. */
const namesBytes = 32 * 1024 * 1024;
const MAX_PAGES = 10;
/** How many bytes of values one answer has, if all have the average size. */
const valuesBytes = 1024 * 1024;

type Limits = Parameters<EtcdClient['range']>[1];

/**
 * Reads keys without their values in long pages, and values in short ranges between two keys. For each answer etcd counts all keys in the
 * rest of the range, so short pages of everything would take quadratic time.
 */
export async function digestKeys(
  client: EtcdClient,
  revision: number,
  limits: () => NonNullable<Limits>,
  { maxNames = 10_000, maxValues = 128 }: { readonly maxNames?: number; readonly maxValues?: number } = {},
): Promise<Fingerprint> {
  const at = { revision, serializable: true };
  const [{ count, header }, { dbSizeInUse }] = [
    await client.range({ ...everything, ...at, countOnly: true }, limits()),
    await client.status(limits()),
  ];
  const known = revision > 0 ? revision : (header?.revision ?? 0);
  const average = Math.max(1, Math.ceil(dbSizeInUse / Math.max(1, count)));
  // For each page the member counts all keys after it. So the more keys there are, the longer the pages may be.
  const longest = Math.max(maxNames, Math.ceil(count / MAX_PAGES));
  const namesAtOnce = clamp(Math.floor(namesBytes / average), Math.min(maxValues, maxNames), longest);
  const valuesAtOnce = clamp(Math.floor(valuesBytes / average), 1, maxValues);
  const hash = new KeyHash();
  const reading = { revision: known, serializable: true };
  /** Reads the values of these keys. If they are much larger than average, it takes several answers. */
  const addAll = async (part: readonly KeyValue[]): Promise<void> => {
    const range = { key: part[0]!.key, rangeEnd: after(part.at(-1)!.key), ...reading };
    const answer = await client.range(range, limits()).catch((error: unknown) => {
      if (part.length > 1 && error instanceof EtcdError && error.code === 'ETCD_ANSWER_TOO_LARGE') return undefined;
      throw error;
    });
    if (answer === undefined) {
      const half = part.length >> 1;
      await addAll(part.slice(0, half));
      await addAll(part.slice(half));
      return;
    }
    if (answer.kvs.length !== part.length)
      throw new EngineError(
        'ENGINE_REFUSED',
        `${answer.kvs.length} keys where there were ${part.length} at revision ${known}`,
      );
    for (const each of answer.kvs) hash.add(each, each.key, each.value);
  };
  let from: Uint8Array = everything.key;
  for (let more = count > 0; more; ) {
    const names = await client.range(
      { key: from, rangeEnd: everything.rangeEnd, ...reading, keysOnly: true, limit: namesAtOnce },
      limits(),
    );
    for (let first = 0; first < names.kvs.length; first += valuesAtOnce) {
      const part = names.kvs.slice(first, first + valuesAtOnce);
      await addAll(part);
    }
    more = names.more;
    const last = names.kvs.at(-1);
    if (last) from = after(last.key);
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

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value));
}
