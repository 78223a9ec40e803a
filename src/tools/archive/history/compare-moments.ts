/** Finds the keys whose values differ between two moments. It keeps a hash of each selected value, and no value. */
import { createHash } from 'node:crypto';
import { type IsWanted, type ListedKey, mapKeysAt } from '../../../archives/state/records-at.ts';
import type { ChangeHistory } from '../../../archives/state/state-history.ts';

export interface Side {
  readonly history: ChangeHistory;
  readonly revision: number;
  readonly isWanted: IsWanted;
}

export interface Difference {
  readonly what: 'added' | 'changed' | 'deleted';
  /** Bytes as latin1. */
  readonly key: string;
  readonly before: ListedKey | undefined;
  readonly after: ListedKey | undefined;
}

/**
 * In the order of keys. Revisions do not count: a restore changes them, and a key may have been written with the value
 * that it had.
 */
export async function compareMoments(from: Side, to: Side, signal?: AbortSignal): Promise<Difference[]> {
  const take = (listed: ListedKey, readValue: () => Buffer) => ({
    listed,
    hash: createHash('sha256').update(readValue()).digest('base64'),
  });
  const read = ({ history, revision, isWanted }: Side) => mapKeysAt(history, revision, isWanted, take, signal);
  const earlier = await read(from);
  const later = await read(to);
  const keys = [...new Set([...earlier.keys(), ...later.keys()])];
  return keys
    .filter((key) => earlier.get(key)?.hash !== later.get(key)?.hash)
    .sort()
    .map((key) => {
      const before = earlier.get(key)?.listed;
      const after = later.get(key)?.listed;
      return { what: before === undefined ? 'added' : after === undefined ? 'deleted' : 'changed', key, before, after };
    });
}
