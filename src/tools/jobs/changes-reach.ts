/** Tells how far archived changes go behind an archive, so that a user who restores the archive learns of the later moments. */
import type { ArchiveResult, ChangesReach } from '../../archives/job-result.ts';
import { ClusterPast } from '../../archives/moments/cluster-past.ts';
import { givenUpBy, type Restores } from '../../base/given-up.ts';
import type { Work } from './job.ts';

/** By the names of the objects alone. Undefined if no change follows the archive, or if a restore has given the last one up. */
export async function findChangesReach(
  { store, keys, signal }: Omit<Work, 'key'>,
  prefix: string,
  { clusterId, revision, createdAt }: ArchiveResult,
  restores: Restores | undefined,
): Promise<ChangesReach | undefined> {
  if (clusterId === undefined || revision === undefined || createdAt === undefined) return undefined;
  const base = { clusterId, revision, time: Date.parse(createdAt) };
  const past = await ClusterPast.open(store, prefix, { keys, signal });
  const home = past.findHome(base);
  if (home === undefined) return undefined;
  const { folder, last, safeUntil } = await past.reach(home, base);
  if (last === revision || givenUpBy(restores, { revision: last, createdAt }) !== undefined) return undefined;
  // Objects have no safe time while their pod catches up.
  return { folder, revision: last, safeUntil: new Date(Math.max(safeUntil, base.time)).toISOString() };
}
