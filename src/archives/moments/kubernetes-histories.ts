/**
 * What the data of a Kubernetes tell about histories that no record connects: its owner restores such an etcd, and not
 * Raftsman.
 */
import { listBeforeKubernetes } from '../contract/same-kubernetes.ts';
import { type ClusterHistory, isBlank, RAISED_BY } from './histories.ts';
import { haveOverlapped, haveTakenTurns } from './other-clusters.ts';

type Histories = readonly ClusterHistory[];

/** A raised revision shows that a user has restored these data on purpose. */
const isEmptyStart = ({ kubernetes, first }: ClusterHistory): boolean =>
  kubernetes?.hasDeployments === false && first.revision < RAISED_BY;

const hasCompany = (all: Histories, history: ClusterHistory): boolean =>
  all.some((other) => !isBlank(other) && haveOverlapped(other, history));

/**
 * The newest histories, if each began empty and never had a Deployment, as when the kubelet starts an etcd whose folder
 * was deleted. Only the loss of a Kubernetes with Deployments counts: an API server that never runs any may well have
 * data.
 */
function listEmptyStarts(all: Histories): Histories {
  const end = all.findIndex((history) => !isBlank(history) && !isEmptyStart(history));
  const { id, hasDeployments } = all[end]?.kubernetes ?? {};
  const newer = all.slice(0, end);
  if (id === undefined || !hasDeployments || newer.every(isBlank)) return [];
  return newer.some((history) => history.kubernetes?.id === id || hasCompany(all, history)) ? [] : newer;
}

export function withoutEmptyStarts(all: Histories): Histories {
  return all.slice(listEmptyStarts(all).length);
}

/** What a user is told if the newest data are passed over. */
export function describeEmptyStarts(all: Histories): string[] {
  const ids = listEmptyStarts(all).flatMap((history) => (isBlank(history) ? [] : [history.id]));
  if (ids.length === 0) return [];
  const which = ids.length === 1 ? `history ${ids[0]} was` : `history ${ids[0]} and ${ids.length - 1} more were`;
  return [`${which} passed over: that Kubernetes began empty, and never had a Deployment`];
}

/** Takes those out of `earlier` that `newest` continues, or has left on purpose. */
export function withoutContinued(all: Histories, newest: ClusterHistory, earlier: Histories): Histories {
  const { id, hasDeployments } = newest.kubernetes ?? {};
  // A copy has the ID of its original.
  const same = all.filter(({ kubernetes }) => kubernetes?.id === id);
  if (id === undefined || hasCompany(all, newest) || haveTakenTurns(same, newest)) return earlier;
  const before = listBeforeKubernetes(id, earlier, ({ kubernetes }) => kubernetes?.id);
  return hasDeployments ? before.filter((history) => !isEmptyStart(history)) : before;
}
