/** How a restore records the archived changes that lead to its moment, hands them to members, and tells of them. Pure. */

import { baseKeyOf, type RaftRestore } from '../../../api/restore.ts';
import type { AppliedChanges, ChangesReach } from '../../../archives/job-result.ts';
import { counted } from '../../resources/units.ts';
import type { Archive } from '../restore-types.ts';

/** The record of an archive, with the key and the changes that a Job has read. Never both `key` and `changes`: see api/restore.ts. */
export function withSource(
  { key: _, changes: __, ...archive }: Archive,
  { key, changes }: { readonly key: string; readonly changes?: AppliedChanges },
): Archive {
  return {
    ...archive,
    ...(changes ? { changes: { baseKey: key, folder: changes.folder, count: changes.count } } : { key }),
  };
}

/** What members start from. Undefined if the data do not come from a store. */
export function toOrigin({ spec }: RaftRestore, archive: Archive) {
  const { storeName, checksum, revision, changes } = archive;
  const key = baseKeyOf(archive);
  if (storeName === undefined || key === undefined) return undefined;
  const { moment } = spec.source;
  const isWhole = !changes && (moment === undefined || moment.last);
  return {
    archive: { storeName, key, checksum, ...(changes && { changes: changes.folder }) },
    ...(!isWhole && revision !== undefined && { until: revision }),
  };
}

/** The beginning of the message about a moment that was verified in a store. */
export function describeFound(archive: Archive): string {
  const { changes, revision } = archive;
  const base = `archive "${baseKeyOf(archive)}"`;
  return changes
    ? `${base} and ${counted(changes.count, 'archived change')} after it are whole, and lead to revision ${revision}`
    : `${base} is whole, and contains revision ${revision}`;
}

/** A sentence for the result of a restore of a whole cluster. Empty without changes. */
export function describeChanges({ changes }: Archive = {}): string[] {
  if (!changes) return [];
  return [
    `The data come from archive "${changes.baseKey}" and ${counted(changes.count, 'archived change')} after it. Users and roles are those of the archive`,
  ];
}

/** For a user who has asked for the newest archive, and could have more. */
export function describeReach({ spec }: RaftRestore, { revision, safeUntil }: ChangesReach): string {
  const { clusterName, storeName } = spec.source.newest!;
  return `archived changes go on until revision ${revision} (${safeUntil}), and this restore leaves them out. To have them, create a RaftRestore with spec.source: {moment: {clusterName: ${clusterName}, storeName: ${storeName}, last: true}}`;
}
