/** After a policy has moved to another store, the earlier moments are still in the former one. */
import { raftSnapshot } from '../../api/kinds.ts';
import { takenAt } from '../../operator/resources/backups/cluster-backups.ts';
import { isSound } from '../../operator/resources/backups/restorable.ts';
import type { Session } from './session.ts';

/** `store`: the one that is read. `wanted`: the moment, as far as it is known. */
export async function adviseOtherStores(
  session: Session,
  cluster: string,
  store: string | undefined,
  wanted: { readonly time?: number; readonly revision?: number } = {},
): Promise<void> {
  if (store === undefined || session.flags.store !== undefined) return;
  const all = await session.visible(raftSnapshot).catch(() => []);
  const own = all.filter((snapshot) => snapshot.spec.clusterName === cluster && isSound(snapshot));
  const here = own.filter(({ spec }) => spec.storeName === store);
  const { time = 0, revision = 0 } = wanted;
  if (here.some((snapshot) => takenAt(snapshot) <= time || (snapshot.status?.revision ?? 1) <= revision)) return;
  const first = here.reduce((least, snapshot) => Math.min(least, takenAt(snapshot)), Number.POSITIVE_INFINITY);
  for (const name of new Set(own.filter((snapshot) => takenAt(snapshot) < first).map(({ spec }) => spec.storeName)))
    session.screen.tell(`Store ${name} has older snapshots of ${cluster}. To look there, add --store ${name}`);
}
