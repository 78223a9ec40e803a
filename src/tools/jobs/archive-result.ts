/** Turns what an archive says about itself into the result of a Job. */

import type { ArchiveResult } from '../../archives/contract/job-result.ts';
import { isTaken } from '../../archives/format/check.ts';
import { entriesIn } from '../../archives/format/products/contents.ts';
import { ArchiveError, type ArchiveSummary, type Contents, type TakenFacts } from '../../archives/format/types.ts';

export function toArchiveResult(
  key: string,
  { meta, sizeBytes, checksum, foreign, contents }: ArchiveSummary,
): ArchiveResult {
  const facts = meta.raftsman;
  return {
    key,
    index: toSafeNumber(meta.index, 'Index'),
    term: toSafeNumber(meta.term, 'Term'),
    sizeBytes,
    checksum,
    stateBytes: meta.size,
    ...(facts !== undefined && isTaken(facts) ? toStatedFacts(facts) : {}),
    ...(foreign === undefined ? {} : { sealed: foreign.sealed }),
    ...(contents && toProductFacts(contents)),
  };
}

function toProductFacts({ product, kinds, version, clusterId, seal }: Contents): Partial<ArchiveResult> {
  return {
    engine: product,
    ...(kinds && { kinds: [...kinds], keys: entriesIn(kinds) }),
    ...(version && { engineVersion: version }),
    ...(clusterId && { clusterId }),
    ...(seal && { seal }),
  };
}

/**
 * The facts that the archive states. A time that cannot be read is left out, since the API server would refuse the
 * whole status.
 */
function toStatedFacts({ createdAt, ...facts }: TakenFacts): Partial<ArchiveResult> {
  const stated = Object.fromEntries(Object.entries(facts).filter(([, fact]) => fact !== ''));
  // Keys are counted while they are hashed: without a hash there is no count.
  if (facts.hash === '') delete stated['keys'];
  return Number.isNaN(Date.parse(createdAt)) ? stated : { ...stated, createdAt: new Date(createdAt).toISOString() };
}

/** A status in Kubernetes cannot hold larger numbers. */
function toSafeNumber(value: bigint, name: string): number {
  if (value <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(value);
  throw new ArchiveError('ARCHIVE_META_INVALID', `meta.json: ${name} is ${value}, above 2^53 − 1`);
}
