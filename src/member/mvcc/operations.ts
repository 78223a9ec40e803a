/** Filters and order of a read, and conditions of a transaction. Independent of the store's structure. */
import type { Compare, KeyRange, KeyRecord, KvOperation, RangeOperation } from './types.ts';

export function compareValues(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const difference = a[i]! - b[i]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

function compareLeases(a: string, b: string): number {
  if (a === b) return 0;
  return BigInt(a) < BigInt(b) ? -1 : 1;
}

/**
 * Whether a range has to be read whole before the limit can be applied. A sort target without an order is no reason:
 * etcd then sorts only the first `limit` keys.
 */
function readsWholeRange(operation: RangeOperation): boolean {
  return (
    operation.sortOrder === 'descend' ||
    (operation.sortOrder === 'ascend' && operation.sortTarget !== 'key') ||
    operation.minModRevision !== 0 ||
    operation.maxModRevision !== 0 ||
    operation.minCreateRevision !== 0 ||
    operation.maxCreateRevision !== 0
  );
}

/** How many of the range's first records decide the answer. */
export const countNeeded = (operation: RangeOperation): number =>
  operation.limit <= 0 || readsWholeRange(operation) ? Number.POSITIVE_INFINITY : operation.limit + 1;

/** Visits the ranges whose values the operation may compare or sort by. `max`: how many of their first keys. */
export function visitValueUses(
  operation: KvOperation,
  visit: (range: KeyRange, revision: number, max: number) => void,
): void {
  if (operation.kind === 'range' && operation.sortTarget === 'value' && !operation.countOnly)
    visit(operation.range, operation.revision, countNeeded(operation));
  if (operation.kind !== 'txn') return;
  for (const { range, target } of operation.compare)
    if (target.kind === 'value') visit(range, 0, Number.POSITIVE_INFINITY);
  for (const inner of operation.success) visitValueUses(inner, visit);
  for (const inner of operation.failure) visitValueUses(inner, visit);
}

/** Ascending. */
export const compareRecords: Readonly<
  Record<Exclude<RangeOperation['sortTarget'], 'value'>, (a: KeyRecord, b: KeyRecord) => number>
> = {
  key: (a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0),
  version: (a, b) => a.version - b.version,
  create: (a, b) => a.createRevision - b.createRevision,
  mod: (a, b) => a.modRevision - b.modRevision,
};

/** May return the given array. */
export function filterRecords<T extends KeyRecord>(records: T[], operation: RangeOperation): T[] {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = operation;
  if (minModRevision === 0 && maxModRevision === 0 && minCreateRevision === 0 && maxCreateRevision === 0)
    return records;
  return records.filter(
    ({ modRevision, createRevision }) =>
      (maxModRevision === 0 || modRevision <= maxModRevision) &&
      (minModRevision === 0 || modRevision >= minModRevision) &&
      (maxCreateRevision === 0 || createRevision <= maxCreateRevision) &&
      (minCreateRevision === 0 || createRevision >= minCreateRevision),
  );
}

function matches(compare: Compare, record: KeyRecord | undefined): boolean {
  const { target } = compare;
  let order: number;
  switch (target.kind) {
    case 'value':
      // On the wire, an absent value looks like an empty one. So a comparison with the value of an absent key always
      // fails.
      if (record === undefined) return false;
      order = compareValues(record.value, target.than);
      break;
    case 'version':
      order = (record?.version ?? 0) - target.than;
      break;
    case 'create':
      order = (record?.createRevision ?? 0) - target.than;
      break;
    case 'mod':
      order = (record?.modRevision ?? 0) - target.than;
      break;
    case 'lease':
      order = compareLeases(record?.lease ?? '0', target.than);
      break;
  }
  switch (compare.result) {
    case 'equal':
      return order === 0;
    case 'notEqual':
      return order !== 0;
    case 'greater':
      return order > 0;
    case 'less':
      return order < 0;
  }
}

/** Whether a condition holds for all these records. None: its range has no key. */
export function isConditionMet(compare: Compare, records: readonly KeyRecord[]): boolean {
  return records.length === 0 ? matches(compare, undefined) : records.every((record) => matches(compare, record));
}
