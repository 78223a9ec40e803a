/** Turns what an archive says about itself into the result of a Job. */
import { isTaken } from '../../archives/format/check.ts';
import { entriesIn } from '../../archives/format/products/contents.ts';
import { ArchiveError, type ArchiveSummary, type Contents, type TakenFacts } from '../../archives/format/types.ts';
import type { ArchiveResult } from '../../archives/job-result.ts';

export function resultOf(key: string, { meta, sizeBytes, checksum, found, contents }: ArchiveSummary): ArchiveResult {
  const facts = meta.raftsman;
  return {
    key,
    index: exact(meta.index, 'Index'),
    term: exact(meta.term, 'Term'),
    sizeBytes,
    checksum,
    stateBytes: meta.size,
    ...(facts !== undefined && isTaken(facts) ? told(facts) : {}),
    ...(found === undefined ? {} : { sealed: found.sealed }),
    ...(contents && shown(contents)),
  };
}

function shown({ product, kinds, version, clusterId, seal }: Contents): Partial<ArchiveResult> {
  return {
    engine: product,
    ...(kinds && { kinds: [...kinds], keys: entriesIn(kinds) }),
    ...(version && { engineVersion: version }),
    ...(clusterId && { clusterId }),
    ...(seal && { seal }),
  };
}

/** The facts that the archive states. A time that cannot be read is left out, since the API server would refuse the whole status. */
function told({ createdAt, ...facts }: TakenFacts): Partial<ArchiveResult> {
  const said = Object.fromEntries(Object.entries(facts).filter(([, fact]) => fact !== ''));
  // Keys are counted while they are hashed: without a hash there is no count.
  if (facts.hash === '') delete said['keys'];
  return Number.isNaN(Date.parse(createdAt)) ? said : { ...said, createdAt: new Date(createdAt).toISOString() };
}

/** A status in Kubernetes cannot hold larger numbers. */
function exact(value: bigint, name: string): number {
  if (value <= BigInt(Number.MAX_SAFE_INTEGER)) return Number(value);
  throw new ArchiveError('ARCHIVE_META_INVALID', `meta.json: ${name} is ${value}, above 2^53 − 1`);
}
