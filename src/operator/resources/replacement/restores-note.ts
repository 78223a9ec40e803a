/**
 * The last restores of a cluster, as its disks note them. A RaftCluster that is created again on the same disks has
 * lost `status.pastRestores`, and a GitOps tool may create an old RaftRestore again together with it.
 */
import type { RaftCluster } from '../../../api/cluster.ts';
import { MAX_PAST_RESTORES, type PastRestore } from '../../../api/cluster-status.ts';
import type { RaftRestore } from '../../../api/restore.ts';
import type { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { hashOf } from '../../runtime/manifests.ts';
import { RESTORES } from '../labels.ts';

type Noted = Pick<PastRestore, 'time' | 'name' | 'source'>;

const format = ({ time, name, source }: Noted): string => `${time}/${name}/${source}`;

export function readNotedRestores(disks: readonly PersistentVolumeClaim[]): Noted[] {
  return disks
    .flatMap(({ metadata }) => metadata.annotations?.[RESTORES]?.split(' ') ?? [])
    .flatMap((entry) => {
      const [time, name, source] = entry.split('/');
      return time && name && source ? [{ time, name, source }] : [];
    });
}

/** The restore that has given a cluster its first data is not among its `pastRestores`. */
export function findFirstRestore({ status }: RaftCluster, restores: readonly Live<RaftRestore>[] = []): Noted[] {
  return restores.flatMap(({ metadata: { name, uid }, spec, status: { completionTime: time } = {} }) =>
    time && uid === status?.autoRestore?.from?.restoreUid ? [{ time, name, source: hashOf(spec.source) }] : [],
  );
}

/**
 * The annotation that each disk should have. A new disk gets what the others have noted. Undefined if there was no
 * restore.
 */
export function buildRestoresNote(
  disks: readonly PersistentVolumeClaim[],
  restores: readonly Noted[] = [],
): string | undefined {
  const entries = new Set([...readNotedRestores(disks), ...restores].map(format));
  return [...entries].sort().slice(-MAX_PAST_RESTORES).join(' ') || undefined;
}
