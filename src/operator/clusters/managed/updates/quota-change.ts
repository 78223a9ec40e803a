/** Holds back a lower quota that the data do not fit, as when GitOps takes back a raise. */

import { quotaOf, type RaftCluster } from '../../../../api/cluster.ts';
import { profileOf } from '../../../../engines/register.ts';
import type { StatefulSet } from '../../../../kube/kinds.ts';
import type { Progress } from '../../../resources/conditions/progress-reasons.ts';
import { findOwn } from '../../../resources/pods/pods.ts';
import { formatSize } from '../../../resources/words/units.ts';
import type { MemberObserved } from '../members/cluster-members.ts';

const FLAG = '--quota-backend-bytes=';

export function findQuotaTooSmall(
  cluster: RaftCluster,
  statefulSet: StatefulSet | undefined,
  members: readonly MemberObserved[],
): Progress | undefined {
  const { engine } = cluster.spec;
  const args = findOwn(statefulSet?.spec.template?.spec?.containers)?.args;
  if (args === undefined) return undefined;
  // Before 3.6, etcd does not report its quota.
  const quotaBytes = Number(args.find((arg) => arg.startsWith(FLAG))?.slice(FLAG.length)) || undefined;
  const present = quotaOf({ spec: { engine: { ...engine, flags: {}, quotaBytes } } });
  const wanted = quotaOf(cluster);
  const sizes = members.flatMap(({ status }) => status?.[profileOf(engine.type).quotaBounds] ?? []);
  const used = sizes.length > 0 ? Math.max(...sizes) : (cluster.status?.sizeBytes ?? 0);
  if (wanted >= present || used < wanted) return undefined;
  return {
    reason: 'QuotaTooSmall',
    message: `the data do not fit a quota of ${formatSize(wanted)}, so members would refuse writes. They keep ${formatSize(present)}, and get no other update meanwhile. Raise spec.engine.quotaBytes, or delete keys and compact the cluster`,
  };
}
