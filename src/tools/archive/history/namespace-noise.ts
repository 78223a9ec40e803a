/** Controllers write these kinds after each change of a workload. They would be half of a namespace's list. */
import type { IsWanted } from '../../../archives/state/records-at.ts';
import type { Selected } from './selection.ts';

const resources = ['events', 'pods', 'replicasets', 'services/endpoints', 'endpointslices'];

/** Undefined unless the user has named only namespaces. */
export function findNoise(selected: Selected): IsWanted | undefined {
  if (selected.of === 'keys') return undefined;
  const { namespaces = [], kinds = [], names = [] } = selected.selector;
  if (namespaces.length === 0 || kinds.length + names.length > 0) return undefined;
  const beginnings = resources.map((resource) => `${selected.kubernetes.prefix}${resource}/`);
  return (key) => beginnings.some((beginning) => key.startsWith(beginning));
}

export const describeNoise = (count: number): string =>
  `${count === 1 ? '1 change' : `${count} changes`} of Events, Pods, ReplicaSets and endpoints ${count === 1 ? 'is' : 'are'} left out. To see them, name their kind, such as pods`;
