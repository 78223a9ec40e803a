/** What a store can restore, without any code of the product. */
import type { Archive, Changes } from './model-store.ts';

/** The state of a cluster just after a write. */
export interface Write {
  readonly clusterId: string;
  readonly revision: number;
  readonly time: number;
}

/**
 * The writes that a readable archive has, or leads to through readable changes. Archives have no history of their own.
 */
export const selectRestorable = (writes: Iterable<Write>, objects: Iterable<Archive | Changes>): Set<Write> =>
  selectWithKeys(
    writes,
    [...objects].filter(({ lacksKey }) => !lacksKey),
  );

/** The same if all encryption keys came back. */
export function selectWithKeys(writes: Iterable<Write>, objects: Iterable<Archive | Changes>): Set<Write> {
  const readable = [...objects].filter(({ isCold, isBroken }) => !isCold && !isBroken);
  const reached = new Map(readable.map(({ clusterId }) => [clusterId, new Set<number>()]));
  for (const one of readable) if ('takenAt' in one) reached.get(one.clusterId)!.add(one.revision);
  const changes = readable.filter((one) => 'folder' in one).sort((a, b) => a.first - b.first);
  for (const { clusterId, first, last } of changes) {
    const own = reached.get(clusterId)!;
    for (let revision = first; revision <= last; revision++) if (own.has(revision - 1)) own.add(revision);
  }
  return new Set([...writes].filter(({ clusterId, revision }) => reached.get(clusterId)?.has(revision)));
}
