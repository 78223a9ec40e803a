/** Reads the keys that a history had at one revision. Only the wanted keys are kept in memory. */
import { expectRevision } from '../format/moment.ts';
import { runYielding } from './digest/digest-file.ts';
import type { ChangeHistory } from './state-history.ts';

export interface StoredKey {
  /** Its bytes, as latin1. */
  readonly key: string;
  readonly value: Buffer;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly hasLease: boolean;
}

/** A key without its value. */
export interface ListedKey extends Omit<StoredKey, 'value'> {
  /** Of the value. */
  readonly bytes: number;
}

/** `key`: its bytes, as latin1. It is called for each change in the history, so it has to be quick. */
export type IsWanted = (key: string) => boolean;

/** In no certain order. Throws `ARCHIVE_MOMENT_MISSING` if the history does not have the revision. */
export const readKeysAt = (
  history: ChangeHistory,
  revision: number,
  isWanted: IsWanted,
  signal?: AbortSignal,
): Promise<Map<string, StoredKey>> =>
  mapKeysAt(
    history,
    revision,
    isWanted,
    ({ bytes: _bytes, ...listed }, readValue) => ({ ...listed, value: Buffer.from(readValue()) }),
    signal,
  );

/** The same without values. */
export const listKeysAt = (
  history: ChangeHistory,
  revision: number,
  isWanted: IsWanted,
  signal?: AbortSignal,
): Promise<Map<string, ListedKey>> => mapKeysAt(history, revision, isWanted, (listed) => listed, signal);

/**
 * The same with what `take` makes of each key. `take` also gets values that were replaced by that revision, and a value
 * is valid only until it returns. A key for which it returns undefined is left out. `kept`: how many keys are held so
 * far.
 */
export async function mapKeysAt<T>(
  history: ChangeHistory,
  revision: number,
  isWanted: IsWanted,
  take: (listed: ListedKey, readValue: () => Buffer, kept: number) => T | undefined,
  signal?: AbortSignal,
): Promise<Map<string, T>> {
  expectRevision(revision, history);
  const found = new Map<string, T>();
  let isPast = false;
  const changes = history.changes((buffer, record, modRevision, isDeletion, readValue) => {
    isPast = modRevision > revision;
    if (isPast) return;
    const key = buffer.toString('latin1', record.keyAt, record.keyEnd);
    if (!isWanted(key)) return;
    if (isDeletion) return void found.delete(key);
    const { createRevision, version, lease, valueAt, valueEnd } = record;
    const hasLease = BigInt(lease) !== 0n;
    const taken = take(
      { key, createRevision, modRevision, version, hasLease, bytes: valueEnd - valueAt },
      readValue,
      found.size,
    );
    if (taken === undefined) found.delete(key);
    else found.set(key, taken);
  });
  function* untilPast(): Generator<void> {
    for (const _ of changes) {
      if (isPast) return;
      yield;
    }
  }
  await runYielding(untilPast(), signal);
  return found;
}
