/**
 * Recognizes a learner whose disk holds the data of an earlier learner of its name. No mark shows that if that one
 * never answered.
 */
import type { Crash, EngineProfile } from '../../../../engines/profile.ts';
import type { Pod } from '../../../../kube/kinds.ts';
import type { Live } from '../../../../kube/objects.ts';
import { formatDiskDeletion } from '../../../resources/names.ts';
import { findOwn, lastEndOf, volumeReportOf } from '../../../resources/pods/pods.ts';

/** No probe gives up on an etcd this soon, so one that ends earlier has stopped by itself. */
const BEFORE_PROBES_MS = 600_000;

/**
 * Undefined if the member has not ended like that. Only for learners: this is not enough evidence to delete a voter's
 * disk.
 */
export function readEndOfRemoved(pod: Live<Pod>, crash: EngineProfile['crash']): Crash | undefined {
  // Init containers end with status 0 when all is well.
  const member = findOwn(pod.status?.containerStatuses);
  const ended = member && lastEndOf(member);
  if (!ended) return undefined;
  const { message, exitCode, startedAt = '', finishedAt = '' } = ended;
  const isSoon = Date.parse(finishedAt) - Date.parse(startedAt) < BEFORE_PROBES_MS;
  const { text: own, mayBeRemoved } = crash(message, exitCode);
  if (!isSoon || !mayBeRemoved) return undefined;
  const text = `${own && `${own}. `}etcd stops like that on the data of a removed member`;
  if (!volumeReportOf(pod)?.aside.length) return { text, verdict: 'removed' };
  const { name, namespace = 'default' } = pod.metadata;
  const command = formatDiskDeletion(namespace, name);
  return {
    text: `${text}. Its disk is kept, since it also holds data from before a restore or recovery. If you do not need them: ${command}`,
  };
}
