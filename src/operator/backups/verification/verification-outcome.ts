/**
 * What the check of an archive says about it, compared with what its snapshot has recorded and what its policy expects.
 */

import type { RaftSnapshotStatus } from '../../../api/snapshot.ts';
import type { Verification } from '../../../api/verification.ts';
import type { ArchiveResult } from '../../../archives/contract/job-result.ts';
import type { KeyOrPrefix } from '../../../engines/count-keys.ts';
import { counted } from '../../resources/words/units.ts';

/**
 * Codes that say that the bytes in the store are not what they must be. With any other code the archive could not be
 * checked, which is no verdict: the store does not answer, or credentials or a key are missing.
 */
const damages = new Set([
  'ARCHIVE_NOT_GZIP',
  'ARCHIVE_NOT_TAR',
  'ARCHIVE_TRUNCATED',
  'ARCHIVE_GZIP_CORRUPT',
  'ARCHIVE_ZSTD_CORRUPT',
  'ARCHIVE_ENCRYPTION_CORRUPT',
  'ARCHIVE_TAR_CORRUPT',
  'ARCHIVE_TRAILING_BYTES',
  'ARCHIVE_UNEXPECTED_FILE',
  'ARCHIVE_DUPLICATE_FILE',
  'ARCHIVE_FILE_MISSING',
  'ARCHIVE_FILE_TOO_LARGE',
  'ARCHIVE_META_INVALID',
  'ARCHIVE_SUMS_INVALID',
  'ARCHIVE_HASH_MISMATCH',
  'ARCHIVE_SIZE_MISMATCH',
  'ARCHIVE_CHANGED',
]);

/** The reason of `Verified` for the error code of a Job; undefined if the code says nothing about the archive. */
export function verdictOf(code: string): 'ArchiveDamaged' | 'ArchiveMissing' | undefined {
  if (code === 'STORE_KEY_MISSING') return 'ArchiveMissing';
  return damages.has(code) ? 'ArchiveDamaged' : undefined;
}

/** The facts that are compared, and their names in messages. */
const facts = {
  revision: 'revision',
  keys: 'number of keys',
  hash: 'hash of the data',
  sizeBytes: 'size in bytes',
  checksum: 'SHA-256',
  clusterId: 'cluster id',
} as const;

type Facts = Pick<RaftSnapshotStatus & ArchiveResult, keyof typeof facts>;

/** Each recorded fact that differs in the archive, as a phrase. A fact that one of the two lacks is no difference. */
export function listDifferences(recorded: Partial<Facts>, found: Partial<Facts>): readonly string[] {
  return (Object.keys(facts) as (keyof Facts)[]).flatMap((fact) => {
    const was = recorded[fact];
    const is = found[fact];
    return was === undefined || is === undefined || was === is ? [] : [`${facts[fact]} is ${is}, not ${was}`];
  });
}

type Expected = NonNullable<Verification['expect']>;

export function wantedKeys(expected: Expected): readonly KeyOrPrefix[] {
  return expected.map(({ key, prefix = '' }) => (key === undefined ? { prefix } : { key }));
}

/** The missing keys, as phrases for a message. */
export function missingKeys(expected: Expected, counts: readonly number[]): readonly string[] {
  return expected.flatMap(({ key, prefix, atLeast = 1 }, at) => {
    const count = counts[at] ?? 0;
    if (count >= (key === undefined ? atLeast : 1)) return [];
    if (key !== undefined) return [`there is no key "${key}"`];
    return [`there ${count === 1 ? 'is' : 'are'} ${counted(count, 'key')} under "${prefix}", not ${atLeast} or more`];
  });
}
