/** Finds the policy that archives the changes of a cluster. */
import { raftSnapshotPolicy } from '../../api/kinds.ts';
import { chooseChanges } from '../../operator/health/changes-row.ts';
import type { ChangesRow } from '../../operator/health/shown.ts';
import type { Session } from './session.ts';

/** With `--store`, only a policy for that store counts. The cluster need not exist. */
export async function findArchivedChanges(session: Session, cluster: string): Promise<ChangesRow | undefined> {
  const { store } = session.flags;
  const policies = await session.visible(raftSnapshotPolicy);
  return chooseChanges(
    policies.filter(({ spec }) => spec.clusterName === cluster && spec.storeName === (store ?? spec.storeName)),
    session.now,
  );
}
