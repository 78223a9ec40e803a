/**
 * The selected keys at one revision, in a history or in the running cluster. Values are compared by digest, and never
 * all in memory.
 */
import { hash } from 'node:crypto';
import { mapKeysAt, type StoredKey } from '../../../archives/state/records-at.ts';
import type { StateHistory } from '../../../archives/state/state-history.ts';
import type { KeyRange, LiveKeys } from '../../../engines/live-keys.ts';
import { PutBackError } from '../put-back-way.ts';
import type { KeySelection } from '../selection.ts';

export interface KeyFacts {
  /** Its bytes, as latin1. */
  readonly key: string;
  readonly modRevision: number;
  readonly hasLease: boolean;
  /** Of the value. */
  readonly bytes: number;
  readonly digest: string;
}

export interface KeyState {
  /** In no certain order. */
  list(): AsyncIterable<KeyFacts>;
  /** The values of the keys for which `isWanted` is true with their `modRevision`. */
  readValues(isWanted: (key: string, modRevision: number) => boolean): AsyncIterable<Pick<StoredKey, 'key' | 'value'>>;
}

export function toRanges({ prefix, names = [] }: KeySelection): readonly KeyRange[] {
  const toBytes = (text: string) => Buffer.from(text).toString('latin1');
  return prefix === undefined
    ? [...new Set(names)].map((name) => ({ key: toBytes(name) }))
    : [{ prefix: toBytes(prefix) }];
}

const digestValue = (value: Buffer): string => hash('sha256', value, 'latin1');

/** Without `revision`: the present. */
export function stateOfCluster(live: LiveKeys, ranges: readonly KeyRange[], revision?: number): KeyState {
  async function* readAll(): AsyncGenerator<StoredKey> {
    for (const range of ranges) yield* live.read(range, { revision });
  }
  return {
    async *list() {
      for await (const { key, modRevision, hasLease, value } of readAll())
        yield { key, modRevision, hasLease, bytes: value.length, digest: digestValue(value) };
    },
    async *readValues(isWanted) {
      for await (const key of readAll()) if (isWanted(key.key, key.modRevision)) yield key;
    },
  };
}

export function stateOfHistory(
  history: StateHistory,
  ranges: readonly KeyRange[],
  revision: number,
  signal: AbortSignal,
): KeyState {
  const isSelected = (key: string) =>
    ranges.some((range) => ('key' in range ? key === range.key : key.startsWith(range.prefix)));
  return {
    async *list() {
      // For the mean length of names: which of these keys were deleted again is not known here.
      const seen = { keys: 0, nameBytes: 0 };
      const found = await mapKeysAt(
        history,
        revision,
        isSelected,
        ({ key, modRevision, hasLease, bytes }, readValue, keptCount): KeyFacts => {
          seen.keys++;
          seen.nameBytes += key.length;
          expectFew(keptCount, (keptCount * seen.nameBytes) / seen.keys);
          return { key, modRevision, hasLease, bytes, digest: digestValue(readValue()) };
        },
        signal,
      );
      yield* found.values();
    },
    async *readValues(isWanted) {
      const found: Pick<StoredKey, 'key' | 'value'>[] = [];
      let isPast = false;
      const changes = history.changes((buffer, { keyAt, keyEnd }, modRevision, isDeletion, readValue) => {
        isPast = modRevision > revision;
        if (isPast || isDeletion) return;
        const key = buffer.toString('latin1', keyAt, keyEnd);
        if (isWanted(key, modRevision)) found.push({ key, value: Buffer.from(readValue()) });
      });
      for (const _ of changes) {
        signal.throwIfAborted();
        yield* found.splice(0);
        if (isPast) return;
      }
      yield* found;
    },
  };
}

/** A plan of this size needs less than the 512 MiB that a Job has by default. Values do not count. */
export const selectionLimits = { keys: 250_000, nameBytes: 32 * 1024 * 1024 };

export function expectFew(keys: number, nameBytes: number): void {
  if (keys > selectionLimits.keys || nameBytes > selectionLimits.nameBytes)
    throw new PutBackError(
      'PUT_BACK_TOO_LARGE',
      `one put-back takes at most ${selectionLimits.keys} keys, whose names have at most ${selectionLimits.nameBytes / 2 ** 20} MiB together, and the selection has more. Put back longer prefixes one after another, or restore the whole cluster`,
    );
}
