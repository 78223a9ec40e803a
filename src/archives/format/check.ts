import { cureWords } from '../../base/cure-words.ts';
import type { RevisionTimes } from '../../base/revision-times.ts';
import { inBase64, inHex } from './checksum.ts';
import { ArchiveError, type ArchiveFacts, type ArchiveMeta, type ArchiveSummary, type TakenFacts } from './types.ts';

/** What a caller expects of an archive, besides that it is undamaged. */
export interface Expectation {
  /** In Base64 or hex, as `checksum.ts` describes. */
  readonly checksum?: string;
  /** The engine whose state it must hold. */
  readonly engine?: string;
}

/** Throws `ARCHIVE_CHANGED` if the checksum differs, and `ARCHIVE_FOREIGN` if the engine cannot use the state. */
export function expectArchive(
  { meta, checksum, contents }: ArchiveSummary,
  expected: Expectation,
): ArchiveFacts | undefined {
  if (expected.checksum !== undefined && inHex(expected.checksum) !== inHex(checksum)) {
    const found = expected.checksum === inBase64(expected.checksum) ? checksum : inHex(checksum);
    throw new ArchiveError(
      'ARCHIVE_CHANGED',
      `this is another archive than the one asked for: its checksum is ${found}, not ${expected.checksum}`,
    );
  }
  const { engine } = expected;
  if (engine === undefined || engine === contents?.product) return meta.raftsman;
  if (contents === undefined || meta.raftsman !== undefined) return expectEngine(meta, engine);
  const { product } = contents;
  throw new ArchiveError(
    'ARCHIVE_FOREIGN',
    `the archive is whole, but it holds the state of ${product}: the engine ${engine} cannot use it${cureWords().restoreProduct(product)}`,
  );
}

/** What an object of changes has in place of an engine. */
export const changesEngine = 'Changes';

/** For each engine, the other one whose archives it can restore. */
const readable: Readonly<Partial<Record<string, string>>> = { Embedded: 'Etcd', Etcd: 'Embedded' };

/** Throws `ARCHIVE_FOREIGN` unless the archive's state can be restored into that engine. */
export function expectEngine({ raftsman: facts }: ArchiveMeta, engine: string): TakenFacts {
  if (facts !== undefined && isTaken(facts) && [engine, readable[engine]].includes(facts.engine)) return facts;
  if (facts?.engine === changesEngine)
    throw new ArchiveError(
      'ARCHIVE_FOREIGN',
      'this object holds only the changes that follow a snapshot, and no state. Name the cluster and a revision or a time in its place',
    );
  const who = facts !== undefined && isTaken(facts) ? `; a cluster whose engine.type is ${facts.engine} can` : '';
  throw new ArchiveError(
    'ARCHIVE_FOREIGN',
    `the archive is whole, but ${describeOrigin(facts)}: the engine ${engine} cannot use it${who}`,
  );
}

/** When revisions of this state were reached. Older archives only say when they were taken. */
export function timesIn({ times, raftsman: facts }: ArchiveMeta): RevisionTimes {
  if (times !== undefined || facts === undefined || !isTaken(facts)) return times ?? [];
  const time = Date.parse(facts.createdAt);
  return Number.isNaN(time) ? [] : [{ time, revision: facts.revision }];
}

export function isTaken(facts: ArchiveFacts): facts is TakenFacts {
  return !('convertedFrom' in facts);
}

function describeOrigin(facts: ArchiveFacts | undefined): string {
  if (facts === undefined) return 'it was not made by Raftsman';
  if (isTaken(facts)) return `it holds the state of the engine ${facts.engine}`;
  return `its state.bin is the state of ${facts.engine}, converted from a ${facts.convertedFrom}, and no key-values`;
}
