/** Keeps the data of a restore or a recovery from getting the IDs of a history that the operator has forgotten. */
import type { Replacement } from '../../../api/restore.ts';
import type { Live } from '../../../kube/objects.ts';
import { isFromVelero } from '../../resources/labels.ts';
import { hadNoData } from '../../resources/replacement/restore-state.ts';

type Step = Pick<Replacement, 'lineage' | 'before'>;
type Replacer = Live & { readonly status?: { readonly replacement?: Step } };

/**
 * A RaftCluster that went back in time counts lineages again from there. Members with later data correct it. But the
 * disks may be empty, or as old as Velero's backup. Then the UID of the restore or the recovery goes into the IDs.
 */
export function withSalt<S extends Step>(next: S, record: Replacer, cluster: Live | undefined): S {
  const { lineage } = next;
  if (lineage === undefined) return next;
  const last = record.status?.replacement?.lineage;
  const mayBeUsed = hadNoData(next) || isFromVelero(cluster);
  // Some members may have begun this lineage already.
  const salt = last?.number === lineage.number ? last.salt : mayBeUsed ? record.metadata.uid.slice(0, 8) : undefined;
  return salt === undefined ? next : { ...next, lineage: { ...lineage, salt } };
}
