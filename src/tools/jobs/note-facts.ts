/** Writes and reads the facts beside an archive. A Job that has done its work does not fail because of them. */
import { Check } from 'typebox/schema';
import { isProduct } from '../../api/external.ts';
import { isArchiveResult } from '../../archives/contract/job-outcome.ts';
import type { ArchiveResult, NoArchive } from '../../archives/contract/job-result.ts';
import { inHex } from '../../archives/format/checksum.ts';
import { type ArchiveFacts, readFacts, readFactsOfKey, writeFacts } from '../../archives/stores/archive-facts.ts';
import { recordNote } from '../../archives/stores/record-note.ts';
import type { Log } from '../../base/log.ts';
import type { ArchiveWork } from './job.ts';

/** Called after an archive was written or read whole. The credentials may be valid for archives only. */
export async function noteFacts(
  { store, signal }: Pick<ArchiveWork, 'store' | 'signal'>,
  { key, ...result }: ArchiveResult,
  log: Log,
  more: Pick<ArchiveFacts, 'verification' | 'descent' | 'kubernetesId' | 'record'> = {},
): Promise<void> {
  const facts = { ...result, ...more, checksum: inHex(result.checksum) };
  const write = async () => {
    // The archive does not say that a restore gave it up, that it is outvoted, held or kept, or where it comes from.
    // So a proof must keep those notes, and so must a Job that runs again.
    const onCold = (error: Error) => {
      throw error;
    };
    const before = await readFacts(store, { key, sizeBytes: facts.sizeBytes }, { signal, onCold });
    const { descent, kubernetesId, givenUpBy, outvoted, heldFor, record, kept } = before ?? {};
    await writeFacts(
      store,
      key,
      { descent, kubernetesId, record, ...facts, givenUpBy, outvoted, heldFor, kept },
      { signal },
    );
  };
  await write().catch((error: unknown) => {
    if (!signal.aborted) log.warn('the archive is there, but the facts beside it cannot be written', { key, error });
  });
}

/**
 * An archive of Vault, Nomad or Consul does not say when it was taken, and from which cluster and version. The facts
 * beside it do.
 */
export async function withNoted<R extends ArchiveResult | NoArchive>(
  { store, signal }: Pick<ArchiveWork, 'store' | 'signal'>,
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

/** A note that readers would refuse is left out, since it would spoil all facts of the archive. */
export function toRecordFacts(record: unknown, { lockedUntil }: ArchiveResult): Pick<ArchiveFacts, 'record'> {
  return Check(recordNote, record) ? { record: { ...record, lockedUntil } } : {};
}

/** For the copy of an archive. */
export async function readDescent(
  { store, signal }: ArchiveWork,
  key: string,
): Promise<Pick<ArchiveFacts, 'descent' | 'kubernetesId'>> {
  const { descent, kubernetesId } = (await readFactsOfKey(store, key, { signal })) ?? {};
  return { descent, kubernetesId };
}
