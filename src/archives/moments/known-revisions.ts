/** The revisions that a store knows of a cluster, above which a restore has to begin. */
import type { RevisionTime } from '../../base/revision-times.ts';
import { eachChangeObject } from '../changes/list-changes.ts';
import type { Store } from '../stores/store.ts';
import { type PastOptions, readPast } from './cluster-past.ts';

/** The first and the last point of each history. `prefix`: `namespace/cluster/`. */
export async function readKnownRevisions(store: Store, prefix: string, options: PastOptions): Promise<RevisionTime[]> {
  const { histories } = await readPast(store, prefix, { ...options, skipsEncrypted: true });
  const points = histories.flatMap(({ first, last }) => [first, last]);
  for (const { folder, last } of histories) {
    if (folder === undefined) continue;
    let end = last;
    const objects = eachChangeObject(store, folder.folder, { reaching: last.revision, signal: options.signal });
    for await (const object of objects)
      if (object.last > end.revision) end = { revision: object.last, time: object.safeUntil };
    points.push(end);
  }
  return points;
}
