/** The end of the history that `spec.autoRestore` has chosen. No person has given up what a store has beyond it. */
import * as Type from 'typebox';
import type { AnyCluster } from './cluster.ts';
import { count, text, time } from './schema.ts';

export const fork = Type.Object({
  id: text('The ID of that history.', 128),
  revision: count('Its last revision.'),
  time: time('The time of its last backup.'),
});
export type Fork = Type.Static<typeof fork>;

export function findFork({ status }: AnyCluster): Fork | undefined {
  const taken = status?.firstStart?.taken;
  if (taken === undefined) return undefined;
  // The restore may have found changes that arrived after the choice.
  const revision = Math.max(taken.revision, status?.autoRestore?.from?.revision ?? 0);
  return { id: taken.clusterId, revision, time: taken.time };
}
