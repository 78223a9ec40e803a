/**
 * Reads a cluster's past for a user who wants its newest data. Where the records leave a doubt between histories, their
 * data are compared.
 */
import { ArchiveError } from '../format/types.ts';
import { type Store, StoreError } from '../stores/store.ts';
import { findUnexamined, type HistoryHints } from './choose-history.ts';
import { type ClusterPast, type PastOptions, readPast } from './cluster-past.ts';
import type { ClusterHistory } from './histories.ts';
import { readTraits } from './read-traits.ts';

/** Like `readPast`. It writes nothing to the store, and reads no archive if the user has named a history. */
export async function readExaminedPast(
  store: Store,
  prefix: string,
  options: PastOptions & Pick<HistoryHints, 'clusterId'>,
): Promise<ClusterPast> {
  const past = await readPast(store, prefix, options);
  if (options.clusterId !== undefined) return past;
  const histories = [...past.histories];
  const examined = new Set<string>();
  for (let next = findUnexamined(histories, examined); next; next = findUnexamined(histories, examined)) {
    examined.add(next.id);
    histories[histories.indexOf(next)] = await examine(store, next, options);
  }
  return { ...past, histories };
}

/**
 * Data that cannot be read leave the doubt as it is. A store that is away is an error, since another try may succeed.
 */
async function examine(store: Store, history: ClusterHistory, options: PastOptions): Promise<ClusterHistory> {
  try {
    return { ...history, kubernetes: await readTraits(store, history, options) };
  } catch (error) {
    const cause = error instanceof ArchiveError && error.code === 'ARCHIVE_READ_FAILED' ? error.cause : error;
    if (options.signal.aborted || (cause instanceof StoreError && cause.code === 'STORE_UNREACHABLE')) throw error;
    const { code } = error as { readonly code?: unknown };
    if (typeof code !== 'string') throw error;
    return { ...history, whyUnread: code };
  }
}
