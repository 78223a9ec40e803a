/** Verifies archived changes: builds the state of a snapshot from the snapshot before it and the changes between them, and compares the two. */
import { tmpdir } from 'node:os';
import { MissingChanges } from '../../archives/changes/nearest-moments.ts';
import { ArchiveError } from '../../archives/format/types.ts';
import type { ArchiveResult, Rebuilt } from '../../archives/job-result.ts';
import { type Candidate, CLOCKS_APART_MS, ClusterPast, type Folder } from '../../archives/moments/cluster-past.ts';
import { openHistory } from '../../archives/state/open-history.ts';
import { heldAs } from '../../archives/stores/survey-archives.ts';
import type { Work } from './job.ts';

/** A folder's first object tells when it began. Once its hour is merged, that time is late by up to an hour. */
const BEGINNING_KNOWN_MS = 3_600_000 + CLOCKS_APART_MS;

/** `archive`: as its verification has found it. Throws if the store, a key or the snapshot before it fails. */
export async function rebuildSnapshot(work: Work, archive: ArchiveResult): Promise<Rebuilt> {
  const { store, keys, signal } = work;
  const { clusterId, revision, compactedRevision = 0, createdAt = '', hash } = archive;
  const held = heldAs(archive);
  if (held === undefined || revision === undefined || hash === undefined) return { verdict: 'NoChanges' };
  const past = await ClusterPast.open(store, `${held.namespace}/${held.cluster}/`, { keys, signal });
  const time = Date.parse(createdAt);
  const folder = past.findHome({ clusterId, time, revision });
  if (folder === undefined) return { verdict: 'NoChanges' };
  const base = await findBase(past, folder, { key: archive.key, clusterId, time, revision });
  if (base === undefined) return { verdict: 'NoBase' };
  // An etcd's snapshot names its newest record, which a compaction may have removed.
  const rebuilt = await compareStates(work, base.key, folder.folder, archive, Math.max(revision, compactedRevision));
  const mayBeOfNext = past.isBegunAgain(folder, time + BEGINNING_KNOWN_MS);
  return rebuilt.verdict === 'Different' && mayBeOfNext ? { verdict: 'NoBase' } : rebuilt;
}

/** The newest earlier snapshot of the same history, if the changes reach back to it. */
async function findBase(past: ClusterPast, folder: Folder, snapshot: Candidate): Promise<Candidate | undefined> {
  for await (const one of past.snapshots()) {
    const isEarlier = one.key !== snapshot.key && one.time <= snapshot.time && one.revision <= snapshot.revision;
    if (isEarlier && past.findHome(one) === folder) return one.revision >= folder.start.revision ? one : undefined;
  }
  return undefined;
}

async function compareStates(
  { store, keys, tracker, signal }: Work,
  base: string,
  folder: string,
  archive: ArchiveResult,
  until: number,
): Promise<Rebuilt> {
  const onProgress = (bytes: number, totalBytes: number) => tracker.at('Verifying', bytes, totalBytes);
  const plan = { objects: [base], changes: { folder, until } } as const;
  const opened = await openHistory(store, plan, { keys, signal, onProgress, timesFor: { kind: 'last' } }).catch(
    toVerdict,
  );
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
