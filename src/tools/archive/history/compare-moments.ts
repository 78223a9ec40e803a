/** Finds the keys whose values differ between two moments. It keeps a hash of each selected value, and no value. */
import { hash } from 'node:crypto';
import { runYielding } from '../../../archives/state/digest/digest-file.ts';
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
    hash: hash('sha256', readValue(), 'base64'),
  });
  const mayDiffer = from.history === to.history ? await findWritten(from, to, signal) : () => true;
  const read = ({ history, revision, isWanted }: Side) =>
    mapKeysAt(history, revision, (key) => mayDiffer(key) && isWanted(key), take, signal);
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

/** Within one history, only a key that was written between the two moments can differ. */
async function findWritten(from: Side, to: Side, signal: AbortSignal | undefined): Promise<IsWanted> {
  const written = new Set<string>();
  const [after, until] = [Math.min(from.revision, to.revision), Math.max(from.revision, to.revision)];
  const changes = to.history.changes((buffer, { keyAt, keyEnd }, revision) => {
    if (revision <= after || revision > until) return;
    const key = buffer.toString('latin1', keyAt, keyEnd);
    if (from.isWanted(key) || to.isWanted(key)) written.add(key);
  });
  await runYielding(changes, signal);
  return (key) => written.has(key);
}
