/**
 * Restarts the members of an etcd after a RaftClient has lost a right to read, since etcd checks a watch only when it
 * begins. The controller of users records their pods (users/clients/open-watches.ts).
 */
import type { RaftClusterStatus } from '../../../../api/cluster.ts';
import { timestamp } from '../../../../api/timestamp.ts';
import { HOUR_MS } from '../../../../base/time-units.ts';
import { restartsForWatches } from '../../../resources/clients/users-state.ts';
import { TEMPLATE } from '../../../resources/labels.ts';
import type { ClusterWork } from '../cluster-step.ts';
import { unfit } from '../members/quorum.ts';
import { planEnd, replaceNext, type UpdateInput } from './cluster-update.ts';
import { templateAnnotations } from './template-revision.ts';

export interface WatchesPlan extends ClusterWork {
  readonly record?: RaftClusterStatus['openWatches'];
}

const WHY = 'this ends the watches of a RaftClient that has lost a right';

export function planEndOfWatches(input: UpdateInput): WatchesPlan {
  const { cluster, members, statefulSet, now } = input;
  const { pods = [], restarting: before = [], restartTime: last } = cluster.status?.openWatches ?? {};
  const among = (uids: readonly string[]) => members.filter(({ pod }) => pod && uids.includes(pod.metadata.uid));
  const uidsOf = (some: typeof members) => some.map(({ pod }) => pod!.metadata.uid);
  const restartTime = among(before).length < before.length ? timestamp(now) : last;
  // A tenant can delete RaftClients as often as it likes.
  const restMs = restartTime === undefined ? 0 : Date.parse(restartTime) + HOUR_MS - now.getTime();
  const annotations = templateAnnotations(statefulSet);
  // In the middle of an update, a new pod would run something else. That update will replace it.
  const due = among(before.length > 0 || restMs > 0 ? before : pods).filter(
    ({ pod }) => restartsForWatches(cluster) && pod!.metadata.annotations?.[TEMPLATE] === annotations[TEMPLATE],
  );
  const left = uidsOf(among(pods));
  if (left.length === 0 && restMs <= 0) return {};
  const record = { pods: left, restarting: uidsOf(due), ...(restartTime && { restartTime }) };
  if (due.length === 0 && restMs <= 0) return { record };
  // The lock is kept only for a member that has restarted. One that was down before must hold up no other work.
  if (due.length === 0 || members.some((member) => unfit(member, input)))
    return { record, ...(restMs > 0 && { recheckMs: restMs }), ...planEnd(input) };
  const work = replaceNext({ ...input, wanted: { annotations } }, due, WHY, []);
  return { ...work, record, step: work.step?.kind === 'replaceMember' ? { ...work.step, why: WHY } : work.step };
}
