/**
 * Tells which moments the archived changes of a store give, by the names of their objects and the facts beside the
 * snapshots.
 */

import type { RevisionTime } from '../../base/revision-times.ts';
import { findGaps, findRuns, type Gap } from '../changes/change-chain.ts';
import { listChanges, listNames } from '../changes/list-changes.ts';
import { changesRoot } from '../stores/archive-key.ts';
import { findCold } from '../stores/cold-objects.ts';
import type { Store } from '../stores/store.ts';
import { type PastOptions, readPast } from './cluster-past.ts';

interface SurveyedRun {
  readonly first: number;
  readonly last: number;
  readonly safeUntil: number;
  readonly objects: number;
  readonly bytes: number;
  /** The oldest snapshot that these changes follow. Without one, they cannot be restored. */
  readonly earliest?: RevisionTime;
  /** Between the run before and this one. `isClosed`: the own history of a snapshot has its revisions. */
  readonly gapBefore?: Gap & { readonly isClosed: boolean };
}

export interface SurveyedFolder {
  readonly folder: string;
  readonly namespace: string;
  readonly cluster: string;
  /** The oldest first. */
  readonly runs: readonly SurveyedRun[];
  /** How many objects are in cold storage, if any. They are in no run. */
  readonly coldObjects?: number;
}

interface Wanted {
  readonly namespace?: string | undefined;
  readonly cluster?: string | undefined;
}

/** The folders of each cluster come in the order of their age. */
export async function* surveyChanges(
  store: Store,
  wanted: Wanted,
  options: PastOptions,
): AsyncGenerator<SurveyedFolder> {
  const { signal } = options;
  const roots = wanted.namespace === undefined ? await listNames(store, '', { signal }) : [];
  const found = roots
    .map((name) => name.split('.')[0]!)
    .filter((folder, at) => changesRoot(folder) === `${roots[at]}/`);
  for (const namespace of wanted.namespace === undefined ? found : [wanted.namespace])
    for (const cluster of await listNames(store, changesRoot(namespace), { signal })) {
      if (wanted.cluster !== undefined && cluster !== wanted.cluster) continue;
      const { histories } = await readPast(store, `${namespace}/${cluster}/`, options);
      for (const { folder, snapshots } of histories.toReversed()) {
        if (folder === undefined) continue;
        const bases = snapshots.filter(({ isCold, isDamaged }) => !isCold && !isDamaged).reverse();
        const listed = await listChanges(store, folder.folder, { signal });
        const cold = new Set(await findCold(store, listed, { signal }));
        const runs = findRuns(listed.filter((object) => !cold.has(object)));
        const gaps = findGaps(runs).map((gap) => ({
          ...gap,
          isClosed: bases.some(
            ({ oldest, revision }) =>
              oldest !== undefined && oldest <= gap.afterRevision + 1 && revision >= gap.nextRevision - 1,
          ),
        }));
        yield {
          folder: folder.folder,
          namespace,
          cluster,
          ...(cold.size > 0 && { coldObjects: cold.size }),
          runs: runs.map(({ objects, ...run }, at) => {
            const base = bases.find(({ revision }) => run.first <= revision + 1 && revision <= run.last);
            return {
              ...run,
              objects: objects.length,
              bytes: objects.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
              ...(base && { earliest: { revision: base.revision, time: base.time } }),
              ...(at > 0 && { gapBefore: gaps[at - 1]! }),
            };
          }),
        };
      }
    }
}
