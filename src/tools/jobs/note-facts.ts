/** Writes and deletes the facts beside an archive. A Job that has done its work does not fail because of them. */
import { isProduct } from '../../api/external.ts';
import { inHex } from '../../archives/format/checksum.ts';
import { type ArchiveResult, type DeleteResult, isArchiveResult } from '../../archives/job-result.ts';
import {
  type ArchiveFacts,
  deleteFacts,
  parseFacts,
  readFacts,
  writeFacts,
} from '../../archives/stores/archive-facts.ts';
import { StoreError } from '../../archives/stores/store.ts';
import type { Log } from '../../base/log.ts';
import type { Work } from './job-verbs.ts';

/** Called after an archive was written or read whole. The credentials may be valid for archives only. */
export async function noteFacts(
  { store, signal }: Pick<Work, 'store' | 'signal'>,
  { key, ...result }: ArchiveResult,
  log: Log,
  proof: Pick<ArchiveFacts, 'verification'> = {},
): Promise<void> {
  const facts = { ...result, ...proof, checksum: inHex(result.checksum) };
  const write = async () => {
    // The archive does not say that a restore gave it up, so a proof must keep that note.
    const before = proof.verification && (await readFacts(store, { key, sizeBytes: facts.sizeBytes }, { signal }));
    await writeFacts(store, key, { ...facts, givenUpBy: before?.givenUpBy }, { signal });
  };
  await write().catch((error: unknown) => {
    if (!signal.aborted) log.warn('the archive is there, but the facts beside it cannot be written', { key, error });
  });
}

/** Called after `delete`. */
export async function forget({ store, key, signal }: Pick<Work, 'store' | 'key' | 'signal'>, log: Log): Promise<void> {
  await deleteFacts(store, key, { signal }).catch((error: unknown) => {
    if (!signal.aborted) log.warn('the archive is deleted, but the facts beside it stay', { key, error });
  });
}

/**
 * Adds new facts to those beside an archive, such as that it was proven. An empty `givenUpBy` takes that fact back. The key is empty if the archive no longer exists.
 */
export async function note({ store, key, signal, tracker }: Work, said: string): Promise<DeleteResult> {
  const facts = parseFacts(said);
  if (facts === undefined)
    throw new StoreError(
      'STORE_SPEC_INVALID',
      '--facts takes the facts of an archive as JSON, with version 1 and sizeBytes',
    );
  tracker.at('Checking', 0);
  const found = await store.head(key, { signal }).catch((error: unknown) => {
    // If the credentials may write but not read, the operator's facts count.
    if (error instanceof StoreError && error.code === 'STORE_ACCESS_DENIED') return { key, sizeBytes: facts.sizeBytes };
    throw error;
  });
  if (found?.sizeBytes !== facts.sizeBytes) return { key: '' };
  const before: Partial<ArchiveFacts> = (await readFacts(store, found, { signal })) ?? {};
  const all = { ...before, ...facts };
  await writeFacts(store, key, { ...all, givenUpBy: all.givenUpBy || undefined }, { signal });
  return { key };
}

/** An archive of Vault, Nomad or Consul does not say when it was taken, and from which cluster and version. The facts beside it do. */
export async function withNoted<R extends ArchiveResult | DeleteResult>(
  { store, signal }: Pick<Work, 'store' | 'signal'>,
  result: R,
  key = result.key,
): Promise<R> {
  if (!isArchiveResult(result) || !isProduct(result.engine)) return result;
  const stored = await store.head(key, { signal }).catch(() => undefined);
  const facts = stored && (await readFacts(store, stored, { signal }).catch(() => undefined));
  if (facts?.index !== result.index) return result;
  const { engineVersion = result.engineVersion, clusterId = result.clusterId, cluster, createdAt } = facts;
  return { ...result, engineVersion, clusterId, cluster, createdAt };
}
