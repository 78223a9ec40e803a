/**
 * Verifies archived changes: builds the state of a snapshot from the snapshot before it and the changes between them,
 * and compares the two.
 */
import { tmpdir } from 'node:os';
import { MissingChanges } from '../../archives/changes/nearest-moments.ts';
import type { ArchiveResult, Rebuilt } from '../../archives/contract/job-result.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import { findHistoryOf, readPast } from '../../archives/moments/cluster-past.ts';
import { openMoment } from '../../archives/moments/open-moment.ts';
import { parseStoredArchive } from '../../archives/stores/survey-archives.ts';
import type { ArchiveWork } from './job.ts';

/** `archive`: as its verification has found it. Throws if the store, a key or the snapshot before it fails. */
export async function rebuildSnapshot(work: ArchiveWork, archive: ArchiveResult): Promise<Rebuilt> {
  const { store, keys, signal } = work;
  const { revision, compactedRevision = 0, hash } = archive;
  const stored = parseStoredArchive(archive);
  if (stored === undefined || revision === undefined || hash === undefined) return { verdict: 'NoChanges' };
  const past = await readPast(store, `${stored.namespace}/${stored.cluster}/`, { keys, signal });
  const { id = '', folder, origin, snapshots = [] } = findHistoryOf(past, archive.key) ?? {};
  if (folder === undefined) return { verdict: 'NoChanges' };
  const earlier = snapshots.slice(snapshots.findIndex(({ key }) => key === archive.key) + 1);
  const base = earlier.find((candidate) => candidate.revision <= revision);
  if (base === undefined || base.revision < folder.after) return { verdict: 'NoBase' };
  // An etcd's snapshot names its newest record, which a compaction may have removed.
  const rebuilt = await compareStates(work, base.key, folder.folder, archive, Math.max(revision, compactedRevision));
  const mayBeOfEarlier = id.includes('-') && origin === undefined && base.time < folder.opening.time;
  return rebuilt.verdict === 'Different' && mayBeOfEarlier ? { verdict: 'NoBase' } : rebuilt;
}

async function compareStates(
  { store, keys, tracker, signal }: ArchiveWork,
  base: string,
  folder: string,
  archive: ArchiveResult,
  until: number,
): Promise<Rebuilt> {
  const onProgress = (bytes: number, totalBytes: number) => tracker.at('Verifying', bytes, totalBytes);
  const plan = { objects: [base], changes: { folder, until } } as const;
  const opened = await openMoment(store, plan, { kind: 'last' }, { keys, signal, onProgress }).catch(toVerdict);
  if ('verdict' in opened) return { ...opened, base };
  try {
    const { history, changes } = opened;
    const built = await history.fingerprint(history.newest, { folder: tmpdir(), signal });
    const differences = (
      [
        ['revision', built.revision, until],
        ['number of keys', built.keys, archive.keys],
        ['hash of the data', built.hash, archive.hash],
      ] as const
    ).flatMap(([fact, found, wanted]) => (found === wanted ? [] : [`${fact} is ${found}, not ${wanted}`]));
    const facts = { base, count: changes?.count ?? 0 };
    return differences.length === 0
      ? { verdict: 'Equal', ...facts }
      : { verdict: 'Different', ...facts, detail: differences.join('; ') };
  } finally {
    await opened.close();
  }
}

/** Throws errors that say nothing about the changes. */
function toVerdict(error: unknown): Rebuilt {
  if (error instanceof MissingChanges)
    return { verdict: error.badKeys.length > 0 ? 'Damaged' : 'Missing', detail: error.reason };
  if (error instanceof ArchiveError && error.code === 'ARCHIVE_MOMENT_MISSING')
    return { verdict: 'Different', detail: error.message };
  throw error;
}
