import { type Lineage, lineageFrom, lineageVariable, parseLineageAhead } from '../../../base/lineage.ts';
import { quorumOf } from '../../../engines/engine.ts';
import { profileOf } from '../../../engines/register.ts';
import type { PersistentVolumeClaim, Pod, StatefulSet } from '../../../kube/kinds.ts';
import type { Live } from '../../../kube/objects.ts';
import { lineageOn, MEMBER } from '../../resources/labels.ts';
import { endsOf } from '../../resources/pods/pods.ts';
import type { WantedData } from '../../resources/replacement/lock.ts';
import type { ClusterObserved } from './cluster-observe.ts';

type LineageInput = Pick<ClusterObserved, 'cluster' | 'children' | 'disks' | 'pods' | 'replacement'>;

/**
 * The highest that any record has. The ConfigMap may have come out of a backup, or lack the lineage: then the members'
 * template or their disks know better. If all of these are from a backup, only the members do. Absent: the data were
 * never replaced.
 */
export function lineageOf({ cluster, children, disks, pods, replacement }: LineageInput): Lineage | undefined {
  const config = profileOf(cluster.spec.engine.type).readConfig(children.config?.data ?? {});
  const template = children.statefulSet && recordIn(children.statefulSet);
  const marked = Math.max(
    readFromMembers(pods, children.statefulSet),
    ...disks.map(({ metadata }) => lineageOn(metadata)),
  );
  const known = [wantedBy(replacement), config.lineage, template, marked > 1 ? { number: marked } : undefined];
  return known.reduce((best, lineage) => (lineage && lineage.number > (best?.number ?? 1) ? lineage : best), undefined);
}

/**
 * The lineage that most members have found on their disks. One disk of another cluster must not make the others leave
 * their data.
 */
function readFromMembers(pods: readonly Live<Pod>[], statefulSet: Live<StatefulSet> | undefined): number {
  const said = pods.map((pod) =>
    Math.max(1, ...endsOf(pod).flatMap(({ message }) => parseLineageAhead(message) ?? [])),
  );
  const size = Math.max(statefulSet?.spec.replicas ?? 0, pods.length);
  return (statefulSet && said.sort((a, b) => b - a)[quorumOf(size) - 1]) ?? 1;
}

const wantedBy = (replacement: WantedData | undefined) =>
  replacement?.lineage && lineageFrom(JSON.stringify(replacement.lineage));

/** The record that the members' template gives them. */
export function recordIn(statefulSet: Live<StatefulSet>): Lineage | undefined {
  const record = variableIn(statefulSet, lineageVariable);
  return record === undefined ? undefined : lineageFrom(record);
}

/** Searches all containers of the members' template, since the engine decides which of them gets a variable. */
export function variableIn({ spec }: Live<StatefulSet>, variable: string): string | undefined {
  const { initContainers = [], containers = [] } = spec.template?.spec ?? {};
  const variables = [...initContainers, ...containers].flatMap(({ env = [] }) => env);
  return variables.find(({ name }) => name === variable)?.value;
}

/** Pods whose data are of an earlier lineage. What they answer does not count any more. */
export function superseded(pods: readonly Live<Pod>[], lineage: Lineage | undefined): readonly Live<Pod>[] {
  return lineage === undefined ? [] : pods.filter(({ metadata }) => lineageOn(metadata) < lineage.number);
}

/**
 * The disks, without marks from earlier lineages. A member puts older data aside when it starts, so they keep no member
 * from joining, and no disk has to be deleted for them.
 */
export function withoutOldMarks(
  disks: readonly Live<PersistentVolumeClaim>[],
  lineage: Lineage | undefined,
): readonly Live<PersistentVolumeClaim>[] {
  if (lineage === undefined) return disks;
  return disks.map((disk) => {
    if (lineageOn(disk.metadata) >= lineage.number) return disk;
    const { [MEMBER]: _, ...annotations } = disk.metadata.annotations ?? {};
    return { ...disk, metadata: { ...disk.metadata, annotations } };
  });
}

/** Whether the StatefulSet makes pods of this lineage from now on. */
export function createsPodsOfLineage({ metadata, spec, status }: Live<StatefulSet>, { number }: Lineage): boolean {
  const { metadata: pod = {} } = spec.template ?? {};
  const isSeen = (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
  return isSeen && lineageOn(pod) >= number;
}
