/**
 * Finds archives by the name of the object that they were taken for: `PREFIX`, eight hexadecimal digits of its UID,
 * `.snap`. An object that comes back from a backup has another UID. It finds here what was taken under its name.
 */

import { type Store, StoreError } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';

const ending = /^[0-9a-f]{8}\.snap$/;
/** The most keys that a message names. */
const MAX_KEYS = 10;

export class NamedError extends Error {
  override readonly name = 'NamedError';
  readonly code: 'JOB_TAKEN_BEFORE' | 'JOB_SEVERAL_FOUND';
  constructor(code: NamedError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

interface Named {
  /** The first of their keys. */
  readonly keys: readonly string[];
  readonly count: number;
}

async function listNamed(store: Store, prefix: string, signal: AbortSignal, except?: string): Promise<Named> {
  const keys: string[] = [];
  let count = 0;
  for await (const { key } of store.list(prefix, { signal })) {
    if (key === except || !key.startsWith(prefix) || !ending.test(key.slice(prefix.length))) continue;
    count += 1;
    if (keys.length < MAX_KEYS) keys.push(key);
  }
  return { keys, count };
}

function formatKeys({ keys, count }: Named): string {
  return `${keys.join(', ')}${count > keys.length ? ` and ${count - keys.length} more` : ''}`;
}

/** Throws `JOB_TAKEN_BEFORE` if there is one under another key than `own`. */
export async function refuseOthers(
  store: Store,
  { prefix, own, signal, log }: { prefix: string; own: string; signal: AbortSignal; log: Log },
): Promise<void> {
  let others: Named;
  try {
    others = await listNamed(store, prefix, signal, own);
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== 'STORE_ACCESS_DENIED') throw error;
    // Credentials that may write but not list can still take snapshots: no existing archive is replaced.
    log.warn('the credentials may not list the store, so it is unknown whether this snapshot was taken before', {
      prefix,
      error,
    });
    return;
  }
  if (others.count === 0) return;
  throw new NamedError(
    'JOB_TAKEN_BEFORE',
    `a snapshot of this name was taken before: ${store.location} has ${formatKeys(others)}`,
  );
}

/** The key of the only one; undefined if there is none. Throws `JOB_SEVERAL_FOUND` if there are more. */
export async function findOnlyNamed(store: Store, prefix: string, signal: AbortSignal): Promise<string | undefined> {
  const found = await listNamed(store, prefix, signal);
  if (found.count <= 1) return found.keys[0];
  throw new NamedError(
    'JOB_SEVERAL_FOUND',
    `${found.count} archives in ${store.location} have this name, so it is unclear which one is meant: ${formatKeys(found)}. Restore the one that you want by its key`,
  );
}
